"""The log entries and rows by which all replicas move the same messages into segments."""
