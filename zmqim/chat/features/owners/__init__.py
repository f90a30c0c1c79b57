"""Keeps an erased user apart from the next owner of the same uid."""
