"""The faults of a run. Each seed draws some kinds of faults, because with all of them most clusters
would hardly work at all (swarm testing, Groce 2012)."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from random import Random
from typing import Any

from zmqim.gossip.pace import CALM_AFTER_MS, SMALL_PROCESSES
from zmqim.ids import NodeName
from zmqim.limits import FAR_BEHIND_ENTRIES, MINUTE_MS, PROCESSES_MAX
from zmqim.sim.cluster.clocks import ClockLeaps
from zmqim.sim.cluster.network import Network, Weather
from zmqim.sim.cluster.nodes import Node, StorageNode
from zmqim.sim.cluster.outages import Outages
from zmqim.sim.users.people.clients import Manners
from zmqim.sim.world import MS, SECOND, World
from zmqim.storage.sizes import Sizes

FAULTS = (
    "kill_gateway",
    "kill_router",
    "kill_storage",
    "crash_in_turn",
    "kill_everyone",
    "cut_one_way",
    "cut_both_ways",
    "isolate",
    "reset",
    "pause",
    "disk_full",
    "clock",
)
COMPARED_ENTRIES = 16
"""Number of entries after which replicas are compared. It is small because the logs of a run are
short."""
DISK_FAULTS = ("bury_storage", "damage_rows", "lose_disk", "lose_disk_and_rows")
"""Additional faults of some runs."""
HOST_FAULTS = ("kill_host", "cut_host", "cut_two_hosts")
"""Faults of clusters in which several processes share a host."""
ZONE_FAULTS = ("kill_zone", "cut_zone")
"""Faults of clusters with zones."""
LOST_DISKS = ("lose_disk", "lose_disk_and_rows", "lose_zone")
SPLITS = ("cut_one_way", "cut_both_ways", "isolate", "cut_host", "cut_two_hosts", "reset", "pause")
"""Faults that take links down while the processes live on."""


@dataclass(frozen=True)
class Plan:
    """The size of a cluster, its load and its faults."""

    gateways: int
    routers: int
    storages: int
    replicas: int
    partitions: int
    people: int
    groups: int
    big_group: bool
    fickle: bool
    """True if a member leaves a group and comes back."""
    rivals: bool
    """True if two devices of one person compete for one device flag."""
    safety_us: int
    weather: Weather
    sync_us: tuple[int, int]
    skew_ms: int
    faults: tuple[str, ...]
    fault_pause_ms: tuple[int, int]
    manners: Manners
    sizes: Sizes = field(default_factory=Sizes)
    kinds: bool = False
    """True if there are other channel types than group and person."""
    readers: bool = False
    """True if some people read conversations and acknowledge commands, and some applications stream
    answers. In a plan with `deletes`, they stream only with `deletes_streams`."""
    changes: int = 0
    """Number of times that storages join or leave, or that the number of replicas changes."""
    short_logs: bool = False
    """True if each fault also makes the storages drop log entries that followers still lack."""
    idle_gateways: int = 0
    """Number of further gateways without clients. They have an `IdleCore`."""
    elections: int = 0
    """Number of storages that are killed one by one at the end, to measure the elections."""
    deletes: bool = False
    """True if an application deletes messages, clears channels and erases a user. Some of these
    plans also keep messages for a short time only."""
    deletes_streams: bool = False
    """True if a plan with `deletes` and `readers` also has streams, whose messages are deleted."""
    purges: bool = False
    """True if a plan with `deletes` also has erasure jobs, whose runs break off."""
    seals: bool = False
    """True if an operator runs `zmqim segment seal` during the faults, and again after them."""
    webhook: bool = False
    """True if a webhook follows the logs."""
    lists: bool = False
    """True if a backend changes blacklists and whitelists, and sends under their rules."""
    long_lists: bool = False
    """True if some of these changes have more uids than fit into one log entry."""
    binds: bool = False
    """True if people bind to the commands of groups, and join and leave these groups."""
    backups: bool = False
    """True if an operator makes backups and archives the log."""
    replace_after: int = 0
    """The key of the topology, in minutes. If it is not 0, storages stay away for about so long."""
    asks_erasure: bool = False
    """True if an application asks whether the erasure of a user is complete."""
    removes_webhook: bool = False
    """True if the webhook stops during the faults, and an operator makes the cluster forget it."""
    onlookers: int = 0
    """Number of people who subscribe to each other's presence."""
    phone_changers: int = 0
    """Number of people who sign in on one new phone after the other. Some are logged out."""
    cut_ms: tuple[int, ...] = (200, 1_000, 4_000, 9_000)
    """The possible durations of a cut."""
    heal_spread_ms: int = 500
    """Maximum time from the first link that a cut gives back to the last one."""
    one_split: bool = False
    """True if a cut begins only after the cluster has recovered from the cut before."""
    listeners: int = 0
    """Number of clients that only receive. No unanswered message closes their sessions."""
    zones: str = ""
    """A letter for the zone of each storage, also of those that the operator may add. With "aab",
    storage-3 is in zone b. Empty if the topology names no zones."""
    storage_teams: bool = False
    """The key of the topology."""
    rival_backends: int = 0
    """Number of users and groups that several backends change at once, also after failed calls."""
    rival_admins: int = 0
    """Number of groups whose owners and admins change them at once."""
    rival_joiners: int = 0
    """Number of groups in which two people want the last seat of a link."""
    uploaders: int = 0
    """Number of users who upload files, and end their messages."""
    reporters: bool = False
    """True if users report messages whose senders recall them or are erased."""
    phones: int = 0
    """Number of users with a closed app that gets notifications."""
    transients: bool = False
    """True if the backend sends many messages with `no_persist` to the channel that the `fickle`
    member leaves."""
    markers: int = 0
    """Number of groups whose members send read marks as EVENTs."""
    editors: int = 0
    """Number of groups whose messages change while devices are away."""

    @property
    def processes(self) -> int:
        """Number of processes of the cluster."""
        return self.gateways + self.idle_gateways + self.routers + self.storages

    @property
    def moves_replicas(self) -> bool:
        """True if the cluster may get a new placement."""
        return self.changes > 0 or self.replace_after > 0

    @property
    def patience_us(self) -> int:
        """Time after which the cluster replaces a storage that is away."""
        return self.replace_after * MINUTE_MS * MS

    @property
    def may_delay_pushes(self) -> bool:
        """True if a push can be long on its way: frames get lost, a split meets another fault,
        or both sides of a split have leaders."""
        weather = self.weather
        if weather.drop or weather.reorder or weather.duplicate or self.replace_after:
            return True
        is_harmless = self.one_split and self.replicas > 1
        return not is_harmless and not {*SPLITS, "cut_zone"}.isdisjoint(self.faults)

    @property
    def has_only_zone_faults(self) -> bool:
        """True if nothing but the failure of a zone disturbs the storages."""
        is_steady = self.weather == CALM and not self.replace_after
        return is_steady and set(self.faults) <= set(ZONE_FAULTS)

    @property
    def may_have_gaps(self) -> bool:
        """True if a webhook may lose log entries, because a storage gets a snapshot or its logs get
        too large."""
        has_disk_faults = not set(DISK_FAULTS).isdisjoint(self.faults)
        return self.short_logs or self.moves_replicas or has_disk_faults

    @property
    def knows_clocks(self) -> bool:
        """True if each leader always hears the clock of another storage."""
        is_steady = set(self.faults) <= {"clock"} and not self.moves_replicas and not self.elections
        return is_steady and self.replicas > 1 and self.weather == CALM


CALM = Weather()
"""Weather that drops, repeats and reorders nothing."""


def draw(random: Random) -> Plan:
    """Return a random plan."""
    plan = _with_sizes(_drawn(random), random)
    plan = replace(plan, kinds=random.randrange(3) == 0)
    return replace(plan, readers=random.randrange(4) == 0)


def draw_changing(random: Random) -> Plan:
    """Return a random plan in which storages join and leave, and the number of replicas changes."""
    plan = replace(draw(random), changes=random.randint(1, 4))
    if random.randrange(4):
        # A small cluster with few messages takes little time, so more seeds can run, with more
        # changes each.
        plan = replace(
            plan,
            gateways=1,
            routers=min(plan.routers, 2),
            partitions=min(plan.partitions, 4),
            people=min(plan.people, 3),
            big_group=False,
            manners=replace(plan.manners, think_ms=(200, 1_500)),
            changes=random.randint(3, 8),
        )
    return replace(plan, short_logs=random.randrange(3) == 0)


def draw_small(random: Random) -> Plan:
    """Return a random plan for a small cluster. A run takes little time, and each partition still
    meets many faults."""
    plan = _drawn(random)
    small = replace(
        plan,
        gateways=min(plan.gateways, 2),
        routers=min(plan.routers, 2),
        storages=3,
        replicas=3,
        partitions=2,
        people=2,
        groups=1,
        big_group=False,
        safety_us=20 * SECOND,
        manners=replace(plan.manners, think_ms=(200, 1_500)),
    )
    small = _with_sizes(small, random)
    return replace(small, readers=random.randrange(4) == 0)


def draw_large(random: Random) -> Plan:
    """Return a random plan for the largest cluster."""
    routers = random.choice((10, 20))
    return large(100, routers, PROCESSES_MAX - 100 - routers, partitions=128)


def draw_calm(random: Random) -> Plan:
    """Return a random plan whose cluster is large enough to skip heartbeats. The faults are so
    rare that they meet calm processes."""
    plan = large(random.choice((4, 6)), 3, SMALL_PROCESSES - 6, partitions=8)
    return replace(
        plan,
        faults=(*random.sample(plan.faults, 2), *random.sample(SPLITS, 2)),
        fault_pause_ms=(2 * CALM_AFTER_MS, 3 * CALM_AFTER_MS),
        safety_us=20 * SECOND,
        manners=Manners(think_ms=(500, 4_000)),
        elections=1,
    )


def large(storages: int, routers: int, gateways: int, partitions: int) -> Plan:
    """Return the plan for a cluster of this size. There is one host for each storage."""
    return Plan(
        gateways=3,
        idle_gateways=gateways - 3,
        routers=routers,
        storages=storages,
        replicas=3,
        partitions=partitions,
        people=6,
        groups=2,
        big_group=False,
        fickle=False,
        rivals=False,
        safety_us=10 * SECOND,
        weather=Weather(),
        sync_us=(100, 600),
        skew_ms=0,
        faults=("kill_gateway", "kill_router", "kill_storage", "isolate", "kill_host", "cut_host"),
        fault_pause_ms=(300, 900),
        manners=Manners(think_ms=(200, 1_500)),
        elections=3,
    )


def draw_deleting(random: Random) -> Plan:
    """Return a random plan in which messages are deleted while people read their conversations. In
    half of these plans, messages also end after KEEP_MS. The clocks are correct then, because a
    clock that jumps could end all messages at once."""
    plan = replace(draw(random), deletes=True, readers=True)
    sizes = plan.sizes._replace(erase_wait_ms=random.choice((200, 2_000)))
    if random.random() < 0.5:
        return replace(plan, sizes=sizes)
    sizes = sizes._replace(keep_ms=((0, KEEP_MS),), day_ms=1_000)
    faults = tuple([fault for fault in plan.faults if fault != "clock"])
    return replace(plan, sizes=sizes, faults=faults, skew_ms=0, safety_us=2 * KEEP_MS * MS)


def draw_deleting_streams(random: Random) -> Plan:
    """Return a random plan in which messages are deleted while their streams are written."""
    plan = draw_deleting(random)
    manners = replace(plan.manners, think_ms=(200, 1_500))  # The streams are most of the load.
    return replace(plan, deletes_streams=True, manners=manners)


def draw_purging(random: Random) -> Plan:
    """Return a plan in which an operator purges users, and no message expires."""
    return replace(draw(random), deletes=True, purges=True)


def draw_sealing(random: Random) -> Plan:
    """Return a random plan in which an operator seals while messages are deleted. In half of these
    plans, the storages seal and erase only at the operator's request. In a third, replicas move."""
    plan = random.choice((draw_deleting, draw_deleting_streams))(random)
    sizes, usual = plan.sizes._replace(garbage_rows=random.choice((2, 64))), Sizes()
    if random.randrange(2):
        sizes = sizes._replace(segment_bytes=usual.segment_bytes, erase_wait_ms=usual.erase_wait_ms)
    return replace(plan, seals=True, sizes=sizes, changes=random.choice((0, 0, 3)))


def draw_webhook(random: Random) -> Plan:
    """Return a random plan with a webhook. In most of these plans replicas move, or an operator
    seals."""
    return replace(random.choice((draw, draw_changing, draw_sealing))(random), webhook=True)


def draw_lists(random: Random) -> Plan:
    """Return a random plan in which lists change and people bind to commands. In half of these
    plans replicas move. A quarter of the plans has long lists, and another one friends only."""
    plan = replace(random.choice((draw, draw_changing))(random), lists=True, binds=True)
    plan = replace(plan, rival_backends=3, transients=True)
    dice = random.randrange(4)
    if dice:
        return replace(plan, sizes=plan.sizes._replace(friends_only=dice == 1))
    # With chunks of a few rows, a snapshot of these lists would take minutes.
    sizes = plan.sizes._replace(chunk_bytes=20_000, chunk_rows=500)
    return replace(plan, long_lists=True, sizes=sizes)


def draw_backups(random: Random) -> Plan:
    """Return a random plan with backups. In most of these plans replicas move, or an operator seals
    while messages are deleted. Half of the plans have a webhook, whose position a backup keeps."""
    plan = draw_webhook(random)
    return replace(_with_small_load(plan), backups=True, webhook=random.randrange(2) == 0)


def _with_small_load(plan: Plan) -> Plan:
    """Return the plan with few processes and messages, so that a run takes little time."""
    return replace(
        plan,
        gateways=1,
        routers=min(plan.routers, 2),
        partitions=min(plan.partitions, 4),
        people=min(plan.people, 3),
        big_group=False,
        manners=replace(plan.manners, think_ms=(200, 1_500)),
    )


def draw_replacing(random: Random) -> Plan:
    """Return a random plan in which storages stay away until the cluster replaces them. In a third
    of these plans an operator changes the cluster at the same time."""
    storages, replicas = random.choice(((4, 3), (4, 3), (4, 3), (5, 3), (5, 3), (3, 3), (3, 2)))
    plan = replace(_drawn(random), storages=storages, replicas=replicas)
    plan = replace(
        _with_small_load(_with_sizes(plan, random)),
        replace_after=1,
        changes=random.choice((0, 0, 4)),
        short_logs=random.randrange(3) == 0,
        # A new leader of the meta group begins to wait again, so the faults are rare.
        fault_pause_ms=(MINUTE_MS // 12, MINUTE_MS * 2 // 3),
        routers=1,
        people=2,
        manners=replace(plan.manners, think_ms=(500, 4_000)),
    )
    return replace(plan, safety_us=plan.patience_us + random.randint(5, 20) * SECOND)


def draw_forgetting(random: Random) -> Plan:
    """Return a random plan in which an operator seals, and an application asks whether an erasure
    is complete. In half of these plans a webhook is removed."""
    plan, has_webhook = draw_sealing(random), random.randrange(2) == 0
    return replace(
        _with_small_load(plan), asks_erasure=True, webhook=has_webhook, removes_webhook=has_webhook
    )


def draw_edits(random: Random) -> Plan:
    """Return a random plan in which messages change, together with the faults of another kind of
    run: moving replicas, seals and retention, backups, splits or lost zones."""
    other = random.choice(
        (draw, draw_changing, draw_sealing, draw_backups, draw_splits, draw_zones)
    )
    plan = other(random)
    plan = plan if plan.one_split else _with_small_load(plan)
    return replace(plan, editors=2, markers=2, phone_changers=0)


def draw_files(random: Random) -> Plan:
    """Return a random plan with files. In most of these plans replicas move, or an operator seals
    or makes backups."""
    other = random.choice((draw, draw_changing, draw_sealing, draw_backups))
    return with_files(_with_small_load(other(random)))


def with_files(plan: Plan) -> Plan:
    """Return the plan with uploads. Its clocks are correct, because the check knows deadlines."""
    faults = tuple([fault for fault in plan.faults if fault != "clock"])
    return replace(plan, uploaders=4, faults=faults, skew_ms=0)


def draw_phones(random: Random) -> Plan:
    """Return a random plan with notifications. Its clocks are correct and its messages stay,
    because the check knows no ages."""
    plan = _with_small_load(random.choice((draw, draw_changing, draw_splits))(random))
    faults = tuple([fault for fault in plan.faults if fault != "clock"])
    sizes = plan.sizes._replace(keep_ms=())
    return replace(plan, phones=10, phone_changers=0, faults=faults, skew_ms=0, sizes=sizes)


def draw_clocks(random: Random) -> Plan:
    """Return a random plan with one or three replicas, in which clocks leap by days and by
    centuries while processes restart."""
    replicas = random.choice((1, 3))
    faults = ("clock_leap", "clock_leap", "kill_storage", "kill_everyone")
    plan = replace(draw_small(random), storages=replicas, replicas=replicas, readers=True)
    return replace(plan, faults=faults, fault_pause_ms=(500, 2_000))


def draw_logins(random: Random) -> Plan:
    """Return a random plan in which logins compete, at several gateways."""
    return replace(
        draw_small(random),
        gateways=random.choice((2, 3)),
        routers=random.choice((1, 2, 3)),
        readers=False,
        phone_changers=30,
    )


def draw_presence(random: Random) -> Plan:
    """Return a random plan in which people watch each other come and go, at several gateways."""
    return replace(draw_logins(random), phone_changers=0, onlookers=10)


def draw_splits(random: Random) -> Plan:
    """Return a random plan for three hosts whose network splits, one split at a time."""
    cut_ms = random.choice((1_000, 2_500, 4_000, 9_000, 17_000, 25_000, 40_000))
    pause_ms = cut_ms + RECOVERY_MS
    return replace(
        draw_logins(random),
        gateways=3,
        routers=random.choice((3, 3, 4)),
        replicas=random.choice((3, 3, 3, 1)),
        people=5,
        rivals=False,
        weather=CALM,
        faults=(random.choice(("cut_host", "cut_two_hosts")), random.choice(SPLITS)),
        cut_ms=(cut_ms,),
        heal_spread_ms=random.choice((500, 5_000)),
        one_split=True,
        listeners=4,
        rival_backends=3,
        transients=True,
        fault_pause_ms=(pause_ms, pause_ms + 2_000),
        safety_us=max(40_000, 2 * pause_ms) * MS,
        manners=Manners(think_ms=(300, 3_000)),
    )


RECOVERY_MS = 12_000
"""Time from the end of a split to the next one. It also covers the longest pause of a process."""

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


def draw_zones(random: Random) -> Plan:
    """Return a random plan in which whole zones fail. In most of these plans an operator changes
    the cluster. Half of the plans have other faults too, and a few have `replace_after`."""
    first, spare = random.choice(ZONES).split("+")
    plan = draw_replacing(random) if random.randrange(8) == 0 else _draw_for_zones(random)
    return replace(
        plan,
        zones=first + spare,
        storages=len(first),
        replicas=random.choice((3, 3, 3, 5)) if len(first) >= 5 else 3,
        faults=(*plan.faults, *ZONE_FAULTS),
        cut_ms=(1_000, 4_000, 9_000, 9_000),
    )


def draw_teams(random: Random) -> Plan:
    """Return a random plan with zones, in which the storages form teams."""
    return replace(draw_zones(random), storage_teams=True)


def _draw_for_zones(random: Random) -> Plan:
    plan = _with_small_load(_with_sizes(replace(_drawn(random), replicas=3), random))
    plan = replace(plan, changes=random.choice((0, 4, 8)), safety_us=20 * SECOND, routers=1)
    return plan if random.randrange(2) else replace(plan, faults=(), weather=CALM)


WORLDS: dict[str, Callable[[Random], Plan]] = {
    "": draw,
    "small": draw_small,
    "changing": draw_changing,
    "large": draw_large,
    "calm": draw_calm,
    "deletes": draw_deleting,
    "streams": draw_deleting_streams,
    "purges": draw_purging,
    "seals": draw_sealing,
    "webhooks": draw_webhook,
    "lists": draw_lists,
    "backups": draw_backups,
    "replacing": draw_replacing,
    "forgetting": draw_forgetting,
    "edits": draw_edits,
    "files": draw_files,
    "phones": draw_phones,
    "logins": draw_logins,
    "presence": draw_presence,
    "splits": draw_splits,
    "zones": draw_zones,
    "teams": draw_teams,
    "clocks": draw_clocks,
}
"""The kinds of runs, each with the function that draws its plans. The usual kind has no name."""

KEEP_MS = 18_000
"""Time after which messages end in some runs. A gateway retries a message for 15 s. If messages
ended earlier, a retry could store a message a second time."""


def _drawn(random: Random) -> Plan:
    def one_in(count: int) -> bool:
        return random.randrange(count) == 0

    known = sorted(random.sample(FAULTS, random.randint(1, 5)), key=FAULTS.index)
    slow = one_in(4)
    weather = Weather(
        delay_us=(500, 30_000) if slow else (50, 1_500),
        drop=random.choice((0.001, 0.01, 0.05)) if one_in(3) else 0.0,
        duplicate=random.choice((0.01, 0.1)) if one_in(3) else 0.0,
        reorder=random.choice((0.01, 0.1)) if one_in(3) else 0.0,
        stale=random.choice((0.0, 0.5, 1.0)),
        heartbeat_drop=random.choice((0.05, 0.2)) if one_in(3) else 0.0,
    )
    if "disk_full" in known:
        # A gateway might accept the first copy of a frame and refuse the second one. With TCP there
        # is no second copy.
        weather.duplicate = 0.0
    low = random.choice((300, 800, 2_000))
    storages, replicas = random.choice(((1, 1), (2, 1), (2, 2), (3, 3), (3, 3), (4, 3), (5, 5)))
    return Plan(
        gateways=random.choice((1, 2, 2, 3)),
        routers=random.choice((1, 2, 2, 3)),
        storages=storages,
        replicas=replicas,
        partitions=random.choice((2, 4, 8)),
        people=random.randint(2, 5),
        groups=random.randint(1, 2),
        big_group=one_in(4),
        fickle=one_in(2),
        rivals=one_in(6),
        safety_us=random.randint(6, 14) * SECOND,
        weather=weather,
        sync_us=(100, 600) if not one_in(5) else (2_000, 20_000),
        skew_ms=random.choice((0, 0, 2_000)),
        faults=tuple(known) if not one_in(12) else (),
        fault_pause_ms=(low, 3 * low),
        manners=Manners(
            think_ms=random.choice(((20, 150), (50, 600))),
            never_ack=random.choice((0.0, 0.05)),
            cut=random.choice((0.0, 0.02, 0.05)),
            stop_reading=random.choice((0.0, 0.02)),
        ),
    )


def _with_sizes(plan: Plan, random: Random) -> Plan:
    rows_wait_ms = random.choice((0, 20, 50, 400))
    seldom = Sizes(
        # In half of the runs, followers that lack a few entries get them slowly.
        far_behind_entries=3 if rows_wait_ms in (20, 400) else FAR_BEHIND_ENTRIES,
        rows_wait_ms=rows_wait_ms,
        digest_entries=COMPARED_ENTRIES,
        segment_bytes=SEGMENT_BYTES,
        seal_look_ms=SEAL_LOOK_MS,
    )
    if plan.replicas == 1 or random.random() < 0.5:
        return replace(plan, sizes=seldom)
    # So little of the logs is kept that replicas need snapshots.
    sizes = seldom._replace(
        entries_kept=random.choice((4, 32)),
        chunk_bytes=random.choice((200, 2_000)),
        chunk_rows=random.choice((3, 50)),
    )
    return replace(plan, sizes=sizes, faults=(*plan.faults, *DISK_FAULTS))


SEGMENT_BYTES = 1_500
SEAL_LOOK_MS = 400
"""Interval between two checks for messages to seal. It is short, so that a run seals many times."""


class Nemesis:
    """Applies one random fault of a plan after the other, until it is stopped."""

    def __init__(
        self,
        world: World,
        plan: Plan,
        network: Network,
        nodes: dict[str, Sequence[Node[Any]]],
    ) -> None:
        """Prepare the faults. `nodes` has the nodes by role: gateway, router, storage."""
        self.world = world
        self.is_stopped = False
        self.done: dict[str, int] = {}
        """Number of times that each fault was drawn. Some of these times the fault did nothing."""
        self._plan = plan
        self._network = network
        self._nodes = nodes
        self._random = world.fork()
        self.outages = Outages(network, plan.zones, lambda: self._everyone)
        self.leaps = ClockLeaps(
            world, self._random, lambda: [node.clock for node in self._everyone if node.clock]
        )
        self._do: dict[str, Callable[[], None]] = {
            "kill_gateway": lambda: self._kill("gateway"),
            "kill_router": lambda: self._kill("router"),
            "kill_storage": lambda: self._kill("storage"),
            "crash_in_turn": self._crash_in_turn,
            "kill_everyone": self._kill_everyone,
            "cut_one_way": lambda: self._cut(both_ways=False),
            "cut_both_ways": lambda: self._cut(both_ways=True),
            "isolate": self._isolate,
            "reset": lambda: network.reset(self._any().name),
            "pause": self._pause,
            "disk_full": self._fill_disk,
            "clock": self._turn_clock,
            "clock_leap": self.leaps.leap,
            "bury_storage": lambda: self._bury(self._random.choice(self._storages)),
            "damage_rows": self._damage_rows,
            "lose_disk": self._lose_disk,
            "lose_disk_and_rows": self._lose_disk_and_rows,
            "kill_host": self._kill_host,
            "cut_host": self._cut_host,
            "cut_two_hosts": self._cut_two_hosts,
            "kill_zone": lambda: self._fail_zone(self.outages.kill),
            "cut_zone": lambda: self._fail_zone(self.outages.cut),
        }
        assert self._do.keys() == {*FAULTS, *DISK_FAULTS, *HOST_FAULTS, *ZONE_FAULTS, "clock_leap"}

    @property
    def _everyone(self) -> list[Node[Any]]:
        return [node for role in self._nodes.values() for node in role]

    @property
    def _storages(self) -> list[StorageNode]:
        return [node for node in self._nodes["storage"] if isinstance(node, StorageNode)]

    def _expendable(self) -> list[StorageNode]:
        """Return the storages of which one may lose its disk: each partition has a complete
        majority without it."""
        if self._plan.moves_replicas:
            return [node for node in self._storages if can_lose(node, self._storages)]
        may_lose = is_whole(self._storages) and copies_of(self._storages) > 2
        return self._storages if may_lose else []

    def start(self) -> None:
        """Apply the next fault after a pause, unless the plan has no faults."""
        if self._plan.faults:
            self.world.after(
                RECOVERY_MS * MS if self._plan.one_split else self._pause_us(), self._next
            )

    def _pause_us(self) -> int:
        return self._random.randint(*self._plan.fault_pause_ms) * MS

    def _next(self) -> None:
        if not self.is_stopped:
            self.strike()
            self.world.after(self._pause_us(), self._next)

    def strike(self) -> None:
        """Apply a fault now, unless the faults have ended or the plan has none."""
        if self.is_stopped or not self._plan.faults:
            return
        fault = self._random.choice(self._plan.faults)
        self.done[fault] = self.done.get(fault, 0) + 1
        self.world.note("fault", fault)
        self._do[fault]()
        if self._plan.short_logs:
            for node in self._storages:
                node.must_cut_logs = True

    @property
    def has_lost_disk(self) -> bool:
        """True if a disk may have been lost."""
        return not self.done.keys().isdisjoint(LOST_DISKS)

    def stop(self) -> None:
        """Stop the faults, heal the network and start all dead nodes."""
        self.is_stopped = True
        self.outages.end()
        self.leaps.correct(confirms=False)
        self._network.heal_all()
        for node in self._nodes["storage"]:
            assert isinstance(node, StorageNode)
            node.crash_in = -1
            node.disk.is_full = False
        for node in self._everyone:
            if not node.is_alive:
                node.boot()

    def lose_zone(self, zone: str) -> None:
        """Kill the storages of a zone, and empty their disks."""
        self.done["lose_zone"] = 1
        self.outages.kill(zone)
        for node in self.outages.failed:
            node.lose_disk()

    def _any(self) -> Node[Any]:
        return self._random.choice(self._everyone)

    def _kill(self, role: str) -> None:
        node = self._random.choice(self._nodes[role])
        if node.is_alive:
            node.kill()
            pause = self._random.choice((0, 0, 1, 4)) * SECOND
            self.world.after(pause, lambda: node.boot() if not node.is_alive else None)

    def _bury(self, node: StorageNode) -> None:
        """Stop a storage for so long that the other storages may drop log entries that it lacks."""
        if node.is_alive:
            node.kill()
            pause = self._random.choice((2, 4, 7)) * SECOND
            self.world.after(pause, lambda: node.boot() if not node.is_alive else None)

    def _damage_rows(self) -> None:
        """Damage a segment of a storage, or remove the rows of one replica. This needs more than
        two replicas, because an election among two needs both."""
        nodes = [node for node in self._expendable() if node.core.partitions]
        if nodes:
            node = self._random.choice(nodes)
            partitions = self._random.sample(sorted(node.core.partitions), 1)
            node.kill()
            if self._random.random() < 0.5 or not node.disk.damage_segment():
                node.disk.lose_rows(partitions)
            node.boot()

    def _lose_disk(self) -> None:
        nodes = self._expendable()
        if nodes:
            node = self._random.choice(nodes)
            node.kill()
            node.lose_disk()
            pause = self._random.choice((0, 1, 4)) * SECOND
            self.world.after(pause, lambda: node.boot() if not node.is_alive else None)

    def _lose_disk_and_rows(self) -> None:
        """Empty the disk of one storage, and remove rows on another storage."""
        nodes = self._expendable()
        if len(nodes) > 1:
            empty, rowless = self._random.sample(nodes, 2)
            groups = sorted(rowless.core.multi_raft.cores)
            if groups and self._random.random() < 0.5:
                groups = self._random.sample(groups, 1)
            living = [one for one in self._storages if one.is_alive]
            others = [one for one in living if one not in (empty, rowless)]
            # Another replica would need entries that the log of the rowless storage no longer has.
            if not all(reaches(rowless, number, others) for number in groups):
                return
            empty.kill()
            rowless.kill()
            empty.lose_disk()
            rowless.disk.lose_rows(groups)
            rowless.boot()
            pause = self._random.choice((0, 1, 4)) * SECOND
            self.world.after(pause, lambda: empty.boot() if not empty.is_alive else None)

    def _kill_everyone(self) -> None:
        if self._random.random() < 0.5:
            return
        for node in self._everyone:
            if node.is_alive:
                node.kill()
                node.boot()

    def _host(self) -> list[Node[Any]]:
        """Return the processes of one host."""
        hosts = len(self._nodes["storage"])
        return self._everyone[self._random.randrange(hosts) :: hosts]

    def _kill_host(self) -> None:
        for node in self._host():
            if node.is_alive:
                node.kill()
                node.boot()

    def _cut_host(self) -> None:
        inside = self._host()
        outside = [node for node in self._everyone if node not in inside]
        self._cut_for_a_while([(one, other) for one in inside for other in outside], True)

    def _cut_two_hosts(self) -> None:
        """Cut two hosts from each other. Both still reach the other hosts."""
        hosts = len(self._nodes["storage"])
        left, right = (self._everyone[n::hosts] for n in self._random.sample(range(hosts), 2))
        self._cut_for_a_while([(one, other) for one in left for other in right], True)

    def _fail_zone(self, fail: Callable[[str], None]) -> None:
        """Let one zone fail for a while, unless another zone has not recovered yet."""
        outages = self.outages
        if outages.is_over:
            fail(self._random.choice(sorted({outages.zone_of(one) for one in self._storages})))
            duration = self._random.choice(self._plan.cut_ms) * MS
            self.world.after(duration, lambda: None if self.is_stopped else outages.end())

    def _crash_in_turn(self) -> None:
        node = self._random.choice(self._nodes["storage"])
        assert isinstance(node, StorageNode)
        node.crash_in = self._random.randrange(6)

    def _cut(self, *, both_ways: bool) -> None:
        if len(self._everyone) < 2:
            return
        one, other = self._random.sample(self._everyone, 2)
        self._cut_for_a_while([(one, other)], both_ways)

    def _isolate(self) -> None:
        one = self._any()
        self._cut_for_a_while(
            [(one, other) for other in self._everyone if other is not one],
            self._random.random() < 0.7,
        )

    def _cut_for_a_while(
        self,
        pairs: Sequence[tuple[Node[Any], Node[Any]]],
        both_ways: bool,
    ) -> None:
        directions = [(one.name, other.name) for one, other in pairs]
        if both_ways:
            directions += [(target, source) for source, target in directions]
        for source, target in directions:
            self._network.cut(source, target)
        duration = self._random.choice(self._plan.cut_ms)
        for source, target in directions:
            after = duration + self._random.randrange(self._plan.heal_spread_ms)
            self.world.after(after * MS, partial(self._network.heal, source, target))

    def _pause(self) -> None:
        self._any().pause(self._random.choice((50, 400, 1_500, 5_000)) * MS)

    def _fill_disk(self) -> None:
        node = self._random.choice(self._nodes["storage"])
        assert isinstance(node, StorageNode)
        disk = node.disk
        disk.is_full = True
        node.poke()

        def free() -> None:
            disk.is_full = False
            node.poke()

        self.world.after(self._random.randint(200, 3_000) * MS, free)

    def _turn_clock(self) -> None:
        jump = self._random.choice((-3_600_000, -5_000, 5_000, 3_600_000))
        node = self._any()
        node.wall_skew_ms += jump
        node.wall_skew_ms_max = max(node.wall_skew_ms_max, node.wall_skew_ms)


def reaches(node: StorageNode, number: int, others: Sequence[StorageNode]) -> bool:
    """Return True if the log of group `number` on `node` still has all entries that a replica on
    `others` lacks."""
    first = node.core.multi_raft.cores[number].log.first
    cores = [one.core.multi_raft.cores.get(number) for one in others]
    return all(core.log.saved + 1 >= first for core in cores if core is not None)


def can_lose(node: StorageNode, storages: Sequence[StorageNode]) -> bool:
    """Return True if the disk of `node` may be lost now, also while replicas move.

    Each group in which `node` votes must have at least three voters, and all others of them must
    run with all their rows. This must hold for every configuration that may be in force.
    """
    living = [one for one in storages if one.is_alive]
    if node not in living:
        return False
    others: dict[bytes, StorageNode] = {one.uuid: one for one in living if one is not node}
    for number in range(node.core.registry.number + 1):
        cores = [one.core.multi_raft.cores.get(number) for one in living]
        known = [core for core in cores if core is not None]
        leader = max(known, key=lambda core: (core.term, core.serving), default=None)
        if leader is None or not leader.serving:
            return False
        for _, config in leader.configs:
            voters = {place.node_uuid: place.replica for place in config.voters}
            if node.uuid not in voters:
                continue
            del voters[node.uuid]
            if len(voters) < 2:
                return False
            if not all(
                uuid in others and _has_rows(others[uuid], number, replica)
                for uuid, replica in voters.items()
            ):
                return False
    return True


def _has_rows(node: StorageNode, number: int, replica: int) -> bool:
    core = node.core.multi_raft.cores.get(number)
    return core is not None and core.replica == replica and core.has_rows


def copies_of(storages: Sequence[StorageNode]) -> int:
    """Return the number of voters that every partition has at least."""
    return min(
        (
            len(core.config.voters)
            for node in storages
            for core in node.core.multi_raft.cores.values()
            if core.serving
        ),
        default=0,
    )


def has_majorities(storages: Sequence[StorageNode]) -> bool:
    """Return True if these storages have a majority of the voters of each group, by the newest
    configuration that they know."""
    living = [node for node in storages if node.is_alive]
    disks = {node.uuid for node in living}
    for number in range(storages[0].core.registry.number + 1):
        cores = [node.core.multi_raft.cores.get(number) for node in living]
        known = [core for core in cores if core is not None]
        newest = max(known, key=lambda core: core.conf_id, default=None)
        voters = () if newest is None else newest.config.voters
        if 2 * sum(place.node_uuid in disks for place in voters) <= len(voters):
            return False
    return True


def is_whole(storages: Sequence[StorageNode]) -> bool:
    """Return True if all storages run, no replica lacks its rows, and each group has a leader and
    all its voters, on the present disks."""
    if not all(node.is_alive for node in storages):
        return False
    disks = {node.name: node.uuid for node in storages}
    if len({node.endpoint.topology.version for node in storages}) > 1:
        return False
    led: set[int] = set()
    for node in storages:
        for number, core in node.core.multi_raft.cores.items():
            if not core.has_rows:
                return False
            if core.serving:
                led.add(number)
                # Until a promotion is committed, the group may have one voter less.
                if core.conf_id > core.commit:
                    return False
                config = core.config
                wanted = node.core.registry.wanted_of(number)
                if config.learners or len(config.voters) != wanted:
                    return False
                if any(disks.get(NodeName(v.name)) != v.node_uuid for v in config.voters):
                    return False
                if not node.core.registry.is_as_wanted(number, config):
                    return False
    return len(led) == storages[0].core.registry.number + 1
