"""Links into a group, and requests to join it."""
