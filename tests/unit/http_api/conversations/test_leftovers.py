"""Rows that nobody can see any more go away, also those that 0.4 has left."""

import pytest
from helpers.cores.http_rig import HttpRig

from zmqim import limits
from zmqim.chat.channels import person_channel_id
from zmqim.chat.features.conversations.model import FORGOT_AT, DeriveConversations
from zmqim.chat.features.groups.model import ChangeGroup
from zmqim.chat.features.leftovers.model import DeadChannel, DropConversations, DropLeftovers
from zmqim.chat.features.members.model import DerivePersonRule
from zmqim.chat.features.owners.model import BeginErasure, ForgetUser
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.features.profiles.model import ProfilePatch
from zmqim.chat.operations import decode_operation
from zmqim.chat.queries import ConversationsQuery
from zmqim.gateway.jobs.erasure.eraser import Eraser
from zmqim.http_api.conversations import tidying
from zmqim.http_api.partitions.caller import Caller, Shared
from zmqim.releases import V0_4, V0_5, V0_8

pytestmark = pytest.mark.promise("P22")


class Rig(HttpRig):
    def __init__(self, version=V0_5):
        super().__init__()
        self.apply = self.port.partition.apply
        self.apply(RaiseVersion(version.log_version))

    def say(self, sender, name, kind=3, **header):
        names = {"from_uid": sender, "channel_id": name, "channel_type": kind}
        self.done("/message/send", **names, payload="e30=", header={"red_dot": 1, **header})

    def stored(self, uid="bob"):
        return sorted(
            row.channel_id for row in self.port.partition.query(ConversationsQuery(uid)).rows
        )

    def unread(self):
        rows = self.done("/conversation/sync", uid="bob")
        return {row["channel_id"]: row["unread"] for row in rows}

    def has(self, text):
        """Return True if a row has the text, other than the notices that wait for routers."""
        self.port.partition.turn()
        keys = self.port.partition.state.keys
        rows = self.port.partition.view.scan(keys.prefix, keys.stop)
        notices = keys.notice(0)[:-8]
        return any(text.encode() in key + body for key, body in rows if not key.startswith(notices))


@pytest.fixture
def rig():
    with Rig() as rig:
        yield rig
        rig.port.partition.turn()
        assert rig.port.partition.replayed(3).digest() == rig.port.partition.digest()


def test_an_erasure_drops_the_conversations_in_which_nobody_else_wrote(rig):
    for name in ("bob|text", "bob|both", "bob|answered", "bob|commanded"):
        rig.say("eve", name)
    for name in ("bob|command", "bob|both"):
        rig.say("eve", name, sync_once=1)
    rig.say("bob", "bob|answered")
    rig.say("ann", "bob|commanded", sync_once=1)
    rig.done("/user/erase", uid="eve")
    assert rig.stored() == ["bob|answered", "bob|commanded"]
    rig.say("ann", "bob|text")
    rig.say("ann", "bob|command", sync_once=1)
    assert rig.unread() == {"bob|answered": 0, "bob|commanded": 0, "bob|text": 1}
    assert "bob|command" in rig.stored()


def test_an_erasure_reads_all_pages_and_drops_each_channel_once(rig, monkeypatch):
    monkeypatch.setattr("zmqim.chat.reading.leftovers._WORK_MAX", 0)
    for number in range(5):
        rig.say("eve", f"bob|{number}")
    rig.done("/user/erase", uid="eve")
    assert rig.stored() == []
    before = len(rig.port.partition.log)
    rig.done("/user/erase", uid="mal")
    logged = [type(decode_operation(body)) for _, body in rig.port.partition.log[before:]]
    assert DropLeftovers not in logged


def erase_and_clear(rig, uid):
    async def one_by_one(writes):
        for write in writes:
            await write

    eraser = Eraser(Caller(Shared(rig.port, 1)), uid, one_by_one, leaves=True, clears=True)
    with pytest.raises(StopIteration):
        eraser.erase(99).send(None)


def test_only_a_clearing_erasure_drops_a_person_conversation(rig):
    rig.say("eve", "bob", 1)
    rig.done("/user/erase", uid="eve")
    assert rig.unread() == {"eve": 0}
    erase_and_clear(rig, "eve")
    assert rig.stored() == []
    rig.say("eve", "bob", 1)
    assert rig.unread() == {"eve": 1}


def test_a_purged_direct_chat_stays_hidden_while_a_new_leader_repeats_the_outbox(rig):
    rig.say("eve", "bob", 1)
    erase_and_clear(rig, "eve")
    logged = [decode_operation(body) for _, body in rig.port.partition.log]
    for report in (one for one in logged if type(one) is DeriveConversations):
        rig.apply(report)
    assert len(rig.stored()) == 1
    meanwhile = rig.unread(), rig.done("/conversation/overview", uid="bob")["conversations"]
    for drop in (one for one in logged if type(one) is DropConversations):
        rig.apply(drop)
    assert rig.stored() == []
    assert meanwhile == ({}, [])


def test_a_late_drop_spares_a_conversation_with_a_new_message(rig):
    rig.say("eve", "bob|shop")
    rig.done("/user/erase", uid="eve")
    index = rig.port.partition.state.applied.index
    rig.say("ann", "bob|shop")
    rig.apply(DropLeftovers([DeadChannel(3, "bob|shop", 1, 0)]))
    rig.apply(DropConversations("bob", [(3, "bob|shop")], index))
    rig.port.settle()
    assert rig.unread() == {"bob|shop": 1}


def test_a_dead_conversation_stays_hidden_while_a_new_leader_repeats_the_outbox(rig):
    rig.say("eve", "bob|shop")
    rig.done("/user/erase", uid="eve")
    logged = [decode_operation(body) for _, body in rig.port.partition.log]
    report, drop = (one for one in logged if type(one) in (DeriveConversations, DropConversations))
    rig.apply(report)
    assert rig.stored() == ["bob|shop"]
    assert rig.unread() == {}
    assert rig.done("/conversation/list", uid="bob")["conversations"] == []
    rig.apply(drop)
    assert rig.stored() == []


@pytest.mark.parametrize("bound", [3, 1_000], ids=["refused in 0.4", "only long"])
def test_a_list_that_was_ruined_before_the_upgrade_heals(bound, monkeypatch):
    monkeypatch.setattr(limits, "CONVERSATIONS_SHOWN_MAX", bound)
    with Rig(V0_4) as rig:
        rig.say("ann", "bob", 1)
        for number in range(tidying.DEAD_ROWS_MAX):
            rig.say("eve", f"bob|{number}")
        rig.apply(BeginErasure("eve", 7))
        rig.apply(RaiseVersion(V0_5.log_version))
        assert rig.unread() == {"ann": 1}
        assert rig.stored() == [person_channel_id("ann", "bob")]


def test_left_groups_count_towards_no_limit_and_go_when_they_are_many(rig, monkeypatch):
    monkeypatch.setattr(limits, "CONVERSATIONS_SHOWN_MAX", 1)
    monkeypatch.setattr(tidying, "LEFT_GROUPS_MAX", 3)
    rig.done("/channel", channel_id="own", channel_type=2, subscribers=["bob"])
    for name, count in (("a", 2), ("b", 3), ("c", 1)):
        group = {"channel_id": name, "channel_type": 2, "subscribers": ["bob"]}
        rig.done("/channel", **group)
        rig.say("eve", name, 2)
        rig.done("/channel/subscriber_remove", **group)
        assert rig.unread() == {}
        assert len(rig.stored()) == count
    rig.done("/user/erase", uid="bob")
    assert rig.port.partition.state.membership("bob", 2, "a") is None


@pytest.mark.parametrize("name", ["blacklist", "whitelist"])
def test_the_lists_of_an_erased_user_leave_the_rows(rig, name):
    own = {"channel_id": "ann", "channel_type": 1}
    rig.done(f"/channel/{name}_add", **own, uids=["present one", "former one", "bob"])
    rig.done(f"/channel/{name}_remove", **own, uids=["former one"])
    rig.say("bob", "ann", 1)
    version = rig.port.partition.state.applied.index
    rig.done("/user/erase", uid="ann")
    assert rig.has("present one")
    rig.done("/user/erase", uid="ann", leave_channels=1)
    late = DerivePersonRule(person_channel_id("ann", "present one"), "ann", 0, True, version)
    rig.apply(late)
    assert not rig.has("present one")
    assert not rig.has("former one")
    assert rig.unread() == {"ann": 0}
    rig.done("/channel/blacklist_add", **own, uids=["present one"])
    message = {"from_uid": "present one", "payload": "e30=", "as_client": 1}
    assert rig.post("/message/send", **own, **message)[1]["reason"] == 4


def test_the_next_erasure_ends_the_empty_groups_from_before_the_upgrade():
    with Rig(V0_4) as rig:
        for name in ("erased", "emptied"):
            patch = ProfilePatch(name=f"name of {name}")
            rig.apply(ChangeGroup(2, name, "", "create", patch=patch, owner="eve"))
        rig.apply(ForgetUser(2, "erased", "eve", 99))
        rig.done("/channel/subscriber_remove_all", channel_id="emptied", channel_type=2)
        assert rig.has("name of erased")
        rig.apply(RaiseVersion(V0_5.log_version))
        rig.done("/user/erase", uid="anybody")
        assert not rig.has("name of erased")
        assert rig.has("name of emptied")


def changes(rig, coverage, **more):
    return rig.done("/conversation/list", uid="bob", completed_coverage=coverage, **more)


@pytest.mark.parametrize("start", ["", 0])
def test_a_list_of_changes_asks_for_a_reset_after_an_erasure_dropped_a_row(start):
    with Rig(V0_8) as rig:
        rig.say("eve", "bob|shop")
        rig.say("ann", "bob", 1)
        before = changes(rig, start)["coverage"]
        assert not changes(rig, before)["reset_required"]
        rig.done("/user/erase", uid="eve")
        page = changes(rig, before)
        assert (page["deletes"], page["reset_required"]) == ([], True)
        rig.port.partition.apply(RaiseVersion(V0_8.log_version), ms=2)
        whole = changes(rig, start)
        assert [row["channel_id"] for row in whole["conversations"]] == ["ann"]
        assert not whole["reset_required"]
        assert not changes(rig, whole["coverage"])["reset_required"]
        rig.done("/user/erase", uid="bob")
        assert rig.port.partition.state.rows.scan(FORGOT_AT, (), None) == []
        rig.port.partition.turn()
        assert rig.port.partition.replayed(3).digest() == rig.port.partition.digest()


def test_each_device_learns_of_left_groups_whose_rows_go(monkeypatch):
    monkeypatch.setattr(tidying, "LEFT_GROUPS_MAX", 3)
    with Rig(V0_8) as rig:
        groups = [{"channel_id": name, "channel_type": 2, "subscribers": ["bob"]} for name in "abc"]
        for group in groups:
            rig.done("/channel", **group)
            rig.say("eve", group["channel_id"], 2)
        before = changes(rig, "")["coverage"]
        for group in groups:
            rig.done("/channel/subscriber_remove", **group)
        first, second = changes(rig, before), changes(rig, before)
        assert (len(first["deletes"]), first["reset_required"]) == (3, False)
        assert (second["deletes"], second["reset_required"]) == ([], True)
