"""Helpers around Linux and the interpreter: limits, scheduling, and hashes."""
