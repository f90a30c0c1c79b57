"""Runs a declared call: reads the request, gives the handler its objects, and makes a response."""
