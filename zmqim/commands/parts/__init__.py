"""Parts of the commands: checks, access to a cluster, and output for people."""
