"""Stored messages: who may send them, and how readers find them."""
