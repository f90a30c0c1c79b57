"""Reports about messages, users and groups, with a copy of the reported version."""
