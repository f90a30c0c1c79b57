"""The words that `[public]` refuses or reports."""
