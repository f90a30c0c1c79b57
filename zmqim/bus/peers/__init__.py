"""The peers of a process: which processes may connect, and the state of each link."""
