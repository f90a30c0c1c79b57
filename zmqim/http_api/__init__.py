"""The HTTP API for backends, as a listener of the gateway (`http://`).

`users`, `channels`, `messages`, `conversations` and `server` have the calls, and `calls` has the
parts that they share. `partitions` sends operations and queries to partitions. `document` makes the
OpenAPI document. `wire` reads requests from connections, and `dispatcher` calls their handlers.
"""
