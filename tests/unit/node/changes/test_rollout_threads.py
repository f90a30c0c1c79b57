"""The thread that posts the reports of a host."""

import select
from threading import Event

from helpers.cores.rollout_world import FIRST

from zmqim.node.changes import rollout_threads
from zmqim.node.changes.board import HostReport, View
from zmqim.node.changes.board_client import BoardClient
from zmqim.node.folders import DataFolder


def test_the_posts_go_on_after_an_unexpected_error(tmp_path, monkeypatch, capsys):
    view = View({}, frozenset())
    answers, is_over = [None, None, view], Event()

    def post(*_):
        if not answers:
            is_over.set()
            Event().wait()  # The thread has no end, and must not post after this test.
        if answers.pop(0) is None:
            raise ValueError("a strange answer")
        return view

    monkeypatch.setattr(BoardClient, "post", post)
    monkeypatch.setattr(rollout_threads, "read_bus_keys", lambda *_: ("key",))
    monkeypatch.setattr(rollout_threads, "POST_SECONDS", 0.01)
    threads = rollout_threads.RolloutThreads(DataFolder(tmp_path))
    threads.tell(FIRST, HostReport("h1", 1, ""))
    assert is_over.wait(30)
    assert select.select([threads], [], [], 0)[0]
    assert [one.view for one in threads.results()] == [view]
    assert capsys.readouterr().err.count("ValueError: a strange answer") == 1
