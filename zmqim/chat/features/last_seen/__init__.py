"""The time at which each user was last online, and the choice to hide it."""
