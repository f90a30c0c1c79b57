"""Lists of all users and all channels, for operators."""
