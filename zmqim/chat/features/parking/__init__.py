"""Parking: a sync does not read the temporary channels in which nothing has happened (ADR 0035)."""
