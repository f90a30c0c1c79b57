"""Parts of the commands: checks, keys, and access to a cluster."""
