"""The checks of a call under /me/ travel with its first reads, and still decide first."""

import asyncio

import pytest
from helpers.clients.me_rig import ALL_FEATURES, MeRig, outcome

from zmqim.bus.messages import ItemKind
from zmqim.chat.encoding import encode
from zmqim.chat.operations import AddMembers
from zmqim.chat.queries import Together, decode_query
from zmqim.chat.results import Answers

GROUP = {"channel_id": "g", "channel_type": 2}
BOB = {"channel_id": "bob", "channel_type": 1}
HISTORY = "/channel/messagesync"
ENDED, STRANGER = (401, "no_access_token"), (403, "channel_not_accessible")


@pytest.fixture
def rig():
    rig = MeRig(ALL_FEATURES)
    rig.done("/channel", **GROUP, subscribers=["ann", "bob"])
    rig.sent("bob", "g", "hello")
    rig.sent("bob", "ann", "hello", channel_type=1)
    return rig


def name_of(kind, body):
    if kind != ItemKind.READ:
        return "write"
    query = decode_query(body)
    parts = [one.query for one in query.parts] if isinstance(query, Together) else [query]
    return "+".join(type(one).__name__.removesuffix("Query") for one in parts)


def trips_of(rig, token, path, **fields):
    """Return the outcome of a call, and the requests of each trip. The login's answer is slow."""
    trips, answered, ask = [], 0, rig.port.ask

    async def slowly(kind, key, body, deadline_ms):
        nonlocal answered
        number, name = answered, name_of(kind, body)
        if number == len(trips):
            trips.append([])
        trips[number].append(name)
        for _ in range(100 if name == "User" else 20):
            await asyncio.sleep(0)
        answered = max(answered, number + 1)
        return await ask(kind, key, body, deadline_ms)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(rig.port, "ask", slowly)
        return outcome(rig.call(token, path, **fields)), trips


@pytest.mark.parametrize(("channel", "read"), [(GROUP, "Access+Messages"), (BOB, "Messages")])
def test_a_page_of_history_takes_one_trip(rig, channel, read):
    assert trips_of(rig, rig.log_in("ann"), HISTORY, **channel) == (200, [["User", read]])


def test_a_listener_checks_an_unknown_login_before_it_reads(rig):
    ann = rig.log_in("ann")
    rig.restart()
    assert trips_of(rig, ann, HISTORY, **BOB) == (200, [["User"], ["Messages"]])
    assert trips_of(rig, ann, HISTORY, **BOB) == (200, [["User", "Messages"]])
    assert trips_of(rig, ann + "x", HISTORY, **BOB) == (ENDED, [])


@pytest.mark.promise("P14")
@pytest.mark.promise("P17")
@pytest.mark.parametrize(
    ("path", "fields", "early"),
    [
        (HISTORY, GROUP, ["Access+Messages"]),
        (HISTORY, {**BOB, "limit": 1_000}, []),
        (HISTORY, {"channel_id": 7}, []),
        ("/channel/messagesyncbatch", {"items": [BOB]}, ["Messages"]),
        ("/channel/messageupdates", GROUP, ["Access+Changes"]),
        ("/conversations/clearUnread", GROUP, ["Access"]),
        ("/user/profile_set", {"name": "Eve"}, []),
        ("/user/export", {}, []),
        ("/logout", {}, []),
        ("/route", {"method": "GET"}, []),
    ],
)
def test_an_ended_login_gets_no_answer_writes_nothing_and_reads_only_once(rig, path, fields, early):
    ann = rig.log_in("ann")
    rig.done("/user/device_quit", uid="ann", device_flag=0)
    assert trips_of(rig, ann, path, **fields) == (ENDED, [["User", *early]])
    assert trips_of(rig, ann, path, **fields) == (ENDED, [["User"]])


def test_a_read_that_no_bundle_takes_waits_for_the_right(rig):
    found = trips_of(rig, rig.log_in("eve"), "/channel/pins", **GROUP)
    assert found == (STRANGER, [["User", "Access"]])


def test_a_user_who_joins_during_the_call_gets_no_hidden_history(rig):
    rig.done("/group/update", channel_id="g", hide_history=True)
    eve, result_of, bundles = rig.log_in("eve"), rig.port._result, []

    def without_the_first_right(kind, body):
        result = result_of(kind, body)
        if not isinstance(result, Answers) or bundles:
            return result
        bundles.append(result)
        result_of(ItemKind.WRITE, encode(AddMembers(2, "g", ["eve"])))
        return Answers([b"", *result.results[1:]])

    rig.port._result = without_the_first_right
    assert rig.call(eve, HISTORY, **GROUP).json()["messages"] == []
    assert b"hello" in bundles[0].results[1]
