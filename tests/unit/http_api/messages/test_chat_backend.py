"""The calls about messages and channels of a chat backend that was written for WuKongIM.

The bodies are those of the Go library of TangSengDaoDaoServer: each has every member, and an unset
one has the zero value of its type. The tests read answers as that library reads them.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator
from typing import Any, Final

import pytest
from helpers.cores.http_rig import HttpRig

PERSON, GROUP = 1, 2
TEXT = {"type": 1, "content": "hi"}
MEMBERS: Final[dict[str, tuple[type, int]]] = {
    "setting": (int, 2**8),
    "message_idstr": (str, 0),
    "message_id": (int, 2**63),
    "message_seq": (int, 2**32),
    "client_msg_no": (str, 0),
    "expire": (int, 2**32),
    "from_uid": (str, 0),
    "channel_id": (str, 0),
    "channel_type": (int, 2**8),
    "timestamp": (int, 2**31),
}
"""The members of a message. Each has its type, and a number also has its bound."""


class ChatBackend:
    """Makes calls as the library makes them."""

    def __init__(self, rig: HttpRig) -> None:
        self._rig = rig

    def send(
        self,
        channel_id: str,
        channel_type: int,
        from_uid: str = "",
        content: dict[str, Any] = TEXT,
        subscribers: list[str] | None = None,
        setting: int = 0,
        **header: int,
    ) -> tuple[int, int]:
        """Send a message and return the answer's (message_id, message_seq)."""
        answer = self._rig.done(
            "/message/send",
            header={"no_persist": 0, "red_dot": 0, "sync_once": 0} | header,
            setting=setting,
            from_uid=from_uid,
            channel_id=channel_id,
            channel_type=channel_type,
            stream_no="",
            subscribers=subscribers,
            payload=base64.b64encode(json.dumps(content).encode()).decode(),
        )
        data = answer["data"]
        assert data["client_msg_no"]
        return data["message_id"], data["message_seq"]

    def command(
        self,
        name: str,
        channel_id: str = "",
        channel_type: int = 0,
        subscribers: list[str] | None = None,
        no_persist: int = 0,
    ) -> None:
        """Send a command of the system account."""
        content = {"cmd": name, "type": 99}
        header = {"sync_once": 1, "no_persist": no_persist}
        self.send(channel_id, channel_type, "", content, subscribers, 64, **header)

    def commands(self, uid: str) -> list[str]:
        """Read the waiting commands of a person and acknowledge them."""
        rows = self._rig.done("/message/sync", uid=uid, message_seq=0, limit=100)
        if rows:
            last = messages_of(rows)[-1]["message_seq"]
            self._rig.done("/message/syncack", uid=uid, last_message_seq=last)
        return [json.loads(base64.b64decode(row["payload"]))["cmd"] for row in rows]

    def history(self, uid: str, channel_id: str, channel_type: int) -> list[tuple[str, str]]:
        """Return (from_uid, channel_id) of the newest messages."""
        page = self._rig.done(
            "/channel/messagesync",
            login_uid=uid,
            device_uuid="",
            channel_id=channel_id,
            channel_type=channel_type,
            start_message_seq=0,
            end_message_seq=0,
            limit=100,
            pull_mode=0,
        )
        return [(one["from_uid"], one["channel_id"]) for one in messages_of(page["messages"])]

    def set_flags(self, channel_id: str, channel_type: int, ban: int) -> None:
        self._rig.done(
            "/channel/info", channel_id=channel_id, channel_type=channel_type, ban=ban, large=0
        )

    def change_list(
        self, call: str, channel_id: str, channel_type: int, uids: list[str] | None
    ) -> None:
        self._rig.done(
            f"/channel/{call}", channel_id=channel_id, channel_type=channel_type, uids=uids
        )


def messages_of(rows: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the messages. Fail if Go could not put them into its struct."""
    for row in rows:
        assert row["header"].keys() == {"no_persist", "red_dot", "sync_once"}
        for name, (kind, bound) in MEMBERS.items():
            assert type(row[name]) is kind, name
            assert kind is str or 0 <= row[name] < bound, name
        base64.b64decode(row["payload"], validate=True)
    return rows


@pytest.fixture
def rig() -> Iterator[HttpRig]:
    with HttpRig() as rig:
        yield rig


@pytest.fixture
def backend(rig: HttpRig) -> ChatBackend:
    """Return a backend with the group "g" of ann and bob."""
    group = {"channel_id": "g", "channel_type": GROUP, "ban": 0, "large": 0}
    rig.done("/channel", **group, subscribers=["ann", "bob"])
    return ChatBackend(rig)


def test_robots_notices_and_members_write_to_a_muted_group(
    rig: HttpRig, backend: ChatBackend
) -> None:
    backend.change_list("whitelist_set", "g", GROUP, ["ann"])
    backend.change_list("blacklist_add", "g", GROUP, ["eve"])
    rig.done("/channel/subscriber_remove", channel_id="g", channel_type=GROUP, subscribers=["bob"])
    senders = ["robot", "bob", "eve", "", "ann"]
    sent = [backend.send("g", GROUP, sender, red_dot=1) for sender in senders]
    assert [number for _, number in sent] == [1, 2, 3, 4, 5]
    assert backend.history("ann", "g", GROUP) == [(sender, "g") for sender in senders]


def test_a_backend_writes_to_persons_whatever_their_lists_say(backend: ChatBackend) -> None:
    backend.change_list("blacklist_add", "ann", PERSON, ["bob"])
    backend.change_list("whitelist_add", "ann", PERSON, ["cid"])
    backend.set_flags("bob", PERSON, 1)
    backend.send("ann", PERSON, "bob")
    backend.send("bob", PERSON, "ann")
    assert backend.history("ann", "bob", PERSON) == [("bob", "bob"), ("ann", "bob")]
    assert backend.history("bob", "ann", PERSON) == [("bob", "ann"), ("ann", "ann")]


def test_the_system_account_has_no_name_and_no_conversation(
    rig: HttpRig, backend: ChatBackend
) -> None:
    backend.send("ann", PERSON, red_dot=1)
    assert backend.history("ann", "____system", PERSON) == [("", "____system")]
    body = {"version": 0, "last_msg_seqs": "", "msg_count": 1, "larges": None}
    assert rig.done("/conversation/sync", uid="ann", **body) == []


def test_commands_reach_persons_groups_and_lists_of_uids(backend: ChatBackend) -> None:
    backend.command("friend", "ann", PERSON)
    backend.command("group", "g", GROUP)
    backend.command("list", subscribers=["ann", "bob"])
    backend.command("typing", "ann", PERSON, no_persist=1)
    backend.command("typing", subscribers=["ann"], no_persist=1)
    assert sorted(backend.commands("ann")) == ["friend", "group", "list"]
    assert sorted(backend.commands("bob")) == ["group", "list"]
    assert backend.commands("ann") == []


def test_a_banned_group_takes_commands_but_no_message(backend: ChatBackend) -> None:
    backend.send("g", GROUP, "ann")
    backend.set_flags("g", GROUP, 1)
    assert backend.send("g", GROUP, "ann") == (0, 0)
    backend.command("banned", "g", GROUP)
    assert backend.commands("bob") == ["banned"]
    backend.set_flags("g", GROUP, 0)
    assert backend.send("g", GROUP, "ann")[1] == 2


def test_a_group_is_deleted_notified_and_created_again(rig: HttpRig, backend: ChatBackend) -> None:
    group = {"channel_id": "g", "channel_type": GROUP}
    rig.done("/channel/delete", **group)
    assert backend.send("g", GROUP, "ann") == (0, 0)
    backend.command("deleted", "g", GROUP)
    assert backend.commands("bob") == ["deleted"]
    rig.done("/channel/subscriber_add", **group, reset=0, subscribers=["cid"])
    rig.done("/channel", **group, ban=0, large=0, subscribers=["ann"])
    assert backend.send("g", GROUP, "cid")[1] == 1


@pytest.mark.parametrize(("owner", "kind"), [("g", GROUP), ("ann", PERSON)])
def test_lists_are_changed_with_and_without_uids(
    rig: HttpRig, backend: ChatBackend, owner: str, kind: int
) -> None:
    for name in ("blacklist", "whitelist"):
        for action, uids in (
            ("add", ["eve"]),
            ("set", ["eve"]),
            ("remove", ["eve"]),
            ("set", None),
        ):
            backend.change_list(f"{name}_{action}", owner, kind, uids)
    assert rig.get("/channel/whitelist", channel_id=owner, channel_type=kind) == (200, [])


def test_messages_are_found_by_their_numbers(rig: HttpRig, backend: ChatBackend) -> None:
    message_id, _ = backend.send("g", GROUP, "ann")
    backend.send("g", GROUP, "bob")
    channel = {"login_uid": "ann", "channel_id": "g", "channel_type": GROUP}
    found = rig.done("/messages", **channel, message_seqs=[2, 9])
    assert [one["message_seq"] for one in messages_of(found["messages"])] == [2]
    lists = {"message_seqs": None, "message_ids": [message_id], "client_msg_nos": None}
    found = rig.done("/messages", **channel, **lists)
    assert [one["message_seq"] for one in messages_of(found["messages"])] == [1]
    assert rig.get("/channel/max_message_seq", channel_id="g", channel_type="2") == (
        200,
        {"message_seq": 2},
    )


def test_one_message_reaches_many_persons(rig: HttpRig, backend: ChatBackend) -> None:
    header = {"no_persist": 0, "red_dot": 1, "sync_once": 0}
    body = {"header": header, "from_uid": "bot", "subscribers": ["ann", "bob"], "payload": "e30="}
    assert rig.done("/message/sendbatch", body)["fail_uids"] == []
    for uid in ("ann", "bob"):
        assert backend.history(uid, "bot", PERSON) == [("bot", "bot")]
