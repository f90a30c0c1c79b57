"""The form in which a feature declares its rows, operations and queries, and the list of all
features (docs/internals/add-a-feature.md)."""
