"""No odd text or number in a field of a call makes the server fail."""

from random import Random

import msgspec
import pytest
from helpers.moderation.calls import ODD_TEXTS, USER_ROUTES
from helpers.moderation.stage import open_stage
from helpers.moderation.world import World

from zmqim.http_api.routes import ROUTES
from zmqim.http_api.scopes import Scope
from zmqim.http_api.serving.signature import signature_of

pytestmark = [pytest.mark.slow, pytest.mark.plain_source, pytest.mark.promise("P28")]

ASKING_GATEWAYS = tuple(
    f"/cluster/{name}" for name in ("connections", "dead_letters", "message", "metrics", "usage")
)
"""These calls need real listeners."""
HUGE = "9" * 30
CURSORS = (f"00-{HUGE}-1", f"00-1-{HUGE}", f"-{HUGE}", "00\n", "ff" * 200)
NUMBERS = (-1, 2**63 - 1, 2**64 - 1, 10**30)


def odd_requests(route, request):
    """Yield the request with one odd value at a time."""
    types = signature_of(route.fn)
    for field in msgspec.structs.fields(types.body or types.query or msgspec.Struct):
        kind, is_cursor = str(field.type), "cursor" in field.name or "coverage" in field.name
        values = [*ODD_TEXTS * ("[str" in kind or "'str" in kind), *CURSORS * is_cursor]
        for value in [*values, *NUMBERS * ("[int" in kind or "'int" in kind)]:
            yield request | {field.name: [value] if "list[" in kind else value}


def harm_of(route):
    """Sort the calls so that each finds the message and the members that it names."""
    ends_something = bool(route.audit) or route.path.endswith(("/leave", "/delete"))
    return route.scope is not Scope.READ, not route.for_users, ends_something, route.tag == "groups"


@pytest.mark.parametrize("is_user", [True, False], ids=["user", "backend"])
def test_each_call_answers_or_refuses_each_odd_value(is_user):
    failures = []
    with open_stage() as stage:
        world, dice = World(stage), Random(0)
        message = world.messages[3]  # Its sender owns the group.
        token = world.log_in(message.sender) if is_user else None
        there = {**message.channel, "message_id": message.message_id}
        there |= dict.fromkeys(("uid", "login_uid", "from_uid"), message.sender)
        routes = USER_ROUTES.values() if is_user else [one for one in ROUTES if not one.for_users]
        for route in sorted(routes, key=harm_of):
            request = route.example.request or {}
            if not isinstance(request, dict) or route.path.startswith(ASKING_GATEWAYS):
                continue
            if is_user:
                request = world.draw_call(dice, route.path, message.sender).fields
            request = request | {name: there[name] for name in there if name in request}
            for fields in odd_requests(route, request):
                stage.wait(10)
                if stage.request(route, fields, token)[0] == 500:
                    failures.append(f"{route.path} {fields!s:.300}")
            stage.partition.turn()
    assert not failures, "\n".join(failures)
