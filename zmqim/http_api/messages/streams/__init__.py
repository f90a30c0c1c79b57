"""Calls about the streams of stored messages."""
