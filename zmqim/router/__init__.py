"""Routers: they know the leaders and the online sessions, and fan out messages
(docs/internals/architecture.md)."""
