"""The place that a user has in channels."""
