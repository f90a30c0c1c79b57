"""Searches for messages by their words."""
