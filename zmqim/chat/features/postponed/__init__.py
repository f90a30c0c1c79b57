"""Messages before a user's read mark that the user's program has yet to work on."""
