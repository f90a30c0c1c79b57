"""A user's own account: its export as a zip file, and its erasure."""
