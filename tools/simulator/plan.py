"""The plan of a run, and the random cluster with which each mix begins."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from random import Random

from tools.simulator.cluster.network import Weather
from tools.simulator.users.people.clients import Manners
from tools.simulator.world import MS, SECOND
from zmqim.limits import FAR_BEHIND_ENTRIES, MINUTE_MS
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
ALL_FAULTS = (*FAULTS, *DISK_FAULTS, *HOST_FAULTS, *ZONE_FAULTS, "clock_leap", "power_cut")
LOST_DISKS = ("lose_disk", "lose_disk_and_rows", "lose_zone")
SPLITS = ("cut_one_way", "cut_both_ways", "isolate", "cut_host", "cut_two_hosts", "reset", "pause")
"""Faults that take links down while the processes live on."""
RECOVERY_MS = 12_000
"""Time from the end of a split to the next one. It also covers the longest pause of a process."""
SEGMENT_BYTES = 1_500
SEAL_CHECK_MS = 400
"""Interval between two checks for messages to seal. It is short, so that a run seals many times."""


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
    stops_streams: bool = False
    """True if a plan with streams stops half of them, at any moment."""
    erases_strangers: bool = False
    """True if a plan with `deletes` also erases a pest, and a user whose uid gets a new owner."""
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
    picky_application: bool = False
    """True if the application of the webhook fails for chosen messages."""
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
    reuses_groups: bool = False
    """True if a backend disbands a group again and again, and creates the next one with its id."""
    reuses_communities: bool = False
    """True if a backend does the same with a community, and with its topic."""
    rival_admins: int = 0
    """Number of groups whose owners and admins change them at once."""
    rival_joiners: int = 0
    """Number of groups in which two people want the last seat of a link."""
    audited_bans: bool = False
    """True if a moderator bans users through gateways that die within a call."""
    breaks_uploads: bool = False
    """True if a user begins resumable uploads, and finishes none. This needs `uploaders`."""
    uploaders: int = 0
    """Number of users who upload files, and end their messages."""
    reporters: bool = False
    """True if users report messages whose senders recall them or are erased."""
    absentees: int = 0
    """Number of users who seldom read, and get reminders."""
    phones: int = 0
    """Number of users with a closed app that gets notifications."""
    transients: bool = False
    """True if the backend sends many messages with `no_persist` to the channel that the `fickle`
    member leaves."""
    markers: int = 0
    """Number of groups whose members send read marks as EVENTs."""
    editors: int = 0
    """Number of groups whose messages change while devices are away."""
    tracked_apps: bool = False
    """True if the apps of one user sleep and resume, and read only when they are told to."""
    live_room: bool = False
    """True if viewers come and go in a live room, while a backend moderates it."""
    tenants: bool = False
    """True if the cluster has tenants, whose users and backend try to reach each other."""
    threads: bool = False
    """True if the members of one group write in threads. This needs `sizes.threads`."""
    narrow_link: tuple[int, int] | None = None
    """The bytes per millisecond and the round trip in milliseconds of the link to one host."""
    rush_us: tuple[int, int] | None = None
    """The part of `safety_us` in which the users with many calls act, or None for all of it."""
    features: tuple[str, ...] = ()
    """The features from which the plan was mixed, for its report."""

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
    def has_wrong_times(self) -> bool:
        """True if a clock can be wrong by more than `skew_ms`."""
        return "clock" in self.faults or "clock_leap" in self.faults

    @property
    def knows_clocks(self) -> bool:
        """True if each leader always hears the clock of another storage."""
        is_steady = set(self.faults) <= {"clock"} and not self.moves_replicas and not self.elections
        return is_steady and self.replicas > 1 and self.weather == CALM


CALM = Weather()
"""Weather that drops, repeats and reorders nothing."""


def draw(random: Random) -> Plan:
    """Return a random cluster with its weather and a few faults, in which people only chat."""
    plan = _with_sizes(_drawn(random), random)
    plan = replace(plan, kinds=random.randrange(3) == 0)
    return replace(plan, readers=random.randrange(4) == 0)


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
        seal_check_ms=SEAL_CHECK_MS,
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
