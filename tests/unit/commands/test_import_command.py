"""`zmqim import` and `zmqim export`: their output and their exit codes."""

from __future__ import annotations

import csv
import json
import os
import re
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from helpers.disks.old_cluster import GROUP, NewCluster
from helpers.disks.round_trip import TOPOLOGY_TEXT, imported
from helpers.manual_examples import commands_of, example, steps_of
from helpers.read_inputs import slack_folder
from helpers.repository import ROOT

from zmqim import cli
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.features.history.rows import is_deleted
from zmqim.storage.disk.interface import END_OF_KEYS
from zmqim.storage.stores import open_stores
from zmqim.topology import parse

TABLE = "id,channel,uid,time,body\n1,team,a@x.org,2021-03-04 09:30:00,hi\n"
OPTIONS = "--column text=body --timezone Europe/Berlin"
DATABASE = """
CREATE TABLE users (id, name);
CREATE TABLE rooms (id, title);
CREATE TABLE room_users (room_id, user_id, is_owner);
CREATE TABLE messages
    (id, room_id, sender_id, receiver_id, parent_id, body, created_at, deleted_at);
INSERT INTO users VALUES (1, 'Ann'), (2, 'Bob');
INSERT INTO rooms VALUES (7, 'Team');
INSERT INTO room_users VALUES (7, 1, true), (7, 2, false);
INSERT INTO messages VALUES
    (1, 7, 1, NULL, NULL, 'Hi', '2021-03-04 09:30:00', NULL),
    (2, 7, 2, NULL, 1, 'Hello', '2021-03-04 09:31:00', NULL),
    (3, 7, 2, NULL, NULL, 'Oops', '2021-03-04 09:32:00', '2021-03-04 09:33:00'),
    (4, NULL, 1, 2, NULL, 'Lunch?', '2021-03-04 09:34:00', NULL);
"""


@pytest.fixture
def zmqim(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    Path("t.toml").write_text(TOPOLOGY_TEXT)
    Path("chat.csv").write_text(TABLE)
    Path("members.csv").write_text("channel,uid\nteam,a@x.org\n")
    Path("map.csv").write_text("old,new\na@x.org,ann\n")

    def run(line):
        topology = ["--topology", "t.toml"] if line.startswith("import") else []
        code = cli.main([*line.split(), *topology])
        return code, *capsys.readouterr()

    before = os.umask(0o022)
    yield run
    os.umask(before)


def test_faults_have_their_file_and_line_and_leave_no_folder(zmqim):
    code, out, err = zmqim(f"import chat.csv {OPTIONS} --data new --notes notes.txt")
    assert (code, out, Path("new").exists()) == (2, "", False)
    assert re.search("^chat.csv, line 2: .*'a@x.org'.*--map", err, re.MULTILINE)
    assert Path("notes.txt").read_text().startswith("Fault: chat.csv, line 2: ")
    code, out, _ = zmqim("import chat.csv --column text=body --dry-run --json")
    facts = json.loads(out)
    assert (code, facts["imported"], facts["fault_count"]) == (2, False, 1)
    assert (facts["faults"][0]["file"], facts["faults"][0]["line"]) == ("chat.csv", 2)


def test_a_dry_run_counts_what_the_import_brings(zmqim):
    line = f"import chat.csv members.csv {OPTIONS} --map map.csv --data new"
    code, out, _ = zmqim(f"{line} --dry-run --json")
    counts = {name: count for name, count in json.loads(out)["counts"].items() if count}
    assert (code, Path("new").exists()) == (0, False)
    assert counts == {"users": 1, "groups": 1, "members": 1, "messages": 1}
    code, out, _ = zmqim(line)
    assert (code, Path("new/storage-1").is_dir()) == (0, True)
    assert "1 messages" in out
    assert "zmqim up t.toml --data" in out
    assert "not empty" in zmqim(line)[2]


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        ("chat.csv --timezone Europe/Berlinn", "did you mean 'Europe/Berlin'"),
        ("chat.csv --timezone +25:00", "no time zone"),
        ("chat.csv --encoding base64", "no encoding"),
        ("chat.csv --column body=text", "FIELD=COLUMN"),
        ("chat.csv --date-order dym", "dmy or mdy"),
        ("chat.csv --reuse-files", "needs --onto"),
        ("chat.csv --notes chat.csv", "Name a new file"),
        ("chat.csv --onto .", "has no backup"),
        ("chat.csv --accept titles,colums", "did you mean 'columns'"),
        ("chat.csv --apply-changes", "needs --onto"),
        ("missing.csv", "no file"),
    ],
)
def test_a_wrong_option_names_its_cause(zmqim, words, cause):
    code, _, err = zmqim(f"import {words} --dry-run")
    assert (code, Path("chat.csv").read_text()) == (2, TABLE)
    assert cause in err


def test_strict_stops_until_each_loss_is_accepted_by_name(zmqim):
    Path("one.csv").write_text("id,to,uid,time,text,thread,mood\n1,bob,ann,1614850201,hi,9,glad\n")
    code, out, err = zmqim("import one.csv --strict --data new")
    assert (code, Path("new").exists()) == (2, False)
    assert "(1) [no-root]\n    one.csv, line 2: " in out
    assert "--accept columns,no-root" in err
    code, out, _ = zmqim("import one.csv --strict --accept columns --data new --json")
    facts = json.loads(out)
    assert (code, facts["imported"], facts["unaccepted"]) == (2, False, ["no-root"])
    assert facts["sums"]["records"] == {"read": 1, "imported": 0, "in_part": 1, "left_out": 0}
    code, out, _ = zmqim("import one.csv --strict --accept columns,no-root --data new")
    assert (code, "Warning" in out, Path("new/storage-1").is_dir()) == (0, False, True)
    code, out, _ = zmqim("import one.csv --data other")
    assert code == 0
    assert re.fullmatch(r"Warning: .*columns \(1\), no-root \(1\)\.", out.splitlines()[-2])


def test_a_later_export_of_slack_deletes_each_part_of_a_long_root(zmqim, tmp_path):
    def export(name, entry):
        files = {
            "channels.json": [{"id": "C1"}],
            "C1/2021-03-04.json": [{"ts": "1614850200.1", **entry}],
        }
        return slack_folder(tmp_path / name, files)

    imported(export("older", {"user": "U1", "text": "secret " * 10_000}), tmp_path)
    export("newer", {"user": "USLACKBOT", "subtype": "tombstone"})
    assert zmqim("import older --onto backup --strict --dry-run")[0] == 0
    assert "--accept changes" in zmqim("import newer --onto backup --strict --dry-run")[2]
    code, out, _ = zmqim("import newer --onto backup --strict --apply-changes --data new")
    assert (code, "[applied]" in out) == (0, True)
    topology = parse(TOPOLOGY_TEXT, "t.toml")
    stores = open_stores(Path("new/storage-1"), topology)
    new = NewCluster(list(stores.rows.scan(b"", END_OF_KEYS)), topology.partitions)
    stores.close()
    state = new.at(route_key_of_channel(GROUP, "C1"))
    channel = state.heads.find(GROUP, "C1")
    assert channel.head.last_sequence == 2
    assert all(is_deleted(state.messages.get(channel, one)) for one in (1, 2))


def test_an_export_onto_its_own_backup_adds_nothing(zmqim, tmp_path):
    Path("one.csv").write_text("id,to,uid,time,text\n1,bob,ann,1614850201,hi\n")
    imported(Path("one.csv"), tmp_path)
    code, out, _ = zmqim("export backup out --json")
    assert (code, json.loads(out)["counts"]["messages"]) == (0, 1)
    assert os.listdir("out") == ["history.jsonl"]
    code, out, _ = zmqim("import out/history.jsonl --onto backup --data new")
    assert code == 0
    assert re.search(
        r"Imported:\s+0 messages\s+The backup already has:.*1 messages", out, re.DOTALL
    )
    assert zmqim("export backup out")[0] == zmqim("export backup backup/out")[0] == 2


def test_the_examples_of_the_format_are_imported_without_a_loss(zmqim, capsys):
    page = (ROOT / "docs/reference/history-format.md").read_text()
    examples = dict(re.findall(r"<!-- example: (\S+) -->\n```\w+\n(.*?)```", page, re.DOTALL))
    for name, text in examples.items():
        Path(name).write_text(text)

    def counts_of(example, *further):
        assert cli.main([*examples[example].split()[1:], *further, "--json"]) == 0
        facts = json.loads(capsys.readouterr().out)
        assert facts["notes"] == []
        return facts["counts"]

    assert counts_of("import-lines")["messages"] == 3
    assert counts_of("import-lines", "permissions.jsonl")["rights_and_marks"] == 4
    assert counts_of("import-tables")["members"] == 2


def test_the_queries_of_the_guide_give_tables_that_are_imported(zmqim, capsys):
    page = "start/import-history"
    with closing(sqlite3.connect(":memory:")) as database:
        database.executescript(DATABASE)
        for name in ("messages", "members", "names"):
            rows = database.execute(example(page, f"{name}-query"))
            with Path(f"{name}.csv").open("w", newline="") as file:
                csv.writer(file).writerows([[column[0] for column in rows.description], *rows])
    ((dry_run, shown),) = steps_of(example(page, "dry-run"))
    assert cli.main(dry_run.split()[1:]) == 0
    assert shown.removesuffix("…") in capsys.readouterr().out
    assert cli.main(commands_of(page, "import")[0].split()[1:]) == 0
    assert Path("zmqim-data/storage-1").is_dir()


def test_an_import_reads_the_folder_of_an_export(zmqim, tmp_path):
    Path("one.csv").write_text("id,to,uid,time,text\n1,bob,ann,1614850201,hi\n")
    imported(Path("one.csv"), tmp_path)
    assert zmqim("export backup out --format 2")[0] == 0
    code, out, _ = zmqim("import out --dry-run --json")
    assert (code, json.loads(out)["counts"]["messages"]) == (0, 1)
