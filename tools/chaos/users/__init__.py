"""The users of a run. They chat in a process of their own, and record what they send and get."""
