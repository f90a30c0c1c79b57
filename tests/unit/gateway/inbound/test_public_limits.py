"""The limits of `[public]` hold for a user on every way to write."""

import base64
from itertools import islice

import pytest
from helpers.clients.me_rig import outcome
from helpers.clients.public_rig import PublicRig
from helpers.cores.gateway_rig import closed, connect_packet, user_row
from helpers.cores.http_rig import TOPOLOGY

from zmqim.chat.codes import MessageFlag, Reason
from zmqim.commands.bench import check_unlimited
from zmqim.commands.doctor import check_public
from zmqim.errors import TopologyError, UsageError
from zmqim.gateway.budgets.allowances import SHARES
from zmqim.gateway.plugin import CloseReason
from zmqim.http_api.routes import ROUTES
from zmqim.http_api.scopes import Cost, Scope
from zmqim.topology import parse
from zmqim.topology.public_settings import PublicSettings

pytestmark = pytest.mark.promise("P23")

DAY = 86_400
TYPING = int(MessageFlag.NO_PERSIST)
LIMITED = (429, "limit_reached")


def strangers(count, name="stranger"):
    return [f"{name}-{number}" for number in range(count)]


def topology(lines, text=TOPOLOGY):
    return parse(lines + text, "public.toml", api_key_given=True)


def test_an_empty_table_has_all_limits_and_a_wrong_key_is_named():
    assert (topology("").public, topology("public = {}").public) == (None, PublicSettings())
    assert topology('public.channel_types = ["live", "person"]').public.channel_types == (1, 9)
    for line in ('channel_types = ["persons"]', "bytes_per_day = 0", "exempt_uids = [1]", "x = 1"):
        with pytest.raises(TopologyError, match=line.split()[0]):
            topology(f"public.{line}")


def test_the_doctor_asks_for_the_table_if_other_machines_reach_the_calls_of_users():
    def changes(lines, host):
        text = TOPOLOGY.replace('"http://127.0.0.1:5001"', f'{{url="http://{host}:5001", me=true}}')
        return [bool(one.change) for one in check_public(topology(lines, text))]

    assert changes("", "127.0.0.1") == []
    assert changes("", "0.0.0.0") == changes('trusted_proxies = ["::1"]', "127.0.0.1") == [True]
    assert changes("public = {}", "0.0.0.0") == [False]


def test_a_benchmark_at_full_load_names_the_table_that_would_refuse_it():
    check_unlimited(topology(""), {"--rate": None})
    check_unlimited(topology("public = {}"), {"--rate": "10"})
    with pytest.raises(UsageError, match="120 messages a minute"):
        check_unlimited(topology("public = {}"), {"--rate": None})


def test_sockets_and_calls_share_the_messages_of_a_minute():
    rig = PublicRig(messages_per_minute=4)
    phone, laptop = rig.connect("owner"), rig.connect("owner")
    assert rig.accepted(phone, ["bob"] * 2) + rig.accepted(laptop, ["bob"]) == 3
    assert [rig.tries("owner", "/group/update", name="A") for _ in "12"] == [200, "limit_reached"]
    refusal = rig.write(laptop, "bob")
    assert (refusal.reason, refusal.limit, refusal.retry_after) == (22, "messages_per_minute", 15)
    answer = rig.ask("owner", "/user/profile_set", name="Ann")
    assert (answer.json()["retry_after"], answer.headers["retry-after"]) == (15, "15")
    assert "try again in 15 s" in answer.json()["msg"]
    assert [one.cause for one in rig.port.budgets.slowed()] == ["messages_per_minute"]
    rig.wait(15)
    assert rig.accepted(phone, ["bob"] * 2) == 1


def test_a_user_at_the_limit_of_messages_can_still_read_block_and_leave():
    rig = PublicRig(messages_per_minute=1)
    assert rig.accepted(rig.connect("member"), ["bob"] * 2) == 1
    calls = ("/conversations/clearUnread", "/channel/messagesync", "/group/leave")
    assert rig.tries("member", "/user/block", uids=["eve"]) == 200
    assert [rig.tries("member", path) for path in calls] == [200] * 3


def test_typing_has_its_own_count():
    rig = PublicRig(messages_per_minute=2)
    ann = rig.connect("ann")
    assert rig.accepted(ann, ["bob"] * 3, flags=TYPING) == rig.accepted(ann, ["bob"] * 3) == 2


def test_the_retry_of_a_stored_message_gets_its_first_answer_and_costs_no_log_entry():
    rig = PublicRig(messages_per_minute=1)
    ann = rig.connect("ann")
    assert rig.write(ann, "bob", client_msg_no="first") == 1
    first, writes = rig.sendack, rig.writes
    assert rig.write(rig.connect("ann"), "bob", client_msg_no="first") == 1
    assert (rig.sendack.message_id, rig.sendack.message_seq) == (first.message_id, 1)
    assert rig.write(ann, "bob", b"other", client_msg_no="first") == Reason.IDEMPOTENCY_CONFLICT
    assert rig.write(ann, "bob").limit == "messages_per_minute"
    assert rig.writes == writes


def test_all_that_a_client_chooses_counts_as_stored_bytes():
    rig = PublicRig(bytes_per_day=40_000)
    assert rig.accepted(rig.connect("ann"), ["bob"] * 5, payload=bytes(10_000)) == 3
    assert rig.accepted(rig.connect("eve"), ["bob"] * 5, topic="t" * 10_000) == 3
    too_large = rig.write(rig.connect("joe"), "bob", bytes(50_000))
    assert (too_large.limit, too_large.retry_after) == ("bytes_per_day", 0)


def test_edits_and_blocks_count_as_stored_bytes():
    rig = PublicRig(bytes_per_day=40_000)
    edit = {"message_id": rig.say("member"), "payload": base64.b64encode(bytes(25_000)).decode()}
    assert [
        rig.tries("member", "/message/update", **edit, expected_version=str(n), request_id=f"r{n}")
        for n in range(3)
    ] == [200, 200, "limit_reached"]
    blocks = [rig.tries("eve", "/user/block", uids=strangers(100), on=on) for on in (1, 0, 1)]
    assert blocks == [200, 200, "limit_reached"]
    assert rig.tries("eve", "/user/blocked") == 200


def test_each_call_that_changes_anything_has_a_cost():
    changes = [one for one in ROUTES if one.for_users and one.scope is not Scope.READ]
    assert sorted(one.path for one in changes if one.user_cost is Cost.FREE) == [
        "/group/links",
        "/message/stop",
    ]
    rig = PublicRig(bytes_per_day=1_000)
    assert rig.tries("owner", "/user/block", uids=strangers(10)) == 200
    fields = {"message_id": 1, "uids": ["owner"], "emoji": "+", "name": "A", "role": "admin"}
    found = {one.path: outcome(rig.ask("owner", one.path, **fields)) for one in changes}
    del fields["uids"]  # A call without this field refuses it.
    for path in [path for path in found if found[path] == (403, "backend_only")]:
        found[path] = outcome(rig.ask("owner", path, **fields))
    assert found["/message/stop"] == LIMITED  # It is free only for `stream_uids`.
    # The other calls need further fields, which the gateway checks first.
    assert {found[one.path] for one in changes if one.cost is not Cost.FREE} == {
        LIMITED,
        (400, "bad_request"),
    }


def test_users_write_only_to_the_listed_types_of_channels():
    rig = PublicRig()
    refusal = rig.write(rig.connect("eve"), "bob|1", channel_type=3)
    assert (refusal.reason, refusal.code) == (Reason.NOT_ALLOWED, "channel_type_closed")
    assert "channel_types in [public]" in refusal.msg
    reaction = {"channel_id": "eve|1", "channel_type": 3, "message_id": 1, "emoji": "+"}
    assert rig.tries("eve", "/message/react", **reaction) == "channel_type_closed"
    rig = PublicRig(channel_types=["customer_service"])
    assert rig.write(rig.connect("eve"), "eve|1", channel_type=3) == 1


def test_each_stranger_counts_once_and_known_people_do_not_count():
    rig = PublicRig(strangers_per_day=3)
    ann = rig.connect("ann")
    assert rig.accepted(ann, ["bob"] * 3, flags=TYPING) == 3
    assert rig.accepted(ann, ["bob", *strangers(4)]) == 3
    refusal = rig.write(ann, "joe")
    assert (refusal.limit, round(refusal.retry_after, -2)) == ("strangers_per_day", DAY / 3)
    assert rig.write(rig.connect("joe"), "ann") == rig.write(ann, "joe") == 1
    rig.wait(DAY / 3 + 1)
    assert rig.accepted(ann, strangers(2, "later")) == 1


@pytest.mark.parametrize("flags", [0, TYPING])
@pytest.mark.parametrize(("kind", "name"), [(3, "{}|shop"), (11, "ann@{}"), (11, "{}@ann")])
def test_strangers_count_in_each_channel_whose_id_names_them(kind, name, flags):
    rig = PublicRig(strangers_per_day=2, channel_types=["person", "customer_service", "agent"])
    ann, fields = rig.connect("ann"), {"channel_type": kind, "flags": flags}
    assert rig.write(ann, "bob") == 1
    assert rig.accepted(ann, map(name.format, ["bob", *strangers(3)]), **fields) == 2
    assert rig.write(ann, name.format("joe"), **fields).limit == "strangers_per_day"
    assert rig.write(rig.connect("joe"), name.format("joe"), channel_type=kind) == 1
    rig.done("/channel/whitelist_add", channel_id="friend", channel_type=1, uids=["ann"])
    assert rig.accepted(ann, map(name.format, ["joe", "friend"]), **fields) == 2


def test_the_staff_of_a_shop_writes_first_without_a_count():
    rig = PublicRig(strangers_per_day=1, channel_types=["customer_service"])
    names = ["bob|shop", "joe|shop"]
    for name in names:
        rig.done("/channel/subscriber_add", channel_id=name, channel_type=3, subscribers=["ann"])
    assert rig.accepted(rig.connect("ann"), names, channel_type=3) == 2


def test_additions_count_strangers_in_all_groups_and_a_retry_is_free():
    rig = PublicRig(additions_per_day=10)
    assert rig.write(rig.connect("friend"), "owner") == rig.write(rig.connect("owner"), "x") == 1
    create = {"name": "Offer", "members": [*strangers(6), "friend"], "request_id": "r"}
    assert [rig.tries("owner", "/group/create", **create) for _ in "12"] == [200, 200]
    assert rig.tries("owner", "/group/add", uids=[*strangers(4), "x"]) == "limit_reached"
    assert rig.tries("owner", "/group/add", uids=[*strangers(4), "friend"]) == 200
    assert len(rig.roles()) == 8


def test_an_equal_group_after_a_disbanded_one_counts_its_strangers_again():
    rig = PublicRig(additions_per_day=10)
    create = {"name": "Offer", "members": strangers(5)}
    for _ in "12":
        group = rig.ask("eve", "/group/create", **create).json()
        assert rig.ask("eve", "/group/create", **create).json() == group
        assert rig.tries("eve", "/group/disband", **group) == 200
    assert rig.tries("eve", "/group/create", **create) == "limit_reached"


def test_backends_and_exempt_bots_have_no_limits():
    rig = PublicRig(messages_per_minute=1, additions_per_day=1, exempt_uids=["admin"])
    assert rig.accepted(rig.connect("admin"), strangers(60)) == 60
    assert rig.tries("admin", "/group/add", uids=strangers(5)) == 200
    rig.done("/group/add", **rig.group, login_uid="owner", uids=strangers(5, "other"))
    assert all(rig.say("owner") for _ in range(3))


def test_a_person_at_an_ordinary_pace_causes_no_further_request():
    rig = PublicRig()
    session = rig.connect("member")
    for _ in range(100):
        assert rig.write(session, rig.group["channel_id"], bytes(200), channel_type=2) == 1
        rig.wait(4)
    assert rig.writes == 100


@pytest.mark.parametrize("gateways", [1, 4])
def test_each_further_process_adds_at_most_its_share_to_a_limit(gateways):
    rig = PublicRig(gateways, strangers_per_day=32, messages_per_minute=48)
    reached = sum(rig.accepted(rig.connect("eve", n), strangers(40, n)) for n in range(gateways))
    sent = sum(rig.accepted(rig.connect("ann", n), ["bob"] * 60) for n in range(gateways))
    assert 32 <= reached <= 32 + (gateways - 1) * 32 / SHARES
    assert 48 <= sent <= 48 + (gateways - 1) * (48 / SHARES + 1)


def test_an_address_has_few_connections_that_have_not_logged_in():
    rig = PublicRig(logins_per_address=2, me='trusted_proxies = ["10.9.9.9"]')
    gateway, refused = rig.gateway, CloseReason.UNAVAILABLE

    def opens(first, *hosts):
        for number, host in enumerate(hosts, first):
            gateway.core.session_opened(gateway.now, number, f"{host}:{number}")
        return closed(gateway.turn())

    assert opens(1, "10.0.0.1", "10.0.0.1", "10.0.0.1", "10.0.0.2") == {3: refused}
    assert opens(11, "2001:db8::1", "2001:db8::2", "2001:db8::3") == {13: refused}
    assert opens(21, *["127.0.0.1", "10.9.9.9", "no address"] * 3) == {}
    gateway.core.session_closed(gateway.now, 1)
    gateway.packets(2, connect_packet("ann"))
    gateway.turn()
    gateway.answer(gateway.asked[-1], user_row("ann"))
    gateway.admit(gateway.turn())
    assert opens(31, *["10.0.0.1"] * 3) == {33: refused}


@pytest.mark.slow
def test_with_the_defaults_a_user_reaches_350_new_people_a_day():
    rig, names = PublicRig(), iter(strangers(1_000))
    eve = rig.connect("eve")

    def reached():
        added = 0
        while rig.tries("eve", "/group/create", name="A", members=list(islice(names, 100))) == 200:
            added += 100
        return added + rig.accepted(eve, islice(names, 55))

    assert reached() == 350
    rig.wait(DAY / 2 + 1)
    assert reached() == 100 + 25  # The next group of 100 fits only after 16 hours.


WAYS_TO_STORE = {
    "short messages": lambda rig, eve, n: rig.write(eve, "bob", b"x") == 1,
    "long messages": lambda rig, eve, n: rig.write(eve, "bob", bytes(2_000)) == 1,
    "long numbers": lambda rig, eve, n: rig.write(eve, "bob", client_msg_no=f"{n:900}") == 1,
    "new chats": lambda rig, eve, n: rig.write(eve, f"{n:0500}") == 1,
    "blocks": lambda rig, eve, n: rig.tries("eve", "/user/block", uids=long_uids(n)) == 200,
    "groups": lambda rig, eve, n: (
        rig.tries("eve", "/group/create", name="A", members=long_uids(n)) == 200
    ),
    "settings": lambda rig, eve, n: (
        rig.tries(
            "eve", "/conversations/settings", channel_id=f"{n:0500}", channel_type=1, pinned=True
        )
        == 200
    ),
}


def long_uids(number):
    return [f"{number:0499}{last}" for last in range(3)]


@pytest.mark.parametrize("way", WAYS_TO_STORE)
def test_no_way_to_write_stores_much_more_than_it_counts(way):
    rig = PublicRig(bytes_per_day=20_000)
    eve, state = rig.connect("eve"), rig.port.partition.state

    def size():
        state.flush()
        return sum(
            len(key + body) for key, body in state.view.scan(state.keys.prefix, state.keys.stop)
        )

    before = size()
    assert next(n for n in range(120) if not WAYS_TO_STORE[way](rig, eve, n)) > 0
    assert size() - before <= 2 * 20_000
