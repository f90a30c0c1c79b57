"""Read marks, ticks and receipts. Each position is in the reader's conversation row."""
