"""Measures whether a cost follows the work or the past. `__main__.py` is the command."""
