"""Reminders of unread messages: the plan of each user, and the reminders that went out."""
