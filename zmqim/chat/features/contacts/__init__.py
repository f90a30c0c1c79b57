"""The people with whom a user shares a channel."""
