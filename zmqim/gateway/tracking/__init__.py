"""Tells each tracked session what it must read again, also after a short absence (ADR 0075)."""
