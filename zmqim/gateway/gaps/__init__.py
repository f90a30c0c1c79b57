"""Finds the pushes that this gateway has missed, and makes up for them (ADR 0036)."""
