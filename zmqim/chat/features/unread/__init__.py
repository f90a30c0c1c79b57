"""The rows and caches with which a count of unread messages finds the hidden ones."""
