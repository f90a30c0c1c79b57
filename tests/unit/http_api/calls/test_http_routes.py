"""The server finds each call that a module declares."""

from pkgutil import walk_packages

from zmqim import http_api
from zmqim.http_api.me.own_calls import OWN_ROUTES
from zmqim.http_api.routes import ROUTES, routes_in


def test_each_declared_call_is_served():
    prefix = f"{http_api.__name__}."
    modules = [one.name.removeprefix(prefix) for one in walk_packages(http_api.__path__, prefix)]
    found = {route.fn for module in modules for route in routes_in(module)}
    assert found == {route.fn for route in (*ROUTES, *OWN_ROUTES)}


def test_no_two_calls_have_the_same_method_and_path():
    assert len({(route.method, route.path) for route in ROUTES}) == len(ROUTES)
