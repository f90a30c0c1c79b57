"""Messages that change: edits, recalls, reactions and pins, and the feed of all changes."""
