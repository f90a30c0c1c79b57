"""The history of the load has true rates, and keeps one hour."""

from zmqim.bus.effects import ProcessSeen
from zmqim.bus.messages import Load
from zmqim.http_api.workers.load_history import LoadHistory


def gateway(name, seconds, messages, incarnation=1, state="alive"):
    load = Load(messages=messages, uptime_ms=1_000 * seconds, latency_p99_us=2_000)
    return ProcessSeen(name, "gateway", state, "localhost", incarnation, "", load)


def test_rates_add_up_and_leave_out_restarted_and_dead_gateways():
    history = LoadHistory()
    history.add(0, [gateway("a", 1, 900), gateway("b", 1, 900)])
    history.add(5_000, [gateway("a", 6, 950), gateway("b", 2, 920)])
    history.add(10_000, [gateway("a", 11, 1_000), gateway("b", 4, 1, incarnation=2)])
    history.add(15_000, [gateway("a", 11, 1_000, state="down")])
    found = [(one.sends, one.latency_p99_ms) for one in history.points]
    assert found == [(0, 2), (30, 2), (10, 2), (0, 0)]


def test_only_the_last_hour_stays():
    history = LoadHistory()
    for now_ms in range(0, 7_200_000, 5_000):
        history.add(now_ms, [])
    assert history.points[0].time_ms == 3_600_000
