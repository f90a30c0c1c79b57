"""`zmqim init` writes a topology without faults or warnings, and replaces no file."""

import json
from pathlib import Path

import pytest

from zmqim import cli
from zmqim.topology import load, read
from zmqim.topology.domain import calls_listener


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    ("hosts", "cores", "replicas", "processes"),
    [
        ([], "2", 1, (1, 1, 1)),
        ([], "8", 1, (3, 1, 3)),
        ([], "256", 1, (8, 3, 8)),
        (["--domain", "chat.example.com"], "8", 1, (3, 1, 3)),
        (["--hosts", "10.0.0.1, IM2.example,"], "4", 1, (4, 2, 4)),
        (["--hosts", "a,b,c", "--domain", "chat.example.com"], "2", 3, (3, 3, 3)),
        (["--hosts", "fd00::1 [fd00::2]", "--hosts", "im3"], "8", 3, (9, 6, 9)),
    ],
)
def test_the_topology_fits_the_machines(capsys, hosts, cores, replicas, processes):
    assert cli.main(["init", *hosts, "--cores", cores, "--memory", "64 GiB", "--json"]) == 0
    facts = json.loads(capsys.readouterr().out)
    topology = load(facts["file"], key_needed=False)
    assert topology.replicas == facts["replicas"] == replicas
    workers = sum(len(gateway.workers) or 1 for gateway in topology.gateways)
    assert (workers, len(topology.routers), len(topology.storages)) == processes
    assert cli.main(["check", "topology.toml"]) == 0
    assert "Note" not in capsys.readouterr().out


def test_one_public_server_has_all_that_a_public_app_needs_and_listens_on_loopback():
    origins = ["--origin", "https://WWW.example.com:443/", "--origin", "http://localhost:8000"]
    assert cli.main(["init", "--domain", "Chat.example.com.", *origins]) == 0
    topology = load("topology.toml")
    assert (topology.domain, topology.defaults) == ("chat.example.com", "0.9")
    assert all((topology.public, topology.files, topology.notifications.webpush))
    assert topology.jwt.generate_secret
    assert {one.host for one in topology.gateways[0].listeners} == {"127.0.0.1"}
    assert dict(calls_listener(topology).settings)["cors_origins"] == (
        "https://www.example.com http://localhost:8000"
    )


@pytest.mark.parametrize(
    ("hosts", "cores", "with_routers"),
    [
        (11, "2", range(1, 12)),
        (12, "1", [1, 4, 7, 10]),
        (24, "2", [1, 5, 9, 13, 17, 21]),
        (24, "4", range(1, 25)),
    ],
)
def test_many_small_hosts_share_their_routers(capsys, hosts, cores, with_routers):
    names = ",".join(f"im{number}" for number in range(hosts))
    assert cli.main(["init", "--hosts", names, "--cores", cores, "--memory", "8G", "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["hosts_with_routers"] == len(with_routers)
    topology = load("topology.toml", key_needed=False)
    assert [one.host for one in topology.routers] == [f"host-{one}" for one in with_routers]
    assert cli.main(["check", "topology.toml"]) == 0


def test_each_storage_of_a_large_cluster_can_lead_a_partition(capsys):
    hosts = ",".join(f"im{number}" for number in range(10))
    assert cli.main(["init", "-", "--hosts", hosts, "--cores", "16", "--memory", "32g"]) == 0
    topology = read(capsys.readouterr().out, "printed", key_needed=False)
    assert (len(topology.storages), topology.partitions) == (60, 64)


@pytest.mark.parametrize(
    ("file", "data"), [("run/topology.toml", "zmqim-data-2"), ("secrets/api_key", "zmqim-data")]
)
def test_the_new_cluster_avoids_the_folder_of_another_cluster(capsys, file, data):
    Path("zmqim-data", file).parent.mkdir(parents=True)
    Path("zmqim-data", file).touch()
    assert cli.main(["init", "--hosts", "im1,im2"]) == 0
    assert Path(load("topology.toml", key_needed=False).data_folder).name == data
    assert (f"keys new --data {data}" in capsys.readouterr().out) == (data != "zmqim-data")


def test_a_bare_up_mentions_the_new_file_even_if_it_cannot_start(capsys):
    assert cli.main(["init"]) == 0
    Path("zmqim-data").write_text("not a folder")
    assert cli.main(["up"]) != 0
    assert "`zmqim up topology.toml`" in capsys.readouterr().err


def test_only_force_replaces_a_file(capsys):
    Path("topology.toml").write_text("mine")
    assert (cli.main(["init"]), Path("topology.toml").read_text()) == (2, "mine")
    assert cli.main(["init", "--force"]) == 0
    assert "zmqim up topology.toml" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        (["--cores", "0"], "whole number"),
        (["--memory", "16"], "with its unit"),
        (["--hosts", ""], "no host"),
        (["--hosts", "a,b,A"], "twice"),
        (["--hosts", "a,localhost"], "cannot reach"),
        (["--hosts", "a:5600"], "not the address"),
        (["--hosts", "10.0.0.256"], "not the address"),
        (["--hosts", 'a"b'], "not the address"),
        (["--hosts", "a", "--domain", "https://im"], "not a host name"),
        (["--domain", "im"], "not a host name"),
        (["--domain", "203.0.113.7"], "not a host name"),
        (["--domain", "chat.example.com:443"], "not a host name"),
        (["--domain", "bücher.example"], "xn--"),
        (["--origin", "https://www.example.com"], "needs --domain"),
        (["--domain", "im.example", "--origin", "www.example.com"], "not the origin"),
        (["--domain", "im.example", "--origin", "https://example.com/chat"], "without a path"),
        (["--hosts", "a", "b"], "with commas"),
        (["10.0.0.1,10.0.0.2"], "looks like a host"),
        (["--hosts", ",".join(f"im{number}" for number in range(500))], "fewer hosts"),
        (["missing/topology.toml"], "no folder"),
        (["."], "is a folder"),
    ],
)
def test_a_refusal_names_its_cause_and_writes_nothing(capsys, words, cause):
    assert cli.main(["init", *words]) == 2
    assert cause in capsys.readouterr().err
    assert not list(Path().iterdir())


def test_a_site_with_restic_hears_that_it_needs_a_first_backup(capsys):
    assert cli.main(["init", "--restic"]) == 0
    assert "run `zmqim backup run`" in capsys.readouterr().out
