"""What a process needs from Linux and from the interpreter: limits, scheduling, and hashes."""
