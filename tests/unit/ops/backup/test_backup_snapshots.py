"""Tests the owners of restic's snapshots, and the messages of restic that zmqim shows."""

import json
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from zmqim.cli import main
from zmqim.errors import UsageError, ZmqimError
from zmqim.ops.backup.restic.program import without_secrets
from zmqim.ops.backup.restic.snapshots import (
    chosen_snapshot,
    expired,
    latest_parts,
    newest_of_hosts,
    parts_of,
    sender_of,
    snapshots_in,
)
from zmqim.topology import read_learned, shipped

TOPOLOGY = replace(read_learned(shipped("quickstart.toml").read_text()), domain="chat.test")
SENDER = sender_of(TOPOLOGY, "", "machine", "/backups")


def listed(*rows):
    """Return snapshots from their id, day, host, path and tags."""
    keys = "id", "time", "hostname", "paths", "tags"
    values = [
        (name * 8, f"{day}T04:00:00.123456789+01:00", host, [path], tags or None)
        for name, day, host, path, *tags in rows
    ]
    text = json.dumps([dict(zip(keys, one, strict=True)) for one in values])
    return snapshots_in(text, datetime(2027, 2, 1, tzinfo=UTC))


def ids(snapshots):
    return "".join(one.id[0] for one in snapshots)


def test_a_host_forgets_only_its_own_old_snapshots_also_those_of_its_script():
    own = SENDER.own(
        listed(
            ("a", "2027-01-31", "chat.test", "/x", "zmqim"),
            ("b", "2027-01-17", "chat.test", "/x", "zmqim"),
            ("c", "2027-01-16", "old.test", "/x", "zmqim", SENDER.id_tags[0]),
            ("d", "2027-01-15", "machine", "/backups/.restic/copy"),
            ("e", "2027-01-01", "machine", "/other/.restic/copy", "zmqim"),
            ("f", "2027-01-01", "chat.test", "/home"),
            ("0", "2027-01-01", "chat.test/host-2", "/x", "zmqim"),
            ("1", "2037-01-01", "chat.test", "/x", "zmqim"),
        )
    )
    assert (ids(own), ids(expired(own, 14)), expired(own, 0)) == ("abcd1", "cd", [])


def test_fetch_needs_a_choice_only_between_sources_that_do_not_follow_each_other():
    script = ("b", "2027-01-30", "machine", "/backups/.restic/copy", "zmqim")
    tags = [one.removeprefix("--tag=") for one in SENDER.options(listed(script))[1:]]
    rows = [("a", "2027-01-31", "chat.test", "/x", *tags), script]
    assert ids([chosen_snapshot(listed(*rows), "")]) == "a"
    found = listed(*rows, ("c", "2027-01-29", "shop.test", "/x", "zmqim"))
    with pytest.raises(UsageError, match=r"(?s)--from chat\.test .*--from shop\.test"):
        chosen_snapshot(found, "")
    assert ids(chosen_snapshot(found, one) for one in ("shop.test", "machine", "a" * 8)) == "cba"


@pytest.mark.parametrize(
    "said",
    [
        "Fatal: unable to open rest:https://ann:top/s3cret@backup.test/chat",
        'parse "https://ann:top/s3cret@backup.test": invalid port ":top" after host',
        "The key AKIA1234 is unknown, and so is hunter2",
    ],
)
def test_no_password_or_key_stays_in_the_words_of_restic(said):
    variables = {
        "RESTIC_REPOSITORY": "rest:https://ann:top/s3cret@backup.test/chat",
        "RESTIC_PASSWORD": "hunter2",
        "AWS_ACCESS_KEY_ID": "AKIA1234",
    }
    shown = without_secrets(said, variables)
    assert not any(one in shown for one in ("top", "s3cret", "AKIA", "hunter2"))
    assert shown.startswith(said[:5])


def born(name, day, birth, term, kind="zmqim", host="chat.test"):
    return name, f"2027-01-{day}", host, "/x", kind, f"birth={birth}", f"term={term}"


def test_an_old_server_that_returns_hides_nothing_and_must_stop():
    rows = [born("a", 10, "old", 1), born("b", 11, "new", 2), born("c", 12, "new", 2, "zmqim-log")]
    late = [born("d", 13, "old", 1), born("e", 13, "old", 1, host="chat.test/host-2")]
    found = listed(*rows, *late)
    assert ids(newest_of_hosts(found, "")) == ids([chosen_snapshot(found, "")]) == "c"
    assert ids(latest_parts(found)) == "bc"
    assert [SENDER.term_of(found, birth, 0) for birth in ("new", "next", "")] == [2, 3, 0]
    assert SENDER.term_of(found, "old", 1, is_forced=True) == 3
    # The old server remembers its term, even if its snapshots have expired.
    for snapshots, known in ((found, 0), (listed(*rows[1:]), 1)):
        with pytest.raises(ZmqimError, match=r"later birth of this cluster \(new\)"):
            SENDER.term_of(snapshots, "old", known)


def test_only_the_last_log_snapshot_stays_and_never_expires_a_backup():
    logs = [born(name, day, "x", 1, "zmqim-log") for name, day in (("b", 11), ("c", 30))]
    found = listed(born("a", 10, "x", 1), *logs)
    assert ids(expired(found, 14)) == "b"
    assert ids(parts_of(found[1], found)) == "ab"
    assert parts_of(found[0], found[:2]) == []
    # A log snapshot that began during the upload of a backup may be newer than that backup.
    assert ids(latest_parts(listed(born("d", 31, "x", 1), *logs))) == "cd"


def test_a_log_snapshot_finds_the_backup_of_its_hosts_former_name():
    log = (*born("b", 11, "x", 1, "zmqim-log", "chat.test/one"), "follows=chat.test")
    assert ids(latest_parts(listed(born("a", 10, "x", 1), log))) == "ab"


def test_a_rebuild_takes_the_options_that_it_advises_and_checks_its_folder_first(tmp_path, capsys):
    (tmp_path / "storage-1").mkdir()
    advised = (
        "--old-data old --reapply --bring-back eve --bring-back-removed --name 20270105-040000"
    )
    words = ["backup", "rebuild", str(tmp_path / "new"), "--data", str(tmp_path), *advised.split()]
    assert main(words) == 2
    assert "is not empty: it has storage-1" in capsys.readouterr().err


def test_a_rebuild_takes_all_hosts_of_one_cluster():
    rows = [born(one, 10, "x", 1, host=f"chat.test/{one}") for one in "ab"]
    found = listed(*rows, born("c", 11, "y", 7, host="shop.test"))
    with pytest.raises(UsageError, match=r"(?s)--from chat\.test\n.*--from shop\.test"):
        newest_of_hosts(found, "")
    assert [ids(newest_of_hosts(found, one)) for one in ("chat.test", "chat.test/b")] == ["ab", "b"]
