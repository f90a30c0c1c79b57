"""An audit entry says what its request did, although `action` names only the kind of endpoint."""

import re
from importlib.resources import files

import pytest
from helpers.clients.report_rig import ReportRig

from zmqim.chat.features.audit.model import Action, RecordAction
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.http_api.moderation import audit
from zmqim.releases import CURRENT

TROLL = {"channel_id": "troll", "channel_type": 1}
ROOM = {"channel_id": "launch", "channel_type": 9}
UIDS = {"uids": ["troll"]}
STEPS = [
    ("/channel/info", {**TROLL, "ban": 1, "send_ban": 1, "disband": 1}, "ban mute"),
    ("/channel/info", {**TROLL, "send_ban": 1}, "unban"),
    ("/channel/info", {**TROLL, "send_ban": 1}, "mute"),
    ("/channel/info", TROLL, "unmute"),
    ("/channel/info", {**TROLL, "allow_stranger": 0}, "configure"),
    ("/channel/info", {**TROLL, "open": 0, "watch_without_token": 0}, "configure"),
    ("/channel/info", {"open": 0}, "configure"),
    ("/channel", {"send_ban": 1, "open": 0, "watch_without_token": 0}, "mute"),
    ("/channel/info", {"watch_without_token": 0}, "unmute"),
    ("/channel/info", {**ROOM, "open": 1, "watch_without_token": 1}, "open_room admit_guests"),
    ("/room/ban", {**ROOM, **UIDS, "recall": 1}, "ban delete"),
    ("/room/unban", {**ROOM, **UIDS}, "unban"),
    ("/group/update", {**ROOM, "send_ban": 1}, "mute"),
    ("/group/update", {**ROOM, "send_ban": 0}, "unmute"),
    ("/channel/info", {**ROOM, "watch_without_token": 0}, "exclude_guests"),
    ("/channel/info", {**ROOM, "open": 0, "large": 1}, "close_room"),
    ("/channel/blacklist_set", UIDS, "replace_bans"),
    ("/channel/blacklist_remove", UIDS, "unban"),
    ("/channel/blacklist_remove_all", {}, "unban_all"),
    ("/user/send_ban", {"uid": "troll", "send_ban": 0}, "unmute"),
    ("/group/mute", {**UIDS, "seconds": 60}, "mute"),
    ("/group/mute", {**UIDS, "seconds": 0}, "unmute"),
    ("/group/set_role", {**UIDS, "role": "admin"}, "role"),
    ("/group/remove", UIDS, "remove"),
    ("/channel/clear", {"message_seq": 1}, "clear"),
    ("/channel", {"disband": 1}, "disband"),
    ("/channel/info", {}, "reopen"),
    ("/user/erase", {"uid": "troll"}, "erase"),
    ("/user/purge", {"uid": "troll"}, "purge"),
]


@pytest.fixture
def rig():
    with ReportRig() as rig:
        rig.port.partition.apply(RaiseVersion(CURRENT.log_version))
        yield rig


def test_each_entry_names_what_its_request_did(rig):
    for path, fields, effects in STEPS:
        rig.done(path, **rig.group | fields)
        [entry] = rig.audit(limit=1)
        assert (entry["call"], entry["effects"]) == (path, effects.split()), fields
        assert "before" not in entry["details"]


@pytest.mark.parametrize(
    ("defaults", "path", "effect", "keeps_members"),
    [
        ("0.8", "/channel", "recreate", False),
        ("0.8", "/channel/info", "reopen", True),
        ("0.7", "/channel", "reopen", True),
    ],
)
def test_a_ban_on_a_disbanded_id_says_whether_the_former_group_returns(
    defaults, path, effect, keeps_members
):
    with ReportRig(f'defaults = "{defaults}"') as rig:
        rig.done("/channel/delete", **rig.group)
        rig.done(path, **rig.group, ban=1)
        [entry] = rig.audit(limit=1)
        assert (entry["action"], entry["effects"]) == ("ban", ["ban", effect])
        members = rig.port.partition.state.heads.find(2, rig.group["channel_id"]).head.member_count
        assert bool(members) == keeps_members


@pytest.mark.parametrize(("ban", "effect"), [(0, "lift_all"), (1, "ban")])
def test_an_entry_without_the_earlier_flags_claims_only_what_is_known(rig, ban, effect):
    details = b'{"ban": %d, "send_ban": 0, "disband": 0}' % ban
    rig.port.partition.apply(RecordAction(Action("ban", "/channel/info", "key", details=details)))
    assert rig.audit(limit=1)[0]["effects"] == [effect]


def test_the_manual_and_the_console_have_words_for_each_effect():
    effects = {one for _, _, effects in STEPS for one in effects.split()} | {"lift_all", "recreate"}
    texts = (files("zmqim") / "pages/console/texts.js").read_text()
    assert set(re.findall(r"audit_(\w+):", texts)) == effects
    assert [one for one in effects if f"`{one}`" not in audit.__doc__] == []
