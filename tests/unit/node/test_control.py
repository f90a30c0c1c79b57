"""Control sockets answer questions, even if a client breaks off."""

from __future__ import annotations

import contextlib
import os
import resource
import select
import socket
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.real.running_cluster import wait_for

from zmqim.errors import DeadlinePassed, NotRunning
from zmqim.node.control import CONTROL_CLIENTS_MAX, ControlServer, ask


class Serving:
    """A control server with its own loop."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.control = ControlServer(
            folder, "router-1", {"big": lambda: {"text": "x" * 3_000_000}}, {"name": "router-1"}
        )
        self._going = True
        self._thread = threading.Thread(target=self._loop)
        self._thread.start()

    def _loop(self) -> None:
        while self._going:
            self.control.serve(lambda: {"sessions": 3})

    def close(self) -> None:
        self._going = False
        self._thread.join()
        self.control.close()


@pytest.fixture
def serving(tmp_path: Path) -> Iterator[Serving]:
    folder = tmp_path / ("deep-" * 30)
    folder.mkdir()
    made = Serving(folder)
    yield made
    made.close()


def connected(serving: Serving, monkeypatch: pytest.MonkeyPatch) -> socket.socket:
    monkeypatch.chdir(serving.folder)
    connection = socket.socket(socket.AF_UNIX)
    connection.connect("router-1.sock")
    return connection


def test_a_question_can_name_a_thing(serving: Serving) -> None:
    serving.control.add("count", lambda: {"count": 3})
    serving.control.add_about("look", lambda name: {"seen": name})
    assert ask(serving.folder, "router-1", "count") == {"count": 3}
    assert ask(serving.folder, "router-1", "look 17/a b") == {"seen": "17/a b"}
    assert ask(serving.folder, "router-1", "listen x") == {"error": "unknown question 'listen x'"}


def test_status_is_answered_with_the_facts_in_front(serving: Serving) -> None:
    answer = dict(ask(serving.folder, "router-1", "status"))
    assert answer.pop("own_memory_bytes") > 1_000_000
    assert answer == {"name": "router-1", "sessions": 3}


def test_an_answer_larger_than_the_sockets_buffers_arrives_whole(serving: Serving) -> None:
    assert ask(serving.folder, "router-1", "big") == {"text": "x" * 3_000_000}


def test_an_unknown_question_is_answered_so(serving: Serving) -> None:
    assert "unknown question 'dance'" in str(ask(serving.folder, "router-1", "dance")["error"])


def test_silent_oversized_and_vanished_clients_do_not_disturb_others(
    serving: Serving, monkeypatch: pytest.MonkeyPatch
) -> None:
    connected(serving, monkeypatch).close()
    with connected(serving, monkeypatch) as babbler:
        babbler.sendall(b"x" * 5_000)
        wait_for(lambda: _is_closed(babbler), 5, "the babbler is closed")
    with contextlib.ExitStack() as open_ones:
        idle = [
            open_ones.enter_context(connected(serving, monkeypatch))
            for _ in range(CONTROL_CLIENTS_MAX + 3)
        ]
        assert ask(serving.folder, "router-1", "status")["sessions"] == 3
        wait_for(lambda: _is_closed(idle[0]), 5, "the oldest is closed")


def _is_closed(connection: socket.socket) -> bool:
    try:
        return connection.recv(1) == b""
    except ConnectionResetError:
        return True


def test_without_a_listener_the_process_does_not_run(tmp_path: Path) -> None:
    with pytest.raises(NotRunning, match="router-1 does not run"):
        ask(tmp_path, "router-1", "status")
    with pytest.raises(NotRunning):
        ask(tmp_path / "nowhere", "router-1", "status")


def test_a_process_that_does_not_answer_is_not_waited_for_for_ever(tmp_path: Path) -> None:
    control = ControlServer(tmp_path, "router-1", {}, {})
    with pytest.raises(DeadlinePassed, match="did not answer"):
        ask(tmp_path, "router-1", "status", wait_ms=100)
    control.close()
    assert not (tmp_path / "router-1.sock").exists()


def test_a_waiting_question_is_answered_in_one_turn(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    control = ControlServer(tmp_path, "storage-1", {}, {})
    with contextlib.closing(control), socket.socket(socket.AF_UNIX) as client:
        client.connect("storage-1.sock")
        client.sendall(b"status\n")
        control.serve(dict)
        assert client.recv(99, socket.MSG_DONTWAIT).endswith(b"}\n")


def test_without_a_free_descriptor_a_waiting_client_causes_no_work(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    control = ControlServer(tmp_path, "router-1", {}, {})
    poll = select.poll()
    poll.register(control.fileno(), select.POLLIN)
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.ExitStack() as opened:
        opened.callback(control.close)
        waiting, later = [opened.enter_context(socket.socket(socket.AF_UNIX)) for _ in range(2)]
        waiting.connect("router-1.sock")
        os.close(lowest := os.dup(0))
        resource.setrlimit(resource.RLIMIT_NOFILE, (lowest, hard))
        try:
            control.serve(dict)
            is_calm = not poll.poll(0)
        finally:
            resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
        assert is_calm
        later.connect("router-1.sock")
        for client in (waiting, later):
            client.sendall(b"status\n")
        while poll.poll(0):
            control.serve(dict)
        assert all(client.recv(99).endswith(b"}\n") for client in (waiting, later))
