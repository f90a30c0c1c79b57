"""A real server tells a receiver of each trouble once, and of its end."""

import os
import shutil
import signal
from contextlib import closing

from helpers.real.alert_receiver import AlertReceiver
from helpers.real.running_cluster import topology_text, wait_for, zmqim

from zmqim.commands.parts.alert_checks import values_of
from zmqim.node.cluster import running_cluster

TABLE = """
[alerts]
format = "json"
url_file = "%s"
heartbeat_env = "HEARTBEAT_URL"
minute_ms = 1_500
"""
BY_LOAD = ("overloaded", "disk_slow")
"""Problems that a busy machine can cause."""


def test_a_paused_storage_a_kill_and_lost_data_are_each_told_once(
    new_cluster, monkeypatch, tmp_path
):
    address = tmp_path / "alert_url"
    cluster = new_cluster(topology_text(extra='defaults = "0.8"\npartitions = 2') + TABLE % address)
    data, expected = ("--data", str(cluster.data)), []

    def hears(*messages):
        def heard():
            return [one for one in receiver.heard() if not one.startswith(BY_LOAD)]

        expected.extend(messages)
        wait_for(lambda: len(heard()) >= len(expected), 60, lambda: str(heard()))
        assert heard() == expected

    with closing(AlertReceiver()) as receiver:
        address.write_text("an old address")
        monkeypatch.setenv("HEARTBEAT_URL", f"{receiver.url}/SECRET")
        cluster.up()
        wait_for(lambda: receiver.beats, 30, "a heartbeat")
        address.write_text(f"{receiver.url}/SECRET\n")  # The running server follows the file.
        assert zmqim("doctor", "--test-alert", *data).returncode == 0
        hears("test ended")
        with monkeypatch.context() as shell:
            shell.delenv("HEARTBEAT_URL")  # Only the service has the variable.
            values = values_of(running_cluster(cluster.data)).values()
            assert list(values) == [f"{receiver.url}/SECRET"] * 2

        os.kill(cluster.pid("storage-1"), signal.SIGSTOP)
        hears("process_down began")
        beats = receiver.beats
        assert "storage-1" in receiver.posts[-1][1]["text"]
        assert "process_down" in [one["name"] for one in cluster.status()["alerts"]]
        assert receiver.beats == beats
        os.kill(cluster.pid("storage-1"), signal.SIGCONT)
        hears("process_down ended")
        # A round saves its records before its heartbeat. An earlier kill would repeat the message.
        beats = receiver.beats
        wait_for(lambda: receiver.beats > beats, 30, "the heartbeat resumes")

        cluster.kill_all()
        cluster.up()
        hears("unclean_stop ended")

        cluster.down()
        assert "SECRET" not in cluster.output() + str(cluster.log("supervisor"))
        saved = cluster.data.rename(cluster.folder / "saved")
        for _ in range(2):
            assert zmqim("up", str(cluster.topology), *data).returncode == 2
        hears("data_lost began")
        shutil.move(saved, cluster.data)
        cluster.up()
        hears("data_lost ended")


def test_each_command_begins_with_a_warning_that_it_shows(new_cluster, tmp_path):
    (beat := tmp_path / "heartbeat").touch()
    table = f'[alerts]\nformat = "json"\nurl_env = "UNSET"\nheartbeat_file = "{beat}"\n'
    cluster = new_cluster(topology_text(extra="partitions = 2") + table).up()
    assert "Warning: nobody would hear of a problem" in cluster.output()
    [warning] = wait_for(lambda: cluster.status()["warnings"], 30, cluster.output)
    assert warning.startswith("Alerts fail")  # The empty heartbeat is no failure.
    for words in (["status"], ["status", "--check"], ["top", "--once"], ["doctor"]):
        said = zmqim(*words, "--data", str(cluster.data)).stdout
        assert "nothing is wrong" not in said.lower()
        assert "1 warning" in said or "Problem" in said  # A busy machine can fail the check.


def test_data_that_goes_while_the_chat_runs_is_told_and_frees_the_ports(new_cluster, tmp_path):
    address = tmp_path / "alert_url"
    cluster = new_cluster(topology_text(extra='defaults = "0.8"\npartitions = 2') + TABLE % address)
    with closing(AlertReceiver()) as receiver:

        def hears(message):
            wait_for(lambda: message in receiver.heard(), 60, lambda: str(receiver.heard()))
            receiver.posts.clear()

        address.write_text(receiver.url)
        cluster.up()
        saved = cluster.data.rename(cluster.folder / "saved")
        hears("data_lost began")
        assert cluster.signal(0) == 2  # This only waits for the end.
        assert "has lost its data" in zmqim("status", "--data", str(cluster.data)).stderr

        saved.rename(cluster.data)
        cluster.up()
        hears("data_lost ended")

        shutil.rmtree(cluster.data / "storage-1")
        hears("data_lost began")
