"""/message/receipts counts the members whose position clearUnread has moved."""

import pytest
from helpers.clients.group_rig import GroupRig
from helpers.cores.http_rig import HttpRig

from zmqim.chat.features.receipts.model import AnnounceRead

GROUP = {"channel_id": "g", "channel_type": 2}


@pytest.fixture
def rig():
    with HttpRig() as made:
        made.done("/channel", **GROUP, subscribers=["ann", "bob", "cy", "dee"])
        yield made


def read(rig, *uids, upto=0):
    for uid in uids:
        rig.done("/conversations/clearUnread", **GROUP, uid=uid, message_seq=upto)


def receipts(rig, message, **fields):
    return rig.done("/message/receipts", GROUP | fields | {"message_id": message["message_idstr"]})


def test_only_present_members_count_and_never_the_sender(rig):
    first, second = rig.sent("ann", "g", "1"), rig.sent("ann", "g", "2")
    read(rig, "ann", "stranger", "dee")
    read(rig, "bob", "bob", upto=1)
    assert receipts(rig, first)["readers"] == ["bob", "dee"]
    rig.done("/channel/subscriber_remove", **GROUP, subscribers=["dee"])
    found = receipts(rig, second)
    assert (found["read_count"], found["unread_count"], found["read_seq"]) == (0, 2, 1)


def test_the_peer_reads_a_private_message(rig):
    message = rig.sent("ann", "bob", "hi", channel_type=1)
    rig.done("/conversations/clearUnread", uid="bob", channel_id="ann", channel_type=1)
    found = receipts(rig, message, login_uid="ann", channel_id="bob", channel_type=1)
    assert found["readers"] == ["bob"]


def test_an_unknown_or_hidden_message_is_not_found(rig):
    rig.done("/channel/subscriber_remove", **GROUP, subscribers=["dee"])
    for uid, number in ("dee", rig.sent("ann", "g", "1")["message_id"]), ("ann", 7):
        status, answer = rig.post("/message/receipts", **GROUP, login_uid=uid, message_id=number)
        assert (status, answer["code"]) == (404, "message_not_found")


def test_a_large_group_has_pages_and_reading_it_adds_no_work(rig):
    rig.done("/channel/subscriber_add", **GROUP, subscribers=[f"u{n:04}" for n in range(2_100)])
    message = rig.sent("ann", "g", "1")
    read(rig, "bob", "u0001")
    # A mark is announced after its answer. This call lets that request leave before the count.
    assert receipts(rig, message)["read_count"] == 2
    rig.port.asked.clear()
    read(rig, "u2099")
    assert len(rig.port.asked) <= 3  # The third request announces the mark.
    page = receipts(rig, message, limit=2)
    assert (page["read_count"], page["unread_count"], page["more"]) == (3, 2_100, True)
    last = receipts(rig, message, limit=2, cursor=page["next_cursor"])
    assert (page["readers"] + last["readers"], last["more"]) == (["bob", "u0001", "u2099"], False)


def test_only_the_position_of_a_member_is_announced(rig):
    assert rig.port.partition.query(AnnounceRead(2, "g", "bob", 1)).notice
    assert not rig.port.partition.query(AnnounceRead(2, "g", "stranger", 1)).notice


def test_a_temporary_channel_announces_no_reader(rig):
    rig.done("/channel/subscriber_add", channel_id="t", channel_type=8, subscribers=["ann", "bob"])
    assert not rig.port.partition.query(AnnounceRead(8, "t", "bob", 1)).notice


def test_a_member_counts_as_unread_exactly_while_the_badge_does(rig):
    sent = rig.done("/message/send", **GROUP, from_uid="ann", payload="aGk=", header={"red_dot": 1})
    rig.done("/channel/subscriber_add", **GROUP, subscribers=["late"])
    rig.done("/conversations/delete", **GROUP, uid="cy")
    rig.sent("bob", "g", "an answer without a red dot")
    badges = [
        sum(row["unread"] for row in rig.done("/conversation/sync", uid=uid, msg_count=1))
        for uid in ("late", "cy", "bob", "dee")
    ]
    found = receipts(rig, sent["data"])
    assert (badges, found["unread_count"], found["readers"]) == ([0, 0, 0, 1], 1, [])


def test_the_next_owner_of_a_uid_has_not_read_the_messages_to_the_first_owner(rig):
    to_bob = {"channel_id": "bob", "channel_type": 1}

    def send():
        sent = rig.done("/message/send", **to_bob, from_uid="ann", payload="aGk=")
        rig.port.partition.turn()
        return sent["data"]

    old = send()
    rig.done("/user/erase", uid="bob")
    new = send()
    rig.done("/conversations/clearUnread", channel_id="ann", channel_type=1, uid="bob")
    found = [receipts(rig, one, **to_bob, login_uid="ann") for one in (old, new)]
    assert [(one["readers"], one["unread_count"]) for one in found] == [([], 0), (["bob"], 0)]


@pytest.mark.parametrize(
    ("kind", "name", "kind_of_members"), [(9, "c", 9), (5, "c@topic", 4), (4, "c", 4)]
)
def test_a_message_is_not_unread_for_who_joined_after_it(kind, name, kind_of_members):
    with GroupRig() as rig:
        channel = {"channel_id": name, "channel_type": kind}
        members = {"channel_id": "c", "channel_type": kind_of_members}
        rig.done("/channel", **members, subscribers=["ann", "bob"])
        early = rig.sent("ann", name, "early", channel_type=kind)
        rig.wait(1)
        rig.done("/channel/subscriber_add", **members, subscribers=["bob", "cy"])
        late = rig.sent("ann", name, "late", channel_type=kind)
        assert [receipts(rig, one, **channel)["unread_count"] for one in (early, late)] == [1, 2]
