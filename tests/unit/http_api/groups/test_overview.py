"""Profiles, blocks, settings and mentions, and the list that shows them."""

import json
import time

import pytest
from helpers.clients.group_rig import GroupRig
from helpers.clients.me_rig import ALL_FEATURES
from helpers.signed_jwts import signed_jwt

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.encoding import encode
from zmqim.chat.features.profiles.model import ProfilesQuery
from zmqim.chat.queries import Together, decode_query
from zmqim.chat.results import Answers, decode_result
from zmqim.chat.rules import overview as settings
from zmqim.chat.rules import profiles
from zmqim.gateway.plugin import Answer

BOB = {"channel_id": "bob", "channel_type": 1}


@pytest.fixture
def rig():
    with GroupRig() as rig:
        rig.done("/user/profile_set", uid="bob", name="Bob", extra={"city": "Oslo"})
        yield rig


def test_one_call_draws_the_list(rig):
    rig.sent("bob", "admin", "hi", channel_type=1)
    rig.ask("bob", "/user/profile_set", avatar="https://example.com/b.png")
    rig.ask("admin", "/conversations/settings", **BOB, notify="none")
    rig.ask("admin", "/conversations/settings", **BOB, pinned=True)
    rows = rig.rows("admin")
    bob, team = rows["Bob"], rows["Team"]
    assert (bob["notify"], bob["pinned"], bob["last_message"]["from_uid"]) == ("none", True, "bob")
    assert (bob["avatar"], bob["extra"]) == ("https://example.com/b.png", {"city": "Oslo"})
    assert (team["last_message"], team["role"], team["member_count"]) == (None, "admin", 3)
    assert bob["last_message"]["channel_id"] == "bob"
    assert rig.rows("bob")[""]["notify"] == "all"
    assert rig.rows("admin", channels=[BOB]) == {"Bob": bob}
    cursor = rig.ask("admin", "/conversation/overview", limit=1).json()["next_cursor"]
    assert rig.rows("admin", limit=1) | rig.rows("admin", cursor=cursor) == rows
    assert rig.tries("admin", "/conversation/overview", cursor="?") == "bad_request"


def test_only_members_see_a_group_also_while_reports_are_late(rig):
    rig.done("/conversations/activate", uid="eve", channels=[rig.group])
    rig.port.is_outbox_late = True
    rig.done("/group/remove", **rig.group, uids=["member"])
    assert rig.rows("eve") == rig.rows("member") == rig.rows("member", channels=[rig.group]) == {}


def test_a_conversation_whose_name_cannot_be_read_is_unresolved(rig):
    rig.sent("bob", "admin", "hi", channel_type=1)
    ask = rig.port.ask

    async def without_profiles(kind, key, body, deadline_ms):
        query = decode_query(body) if kind == ItemKind.READ else None
        if isinstance(query, ProfilesQuery):
            return Answer(OutcomeCode.UNAVAILABLE, b"")
        answer = await ask(kind, key, body, deadline_ms)
        if not isinstance(query, Together):
            return answer
        parts = zip(query.parts, decode_result(answer.result).results, strict=True)
        pages = [b"" if isinstance(part.query, ProfilesQuery) else page for part, page in parts]
        return Answer(OutcomeCode.DONE, encode(Answers(pages)))

    rig.port.ask = without_profiles
    page = rig.done("/conversation/overview", uid="admin")
    assert (len(page["conversations"]), page["unresolved"]) == (1, [BOB])
    assert rig.post("/user/profiles", uids=["bob"])[0] == 503


def test_a_mention_shows_until_it_is_read_or_recalled(rig):
    def mentions():
        return [rig.rows(uid)["Team"]["mention_seq"] for uid in ("owner", "admin", "member")]

    rig.say("owner", mention={"uids": ["admin", "eve"]})
    everybody = rig.say("owner", mention={"all": 1, "uids": None})
    rig.say("owner", content="mention")
    rig.say("owner", mention="admin")
    rig.say("owner", mention={"all": True}, deep=[[]] * 500)
    assert mentions() == [0, 2, 2]
    rig.done("/message/recall", **rig.group, message_id=str(everybody))
    assert mentions() == [0, 1, 0]
    rig.ask("admin", "/conversations/clearUnread", message_seq=1)
    assert mentions() == [0, 0, 0]


@pytest.mark.parametrize(
    "fields",
    [
        {"name": "a\nb"},
        {"name": "x" * 129},
        {"avatar": "javascript:f()"},
        {"extra": {"a": "x" * 2_048}},
        {"extra": {"a": json.loads("[" * 20 + "]" * 20)}},
    ],
)
def test_a_bad_profile_is_refused(rig, fields):
    for path in ("/user/profile_set", "/group/update"):
        assert rig.tries("owner", path, **fields) == "bad_request"


def test_an_empty_value_clears_a_field(rig):
    rig.done("/user/profile_set", uid="bob", name="", extra={})
    assert rig.done("/user/profiles", uids=["bob"]) == [
        {"uid": "bob", "name": "", "avatar": "", "extra": {}}
    ]


def test_blocks_and_settings_have_bounds(rig, monkeypatch):
    monkeypatch.setattr(profiles, "BLOCKED_MAX", 1)
    monkeypatch.setattr(settings, "SETTINGS_MAX", 1)
    blocks = [rig.tries("bob", "/user/block", uids=[uid]) for uid in ("owner", "eve", "bob")]
    assert blocks == [200, "too_many_blocked", "bad_request"]
    assert rig.ask("bob", "/user/blocked").json() == {"uids": ["owner"]}
    rig.ask("bob", "/user/block", uids=["owner"], on=False)
    assert rig.tries("owner", "/group/add", uids=["bob"]) == 200
    for pinned in (True, False, True):
        assert rig.tries("admin", "/conversations/settings", pinned=pinned) == 200
    assert rig.tries("admin", "/conversations/settings", **BOB, pinned=1) == "too_many_settings"
    rig.ask("admin", "/group/leave")
    assert rig.tries("admin", "/conversations/settings", **BOB, pinned=1) == 200


def test_a_jwt_fills_the_profile_until_the_user_sets_it(monkeypatch):
    monkeypatch.setenv("SECRET", "s" * 32)
    table = 'jwt = { algorithms = ["HS256"], issuer = "i", audience = "a", secret_env = "SECRET" }'
    rig, now = GroupRig(ALL_FEATURES + table), int(time.time())

    def after_login(**claims):
        claims |= {"iss": "i", "aud": "a", "sub": "ann", "iat": now, "exp": now + 600}
        assert "profiles" in rig.try_login("ann", signed_jwt(claims, "s" * 32)).json()["features"]
        (row,) = rig.done("/user/profiles", uids=["ann"])
        return row["name"], row["avatar"]

    assert after_login(name=7, picture="javascript:f()") == ("", "")
    assert after_login(name="Ann", picture="/a.png") == ("Ann", "/a.png")
    assert after_login(name="Anna") == ("Anna", "/a.png")
    rig.done("/user/profile_set", uid="ann", name="Annie")
    assert after_login(name="Anna") == ("Annie", "/a.png")
