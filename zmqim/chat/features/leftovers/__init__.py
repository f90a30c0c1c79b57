"""Rows that nobody can see any more, after an erasure or a removal (ADR 0051)."""
