"""A restore applies later erasures and revocations again, or says what comes back."""

from __future__ import annotations

import asyncio
import json
import os
from collections.abc import Callable
from pathlib import Path
from shutil import copytree, rmtree
from time import time_ns
from typing import Any

import msgspec
import pytest
from helpers.disks.old_cluster import (
    ALL,
    GROUP,
    OLD_PARTITIONS,
    PERSON,
    NewCluster,
    OldCluster,
    new_topology,
    write_backup,
)
from helpers.disks.stored_folder import TOPOLOGY, DiskWorld
from msgspec.structs import replace

from zmqim.base.disk.files import FileLock
from zmqim.base.disk.names import FORKS_NAME, JOURNAL_NAME, LOCK_NAME
from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import person_channel_id, route_key_of_channel, route_key_of_user
from zmqim.chat.codes import ListAction, ListName
from zmqim.chat.encoding import Query, encode
from zmqim.chat.features.audit.model import Action, RecordAction
from zmqim.chat.features.changes.model import CONTENT_EPOCH, RecallMessage
from zmqim.chat.features.controls.model import Expel, MuteMembers
from zmqim.chat.features.controls.rows import muted_until
from zmqim.chat.features.deletions.model import DeleteMessages
from zmqim.chat.features.devices.model import ClaimsQuery, ClaimToken, ReleaseToken
from zmqim.chat.features.erasure_jobs.model import ErasureJobQuery, StartErasureJob
from zmqim.chat.features.groups.model import ChangeGroup
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.features.history.rows import is_deleted
from zmqim.chat.features.joining.model import CreateLink, LinksQuery, RevokeLink
from zmqim.chat.features.joining.rows import is_barred
from zmqim.chat.features.long_changes.model import MEMBERS, ChangeSet, TakeStep, UploadPart
from zmqim.chat.features.members.model import ChangeList, ChannelQuery, UpsertChannel
from zmqim.chat.features.messages.model import MessagesQuery, SendMessage
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.features.reports.model import MODERATION
from zmqim.chat.features.rooms.model import BanViewers, RoomQuery, SetRoom
from zmqim.chat.features.users.model import LogOut, SetToken, SetUser, UserQuery
from zmqim.chat.features.users.rows import EVERY_FLAG
from zmqim.chat.machine.reading import answer
from zmqim.chat.operations import Operation, decode_operation
from zmqim.chat.queries import ListQuery, Together, decode_query
from zmqim.chat.results import Answers, decode_result
from zmqim.chat.schema.routing import routed
from zmqim.cli import main
from zmqim.errors import EXIT_USAGE
from zmqim.gateway.jobs.erasure.eraser import Eraser
from zmqim.gateway.jobs.erasure.run import JobRun, RunTools
from zmqim.gateway.partitions.client import PartitionClient, write_together
from zmqim.gateway.plugin import Answer
from zmqim.ids import ms_of
from zmqim.ops.backup.cluster_epochs import Origin
from zmqim.ops.backup.folder import ORIGINS, ROWS, SUFFIX, read_manifest, write_manifest
from zmqim.ops.backup.forks import Fork
from zmqim.ops.backup.log.moment import text_of
from zmqim.ops.backup.restoring.stopped import stopped_storage
from zmqim.ops.backup.secrets.old_data import with_later_keys
from zmqim.ops.backup.secrets.saved import FORMAT, SavedSecrets, values_for, write_secrets
from zmqim.releases import CURRENT
from zmqim.storage.disk.interface import END_OF_KEYS
from zmqim.storage.sizes import Sizes
from zmqim.storage.stores import open_stores
from zmqim.topology import load
from zmqim.topology.ring.partitions import partition_of

NEW_PARTITIONS = 2
KEY = route_key_of_channel(GROUP, "g")
NOTHING = {"erased": [], "banned": [], "logins": [], "links": [], "devices": 0, "keys": []}
NOTHING |= {"send_banned": [], "removed": [], "terms_unknown": []}


class Site(OldCluster):
    """A cluster with a group, a link, and three users with tokens. It is a gateway's port too."""

    def __init__(self, folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
        super().__init__()
        self.folder, self.backups, self.capsys = folder, folder / "backups", capsys
        self.client = PartitionClient(self, OLD_PARTITIONS)
        for number in ALL:
            self.apply(number, RaiseVersion(CURRENT.log_version))
        self.write(
            ChangeGroup(GROUP, "g", "", "create", ["bob", "cy"], owner="ann"),
            CreateLink(GROUP, "g", "ann", "leaked", b"leaked"),
            CreateLink(GROUP, "g", "ann", "kept", b"kept"),
            *[SetToken(uid, 0, 0, b"salt", b"first") for uid in ("ann", "bob", "cy")],
        )
        self.send("ann", "stays")
        self.send("bob", "private")

    def write(self, *operations: Operation) -> None:
        for one in operations:
            self.do(routed(one, OLD_PARTITIONS).key, one)
            self.deliver()

    async def ask(self, kind: int, key: bytes, body: bytes, deadline_ms: int) -> Answer:
        state = self.states[partition_of(key, OLD_PARTITIONS)]
        if kind != ItemKind.READ:
            result = self.apply(state.partition, decode_operation(body))
            self.deliver()
        elif isinstance(query := decode_query(body), Together):
            parts = [answer(self.states[one.partition], one.query) for one in query.parts]
            result = encode(Answers([encode(one) for one in parts]))
        else:
            result = encode(answer(state, query))
        return Answer(OutcomeCode.DONE, result)

    def count(self, counter: str) -> None:
        raise AssertionError(counter)

    def erase(self, uid: str, *, leaves: bool = True, unblocks: bool = False) -> None:
        number = asyncio.run(log_out(self.client, uid))
        asyncio.run(
            Eraser(self.client, uid, write_together, leaves=leaves, unblocks=unblocks).erase(number)
        )

    def run_job(self, uid: str, *, is_purge: bool) -> None:
        self.write(StartErasureJob(uid, is_purge))
        tools = RunTools(lambda: 0, asyncio.sleep, write_together, log_out)
        assert asyncio.run(JobRun(self.client, uid, bytes(16), tools).run()) == ""

    def back_up(self, name: str, *partitions: int, cluster_epoch: str = "") -> None:
        """Make a backup, whose time is that of the last entry, rounded up to a second."""
        write_backup(self.backups, self.save(self.backups, *partitions or ALL, name=name), name)
        self.clock += 1_000 << 16
        made = read_manifest(self.backups / (name + SUFFIX))
        time = text_of(self.now_ms // 1_000 * 1_000)
        write_manifest(self.backups, replace(made, time=time, cluster_epoch=cluster_epoch))

    def note_origin(self, cluster_epoch: str, backup: str) -> None:
        """Note that `cluster_epoch` was restored from a backup."""
        made = read_manifest(self.backups / (backup + SUFFIX))
        origin = Origin(
            cluster_epoch, made.cluster_epoch, {one.id: one.applied for one in made.partitions}
        )
        (self.backups / ORIGINS).mkdir(exist_ok=True)
        (self.backups / ORIGINS / f"{cluster_epoch}.json").write_bytes(msgspec.json.encode(origin))

    def save_key(self, name: str, key: bytes, cluster_epoch: str = "") -> None:
        self.back_up(name, cluster_epoch=cluster_epoch)
        time = read_manifest(self.backups / (name + SUFFIX)).time
        saved = SavedSecrets(FORMAT, name, "", cluster_epoch, "", time, True, {"api_key": key})
        write_secrets(self.backups, saved)

    def words(self, defaults: str = "0.8") -> list[str]:
        new_topology(self.folder, NEW_PARTITIONS, 1)
        path = self.folder / "topology.toml"
        path.write_text(f'defaults = "{defaults}"\n{path.read_text()}')
        return ["backup", "restore", str(self.backups), str(path), f"--data={self.folder}/new"]

    def restore(self, *words: str, defaults: str = "0.8") -> Restored:
        return self.run(*self.words(defaults), *words)

    def run(self, *words: str) -> Restored:
        assert main([*words, "--json"]) == 0
        out, warnings = self.capsys.readouterr()
        topology = load(self.folder / "topology.toml", key_needed=False)
        stores = open_stores(self.folder / "new" / "storage-1", topology)
        new = Restored(list(stores.rows.scan(b"", END_OF_KEYS)), NEW_PARTITIONS)
        stores.close()
        new.facts, new.warnings = json.loads(out), warnings
        assert not any(one.outbox_rows or one.notice_rows for one in new.states)
        return new


class Restored(NewCluster):
    facts: dict[str, Any]
    warnings: str

    def read(self, query: Query) -> Any:
        return decode_result(encode(answer(self.at(routed(query, NEW_PARTITIONS).key), query)))

    def deleted(self) -> list[bool]:
        return [is_deleted(one) for one in self.read(MessagesQuery(GROUP, "g", "")).messages]

    def links(self) -> list[str]:
        return [one.link_id for one in self.read(LinksQuery(GROUP, "g", "")).links]

    def has_member(self, uid: str, group: str = "g") -> bool:
        state = self.at(route_key_of_channel(GROUP, group))
        return state.sets.is_member(state.heads.find(GROUP, group), uid)


async def log_out(client: PartitionClient, uid: str) -> int:
    return (await client.write(LogOut(uid, EVERY_FLAG))).log_index


@pytest.fixture
def site(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Site:
    return Site(tmp_path, capsys)


def end_bob_and_the_link(site: Site) -> dict[str, object]:
    """Make the backup `a`, and then two changes. Return them as --json has them."""
    site.back_up("a")
    site.write(RevokeLink(GROUP, "g", "ann", "leaked"))
    site.write(RevokeLink(GROUP, "g", "cy", "kept"))  # The group refuses a plain member.
    site.erase("bob")
    site.send("ann", "later")
    return {**NOTHING, "erased": ["bob"], "links": [{"channel_id": "g", "link_id": "leaked"}]}


@pytest.mark.parametrize("source", ["backup", "archive", "archive after a moment"])
def test_an_erased_user_and_a_revoked_link_stay_ended(site: Site, source: str) -> None:
    moment = text_of(site.now_ms)
    ended = end_bob_and_the_link(site)
    if source == "backup":
        site.back_up("b")
    else:
        site.archive(site.backups, "1")
    new = site.restore(*(["--at", moment] if "moment" in source else ["--name", "a"]))
    assert (new.facts["reapplied"], new.facts["brought_back"], new.warnings) == (ended, NOTHING, "")
    assert new.facts["read_until"][:19] == text_of(site.now_ms)[:19]
    assert (new.deleted(), new.links(), new.has_member("bob")) == ([False, True], ["kept"], False)
    assert [new.read(UserQuery(uid, 0)).token_hash for uid in ("ann", "bob")] == [b"first", b""]
    assert not new.conversation("bob").present


@pytest.mark.parametrize(("defaults", "words"), [("0.7", []), ("0.8", ["--as-it-was"])])
def test_a_restore_that_applies_nothing_says_what_comes_back(
    site: Site, defaults: str, words: list[str]
) -> None:
    ended = end_bob_and_the_link(site)
    site.back_up("b")
    new = site.restore("--name", "a", *words, defaults=defaults)
    assert (new.facts["reapplied"], new.facts["brought_back"]) == (NOTHING, ended)
    assert "takes back the erasure of 1 user ('bob') and the end of 1 invite link." in new.warnings
    assert ("--reapply" in new.warnings) == (not words)
    assert (new.deleted(), new.links()) == ([False, False], ["leaked", "kept"])


def test_a_wrong_erasure_is_undone_while_the_others_hold(site: Site) -> None:
    end_bob_and_the_link(site)
    site.erase("cy")
    site.back_up("b")
    assert main([*site.words(), "--name", "a", "--bring-back", "bobby"]) == EXIT_USAGE
    assert "No erasure, ban or logout of 'bobby'" in site.capsys.readouterr().err
    new = site.restore("--name", "a", "--bring-back", "bob", defaults="0.7")
    assert [new.facts[one]["erased"] for one in ("reapplied", "brought_back")] == [["cy"], ["bob"]]
    assert (new.deleted(), new.links(), new.has_member("cy")) == ([False, False], ["kept"], False)
    bob = new.read(UserQuery("bob", 0))
    assert (bob.token_hash, bob.logout_ms) == (b"first", 0)


def remove_cy_and_two_messages(site: Site) -> dict[str, object]:
    """Make the backup `a`, and then remove things. Return them as --json has them."""
    site.send("ann", "deleted before")
    site.send("cy", "recalled")
    site.write(DeleteMessages(GROUP, "g", [3]))
    site.back_up("a")
    site.send("ann", "later")
    fourth = asyncio.run(site.client.read(MessagesQuery(GROUP, "g", ""))).messages[3]
    site.write(
        RecallMessage(GROUP, "g", fourth.message_id, "cy"),
        DeleteMessages(GROUP, "g", [2, 5]),
        Expel(GROUP, "g", "ann", ["cy"], for_good=True),
        ChangeGroup(GROUP, "g", "ann", "remove", ["bob"]),
        ChangeGroup(GROUP, "g", "ann", "add", ["bob"]),
    )
    lost = {"members": ["cy"], "messages": [2, 4], "cleared": 0, "senders": []}
    lost |= {"closed": False, "needs_token": False, "banned": []}
    lost |= {"muted": [], "disbanded": False, "channel_banned": False}
    return {**NOTHING, "removed": [{"channel_type": GROUP, "channel_id": "g", **lost}]}


@pytest.mark.parametrize("source", ["backup", "archive", "later birth"])
def test_removed_members_and_deleted_messages_stay_away(site: Site, source: str) -> None:
    removed = remove_cy_and_two_messages(site)
    site.note_origin("child", "a")
    if source == "archive":
        site.archive(site.backups, "1")
    else:
        site.back_up("b", cluster_epoch="child" if source == "later birth" else "")
    new = site.restore("--name", "a")
    assert (new.facts["reapplied"], new.facts["brought_back"]) == (removed, NOTHING)
    assert new.deleted() == [False, True, True, True]
    assert (new.has_member("bob"), new.has_member("cy")) == (True, False)
    assert not new.conversation("cy").present
    state = new.at(KEY)
    channel = state.heads.find(GROUP, "g")
    assert is_barred(state, channel, "cy")
    assert state.changes.state(channel.chan16, 4).revoker == "cy"


def test_wrong_removals_are_undone_while_a_ban_holds(site: Site) -> None:
    removed = remove_cy_and_two_messages(site)
    site.write(SetUser("bob", True, False))
    site.back_up("b")
    new = site.restore("--name", "a", "--bring-back-removed")
    assert (new.facts["reapplied"]["banned"], new.facts["brought_back"]) == (["bob"], removed)
    assert "takes back the removal of 1 member and the deletion of 2 messages." in new.warnings
    assert (new.deleted(), new.has_member("cy")) == ([False, False, True, False], True)


def test_no_sequence_counts_after_the_cluster_went_on_with_an_older_copy(site: Site) -> None:
    remove_cy_and_two_messages(site)
    site.back_up("b")
    forks = msgspec.json.encode([Fork("adopted", dict.fromkeys(ALL, 1))])
    (site.backups / ROWS / "b" / FORKS_NAME).write_bytes(forks)
    assert site.restore("--name", "a").deleted() == [False, False, True, False]


@pytest.mark.parametrize("joins_again", [False, True])
def test_a_clearing_a_recall_of_a_sender_and_a_new_owner_hold(
    site: Site, joins_again: bool
) -> None:
    site.send("cy", "stays")
    site.back_up("a")
    site.write(
        DeleteMessages(GROUP, "g", [], upto=1),
        Expel(GROUP, "g", "ann", ["bob"], recall=True),
        ChangeGroup(GROUP, "g", "ann", "add", ["bob"] * joins_again),
        ChangeGroup(GROUP, "g", "ann", "set_role", ["cy"], role="owner"),
        ChangeGroup(GROUP, "g", "ann", "leave"),
    )
    site.back_up("b")
    new = site.restore("--name", "a")
    assert (new.deleted(), new.has_member("bob")) == ([True, True, False], joins_again)
    state = new.at(KEY)
    assert group_of(state, state.heads.find(GROUP, "g")).roles == {"cy": "owner"}


@pytest.mark.parametrize("is_undone", [False, True])
def test_a_room_stays_closed_and_keeps_its_bans(site: Site, is_undone: bool) -> None:
    names = "banned", "closed", "private", "same"
    site.write(*[SetRoom(9, name, True, True) for name in names])
    site.write(*[SendMessage(9, "private", uid, "1", b"hello") for uid in ("vic", "wes")])
    site.write(*[BanViewers(9, name, "", ["old"], True) for name in names])
    site.back_up("a")
    site.write(
        UpsertChannel(9, "banned", ban=True),
        SetRoom(9, "closed", False),
        SetRoom(9, "private", None, False),
        BanViewers(9, "private", "", ["vic"], True, True),
        BanViewers(9, "private", "", ["pardoned"], True),
        BanViewers(9, "private", "", ["pardoned"], False),
    )
    site.back_up("b")
    new = site.restore("--name", "a", *["--bring-back-removed"] * is_undone)
    rooms = [new.read(RoomQuery(9, name)) for name in names]
    assert [one.is_open for one in rooms] == [is_undone, is_undone, True, True]
    assert [one.without_token for one in rooms[2:]] == [is_undone, True]
    assert rooms[2].banned == ["old"] + ["vic"] * (not is_undone)
    assert [is_deleted(one) for one in rooms[2].messages] == [not is_undone, False]
    told = new.facts["brought_back" if is_undone else "reapplied"]["removed"]
    assert [(one["closed"], one["needs_token"], one["banned"]) for one in told] == [
        (True, False, []),
        (True, False, []),
        (False, True, ["vic"]),
    ]
    assert ("the closing of 2 live rooms" in new.warnings) == is_undone


@pytest.mark.parametrize("is_undone", [False, True])
def test_blocks_mutes_and_the_end_of_a_group_hold(site: Site, is_undone: bool) -> None:
    site.clock = (time_ns() // 1_000_000 - 60_000) << 16
    names = "ended", "banned", "g"
    site.write(*[ChangeGroup(GROUP, name, "", "create", ["bob"], owner="ann") for name in names])
    site.deny("cy", "before")
    site.back_up("a")
    site.deny("ann", "bob")  # The restored rows have no list of ann.
    site.deny("cy", "pardoned")
    site.deny("cy", "pardoned", ListAction.REMOVE)
    site.write(
        ChangeList(GROUP, "g", ListName.DENY, ListAction.ADD, ["di"]),
        ChangeList(GROUP, "newer", ListName.DENY, ListAction.ADD, ["di"]),
        ChangeGroup(GROUP, "g", "ann", "add", ["newcomer"]),
        MuteMembers(GROUP, "g", "ann", ["bob", "newcomer"], 3_600),
        MuteMembers(GROUP, "g", "ann", ["cy"], 1),
        ChangeGroup(GROUP, "ended", "ann", "disband"),
        UpsertChannel(GROUP, "banned", ban=True),
        SetUser("cy", False, True),
    )
    site.back_up("b")
    new = site.restore("--name", "a", *["--as-it-was"] * is_undone)
    holds, state = not is_undone, new.at(KEY)
    pair = PERSON, person_channel_id("ann", "bob")
    chat = new.at(route_key_of_channel(*pair)).heads.find(*pair)
    assert [(one.owner, one.deny) for one in chat.head.rules] == [("ann", True)] * holds
    assert new.read(ListQuery(PERSON, "ann", ListName.DENY, "", 9)).uids == ["bob"] * holds
    assert new.read(ListQuery(GROUP, "g", ListName.DENY, "", 9)).uids == ["di"] * holds
    until = muted_until(state.rows, state.heads.find(GROUP, "g"), "bob", 0)
    assert until == pytest.approx((site.now_ms + 3_600_000) * holds, abs=5_000, rel=0)
    rows = [new.read(ChannelQuery(GROUP, name)) for name in (*names, "newer")]
    assert [(one.disband, one.ban) for one in rows[:3]] == [(holds, 0), (0, holds), (0, 0)]
    assert (rows[3].exists, new.read(UserQuery("cy", 0)).send_ban) == (False, holds)
    told = "1 send ban, 2 blocks, 1 mute, the ban of 1 channel and the disbanding of 1 channel."
    assert (f"takes back {told}" in new.warnings) == is_undone


def test_a_group_comes_back_with_the_user_whose_purge_has_disbanded_it(site: Site) -> None:
    site.write(ChangeGroup(GROUP, "made", "", "create", ["cy"], owner="bob"))
    site.back_up("a")
    site.run_job("bob", is_purge=True)
    site.back_up("b")
    new = site.restore("--name", "a", "--bring-back", "bob")
    assert not new.read(ChannelQuery(GROUP, "made")).disband


def test_logins_bans_and_devices_stay_ended(site: Site) -> None:
    site.write(*[ClaimToken(key, b"ann") for key in ("#kept", "#dropped", "#passed on")])
    site.back_up("a")
    site.write(
        SetToken("ann", 0, 0, b"salt", b"second"),
        LogOut("bob", 0),
        LogOut("new user with a JWT", EVERY_FLAG),
        SetUser("cy", True, False),
        ClaimToken("#kept", b"ann"),
        ClaimToken("#passed on", b"bob"),
    )
    serial = asyncio.run(site.client.read(ClaimsQuery(["#dropped"]))).rows[0].serial
    site.do(route_key_of_user("#dropped"), ReleaseToken("#dropped", serial))
    site.back_up("b")
    new = site.restore("--name", "a")
    logins = ["ann", "bob", "new user with a JWT"]
    assert new.facts["reapplied"] == {**NOTHING, "banned": ["cy"], "logins": logins, "devices": 2}
    for uid in logins:
        old, now = asyncio.run(site.client.read(UserQuery(uid, 0))), new.read(UserQuery(uid, 0))
        for name in ("token_hash", "logout_ms", "endings"):
            assert getattr(now, name) == getattr(old, name), (uid, name)
    assert new.read(UserQuery("cy", 0)).ban
    owners = [new.read(ClaimsQuery([key])).rows[0].owner for key in ("#kept", "#dropped")]
    assert [*owners, new.read(ClaimsQuery(["#passed on"])).rows[0].owner] == [b"ann", b"", b""]


@pytest.mark.parametrize(
    ("erase", "stays", "is_muted", "is_purged"),
    [
        (lambda site: site.erase("bob", leaves=False), True, False, False),
        (lambda site: site.erase("bob"), False, False, False),
        (lambda site: site.run_job("bob", is_purge=False), False, True, False),
        (lambda site: site.run_job("bob", is_purge=True), False, False, True),
    ],
    ids=["stays in channels", "leaves channels", "own erasure", "purge"],
)
def test_an_erasure_keeps_its_terms(
    site: Site, erase: Callable[[Site], None], stays: bool, is_muted: bool, is_purged: bool
) -> None:
    site.write(ChangeGroup(GROUP, "made", "", "create", ["cy"], owner="bob"))
    site.write(MuteMembers(GROUP, "g", "ann", ["bob"], 86_400))
    site.deny("bob", "cy")
    site.deny("cy", "bob")
    site.back_up("a")
    erase(site)
    site.add("bob", group="of the next owner")
    site.back_up("b")
    new = site.restore("--name", "a")
    state, made = new.at(KEY), new.at(route_key_of_channel(GROUP, "made"))
    assert (new.deleted(), new.has_member("bob")) == ([False, True], stays)
    assert new.read(ListQuery(PERSON, "bob", ListName.DENY, "", 9)).uids == (["cy"] * stays)
    until = muted_until(state.rows, state.heads.find(GROUP, "g"), "bob", site.now_ms)
    assert bool(until) == is_muted
    assert made.heads.find(GROUP, "made").head.disband == is_purged
    assert new.read(UserQuery("bob", 0)).ban == is_purged


def test_an_unfinished_job_erases_at_once_and_stays_open_for_the_webhook(site: Site) -> None:
    site.back_up("a")
    site.write(StartErasureJob("bob", False))
    site.back_up("b")
    new = site.restore("--name", "a")
    assert (new.deleted(), new.read(ErasureJobQuery("bob")).step) == ([False, True], "waiting")


def test_an_erasure_follows_a_long_change_that_the_backup_interrupted(site: Site) -> None:
    site.write(UploadPart(GROUP, "g", 0, ["bob", "di"], creates=False))
    state = site.states[partition_of(KEY, OLD_PARTITIONS)]
    ((chan16, upload),) = state.long_changes.uploads
    site.write(ChangeSet(GROUP, "g", MEMBERS, ListAction.ADD, [], upload=upload))
    assert state.long_changes.under_way
    site.back_up("a")
    while state.long_changes.under_way:
        site.do(KEY, TakeStep(chan16))
    site.erase("bob")
    site.back_up("b")
    new = site.restore("--name", "a")
    assert (new.deleted(), new.has_member("bob"), new.has_member("di")) == ([0, 1], False, True)


def test_an_erasure_reaches_the_older_backup_of_another_host(site: Site) -> None:
    older = partition_of(KEY, OLD_PARTITIONS)
    assert older != site.client.partition_of_user("bob")
    site.back_up("a", older)
    site.erase("bob")
    site.back_up("b", *(set(ALL) - {older}))
    new = site.restore()
    assert (new.deleted(), new.has_member("bob")) == ([False, True], False)
    assert new.facts["read_until"] == read_manifest(site.backups / f"a{SUFFIX}").time


@pytest.mark.parametrize("older", ["the group", "the user"])
def test_two_owners_of_a_uid_share_nothing_after_backups_of_two_hosts(
    site: Site, older: str
) -> None:
    number = partition_of(KEY if older == "the group" else route_key_of_user("bob"), OLD_PARTITIONS)
    site.back_up("a", number)
    site.erase("bob")
    site.write(SetToken("bob", 0, 0, b"salt", b"next owner"))
    if older == "the user":
        site.write(ChangeGroup(GROUP, "g", "ann", "add", ["bob"]))
    site.back_up("b", *(set(ALL) - {number}))
    new = site.restore()
    assert (new.deleted(), new.has_member("bob")) == ([False, True], False)
    assert new.read(UserQuery("bob", 0)).token_hash == b""
    assert new.facts["reapplied"]["erased"] == ["bob"]


@pytest.mark.parametrize("older", ["the group", "the user"])
def test_a_partial_erasure_with_unknown_terms_keeps_the_sanctions(site: Site, older: str) -> None:
    number = partition_of(KEY if older == "the group" else route_key_of_user("bob"), OLD_PARTITIONS)
    site.write(MuteMembers(GROUP, "g", "ann", ["bob"], 86_400), SetUser("bob", False, True))
    site.back_up("a", number)
    site.run_job("bob", is_purge=False)
    site.back_up("b", *(set(ALL) - {number}))
    new = site.restore()
    state = new.at(KEY)
    assert muted_until(state.rows, state.heads.find(GROUP, "g"), "bob", site.now_ms)
    assert new.read(UserQuery("bob", 0)).send_ban
    assert new.facts["reapplied"]["terms_unknown"] == ["bob"]
    assert "repeat that call" in new.warnings


@pytest.mark.parametrize("proof", ["audit log", "open job"])
def test_a_purge_holds_although_the_partition_of_the_user_is_older(site: Site, proof: str) -> None:
    home = site.client.partition_of_user("bob")
    assert home != site.client.partition_of_user(MODERATION)
    if proof == "open job":
        site.write(StartErasureJob("bob", True))
    site.back_up("a", home)
    if proof == "audit log":
        site.write(RecordAction(Action("erase", "/user/purge", "main", uids=["bob"])))
    site.run_job("bob", is_purge=True)
    site.back_up("b", *(set(ALL) - {home}))
    new = site.restore()
    assert (new.read(UserQuery("bob", 0)).ban, new.facts["reapplied"]["terms_unknown"]) == (
        True,
        [],
    )
    job = new.read(ErasureJobQuery("bob"))
    assert (job.is_purge, job.step) == (True, "waiting" if proof == "open job" else "done")


def test_the_audit_log_gives_the_terms_for_an_older_partition(site: Site) -> None:
    older = partition_of(KEY, OLD_PARTITIONS)
    assert older != site.client.partition_of_user(MODERATION)
    site.write(ChangeList(GROUP, "g", ListName.DENY, ListAction.ADD, ["bob"]))
    site.back_up("a", older)
    site.erase("bob", leaves=False, unblocks=True)
    flags = b'{"leave_channels":0,"leave_blacklists":1}'
    site.write(RecordAction(Action("erase", "/user/erase", "main", uids=["bob"], details=flags)))
    site.back_up("b", *(set(ALL) - {older}))
    new = site.restore()
    assert (new.has_member("bob"), new.facts["reapplied"]["terms_unknown"]) == (True, [])
    assert new.read(ListQuery(GROUP, "g", ListName.DENY, "", 9)).uids == []


@pytest.mark.parametrize(("unblocks", "cluster_epoch"), [(False, ""), (True, ""), (True, "child")])
def test_an_erasure_leaves_the_blacklists_again(
    site: Site, unblocks: bool, cluster_epoch: str
) -> None:
    owners = "ann", "again", "pardons", "brought back"
    for owner in owners:
        site.deny(owner, "bob")
    site.write(Expel(GROUP, "g", "ann", ["bob"], for_good=True))
    site.back_up("a")
    site.note_origin("child", "a")
    site.erase("brought back")
    site.erase("bob", unblocks=unblocks)
    site.deny("again", "bob")
    site.deny("pardons", "bob", ListAction.REMOVE)
    site.back_up("b", cluster_epoch=cluster_epoch)
    new = site.restore("--name", "a", "--bring-back", "brought back")
    lists = [new.read(ListQuery(PERSON, one, ListName.DENY, "", 9)).uids for one in owners]
    assert list(map(bool, lists)) == [not unblocks, True, not unblocks, True]
    state = new.at(KEY)
    assert is_barred(state, state.heads.find(GROUP, "g"), "bob") != unblocks


def test_an_import_without_a_backup_refuses_the_options_of_a_restore(site: Site) -> None:
    _, _, _, topology, data = site.words()
    assert main(["import", "more.csv", f"--topology={topology}", data, "--reapply"]) == EXIT_USAGE
    assert "--reapply needs --onto." in site.capsys.readouterr().err


def test_the_next_owner_of_a_uid_stays_if_all_backups_have_the_erasure(site: Site) -> None:
    older = partition_of(KEY, OLD_PARTITIONS)
    site.erase("bob")
    site.write(ChangeGroup(GROUP, "g", "ann", "add", ["bob"]))
    site.back_up("a", older)
    site.write(SetToken("bob", 0, 0, b"salt", b"next owner"))
    site.back_up("b", *(set(ALL) - {older}))
    new = site.restore()
    assert (new.facts["reapplied"], new.has_member("bob")) == (NOTHING, True)
    assert new.read(UserQuery("bob", 0)).token_hash == b"next owner"


def test_a_damaged_backup_yields_to_the_one_before_and_another_cluster_epoch_is_ignored(
    site: Site,
) -> None:
    ended = end_bob_and_the_link(site)
    site.back_up("b")
    site.write(LogOut("cy", 0))
    site.back_up("c")
    site.back_up("d", cluster_epoch="another")
    (site.backups / "rows" / "c" / f"{site.client.partition_of_user('cy'):04d}.rows").write_text("")
    new = site.restore("--name", "a")
    assert new.facts["reapplied"] == ended
    assert new.facts["read_until"] == read_manifest(site.backups / f"b{SUFFIX}").time
    assert "later erasures and revocations cannot be read" in new.warnings
    assert "The later birth another was not read" in new.warnings


def test_a_second_restore_reads_the_cluster_epochs_that_descend_from_the_backup(site: Site) -> None:
    ended = end_bob_and_the_link(site)
    site.note_origin("child", "a")
    site.back_up("b", cluster_epoch="child")
    site.note_origin("grandchild", "b")
    site.erase("cy")
    site.back_up("c", cluster_epoch="grandchild")
    new = site.restore("--name", "a")
    assert (new.facts["reapplied"], new.warnings) == ({**ended, "erased": ["bob", "cy"]}, "")
    assert new.facts["read_until"] == read_manifest(site.backups / f"c{SUFFIX}").time
    assert (new.deleted(), new.links(), new.has_member("cy")) == ([False, True], ["kept"], False)


def test_a_cluster_epoch_from_an_older_backup_gives_only_its_erasures(site: Site) -> None:
    child = Site(site.folder, site.capsys)
    site.back_up("a")
    site.note_origin("child", "a")
    site.write(CreateLink(GROUP, "g", "ann", "newer", b"newer"))
    site.back_up("b")
    child.clock = site.clock
    child.erase("bob")
    child.back_up("c", cluster_epoch="child")
    new = site.restore("--name", "b")
    assert new.facts["reapplied"] == {**NOTHING, "erased": ["bob"]}
    assert "birth child began with older data than this restore" in new.warnings
    assert new.facts["read_until"] == read_manifest(site.backups / f"b{SUFFIX}").time


def test_a_restore_without_later_data_says_what_can_come_back(site: Site) -> None:
    end_bob_and_the_link(site)
    assert main([*site.words(), "--old-data", str(site.backups)]) == EXIT_USAGE
    assert "has no storage of the cluster that made backup a" in site.capsys.readouterr().err
    assert main(site.words()) == 0
    time = read_manifest(site.backups / f"a{SUFFIX}").time
    assert f"logins were revoked after {time}, they are back" in site.capsys.readouterr()[0]


def test_a_tried_folder_that_is_empty_or_damaged_stops_nothing(site: Site) -> None:
    site.back_up("a")
    (site.folder / "damaged" / "storage-1").mkdir(parents=True)
    (site.folder / "damaged" / "storage-1" / "BIRTH").touch()
    tried = [f"--try-old-data={site.folder / name}" for name in ("empty", "damaged")]
    assert main([*site.words(), *tried]) == 0
    out, warnings = site.capsys.readouterr()
    assert "BIRTH has a wrong checksum" in warnings
    assert "--old-data" not in out


@pytest.mark.parametrize(("defaults", "key"), [("0.7", "leaked"), ("0.8", "renewed")])
def test_a_revoked_key_stays_revoked_or_is_named(site: Site, defaults: str, key: str) -> None:
    site.save_key("a", b"leaked")
    site.save_key("b", b"renewed")
    new = site.restore("--name", "a", defaults=defaults)
    assert (site.folder / "new" / "secrets" / "api_key").read_text() == key
    assert new.facts["brought_back" if key == "leaked" else "reapplied"]["keys"] == ["api_key"]
    assert ("takes back the change of the API key" in new.warnings) == (key == "leaked")


@pytest.mark.parametrize(("later", "key"), [(b"leaked", "renewed"), (b"third", "third")])
def test_only_the_own_keys_of_a_later_cluster_epoch_win(site: Site, later: bytes, key: str) -> None:
    site.save_key("a", b"leaked", "parent")
    site.save_key("b", b"renewed", "parent")
    site.note_origin("child", "a")
    for state in site.states:  # as after each restore
        state.view.put(state.keys.prefix + CONTENT_EPOCH.key_of(), b"\1")
    site.save_key("c", later, "child")
    assert main([*site.words(), "--name", "a"]) == 0
    assert "Applied again: the change of the API key." in site.capsys.readouterr().out
    assert (site.folder / "new" / "secrets" / "api_key").read_text() == key


@pytest.mark.parametrize(("seconds", "key"), [(-1, b"saved"), (1, b"in the folder")])
def test_a_key_in_the_old_data_folder_wins_if_it_is_later(
    site: Site, seconds: int, key: bytes
) -> None:
    site.back_up("a")
    made = read_manifest(site.backups / f"a{SUFFIX}")
    files = [SavedSecrets(FORMAT, "a", "", "", "", made.time, True, {"api_key": b"saved"})]
    path = site.folder / "secrets" / "api_key"
    path.parent.mkdir()
    path.write_text("in the folder")
    os.utime(path, (0, made.at.timestamp() + seconds))
    saved, topology = values_for(made, files, is_named=False), new_topology(site.folder, 2, 1)
    assert with_later_keys(saved, topology, [site.folder])["api_key"][0].content == key


def log_out_after_a_backup(site: Site, folder: Path, rows_wait_ms: int = 1_000_000) -> None:
    """Make a storage's folder and its backup `a`. Only the folder has the logout of ann."""
    world = DiskWorld(folder, Sizes(rows_wait_ms=rows_wait_ms))
    world.write(route_key_of_user("ann"), SetToken("ann", 0, 0, b"salt", b"leaked"))
    back_up_storage(site, folder)
    world.write(route_key_of_user("ann"), LogOut("ann", 0))
    world.kill()


def back_up_storage(site: Site, folder: Path) -> None:
    with stopped_storage(copytree(folder, site.folder / "copy")) as storage:
        assert storage is not None
        saved = [storage.write_partition(one, site.backups, storage.newest) for one in storage.ends]
        cluster_epoch, time = (
            storage.record.digest.hex(),
            text_of(ms_of(storage.newest) // 1_000 * 1_000),
        )
        cluster_id = storage.record.cluster_id.hex()
    write_backup(site.backups, saved)
    made = read_manifest(site.backups / f"a{SUFFIX}")
    made = replace(made, cluster_epoch=cluster_epoch, time=time, cluster_id=cluster_id)
    write_manifest(site.backups, replace(made, partition_count=len(saved)))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["new.old", "elsewhere"])
def test_the_old_data_folder_has_the_changes_after_the_last_backup(site: Site, name: str) -> None:
    folder = site.folder / name / "storage-1"
    log_out_after_a_backup(site, folder)  # Only the log has the logout.
    before = {one: one.read_bytes() for one in folder.rglob("*") if one.is_file()}
    new = site.restore(*([] if name == "new.old" else ["--old-data", str(folder.parent)]))
    assert new.facts["reapplied"] == {**NOTHING, "logins": ["ann"]}
    assert new.read(UserQuery("ann", 0)).token_hash == b""
    assert {one: one.read_bytes() for one in folder.rglob("*") if one.is_file()} == before


@pytest.mark.needs_root
@pytest.mark.parametrize("owned", ["new", "backups", ""])
def test_root_reads_the_old_folder_of_the_user_who_owns_the_data_or_the_backups(
    site: Site, owned: str
) -> None:
    old = site.folder / "new.old"
    log_out_after_a_backup(site, old / "storage-1")
    (site.folder / "new").mkdir()
    for path in (old, {"new": site.folder / "new", "backups": site.backups}.get(owned, old)):
        os.chown(path, 4_711, 4_711)
    assert site.restore().facts["reapplied"]["logins"] == (["ann"] if owned else [])


@pytest.mark.slow
def test_an_old_folder_is_refused_while_it_runs_and_read_without_its_journal(site: Site) -> None:
    folder = site.folder / "old" / "storage-1"
    log_out_after_a_backup(site, folder, rows_wait_ms=0)
    lock = FileLock(folder / LOCK_NAME, folder)
    assert main([*site.words(), f"--old-data={folder.parent}"]) == EXIT_USAGE
    lock.release()
    assert "A cluster still runs on" in site.capsys.readouterr().err
    rmtree(folder / JOURNAL_NAME)
    new = site.restore(f"--old-data={folder.parent}")
    assert new.facts["reapplied"] == {**NOTHING, "logins": ["ann"]}
    assert "raft is missing" in new.warnings


@pytest.mark.parametrize(
    ("defaults", "options", "holds"),
    [("0.8", [], True), ("0.8", ["--as-it-was"], False), ("0.7", [], False)],
)
def test_an_import_onto_a_backup_applies_them_before_its_records(
    site: Site, defaults: str, options: list[str], holds: bool
) -> None:
    ended = end_bob_and_the_link(site)
    site.back_up("b")
    (site.folder / "more.csv").write_text("channel,uid\nteam,ann\nteam,bob\n")
    _, _, backups, topology, data = site.words(defaults)
    words = ["import", f"{site.folder}/more.csv", f"--topology={topology}", data]
    new = site.run(*words, f"--onto={backups}", "--name=a", *options)
    assert new.facts["reapplied" if holds else "brought_back"] == ended
    assert ("takes back the erasure of 1 user ('bob')" in new.warnings) != holds
    assert new.deleted() == [False, holds]
    assert [new.has_member(uid, "team") for uid in ("ann", "bob")] == [True, not holds]


@pytest.mark.slow
@pytest.mark.parametrize("source", ["option", "table"])
def test_a_recovery_applies_what_only_a_backup_has(site: Site, source: str) -> None:
    world = DiskWorld(site.folder / "lost" / "storage-1")
    world.write(route_key_of_user("ann"), SetToken("ann", 0, 0, b"salt", b"leaked"))
    copytree(site.folder / "lost", site.folder / "new")  # As a replica that is behind.
    world.write(route_key_of_user("ann"), LogOut("ann", 0))
    back_up_storage(site, site.folder / "lost" / "storage-1")
    world.kill()
    table = f'[backup]\nfolder = "{site.backups}"'
    text = f'defaults = "0.8"\n{TOPOLOGY}\n{table}' if source == "table" else TOPOLOGY
    (path := site.folder / "topology.toml").write_text(text)
    name = load(path, key_needed=False).cluster
    words = ["recover", str(path), f"--data={site.folder}/new", "--copy", f"--yes={name}"]
    new = site.run(*words, *[f"--backups={site.backups}"] * (source == "option"))
    assert new.facts["recovered"]["reapplied"] == {**NOTHING, "logins": ["ann"]}
    assert (new.read(UserQuery("ann", 0)).token_hash, new.warnings) == (b"", "")
