"""Channels, their members, and their deny and allow lists."""
