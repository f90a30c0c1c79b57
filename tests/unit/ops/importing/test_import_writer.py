"""The writer puts records into real storages. The tests read them as a storage does."""

import json
import subprocess
import sys
import tracemalloc
from itertools import count
from random import Random

import pytest
from helpers.cores.chat_partition import Partition
from helpers.disks.old_cluster import (
    ALL,
    GROUP,
    PERSON,
    ROWS,
    SEGMENTS,
    NewCluster,
    OldCluster,
    write_backup,
)
from helpers.real.drawings import portrait
from helpers.real.located_pictures import jpeg
from helpers.real.running_cluster import on_hosts, topology_text
from msgspec import msgpack, structs

from zmqim.chat.channels import person_channel_id, route_key_of_channel, route_key_of_user
from zmqim.chat.codes import ChannelType, Reason
from zmqim.chat.features.access.rights import access_of
from zmqim.chat.features.changes.model import Actor, EditMessage, React, RecallMessage
from zmqim.chat.features.conversations.model import MoveCursor
from zmqim.chat.features.deletions.model import Expire
from zmqim.chat.features.files.model import BY_MESSAGE
from zmqim.chat.features.followers.model import Follow
from zmqim.chat.features.groups.model import ChangeGroup
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.features.history.rows import RED_DOT
from zmqim.chat.features.members.model import MembersQuery, UpsertChannel
from zmqim.chat.features.messages.model import DELETED_FLAG, MessagesQuery, SendMessage, decode_send
from zmqim.chat.features.overview.mentions import mentions_after
from zmqim.chat.features.owners.model import BeginErasure, EndErasure
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.features.profiles.model import ProfilePatch
from zmqim.chat.features.profiles.rows import profile_row_of
from zmqim.chat.features.threads.model import ThreadsQuery, root_in
from zmqim.errors import UsageError
from zmqim.ids import ms_of
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.folder import backup_set
from zmqim.ops.importing import checks, notes, sorter
from zmqim.ops.importing.options import Onto, Options
from zmqim.ops.importing.records import Attached, Group, Member, Message, Reaction, Read, User
from zmqim.ops.importing.report import FaultyInput, NotAccepted, Report
from zmqim.ops.importing.writer import import_history
from zmqim.ops.importing.writing import target
from zmqim.ops.importing.writing.messages import MessageWriter
from zmqim.ops.importing.writing.parts import part_of
from zmqim.releases import CURRENT
from zmqim.storage.disk.interface import END_OF_KEYS
from zmqim.storage.stores import open_stores
from zmqim.topology import parse, read
from zmqim.topology.ring.document import ring_of

TEXT = """
cluster = "imported"
partitions = 2
[limits]
reserve_file_bytes = 1_048_576
[chat]
threads = true
[[gateway]]
name = "gateway-1"
listeners = ["http://127.0.0.1:5001"]
[[router]]
name = "router-1"
[[storage]]
name = "storage-1"
"""
TEXT_OF_OLD = TEXT.replace("partitions = 2", f"partitions = {len(ALL)}")
TEXT_OF_0_8 = f'defaults = "0.8"\n{TEXT}'
AT = "chat.jsonl", 7
THEN = 1_614_850_200_123
"""A time in 2021."""
LATER = 1_767_250_000_000
"""A time after all that an `OldCluster` does."""
KEY = route_key_of_channel(GROUP, "g")
MEMBERS = [Member(*AT, "g", "ann", "owner"), Member(*AT, "g", "bob"), Member(*AT, "g", "cy")]
LINE_WITH_FILE = {"kind": "message", "id": "1", "uid": "a", "to": "b", "time": THEN, "file": "a"}
KILLED = """
import os, runpy
from zmqim.ops.importing.writing.target import Target
Target.finish = lambda target: os.kill(os.getpid(), 9)
runpy.run_module("zmqim", run_name="__main__")
"""


def message(number, uid="ann", *, ms=None, since=THEN, **more):
    fields = {"text": f"text {number}", **({} if "to" in more else {"channel": "g"}), **more}
    return Message(*AT, str(number), uid, since + (number if ms is None else ms), **fields)


class Imported(NewCluster):
    """The new cluster with its report."""

    def __init__(self, data, topology, report, storage="storage-1"):
        stores = open_stores(data / storage, topology)
        self.rows = list(stores.rows.scan(b"", END_OF_KEYS))
        self.extents = [one.extent for one in stores.journal.load().values() if one.extent]
        stores.close()
        super().__init__(self.rows, topology.partitions)
        self.report, self.notes = report, dict(report.note_counts)
        self.state = self.at(KEY)
        self.channel = self.state.heads.find(GROUP, "g")

    def ask(self, query):
        key = route_key_of_channel(query.channel_type, query.channel_id)
        return Partition.copy_of(self.at(key)).query(query)

    def history(self, name="g", kind=GROUP):
        return self.ask(MessagesQuery(kind, name, limit=100)).messages

    def sends(self, *where):
        return [decode_send(row.operation) for row in self.history(*where)]

    def ids(self, *where):
        return [send.client_msg_no for send in self.sends(*where)]

    def roots(self):
        return [root_in(send.setting) for send in self.sends()]

    def threads(self, uid):
        return [(one.root, one.unread) for one in self.ask(ThreadsQuery(GROUP, "g", uid)).threads]


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Import records into a new folder. Each write empties the caches."""
    monkeypatch.setattr(target, "WAITING_BYTES_MAX", 1_200)
    monkeypatch.setattr(target, "CACHED_MAX", 0)
    numbers = count()

    def do(*records, text=TEXT, tables="", report=None, data=None, **options):
        topology, report = parse(text + tables, "t.toml"), report or Report()
        data = data or tmp_path / f"new-{next(numbers)}"
        import_history(records, topology, DataFolder(data), Options(**options), report)
        return report if options.get("is_dry") else Imported(data, topology, report)

    return do


@pytest.fixture
def faults(run, tmp_path):
    """Return the faults, which a dry run and an import both find. Neither leaves anything."""

    def do(*records, **more):
        reports, before = [Report(), Report()], set(tmp_path.iterdir())
        for report, is_dry in zip(reports, (True, False), strict=True):
            with pytest.raises(FaultyInput):
                run(*records, report=report, is_dry=is_dry, **more)
        assert set(tmp_path.iterdir()) == before
        assert reports[0].faults == reports[1].faults
        return [str(one) for one in reports[0].faults]

    return do


def test_messages_are_sorted_by_time_and_then_by_input_and_keep_their_milliseconds(run):
    new = run(message(3), message(9, ms=2), message(1), message(2), *MEMBERS)
    assert new.ids() == ["1", "9", "2", "3"]
    assert [ms_of(row.hlc) - THEN for row in new.history()] == [1, 2, 2, 3]
    assert json.loads(new.sends()[0].payload) == {"type": 1, "content": "text 1"}
    message_ids = [row.message_id for row in new.history()]
    assert message_ids == sorted(set(message_ids))
    assert message_ids[-1] < new.state.applied.last_message_id


def test_the_order_of_the_records_changes_no_answer(run):
    records = [*MEMBERS, Group(*AT, "g", "Team"), Read(*AT, "5", "cy", "g")]
    records += [message(one, "bob", thread="1" * (one % 3 == 0)) for one in range(1, 12)]
    records += [Reaction(*AT, "2", "cy", "👍", "g")]
    first = run(*records)
    Random(1).shuffle(records)
    second = run(*records)
    assert first.sends() == second.sends()
    assert [one.extras for one in first.history()] == [one.extras for one in second.history()]
    assert first.report.counts == second.report.counts


def test_an_id_identifies_a_message_and_a_time_does_not(run):
    twins = message(1, ms=5, text="same"), message(2, ms=5, text="same")
    new = run(*twins, *twins, message(1, "bob", ms=1), message(1, channel="other"), *MEMBERS)
    assert [(one.client_msg_no, one.from_uid) for one in new.sends()] == [
        ("1", "ann"),
        ("2", "ann"),
    ]
    assert new.ids("other") == ["1"]
    assert new.notes == {notes.REPEAT: 2, notes.OTHER_VERSION: 1, notes.NO_MEMBERS: 1}


def test_a_deleted_message_leaves_no_content_also_if_another_line_has_it(run):
    new = run(message(1, text="secret"), message(1, deleted=True), message(2, deleted=True))
    assert all(send.flags & DELETED_FLAG for send in new.sends())
    assert not any(b"secret" in body or b"text 2" in body for _, body in new.rows)
    recalled = new.state.changes.recalled_after(new.channel.chan16, 0, only_red=True)
    assert recalled == new.channel.head.red_count == 2
    assert new.report.counts["deleted messages"] == 2


def test_senders_may_share_a_client_msg_no(run):
    own = [message(1, client_msg_no="x"), message(2, "bob", client_msg_no="x")]
    new = run(*MEMBERS, *own, message(3, client_msg_no="x"), message(4, thread="2"))
    assert (new.ids(), new.roots()) == (["x", "x", "4"], [0, 0, 2])
    assert new.notes == {notes.OTHER_VERSION: 1}


def test_a_reply_without_a_root_stays_as_a_plain_message(run):
    old = b'{"type":1,"thread":77}'
    rootless = message(1, thread="0", payload=old), message(2, thread="4"), message(3, thread="3")
    new = run(*MEMBERS, *rootless, message(4), message(5, thread="4"), message(6, thread="5"))
    assert new.roots() == [0, 0, 0, 0, 4, 4]
    assert [json.loads(one.payload).get("thread", 0) for one in new.sends()] == new.roots()
    assert new.notes == {notes.NO_ROOT: 3}


def test_a_reply_follows_its_root_if_both_have_the_same_time(run):
    chain = message(3, ms=0, thread="2"), message(2, ms=0, thread="1"), message(1, ms=0)
    new = run(*chain, message(4, ms=0))
    assert (new.ids(), new.roots()) == (["1", "2", "3", "4"], [0, 1, 1, 0])


def test_replies_that_name_each_other_are_kept(run):
    new = run(message(1, ms=0, thread="2"), message(2, ms=0, thread="1"))
    assert sorted(new.ids()) == ["1", "2"]


def test_a_thread_outlasts_its_deleted_root_and_counts_no_deleted_reply(run):
    replies = message(2, "bob", thread="1"), message(3, "cy", thread="1", deleted=True)
    new = run(*MEMBERS, message(1, deleted=True), *replies)
    thread = new.state.threads.get(new.channel.chan16, 1)
    assert (thread.count, thread.last.uid, ms_of(thread.last.hlc)) == (1, "bob", THEN + 2)


def test_without_a_mark_everything_is_read(run):
    talk = [message(1), message(2, "bob", thread="1", mentions=("cy",)), message(3, "bob")]
    marks = Read(*AT, "1", "ann", "g"), Read(*AT, "", "dan", "g"), Read(*AT, "", "ann", "g")
    new = run(*MEMBERS, Member(*AT, "g", "dan"), *talk, *marks, message(4, to="bob"))
    assert [new.conversation(uid).read for uid in ("ann", "bob", "cy", "dan")] == [1, 3, 3, 0]
    assert (new.threads("ann"), new.threads("cy")) == ([(1, 1)], [(1, 0)])
    direct = person_channel_id("ann", "bob")
    row = new.at(route_key_of_user("bob")).conversations.get("bob", PERSON, direct)
    assert (row.present, row.read, row.deleted) == (True, 1, 0)


def test_no_message_is_in_a_log_where_a_webhook_or_the_notifier_would_find_it(run):
    new = run(*MEMBERS, message(1, mentions=("bob", "stranger")), message(2, mentions_all=True))
    assert mentions_after(new.state, new.channel, "bob", 0) == [2, 1]
    assert mentions_after(new.state, new.channel, "stranger", 0) == [2]
    assert [extent.last - extent.first for extent in new.extents] == [0, 0]
    for state in new.states:
        assert state.applied.notified == state.applied.index
        assert not (state.outbox_rows)
        assert not (state.notice_rows)


def test_users_and_groups_get_their_profiles_and_roles(run):
    profiles = User(*AT, "ann", "Ann", extra=b'{"a":1}'), Group(*AT, "g", "Team", "http://x/a.png")
    admins = Member(*AT, "g", "bob", "admin"), Member(*AT, "ownerless", "bob", "admin")
    new = run(*MEMBERS, *admins, *profiles, Group(*AT, "empty"), message(1, "former"))
    profile = profile_row_of(new.at(route_key_of_user("ann")), "ann").profile
    assert (profile.name, profile.extra) == ("Ann", b'{"a":1}')
    assert new.at(route_key_of_user("former")).users.find("former") is not None
    assert new.ask(MembersQuery(GROUP, "g")).uids == ["ann", "bob", "cy"]
    group = group_of(new.state, new.channel)
    assert (group.profile.name, group.roles) == ("Team", {"ann": "owner", "bob": "admin"})
    assert new.notes == {notes.REPEAT: 1, notes.NO_ROLE: 1, notes.NO_MEMBERS: 1}
    assert new.report.counts == {"users": 4, "groups": 3, "members": 4, "messages": 1}


def test_each_member_of_a_large_group_gets_the_conversation(run, monkeypatch):
    monkeypatch.setattr(target, "WAITING_BYTES_MAX", 200_000)
    uids = [f"user-{number}" for number in range(2_100)]
    new = run(*[Member(*AT, "g", uid) for uid in uids], message(1))
    assert new.channel.head.member_count == len(uids)
    assert all(new.conversation(uid).present and new.conversation(uid).read == 1 for uid in uids)


def test_reactions_and_marks_that_do_not_fit_are_reported(run):
    many = [Reaction(*AT, "1", "bob", f"name-{number}", "g") for number in range(21)]
    lost = Reaction(*AT, "2", "bob", "👍", "g"), Reaction(*AT, "9", "bob", "👍", "g")
    marks = Read(*AT, "9", "bob", "g"), Read(*AT, "1", "stranger", "g")
    new = run(*MEMBERS, message(1), message(2, deleted=True), *many, many[0], *lost, *marks)
    assert len(msgpack.decode(new.history()[0].extras)["reactions"]) == 20
    assert new.conversation("bob").read == 2
    assert new.notes == {
        notes.TOO_MANY_REACTIONS: 1,
        notes.REPEAT: 1,
        notes.NO_MESSAGE: 3,
        notes.NO_MEMBER: 1,
    }


def test_faults_name_their_place_and_their_cause(faults):
    wrong = {
        "--map FILE": message(1, "ann@example.com"),
        "'a#b' is not valid": message(2, channel="a#b"),
        "either `channel`": message(3, channel="g", to="bob"),
        "in the future": message(4, since=THEN * 1_000),
        "not after 1970": message(5, since=-9),
        "not valid Unicode": message(6, text="\ud800"),
        "no id": structs.replace(message(7), id=""),
        "`expire`": message(8, expire=-1),
        "Add [files]": message(9, files=(Attached("/a.png"),)),
        "'boss' is unknown": Member(*AT, "g", "ann", "boss"),
        "no members of its own": Member(*AT, "ann@bob", "cy", channel_type=1),
        "too large": User(*AT, "ann", "n" * 200),
        "no JSON object": Group(*AT, "g", extra=b"[]"),
        "emoji": Reaction(*AT, "1", "ann", "", "g"),
    }
    found = faults(*wrong.values(), message(10, "ann@example.com"))
    for cause, fault in zip(wrong, found, strict=True):
        assert fault.startswith("chat.jsonl, line 7: ")
        assert cause in fault


def test_a_fault_in_the_last_step_leaves_no_cluster(faults):
    (fault,) = faults(*MEMBERS, message(1), message(2, payload=bytes(80_000)))
    assert "The maximum is 65,536" in fault


@pytest.mark.parametrize(
    "text", ["春天。" * 13_000, "\0" * 20_000 + "a word " * 9_000], ids=["CJK", "mixed"]
)
def test_a_long_text_becomes_several_messages(run, text):
    long = message(2, text=text, thread="1", mentions=("bob",))
    new = run(*MEMBERS, message(1), long, Read(*AT, "2", "cy", "g"))
    parts = [json.loads(one.payload) for one in new.sends()[1:]]
    assert "".join(one["content"] for one in parts) == text
    assert new.ids()[:3] == ["1", "2", "2#2"]
    assert new.roots()[1:] == [1] * len(parts)
    assert ["mention" in one for one in parts[:2]] == [True, False]
    assert (new.conversation("cy").read, new.notes) == (1 + len(parts), {notes.SPLIT: 1})


def test_the_latest_edit_gives_the_text(run):
    edits = [message(2, text=f"edit {number}", edited_ms=THEN + number) for number in (8, 9, 7)]
    new = run(*MEMBERS, message(1), *edits, message(2, thread="1"))
    assert json.loads(new.sends()[1].payload) == {"type": 1, "content": "edit 9", "thread": 1}
    assert new.notes == {notes.VERSIONS_LEFT_OUT: 3}


def test_nobody_writes_in_an_archived_group(run):
    new = run(*MEMBERS, Group(*AT, "g", is_archived=True), message(1))
    access = access_of(new.state, "ann", GROUP, "g")
    assert (access.is_member, access.send_reason) == (True, Reason.SEND_BANNED)


def test_the_sums_have_each_record_once(run):
    records = *MEMBERS, MEMBERS[1], User(*AT, "ann", "Ann"), message(1), message(2, thread="9")
    new = run(*records, Reaction(*AT, "9", "bob", "👍", "g"), Read(*AT, "1", "bob", "g"))
    assert new.report.ledger.records == (9, 6, 1, 2)


def test_a_record_that_the_writer_drops_leaves_no_cluster(run, tmp_path, monkeypatch):
    monkeypatch.setattr(MessageWriter, "react", lambda writer, reactions: None)
    with pytest.raises(AssertionError, match="read 2 records, but 1 ended"):
        run(message(1), Reaction(*AT, "1", "bob", "👍", "g"))
    assert not any(tmp_path.iterdir())


def test_a_strict_import_that_stops_leaves_neither_storages_nor_files(run, tmp_path, file_place):
    place = file_place.another()
    record = message(1, thread="0", files=attached(tmp_path, "a", b"content"))
    with pytest.raises(NotAccepted):
        run(record, tables=place.table(), is_strict=True)
    assert ([one.name for one in tmp_path.iterdir()], place.objects()) == (["a"], {})


def test_a_strict_import_calls_no_file_store_before_it_stops(run, tmp_path):
    store, report = tmp_path / "store", Report()
    tables = f'[files]\nfolder = "{store}"\n'
    store.mkdir()
    record = message(1, thread="0", files=attached(tmp_path, "a", b"content"))
    with pytest.raises(NotAccepted):
        run(record, tables=tables, is_strict=True, report=report)
    assert (list(store.iterdir()), report.note_counts[notes.NO_ROOT]) == ([], 1)
    new = run(record, tables=tables, is_strict=True, accepted=frozenset([notes.NO_ROOT]))
    assert (new.report.ledger.records, new.report.counts["files"]) == ((1, 0, 1, 0), 1)
    assert [one.read_bytes() for one in store.rglob("*") if one.is_file()] == [b"content"]


def test_files_that_list_different_members_of_a_group_get_a_note(run):
    newer = [structs.replace(one, source="newer.jsonl") for one in MEMBERS]
    assert run(*MEMBERS, *newer[::-1]).notes == {notes.REPEAT: 3}
    assert run(*MEMBERS, *newer[:2]).notes == {notes.REPEAT: 2, notes.JOINED_LISTS: 1}


def test_an_edited_message_keeps_the_time_of_its_edit(run):
    plain, edited = run(message(1), message(2, edited_ms=THEN + 60_000)).history()
    assert not plain.extras
    assert msgpack.decode(edited.extras)["updated_at_ms"] == THEN + 60_000


def test_an_imported_edit_leaves_a_message_open_for_later_reactions(run, tmp_path):
    edited, old = message(1, edited_ms=THEN + 60_000), OldCluster()
    old.states = NewCluster(run(edited, text=TEXT_OF_OLD).rows, len(ALL)).states
    new = run(edited, Reaction(*AT, "1", "bob", "👍", "g"), onto=onto(old, tmp_path))
    assert (new.report.counts["reactions"], new.notes) == (1, {})


def test_replies_need_threads(tmp_path):
    topology, report = parse(TEXT.replace("true", "false"), "t.toml"), Report()
    records = [message(one, thread="1") for one in (2, 3)]
    with pytest.raises(FaultyInput):
        import_history(records, topology, DataFolder(tmp_path / "new"), Options(), report)
    assert ["threads = true" in one.text for one in report.faults] == [True]


def test_a_retention_that_would_remove_messages_needs_consent(run, faults):
    records, tables = (message(1), message(2), message(3, to="bob")), "[retention]\ngroup = 30\n"
    (fault,) = faults(*records, tables=tables)
    assert "30 days" in fault
    assert "--accept-retention" in fault
    assert run(*records, tables=tables, accepts_retention=True).notes[notes.RETENTION] == 2


def test_a_dry_run_counts_as_the_import_does(run, tmp_path):
    records = *MEMBERS, message(1), message(2, thread="1"), Reaction(*AT, "2", "bob", "👍", "g")
    dry = run(*records, is_dry=True)
    assert not any(tmp_path.iterdir())
    assert dry.disk_bytes
    assert dry.counts == run(*records).report.counts


def test_an_import_never_writes_into_a_used_folder(run, tmp_path):
    run(message(1), data=tmp_path / "new")
    with pytest.raises(UsageError, match="not empty"):
        run(message(2), data=tmp_path / "new")


def test_each_storage_of_several_hosts_gets_the_partitions_that_it_serves(tmp_path):
    text = topology_text(storages=4, replicas=3, extra="partitions = 8")
    hosts = {f"host{one}": [f"storage-{one}"] for one in range(1, 5)}
    hosts["host1"] += ["gateway-1", "router-1"]
    topology = read(on_hosts(text, **hosts), "t.toml", key_needed=False)
    records = [message(1, channel=f"g{one}") for one in range(20)]
    import_history(records, topology, DataFolder(tmp_path / "new"), Options(), Report())
    for storage in topology.storages:
        new = Imported(tmp_path / "new", topology, Report(), storage.name)
        for name in (one.channel for one in records):
            partition = new.at(route_key_of_channel(GROUP, name)).partition
            assert len(new.ids(name)) == (storage.name in ring_of(topology).voters_of(partition))


@pytest.mark.parametrize("per_channel", [1, 10_000])
def test_memory_does_not_grow_with_the_input(tmp_path, monkeypatch, per_channel):
    monkeypatch.setattr(target, "WAITING_BYTES_MAX", 100_000)
    monkeypatch.setattr(target, "CACHED_MAX", 16)
    monkeypatch.setattr(sorter, "_BATCH_BYTES", 10_000)
    monkeypatch.setattr(checks, "NAMES_CACHED_MAX", 16)

    def peak(size):
        records = (message(one, channel=f"g{one // per_channel}") for one in range(1, size))
        data = DataFolder(tmp_path / str(size))
        tracemalloc.start()
        try:
            import_history(records, parse(TEXT, "t.toml"), data, Options(), Report())
            return tracemalloc.get_traced_memory()[1]
        finally:
            tracemalloc.stop()

    with_full_caches = peak(1_200)
    assert peak(2_400) < with_full_caches + 60_000


# ---- files ---------------------------------------------------------------------------------------


def attached(folder, name, content, /, **more):
    (folder / name).write_bytes(content)
    return (Attached(str(folder / name), **more),)


def files_of(new, sequence):
    return new.state.files.listed(BY_MESSAGE, (new.channel.chan16, sequence))


def test_files_get_all_that_an_upload_gets(run, tmp_path, file_place):
    place = file_place.another()
    picture = message(1, files=attached(tmp_path, "a", portrait(), name="../me.png"))
    document = message(2, text="", files=attached(tmp_path, "b.pdf", b"%PDF"))
    gone = message(3, deleted=True, files=attached(tmp_path, "c", b"gone"))
    run(picture, document, gone, tables=place.table(), is_dry=True)
    assert not place.objects()
    new = run(picture, document, gone, tables=place.table())
    (first,), (second,) = files_of(new, 1), files_of(new, 2)
    assert (first.info.media_type, second.info.media_type) == ("image/png", "application/pdf")
    assert not first.ends
    assert first.attachment.uid == "ann"
    url, size = f"/me/files/{first.file_id}", len(portrait())
    assert [json.loads(one.payload) for one in new.sends()[:2]] == [
        {"type": 2, "url": url, "name": "me.png", "size": size, "width": 256, "height": 256}
        | {"content": "text 1"},
        {"type": 8, "url": f"/me/files/{second.file_id}", "name": "b.pdf", "size": 4},
    ]
    sizes = sorted(map(len, place.objects().values()))
    assert sizes == sorted([4, size, first.info.thumbnail_size])
    with pytest.raises(UsageError, match="has files already"):
        run(document, tables=place.table())
    assert len(place.objects()) == 3


def test_an_exported_file_keeps_its_id_unless_its_channel_has_a_new_name(run, tmp_path):
    first = run(message(1, files=attached(tmp_path, "a", b"a")), tables="[files]")
    old_id, payload = files_of(first, 1)[0].file_id, first.sends()[0].payload
    again = message(1, payload=payload, files=attached(tmp_path, "a", b"a", file_id=old_id))
    new = run(again, structs.replace(again, channel="other"), tables="[files]")
    assert new.sends()[0].payload == payload
    new_id = json.loads(new.sends("other")[0].payload)["url"].rpartition("/")[2]
    assert new_id != old_id
    assert new.at(route_key_of_channel(GROUP, "other")).files.get(new_id).sequence == 1


def test_files_obey_the_topology(run, faults, tmp_path):
    tables = "[files]\nremove_location = true\nfile_bytes_max = 50_000\n"
    large, missing = attached(tmp_path, "large", bytes(50_001)), (Attached(f"{tmp_path}/no"),)
    found = faults(message(1, files=large), message(2, files=missing), tables=tables)
    assert "file_bytes_max" in found[0]
    assert "cannot be read" in found[1]
    (fault,) = faults(message(1, files=attached(tmp_path, "cut", jpeg()[:40])), tables=tables)
    assert "may keep its location" in fault
    run(message(1, files=attached(tmp_path, "a", jpeg())), tables=tables, data=tmp_path / "new")
    assert jpeg() not in [one.read_bytes() for one in tmp_path.glob("new/files/*/*/*")] != []


def interrupt_at_channels(text):
    if text == "Writing channels":
        raise KeyboardInterrupt


def test_an_interrupted_import_leaves_neither_storages_nor_files(run, tmp_path, file_place):
    place, record = file_place.another(), message(1, files=attached(tmp_path, "a", portrait()))
    with pytest.raises(KeyboardInterrupt):
        run(record, tables=place.table(), report=Report(interrupt_at_channels))
    assert [one.name for one in tmp_path.iterdir()] == ["a"]
    assert not place.objects()


def test_an_import_runs_again_after_a_kill(run, tmp_path, file_place):
    place, data = file_place.another(), tmp_path / "new"
    (tmp_path / "a.jsonl").write_text(json.dumps(LINE_WITH_FILE))
    (tmp_path / "t.toml").write_text(TEXT + place.table())
    files = attached(tmp_path, "a", b"content")
    words = ["import", tmp_path / "a.jsonl", "--topology", tmp_path / "t.toml", "--data", data]
    assert subprocess.run([sys.executable, "-c", KILLED, *words], check=False).returncode == -9
    assert {one.name for one in data.iterdir()} - {"files"} == {".restoring"}  # S3 has spools.
    new = run(message(1, files=files), tables=place.table(), data=data)
    assert place.objects() == {files_of(new, 1)[0].file_id: b"content"}
    assert notes.UNKNOWN_FILES not in new.notes


# ---- onto a backup -------------------------------------------------------------------------------


def old_cluster():
    """Return a cluster in which bob has not read ann's messages a and b, and cy has."""
    old = OldCluster()
    for number in ALL:
        old.apply(number, RaiseVersion(CURRENT.log_version))
    old.add("ann", "bob", "cy")
    old.send("ann", "a", flags=RED_DOT)
    old.send("ann", "b", flags=RED_DOT)
    old.deliver()
    old.read("cy", 2)
    return old


def onto(old, folder, where=ROWS):
    old.deliver()
    write_backup(folder / "backups", old.save(folder / "backups", *ALL, where=where))
    return Onto(backup_set([folder / "backups"]))


def known(name, **more):
    return structs.replace(message(0, payload=b"content " + name.encode(), **more), id=name)


def test_onto_keeps_a_chat_marked_as_unread(run, tmp_path):
    old = old_cluster()
    old.do(route_key_of_user("cy"), MoveCursor("cy", GROUP, "g", marked_count=1))
    row = run(*MEMBERS[1:], message(1, since=LATER), onto=onto(old, tmp_path)).conversation("cy")
    assert (row.read, row.marked_at, row.marked_count) == (3, 3, 1)


@pytest.mark.parametrize("where", [ROWS, SEGMENTS])
def test_onto_adds_the_rest_and_keeps_what_was_unread(run, tmp_path, where):
    old = old_cluster()
    rest = message(1, since=LATER), message(2, "bob", since=LATER, thread="b")
    records = *MEMBERS[1:], Member(*AT, "g", "dan"), known("a"), *rest
    new = run(*records, Reaction(*AT, "b", "cy", "👍", "g"), onto=onto(old, tmp_path, where))
    assert (new.ids(), new.roots()) == (["a", "b", "1", "2"], [0, 0, 0, 2])
    assert msgpack.decode(new.history()[1].extras)["reactions"][0]["count"] == 1
    assert [new.conversation(uid).read for uid in ("ann", "bob", "cy", "dan")] == [4, 0, 4, 4]
    assert (new.report.known["messages"], new.report.known["members"]) == (1, 2)
    assert new.notes == {notes.NEW_READERS: 1, notes.STAYERS: 1}
    going_on = Partition.copy_of(new.state)
    going_on.hlc = new.state.applied.hlc
    sent = going_on.apply(SendMessage(GROUP, "g", "dan", "next", b""))
    message_ids = [*(row.message_id for row in new.history()), sent.message_id]
    assert message_ids == sorted(set(message_ids))
    assert new.channel.head.member_version < new.state.applied.index


def test_onto_brings_back_nothing_that_the_cluster_has_removed(run, tmp_path):
    old = old_cluster()
    old.remove("bob")
    state = old.states[[one.heads.find(GROUP, "g").exists for one in old.states].index(True)]
    first = state.messages.id_of(state.heads.find(GROUP, "g"), 1)
    old.do(KEY, RecallMessage(GROUP, "g", first, "ann", actor=Actor.BACKEND))
    old.do(route_key_of_channel(GROUP, "closed"), UpsertChannel(GROUP, "closed", disband=True))
    for number in ALL:
        old.apply(number, BeginErasure("eve", 1))
    old.do(route_key_of_user("eve"), EndErasure("eve", 1, (1,) * len(ALL), (old.clock,) * len(ALL)))
    of_eve = [
        User(*AT, "eve", "Eve"),
        Member(*AT, "g", "eve"),
        message(1, "eve", since=LATER),
        message(2, to="eve", since=LATER),
        Reaction(*AT, "b", "eve", "👍", "g"),
    ]
    others = known("a"), MEMBERS[1], message(3, channel="closed", since=LATER)
    new = run(*of_eve, *others, onto=onto(old, tmp_path))
    assert [bool(send.flags & DELETED_FLAG) for send in new.sends()] == [True, False]
    assert new.ask(MembersQuery(GROUP, "g")).uids == ["ann", "cy"]
    assert not any(b"Eve" in body or b"text" in body for _, body in new.rows)
    assert new.notes == {notes.ERASED: 5, notes.REMOVED: 1, notes.DISBANDED: 1, notes.STAYERS: 2}


def test_onto_brings_back_no_removed_reaction(run, tmp_path):
    old = old_cluster()
    state = old.states[[one.heads.find(GROUP, "g").exists for one in old.states].index(True)]
    first = state.messages.id_of(state.heads.find(GROUP, "g"), 1)
    for uid, on in (("bob", True), ("cy", True), ("cy", False)):
        old.do(KEY, React(GROUP, "g", first, uid, emoji="👍", on=on))
    reactions = [Reaction(*AT, name, uid, "👍", "g") for name in "ab" for uid in ("cy", "bob")]
    new = run(*reactions, onto=onto(old, tmp_path))
    assert [msgpack.decode(row.extras)["reactions"][0]["count"] for row in new.history()] == [1, 2]
    assert (new.report.known["reactions"], new.notes) == (1, {notes.MAYBE_REMOVED: 1})


@pytest.mark.parametrize(("names", "kept"), [((), "Team"), (("Team", ""), "")])
def test_onto_names_a_group_unless_its_name_was_removed(run, tmp_path, names, kept):
    old = old_cluster()
    for name in names:
        old.do(KEY, ChangeGroup(GROUP, "g", "", "update", patch=ProfilePatch(name)))
    new = run(Group(*AT, "g", "Team"), onto=onto(old, tmp_path))
    assert group_of(new.state, new.channel).profile.name == kept
    assert new.notes == ({} if kept else {notes.CHANGED_SINCE: 1})


def test_onto_reports_what_it_cannot_add(run, tmp_path):
    old = old_cluster()
    old.do(KEY, Expire(((PERSON, (THEN + 100) << 16),)))
    changed = known("a", deleted=True), structs.replace(known("b"), payload=b"edited")
    records = message(1), message(2, to="bob"), *changed, Member(*AT, "g", "bob", "owner")
    new = run(*records, onto=onto(old, tmp_path))
    assert new.ids() == ["a", "b"]
    assert new.notes == {
        notes.TOO_EARLY: 1,
        notes.EXPIRED: 1,
        notes.CHANGED_SINCE: 3,
        notes.STAYERS: 2,
    }
    assert (
        str(new.report.notes[notes.TOO_EARLY][0]) == "chat.jsonl, line 7: The message '1' in 'g'."
    )


@pytest.mark.parametrize(
    ("defaults", "has_all", "has_new_data", "applies", "stays"),
    [
        ("0.8", 1, 1, 0, False),
        ("0.8", 1, 0, 0, True),
        ("0.8", 0, 1, 0, True),
        ("0.8", 0, 0, 1, False),
        ("0.7", 1, 1, 0, True),
        ("0.7", 1, 1, 1, False),
    ],
)
def test_onto_removes_who_has_left_or_names_them(
    run, tmp_path, defaults, has_all, has_new_data, applies, stays
):
    records = [Group(*AT, "g", has_all_members=bool(has_all)), Member(*AT, "g", "ann"), MEMBERS[1]]
    new_messages = [message(1, since=LATER)] * has_new_data
    text, backup = f'defaults = "{defaults}"\n{TEXT}', onto(old_cluster(), tmp_path)
    new = run(*records, *new_messages, text=text, onto=backup, applies_changes=applies)
    (note,) = new.report.notes[notes.STAYERS if stays else notes.LEAVERS]
    assert "'cy'" in note.text
    assert new.ask(MembersQuery(GROUP, "g")).uids == ["ann", "bob", "cy"][: 2 + stays]
    assert new.conversation("cy").present == stays
    if not stays:
        assert new.state.membership("cy", GROUP, "g").last_sequence == 2


def test_without_the_defaults_a_member_who_has_left_stops_a_strict_import(run, tmp_path):
    records = Group(*AT, "g", has_all_members=True), Member(*AT, "g", "ann"), MEMBERS[1]
    report, backup = Report(), onto(old_cluster(), tmp_path)
    with pytest.raises(NotAccepted):
        run(*records, message(1, since=LATER), report=report, onto=backup, is_strict=True)
    assert report.unaccepted(()) == [notes.STAYERS]


def test_onto_keeps_a_member_whom_the_cluster_has_added(run, tmp_path):
    old = old_cluster()
    old.add("dan")
    records = Group(*AT, "g", has_all_members=True), Member(*AT, "g", "ann"), MEMBERS[1]
    new = run(*records, message(1, since=LATER), text=TEXT_OF_0_8, onto=onto(old, tmp_path))
    assert new.ask(MembersQuery(GROUP, "g")).uids == ["ann", "bob", "dan"]
    assert new.notes == {notes.LEAVERS: 1, notes.STAYERS: 1}


@pytest.mark.parametrize(("caption", "applies"), [("old", True), ("new", False), ("new", True)])
def test_onto_compares_the_caption_of_a_file(run, tmp_path, caption, applies):
    old, stored = old_cluster(), {"type": 8, "url": "/me/files/a", "content": "old"}
    old.do(KEY, SendMessage(GROUP, "g", "ann", "1", json.dumps(stored).encode()))
    record = message(1, text=caption, files=attached(tmp_path, "a", b"content"))
    new = run(record, onto=onto(old, tmp_path), applies_changes=applies, tables="[files]\n")
    assert json.loads(new.sends()[-1].payload) == stored | {
        "content": caption if applies else "old"
    }
    reason = notes.APPLIED if applies else notes.CHANGED_SINCE
    assert new.notes == ({} if caption == "old" else {reason: 1})


def test_onto_applies_edits_and_deletions_with_consent(run, tmp_path):
    old = old_cluster()
    first = old.states[[one.heads.find(GROUP, "g").exists for one in old.states].index(True)]
    first_id = first.messages.id_of(first.heads.find(GROUP, "g"), 2)
    old.do(KEY, EditMessage(GROUP, "g", first_id, "ann", payload=b"in the cluster"))
    old.send("ann", "c")
    edited = structs.replace(known("c"), payload=b"edited")
    records = known("a", deleted=True), known("b"), edited, Group(*AT, "g", is_archived=True)
    new = run(*records, onto=onto(old, tmp_path), applies_changes=True)
    assert [one.payload for one in new.sends()] == [b"{}", b"in the cluster", b"edited"]
    assert (new.notes, new.channel.head.send_ban) == ({notes.APPLIED: 3}, True)


@pytest.mark.parametrize(("parts", "sums"), [(1, (2, 1, 0, 1)), (2, (2, 1, 1, 0))])
def test_an_edit_that_the_cluster_refuses_is_not_summed_as_imported(
    run, tmp_path, monkeypatch, parts, sums
):
    old, edited = old_cluster(), message(1, text="new " * 10_000 * parts)
    for number in range(parts):
        name = part_of(edited, number + 1).client_msg_no if number else "1"
        old.do(KEY, SendMessage(GROUP, "g", "ann", name, b"o" * 60_000))
    state = old.states[[one.heads.find(GROUP, "g").exists for one in old.states].index(True)]
    first_part = state.messages.id_of(state.heads.find(GROUP, "g"), 3)
    old.do(KEY, EditMessage(GROUP, "g", first_part, "ann", payload=b"in the cluster"))
    monkeypatch.setattr("zmqim.chat.rules.changes.EDITS_MAX", 1)
    report = Report()
    report.open_file(AT[0])
    records = edited, known("a", deleted=True)
    new = run(*records, report=report, onto=onto(old, tmp_path), applies_changes=True)
    assert new.sends()[2].payload == b"in the cluster"
    assert new.notes == {notes.CHANGED_SINCE: 1, notes.APPLIED: 1}
    assert (report.ledger.records, report.ledger.files) == (sums, (1, 0, 1, 0))


def test_onto_gives_a_webhook_only_the_messages_that_it_lacked(run, tmp_path):
    old = old_cluster()
    for number in ALL:
        old.apply(number, Follow("hook"))
    old.send("ann", "unconfirmed")
    new = run(message(1, since=LATER), message(2, since=LATER), onto=onto(old, tmp_path))
    assert sorted(extent.last - extent.first for extent in new.extents) == [0, 1]
    assert new.state.consumers.positions == {"hook": new.state.applied.index - 2}


def test_an_imported_member_has_not_joined_after_the_imported_messages(run):
    live = ChannelType.LIVE
    new = run(Member(*AT, "g", "ann", channel_type=live), message(1, channel_type=live))
    state = new.at(route_key_of_channel(live, "g"))
    assert state.membership("ann", live, "g").present
    assert state.joined_hlc("ann", live, "g") == 0
