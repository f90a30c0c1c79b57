"""Erasures and purges of users that the server finishes by itself (ADR 0053)."""
