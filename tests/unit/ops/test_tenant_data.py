"""The data of a cluster with tenants: its separator never changes, an import mixes no tenants, and
an export can have one tenant alone."""

import json
from dataclasses import replace

import pytest
from helpers.disks.old_cluster import ALL, OLD_PARTITIONS, OldCluster
from helpers.disks.round_trip import TOPOLOGY_TEXT

from zmqim.chat.channels import (
    SYSTEM_UIDS,
    person_channel_id,
    route_key_of_channel,
    route_key_of_user,
)
from zmqim.chat.features.profiles.model import ProfilePatch, SetProfile
from zmqim.chat.operations import AddMembers, SendMessage
from zmqim.cli import main
from zmqim.commands.parts.start_checks import check_stored_data
from zmqim.errors import TopologyError, UsageError
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.folder import FORMAT, Manifest, write_manifest
from zmqim.replication.meta.next_layout import next_topology
from zmqim.storage.disk.folder.identity import open_node
from zmqim.topology import read_learned

WITH_COLON = 'tenant_separator = ":"\nshared_uids = ["bot"]'
WITH_DOT = 'tenant_separator = "."'
CHANGES = [("", WITH_COLON), (WITH_COLON, ""), (WITH_COLON, WITH_DOT)]


def text_with(keys):
    return TOPOLOGY_TEXT.replace("[chat]", f"[chat]\n{keys}")


def file_with(keys, folder):
    (folder / "zmqim.toml").write_text(text_with(keys))
    return str(folder / "zmqim.toml")


def backup_with(keys, folder):
    """Back up two tenants with equal names. `ops:robot` and `acme:robot` are system uids."""
    cluster = OldCluster()

    def write(sender, receiver):
        chat = person_channel_id(sender, receiver)
        message = SendMessage(1, chat, sender, "1", f"{sender} to {receiver}".encode())
        cluster.do(route_key_of_channel(1, chat), message)

    system = ["ops:robot", "acme:robot"]
    cluster.do(route_key_of_channel(*SYSTEM_UIDS), AddMembers(*SYSTEM_UIDS, system))
    for prefix in ("acme:", "acme2:", ""):
        ada, bob = f"{prefix}ada", f"{prefix}bob"
        cluster.add(ada, bob, "bot", group=f"{prefix}team")
        cluster.send("bot", f"to {prefix}team", group=f"{prefix}team")
        for sender in (bob, "bot", "named-by-the-datasource", *system):
            write(sender, ada)
        for uid in (bob, "bot", "acme:robot"):
            cluster.deny(uid, ada)
            profile = SetProfile(uid, ProfilePatch(f"name of {uid}"), False, uid.encode())
            cluster.do(route_key_of_user(uid), profile)
    cluster.deliver()
    head = FORMAT, "a", "test", "", "", "", "0", "2026-01-01T04:00:00Z", OLD_PARTITIONS
    write_manifest(folder, Manifest(*head, cluster.save(folder, *ALL), text_with(keys)))
    return str(folder)


# ---- the key -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("keys", "complaint"),
    [
        ('tenant_separator = "@"', "must be one of"),
        ('tenant_separator = "::"', "must be one of"),
        ('shared_uids = ["bot"]', "needs tenant_separator"),
        (f'{WITH_DOT}\nshared_uids = ["*"]', "is no uid"),
    ],
)
def test_a_wrong_key_is_rejected(keys, complaint):
    with pytest.raises(TopologyError) as error:
        read_learned(text_with(keys))
    assert complaint in str(error.value)


def test_a_cluster_without_the_key_keeps_its_id():
    assert read_learned(text_with("")).cluster_id.hex() == "6ddfcfb2123a6d648364a07d1912f714"


@pytest.mark.parametrize(("old", "new"), CHANGES)
def test_apply_does_not_change_the_separator(old, new):
    with pytest.raises(UsageError, match=r"tenant_separator.*The key cannot change"):
        next_topology(read_learned(text_with(old)), text_with(new))


def test_apply_changes_the_shared_uids():
    present = read_learned(text_with(WITH_COLON))
    changed = next_topology(present, text_with(WITH_COLON.replace('"bot"', '"bot", "eve"')))
    assert changed.chat == replace(present.chat, shared_uids=("bot", "eve"))


@pytest.mark.parametrize(("old", "new"), CHANGES)
def test_a_start_with_another_separator_is_rejected(tmp_path, old, new):
    first, edited = read_learned(text_with(old)), read_learned(text_with(new))
    open_node(tmp_path / "storage-1", first.cluster_id, bytes).lock.release()
    check_stored_data(first, DataFolder(tmp_path), first.processes())
    with pytest.raises(UsageError, match=r"tenant_separator.*The key cannot change"):
        check_stored_data(edited, DataFolder(tmp_path), edited.processes())
    # Without `zmqim up`, the storage node itself refuses. The bus compares the same 8 bytes.
    with pytest.raises(UsageError, match="another cluster"):
        open_node(tmp_path / "storage-1", edited.cluster_id, bytes)
    assert first.cluster_id[:8] != edited.cluster_id[:8]


@pytest.mark.parametrize(("old", "new"), CHANGES)
def test_a_backup_goes_only_into_a_cluster_with_its_separator(tmp_path, capsys, old, new):
    backup, data = backup_with(old, tmp_path / "backup"), tmp_path / "data"
    topology, lines = file_with(new, tmp_path), tmp_path / "lines.jsonl"
    lines.write_text('{"kind": "user", "uid": "cid"}\n')
    for command in (
        ["backup", "restore", backup, topology],
        ["import", str(lines), "--onto", backup, "--topology", topology],
    ):
        assert main([*command, "--data", str(data)]) == 2
        assert "The key cannot change" in capsys.readouterr().err
        assert not (data / "storage-1").exists()


# ---- import --------------------------------------------------------------------------------------

SAID = {"kind": "message", "id": "1", "time": "2026-01-01T00:00:00Z", "text": "hi"}
MIXED = [
    {"kind": "member", "channel": "acme:team", "uid": "globex:ada"},
    {"kind": "member", "channel": "team", "uid": "acme:ada"},
    {"kind": "member", "channel": "bot", "channel_type": 10, "uid": "acme:ada"},
    {"kind": "group", "channel": "acme:ada|globex:shop", "channel_type": 3},
    {**SAID, "channel": "acme:team", "uid": "globex:ada"},
    {**SAID, "to": "acme:ada", "uid": "globex:ada"},
    {**SAID, "channel": "acme:ada@globex:ada", "channel_type": 11, "uid": ""},
    {"kind": "reaction", "channel": "acme:team", "id": "0", "uid": "globex:ada", "emoji": "👍"},
    {"kind": "read", "channel": "acme:team", "id": "0", "uid": "globex:ada"},
    {"kind": "friend", "uid": "acme:ada", "to": "globex:ada"},
    {"kind": "former_member", "channel": "acme:team", "uid": "globex:ada"},
    {"kind": "conversation", "channel": "acme:team", "uid": "globex:ada"},
]


def dry_import(folder, records):
    root = {**SAID, "id": "0", "channel": "acme:team", "uid": "bot"}
    lines = [{"kind": "format", "version": 2}, root, *records]
    (folder / "lines.jsonl").write_text("".join(json.dumps(one) + "\n" for one in lines))
    topology = file_with(WITH_COLON, folder)
    return main(["import", str(folder / "lines.jsonl"), "--topology", topology, "--dry-run"])


@pytest.mark.parametrize("record", MIXED, ids=lambda one: one["kind"])
def test_an_import_rejects_a_record_that_mixes_tenants(tmp_path, capsys, record):
    assert dry_import(tmp_path, [record]) != 0
    printed = capsys.readouterr()
    assert "The record mixes tenants" in printed.out + printed.err


def test_an_import_takes_records_within_a_tenant_and_with_shared_uids(tmp_path):
    within = [json.loads(json.dumps(one).replace("globex:ada", "acme:bob")) for one in MIXED[4:]]
    shared = [{**SAID, "to": "bot", "uid": uid} for uid in ("acme:ada", "globex:ada", "ada")]
    assert dry_import(tmp_path, [*within, *shared]) == 0


def test_the_data_of_wukongim_goes_into_no_cluster_with_tenants(tmp_path, capsys):
    topology = file_with(WITH_COLON, tmp_path)
    assert main(["wukongim", "import", str(tmp_path), "--topology", topology, "--dry-run"]) == 2
    assert "may mix tenants" in capsys.readouterr().err


# ---- export --------------------------------------------------------------------------------------


def test_an_export_of_one_tenant_has_all_of_its_data_and_no_other(tmp_path):
    backup, folder = backup_with(WITH_COLON, tmp_path / "backup"), tmp_path / "acme"
    assert main(["export", backup, str(folder), "--format", "2", "--tenant", "acme"]) == 0
    text = (folder / "history.jsonl").read_text()
    lines = [json.loads(one) for one in text.splitlines()]

    def found(kind, *fields):
        return sorted(tuple(one.get(f, "") for f in fields) for one in lines if one["kind"] == kind)

    senders = "acme:bob", "acme:robot", "bot", "named-by-the-datasource", "ops:robot"
    direct = [(uid, "acme:ada") for uid in senders]
    assert found("message", "uid", "to") == sorted([*direct, ("bot", "")])
    assert found("user", "uid") == [("acme:bob",)]
    assert found("block", "uid", "to") == [("acme:bob", "acme:ada")]
    assert found("member", "uid", "channel") == [
        (uid, "acme:team") for uid in ("acme:ada", "acme:bob", "bot")
    ]
    named = {one.get(field) for one in lines for field in ("uid", "to", "channel")}
    assert named == {None, "acme:ada", "acme:team", *senders}


@pytest.mark.parametrize(
    ("keys", "tenant", "complaint"),
    [
        (WITH_COLON, "", "is empty"),
        (WITH_COLON, "acme:", "without ':'"),
        (WITH_COLON, "acne", "has nothing of the tenant"),
        ("", "acme", "has no tenants"),
    ],
)
def test_an_export_of_an_unknown_tenant_writes_nothing(tmp_path, capsys, keys, tenant, complaint):
    backup = backup_with(keys, tmp_path / "backup")
    assert main(["export", backup, str(tmp_path / "out"), "--tenant", tenant]) == 2
    assert complaint in capsys.readouterr().err
    assert not (tmp_path / "out").exists()
