"""When one host sends which message."""

import pytest

from zmqim.node.alerts.core import CHECKS_PER_MINUTE, TRIES_MAX, Alerter
from zmqim.node.alerts.messages import text_of
from zmqim.node.alerts.records import State
from zmqim.node.alerts.status_check import Observation, StatusCheck
from zmqim.node.status.kinds import DATA_LOST, KINDS, START_FAILED

MINUTE = 60_000
DAY = 24 * 60


class Host:
    def __init__(self):
        self.now, self.tries, self.is_heard, self.texts = 0, 0, True, []
        self.core = Alerter("", State(), MINUTE, is_unclean=False)

    def restart(self, *, is_unclean=False):
        self.core = Alerter("", self.core.state(is_running=False), MINUTE, is_unclean=is_unclean)

    def run(self, minutes, *problems, serves=True):
        """Return the messages of some minutes in which the problems exist."""
        check = StatusCheck(frozenset(Observation(*one.split()) for one in problems), serves)
        heard = []
        for _ in range(int(minutes * CHECKS_PER_MINUTE)):
            self.now += MINUTE // CHECKS_PER_MINUTE
            self.core.see(self.now, check)
            for message in self.core.messages(self.now, self.now):
                self.tries += 1
                if self.is_heard:
                    self.core.sent(self.now, message)
                    self.texts.append(text_of(message, "shop", "host-1"))
                    heard.append(" ".join((message.kind.name, message.stage, *message.subjects)))
                else:
                    self.core.failed(self.now, self.now, message)
        return heard

    def refuse(self, kind):
        self.restart()
        if message := self.core.refusal(self.now, kind):
            self.core.sent(self.now, message)
        return message and message.stage


@pytest.fixture
def host():
    return Host()


@pytest.mark.promise("P34")
@pytest.mark.parametrize("name", sorted(KINDS.keys() - {"unclean_stop"}))
def test_each_lasting_problem_is_told_within_five_minutes_and_so_is_its_end(host, name):
    assert host.run(4.5, name, serves=False) == [f"{name} began"]
    assert host.run(2) == [f"{name} ended"]


def test_a_problem_of_the_cluster_leaves_time_for_a_second_sender():
    assert max(kind.minutes for kind in KINDS.values() if kind.is_shared) <= 3


def test_a_short_problem_is_not_told(host):
    assert host.run(0.75, "disk_full") + host.run(10) == []


@pytest.mark.promise("P34")
def test_a_problem_is_told_again_each_day_also_across_restarts(host):
    assert host.run(5, "disk_full") == ["disk_full began"]
    host.restart()
    assert host.run(DAY - 10, "disk_full") == []
    assert host.run(20, "disk_full") == ["disk_full lasts"]
    host.restart()
    assert host.run(5) == ["disk_full ended"]
    host.restart()
    assert host.run(5) == []


def test_a_full_disk_is_one_message_although_its_consequences_come_late_and_stay(host):
    outage = ("disk_full", "process_down storage-1", "no_leader", "public_address_down")
    assert host.run(60, *outage) == ["disk_full began"]
    assert host.run(60, *outage, "backup_failed", "process_dying storage-1") == []
    assert host.run(2, "backup_failed", "process_dying storage-1") == ["disk_full ended"]
    assert host.run(8, "process_dying storage-1") + host.run(10) == []


def test_a_consequence_that_outlasts_its_cause_is_told(host):
    assert host.run(5, "disk_full", "no_leader") == ["disk_full began"]
    assert host.run(5, "no_leader") == ["disk_full ended", "no_leader began"]


def test_a_process_that_has_been_down_for_long_hides_no_new_problem(host):
    first = "process_down gateway-1"
    assert host.run(60, first) == ["process_down began gateway-1"]
    assert host.run(5, first, "webhook_failing") == ["webhook_failing began"]
    assert host.run(5, first, "webhook_failing", "process_down router-1") == [
        "process_down lasts gateway-1 router-1"
    ]


def test_a_backup_disk_with_little_space_hides_no_later_failure(host):
    filling = "backup_disk_filling"
    assert host.run(5, filling, "backup_failed") == [f"{filling} began"]
    assert host.run(60, filling) == []
    assert host.run(5, filling, "backup_not_sent") == ["backup_not_sent began"]


@pytest.mark.promise("P34")
@pytest.mark.parametrize("delay", [0, 0.5, 4])
def test_no_milder_cause_hides_a_worse_effect(delay):
    pairs = [
        (cause, one) for one in KINDS.values() for cause in one.causes if cause.harm < one.harm
    ]
    assert len(pairs) > 20
    for cause, effect in pairs:
        host = Host()
        host.run(delay, cause.name)
        host.run(5, cause.name, effect.name, serves=False)
        assert sum(effect.what in text for text in host.texts) == 1, (cause.name, effect.name)
        host.restart()
        assert host.run(10, cause.name, effect.name, serves=False) == []


def test_a_chain_of_causes_hides_no_worse_effect(host):
    chain = ("disk_slow", "process_down storage-1")
    assert host.run(5, *chain) == ["disk_slow began"]
    assert host.run(4, *chain, "no_leader") == ["no_leader began"]


def test_a_process_that_is_down_does_not_hide_the_end_of_the_server(host):
    host.run(5, "process_down storage-1")
    assert host.refuse(START_FAILED) == "began"


def test_short_outages_do_not_hide_that_a_process_dies_again_and_again(host):
    dying, heard = "process_dying router-1", []
    for _ in range(5):
        heard += host.run(0.25, "process_down router-1") + host.run(0.75, dying)
    assert heard == ["process_dying began router-1"]


def test_a_problem_does_not_end_while_its_process_cannot_report_it(host):
    assert host.run(5, "data_damaged storage-1") == ["data_damaged began storage-1"]
    assert host.run(1.5, "process_down storage-1") + host.run(5, "data_damaged storage-1") == []


@pytest.mark.parametrize(("on", "off"), [(0.25, 0.25), (2, 2), (5, 30)])
def test_a_flapping_problem_is_no_flood(host, on, off):
    heard = []
    while host.now < DAY // 4 * MINUTE:
        heard += host.run(on, "disk_full") + host.run(off)
    assert 1 <= len(heard) <= 7
    assert heard[-1] == "disk_full began"
    assert host.run(260) == ["disk_full ended"]


def test_a_failed_message_is_retried_even_after_its_problem_is_over(host):
    host.is_heard = False
    host.run(30, "public_address_down")
    host.run(30)
    assert host.tries < 10
    host.is_heard = True
    assert host.run(35) == ["public_address_down began", "public_address_down ended"]


def test_the_tries_for_a_past_problem_are_bounded(host):
    host.is_heard = False
    host.run(5, "disk_full")
    host.run(1.5 * DAY)
    assert host.tries == TRIES_MAX


def test_repeated_refusals_are_one_message_and_end_when_the_chat_serves(host):
    assert [host.refuse(DATA_LOST), host.refuse(DATA_LOST)] == ["began", None]
    assert host.refuse(START_FAILED) is None  # For example, the restore has not finished.
    host.restart()
    assert host.run(1.5, serves=False) == []
    assert host.run(2) == ["data_lost ended"]


def test_an_unclean_stop_is_told_once_when_the_chat_is_back(host):
    host.restart(is_unclean=True)
    assert host.run(1, serves=False) == []
    host.restart()
    assert host.run(10) == ["unclean_stop ended"]
    host.restart()
    assert host.run(10) == []


def test_a_supervisor_that_is_killed_again_and_again_is_no_flood(host):
    heard = []
    for _ in range(120):
        host.restart(is_unclean=True)
        heard += host.run(1)
    assert len(heard) == 5
