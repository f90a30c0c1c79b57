"""The bans and login tokens of users."""
