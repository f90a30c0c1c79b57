"""A backup becomes the data of a new cluster with other storages and partitions."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from helpers.disks.old_cluster import (
    BOTH,
    DELTA,
    GROUP,
    OLD_PARTITIONS,
    PEOPLE,
    PERSON,
    ROWS,
    SEGMENTS,
    OldCluster,
    new_topology,
    restored,
    write_backup,
    write_segment,
)
from helpers.disks.permissions import forbidden
from helpers.disks.store_damage import flip_byte
from msgspec.structs import replace

from zmqim.base.disk.files import create_folder
from zmqim.chat.channels import person_channel_id, route_key_of_channel, route_key_of_user
from zmqim.chat.codes import EventType, Reason
from zmqim.chat.features.messages.body import marker_of
from zmqim.chat.features.owners.model import BeginErasure, EndErasure, ForgetUser
from zmqim.chat.operations import (
    AddMembers,
    AppendEvent,
    DeleteMessages,
    EraseUser,
    Expire,
    SendMessage,
    SetToken,
)
from zmqim.cli import main
from zmqim.errors import (
    EXIT_DATA_DAMAGED,
    EXIT_USAGE,
    AlreadyRunning,
    DamagedData,
    DiskError,
    UsageError,
)
from zmqim.ids import ERA_MS, stamp_in_era
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.folder import (
    backup_set,
    write_manifest,
)
from zmqim.ops.backup.restoring import restore as restore_module
from zmqim.ops.backup.restoring.gaps import Lost
from zmqim.ops.backup.restoring.new_storages import NewStorages
from zmqim.ops.backup.restoring.restore import restore, write_storages
from zmqim.ops.backup.secrets import restorer
from zmqim.ops.backup.secrets.restorer import SecretRestorer
from zmqim.ops.backup.secrets.saved import values_for
from zmqim.ops.backup.verify import check_backup
from zmqim.storage.disk.interface import END_OF_KEYS
from zmqim.topology.ring.partitions import partition_of


@pytest.mark.parametrize("where", [ROWS, SEGMENTS, BOTH])
def test_every_row_finds_its_new_partition(where: str, tmp_path: Path) -> None:
    old = OldCluster()
    for number in range(10):
        old.add(*PEOPLE, group=f"g{number}")
        for text in range(5):
            old.send(PEOPLE[text], f"{number} {text}", f"g{number}", flags=1 + 2 * (text % 2))
    for uid in PEOPLE:
        old.do(route_key_of_user(uid), SetToken(uid, 0, 1, b"salt", uid.encode()))
    old.deny(PEOPLE[0], PEOPLE[1])
    old.deliver()
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS), where=where))
    checked = check_backup(backup_set([tmp_path]), lambda size: None)
    assert (checked.messages, checked.damages) == (50, [])
    new = restored(tmp_path, 4, 3)
    for number in range(10):
        name = f"g{number}"
        key = route_key_of_channel(GROUP, name)
        states = (old.states[partition_of(key, OLD_PARTITIONS)], new.at(key))
        for command in (False, True):
            channels = [state.heads.find(GROUP, name, command) for state in states]
            runs = [
                state.messages.run(
                    channel, 1, channel.head.last_sequence, down=True, bytes_max=9999
                )
                for state, channel in zip(states, channels, strict=True)
            ]
            assert runs[0] == runs[1]
            first = states[1].messages.first_key(channels[1], PEOPLE[int(command)], f"{number} 0")
            assert states[1].messages.first_sequence(first) == (None if command else 1)
        assert states[1].sets.everyone(b"U", channels[1]) == []
        assert len(states[1].sets.everyone(b"U", states[1].heads.find(GROUP, name))) == len(PEOPLE)
    for uid in PEOPLE:
        assert new.at(route_key_of_user(uid)).users.row(uid, 0).token_hash == uid.encode()
    assert new.may_send(PEOPLE[1], PEOPLE[0]) is Reason.IN_BLACKLIST
    assert new.may_send(PEOPLE[0], PEOPLE[1]) is Reason.SUCCESS


@pytest.mark.parametrize("where", [ROWS, SEGMENTS])
def test_deleted_messages_and_erased_people_do_not_come_back(where: str, tmp_path: Path) -> None:
    old = OldCluster()
    old.add("ann", "bob", "cid")
    for number in range(6):
        old.send(("ann", "bob")[number % 2], f"secret-{number}")
    old.deliver()
    stream = AppendEvent(GROUP, "g", "ann", "secret-2", 0, "e", EventType.DELTA, "main", DELTA)
    old.do(route_key_of_channel(GROUP, "g"), stream)
    old.settled = [state.applied.index for state in old.states]
    old.do(route_key_of_channel(GROUP, "g"), DeleteMessages(GROUP, "g", [3]))
    for number in range(OLD_PARTITIONS):
        old.apply(number, EraseUser("bob"))
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS), where=where))
    new = restored(tmp_path)
    state = new.at(route_key_of_channel(GROUP, "g"))
    messages = state.messages.run(state.heads.find(GROUP, "g"), 1, 6, down=False, bytes_max=9999)
    assert [one.sequence for one in messages if b"content" in one.operation] == [1, 5]
    rows = b" ".join(body for _, body in state.view.scan(b"", END_OF_KEYS))
    assert rows.count(b"content") == 2
    assert DELTA not in rows
    assert [new.conversation(uid).present for uid in ("ann", "bob", "cid")] == [True, False, True]


def test_the_stream_of_a_deleted_message_that_was_sealed_does_not_come_back(tmp_path: Path) -> None:
    """Sealing writes the marker at once, and the storage deletes the stream an hour later."""
    old, route_key = OldCluster(), route_key_of_channel(GROUP, "g")
    old.add("ann")
    old.send("ann", "1")
    old.do(route_key, AppendEvent(GROUP, "g", "ann", "1", 0, "e", EventType.DELTA, "main", DELTA))
    old.do(route_key, DeleteMessages(GROUP, "g", [1]))
    state = old.states[partition_of(route_key, OLD_PARTITIONS)]
    ((key, body),) = state.view.scan(*state.keys.all_messages(b""))
    state.view.put(key, marker_of(body))
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS), where=SEGMENTS))
    rows = restored(tmp_path).at(route_key).view.scan(b"", END_OF_KEYS)
    assert [key for key, body in rows if DELTA in body] == []


@pytest.mark.parametrize("is_uid_reused", [False, True])
def test_recent_conversations_of_an_erased_person_do_not_come_back(
    is_uid_reused: bool, tmp_path: Path
) -> None:
    """The restore makes recent conversations anew, because their reports may be lost."""
    old = OldCluster()
    old.add("ann", "bob")
    old.send("ann", "hello")
    pair = person_channel_id("ann", "bob")
    old.do(route_key_of_channel(PERSON, pair), SendMessage(PERSON, pair, "bob", "1", b"content"))
    old.deliver()
    for number in range(OLD_PARTITIONS):
        old.apply(number, EraseUser("bob"))
    if is_uid_reused:
        old.do(route_key_of_user("bob"), SetToken("bob", 0, 1, b"salt", b"hash"))
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS)))
    new = restored(tmp_path)
    for uid, is_present in (("ann", True), ("bob", False)):
        conversations = new.at(route_key_of_user(uid)).conversations
        assert conversations.get(uid, PERSON, pair).present == is_present
        assert conversations.get(uid, GROUP, "g").present == is_present


def test_the_new_user_of_an_erased_uid_joins_and_leaves_with_the_restore(tmp_path: Path) -> None:
    """The backup has the report of the join in an outbox, and lacks the report of the removal."""
    old, route_key = OldCluster(), route_key_of_user("bob")
    old.do(route_key, EraseUser("bob"))
    old.do(route_key, SetToken("bob", 0, 1, b"salt", b"hash"))
    old.add("bob")
    old.deliver()
    home = partition_of(route_key, OLD_PARTITIONS)
    saved = old.save(tmp_path, home)
    old.remove("bob")
    old.deliver()
    old.add("bob", group="h")
    others = [number for number in range(OLD_PARTITIONS) if number != home]
    write_backup(tmp_path, saved + old.save(tmp_path, *others))
    conversations = restored(tmp_path).at(route_key).conversations
    assert [conversations.get("bob", GROUP, name).present for name in "gh"] == [False, True]


def test_a_reused_uid_gets_only_its_own_conversations_whose_reports_are_lost(
    tmp_path: Path,
) -> None:
    """The user's partition is saved right after the erasure, and the other partitions later."""
    old, route_key = OldCluster(), route_key_of_user("bob")
    pairs = [(PERSON, person_channel_id(peer, "bob")) for peer in ("ann", "cid")]
    channels = [*pairs, (GROUP, "g"), (GROUP, "h")]
    home = partition_of(route_key, OLD_PARTITIONS)
    for kind, name in channels:
        old.do(route_key_of_channel(kind, name), AddMembers(kind, name, ["bob"]))
        old.do(route_key_of_channel(kind, name), SendMessage(kind, name, "bob", "1", b"old"))
    old.deliver()
    for number in range(OLD_PARTITIONS):
        old.apply(number, BeginErasure("bob", 1))
    begun_at = tuple(state.applied.index for state in old.states)
    for channel in channels:
        old.do(route_key_of_channel(*channel), ForgetUser(*channel, "bob", max(begun_at)))
    old.do(route_key, EndErasure("bob", 1, begun_at, ()))
    saved = old.save(tmp_path, home)
    old.add("bob")
    old.do(route_key_of_channel(*pairs[0]), SendMessage(*pairs[0], "ann", "2", b"new"))
    old.deliver()
    others = [number for number in range(OLD_PARTITIONS) if number != home]
    write_backup(tmp_path, saved + old.save(tmp_path, *others))
    conversations = restored(tmp_path, partitions=4).at(route_key).conversations
    assert [conversations.get("bob", *one).present for one in channels] == [True, False] * 2


def test_a_restore_knows_which_owner_has_used_a_client_msg_no(tmp_path: Path) -> None:
    old, route_key = OldCluster(), route_key_of_channel(GROUP, "g")
    sends = [SendMessage(GROUP, "g", "bob", one, b"hi", backend=True, owner=1) for one in "12"]
    for send in sends:
        old.do(route_key, send)
    for number in range(OLD_PARTITIONS):
        old.apply(number, BeginErasure("bob", 1))
    stamps = tuple(state.applied.hlc for state in old.states)
    old.do(route_key_of_user("bob"), EndErasure("bob", 1, (), stamps))
    old.do(route_key, sends[0])
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS)))
    state = restored(tmp_path, partitions=4).at(route_key)
    answer = old.states[partition_of(route_key, OLD_PARTITIONS)].result_before(sends[0])
    assert answer is not None
    assert [state.result_before(send) for send in sends] == [answer, None]


def cluster_without_first_message() -> OldCluster:
    """Return a cluster where retention has removed the first one of two messages from the disk."""
    old = OldCluster()
    pair = person_channel_id("ann", "bob")
    route_key = route_key_of_channel(PERSON, pair)
    old.do(route_key, SendMessage(PERSON, pair, "ann", "1", b"first"))
    old.do(route_key, Expire(((PERSON, old.clock),)))
    old.do(route_key, SendMessage(PERSON, pair, "ann", "2", b"second"))
    old.deliver()
    state = old.states[partition_of(route_key, OLD_PARTITIONS)]
    state.view.delete(state.keys.messages(state.heads.find(PERSON, pair).chan16, 1, 1)[0])
    return old


@pytest.mark.parametrize("where", [ROWS, SEGMENTS])
def test_verify_and_restore_count_no_expired_message(where: str, tmp_path: Path, capsys) -> None:
    old = OldCluster()
    for number in range(8):
        old.add("ann", group=f"g{number}")
        old.send("ann", "old", f"g{number}")
    old.do(route_key_of_channel(GROUP, "g0"), Expire(((GROUP, old.clock),)))
    old.send("ann", "new", "g0")
    old.deliver()
    write_backup(tmp_path / "b", old.save(tmp_path / "b", *range(OLD_PARTITIONS), where=where))
    new_topology(tmp_path, 2, 1)
    for verb, *more in (
        ["verify"],
        ["restore", f"{tmp_path}/topology.toml", f"--data={tmp_path}/d"],
    ):
        assert main(["backup", verb, f"{tmp_path}/b", *more, "--json"]) == 0
        assert json.loads(capsys.readouterr().out)["messages"] == 1


@pytest.mark.parametrize("where", [ROWS, SEGMENTS])
def test_a_backup_without_expired_messages_is_restored(where: str, tmp_path: Path) -> None:
    old = cluster_without_first_message()
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS), where=where))
    checked = check_backup(backup_set([tmp_path]), lambda size: None)
    assert (checked.messages, checked.damages) == (1, [])
    new = restored(tmp_path)
    pair = person_channel_id("ann", "bob")
    state = new.at(route_key_of_channel(PERSON, pair))
    channel = state.heads.find(PERSON, pair)
    assert (state.messages.first_kept(channel), channel.head.last_sequence) == (2, 2)
    assert new.at(route_key_of_user("bob")).conversations.get("bob", PERSON, pair).present


@pytest.mark.parametrize("where", [ROWS, SEGMENTS, BOTH])
def test_a_restore_does_not_count_expired_messages(where: str, tmp_path: Path) -> None:
    """One expired message has left the disk, and another expired message is still in the backup."""
    old = cluster_without_first_message()
    old.add("ann")
    old.send("ann", "expired")
    old.do(route_key_of_channel(GROUP, "g"), Expire(((GROUP, old.clock),)))
    old.send("ann", "kept")
    old.send("ann", "command", flags=4)
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS), where=where))
    topology, data = new_topology(tmp_path, 2, 1), DataFolder(tmp_path / "new")
    assert restore(backup_set([tmp_path]), topology, data, lambda size: None) == (3, 2)


def test_a_client_msg_no_of_an_expired_message_finds_its_new_message(tmp_path: Path) -> None:
    """The expired message is in a segment, which a restore reads after the rows."""
    old, route_key = OldCluster(), route_key_of_channel(GROUP, "g")
    home = partition_of(route_key, OLD_PARTITIONS)
    state = old.states[home]
    old.add("ann")
    old.send("ann", "again")
    segment = write_segment(tmp_path, state)
    old.do(route_key, Expire(((GROUP, old.clock),)))
    old.send("ann", "again")
    saved = old.save(tmp_path, *range(OLD_PARTITIONS))
    saved[home] = replace(saved[home], segments=[segment])
    write_backup(tmp_path, saved)
    state = restored(tmp_path).at(route_key)
    key = state.messages.first_key(state.heads.find(GROUP, "g"), "ann", "again")
    assert state.messages.first_sequence(key) == 2


@pytest.mark.plain_source
def test_few_rows_cause_no_checks_of_many_partitions(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def flush(new: NewStorages, **options: int) -> None:
        flushes.append(new)
        real_flush(new, **options)

    flushes: list[NewStorages] = []
    real_flush = NewStorages.flush
    monkeypatch.setattr(NewStorages, "flush", flush)
    old = cluster_without_first_message()
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS)))
    sources, topology = backup_set([tmp_path]).sources, new_topology(tmp_path, 64, 1)
    assert write_storages(sources, topology, tmp_path / "new", lambda size: None).messages
    assert len(flushes) == 1


def test_a_recovery_counts_damaged_messages_as_lost_but_not_expired_ones(tmp_path: Path) -> None:
    old = cluster_without_first_message()
    pair = person_channel_id("ann", "bob")
    route_key = route_key_of_channel(PERSON, pair)
    for number in ("3", "4"):
        old.do(route_key, SendMessage(PERSON, pair, "ann", number, b"later"))
    state = old.states[partition_of(route_key, OLD_PARTITIONS)]
    state.view.delete(state.keys.messages(state.heads.find(PERSON, pair).chan16, 3, 3)[0])
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS)))
    lost: list[Lost] = []
    sources = backup_set([tmp_path]).sources
    topology = new_topology(tmp_path, 2, 1)
    write_storages(sources, topology, tmp_path / "new", lambda size: None, lost=lost)
    assert lost == [Lost(pair, PERSON, False, 3, 3)]


def test_reports_that_were_under_way_arrive_with_the_restore(tmp_path: Path) -> None:
    old = OldCluster()
    old.add("ann")
    old.send("ann", "before")
    old.add(*PEOPLE)
    old.deny(PEOPLE[0], PEOPLE[1])
    old.send("ann", "after")
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS)))
    new = restored(tmp_path)
    rows = [new.conversation(uid) for uid in PEOPLE]
    assert {(row.present, row.joined) for row in rows} == {(True, 1)}
    assert new.may_send(PEOPLE[1], PEOPLE[0]) is Reason.IN_BLACKLIST


def test_partitions_from_different_moments_agree(tmp_path: Path) -> None:
    """People's partitions are saved later or earlier than that of their group."""
    for is_later in (True, False):
        folder = tmp_path / str(is_later)
        folder.mkdir()
        old = OldCluster()
        home = partition_of(route_key_of_channel(GROUP, "g"), OLD_PARTITIONS)
        others = [number for number in range(OLD_PARTITIONS) if number != home]
        old.add("stays", "leaves")
        for text in range(5):
            old.send("stays", f"{text}")
        old.deliver()
        first = old.save(folder, *([home] if is_later else others))
        old.add("joins")
        old.remove("leaves")
        for text in range(5, 9):
            old.send("stays", f"{text}")
        old.deliver()
        old.read("stays", 8)
        second = old.save(folder, *(others if is_later else [home]))
        write_backup(folder, first + second)
        new = restored(folder)
        members = new.at(route_key_of_channel(GROUP, "g"))
        present = members.sets.everyone(b"U", members.heads.find(GROUP, "g"))
        assert present == (["leaves", "stays"] if is_later else ["joins", "stays"])
        for uid in ("joins", "leaves", "stays"):
            assert new.conversation(uid).present == (uid in present), (uid, is_later)
        assert new.conversation("stays").read == (5 if is_later else 0)


def whole_backup(folder: Path) -> None:
    old = OldCluster()
    old.add("ann")
    for text in range(5):
        old.send("ann", str(text))
    write_backup(folder, old.save(folder, *range(OLD_PARTITIONS)))


def test_verify_says_how_to_replace_a_damaged_segment(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    old = OldCluster()
    old.send("ann", "hello")
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS), where=SEGMENTS))
    segment = max(tmp_path.glob("segments/*/*"), key=lambda path: path.stat().st_size)
    flip_byte(segment, -1)
    assert main(["backup", "verify", str(tmp_path)]) == EXIT_DATA_DAMAGED
    shown = capsys.readouterr().out
    assert str(segment) in shown
    assert "run `zmqim backup create` again" in shown


@pytest.mark.parametrize("offset", [20, -1])
def test_a_damaged_segment_costs_only_its_messages_if_the_operator_allows_it(
    offset: int, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """The damage is in a block, or in the end of the file, without which no block is found."""
    old = OldCluster()
    for group in ("g", "h"):
        old.add("ann", group=group)
        for text in range(5):
            old.send("ann", str(text), group)
    saved = old.save(tmp_path / "old", *range(OLD_PARTITIONS), where=SEGMENTS)
    write_backup(tmp_path / "old", saved)
    number = partition_of(route_key_of_channel(GROUP, "g"), OLD_PARTITIONS)
    (segment,) = (tmp_path / "old").glob(f"segments/{number:04d}/*")
    flip_byte(segment, offset)
    words = ["backup", "restore", str(tmp_path / "old"), "quickstart", "--data"]
    assert main([*words, str(tmp_path / "new")]) == EXIT_DATA_DAMAGED
    assert "add --force to restore everything else" in capsys.readouterr().err
    assert not (tmp_path / "new").exists()
    assert main([*words, str(tmp_path / "new"), "--force"]) == 0
    shown = capsys.readouterr().out
    assert "10 messages in 2 channels are restored" in shown
    assert "of channel g (type 2). They count as deleted." in shown
    assert "of channel h" not in shown


def test_a_restore_that_fails_changes_nothing(tmp_path: Path) -> None:
    whole_backup(tmp_path)
    topology, data = new_topology(tmp_path, 2, 1), DataFolder(tmp_path / "new")
    path = tmp_path / "rows" / "a" / "0007.rows"
    whole = path.read_bytes()
    path.write_bytes(whole[:-1])
    with pytest.raises(DamagedData, match="another digest"):
        restore(backup_set([tmp_path]), topology, data, lambda size: None)
    assert not data.path.exists()
    data.path.mkdir()
    with pytest.raises(DamagedData, match="another digest"):
        restore(backup_set([tmp_path]), topology, data, lambda size: None)
    assert list(data.path.iterdir()) == []
    path.write_bytes(whole)
    (data.path / "photo.jpg").touch()
    with pytest.raises(UsageError, match=r"is not empty: it has photo\.jpg"):
        restore(backup_set([tmp_path]), topology, data, lambda size: None)


def test_a_restore_that_was_killed_can_be_repeated(tmp_path: Path) -> None:
    whole_backup(tmp_path)
    topology, data = new_topology(tmp_path, 2, 1), DataFolder(tmp_path / "new")
    restore(backup_set([tmp_path]), topology, data, lambda size: None)
    data.check_restored()
    with pytest.raises(UsageError, match="is not empty: it has storage-1"):
        restore(backup_set([tmp_path]), topology, data, lambda size: None)
    (data.restoring / "storage-2").mkdir(parents=True)
    with pytest.raises(UsageError, match="is not finished"):
        data.check_restored()
    restore(backup_set([tmp_path]), topology, data, lambda size: None)
    assert [one.name for one in data.path.iterdir()] == ["storage-1"]


def test_a_late_restore_keeps_the_result_of_another_restore(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    whole_backup(tmp_path)
    topology, data = new_topology(tmp_path, 2, 1), DataFolder(tmp_path / "new")

    def refuse_another(size: int) -> None:
        with pytest.raises(AlreadyRunning, match="in use by another process"):
            restore(backup_set([tmp_path]), topology, data, lambda size: None)

    def let_another_go_first(folder: Path) -> None:
        monkeypatch.setattr(restore_module, "create_folder", create_folder)
        restore(backup_set([tmp_path]), topology, data, refuse_another)

    monkeypatch.setattr(restore_module, "create_folder", let_another_go_first)
    with pytest.raises(UsageError, match="is not empty: it has storage-1"):
        restore(backup_set([tmp_path]), topology, data, lambda size: None)
    assert [one.name for one in data.path.iterdir()] == ["storage-1"]


def test_a_backup_is_restored_beside_lost_and_found(tmp_path: Path) -> None:
    whole_backup(tmp_path)
    topology, data = new_topology(tmp_path, 2, 1), DataFolder(tmp_path / "new")
    (data.path / "lost+found").mkdir(parents=True)
    (data.path / ".snapshot").mkdir()
    with forbidden(data.path / "lost+found"):
        assert restore(backup_set([tmp_path]), topology, data, lambda size: None).messages == 5


def test_a_cluster_that_runs_is_never_a_target(tmp_path: Path) -> None:
    whole_backup(tmp_path)
    data = DataFolder(tmp_path / "new")
    data.create()
    data.lock()
    with pytest.raises(AlreadyRunning, match="A cluster runs on"):
        restore(backup_set([tmp_path]), new_topology(tmp_path, 2, 1), data, lambda size: None)


def test_a_backup_without_all_partitions_is_not_restored(tmp_path: Path) -> None:
    write_backup(tmp_path, OldCluster().save(tmp_path, 0, 1, 2))
    with pytest.raises(DamagedData, match="No backup has partitions 3-7"):
        restored(tmp_path)
    assert not (tmp_path / "new").exists()


def test_a_folder_of_backups_gets_no_data_folder(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Otherwise no further backup could be made in it."""
    whole_backup(tmp_path)
    drill = tmp_path / "drill"
    words = ["backup", "restore", str(tmp_path), "quickstart", "--data", str(drill)]
    assert main(words) == EXIT_USAGE
    assert "is inside of" in capsys.readouterr().err
    assert not drill.exists()


def test_a_restore_goes_on_after_the_removal_of_its_remains_was_interrupted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def remove_only_one_file(folder: Path, *, ignore_errors: bool = False) -> None:
        (folder / "RESTORED").unlink(missing_ok=True)
        raise KeyboardInterrupt

    whole_backup(tmp_path)
    topology, data = new_topology(tmp_path, 2, 1), DataFolder(tmp_path / "new")
    restore(backup_set([tmp_path]), topology, data, lambda size: None)
    data.restoring.mkdir()  # As if the last step were missing.
    with monkeypatch.context() as patch:
        patch.setattr(restore_module, "rmtree", remove_only_one_file)
        with pytest.raises(KeyboardInterrupt):
            restore(backup_set([tmp_path]), topology, data, lambda size: None)
    restore(backup_set([tmp_path]), topology, data, lambda size: None)
    assert [one.name for one in data.path.iterdir()] == ["storage-1"]


@pytest.mark.parametrize("was_killed", [False, True])
def test_a_restore_that_fails_at_the_key_can_be_repeated(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, was_killed: bool
) -> None:
    def fail(path: Path, content: bytes) -> None:
        raise DiskError("The disk is full.")

    whole_backup(tmp_path)
    found = backup_set([tmp_path])
    write_manifest(tmp_path, replace(found.main, api_key="k" * 16))
    topology, data = new_topology(tmp_path, 2, 1), DataFolder(tmp_path / "new")
    if was_killed:
        data.restoring.mkdir(parents=True)
        data.create_secrets()
    saved = values_for(backup_set([tmp_path]).main, [], is_named=False)
    finish = SecretRestorer(topology, data, saved).put_back
    with monkeypatch.context() as patch:
        patch.setattr(restorer, "write_whole", fail)
        with pytest.raises(DiskError):
            restore(backup_set([tmp_path]), topology, data, lambda size: None, finish=finish)
    assert (data.path.exists(), data.secrets.exists()) == (was_killed, was_killed)
    restore(backup_set([tmp_path]), topology, data, lambda size: None, finish=finish)
    assert data.api_key.read_text() == "k" * 16 + "\n"


def test_the_content_epoch_is_a_time_also_after_a_rewind(tmp_path: Path) -> None:
    old = OldCluster()
    old.clock += stamp_in_era(1, 0)
    old.add(*PEOPLE)
    old.deliver()
    write_backup(tmp_path, old.save(tmp_path, *range(OLD_PARTITIONS)))
    assert 0 < restored(tmp_path, 1, 1).states[0].changes.epoch < ERA_MS
