"""Which workers the supervisor kills because they hang."""

from zmqim.node.supervising.hangs import MISSED_HEARTBEATS_MAX, HangWatch


def hanging_after(watch, names, seconds=1):
    return [found for name in names * seconds for found in watch.heartbeat(name)]


def test_a_silent_worker_hangs_after_the_same_time_beside_many_workers():
    watch, others = HangWatch(), ["a.2", "a.3", "a.4"]
    for _ in range(2):
        watch.heartbeat("a.1")
        assert hanging_after(watch, others, MISSED_HEARTBEATS_MAX - 1) == []
    assert hanging_after(watch, others) == ["a.1"]
    assert hanging_after(watch, others, 60) == []


def test_a_worker_that_starts_again_may_take_long():
    watch = HangWatch()
    watch.heartbeat("a.1")
    watch.forget("a.1")
    assert hanging_after(watch, ["a.2"], 60) == []


def test_the_workers_of_another_gateway_kill_nobody():
    watch = HangWatch()
    watch.heartbeat("a.1")
    assert hanging_after(watch, ["b.1", "b.2"], 60) == []
