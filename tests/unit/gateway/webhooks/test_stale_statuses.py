"""When gateways tell an application to read its table of online users again."""

import asyncio
import tomllib
from contextlib import suppress
from types import SimpleNamespace

import pytest
import structlog
from helpers.cores.webhook_gateway import none_deleted

from zmqim.bus.effects import View
from zmqim.gateway.application.http_post import PostResult, PostVerdict
from zmqim.gateway.plugin import SessionChanged
from zmqim.gateway.webhooks.delivery import Delivery
from zmqim.gateway.webhooks.stale_statuses import report_stale
from zmqim.gateway.webhooks.statuses import Statuses
from zmqim.limits import WEBHOOK_STATUSES_MAX
from zmqim.topology.loading import load
from zmqim.topology.released_topology import first_reader
from zmqim.topology.webhook_settings import STATUSES_STALE, settings_of

HOOK = f"""{{ url = "webhook://127.0.0.1:9/", name = "im", signed = false, events = [
    "user.onlinestatus", "{STATUSES_STALE}"] }}"""
TOPOLOGY = f"""
cluster = "test"
replicas = 1
gateway = [
    {{ name = "a", listeners = ["ws://127.0.0.1:5200"] }},
    {{ name = "b", listeners = ["ws://127.0.0.1:5201", {HOOK}] }},
    {{ name = "c", listeners = ["ws://127.0.0.1:5202", {HOOK}] }},
    {{ name = "d", listeners = ["ws://127.0.0.1:5203", {HOOK}] }},
]
router = [{{ name = "router" }}]
storage = [{{ name = "storage" }}]
"""
CHANGE = SessionChanged("ada", 0, False, 7, 0, 0)


class Over(Exception):
    """Ends the loop under test."""


class Process:
    """The port, the clock and the application of one gateway process."""

    def __init__(self, name, topology):
        self.name, self.context = name, SimpleNamespace(topology=topology)
        self.live, self.result = "a b c d", PostResult.YES
        self.second, self.posted_at = 0, []
        logger = structlog.wrap_logger(structlog.ReturnLogger())
        self.delivery = Delivery(
            "im", "host:1", self.post, None, self, logger, none_deleted, lambda _: asyncio.sleep(0)
        )
        self.statuses = Statuses(self.delivery, self, lambda: self.second)

    def view(self):
        return View(tuple(self.live.split()), (), ())

    def report(self, source, problem):
        self.problem = problem

    def count(self, counter, by=1):
        pass

    async def online_sessions(self, uids):
        return []

    async def post(self, event, body):
        if event == STATUSES_STALE:
            assert body == b'{"webhook":"im"}'
            self.posted_at.append(self.second)
        return PostVerdict(self.result)

    def run(self, steps):
        """Return the seconds of the POSTs in 100 s. `steps` has, by second, the live gateways, the
        application's response, or a number of changes to queue."""

        async def sleep(seconds):
            self.second += seconds
            match steps.get(self.second):
                case PostResult() as result:
                    self.result = result
                case str(live):
                    self.live = live
                case int(count):
                    for _ in range(count):
                        self.statuses.add(CHANGE)
            await self.statuses.tell()
            if self.second > 100:
                raise Over

        with suppress(Over):
            asyncio.run(report_stale(self, "im", self.delivery, self.statuses, sleep))
        return self.posted_at


@pytest.fixture
def topology(tmp_path):
    (tmp_path / "topology.toml").write_text(TOPOLOGY)
    return load(tmp_path / "topology.toml", key_needed=False)


@pytest.mark.parametrize(
    ("steps", "posts"),
    [
        pytest.param({}, {"b": [10], "c": []}, id="start"),
        pytest.param({35: "a b c"}, {"b": [10, 50], "c": []}, id="lost"),
        pytest.param({35: "a c d"}, {"c": [50], "d": []}, id="the first is lost"),
        pytest.param({35: "a b c", 49: "a c"}, {"c": [60]}, id="the first dies before its POST"),
        pytest.param({32: "a b c", 34: "a b c d"}, {"b": [10, 50], "c": []}, id="briefly away"),
        pytest.param({35: "a b", 65: "a b c d"}, {"b": [10, 50, 80]}, id="network partition"),
    ],
)
def test_the_first_live_gateway_with_the_webhook_reports_a_change(topology, steps, posts):
    assert {name: Process(name, topology).run(steps) for name in posts} == posts


def test_a_gateway_that_keeps_crashing_causes_one_event_in_each_round(topology):
    steps = {second: "a b c" if second % 2 else "a b c d" for second in range(100)}
    assert Process("b", topology).run(steps) == list(range(10, 101, 10))


@pytest.mark.parametrize(
    ("result", "posts"),
    [
        (PostResult.NOBODY, [10, 20, 30]),
        (PostResult.REFUSED, [10, 20, 30]),
        (PostResult.NEVER, [10]),
    ],
)
def test_the_event_is_retried_except_after_a_permanent_rejection(topology, result, posts):
    assert Process("b", topology).run({1: result, 25: PostResult.YES}) == posts


@pytest.mark.parametrize(
    ("steps", "posts"),
    [
        ({35: 1}, []),
        ({35: WEBHOOK_STATUSES_MAX + 1}, [50]),
        ({30: PostResult.NOBODY, 35: 1, 55: PostResult.YES}, [50, 60]),
    ],
)
def test_each_process_that_drops_entries_reports_that_itself(topology, steps, posts):
    assert Process("c", topology).run(steps) == posts


def test_the_events_of_online_status_need_no_log(topology):
    assert not settings_of(dict(topology.gateways[1].listeners[1].settings)).follows_logs


def test_a_topology_with_the_event_needs_release_0_9():
    assert first_reader(tomllib.loads(TOPOLOGY)).name == "0.9"
    without = TOPOLOGY.replace(f', "{STATUSES_STALE}"', "")
    assert first_reader(tomllib.loads(without)).name < "0.9"
