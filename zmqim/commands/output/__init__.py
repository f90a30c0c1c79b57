"""The output of the commands: tables, progress and JSON, in a terminal or in a pipe."""
