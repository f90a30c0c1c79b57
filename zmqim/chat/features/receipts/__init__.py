"""Read marks and receipts. They have no rows: each position is in the reader's conversation row."""
