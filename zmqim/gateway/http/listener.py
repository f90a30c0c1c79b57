"""Keeps the path from which plug-ins for release 0.1 import `HttpListener`."""

from zmqim.http_api.listener import HttpListener

__all__ = ["HttpListener"]
