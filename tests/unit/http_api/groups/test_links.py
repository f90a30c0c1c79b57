"""Links into a group, and requests to join it."""

import json

import pytest
from helpers.clients.group_rig import GroupRig

from zmqim.chat.features.joining.model import ENTRANCE, JOIN_REQUEST, SEATS, UseLink
from zmqim.chat.features.joining.rows import EACH_TOLD_MAX
from zmqim.chat.features.owners.model import BeginErasure
from zmqim.chat.rules import groups, joining
from zmqim.gateway.plugin import HookVerdict
from zmqim.http_api.groups.codes import Code, read_code
from zmqim.releases import V0_6

OK, GONE, BARRED = 200, "link_not_found", "cannot_join"


@pytest.fixture
def rig():
    with GroupRig() as rig:
        yield rig


def links(rig):
    return rig.done("/group/links", **rig.group)["links"]


def waiting(rig):
    return [one["uid"] for one in rig.done("/group/requests", **rig.group)["requests"]]


def test_a_holder_sees_only_name_avatar_and_size_and_joins_only_by_a_post(rig):
    rig.done("/group/update", **rig.group, avatar="/a.png", extra={"secret": 1})
    code = rig.link()
    rig.events()
    assert rig.ask("ann", "/group/preview", code=code).json() == {
        **rig.group,
        "state": "none",
        "name": "Team",
        "avatar": "/a.png",
        "member_count": 3,
        "needs_approval": False,
    }
    assert rig.call(rig.log_in("ann", 1), "/group/join", "GET", code=code).status_code == 404
    assert ("ann" in rig.roles(), rig.events(), links(rig)[0]["uses"]) == (False, [], 0)
    assert rig.ask("ann", "/group/join", code=code).json() == {**rig.group, "state": "member"}
    assert rig.events() == [
        ("conversation.updated", "joined", "ann"),
        ("group.updated", "join", ""),
    ]
    assert rig.rows("ann")["Team"]["member_count"] == 4


def test_the_last_seat_goes_to_one_user_whose_repeats_take_no_seat(rig):
    code = rig.link(uses_max=2)
    joined = [rig.tries(uid, "/group/join", code=code) for uid in ("ann", "ann", "member")]
    assert (joined, links(rig)[0]["uses"]) == ([OK, OK, OK], 1)
    joined = [rig.tries(uid, "/group/join", code=code) for uid in ("bob", "cy", "bob")]
    assert (joined, links(rig)) == ([OK, GONE, OK], [])


def test_no_seat_comes_back_when_a_user_leaves_or_is_erased(rig):
    code = rig.link(uses_max=2)
    assert [rig.tries(uid, "/group/join", code=code) for uid in ("ann", "bob")] == [OK, OK]
    assert rig.tries("ann", "/group/leave") == OK
    rig.done("/user/erase", uid="bob")
    assert [rig.tries(uid, "/group/join", code=code) for uid in ("ann", "cy")] == [GONE, GONE]


@pytest.mark.plain_source
def test_a_full_group_takes_no_seat_of_the_link(rig, monkeypatch):
    monkeypatch.setattr(groups, "GROUP_MEMBERS_MAX", 3)
    assert rig.tries("ann", "/group/join", code=rig.link()) == "group_full"
    assert links(rig)[0]["uses"] == 0


@pytest.mark.plain_source
def test_links_do_not_pile_up(rig, monkeypatch):
    monkeypatch.setattr(joining, "LINKS_MAX", 3)
    codes = [rig.link(), rig.link(seconds=60), rig.link(uses_max=1)]
    assert rig.tries("admin", "/group/link_create") == "too_many_links"
    assert [one["code"] for one in links(rig)] == codes, "an admin can copy a link again"
    assert rig.tries("ann", "/group/join", code=codes[2]) == OK
    rig.wait(60)
    assert rig.tries("bob", "/group/preview", code=codes[1]) == GONE
    assert rig.tries("bob", "/group/join", code=codes[1]) == GONE
    assert [rig.tries("admin", "/group/link_create") for _ in range(2)] == [OK, OK]


def test_the_first_link_is_revoked_like_any_other_with_its_requests(rig):
    first, second = rig.link(needs_approval=True), rig.link(needs_approval=True)
    rig.tries("ann", "/group/join", code=first)
    rig.tries("bob", "/group/join", code=second)
    link_id = links(rig)[0]["link_id"]
    assert [rig.tries("owner", "/group/link_revoke", link_id=link_id) for _ in "12"] == [OK, OK]
    assert rig.tries("ann", "/group/join", code=first) == GONE
    assert (waiting(rig), [one["code"] for one in links(rig)]) == (["bob"], [second])


@pytest.mark.parametrize(
    ("path", "fields"),
    [
        ("/group/set_role", {"uids": ["admin"], "role": "member"}),
        ("/group/remove", {"uids": ["admin"]}),
        ("/group/leave", {"login_uid": "admin"}),
        ("/channel/subscriber_remove", {"subscribers": ["admin"]}),
        ("/user/erase", {"uid": "admin"}),
    ],
)
def test_a_link_ends_with_the_role_of_its_creator(rig, path, fields):
    code, other = rig.link(), rig.done("/group/link_create", **rig.group)["code"]
    rig.done(path, **rig.group, **fields)
    assert b"admin" not in rig.port.partition.state.rows.scan(ENTRANCE, (), None)[0][1]
    rig.done("/group/add", **rig.group, uids=["admin"])
    rig.done("/group/set_role", **rig.group, uids=["admin"], role="admin")
    assert [rig.tries("ann", "/group/join", code=one) for one in (code, other)] == [GONE, OK]


def test_a_link_rests_while_its_creator_or_its_group_is_banned(rig):
    code = rig.link()
    rig.done("/channel/blacklist_add", **rig.group, uids=["admin", "eve"])
    assert rig.tries("ann", "/group/join", code=code) == GONE
    rig.done("/channel/blacklist_remove", **rig.group, uids=["admin"])
    assert rig.tries("eve", "/group/join", code=code) == BARRED
    rig.done("/channel/info", **rig.group, ban=1)
    assert rig.tries("ann", "/group/join", code=code) == GONE


def test_a_disbanded_group_has_no_links_and_no_requests(rig):
    code = rig.link(needs_approval=True)
    rig.tries("ann", "/group/join", code=code)
    rig.done("/group/disband", **rig.group)
    assert (links(rig), waiting(rig)) == ([], [])
    assert rig.tries("ann", "/group/preview", code=code) == GONE


def test_no_row_and_no_log_entry_has_the_secret_and_a_wrong_code_tells_nothing(rig):
    text = rig.link()
    code, partition = read_code(text), rig.port.partition
    assert rig.tries("ann", "/group/join", code=text) == OK
    partition.turn()
    stored = partition.view.scan(partition.state.keys.prefix, partition.state.keys.stop)
    assert not [body for _, body in [*stored, *partition.log] if code.secret in body]
    other = rig.done("/group/create", owner="owner", name="Other")["channel_id"]
    wrong = [Code(bytes(16), code.channel_id), Code(code.secret, other), Code(code.secret, "none")]
    answers = {rig.ask("eve", "/group/preview", code=one.text).text for one in wrong}
    assert len(answers) == 1
    for one in (*(one.text for one in wrong), text[:9], text[:21], "a b", "é", "____" * 9):
        assert rig.tries("eve", "/group/join", code=one) == GONE


def test_a_link_outlasts_a_new_api_key(rig):
    code = rig.link()
    rig.port.context.api_key = "n" * 32
    rig.restart(needs_key=False)
    assert links(rig)[0]["code"] == ""
    assert rig.done("/group/join", code=code, login_uid="ann")["state"] == "member"


def test_an_admin_accepts_or_declines_and_a_decline_lasts(rig):
    code = rig.link(needs_approval=True, uses_max=3)
    rig.done("/user/profile_set", uid="ann", name="Ann")
    rig.say("owner", mention={"all": 1})
    rig.events()
    for _ in range(2):
        assert rig.ask("ann", "/group/join", code=code).json()["state"] == "asked"
    told = [(kind, uid) for _, kind, uid in rig.events()]
    assert told == [("asked", "ann"), ("requests", "owner"), ("requests", "admin")]
    assert rig.rows("ann") == {}, "a request counts in no list and no badge"
    for uid in ("bob", "cy"):
        assert rig.tries(uid, "/group/join", code=code) == OK
    assert rig.ask("cy", "/group/preview", code=code).json()["state"] == "asked"
    page = rig.ask("admin", "/group/requests", limit=2).json()
    assert [one["name"] for one in page["requests"]] == ["Ann", ""]
    page = rig.ask("admin", "/group/requests", cursor=page["next_cursor"]).json()
    assert ([one["uid"] for one in page["requests"]], page["next_cursor"]) == (["cy"], "")
    counts = [rig.ask(uid, "/group/info").json()["request_count"] for uid in ("admin", "member")]
    assert counts == [3, 0]

    assert rig.tries("admin", "/group/decide", uids=["ann", "never asked"], accept=True) == OK
    rig.events()
    assert rig.tries("admin", "/group/decide", uids=["ann", "bob"], accept=False) == OK
    assert rig.events() == [("conversation.updated", "declined", "bob")]
    assert (set(rig.roles()), waiting(rig)) == ({"owner", "admin", "member", "ann"}, ["cy"])
    assert rig.tries("bob", "/group/join", code=rig.link()) == BARRED


def test_a_former_admin_sees_no_requests(rig):
    rig.ask("ann", "/group/join", code=rig.link(needs_approval=True))
    assert rig.ask("admin", "/group/info").json()["request_count"] == 1
    rig.done("/group/set_role", **rig.group, uids=["admin"], role="member")
    assert rig.ask("admin", "/group/info").json()["request_count"] == 0
    assert rig.tries("admin", "/group/requests") == "role_too_low"


def test_an_old_request_brings_nobody_back_who_has_left(rig):
    rig.tries("ann", "/group/join", code=rig.link(needs_approval=True))
    assert rig.ask("ann", "/group/join", code=rig.link()).json()["state"] == "member"
    assert rig.tries("ann", "/group/leave") == OK
    assert rig.tries("admin", "/group/decide", uids=["ann"], accept=True) == OK
    assert "ann" not in rig.roles()


def test_a_removal_for_good_lasts_until_an_admin_adds_the_user(rig):
    code = rig.link()
    assert rig.tries("admin", "/group/remove", uids=["member"]) == OK
    assert rig.tries("member", "/group/join", code=code) == OK
    assert rig.tries("member", "/group/leave") == OK
    assert rig.tries("admin", "/group/remove", uids=["member", "ann"], for_good=True) == OK
    assert rig.tries("member", "/group/preview", code=code) == BARRED
    assert rig.tries("ann", "/group/join", code=code) == OK, "users bar no strangers"
    rig.done("/user/erase", uid="member")
    assert rig.post("/group/join", code=code, login_uid="member")[1]["code"] == BARRED
    assert rig.tries("admin", "/group/add", uids=["member"]) == OK
    rig.done("/group/remove", **rig.group, uids=["member"])
    rig.done("/group/join", code=code, login_uid="member")


@pytest.mark.plain_source
def test_requests_have_a_bound_and_go_with_their_user(rig, monkeypatch):
    monkeypatch.setattr(joining, "OPEN_REQUESTS_MAX", 1)
    code = rig.link(needs_approval=True)
    asked = [rig.tries(uid, "/group/join", code=code) for uid in ("ann", "bob")]
    assert asked == [OK, "too_many_waiting"]
    rig.done("/user/erase", uid="ann")
    assert rig.port.partition.state.rows.scan(JOIN_REQUEST, (), None) == []
    assert rig.tries("bob", "/group/join", code=code) == OK


def test_the_application_sees_a_join_without_the_code(rig):
    code = rig.link()
    rig.port.verdict = HookVerdict(200, text="not you")
    assert rig.ask("ann", "/group/join", code=code).json()["msg"] == "not you"
    draft = rig.port.drafts[-1]
    assert json.loads(draft.payload)["request"]["channel_id"] == rig.group["channel_id"]
    assert code.encode() not in draft.payload


@pytest.mark.parametrize(
    ("needs_approval", "kind", "each"), [(False, "join", EACH_TOLD_MAX - 3), (True, "requests", 20)]
)
@pytest.mark.slow
def test_a_thousand_joins_in_a_minute_cause_few_events(rig, needs_approval, kind, each):
    code = read_code(rig.link(needs_approval=needs_approval))
    rig.events()
    for number in range(1_000):
        rig.port.partition.apply(UseLink(2, code.channel_id, f"u{number}", code.digest), ms=57)
        rig.port.settle()
    assert links(rig)[0]["uses"] == 1_000
    told = [one for _, one, uid in rig.events() if uid in ("", "admin")]
    assert told == [kind] * (each + 5)


def set_bans(rig, uid, **bans):
    rig.done("/channel/info", channel_id=uid, channel_type=1, **bans)


def test_a_link_rests_while_its_creator_is_muted(rig):
    code = rig.link()
    assert rig.tries("owner", "/group/mute", uids=["admin"], seconds=60) == OK
    for path in ("/group/preview", "/group/join"):
        assert rig.tries("ann", path, code=code) == GONE
    rig.wait(61)
    for path in ("/group/preview", "/group/join"):
        assert rig.tries("ann", path, code=code) == OK


def test_a_log_of_0_6_still_admits_by_the_link_of_a_muted_admin():
    rig = GroupRig(release=V0_6)
    code = rig.link()
    assert rig.tries("owner", "/group/mute", uids=["admin"], seconds=60) == OK
    assert rig.tries("ann", "/group/join", code=code) == OK


@pytest.mark.parametrize("ban", ["ban", "send_ban"])
def test_a_link_rests_while_the_server_bans_its_creator(rig, ban):
    code, other = rig.link(), rig.done("/group/link_create", **rig.group)["code"]
    set_bans(rig, "admin", **{ban: 1})
    for path in ("/group/preview", "/group/join"):
        assert [rig.tries(uid, path, code=code) for uid in ("ann", "member")] == [GONE, OK]
    assert rig.tries("bob", "/group/join", code=other) == OK
    set_bans(rig, "admin", ban=0)
    assert rig.tries("ann", "/group/join", code=code) == OK


def test_accepting_a_request_heeds_the_bans_that_stop_an_addition(rig):
    def accepts(admin, *uids):
        return rig.tries(admin, "/group/decide", uids=uids, accept=True)

    code = rig.link(needs_approval=True)
    assert [rig.tries(uid, "/group/join", code=code) for uid in ("ann", "eve")] == [OK, OK]
    for uid in ("eve", "never asked"):
        set_bans(rig, uid, ban=1)
    set_bans(rig, "owner", send_ban=1)
    refusals = [accepts(uid, "ann", "eve") for uid in ("owner", "admin", "member")]
    assert refusals == ["send_banned", "cannot_add", "role_too_low"]
    assert (accepts("admin", "ann", "never asked"), waiting(rig)) == (OK, ["eve"])
    rig.done("/group/decide", **rig.group, uids=["eve"], accept=True)
    assert "eve" in rig.roles(), "a backend may add anybody"


@pytest.mark.parametrize(
    ("needs_approval", "way_out"),
    [(False, "/group/leave"), (True, "/group/withdraw"), (True, "/user/erase")],
)
def test_a_user_takes_one_seat_of_each_link(rig, needs_approval, way_out):
    codes = [rig.link(uses_max=2, needs_approval=needs_approval) for _ in range(2)]
    for code in [*codes, codes[0]]:
        eve = rig.log_in("eve")
        rig.call(eve, "/group/join", code=code).raise_for_status()
        if way_out == "/user/erase":
            rig.port.partition.apply(BeginErasure("eve", 0, is_own=True))
        else:
            rig.call(eve, way_out, **rig.group, code=code).raise_for_status()
        assert "eve" not in [*waiting(rig), *rig.roles()]
    assert [one["uses"] for one in links(rig)] == [1, 1]
    rig.done("/user/erase", uid="eve")
    assert rig.port.partition.state.rows.scan(SEATS, (), None) == []


def test_a_user_withdraws_only_the_own_request_and_ends_no_sanction(rig):
    code = rig.link(needs_approval=True)
    assert [rig.tries(uid, "/group/join", code=code) for uid in ("ann", "bob")] == [OK, OK]
    rig.events()
    for uid in ("ann", "ann", "member"):
        assert rig.tries(uid, "/group/withdraw", code=code) == OK
    assert rig.tries("ann", "/group/withdraw", code=Code(bytes(16), "none").text) == OK
    assert rig.tries("ann", "/group/withdraw", code=code, login_uid="bob") == "backend_only"
    assert rig.post("/group/withdraw", code=code)[0] == 400
    assert rig.tries("admin", "/group/decide", uids=["ann"], accept=True) == OK
    assert (rig.events(), waiting(rig)) == ([("user.updated", "withdrawn", "ann")], ["bob"])
    assert rig.tries("admin", "/group/remove", uids=["ann"], for_good=True) == OK
    assert rig.tries("ann", "/group/withdraw", code=code) == OK
    assert rig.tries("ann", "/group/join", code=code) == BARRED
