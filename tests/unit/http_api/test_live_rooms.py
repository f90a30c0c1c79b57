"""A backend opens a live channel, users watch it and write, and its hosts keep order."""

import pytest
from helpers.clients.me_rig import ALL_FEATURES, MeRig, outcome

from zmqim.chat.codes import MessageFlag, Reason
from zmqim.chat.features.messages.model import MessagesQuery, SendMessage, Sent
from zmqim.chat.features.rooms import model
from zmqim.chat.features.rooms.model import WATCHER, RoomPage, RoomQuery, RoomUsers, RoomUsersQuery
from zmqim.chat.notices import EventNotice, decode_pushed
from zmqim.chat.reading.hearers import watchers_hear

ROOM = {"channel_id": "launch", "channel_type": 9}


class Room(MeRig):
    """An open room with the hosts ann and abe."""

    def __init__(self, settings=""):
        super().__init__(ALL_FEATURES + settings)
        self.partition = self.port.partition
        self.done("/channel", **ROOM, open=1, subscribers=["ann", "abe"])
        self.count = 0

    def write(self, uid, **fields):
        """Return the sequence of a client's message, or the reason of its refusal."""
        self.count += 1
        send = SendMessage(9, "launch", uid, f"n{self.count}", b"hello", **fields)
        result = self.partition.apply(send)
        return result.sequence if isinstance(result, Sent) else Reason(result.reason).name

    def page(self):
        return self.partition.query(RoomQuery(9, "launch"))

    def heard(self):
        """Return the name and the JSON of each event for watchers since the last call."""
        notices = [one for _, one in self.partition.notices if isinstance(one, EventNotice)]
        self.partition.notices.clear()
        events = [decode_pushed(one.body) for one in notices]
        return [(one.name, one.body) for one in events if watchers_hear(one)]


def test_each_user_writes_into_an_open_room_and_becomes_no_member():
    room = Room()
    assert [room.write(uid) for uid in ["vic"] * 59 + ["ann"]] == list(range(1, 61))
    page = room.page()
    assert (page.hosts, page.last_sequence, page.is_complete) == (["abe", "ann"], 60, True)
    assert [one.sequence for one in page.messages] == list(range(11, 61))
    assert room.call(room.log_in("vic")).json() == []
    for flag in (MessageFlag.SYNC_ONCE, MessageFlag.NO_PERSIST):
        assert room.write("vic", flags=int(flag)) == "NOT_ALLOWED"


@pytest.mark.parametrize("flags", [{"open": 0}, {"ban": 1}, {"disband": 1}])
def test_a_room_that_is_not_open_shows_nothing_and_takes_no_message(flags):
    room = Room()
    room.write("vic")
    room.heard()
    room.done("/channel/info", **ROOM, **flags)
    assert room.heard()[0] == ("room.updated", b'{"open":false,"watch_without_token":false}')
    assert room.page() == RoomPage(False)
    assert room.partition.query(MessagesQuery(9, "launch", WATCHER)).messages == []
    assert isinstance(room.write("vic"), str)


def test_a_call_keeps_the_flags_that_it_leaves_out():
    room = Room()
    room.done("/channel/info", **ROOM, watch_without_token=1)
    room.done("/channel", **ROOM, send_ban=1)
    page = room.page()
    assert (page.is_open, page.without_token, page.send_ban) == (True, True, True)
    assert (room.write("vic"), room.write("ann")) == ("SEND_BANNED", 1)


@pytest.mark.parametrize("path", ["/channel", "/channel/info"])
@pytest.mark.parametrize("kind", [1, 2])
def test_only_a_live_channel_can_be_open(path, kind):
    status, answer = MeRig().post(path, channel_id="g", channel_type=kind, open=1)
    assert (status, "only a live channel" in answer["msg"]) == (400, True)


def test_a_gateway_asks_about_users_only_if_the_lists_are_too_long():
    room = Room()
    room.heard()
    room.done("/channel/blacklist_add", **ROOM, uids=["abe", "vic"])
    assert [name for name, _ in room.heard()] == ["room.updated"]
    page = room.page()
    assert (page.hosts, page.banned, page.is_complete) == (["ann"], ["abe", "vic"], True)
    room.done("/channel/blacklist_add", **ROOM, uids=[f"u{n}" for n in range(2_000)])
    page = room.page()
    assert (len(page.banned), page.is_complete) == (model.LISTED_BANS_MAX, False)
    found = room.partition.query(RoomUsersQuery(9, "launch", ["ann", "vic", "wes"]))
    assert found == RoomUsers(["ann"], ["vic"], [])
