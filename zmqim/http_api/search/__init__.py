"""Calls that search messages by their words."""
