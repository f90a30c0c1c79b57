"""The stored messages of channels: rows and segments together, without deleted content."""
