"""The calls under /me/, which users make themselves."""
