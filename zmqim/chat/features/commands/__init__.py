"""Commands: messages for programs, which each user receives once."""
