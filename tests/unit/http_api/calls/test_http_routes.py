"""The server finds each call that a module declares."""

import re
from pkgutil import walk_packages

from helpers.clients.changing_calls import changing_calls
from helpers.repository import TESTS

from zmqim import http_api
from zmqim.http_api.files.uploads.steps import UPLOAD_STEPS
from zmqim.http_api.me.own_calls import OWN_ROUTES
from zmqim.http_api.routes import ROUTES, routes_in


def test_each_declared_call_is_served():
    prefix = f"{http_api.__name__}."
    modules = [one.name.removeprefix(prefix) for one in walk_packages(http_api.__path__, prefix)]
    found = {route.fn for module in modules for route in routes_in(module)}
    assert found == {route.fn for route in (*ROUTES, *OWN_ROUTES, *UPLOAD_STEPS)}


def test_no_two_calls_have_the_same_method_and_path():
    assert len({(route.method, route.path) for route in ROUTES}) == len(ROUTES)


def test_each_changing_call_has_a_scene_that_compares_clients():
    stories = (TESTS / "clients/javascript/app/equality/stories.mjs").read_text()
    twice, once = (re.findall(r'scene\("(.*?)"', part) for part in stories.split("const ONCE"))
    assert set(changing_calls()) - {*once, *twice, *[f"/me{path}" for path in twice]} == set()
