"""Changes of a send ban alone, with a version that detects the changes of others."""
