"""Each call under /me/, in each type of channel, as each kind of user."""

import base64
import functools

import msgspec
import pytest
from helpers.clients.http_examples import PATHS_OF_0_4
from helpers.clients.me_rig import ALL_FEATURES, NOTIFICATIONS, MeRig, outcome
from helpers.cores.search_rig import SearchRig

from zmqim.bus.messages import OnlineSession
from zmqim.http_api.routes import ROUTES
from zmqim.http_api.serving.signature import signature_of

LENIENT = """check_tokens = false
chat.removed_members_read_all = true
me.calls_per_second = 10_000
me.stream_uids = ["*"]
"""
CALLS = sorted(
    (one for one in ROUTES if one.for_users and one.tag != "files"),  # See test_file_rights.py.
    key=lambda one: one.path.endswith(("/update", "/recall", "/delete")),  # These hide the text.
)
CHANNELS = [
    *[(kind, "room") for kind in (2, 3, 4, 5, 6, 7, 8, 9, 10, 12, 200)],
    *[(1, "ann@bob"), (3, "ann|shop"), (5, "room@news"), (8, "room@tmp"), (10, "ann")],
    (11, "ann@bob"),
]
GROUP = {"channel_id": "room", "channel_type": 2}
NO_MEMBER = (403, "channel_not_accessible")
ONLY_MEMBERS = {
    "/conversations/activate", "/message/update", "/message/recall", "/message/react",
    "/message/pin", "/message/receipts", "/message/reactions", "/channel/messageupdates",
    "/channel/members",
    "/channel/member_search",
    "/message/event",
    *(one.path for one in CALLS
      if one.path not in PATHS_OF_0_4 and one.for_users not in ("own", "history")),
}  # fmt: skip
SEARCH = "/plugins/wk.plugin.search/usersearch"
REVIEWED_FIELDS = """
channel_id channel_type channels client_msg_no client_msg_nos completed_coverage cursor emoji
end_message_seq end_time event_key event_summary_mode exclude_channel_types expected_content_epoch
expected_version from_msg_event_seq from_uid highlights include_private intranet items
last_message_seq last_msg_seqs limit login_uid message_id message_ids message_seq message_seqs
msg_count on only_unread order_by_last page page_size payload payload_types pull_mode request_id
start_message_seq start_time topic uid unread update_cursor version since with_members
avatar extra members name notify owner pinned role uids roots_only thread exact_read_seq
deleted_to_seq
as_client event_id event_type headers occurred_at visibility
comment note outcome reason report_id status target_uid
accept code for_good hide_history link_id needs_approval recall rights seconds slow_seconds uses_max
send_ban removed_file_ids
app auth device_flag device_id is_fid language p256dh sandbox service text threads token
"""
SHOW_HISTORY = {
    "/channel/messagesync", "/channel/messagesyncbatch", "/messages", "/message",
    "/message/byclientmsgno", "/conversation/syncMessages", "/channel/open", SEARCH,
}  # fmt: skip


def coded(text):
    return base64.b64encode(text.encode()).decode()


def fields_of(route):
    types = signature_of(route.fn)
    return {one.name for one in msgspec.structs.fields(types.body or types.query)}


def names_a_channel(route):
    return bool(fields_of(route) & {"channel_id", "channels", "items"})


def request_of(route, channel, message_id):
    """Return the call's example for this channel and message, without a uid."""
    values = {
        **route.example.request,
        **channel,
        "channels": [channel],
        "items": [channel],
        "message_id": str(message_id),
        "client_msg_no": "first",
    }
    if route.path == SEARCH:
        values["payload"] = {"content": "text"}
    if route.path == "/message/event":
        values |= {"message_id": 0, "client_msg_no": "stream"}
    wanted = fields_of(route) - {"uid", "login_uid", "from_uid", "expected_content_epoch"}
    return {name: value for name, value in values.items() if name in wanted}


async def everybody(uids):
    return [OnlineSession(uid, 0, 0, "gateway-1") for uid in uids]


class LenientRig(MeRig):
    def __init__(self, partitions=32):
        settings = f"partitions = {partitions}\n{LENIENT}{ALL_FEATURES}{NOTIFICATIONS}"
        super().__init__(settings, needs_key=False)


class SearchingRig(SearchRig, LenientRig):
    """Has the lenient settings and a real index."""


@pytest.fixture
def rig(tmp_path):
    with SearchingRig(tmp_path) as rig:
        rig.port.online_sessions = everybody
        yield rig


def online(rig, token, channel):
    return rig.call(token, "/online", channels=[channel]).json()[0]["uids"]


@pytest.mark.slow
@pytest.mark.compiled
@pytest.mark.parametrize(("kind", "name"), CHANNELS)
def test_each_call_as_each_kind_of_user(rig, kind, name):
    channel = {"channel_id": name, "channel_type": kind}
    members = {"channel_id": "room", "channel_type": 4} if name == "room@news" else channel
    has_members = kind not in (1, 11)  # Nobody is removed from a channel of two.
    is_temporary = kind == 8
    member, stranger, removed = (rig.log_in(uid) for uid in ("ann", "eve", "rex"))
    if has_members:
        uids = ["bob", "rex"] if "ann" in name else ["ann", "bob", "rex"]
        rig.done("/channel/subscriber_add", **members, subscribers=uids)
    first = rig.sent("ann", name, "early text", "first", kind)["message_id"]
    if has_members:
        rig.done("/channel/subscriber_remove", **members, subscribers=["rex"])
        for uid in ("eve", "rex"):
            rig.done("/conversations/activate", uid=uid, channels=[channel])
    stream = {"client_msg_no": "stream", "payload": coded("{}"), "setting": 2}
    rig.done("/message/send", **channel, from_uid="ann", **stream)
    rig.sent("bob", name, "later text", "second", kind)
    command = {"header": {"sync_once": 1}, "payload": coded("later text")}
    rig.done("/message/send", **channel, from_uid="bob", **command)

    def call(token, route, **more):
        return rig.call(token, route.path, route.method, **request_of(route, channel, first) | more)

    rig.follow()
    everywhere = [
        rig.call(one, SEARCH, payload={"content": "text"}).json()
        for one in (member, stranger, removed)
    ]
    is_past_kept = has_members and members is channel and not is_temporary
    assert [one["total"] for one in everywhere[1:]] == [0, int(is_past_kept)]
    assert not (is_temporary and everywhere[0]["total"])

    for route in CALLS:
        if route.tag == "moderation":
            continue  # See test_report_rights.py.
        if route.path.startswith(("/group/", "/room/")):
            continue  # These calls need roles: see test_group_rights.py and test_live_rooms.py.
        if route.path == "/message/stop":
            assert outcome(call(stranger, route)) == NO_MEMBER
            assert call(removed, route).status_code in (403, 404)
            assert outcome(call(member, route)) == (NO_MEMBER if is_temporary else 200)
            continue  # A former member stops only own messages: see test_me_stop.py.
        for token in (stranger, removed):
            has_past = token == removed and has_members and route.path not in ONLY_MEMBERS
            has_past = has_past and not is_temporary
            is_refused = names_a_channel(route) and not has_past
            entries = len(rig.port.partition.log)
            response = call(token, route)
            assert outcome(response) == (NO_MEMBER if is_refused else 200), route.path
            assert not is_refused or len(rig.port.partition.log) == entries
            assert coded("later text") not in response.text, route.path
            if not has_past:
                assert coded("early text") not in response.text, route.path
            elif route.path in SHOW_HISTORY and members is channel:
                assert coded("early text") in response.text, route.path
        acting = next(one for one in ("login_uid", "uid", "from_uid") if one in fields_of(route))
        assert outcome(call(stranger, route, **{acting.upper(): "ann", acting: "ann"})) == (
            403,
            "backend_only",
        )
        response = call(member, route)
        if is_temporary:
            assert outcome(response) == (NO_MEMBER if names_a_channel(route) else 200), route.path
            assert (coded("later text") in response.text) == (route.path == "/message/sync")
        else:
            assert outcome(response) == 200, (route.path, response.text)
            assert route.path not in SHOW_HISTORY or str(first) in response.text
    assert ("bob" in online(rig, member, channel)) != is_temporary
    assert online(rig, stranger, channel) == online(rig, removed, channel) == []

    def outcomes():
        own = [rig.call(member, path, channels=[channel]) for path in ("/online", "/logout")]
        return {outcome(one) for one in [*own, *(call(member, route) for route in CALLS)]}

    rig.done("/channel/info", channel_id="ann", channel_type=1, ban=1)
    assert outcomes() == {outcome(rig.try_login("ann", "secret"))} == {(403, "banned")}
    rig.done("/channel/info", channel_id="ann", channel_type=1, ban=0)
    rig.done("/user/device_quit", uid="ann", device_flag=0)
    assert outcomes() == {(401, "no_access_token")}


def test_no_new_field_reaches_users_without_a_review():
    new = set().union(*map(fields_of, CALLS)) - set(REVIEWED_FIELDS.split())
    assert not new, "If a field names a user or a channel, or shows more, me/policy.py needs it."


def test_the_fields_and_channels_of_backends_are_refused(rig):
    rig.done("/channel", **GROUP, subscribers=["ann"])
    call = functools.partial(rig.call, rig.log_in("ann"))
    private = call("/message/eventsync", **GROUP, client_msg_no="n", include_private=1)
    assert outcome(private) == outcome(call("/route", "GET", intranet=1)) == (403, "backend_only")
    for kind, name in [
        (2, "room____cmd"),
        (0, "____system"),
        (1, "ann@bob@cy"),
        (11, "ann@"),
        (2, ""),
    ]:
        channels = [{"channel_id": name, "channel_type": kind}]
        assert call("/conversation/syncMessages", channels=channels).status_code == 400
    mixed = [GROUP, {**GROUP, "channel_id": "other"}]
    assert outcome(call("/channel/messagesyncbatch", items=mixed)) == NO_MEMBER


def test_a_person_is_seen_online_only_after_an_answer_and_until_a_block(rig):
    eve, with_bob = rig.log_in("eve"), {"channel_id": "bob", "channel_type": 1}
    rig.sent("eve", "bob", "hi", channel_type=1)
    assert online(rig, eve, with_bob) == []
    rig.sent("bob", "eve", "hi", channel_type=1)
    assert online(rig, eve, with_bob) == ["bob"]
    rig.done("/channel/blacklist_add", **with_bob, uids=["eve"])
    assert online(rig, eve, with_bob) == []


def test_a_large_group_shows_a_part_of_its_online_members(rig):
    rig.done("/channel", **GROUP, subscribers=["ann", *(f"u{n}" for n in range(2_100))])
    (row,) = rig.call(rig.log_in("ann"), "/online", channels=[GROUP]).json()
    assert (len(row["uids"]), row["more"]) == (1_999, True)


@pytest.mark.parametrize("closing", [{"open": 0}, {"ban": 1}, {"disband": 1}])
def test_a_user_learns_without_an_error_who_hosts_a_closed_room(closing):
    room = {"channel_id": "launch", "channel_type": 9}
    with MeRig() as rig:
        rig.done("/channel", **room, open=1, subscribers=["host"])
        rig.done("/channel/info", **room, **closing)
        asked = {"channels": [room], "with_membership": True}
        rows = [rig.call(rig.log_in(uid), "/online", **asked).json() for uid in ("host", "bob")]
    assert [one[0]["is_member"] for one in rows] == [True, False]


@pytest.mark.parametrize(("is_open", "name"), [(1, "Eve"), (0, "")])
def test_only_the_history_of_an_open_room_shows_private_names(is_open, name):
    room = {"channel_id": "launch", "channel_type": 9}
    with MeRig("me.private_profiles = true\n") as rig:
        rig.done("/channel", **room, open=is_open, subscribers=["host", "eve"])
        rig.done("/user/profile_set", uid="eve", name="Eve")
        rig.done("/message/send", **room, from_uid="eve", payload="aGk=")
        rig.done("/channel/subscriber_remove", **room, subscribers=["eve"])
        page = rig.call(rig.log_in("host"), "/channel/messagesync", **room, limit=9).json()
    assert [(one["uid"], one.get("name", "")) for one in page["people"]] == [("eve", name)]
