"""Each problem of `zmqim status` has a name, and only names leave the host."""

import re

import pytest
from helpers.repository import ROOT

from zmqim.gateway.turned_away import NOTES, PROBLEMS
from zmqim.node.alerts.status_check import Observation, status_check_of
from zmqim.node.disk_problems import disk_problems
from zmqim.node.status.kinds import KINDS, kind_of_report
from zmqim.node.status.summary import merged
from zmqim.topology import read_learned, shipped

PLAIN = shipped("quickstart.toml").read_text()
TOPOLOGY = read_learned(PLAIN)
READY = {one.name: {"condition": "ready", "pid": 1} for one in TOPOLOGY.processes()}


@pytest.mark.parametrize(
    ("description", "name"),
    [
        *((description, "clients_turned_away") for description in PROBLEMS.values()),
        *((description, "other_problem") for description in NOTES.values()),
        ("webhook im: 1,200 events are dead letters; …", "dead_letters"),
        ("webhook im: the application says: the disk is nearly full. It holds ", "webhook_failing"),
        ("Partitions 0-3, 7 refuse messages with reason 15, because", "no_leader"),
        ("000012.ldb has a damaged block. It holds 3 messages.", "data_damaged"),
    ],
)
def test_a_report_of_a_process_gets_its_name(description, name):
    assert kind_of_report(description).name == name


def test_each_start_of_a_report_is_still_in_the_source():
    """A changed message would silently become "other_problem"."""
    files = [one for one in (ROOT / "zmqim").rglob("*.py") if "node" not in one.parts[-3:]]
    source = re.sub(r'"\s+f?"', "", "".join(one.read_text() for one in files))
    for kind in KINDS.values():
        for words in re.findall(r"(?<![\\\w])[A-Za-z_][A-Za-z_ ]{7,}", kind.begins):
            assert words.strip() in source, kind.name


def test_a_status_check_has_none_of_the_words_of_an_application():
    answers = {"gateway-1": {"problems": ["webhook im: https://app/SECRET", "SECRET"]}}
    found = merged(TOPOLOGY, "", {"processes": READY}, answers, {})
    assert [one["text"] for one in found["alerts"]] == found["problems"]
    assert status_check_of(found).observations >= {
        Observation("webhook_failing"),
        Observation("other_problem", "gateway-1"),
    }
    assert "SECRET" not in str(status_check_of(found))


@pytest.mark.parametrize(("defaults", "key"), [("0.7", "notes"), ("0.8", "problems")])
def test_the_public_certificate_fails_the_check_only_with_new_defaults(defaults, key):
    topology = read_learned(PLAIN.replace('defaults = "0.9"', f'defaults = "{defaults}"'))
    supervisor = {"processes": READY, "probed": [("public_certificate_expiring", "It expires.")]}
    assert "It expires." in merged(topology, "", supervisor, {}, {})[key]


def test_a_disk_is_reported_once_whoever_measures_it(tmp_path):
    def names(folder, *alerts):
        tables = f'[limits]\ndisk_free_warn_bytes = {1 << 50}\n[backup]\nfolder = "{folder}"\n'
        found = {"host": "", "alerts": alerts}
        problems = disk_problems(read_learned(PLAIN + tables), tmp_path, found)
        return [one.kind.name for one in problems]

    reported = {"name": "disk_filling", "subjects": ["storage-1"]}
    assert names(tmp_path) == names("/no/such/folder") == ["disk_filling"]
    assert names(tmp_path, reported) == []
    assert names("/proc", reported) == ["backup_disk_filling"]
