"""Single calls to an application, over HTTP or gRPC."""
