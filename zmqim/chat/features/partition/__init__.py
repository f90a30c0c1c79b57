"""The bookkeeping of a partition: its position, request ids, notices and outbox."""
