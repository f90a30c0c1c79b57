"""Calls about reports and the audit log."""
