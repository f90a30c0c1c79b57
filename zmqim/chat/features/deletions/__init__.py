"""The ends of messages and users: deletion, erasure and retention."""
