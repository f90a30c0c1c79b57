"""The effects of a changed topology on a running cluster."""
