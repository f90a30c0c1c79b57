"""The declarations of all HTTP calls, by method and path."""

from zmqim.http_api.routes import ROUTES

EXAMPLES = {f"{route.method} {route.path}": route.example for route in ROUTES}
OPEN_PATHS = {"/health", "/healthz", "/readyz"}
SCOPES = {f"{route.method} {route.path}": route.scope for route in ROUTES}
BENCH_EXAMPLES = {name: example for name, example in EXAMPLES.items() if " /bench/" in name}
