"""Requests of routers: a storage checks, proposes, counts and answers them."""
