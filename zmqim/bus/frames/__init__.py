"""Frames of the bus: their bytes, their errors, and how messages are packed into them."""
