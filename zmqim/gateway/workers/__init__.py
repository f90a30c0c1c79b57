"""The ports and the locks that the workers of one gateway share."""
