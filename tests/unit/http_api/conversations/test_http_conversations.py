"""The HTTP calls about conversations."""

from __future__ import annotations

import pytest
from helpers.cores.http_rig import HttpRig

from zmqim import limits
from zmqim.bus.messages import OutcomeCode
from zmqim.chat.queries import HeadsQuery, decode_query
from zmqim.gateway.plugin import Answer

Channel = dict[str, object]
GROUP: Channel = {"channel_id": "team", "channel_type": 2}
LIVE: Channel = {"channel_id": "show", "channel_type": 9}


def test_a_person_with_too_many_conversations_is_told_to_read_pages(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(limits, "CONVERSATIONS_SHOWN_MAX", 2)
    with HttpRig() as rig:
        for sender, status in (("ann", 200), ("bob", 200), ("eve", 400)):
            rig.sent(sender, "ada", "hi", channel_type=1)
            found, answer = rig.post("/conversation/sync", uid="ada")
            assert found == status, answer
        assert "/conversation/list" in str(answer)


@pytest.mark.parametrize("pages", [{}, {"page": 1, "page_size": 9}], ids=["all", "page"])
def test_each_event_of_a_stream_changes_the_conversation(pages: dict[str, int]) -> None:
    with HttpRig() as rig:
        message = {"channel_id": "ada", "channel_type": 1, "from_uid": "bot", "client_msg_no": "m"}
        rig.done("/message/send", **message, payload="e30=", is_stream=1)

        def changed(version: int) -> dict[str, int]:
            answer = rig.done(
                "/conversation/sync", uid="ada", msg_count=1, version=version, **pages
            )
            return {one["channel_id"]: one["version"] for one in answer}

        for kind in ("open", "close", "finish"):
            rig.sent("eve", "ada", "later", channel_type=1)
            version = max(changed(0).values())
            assert "bot" not in changed(version)
            rig.done("/message/event", **message, event_id=kind, event_type=f"stream.{kind}")
            assert "bot" in changed(version)


def test_a_chat_is_found_although_a_uid_looks_like_a_command_channel() -> None:
    with HttpRig() as rig:
        rig.sent("x____cmd", "ann", "hi", "n1", channel_type=1)
        channels = [{"channel_id": "x____cmd", "channel_type": 1}]
        for path, field in (("syncByChannels", "recents"), ("syncMessages", "messages")):
            (row,) = rig.done(f"/conversation/{path}", uid="ann", channels=channels, msg_count=1)
            assert [one["client_msg_no"] for one in row[field]] == ["n1"]


def say(rig: HttpRig, channel: Channel, sender: str, **header: int) -> None:
    """Send a message with a red dot."""
    flags = {"red_dot": 1} | header
    rig.done("/message/send", **channel, from_uid=sender, payload="e30=", header=flags)


def change_members(rig: HttpRig, channel: Channel, change: str, *uids: str) -> None:
    rig.done(f"/channel/subscriber_{change}", **channel, subscribers=uids)


@pytest.mark.parametrize(("channel_id", "channel_type"), [("ada|shop", 3), ("ada", 10)])
def test_a_visitor_who_is_added_to_the_members_keeps_unread_messages_and_commands(
    channel_id: str, channel_type: int
) -> None:
    channel: Channel = {"channel_id": channel_id, "channel_type": channel_type}
    with HttpRig() as rig:
        say(rig, channel, "bot")
        say(rig, channel, "bot", sync_once=1)
        change_members(rig, channel, "add", "ada", "bob")
        for uid, waiting in (("ada", 1), ("bob", 0)):
            assert [one["unread"] for one in rig.done("/conversation/sync", uid=uid)] == [waiting]
            assert len(rig.done("/message/sync", uid=uid)) == waiting


def test_a_member_who_was_removed_from_a_live_channel_gets_no_earlier_commands() -> None:
    with HttpRig() as rig:
        change_members(rig, LIVE, "add", "ada")
        rig.done("/conversations/activate", uid="ada", channels=[LIVE])
        say(rig, LIVE, "bob", sync_once=1)
        assert len(rig.done("/message/sync", uid="ada")) == 1
        change_members(rig, LIVE, "remove", "ada")
        assert rig.done("/message/sync", uid="ada") == []


def leave_between_messages(rig: HttpRig, channel: Channel) -> None:
    """Let Ada send message 1, get message 2, and be removed before message 3."""
    change_members(rig, channel, "add", "ada")
    rig.done("/conversations/activate", uid="ada", channels=[channel])
    say(rig, channel, "ada")
    say(rig, channel, "bob")
    change_members(rig, channel, "remove", "ada")
    say(rig, channel, "bob")


def test_messages_that_a_removed_member_deleted_stay_hidden_after_the_return() -> None:
    with HttpRig() as rig:
        leave_between_messages(rig, GROUP)
        rig.done("/conversations/delete", uid="ada", **GROUP)
        change_members(rig, GROUP, "add", "ada")
        (row,) = rig.done("/conversation/sync", uid="ada", msg_count=9)
        assert (row["offset_msg_seq"], [one["message_seq"] for one in row["recents"]]) == (2, [3])


def test_messages_that_a_removed_member_read_stay_read_after_the_return() -> None:
    with HttpRig() as rig:
        leave_between_messages(rig, LIVE)
        rig.done("/conversations/clearUnread", uid="ada", **LIVE)
        change_members(rig, LIVE, "add", "ada")
        (row,) = rig.done("/conversation/sync", uid="ada")
        assert (row["readed_to_msg_seq"], row["unread"]) == (2, 1)


def test_a_removed_member_leaves_messages_from_before_the_removal_unread() -> None:
    with HttpRig() as rig:
        for _ in range(3):
            say(rig, LIVE, "bob")
        change_members(rig, LIVE, "add", "ada")
        rig.done("/conversations/activate", uid="ada", channels=[LIVE])
        change_members(rig, LIVE, "remove", "ada")
        say(rig, LIVE, "bob")
        rig.done("/conversations/setUnread", uid="ada", **LIVE, unread=1)
        change_members(rig, LIVE, "add", "ada")
        (row,) = rig.done("/conversation/sync", uid="ada")
        assert (row["readed_to_msg_seq"], row["unread"]) == (2, 2)


def test_a_removed_member_gets_the_sequence_of_the_last_sent_message() -> None:
    with HttpRig() as rig:
        leave_between_messages(rig, GROUP)
        (row,) = rig.done("/conversation/syncMessages", uid="ada", channels=[GROUP])
        assert row["user_last_msg_seq"] == 1


def test_the_list_marks_a_last_message_that_was_deleted() -> None:
    with HttpRig() as rig:
        change_members(rig, GROUP, "add", "ada")
        say(rig, GROUP, "bob")
        (row,) = rig.done("/conversation/list", uid="ada")["conversations"]
        assert "is_deleted" not in row["last_message"]
        rig.done("/message/delete", **GROUP, message_seqs=[1])
        (row,) = rig.done("/conversation/list", uid="ada")["conversations"]
        assert row["last_message"]["is_deleted"] == 1


def test_the_coverage_of_a_list_covers_no_unresolved_channel(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    with HttpRig() as rig:
        rig.done("/channel", **GROUP, subscribers=["ada"])
        rig.sent("bob", "team", "hi")
        rig.sent("bob", "eve", "later", channel_type=1)
        ask = rig.port.ask

        async def without_heads(kind: int, key: bytes, body: bytes, deadline_ms: int) -> Answer:
            if isinstance(decode_query(body), HeadsQuery):
                return Answer(OutcomeCode.UNAVAILABLE, b"")
            return await ask(kind, key, body, deadline_ms)

        with monkeypatch.context() as patch:
            patch.setattr(rig.port, "ask", without_heads)
            first = rig.done("/conversation/list", uid="ada")
        assert first["unresolved"] == [GROUP]
        second = rig.done("/conversation/list", uid="ada", completed_coverage=first["coverage"])
        assert [one["channel_id"] for one in second["conversations"]] == ["team"]
