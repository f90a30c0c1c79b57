"""Pushes to apps who is online, and stores when users were last online (ADR 0054)."""
