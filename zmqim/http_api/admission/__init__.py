"""The limits on what a call may take: rates, turns, memory, and the rules of `[public]` (P17)."""
