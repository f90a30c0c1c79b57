"""The part of a storage that starts the indexer, and gives it messages and searches."""
