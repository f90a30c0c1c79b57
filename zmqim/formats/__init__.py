"""Readers of text as people and other programs write it: files, TOML, JSON and base64."""
