"""How the jobs of a gateway and the HTTP calls ask partitions, on the event loop."""
