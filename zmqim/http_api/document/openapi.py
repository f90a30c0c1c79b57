"""The OpenAPI document. This module adds descriptions of fields, examples and refusals to the
document that Litestar derives from the handlers."""

from __future__ import annotations

import json
from collections.abc import Iterator
from copy import deepcopy
from typing import Any, Final

from litestar import MediaType, Request
from litestar.openapi import OpenAPIConfig
from litestar.openapi.plugins import JsonRenderPlugin, OpenAPIRenderPlugin
from litestar.openapi.spec import Components, SecurityScheme
from msgspec import Struct

import zmqim
from zmqim.http_api.calls.route import OPEN_PATHS
from zmqim.http_api.document.examples import EXAMPLES
from zmqim.http_api.document.field_words import FIELD_WORDS
from zmqim.http_api.document.reference_page import reference_page, scope_sentence
from zmqim.http_api.scopes import scope_of

Json = dict[str, Any]

_JSON: Final = "application/json"
_PACKAGE: Final = "zmqim."
_PROBLEM: Final = {"$ref": "#/components/schemas/Problem"}
_PROBLEM_SCHEMA: Final = {
    "title": "Problem",
    "description": "A refusal. All calls use this format.",
    "type": "object",
    "properties": {
        "msg": {"type": "string"},
        "status": {"type": "integer"},
        "code": {"type": "string"},
        "reason": {"type": "integer"},
        "hint": {"type": "string"},
    },
    "required": ["msg", "status", "code", "hint"],
}
_REFUSALS: Final = {
    "400": ("The request is wrong, or a channel or a storage refused it.",
            {"msg": "the sender is not a member of the channel", "status": 400,
             "code": "not_subscriber", "reason": 3,
             "hint": "add the sender with /channel/subscriber_add"}),
    "401": ("The API key is missing or wrong.",
            {"msg": "the API key is missing or wrong", "status": 401, "code": "no_key",
             "hint": "send it in the header `token` or as `Authorization: Bearer`"}),
    "403": ("The named API key lacks the scope of this call.",
            {"msg": "this call needs the scope manage, which the API key 'shop' lacks",
             "status": 403, "code": "no_scope",
             "hint": "use another key: `zmqim keys add NAME --scope SCOPES` makes one"}),
    "404": ("There is no such gateway or dead letter.",
            {"msg": "there is no gateway with node_id 7", "status": 404,
             "code": "not_found", "hint": "the topology has 2, counted from 1"}),
    "413": ("The body is too large.",
            {"msg": "the body is larger than 8388608 bytes", "status": 413, "code": "too_large",
             "hint": "split a long list over several calls"}),
    "500": ("A fault of the server. The gateway's log has the details.",
            {"msg": "a fault in the server", "status": 500, "code": "internal",
             "hint": "see the gateway's log"}),
    "503": ("The server did not answer in time. `code` says whether the request may still have "
            "been done.",
            {"msg": "no leader could be reached; nothing was stored", "status": 503,
             "code": "unavailable", "hint": "try again"}),
}  # fmt: skip
_ABOUT_ONE_GATEWAY: Final = frozenset({"/connz", "/varz", "/conn/kick", "/conn/remove"})
_BENCH: Final = "/bench/v1/"
_MAY_LACK: Final = (*_ABOUT_ONE_GATEWAY, "/cluster/dead_letters/", _BENCH)
"""Beginnings of the paths of calls about something that may not exist."""
_BENCH_OFF: Final = (
    "The calls of bench/v1 are switched off.",
    {"msg": "the calls of WuKongIM's load driver are switched off here", "status": 404,
     "code": "bench_off", "hint": "see docs/BENCH.md"},
)  # fmt: skip
_ASKS_NOBODY: Final = _ABOUT_ONE_GATEWAY | {
    "/route", "/route/batch", "/health", "/healthz", "/metrics", "/varz/setting",
    "/cluster/metrics", "/cluster/message/here",
    "/bench/v1/capabilities", "/bench/v1/capacity-target", "/bench/v1/snapshot",
}  # fmt: skip
"""Calls that the gateway answers without requests to other processes."""


def openapi_config() -> OpenAPIConfig:
    """Return title, security schemes and path of the OpenAPI document."""
    return OpenAPIConfig(
        title="zmqim HTTP API",
        version=zmqim.__version__,
        description="An API for backends: users, channels, messages and conversations. Send the "
        "API key in the header `token`, or as `Authorization: Bearer`. Only /health, /healthz, "
        "/readyz and /docs need no key.",
        path="/docs",
        render_plugins=[_Page(), _Document(path="/openapi.json")],
        components=Components(
            security_schemes={
                "key": SecurityScheme(type="apiKey", name="token", security_scheme_in="header"),
                "bearer": SecurityScheme(type="http", scheme="bearer"),
            }
        ),
        security=[{"key": []}, {"bearer": []}],
        use_handler_docstrings=True,
    )


class _Page(OpenAPIRenderPlugin):
    """The HTML page with all calls, at /docs."""

    def __init__(self) -> None:
        super().__init__(path="/", media_type=MediaType.HTML)

    def render(self, request: Request[Any, Any, Any], openapi_schema: Json) -> bytes:
        address = str(request.base_url)
        return reference_page(completed(openapi_schema), address, _REFUSALS).encode()


class _Document(JsonRenderPlugin):
    """The OpenAPI document as JSON, at /docs/openapi.json."""

    def render(self, request: Request[Any, Any, Any], openapi_schema: Json) -> bytes:
        return json.dumps(completed(openapi_schema)).encode()


def completed(found: Json) -> Json:
    """Return a copy of Litestar's document with the missing parts added."""
    document = deepcopy(found)
    schemas: Json = document["components"]["schemas"]
    schemas["Problem"] = deepcopy(_PROBLEM_SCHEMA)
    words = dict(_docstrings_of_shapes(Struct))
    for name, schema in schemas.items():
        schema.setdefault("description", words.get(name, ""))
        for field, described in schema.get("properties", {}).items():
            _describe(described, field)
    for path, methods in document["paths"].items():
        for method, call in methods.items():
            _complete_call(method.upper(), path, call)
    return document


def _docstrings_of_shapes(kind: type[Struct]) -> Iterator[tuple[str, str]]:
    for shape in kind.__subclasses__():
        if shape.__module__.startswith(_PACKAGE):
            yield shape.__name__, " ".join((shape.__doc__ or "").split())
        yield from _docstrings_of_shapes(shape)


def _describe(described: Json, field: str) -> None:
    if field in FIELD_WORDS:
        # OpenAPI 3.1 allows a description beside a reference.
        described.setdefault("description", FIELD_WORDS[field])


def _complete_call(method: str, path: str, call: Json) -> None:
    example = EXAMPLES.get(f"{method} {path}")
    description = " ".join((call.get("description") or call["summary"]).split())
    call["description"] = description
    call["summary"] = description.partition(". ")[0].removesuffix(".")
    query = example.request if example and isinstance(example.request, dict) else {}
    for parameter in call.get("parameters", []):
        _describe(parameter, parameter["name"])
        if parameter["name"] in query:
            parameter["example"] = query[parameter["name"]]
    answers = call["responses"]
    if "requestBody" in call:
        call["requestBody"]["description"] = f"Body of {path}."
        if example is not None:
            _put_example(call["requestBody"], example.request)
    if example is not None:
        answers["200"]["description"] = example.says
        _put_example(answers["200"], example.answer)
    for content in answers["200"].get("content", {}).values():
        schema = content["schema"]
        # An answer can match several of the shapes, because fields with defaults are not required.
        if "oneOf" in schema:
            schema["anyOf"] = schema.pop("oneOf")
    for status in _refusal_statuses(path, call):
        is_switch = status == "404" and path.startswith(_BENCH)
        says, problem = _BENCH_OFF if is_switch else _REFUSALS[status]
        content = {_JSON: {"schema": _PROBLEM, "example": problem}}
        answers[status] = {"description": says, "content": content}
    if path == "/health":
        content = {_JSON: deepcopy(answers["200"]["content"][_JSON])}
        content[_JSON]["example"] = {"status": "error", "message": "no router is linked"}
        answers["500"] = {"description": "The gateway cannot serve now.", "content": content}
    if path in OPEN_PATHS:
        call["security"] = [{}]
    else:
        scope = scope_of(method, path)
        call["security"] = [{"key": [scope]}, {"bearer": [scope]}]
        call["description"] += scope_sentence(scope)


def _put_example(place: Json, example: object) -> None:
    for content in place.get("content", {}).values():
        content["example"] = deepcopy(example)


def _refusal_statuses(path: str, call: Json) -> list[str]:
    has_body = "requestBody" in call
    return [
        *(["400"] if has_body or call.get("parameters") else []),
        *(["401", "403"] if path not in OPEN_PATHS else []),
        *(["404"] if path.startswith(_MAY_LACK) else []),
        *(["413"] if has_body else []),
        "500",
        *(["503"] if path not in _ASKS_NOBODY else []),
    ]
