"""Read marks: gathers them from sessions, stores them, and pushes their events (ADR 0055)."""
