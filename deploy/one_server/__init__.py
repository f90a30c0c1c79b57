"""The work of `deploy/one-server`: install, upgrade and restore one public server.

This package runs before zmqim is installed. So it imports only the standard library of Python 3.10,
and calls zmqim as a command. `command` reads the arguments, each task has a module, and `server`
hides whether Docker Compose or systemd runs the chat.
"""
