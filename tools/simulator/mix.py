"""Lets a seed choose its own mix of features and faults.

A seed takes only some of them. With all at once a cluster would hardly work, and one feature would
hide the mistakes of another (swarm testing, Groce 2012). Each feature has its own random numbers.
So a seed keeps the rest of its plan if you leave a feature out, or add a row to `FEATURES`.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace
from random import Random
from typing import Any, Final, NamedTuple

from tools.simulator.plan import (
    CALM,
    HOST_FAULTS,
    RECOVERY_MS,
    SPLITS,
    ZONE_FAULTS,
    Plan,
    draw,
    large,
)
from tools.simulator.world import MS, SECOND
from zmqim.bus.gossip.pace import CALM_AFTER_MS, SMALL_PROCESSES
from zmqim.limits import PROCESSES_MAX
from zmqim.storage.sizes import Sizes

KEEP_MS = 18_000
"""Time after which messages end in some runs. A gateway retries a message for 15 s. If messages
ended earlier, a retry could store a message a second time."""
RUSH_US = 5 * SECOND
"""Time for which the users with many calls act. Their calls are most of the cost of a run."""
ZONES = (
    "aaabbbccc+ad",
    "aaabbbccc+ad",
    "abcabc+abc",
    "aabbc+ccd",
    "aaaabbc+cb",
    "aaabc+bc",
    "aabc+bcd",
    "abc+abc",
    "aab+cbc",
    "abbcd+aee",
)
"""The zones of the first storages, and after the `+` the zones of those that may join."""


Change = Callable[[Plan, Random], Plan]

_MANY_HOSTS: Final = 24


class Feature(NamedTuple):
    """A kind of cluster, of fault or of user that a run may have."""

    chance: float
    change: Change
    needs: str = ""
    """An earlier feature. `chance` then counts only among the seeds that have it."""


def features_of(seed: int) -> list[str]:
    """Return the features that a seed chooses. Of two that are APART, the earlier one stays."""
    chosen: list[str] = []
    for name, feature in FEATURES.items():
        is_drawn = Random(f"{seed} has {name}").random() < feature.chance
        if is_drawn and not objection_to([*chosen, name]):
            chosen.append(name)
    return chosen


def objection_to(features: Collection[str]) -> str:
    """Return the reason why no run can have exactly these features, or an empty string."""
    for name in features:
        if name not in FEATURES:
            return f"There is no feature '{name}'. Choose from {', '.join(FEATURES)}."
        if (needed := FEATURES[name].needs) and needed not in features:
            return f"The feature {name} needs {needed}. Name both."
    for name, others, reason in APART:
        for other in others:
            if name in features and other in features:
                return f"No run has both {name} and {other}: {reason}."
    return ""


def mix(seed: int, features: Collection[str] | None = None) -> Plan:
    """Return the plan of a seed, with these features or with those that the seed chooses."""
    chosen = features_of(seed) if features is None else features
    assert not objection_to(chosen), objection_to(chosen)
    random = Random(f"{seed} cluster")
    plan = draw(random)
    faults = [fault for fault in plan.faults if fault != "clock"]  # Wrong clocks are features.
    random.shuffle(faults)
    plan = replace(small(plan), faults=tuple(faults), skew_ms=0, features=tuple(chosen))
    pause_ms = random.choice(((200, 700), (500, 1_500)))
    plan = replace(plan, safety_us=random.randint(5, 8) * SECOND, fault_pause_ms=pause_ms)
    for name, feature in FEATURES.items():
        if name in chosen:
            plan = feature.change(plan, Random(f"{seed} {name}"))
    begin = random.randint(0, plan.safety_us - RUSH_US)
    return replace(plan, rush_us=(begin, begin + RUSH_US))


def small(plan: Plan) -> Plan:
    """Return the plan with few processes and messages, so that a run takes little time."""
    return replace(
        plan,
        gateways=min(plan.gateways, 2),
        routers=min(plan.routers, 2),
        partitions=min(plan.partitions, 4),
        people=min(plan.people, 3),
        manners=replace(plan.manners, think_ms=(200, 1_500)),
    )


def _setting(**fields: Any) -> Change:
    return lambda plan, _: replace(plan, **fields)


def _sizing(**fields: Any) -> Change:
    return lambda plan, _: replace(plan, sizes=plan.sizes._replace(**fields))


def _striking(*faults: str, alone: float = 0.0) -> Change:
    """Add faults. With the chance `alone` they replace the earlier faults and the weather, because
    some checks judge only a cluster that nothing else disturbs."""

    def change(plan: Plan, random: Random) -> Plan:
        if random.random() < alone:
            plan = replace(plan, faults=(), weather=CALM)
        return replace(plan, faults=(*random.sample(faults, len(faults)), *plan.faults))

    return change


def _large(plan: Plan, random: Random) -> Plan:
    routers = random.choice((10, 20))
    largest = large(100, routers, PROCESSES_MAX - 100 - routers, partitions=128)
    return replace(largest, features=plan.features)


def _many_hosts(plan: Plan, _: Random) -> Plan:
    """Give the cluster the topology of `zmqim init` for 24 small hosts."""
    hosts = _MANY_HOSTS
    sized = replace(plan, gateways=hosts, routers=6, storages=hosts, replicas=3, partitions=32)
    return replace(sized, storage_teams=True, faults=(*HOST_FAULTS, *plan.faults))


def _busy(plan: Plan, random: Random) -> Plan:
    manners = replace(plan.manners, think_ms=random.choice(((20, 150), (50, 600))))
    partitions = random.choice((2, 8))
    return replace(plan, gateways=3, routers=3, partitions=partitions, people=5, manners=manners)


def _few_heartbeats(plan: Plan, _: Random) -> Plan:
    """Make the cluster large enough to skip heartbeats, and let the faults meet calm processes."""
    pause_ms = (2 * CALM_AFTER_MS, 3 * CALM_AFTER_MS)
    idle = plan.idle_gateways + max(0, SMALL_PROCESSES + 1 - plan.processes)
    return replace(plan, idle_gateways=idle, fault_pause_ms=pause_ms, safety_us=20 * SECOND)


def _elections(plan: Plan, _: Random) -> Plan:
    storages, replicas = max(plan.storages, 3), max(plan.replicas, 3)
    return replace(plan, storages=storages, replicas=replicas, elections=1)


def _replacing(plan: Plan, random: Random) -> Plan:
    storages, replicas = random.choice(((4, 3), (4, 3), (4, 3), (5, 3), (5, 3), (3, 3), (3, 2)))
    plan = replace(plan, storages=storages, replicas=replicas, routers=1, replace_after=1)
    safety_us = plan.patience_us + random.randint(5, 20) * SECOND
    # A new leader of the meta group begins to wait again, so the faults are rare.
    return replace(plan, fault_pause_ms=(5_000, 40_000), safety_us=safety_us)


def _zones(plan: Plan, random: Random) -> Plan:
    first, spare = random.choice(ZONES).split("+")
    return replace(
        _striking(*ZONE_FAULTS, alone=0.5)(plan, random),
        zones=first + spare,
        storages=len(first),
        replicas=random.choice((3, 3, 3, 5)) if len(first) >= 5 else 3,
        cut_ms=(1_000, 4_000, 9_000, 9_000),
    )


def _long_split(plan: Plan, random: Random) -> Plan:
    """Split the network of three hosts, one split at a time."""
    cut_ms = random.choice((1_000, 2_500, 4_000, 9_000, 17_000, 25_000, 40_000))
    pause_ms = cut_ms + RECOVERY_MS
    return replace(
        plan,
        gateways=3,
        routers=random.choice((3, 3, 4)),
        storages=3,
        replicas=random.choice((3, 3, 3, 1)),
        people=5,
        listeners=4,
        weather=CALM,
        faults=(random.choice(("cut_host", "cut_two_hosts")), random.choice(SPLITS)),
        cut_ms=(cut_ms,),
        heal_spread_ms=random.choice((500, 5_000)),
        one_split=True,
        fault_pause_ms=(pause_ms, pause_ms + 2_000),
        safety_us=max(30_000, pause_ms + 6_000) * MS,
    )


def _narrow_link(plan: Plan, random: Random) -> Plan:
    """Put one host behind a link of 2 or 20 Mbit/s. The gossip of 24 hosts would fill the first."""
    rate = random.choice((250, 2_500) if plan.storages < _MANY_HOSTS else (2_500,))
    return replace(plan, narrow_link=(rate, random.choice((0, 10))))


def _refusals(plan: Plan, random: Random) -> Plan:
    """Let the bus refuse messages, and repeat no frame. Otherwise a router could answer BUSY to one
    copy of a SEND and pass the other copy on. With TCP there is no second copy."""
    weather = replace(plan.weather, refuse=random.choice((0.02, 0.25)), duplicate=0.0)
    return replace(plan, weather=weather)


def _deletes(plan: Plan, random: Random) -> Plan:
    sizes = plan.sizes._replace(erase_wait_ms=random.choice((200, 2_000)))
    return replace(plan, deletes=True, readers=random.random() < 0.6, sizes=sizes)


def _retention(plan: Plan, _: Random) -> Plan:
    sizes = plan.sizes._replace(keep_ms=((0, KEEP_MS),), day_ms=1_000)
    return replace(plan, sizes=sizes, safety_us=max(plan.safety_us, (KEEP_MS + 8_000) * MS))


def _seals(plan: Plan, random: Random) -> Plan:
    """In half of the plans, the storages seal and erase only at the operator's request."""
    sizes, usual = plan.sizes._replace(garbage_rows=random.choice((2, 64))), Sizes()
    if random.randrange(2):
        sizes = sizes._replace(segment_bytes=usual.segment_bytes, erase_wait_ms=usual.erase_wait_ms)
    return replace(plan, seals=True, sizes=sizes)


def _long_lists(plan: Plan, _: Random) -> Plan:
    # With chunks of a few rows, a snapshot of these lists would take minutes.
    sizes = plan.sizes._replace(chunk_bytes=20_000, chunk_rows=500)
    return replace(plan, long_lists=True, sizes=sizes)


def _threads(plan: Plan, _: Random) -> Plan:
    return replace(plan, threads=True, sizes=plan.sizes._replace(threads=True))


def _rooms(plan: Plan, _: Random) -> Plan:
    # With chunks of a few rows, a snapshot after a burst would take minutes.
    sizes = plan.sizes._replace(chunk_bytes=20_000, chunk_rows=500)
    return replace(plan, live_room=True, sizes=sizes)


FEATURES: Final = {
    "large": Feature(0.0, _large),
    "busy": Feature(0.08, _busy),
    "many_hosts": Feature(0.01, _many_hosts),
    "long_faults": Feature(0.1, _setting(safety_us=20 * SECOND, fault_pause_ms=(800, 4_000))),
    "long_split": Feature(0.03, _long_split),
    "replacing": Feature(0.02, _replacing),
    "zones": Feature(0.07, _zones),
    "teams": Feature(0.4, _setting(storage_teams=True), "zones"),
    "few_heartbeats": Feature(0.02, _few_heartbeats),
    "moves": Feature(0.25, lambda plan, random: replace(plan, changes=random.randint(1, 8))),
    "elections": Feature(0.05, _elections),
    "short_logs": Feature(0.15, _setting(short_logs=True)),
    "sliced_reads": Feature(0.15, _sizing(slice_work=8)),
    "host_faults": Feature(0.15, _striking(*HOST_FAULTS)),
    "power_cuts": Feature(0.1, _striking("power_cut")),
    "narrow_link": Feature(0.4, _narrow_link),
    "refusals": Feature(0.1, _refusals),
    "clock_skew": Feature(0.15, _setting(skew_ms=2_000)),
    "clock_jumps": Feature(0.12, _striking("clock", alone=0.3)),
    "clock_leaps": Feature(0.08, _striking("clock_leap", "clock_leap", "kill_everyone")),
    "deletes": Feature(0.35, _deletes),
    "deleted_streams": Feature(0.35, _setting(deletes_streams=True, readers=True), "deletes"),
    "retention": Feature(0.2, _retention, "deletes"),
    "erased_strangers": Feature(0.35, _setting(erases_strangers=True), "deletes"),
    "purges": Feature(0.3, _setting(purges=True), "deletes"),
    "seals": Feature(0.5, _seals, "deletes"),
    "erasure_status": Feature(0.4, _setting(asks_erasure=True), "seals"),
    "stopped_streams": Feature(0.5, _setting(stops_streams=True)),
    "webhook": Feature(0.25, _setting(webhook=True)),
    "removed_webhook": Feature(0.25, _setting(removes_webhook=True), "webhook"),
    "picky_application": Feature(0.6, _setting(picky_application=True), "webhook"),
    "backups": Feature(0.15, _setting(backups=True)),
    "lists": Feature(0.15, _setting(lists=True)),
    "long_lists": Feature(0.15, _long_lists, "lists"),
    "friends_only": Feature(0.25, _sizing(friends_only=True), "lists"),
    "commands": Feature(0.08, _setting(binds=True)),
    "transients": Feature(0.2, _setting(transients=True, fickle=True)),
    "rival_backends": Feature(0.15, _setting(rival_backends=3)),
    "rival_admins": Feature(0.12, _setting(rival_admins=2)),
    "last_seats": Feature(0.12, _setting(rival_joiners=1)),
    "edits": Feature(0.12, _setting(editors=2)),
    "read_marks": Feature(0.15, _setting(markers=2)),
    "reports": Feature(0.12, _setting(reporters=True)),
    "files": Feature(0.15, _setting(uploaders=2)),
    "broken_uploads": Feature(1.0, _setting(breaks_uploads=True), "files"),
    "audited_bans": Feature(0.1, _setting(audited_bans=True)),
    "notifications": Feature(0.15, _setting(phones=6)),
    "logins": Feature(0.15, _setting(phone_changers=20)),
    "presence": Feature(0.15, _setting(onlookers=10)),
    "resumes": Feature(0.25, _setting(tracked_apps=True)),
    "threads": Feature(0.15, _threads),
    "reused_groups": Feature(0.45, _setting(reuses_groups=True), "deletes"),
    "reused_communities": Feature(0.5, _setting(reuses_communities=True), "reused_groups"),
    "reminders": Feature(0.045, _setting(absentees=5)),
    "rooms": Feature(0.1, _rooms),
    "tenants": Feature(0.0, _setting(tenants=True)),
}
"""The features in the order in which they change a plan. Those that take long are rare."""

_WRONG_CLOCKS: Final = ("clock_skew", "clock_jumps", "clock_leaps")
APART: Final = (
    ("retention", _WRONG_CLOCKS, "the checks calculate the age of a message from the right time"),
    ("files", _WRONG_CLOCKS, "the check calculates the end of a file from the right time"),
    ("notifications", ("clock_jumps", "clock_leaps"), "a message that looks old is not notified"),
    (
        "retention",
        ("notifications", "purges", "erased_strangers", "reused_groups"),
        "their messages must stay",
    ),
    ("retention", ("audited_bans",), "their audit entries must stay"),
    ("friends_only", ("notifications", "erased_strangers"), "their users write to strangers"),
    ("notifications", ("few_heartbeats", "large"), "their idle gateways cannot run the notifier"),
    ("reminders", _WRONG_CLOCKS, "the check calculates the due time from the right time"),
    ("reminders", ("retention", "friends_only"), "strangers write messages that must stay"),
    ("reminders", ("few_heartbeats", "large"), "their idle gateways cannot send reminders"),
    ("picky_application", ("seals", "removed_webhook"), "its webhook holds the log until the end"),
    ("clock_leaps", ("clock_jumps",), "a jump stands for a leap that a process believes"),
    ("elections", ("moves", "replacing"), "the check knows only the first place of each replica"),
    ("long_split", ("replacing", "zones"), "each needs its own number of storages"),
    ("many_hosts", ("long_split", "replacing", "zones"), "each needs its own number of storages"),
)
"""The features that no run can judge together: a feature, the other ones, and the reason."""
