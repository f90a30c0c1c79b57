"""Finds the data of a user that no conversation of the user leads to."""
