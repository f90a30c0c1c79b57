"""The HTTP application of Litestar. It serves the calls that `zmqim.http_api.fast_path` leaves to
it, explains faulty requests, and makes the OpenAPI document.

Litestar takes 11 MB of memory. So a gateway imports this module only when a request needs it.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Mapping
from functools import update_wrapper
from typing import Annotated, Any, Final, cast, get_args, get_origin, get_type_hints

import litestar
from litestar import Litestar, Request, Response, Router
from litestar.config.app import AppConfig
from litestar.connection import ASGIConnection
from litestar.di import Provide
from litestar.exceptions import HTTPException, InternalServerException, ValidationException
from litestar.handlers import BaseRouteHandler, HTTPRouteHandler
from litestar.params import Dependency, Parameter
from litestar.types import HTTPScope
from msgspec import Meta

from zmqim.http_api.calls.dependencies import Given
from zmqim.http_api.calls.problems import Problem, bad_request
from zmqim.http_api.calls.route import BODY, Reply, Route
from zmqim.http_api.document.openapi import openapi_config
from zmqim.http_api.fast_path import check_key
from zmqim.http_api.named_keys import NamedKeys
from zmqim.http_api.not_built import instead_of
from zmqim.http_api.server.bench import BENCH_ROUTES

_CONSTRAINTS: Final = ("ge", "le", "min_length", "max_length", "description")
"""The arguments of `Meta` that the parameters of calls use."""


def framework_app(
    routes: Iterable[Route],
    dependencies: Mapping[str, object],
    key: bytes | None,
    named_keys: NamedKeys,
    fault: Callable[[HTTPScope, Exception], Problem],
    *,
    bench_is_on: bool = False,
) -> Litestar:
    """Return the Litestar application, which can serve every call."""

    # This function is async because Litestar runs plain functions in a thread for each request.
    async def check(
        connection: ASGIConnection[Any, Any, Any, Any], handler: BaseRouteHandler
    ) -> None:
        check_key(cast(HTTPScope, connection.scope), key, named_keys)

    def fault_response(
        request: Request[Any, Any, Any], error: Exception
    ) -> Response[dict[str, Any]]:
        return problem_response(fault(request.scope, error))

    return Litestar(
        route_handlers=[*map(_handler_of, routes), _bench_router(bench_is_on)],
        guards=[check],
        dependencies={name: Provide(_giver(value)) for name, value in dependencies.items()},
        exception_handlers={
            HTTPException: framework_response,
            InternalServerException: fault_response,
            Exception: fault_response,
        },
        openapi_config=openapi_config(),
        request_max_body_size=None,  # `BodyReader` has the bound.
        logging_config=None,
        on_app_init=[_without_debug],
    )


def _handler_of(route: Route) -> HTTPRouteHandler:
    """Return Litestar's handler of a call."""

    async def call(**values: Any) -> Any:
        found = await route.fn(**values)
        if isinstance(found, Reply):
            return Response(found.content, status_code=found.status, media_type=found.media_type)
        return found

    update_wrapper(call, route.fn)
    hints = get_type_hints(route.fn, include_extras=True)
    call.__annotations__ = {
        name: hint if name == BODY else _for_litestar(hint) for name, hint in hints.items()
    }
    make = litestar.get if route.method == "GET" else litestar.post
    return make(route.path, **route.options)(call)


def _for_litestar(hint: Any) -> Any:
    """Return a type hint with Litestar's marks in place of ours."""
    if get_origin(hint) is Reply:
        return Response[get_args(hint)]  # type: ignore[misc]
    if get_origin(hint) is not Annotated:
        return hint
    kind, mark = get_args(hint)
    if mark is Given:
        return Annotated[kind, Dependency(skip_validation=True)]
    assert isinstance(mark, Meta), f"{hint} has an unknown mark"
    return Annotated[kind, Parameter(**{name: getattr(mark, name) for name in _CONSTRAINTS})]


def _bench_router(is_on: bool) -> Router:
    """Return a router with the calls of WuKongIM's load driver. Unless `is_on`, each call refuses
    and says how to switch the calls on."""

    async def check_switch(
        connection: ASGIConnection[Any, Any, Any, Any], handler: BaseRouteHandler
    ) -> None:
        if not is_on:
            raise Problem(
                404,
                "bench_off",
                "the calls of WuKongIM's load driver are switched off here",
                hint="write the HTTP listener of the gateway in the topology as "
                '{ url = "http://…", bench = true }, then `zmqim down` and `zmqim up`',
            )

    handlers = [_handler_of(route) for route in BENCH_ROUTES]
    return Router("/", route_handlers=handlers, guards=[check_switch], tags=["bench"])


def _giver(value: object) -> Callable[[], Awaitable[Any]]:
    async def give() -> Any:
        return value

    return give


def _without_debug(config: AppConfig) -> AppConfig:
    """Switch off Litestar's debug mode, so that callers never see a traceback."""
    config.debug = False
    return config


def problem_response(error: Problem) -> Response[dict[str, Any]]:
    """Return the HTTP response for a `Problem`."""
    return Response(error.body(), status_code=error.status, media_type="application/json")


def framework_response(
    request: Request[Any, Any, Any], error: HTTPException
) -> Response[dict[str, Any]]:
    """Return the response for a refusal by Litestar, such as a wrong query or an unknown path."""
    status = error.status_code
    if isinstance(error, ValidationException):
        return problem_response(bad_request(_validation_sentence(error), "see /docs"))
    instead = instead_of(request.scope["path"]) if status == 404 else None
    if instead is not None:
        msg = f"zmqim does not have this call of WuKongIM: {instead}"
        hint = "docs/COMPATIBILITY.md lists all calls of WuKongIM and what zmqim has instead"
        return problem_response(Problem(404, "not_built", msg, hint=hint))
    codes = {401: "no_key", 404: "not_found", 405: "method_not_allowed"}
    code = codes.get(status, "bad_request" if status < 500 else "internal")
    return problem_response(Problem(status, code, error.detail, hint="see /docs"))


def _validation_sentence(error: ValidationException) -> str:
    extra = error.extra if isinstance(error.extra, list) else []
    parts = [f"{item.get('key', 'query')}: {item.get('message', '')}" for item in extra]
    return "; ".join(parts) or error.detail
