"""Lets the workers of a gateway answer HTTP calls as one gateway."""
