"""Threads: replies that a channel shows under their root, and their followers (ADR 0079)."""
