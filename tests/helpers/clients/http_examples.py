"""The declarations of all HTTP calls, by method and path."""

import re

from helpers.repository import ROOT

from zmqim.http_api.routes import ROUTES

EXAMPLES = {f"{route.method} {route.path}": route.example for route in ROUTES}
OPEN_PATHS = {"/health", "/healthz", "/readyz"}
SCOPES = {f"{route.method} {route.path}": route.scope for route in ROUTES}
FOR_MODERATORS = {f"{route.method} {route.path}" for route in ROUTES if route.for_moderators}
BENCH_EXAMPLES = {name: example for name, example in EXAMPLES.items() if " /bench/" in name}
PATHS_OF_0_4 = set(
    re.findall(r"(?:GET|POST) (/[^\s:]*)", (ROOT / "tests/data/surface/0.4.txt").read_text())
)
"""Tests list facts only about these calls, so that a new call needs no entry."""
