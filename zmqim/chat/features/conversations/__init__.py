"""The conversations of each user, with read positions and unread counts."""
