"""Streams: events that are added to a stored message, such as an answer while a model writes it."""
