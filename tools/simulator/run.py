"""One run: a seed decides a cluster, its clients and its faults, and the checks judge the history.

- *Setup*, without faults: all processes start, and the backend sets tokens and creates groups.
- *Safety*: the nemesis applies its faults, while the clients send and read.
- *Liveness*: the faults end and dead processes restart. Within time limits, each request must get
  its answer, and a new message in each channel must reach every connected member.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from traceback import format_exc
from typing import Any, Final, Protocol

from tools.simulator.backups.operator import BackupOperator
from tools.simulator.checks.cluster.moves import MoveWatcher
from tools.simulator.checks.cluster.replacements import ReplacementWatcher
from tools.simulator.checks.cluster.zones import NOTICED_US, ZoneWatcher, can_spread
from tools.simulator.checks.deletions import is_same
from tools.simulator.checks.disks import contents_on, words_on
from tools.simulator.checks.history import Gauge, History
from tools.simulator.checks.notifications import phones_are_notified
from tools.simulator.checks.promises import check
from tools.simulator.checks.reminders import absent_users_are_reminded
from tools.simulator.checks.rooms import messages_come_in_order, screens_show_the_log
from tools.simulator.cluster.absences import Absences
from tools.simulator.cluster.disk import Disk
from tools.simulator.cluster.faults import Nemesis, has_majorities, is_whole
from tools.simulator.cluster.network import Network
from tools.simulator.cluster.nodes import (
    WALL_START_MS,
    Cluster,
    Cores,
    GatewayNode,
    IdleNode,
    Node,
    RouterNode,
    StorageNode,
    bootstrap_cluster,
    cluster_of,
)
from tools.simulator.cluster.operator import Operator
from tools.simulator.cluster.seals import SealingOperator, note_snapshots
from tools.simulator.mix import mix
from tools.simulator.notifications.absentees import Absentees
from tools.simulator.notifications.phones import Phones
from tools.simulator.plan import CALM, Plan
from tools.simulator.users.applications.audited_banning import Moderator
from tools.simulator.users.applications.backend import Backend
from tools.simulator.users.applications.breaking_off import Breaker
from tools.simulator.users.applications.companies import TOPOLOGY_LINE, Companies
from tools.simulator.users.applications.deleting import Deleter
from tools.simulator.users.applications.editing import Editor
from tools.simulator.users.applications.erasure_poller import ErasurePoller
from tools.simulator.users.applications.lists import ListKeeper
from tools.simulator.users.applications.live_room import LiveRoom
from tools.simulator.users.applications.reporting import Reporters
from tools.simulator.users.applications.rival_admins import RivalAdmins
from tools.simulator.users.applications.rival_backends import RivalBackends
from tools.simulator.users.applications.rival_joiners import RivalJoiners
from tools.simulator.users.applications.threads import Discussers
from tools.simulator.users.applications.uploading import Uploaders
from tools.simulator.users.applications.webhook import Webhook
from tools.simulator.users.audience import Audience
from tools.simulator.users.channels import Channels, make_channels
from tools.simulator.users.people.clients import Client
from tools.simulator.users.people.connections import seen_in
from tools.simulator.users.people.list_receiver import ListReceiver
from tools.simulator.users.people.markers import Markers
from tools.simulator.users.people.onlookers import Onlookers
from tools.simulator.users.people.phone_changers import PhoneChanger
from tools.simulator.users.people.subscriber import UIDS, Subscriber
from tools.simulator.users.people.tracked_apps import TrackedApps, offer_tracking
from tools.simulator.users.people.viewers import accept_guests
from tools.simulator.world import MS, SECOND, World, seeded_secrets
from zmqim import limits
from zmqim.base.system.checked_clock import STEP_MS
from zmqim.bus.messages import Role
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.machine.reading import answer
from zmqim.chat.machine.state import ChatState
from zmqim.chat.queries import MessagesQuery
from zmqim.chat.results import MessagesPage
from zmqim.errors import ZmqimError
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.ids import NodeName, PartitionId, ms_of
from zmqim.topology import parse
from zmqim.topology.ring.partitions import partition_of
from zmqim.topology.values import Topology

STAMP_SLACK_MS: Final = 10
"""Error of a stamp, because the clocks count whole milliseconds."""
REWIND_US = 3 * SECOND
"""Time in which all partitions go back to a confirmed clock."""
POLL_US = 100 * MS
"""Interval at which conditions are checked."""
SETUP_US_MAX = 20 * SECOND
VIEWS_US_MAX = 3 * SECOND
"""P12: maximum time from the end of a fault until all views agree."""
BOOTED_US = SECOND
"""Maximum time from the end of the faults to the restart of dead processes."""
PRESENCE_US_MAX = 15 * SECOND
"""P12: maximum time from the end of a fault until presence is right."""
WATCHERS_US_MAX = 60 * SECOND
"""P12: maximum time from the end of a fault until subscriptions to presence are right."""
TOLD_US_MAX = 45 * SECOND
"""P29: maximum time in a healed cluster until each app shows the truth. A resume can wait 30 s for
a dead gateway."""
WATCHED_US_MAX = 20 * SECOND
"""P37: maximum time in a healed cluster until each viewer's screen is right."""
ELECTED_US_MAX = 2_500 * MS
"""P6: maximum time from the death of a storage until its partitions have other leaders."""
HOME_US_MAX = 15 * SECOND
"""Maximum time from the return of a storage until it leads its share of the partitions again."""
WHOLE_US_MAX = 60 * SECOND
"""Maximum time for replacing lost disks and rows."""
CHANGES_US_MAX = 120 * SECOND
"""Maximum time until a storage that leaves has given everything away."""
REPLACED_US_MAX = 40 * SECOND
"""Maximum time for the replacement of a storage, in addition to `replace_after`."""
CHANGES_BEFORE_US = 4 * SECOND
"""Time from the start of the operator until `replace_after` has passed."""
CHANGE_US = 3 * SECOND
"""Time that a small change takes without faults."""
LEFT_US = 5 * SECOND
"""Time after which all views lack a storage that left, even if its farewell was lost."""
WOKEN_PROCESSES_MAX = 32
"""Maximum number of processes of a run in which each heartbeat gets a turn. When reached: a
heartbeat waits for the next turn, as in a real process."""
ANSWERS_US_MAX = 40 * SECOND
PROBES_US_MAX = 15 * SECOND
REMOVAL_US_MAX = 40 * SECOND
"""Maximum time until the leaders have removed all deleted content."""
SEAL_US_MAX = 60 * SECOND
"""Maximum time for one `zmqim segment seal` after the faults, besides the deletion of old rows."""
SEALS_MAX = 2
"""Maximum number of runs of this command until it reports no open work. During the first run, a
partition may get another leader."""
WEBHOOK_US = 10 * SECOND
"""Time in which a webhook catches up and stores its position, after the faults."""
NOTIFIED_US_MAX = 60 * SECOND
"""Maximum time until all phones are notified, after the faults."""
BACKUP_US_MAX = 120 * SECOND
"""Maximum time for one backup after the faults."""
DUMP_ROWS = 10_000


FAULTS: Final = (
    ZmqimError,
    ApiProblem,
    ArithmeticError,
    AssertionError,
    AttributeError,
    LookupError,
    RuntimeError,
    TypeError,
    ValueError,
)
"""Exceptions with which a fault of the product ends a run."""


class Actor(Protocol):
    """A simulated user, application or operator. It acts from `live` on, until it is quiet."""

    is_quiet: bool

    def live(self) -> None: ...


@dataclass(frozen=True)
class Report:
    """The result of a run."""

    seed: int
    features: tuple[str, ...]
    fingerprint: str
    violations: tuple[str, ...]
    virtual_us: int
    events: int
    frames: int
    sent: int
    acknowledged: int
    pushed: int
    faults: tuple[tuple[str, int], ...]
    installs: int = 0
    """Number of snapshots that replaced a replica's rows."""
    segments: int = 0
    """Number of segments that were written."""
    observations: int = 0
    """Number of observations by readers: streams, conversations, commands and changes."""
    changes: int = 0
    """Number of changes of the topology, with those that end a storage which has left."""
    elections_us: tuple[int, ...] = ()
    """For each storage that was killed to measure the elections: the time until its partitions had
    other leaders."""

    def __str__(self) -> str:
        verdict = "ok" if not self.violations else f"{len(self.violations)} VIOLATIONS"
        faults = ", ".join(f"{name} {count}" for name, count in self.faults) or "none"
        return (
            f"seed {self.seed}: {verdict}, fingerprint {self.fingerprint}, "
            f"{self.virtual_us / SECOND:.1f} s, {self.events} events, {self.frames} frames, "
            f"{self.acknowledged} of {self.sent} sends acknowledged, {self.pushed} pushes, "
            f"{self.installs} installs, {self.segments} segments, {self.observations} looks"
            + (f", {self.changes} changes" if self.changes else "")
            + "".join(f", elected in {one / SECOND:.1f} s" for one in self.elections_us)
            + f"; features: {','.join(self.features) or 'none'}; faults: {faults}"
            + "".join(f"\n    {violation}" for violation in self.violations)
        )


def run(seed: int, cores: Cores | None = None, plan: Plan | None = None) -> Report:
    """Run a seed and return its report. The seed mixes its own plan, unless `plan` is given."""
    simulation = Simulation(seed, cores or Cores(), plan or mix(seed))
    try:
        return simulation.run()
    except BaseException as error:
        error.add_note(f"in the simulation: seed {seed}, {simulation.world.now / SECOND:.3f} s")
        raise


def attempt(seed: int, features: Sequence[str] | None) -> Report:
    """Run the mix of a seed. An exception counts as a violation, so that the other seeds run."""
    plan = mix(seed, features)
    try:
        return run(seed, plan=plan)
    except FAULTS:
        return Report(seed, plan.features, "none", (format_exc(),), 0, 0, 0, 0, 0, 0, ())


class Simulation:
    """The cluster, the clients and the faults of one run."""

    def __init__(self, seed: int, cores: Cores, plan: Plan) -> None:
        self.seed = seed
        self.world = World(seed)
        self.plan = plan
        self.history = History()
        self.network = Network(self.world, CALM)
        self.network.heartbeats_wake = self.plan.processes <= WOKEN_PROCESSES_MAX
        self.cluster = cluster_of(self.world, self.network, topology_of(self.plan), cores)
        self.gateways: list[GatewayNode] = []
        self.routers: list[RouterNode] = []
        self.storages: list[StorageNode] = []
        self.idle: list[IdleNode] = []
        self._make_nodes(self.cluster)
        self._removed: list[Node[Any]] = []
        self.everyone: list[Node[Any]] = [
            *self.storages,
            *self.routers,
            *self.gateways,
            *self.idle,
        ]
        if plan.narrow_link is not None:
            host = self.everyone[:: max(2, plan.storages)]
            self.network.narrow([node.name for node in host], *plan.narrow_link)
        self.backend = Backend(self.world, self.history, self.gateways, self.plan.manners)
        self.clients: list[Client] = []
        self.channels: Channels = {}
        self.audience: Audience | None = None
        self.deleter: Deleter | None = None
        self.erasure_poller: ErasurePoller | None = None
        self.sealing: SealingOperator | None = None
        self.webhook: Webhook | None = None
        self.absentees: Absentees | None = None
        self.phones: Phones | None = None
        self.list_keeper: ListKeeper | None = None
        self.callers: list[Editor | Markers | Subscriber | ListReceiver | Breaker | Moderator] = []
        """The actors that only need their answers at the end."""
        self.backups: BackupOperator | None = None
        if self.plan.backups:
            self.backups = BackupOperator(self.cluster, self.history, self.storages)
        self.onlookers: Onlookers | None = None
        self.apps: TrackedApps | None = None
        self.live_room: LiveRoom | None = None
        self.discussers: Discussers | None = None
        self.companies: Companies | None = None
        self.phone_changers: list[PhoneChanger] = []
        stage = self.world, self.history, self.gateways
        self.rival_backends = [RivalBackends(*stage, one) for one in range(plan.rival_backends)]
        self.uploaders: Uploaders | None = None
        self.reporters: Reporters | None = None
        self.operator = Operator(
            self.world,
            self.storages,
            self.plan.changes,
            lambda numbers, replicas: text_of(self.plan, numbers, replicas),
            self.plan.zones,
        )
        self._version = 1
        self._elections_us: list[int] = []
        self.cluster.topology_listeners.append(self._follow)
        if self.plan.seals:
            self.cluster.journal_watchers.append(partial(note_snapshots, self.history))
        self.nemesis = Nemesis(
            self.world,
            self.plan,
            self.network,
            {
                "gateway": self.gateways,
                "router": self.routers,
                "storage": self.storages,
                "idle": self.idle,
            },
        )
        self.watcher: MoveWatcher | None = None
        if self.plan.moves_replicas:
            self.watcher = MoveWatcher(
                self.world,
                self.storages,
                self.history,
                self.cluster.record[0],
                self.nemesis.strike,
                lambda: self.nemesis.has_lost_disk,
            )
        self.absences: Absences | None = None
        self.replacements: ReplacementWatcher | None = None
        if patience := self.plan.patience_us:
            self.absences = Absences(
                self.cluster, self.storages, lambda: [one.name for one in self.everyone], patience
            )
            self.replacements = ReplacementWatcher(
                self.world, self.storages, self.history, patience
            )
        self.zone_watcher: ZoneWatcher | None = None
        if self.plan.zones:
            self.zone_watcher = ZoneWatcher(
                self.cluster, self.storages, self.history, self.nemesis.outages
            )

    def _make_nodes(self, cluster: Cluster) -> None:
        for process in cluster.topology.processes():
            if process.role == Role.GATEWAY and len(self.gateways) == self.plan.gateways:
                self.idle.append(IdleNode(cluster, process.name, Role.GATEWAY))
            elif process.role == Role.GATEWAY:
                self.gateways.append(GatewayNode(cluster, process.name))
            elif process.role == Role.ROUTER:
                self.routers.append(RouterNode(cluster, process.name, Role.ROUTER))
            else:
                disk = Disk(self.world, self.plan.sync_us)
                self.storages.append(StorageNode(cluster, process.name, disk, self.plan.sizes))
        bootstrap_cluster(cluster, self.storages)
        for gateway in self.gateways if self.plan.tracked_apps else ():
            offer_tracking(gateway)
        for gateway in self.gateways if self.plan.live_room else ():
            accept_guests(gateway)

    def _follow(self, topology: Topology) -> None:
        """Start and end storages, as the supervisors do after a change."""
        if topology.version <= self._version:
            return
        self._version = topology.version
        for node in self.everyone:  # A cluster that changes has one host.
            if not node.is_away:
                node.host_topology = topology
        if self.absences is not None and self.replacements is not None:
            self.absences.follow(topology)
            self.replacements.follow(topology)
        if self.watcher is not None and topology.layout is not None:
            self.watcher.follow(topology.layout)
        if self.zone_watcher is not None:
            self.zone_watcher.follow(topology)
        known = {node.name for node in self.storages}
        named = {storage.name for storage in topology.storages}
        for node in [node for node in self.storages if node.name not in named]:
            if self.watcher is not None:
                self.watcher.leaves(node)
            node.has_left = True
            self.cluster.removed.add(node.name)
            self.storages.remove(node)
            self.everyone.remove(node)
            self._removed.append(node)
            self.world.after(1, node.retire)
        for name in sorted(named - known):
            disk = Disk(self.world, self.plan.sync_us)
            new = StorageNode(self.cluster, name, disk, self.plan.sizes)
            new.topology = topology
            if member := self.storages[0].clock:
                new.check_clock().join(member)
            self.cluster.removed.discard(name)
            self.storages.append(new)
            self.everyone.append(new)
            if self.absences is not None:
                self.absences.joins(new)
            self.nemesis.outages.joins(new)
            new.boot()

    # ---- phases ------------------------------------------------------------------------------

    def run(self) -> Report:
        """Run all phases, and judge the history."""
        with seeded_secrets(self.seed):
            return self._run_phases()

    def _run_phases(self) -> Report:
        self._set_up()
        self._do_harm()
        self._heal()
        self._end_room()
        self._end_apps()
        self._end_notifications()
        self._end_reminders()
        self._clean_up_files()
        self._list_reports()
        self._end_companies()
        self._seal()
        self._elect()
        if self.plan.zones and self.plan.changes and self.world.chance(0.5):
            self._lose_zone_in_change()
        else:
            self._lose_zone()
        self.nemesis.leaps.correct(confirms=True)
        self._probe()
        self._sample_times(is_confirmed=True)
        self._dump()
        self._dump_lists()
        self._dump_threads()
        self._restore()
        self._compare_digests()
        history = self.history
        history.ended = self.world.now
        self.backend.note_absence()
        for client in self.clients:
            client.cut()
        acknowledged = sum(sending.first_acknowledged is not None for sending in history.sendings)
        return Report(
            self.seed,
            self.plan.features,
            self.world.fingerprint(),
            tuple(check(history)),
            self.world.now,
            self.world.events,
            self.network.frames,
            len(history.sendings),
            acknowledged,
            len(history.pushes),
            tuple(sorted(self.nemesis.done.items())),
            sum(storage.installs for storage in self.storages),
            sum(storage.segments for storage in self.storages),
            len(history.told) + len(history.viewed) + len(history.shown) + len(history.caught_up),
            self._version - 1,
            tuple(self._elections_us),
        )

    def _wait(self, limit_us: int, condition: Callable[[], bool]) -> bool:
        until = self.world.now + limit_us
        while not condition():
            if self.world.now >= until:
                return False
            self.world.run_until(min(until, self.world.now + POLL_US))
        return True

    def _must(self, what: str, limit_us: int, condition: Callable[[], bool]) -> None:
        if not self._wait(limit_us, condition):
            self.history.missing.append(f"{what} within {limit_us / SECOND:.0f} s")

    def _set_up(self) -> None:
        for node in self.everyone:
            node.wall_skew_ms = self.world.random.randint(-self.plan.skew_ms, self.plan.skew_ms)
            if "clock_leap" in self.plan.faults:
                node.check_clock()
            node.start()
        self._must(
            "gateways are ready", SETUP_US_MAX, lambda: all(g.core.ready for g in self.gateways)
        )
        if self.plan.webhook:
            partitions = self.cluster.ring.partitions
            webhook = self.webhook = Webhook(self.world, self.history, self.gateways, partitions)
            self._must("the webhook is registered", SETUP_US_MAX, lambda: not webhook.waiting)
        if self.plan.lists:
            keeper = self.list_keeper = ListKeeper(
                self.cluster,
                self.history,
                self.gateways,
                is_long=self.plan.long_lists,
                friends_only=self.plan.sizes.friends_only,
            )
            self._must("the group with lists exists", SETUP_US_MAX, lambda: not keeper.waiting)
        people = [f"u{number}" for number in range(self.plan.people)]
        self.channels = make_channels(self.plan, self.backend, people)
        for uid in people:
            self._add_clients(uid)
        if self.plan.deletes:
            self.deleter = Deleter(
                self.world,
                self.history,
                self.backend,
                self.gateways,
                list(self.channels),
                self.plan,
            )
        if self.plan.asks_erasure:
            self.erasure_poller = ErasurePoller(
                self.cluster, self.history, self.gateways, self._leader_of
            )
        if self.plan.seals:
            self.sealing = SealingOperator(self.world, self.history, self.storages)
        self.phone_changers = [
            PhoneChanger(self.world, self.history, self.gateways, self.backend, f"p{number}")
            for number in range(self.plan.phone_changers)
        ]
        self._must("setup calls are answered", SETUP_US_MAX, lambda: not self.backend.waiting)
        self.backend.posts = [
            (uid, channel) for channel, members in self.channels.items() for uid in members
        ]
        self.backend.sends_transients = self.plan.transients
        self.history.members = {
            (channel_type, name, command): members
            for (channel_type, name, _), members in self.channels.items()
            for command in (False, True)
        }
        if count := self.plan.onlookers:
            self.onlookers = Onlookers(self.world, self.history, self.gateways, self.backend, count)
            self._must("the onlookers exist", SETUP_US_MAX, lambda: not self.backend.waiting)
        if self.plan.readers:
            self.audience = Audience(
                self.world,
                self.history,
                self.gateways,
                self.backend,
                self.channels,
                people,
                deletes=self.plan.deletes,
                deletes_streams=self.plan.deletes_streams,
                stops_streams=self.plan.stops_streams,
            )
        self.history.may_delay_pushes = self.plan.may_delay_pushes
        self.history.may_have_gaps = self.plan.may_have_gaps
        self.history.has_duplicates = self.plan.weather.duplicate > 0
        self.history.keep_us = max([ms for _, ms in self.plan.sizes.keep_ms], default=0) * MS
        self._set_up_threads()
        self._set_up_apps()
        self._set_up_room()
        self._set_up_companies()
        self._sample()

    def _set_up_threads(self) -> None:
        if self.plan.threads:
            group = Discussers(self.world, self.history, self.gateways, self.storages, self.plan)
            self.discussers = group
            self._must("the first threads exist", SETUP_US_MAX, lambda: not group.calls.waiting)

    def _set_up_apps(self) -> None:
        if self.plan.tracked_apps:
            apps = self.apps = TrackedApps(self.world, self.gateways, self.plan)
            self._must("the apps' channels exist", SETUP_US_MAX, lambda: not apps.calls.waiting)
            apps.wake()
            self._must("the apps are tracked", SETUP_US_MAX, lambda: apps.is_settled)

    def _set_up_room(self) -> None:
        if self.plan.live_room:
            room = LiveRoom(self.cluster, self.history.room, self.gateways, self.plan)
            self.live_room = room
            self._must("the room is open", SETUP_US_MAX, lambda: not room.calls.waiting)

    def _set_up_companies(self) -> None:
        if self.plan.tenants:
            stage = self.world, self.history, self.gateways
            self.companies = Companies(*stage, self.backend, self.cluster.topology)
            self._must("the tenants exist", SETUP_US_MAX, lambda: not self.backend.waiting)

    def _add_clients(self, uid: str) -> None:
        devices = [(0, "phone")]
        if self.world.chance(0.3):
            devices.append((1, "web"))
        if self.plan.rivals and uid == "u0":
            devices.append((0, "other-phone"))
        named = [
            (channel_type, name)
            for (channel_type, name, _), members in self.channels.items()
            if uid in members
        ]
        for flag, device in devices:
            token = f"token-{uid}-{flag}"
            self.backend.set_token(uid, flag, token)
            self.clients.append(
                Client(
                    self.world,
                    self.history,
                    self.gateways,
                    uid,
                    (flag, device),
                    token,
                    named,
                    self.plan.manners,
                )
            )

    def _make_rush(self) -> list[Actor]:
        """Return the actors with many calls. They would make a long run slow."""
        plan, stage = self.plan, (self.world, self.history, self.gateways)
        rivals = list(self.rival_backends)
        for kind in [RivalAdmins] * plan.rival_admins + [RivalJoiners] * plan.rival_joiners:
            rivals.append(kind(*stage, 2 * len(rivals) + 1))
        self.callers += [Editor(*stage, number) for number in range(plan.editors)]
        self.callers += [Markers(*stage, number) for number in range(plan.markers)]
        if plan.binds:
            self.callers += [Subscriber(self.cluster, *stage[1:], uid) for uid in UIDS]
            self.callers.append(ListReceiver(self.cluster, *stage[1:]))
        if plan.breaks_uploads:
            self.callers.append(Breaker(*stage))
        if plan.audited_bans:
            self.callers.append(Moderator(*stage))
        if plan.uploaders:
            self.uploaders = Uploaders(*stage, plan.partitions, plan.uploaders)
        if plan.reporters:
            self.reporters = Reporters(*stage, plan.partitions)
        others: list[Actor | None] = [self.list_keeper, self.uploaders, self.reporters]
        return [*rivals, *self.callers, *filter(None, others)]

    def _let_act(self, actors: Iterable[Actor | None], begin_us: int, end_us: int) -> None:
        for actor in filter(None, actors):
            self.world.after(begin_us, actor.live)
            self.world.after(end_us, partial(setattr, actor, "is_quiet", True))

    def _do_harm(self) -> None:
        self.network.weather = self.plan.weather
        for client in self.clients:
            client.connect()
        if self.plan.phones:
            self.phones = Phones(self.world, self.history, self.gateways, self.plan)
        if self.plan.absentees:
            self.absentees = Absentees(self.world, self.history, self.gateways, self.plan)
        actors: list[Actor | None] = [*self.clients[self.plan.listeners :], self.backend]
        actors += [self.deleter, self.sealing, self.backups, self.onlookers, self.phones]
        actors.append(self.companies)
        actors += [*self.phone_changers, self.apps, self.discussers, self.absentees, self.live_room]
        actors += self.audience.actors if self.audience else []
        self._let_act(actors, 0, self.plan.safety_us)
        self._let_act(self._make_rush(), *self.plan.rush_us or (0, self.plan.safety_us))
        if self.webhook is not None:
            self.webhook.live(is_picky=self.plan.picky_application)
            if self.plan.removes_webhook:
                delay = self.world.random.randrange(self.plan.safety_us)
                self.world.after(delay, self.webhook.remove)
        if self.erasure_poller is not None:
            self.erasure_poller.live()
        self.nemesis.start()
        if self.absences is not None and self.replacements is not None:
            self.absences.start()
            self.replacements.start()
            self.world.after(self.plan.patience_us - CHANGES_BEFORE_US, self.operator.start)
        else:
            self.operator.start()
        if self.watcher is not None:
            self.watcher.start()
        if self.zone_watcher is not None and self.plan.has_only_zone_faults:
            self.zone_watcher.start()
        self.world.run_until(self.world.now + self.plan.safety_us)

    def _heal(self) -> None:
        self.network.weather = CALM
        self.nemesis.stop()
        self.operator.stop()
        if self.absences is not None:
            self.absences.is_quiet = True
        self.world.run_until(self.world.now + BOOTED_US)
        self._end_absences()
        self._must("everyone lives", SETUP_US_MAX, self._all_run)
        if self.operator.done or self.absences is not None:
            self._must("all changes are made", CHANGES_US_MAX, self._is_settled)
            self.world.run_until(self.world.now + LEFT_US)
        self._must(
            "views agree with who lives",
            VIEWS_US_MAX,
            lambda: (
                len({node.endpoint.view() for node in self.everyone}) == 1
                and sum(map(len, self.everyone[0].endpoint.view())) == len(self.everyone)
            ),
        )
        if not self._wait(ANSWERS_US_MAX, lambda: not self._unanswered()):
            self.history.missing += [f"{what} gets its answer" for what in self._unanswered()]
        self._must("the gateways have read their gaps", ANSWERS_US_MAX, self._has_no_gaps())
        # A gateway may have just closed a session that another router had displaced.
        self._must(
            "everyone is connected, and presence agrees with the truth",
            PRESENCE_US_MAX,
            lambda: all(one.is_open for one in self._present()) and self._presence_is_right(),
        )
        if not self._wait(PRESENCE_US_MAX, lambda: not self._stale_sessions()):
            self.history.missing.append(f"the stale sessions of {self._stale_sessions()} end")
        if (crowd := self.onlookers) and not self._wait(
            WATCHERS_US_MAX, lambda: not crowd.mistaken()
        ):
            self.history.missing.append(f"{crowd.mistaken()} see who is online")
        self._must("every group is whole", WHOLE_US_MAX, lambda: is_whole(self.storages))
        self._must(
            "the gateways' health checks find all leaders",
            ANSWERS_US_MAX,
            lambda: not any(one.core.leaderless(one.now()) for one in self.gateways),
        )
        self.history.healed = self.world.now

    def _end_absences(self) -> None:
        """Wait until the cluster has replaced the storages that are still away, if it can. Then
        start them."""
        if self.absences is None:
            return
        limit_us = self.plan.patience_us + REPLACED_US_MAX
        if not self._wait(limit_us, self._is_replaced) and self._can_replace():
            self.history.missing.append("the other storages replace those that are away")
        self.absences.end()

    def _is_replaced(self) -> bool:
        """Return True if no storage is away, or if the other ones have all replicas."""
        present = [node for node in self.storages if not node.is_away]
        return len(present) == len(self.storages) or (bool(present) and is_whole(present))

    def _can_replace(self) -> bool:
        """Return True if enough storages run for all replicas, and for a majority in each group."""
        present = [node for node in self.storages if not node.is_away]
        if not present:
            return False
        topology = max((node.topology for node in present), key=lambda one: one.version)
        holders = {node.name for node in present} & {one.name for one in topology.staying}
        return len(holders) >= topology.replicas and has_majorities(present)

    def _end_room(self) -> None:
        """Wait until all screens are right. Then close the room, which must end each watch."""
        if (room := self.live_room) is None:
            return
        record = self.history.room

        def is_right() -> bool:
            if not room.is_settled or not all(self._leaders()):
                return False
            room.compare(self._state_of)
            return not any(messages_come_in_order(record)) and not any(screens_show_the_log(record))

        self._must("the room's calls end", ANSWERS_US_MAX, lambda: not room.calls.waiting)
        for _ in range(WATCHED_US_MAX // SECOND):
            self.world.run_until(self.world.now + SECOND)
            if is_right():
                break
        else:
            self._must("all viewers watch", ANSWERS_US_MAX, lambda: room.is_settled)
            self._must("the room has a leader", ANSWERS_US_MAX, lambda: all(self._leaders()))
            is_right()
        room.close()
        self._must("the room closes", ANSWERS_US_MAX, lambda: not room.calls.waiting)
        self._wait(WATCHED_US_MAX, lambda: all(one.has_ended for one in record.watches))
        room.end()

    def _end_apps(self) -> None:
        """Reconnect the last detached app, and wait until all apps show the truth."""
        if (apps := self.apps) is None:
            return

        def can_compare() -> bool:
            return apps.is_settled and all(self._leaders())

        apps.wake()
        for _ in range(TOLD_US_MAX // SECOND):
            self.world.run_until(self.world.now + SECOND)
            if can_compare() and not apps.mistakes(self._state_of):
                break
        self._must("the apps are tracked, and have read", ANSWERS_US_MAX, can_compare)
        if can_compare():
            self.history.stale_facts = apps.mistakes(self._state_of)
        apps.end()

    def _list_reports(self) -> None:
        if (reporters := self.reporters) is not None:
            reporters.calls.run(reporters.end())
            self._must("reports are listed", ANSWERS_US_MAX, lambda: not reporters.calls.waiting)

    def _end_companies(self) -> None:
        if (companies := self.companies) is not None:
            self._must("the tenants rest", ANSWERS_US_MAX, lambda: not companies.calls.waiting)
            self._must("the tenants have leaders", ANSWERS_US_MAX, lambda: all(self._leaders()))
            companies.note_members(self._state_of)

    def _clean_up_files(self) -> None:
        if (uploaders := self.uploaders) is not None:
            uploaders.calls.run(uploaders.end())
            self._must("the clean-up ends", REMOVAL_US_MAX, lambda: not uploaders.calls.waiting)

    def _end_notifications(self) -> None:
        if (phones := self.phones) is not None:
            self._must("the phones' users end", ANSWERS_US_MAX, lambda: not phones.calls.waiting)
            self.world.run_until(self.world.now + WEBHOOK_US)
            self._wait(NOTIFIED_US_MAX, lambda: not any(phones_are_notified(self.history)))
            phones.end()

    def _end_reminders(self) -> None:
        if (users := self.absentees) is not None:
            self._must("the absent users end", ANSWERS_US_MAX, lambda: not users.calls.waiting)
            self.world.run_until(self.world.now + WEBHOOK_US)
            self._wait(NOTIFIED_US_MAX, lambda: not any(absent_users_are_reminded(self.history)))
            users.end()

    def _seal(self) -> None:
        """Run `zmqim segment seal` until it reports no open work, and note what the disks keep."""
        sealing = self.sealing
        if sealing is None:
            return
        if self.backups is not None:
            self.backups.make_one()
        for _ in range(SEALS_MAX):
            if self.webhook is not None:
                self.world.run_until(self.world.now + WEBHOOK_US)
            sealing.ask_all()
            self._must("the seal ends", SEAL_US_MAX + sealing.garbage_us(), sealing.is_done)
            if not sealing.open_work():
                sealing.note_disks()
                return
        self.history.missing.append(f"the seal leaves no open work, but {sealing.open_work()}")

    def _elect(self) -> None:
        """Kill storages one by one. Other storages must lead their partitions soon, and the
        storages must get their share back."""
        for _ in range(self.plan.elections):
            homes = self._wait_for_home_leaders()
            victim = self.world.random.choice([one for one in self.storages if one.name in homes])
            victim.kill()
            killed = self.world.now
            self._must("elections end", ELECTED_US_MAX, lambda: None not in self._leaders())
            self._elections_us.append(self.world.now - killed)
            victim.boot()
            self._must("the group is whole", WHOLE_US_MAX, lambda: is_whole(self.storages))

    def _lose_zone(self) -> None:
        """Lose the zone with most voters of the meta group for good, if the zones allow that. The
        other zones must store messages, and the cluster must get all its replicas again."""
        if self.zone_watcher is None:
            return
        outages, topology = self.nemesis.outages, self.storages[0].topology
        voters = self.zone_watcher.meta_voters
        if not all(can_spread(topology.staying, one) for one in (topology.replicas, len(voters))):
            return
        zones = [outages.zone_of(node) for node in self.storages if node.name in voters]
        self.world.random.shuffle(zones)
        self.nemesis.lose_zone(max(zones, key=zones.count))
        if not self.plan.has_only_zone_faults:
            self.zone_watcher.start()
        for channel, members in self.channels.items():
            self.backend.post(members[0], channel, "without a zone")
        self._must("the other zones serve", PROBES_US_MAX, lambda: not self.backend.waiting)
        self._repair_zone(may_move=self.world.chance(0.7))

    def _lose_zone_in_change(self) -> None:
        """Kill a zone in the middle of a change. If each group still has a majority, the cluster
        must get all its replicas again without this zone."""
        world, outages = self.world, self.nemesis.outages
        self.operator.change_now()
        world.run_until(world.now + world.random.randrange(CHANGE_US))
        outages.kill(outages.zone_of(world.random.choice(self.storages)))
        world.run_until(world.now + NOTICED_US)
        self._repair_zone(may_move=has_majorities(self.storages))

    def _repair_zone(self, *, may_move: bool) -> None:
        """Move the replicas of the lost zone to other storages, if these are enough. Then start the
        storages of the zone that the topology still has."""
        outages = self.nemesis.outages
        topology = max((node.topology for node in self.storages), key=lambda one: one.version)
        staying = {storage.name for storage in topology.staying}
        others = [node for node in self.storages if node.is_alive and node.name in staying]
        may_move = may_move and len(others) >= topology.replicas
        if may_move and self.plan.replace_after:
            limit_us = self.plan.patience_us + REPLACED_US_MAX
            self._must("the other zones replace the lost one", limit_us, self._is_replaced)
        elif may_move:
            self.operator.keep_only(others)
            self._must("the lost zone leaves", CHANGES_US_MAX, lambda: not outages.failed)
        outages.end()
        self._must("the loss of the zone is repaired", CHANGES_US_MAX, self._is_settled)

    def _wait_for_home_leaders(self) -> list[NodeName]:
        """Wait until each partition has the leader that the ring names. Return these leaders."""
        ring = self.cluster.ring
        homes = [ring.leader_of(PartitionId(number)) for number in range(ring.partitions)]
        self._must("every storage leads its share", HOME_US_MAX, lambda: self._leaders() == homes)
        return homes

    def _leaders(self) -> list[NodeName | None]:
        """Return the leader of each partition, or None where none serves."""
        leaders = map(self._leader_of, range(self.plan.partitions))
        return [None if leader is None else leader.name for leader in leaders]

    def _all_run(self) -> bool:
        return all(node.is_alive and not node.sockets.is_stopped for node in self.everyone)

    def _is_settled(self) -> bool:
        """Return True if no change is open, every process knows the newest description, and nobody
        leaves."""
        topologies = [node.endpoint.topology for node in self.everyone if node.is_alive]
        newest = max(topologies, key=lambda one: one.version)
        return (
            len(topologies) == len(self.everyone)
            and not (newest.layout and newest.layout.replaced)
            and not any(node.core.registry.is_proposing for node in self.storages)
            and all(one.version == newest.version for one in topologies)
            and not any(storage.is_leaving for storage in newest.storages)
            and is_whole(self.storages)
        )

    def _has_no_gaps(self) -> Callable[[], bool]:
        """Return the condition that all gateways have passed the notices that are done by now."""
        passed = [
            (gateway.core._gaps.positions._positions[number], replica.duties.notices.passed)
            for storage in self.storages
            if storage.is_alive
            for number, replica in storage.core.partitions.items()
            if replica.duties is not None
            for gateway in self.gateways
        ]
        return lambda: all(position.index >= index for position, index in passed)

    def _stale_sessions(self) -> list[str]:
        return [person.uid for person in self.phone_changers if person.has_stale_session]

    def _present(self) -> list[Client]:
        return [client for client in self.clients if not client.is_gone]

    def _unanswered(self) -> list[str]:
        found = [f"{client.name}" for client in self._present() if not client.is_synced]
        for client in self._present():
            found += [sending.client_msg_no for sending in client.waiting]
        users = self.list_keeper, self.uploaders, self.reporters, self.discussers, *self.callers
        for user in filter(None, users):
            found += user.waiting
        return found + self.backend.waiting + self._audience_waiting()

    def _audience_waiting(self) -> list[str]:
        deleting = [] if self.deleter is None else self.deleter.waiting
        return deleting + ([] if self.audience is None else self.audience.waiting)

    def _may_be_kicked(self, client: Client) -> bool:
        return self.plan.rivals and client.uid == "u0"  # Another device has the same device flag.

    def _presence_is_right(self) -> bool:
        """Return True if each router knows exactly the open sessions and the unclaimed detached
        sessions, and calls only the open sessions online."""
        awake = [
            (gateway.name, number, session.uid)
            for gateway in self.gateways
            for number, session in gateway.core._sessions.by_number.items()
            if not session.guest
        ]
        asleep = [
            (gateway.name, number, record.uid)
            for gateway in self.gateways
            for number, record in gateway.core._sessions.detached.items()
            if gateway.core._lifecycle.presence.has(number)
        ]
        truth = sorted(awake + asleep), sorted(uid for _, _, uid in awake)
        for presence in [router.core.presence for router in self.routers]:
            known = [(*place, uid) for uid, places in presence.places.items() for place in places]
            online = [one.uid for one in presence.sessions_of(list(presence.places), bool)]
            if (sorted(known), sorted(online)) != truth:
                return False
        return True

    # ---- the end -----------------------------------------------------------------------------

    def _probe(self) -> None:
        """Check that a new message in each channel reaches all connected members. Then read all
        history."""
        expected: list[tuple[Client, bytes]] = []
        for channel, members in self.channels.items():
            probe = self.backend.post(members[0], channel, "probe")
            expected += [
                (client, probe.payload) for client in self._present() if client.uid in members
            ]
        if not self._wait(PROBES_US_MAX, lambda: not self._owed(expected)):
            self.history.missing += [
                f"{client.name} is online and gets {payload!r}"
                for client, payload in self._owed(expected)
            ]
        self._must("probes are answered", ANSWERS_US_MAX, lambda: not self.backend.waiting)
        if self.audience is not None:
            self.audience.end()
            self._must("everything is read", ANSWERS_US_MAX, lambda: not self._audience_waiting())
        if (poller := self.erasure_poller) is not None:
            poller.end()
            self._must("the erasure is complete", REMOVAL_US_MAX, lambda: not poller.waiting)
        if (webhook := self.webhook) is not None:
            # A webhook gets a message only after the leader has written its rows.
            self.world.run_until(self.world.now + SECOND)
            webhook.end()
            self._must("the webhook catches up", ANSWERS_US_MAX, lambda: not webhook.waiting)
        for client in self._present():
            client.sync()
        self._must(
            "history is read", ANSWERS_US_MAX, lambda: all(c.is_synced for c in self._present())
        )
        self.history.missing += [
            f"{client.name} is not told to go"
            for client in self.clients
            if client.is_gone and not self._may_be_kicked(client)
        ]
        self._sample()

    def _owed(self, expected: Sequence[tuple[Client, bytes]]) -> list[tuple[Client, bytes]]:
        """Return the expected pushes that have not arrived."""
        # A competing login can end a session as late as in this phase, because a lost `Kick` is
        # repeated only after CONFLICT_AGE_MS. The client then need not get the push.
        return [
            (client, payload)
            for client, payload in expected
            if payload not in client.pushed and not (client.is_gone and self._may_be_kicked(client))
        ]

    def _dump(self) -> None:
        """Note the log of each channel, as its leader has it, and check that each client has all of
        it."""
        is_removed = self.plan.deletes_streams and self._wait_for_removal()
        # Leadership may be moving to the preferred storage at this very moment.
        self._must("every partition has a leader", ANSWERS_US_MAX, lambda: all(self._leaders()))
        for channel_type, channel_id, _ in list(self.channels):
            key = route_key_of_channel(channel_type, channel_id)
            partition = partition_of(key, self.cluster.ring.partitions)
            leader = self._leader_of(partition)
            if leader is None:
                self.history.missing.append(f"partition {partition} has a leader")
                continue
            state = leader.core.partitions[partition].state
            for command in (False, True):
                query = MessagesQuery(channel_type, channel_id, "", 1, 0, DUMP_ROWS, 1, command)
                page = answer(state, query)
                if isinstance(page, MessagesPage):
                    channel = (channel_type, channel_id, command)
                    self.history.stored[channel] = list(seen_in(channel, page))
                    self.history.partitions[channel] = partition
                    self.history.firsts[channel] = page.first_sequence
        if self.audience is not None:
            has_caught_up = self.audience.catching_up(self.storages)
            self._must("the replicas catch up", ANSWERS_US_MAX, has_caught_up)
            self.audience.observe(self.storages)
        if self.deleter is not None:
            self.history.contents = contents_on(self.storages)
        if is_removed:
            self.history.words = words_on(self.storages)
        for client in self._present():
            for channel_type, name in client.channels:
                channel = (channel_type, name, False)
                has = client.has.get(channel, {})
                missing = [
                    seen.sequence
                    for seen in self.history.stored.get(channel, [])
                    if seen.sequence not in has or not is_same(has[seen.sequence], seen)
                ]
                if missing:
                    self.history.missing.append(f"{client.name} has {missing} of {channel}")

    def _dump_lists(self) -> None:
        """Note the lists, the derived rules and the messages of the `ListKeeper`."""
        if self.list_keeper is None:
            return
        self._must("the lists have leaders", ANSWERS_US_MAX, lambda: None not in self._leaders())
        if None not in self._leaders():
            self.list_keeper.note_end(self._state_of)

    def _dump_threads(self) -> None:
        if (group := self.discussers) is not None:
            self._must("the threads' replicas are alike", ANSWERS_US_MAX, group.replicas_are_alike)
            group.observe_replicas()

    def _restore(self) -> None:
        """Make a last backup, which must have all partitions. Then restore each backup."""
        backups = self.backups
        if backups is None:
            return
        self._must("the backup ends", BACKUP_US_MAX, lambda: not backups.is_busy)
        backups.make_one()
        self._must("a backup has all partitions", BACKUP_US_MAX, backups.has_everything)
        self._must("the archive catches up", BACKUP_US_MAX, backups.is_archived)
        self._must(
            "the storages end their writes",
            BACKUP_US_MAX,
            lambda: not any(one.is_writing for one in self.storages),
        )
        observers = [self.discussers.observe] if self.discussers else []
        backups.restore_all(
            None if self.plan.has_wrong_times else self.plan.skew_ms * MS, observers
        )

    def _state_of(self, key: bytes) -> ChatState:
        """Return the state that the leader has of the partition of a route key."""
        partition = partition_of(key, self.cluster.ring.partitions)
        leader = self._leader_of(partition)
        assert leader is not None
        return leader.core.partitions[partition].state

    def _wait_for_removal(self) -> bool:
        """Return True when all leaders have removed the deleted content."""

        def is_done(partition: int) -> bool:
            leader = self._leader_of(partition)
            return (
                leader is not None and not leader.core.partitions[partition].state.deletions.count
            )

        partitions = range(self.cluster.ring.partitions)
        if self._wait(REMOVAL_US_MAX, lambda: all(map(is_done, partitions))):
            return True
        # A leader whose clock is an hour behind the stamps begins the removal an hour late.
        if "clock" not in self.plan.faults:
            self.history.missing.append("the leaders remove the deleted content")
        return False

    def _compare_digests(self) -> None:
        differing = self.history.differing
        for storage in self.storages:
            if storage.mismatches:
                differing.append(f"{storage.name} found {storage.mismatches} differing digests")
        for partition in range(self.cluster.ring.partitions):
            digests: dict[int, int] = {}
            for storage in self.storages:
                group = storage.core.partitions.get(partition)
                if group is not None:
                    applied = group.state.applied
                    if digests.setdefault(applied.index, applied.digest) != applied.digest:
                        differing.append(f"replicas of {partition} at entry {applied.index}")

    def _leader_of(self, partition: int) -> StorageNode | None:
        leading = [
            storage
            for storage in self.storages
            if storage.is_alive
            and partition in storage.core.partitions
            and storage.core.partitions[partition].raft.serving
        ]
        return max(leading, key=lambda s: s.core.partitions[partition].raft.term, default=None)

    def _sample(self) -> None:
        """Note some sizes that have limits, now and every second."""
        now = self.world.now
        gauges = self.history.gauges
        for gateway in self.gateways:
            if gateway.is_alive:
                sizes = gateway.core.gauges()
                pending = sizes["sends_waiting"] + sizes["requests_waiting"]
                bound = 2 * limits.GATEWAY_REQUESTS_MAX
                gauges.append(Gauge(now, gateway.name, "requests", pending, bound))
                sessions = gateway.core._sessions.by_number.values()
                most = max((len(one.outbound.window) for one in sessions), default=0)
                bound = limits.UNACKED_PUSHES_MAX
                gauges.append(Gauge(now, gateway.name, "window", most, bound))
                if self.live_room is not None:
                    gauges.append(self.live_room.gauge_of(gateway))
        for storage in self.storages:
            if storage.is_alive:
                size, bound = storage.core.snapshot_receiver.open, limits.SNAPSHOTS_PER_NODE_MAX
                gauges.append(Gauge(now, storage.name, "snapshots", size, bound))
                for group in storage.core.partitions.values():
                    if group.duties is None:
                        continue
                    size = len(group.duties.notices._items)
                    bound = limits.NOTICES_UNACKED_MAX
                    gauges.append(Gauge(now, storage.name, "notices", size, bound))
        for node in self.everyone:
            if node.is_alive:
                outboxes = node.endpoint._outboxes.values()
                most = max((outbox.messages for outbox in outboxes), default=0)
                bound = limits.PEER_QUEUE_MESSAGES_MAX
                gauges.append(Gauge(now, node.name, "queue", most, bound))
        if self.plan.knows_clocks:
            self._sample_stamps()
        self._sample_times(is_confirmed=False)
        self.world.after(SECOND, self._sample)

    def _sample_times(self, *, is_confirmed: bool) -> None:
        """Note how far each log is ahead of the right time, in a run whose clocks leap."""
        # The others keep a wrong time after the removal of the storage from which they took it.
        excused = [node.clock.excused_ms for node in self.everyone + self._removed if node.clock]
        if not excused:
            return
        if is_confirmed:
            self.world.run_until(self.world.now + REWIND_US)
        self.history.times += self._leads_of_logs((0 if is_confirmed else max(excused)) + STEP_MS)

    def _sample_stamps(self) -> None:
        second = sorted([one.wall_skew_ms_max for one in self.storages])[-2]
        bound = max(second, self.plan.skew_ms) + limits.CLOCK_JUMP_MS + STAMP_SLACK_MS
        self.history.stamps += self._leads_of_logs(bound)

    def _leads_of_logs(self, bound: int) -> Iterator[Gauge]:
        """Yield how far each log is ahead of the right time."""
        now = self.world.now
        for storage in self.storages:
            for number, group in storage.core.partitions.items() if storage.is_alive else ():
                ahead = ms_of(group.raft.log.hlc) - WALL_START_MS - now // MS
                yield Gauge(now, storage.name, f"partition {number}", ahead, bound)


def topology_of(plan: Plan) -> Topology:
    """Return the topology of a plan."""
    numbers = list(range(1, plan.storages + 1))
    return parse(text_of(plan, numbers, plan.replicas), "simulation.toml")


def text_of(plan: Plan, storages: Sequence[int], replicas: int) -> str:
    """Return the topology file of a plan, with the storages of these numbers."""
    lines = ['cluster = "simulation"', f"replicas = {replicas}"]
    lines.append(f"partitions = {plan.partitions}")
    if plan.tenants:
        lines.append(TOPOLOGY_LINE)
    if plan.storage_teams:
        lines.append("storage_teams = true")
    if plan.replace_after:
        lines.append(f"replace_after = {plan.replace_after}")
    names: Sequence[tuple[str, Sequence[int], str]] = (
        ("storage", storages, ""),
        ("router", range(1, plan.routers + 1), ""),
        ("gateway", range(1, plan.gateways + plan.idle_gateways + 1), "listeners"),
    )
    for role, numbers, listeners in names:
        for number in numbers:
            lines += [f"[[{role}]]", f'name = "{NodeName(f"{role}-{number}")}"']
            if role == "storage" and plan.zones:
                lines.append(f'zone = "{plan.zones[number - 1]}"')
            if listeners:
                lines.append(f'listeners = ["wkproto://127.0.0.1:{20_000 + number}"]')
    return "\n".join(lines) + "\n"
