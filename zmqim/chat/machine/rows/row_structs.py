"""The former place of a struct that a test still imports."""

from zmqim.chat.features.users.model import User as User
