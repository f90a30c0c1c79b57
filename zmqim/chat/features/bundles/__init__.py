"""Several queries in one request."""
