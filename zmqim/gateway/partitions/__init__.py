"""How HTTP handlers, background jobs and the core ask partitions: bundles and refusals."""
