"""An import path of release 0.1. The HTTP API is in `zmqim.http_api`."""
