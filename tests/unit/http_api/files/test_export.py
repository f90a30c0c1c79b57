"""The export of a user's data, through a real listener and a real file store."""

import asyncio
import io
import json
import struct
import zlib
from base64 import b64encode
from dataclasses import replace
from zipfile import ZIP_DEFLATED, BadZipFile, ZipFile

import httpx
import pytest
from helpers.clients.file_rig import BACKEND, TEAM, FileRig
from helpers.clients.me_rig import MeRig, outcome

from zmqim.chat.features.exports.model import FOUND_ROWS_MAX, SEARCHED_ROWS_MAX
from zmqim.chat.features.files.model import FILES_PAGE_MAX
from zmqim.client import Me
from zmqim.http_api.account import archive, places
from zmqim.http_api.account.archive import safe_name
from zmqim.http_api.account.own_data import PAGE_ROWS, OwnData
from zmqim.http_api.account.rates import EXPORTS_PER_DAY_MAX

FEATURES = 'me.features = ["account"]\n'
WITHOUT_FILES = pytest.mark.parametrize("file_place", ["folder"], indirect=True)


@pytest.fixture
def rig(file_place):
    with FileRig(file_place, FEATURES) as found:
        context = found.port.context
        context.topology = replace(context.topology, partitions=1)  # The rig has no more.
        found.client = found.listen(me="yes")
        yield found


def ask(rig, by="ann", headers=(), **body):
    path = "/me/user/export" if by else "/user/export"
    return rig.client.post(path, json=body, headers={**rig.login_of(by), **dict(headers)})


def streamed(content):
    """Read the entries from the front, by the rules of Java's ZipInputStream."""
    while content.startswith(b"PK\3\4"):
        method, name_size, extra_size = struct.unpack_from("<8xH16xHH", content)
        assert method == ZIP_DEFLATED
        inflater, rest = zlib.decompressobj(-zlib.MAX_WBITS), content[30 + name_size + extra_size :]
        data = inflater.decompress(rest)
        sizes = len(rest) - len(inflater.unused_data), len(data)
        assert struct.unpack_from("<4xLLL", inflater.unused_data) == (zlib.crc32(data), *sizes)
        yield content[30 : 30 + name_size].decode(), data
        content = inflater.unused_data[16:]


def unpacked(content):
    with ZipFile(io.BytesIO(content)) as opened:
        files = {name: opened.read(name) for name in opened.namelist()}
    assert dict(streamed(content)) == files
    return {name: one if "/" in name else json.loads(one) for name, one in files.items()}


def send(rig, uid, payload, **channel):
    fields = {"from_uid": uid, "payload": b64encode(payload).decode()}
    return rig.done("/message/send", **(channel or TEAM), **fields)


def test_an_export_has_all_own_data_and_nothing_of_others(rig):
    rig.done("/user/profile_set", uid="ann", name="安")
    rig.done("/user/block", uid="ann", uids=["eve"])
    rig.done("/group/update", **TEAM, name="The team")
    rig.done("/conversations/settings", **TEAM, uid="ann", pinned=True)
    for payload in (b'{"type": 1, "content": "\\u4f60\\u597d"}', b"plain", b"\xff\x00"):
        send(rig, "ann", payload)
    send(rig, "bob", b"a secret of bob")
    rig.stored(b"a file of bob", "bob")
    _, recall = rig.sent_file(b"recalled")
    recall()
    kept = rig.stored(b"kept", name="猫.txt")["file_id"]
    send(rig, "ann", b"private", channel_id="bob", channel_type=1)
    rig.done("/report/create", login_uid="ann", target_uid="bob", reason="spam")

    club = rig.done("/group/create", owner="bob", name="Club")
    code = rig.done("/group/link_create", **club, needs_approval=True)["code"]
    rig.done("/group/join", code=code, login_uid="ann")
    link = rig.done("/group/link_create", **TEAM, login_uid="ann")
    rig.done("/conversations/postpone", **TEAM, login_uid="ann", message_seq=4)

    response = ask(rig)
    assert response.headers["content-type"] == "application/zip"
    found = unpacked(response.content)
    assert found.pop("profile.json")["name"] == "安"
    settings = found.pop("settings.json")
    assert (settings["blocked"], settings["hides_last_seen"]) == (["eve"], False)
    assert [one["target_uid"] for one in found.pop("reports.json")] == ["bob"]
    (group,) = found.pop("groups.json")
    assert [one["link_id"] for one in group.pop("links")] == [link["link_id"]]
    assert group == {**TEAM, "name": "The team", "role": "owner", "muted_until": None}
    assert [one["channel_id"] for one in found.pop("join_requests.json")] == [club["channel_id"]]
    pinned = {one["channel_id"]: one["pinned"] for one in found.pop("conversations.json")}
    assert pinned == {"team": True, "bob": False}
    contents = [(one["channel_id"], *[*one.items()][-1]) for one in found.pop("messages.json")]
    assert sorted(contents, key=lambda one: one[0]) == [
        ("bob", "payload_text", "private"),
        ("team", "payload", {"type": 1, "content": "你好"}),
        ("team", "payload_text", "plain"),
        ("team", "payload_base64", "/wA="),
    ]
    assert [one["path"] for one in found.pop("files.json")] == [f"files/{kept}/猫.txt"]
    for name in ("commands", "reactions", "resolved_reports"):
        assert found.pop(f"{name}.json") == []
    assert found.pop("threads.json") == []
    assert found.pop("postponed.json") == [{**TEAM, "message_seq": 4}]
    assert found == {f"files/{kept}/猫.txt": b"kept"}


def test_an_export_has_all_pages_also_of_a_group_that_the_user_has_left(rig):
    for number in range(PAGE_ROWS + 1):
        send(rig, "bob", b"%d" % number)
    for number in range(FILES_PAGE_MAX + 1):
        rig.stored(b"%d" % number, BACKEND, from_uid="bob")
    rig.done("/channel/subscriber_remove", **TEAM, subscribers=["bob"])
    # With this header, as with HTTP/1.0, the body ends with the connection.
    found = unpacked(ask(rig, BACKEND, {"connection": "close"}, uid="bob").content)
    assert [one["payload"] for one in found["messages.json"]] == list(range(PAGE_ROWS + 1))
    assert len({found[one["path"]] for one in found["files.json"]}) == FILES_PAGE_MAX + 1
    assert found["groups.json"] == []


def places_in(items):
    return sorted((one["payload"], one["channel_id"]) for one in items)


@WITHOUT_FILES
def test_an_export_has_commands_and_the_messages_without_a_conversation(rig, monkeypatch):
    monkeypatch.setattr(archive, "_SILENT_SECONDS", 0)
    live, command = {"channel_id": "show", "channel_type": 9}, {"header": {"sync_once": 1}}
    rig.done("/channel", **live)
    send(rig, "ann", b"1", **live)
    send(rig, "ann", b"2", **TEAM, **command)
    send(rig, "ann", b"3", channel_id="eve", channel_type=1, **command)
    send(rig, "ann", b"4", subscribers=["ann", "bob"], **command)
    send(rig, "ann", b"5", subscribers=["bob"], **command)
    send(rig, "bob", b"6", **TEAM, **command)
    send(rig, "bob", b"7", channel_id="eve", channel_type=1, **command)
    found = unpacked(ask(rig).content)
    assert places_in(found["messages.json"]) == [(1, "show")]
    assert places_in(found["commands.json"]) == [(2, "team"), (3, "eve"), (4, "")]


@WITHOUT_FILES
def test_an_export_has_all_reactions_and_the_notes_of_an_admin(rig):
    rig.done("/group/update", **TEAM, name="The team")
    ids = [send(rig, "bob", b"rude")["data"]["message_id"] for _ in range(FOUND_ROWS_MAX + 2)]
    for number, one in enumerate(ids):
        rig.done("/message/react", **TEAM, login_uid="ann", message_id=one, emoji="👎")
        uid = f"reporter-{number % 3}"
        if number < 3:
            rig.done("/channel/subscriber_add", **TEAM, subscribers=[uid])
        made = rig.done("/report/create", **TEAM, login_uid=uid, message_id=one, reason="spam")
        outcome = {"report_id": made["report_id"], "outcome": "dismissed", "note": str(number)}
        rig.done("/report/resolve", **TEAM, **outcome, login_uid="ann")
    rig.done("/message/react", **TEAM, login_uid="bob", message_id=ids[0], emoji="👍")
    rig.done("/message/recall", **TEAM, login_uid="bob", message_id=ids[-1])
    found = unpacked(ask(rig).content)
    assert found["reactions.json"] == [
        {**TEAM, "message_id": str(one), "message_seq": sequence, "emojis": ["👎"]}
        for sequence, one in enumerate(ids[:-1], 1)
    ]
    notes = found["resolved_reports.json"]
    assert [int(one["note"]) for one in notes] == list(range(len(ids)))
    assert set(notes[0]) == {*TEAM, "report_id", "time", "outcome", "note"}


@WITHOUT_FILES
def test_an_export_searches_past_many_channels_and_the_messages_of_others(rig):
    count = SEARCHED_ROWS_MAX + 1
    for number in range(count):
        send(rig, "bob", b"0")
        send(rig, "ann", b"%d" % number, channel_id=f"user-{number}", channel_type=1)
    rig.port.partition.turn()
    send(rig, "ann", b"%d" % count)
    found = unpacked(ask(rig, BACKEND, uid="ann").content)["messages.json"]
    assert sorted(one["payload"] for one in found) == list(range(count + 1))


@WITHOUT_FILES
def test_a_user_gets_the_place_of_another_users_second_download(rig, monkeypatch):
    async def endless(self):
        yield []
        if self._uid == "ann":
            await asyncio.Event().wait()

    monkeypatch.setattr(OwnData, "groups", endless)
    monkeypatch.setattr(places, "OPEN_EXPORTS_MAX", 2)
    request = {"method": "POST", "url": "/me/user/export", "headers": rig.login_of("ann")}
    with rig.client.stream(**request, json={}), rig.client.stream(**request, json={}):
        assert outcome(ask(rig)) == (429, "too_many_requests")
        assert unpacked(ask(rig, "bob").content)["profile.json"]["uid"] == "bob"


def test_an_export_has_a_mute_also_beside_a_closed_group(rig):
    rig.done("/group/mute", **TEAM, uids=["bob"], seconds=600)
    closed = rig.done("/group/create", name="Old", owner="bob", members=["ann"])
    rig.done("/group/disband", **closed)
    groups = unpacked(ask(rig, "bob").content)["groups.json"]
    muted = {one["channel_id"]: one["muted_until"] is not None for one in groups}
    assert muted == {"team": True, closed["channel_id"]: False}


def test_a_user_exports_only_the_own_data_and_only_a_few_times_a_day(rig, tmp_path):
    assert outcome(ask(rig, uid="bob")) == (403, "backend_only")
    me = Me(str(rig.client.base_url), "ann", "secret")
    for _ in range(EXPORTS_PER_DAY_MAX):
        asyncio.run(me.export_data(tmp_path / "ann.zip"))
    assert unpacked((tmp_path / "ann.zip").read_bytes())["profile.json"]["uid"] == "ann"
    refused = ask(rig)
    assert outcome(refused) == (429, "too_many_requests")
    assert int(refused.headers["retry-after"]) > 3_600
    assert outcome(ask(rig, "bob")) == outcome(ask(rig, BACKEND, uid="ann")) == 200


def test_a_logout_breaks_the_download_off(rig, monkeypatch):
    send(rig, "ann", b"hello")
    groups = OwnData.groups

    async def groups_after_a_logout(self):
        await asyncio.to_thread(rig.done, "/user/device_quit", uid="ann", device_flag=-1)
        async for page in groups(self):
            yield page

    monkeypatch.setattr(OwnData, "groups", groups_after_a_logout)
    with pytest.raises((httpx.TransportError, BadZipFile)):
        unpacked(ask(rig).content)


def test_users_need_the_feature():
    rig = MeRig()
    assert outcome(rig.call(rig.log_in("ann"), "/user/export")) == (403, "feature_off")


@pytest.mark.parametrize(
    ("name", "safe"),
    [("../../x", "_.._x"), ("..", "file"), ("c:\\a?.txt", "c__a_.txt"), ("猫" * 99, "猫" * 66)],
)
def test_a_name_stays_in_its_folder(name, safe):
    assert safe_name(name) == safe
