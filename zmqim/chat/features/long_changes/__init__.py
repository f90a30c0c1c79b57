"""Changes of members and lists that are too long for one log entry (ADR 0028)."""
