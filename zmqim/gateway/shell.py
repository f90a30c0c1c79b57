"""The gateway's process: an asyncio loop on uvloop, around the core, the bus and the listeners.

Packets of clients, a readable bus socket and deadlines schedule a *turn*, and all events of one
loop iteration share the turn. A turn asks the core for its effects and performs them in order. So
it usually needs only one frame for each router and one write for each client.
"""

from __future__ import annotations

import asyncio
import gc
import time
from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence
from dataclasses import replace
from functools import partial
from random import Random
from traceback import walk_tb
from typing import TYPE_CHECKING, Any, Final, assert_never

import uvloop

from zmqim import limits
from zmqim.base.system.allocator import return_large_blocks
from zmqim.base.system.process_limits import (
    file_shares,
    files_warning,
    raise_soft_limits,
    too_few_files,
)
from zmqim.base.system.wall_clock import CLOCK, wall_ms
from zmqim.base.telemetry.durations import percentile_ms
from zmqim.base.telemetry.memory import resident_bytes
from zmqim.base.version import build_text
from zmqim.bus.effects import BusSend, ProcessSeen, View
from zmqim.bus.endpoint import BusEndpoint, feed, perform_send
from zmqim.bus.messages import ItemKind, Load, OnlineSession, OutcomeCode
from zmqim.bus.sockets import Sockets
from zmqim.chat.features.receipts.model import ReadMark
from zmqim.chat.results import Sent, decode_result
from zmqim.chat.tenants import tenants_of
from zmqim.chat.tickets import needs_ticket
from zmqim.errors import DeadlinePassed, WireError, ZmqimError
from zmqim.gateway.api_keys import API_KEYS_QUESTION, api_keys_of, digest_of
from zmqim.gateway.application.authorization import Authorization
from zmqim.gateway.application.before_send import hook_of
from zmqim.gateway.application.datasource import follow_datasource
from zmqim.gateway.budgets.port import BudgetPort
from zmqim.gateway.core import GatewayCore
from zmqim.gateway.effects import (
    AskHook,
    Called,
    CloseClient,
    Effect,
    OnlineFound,
    RequestAnswered,
    SetReading,
    ToClient,
    ToViewers,
    ViewersCounted,
)
from zmqim.gateway.file_upkeep import open_store, watch_store
from zmqim.gateway.jwts.checker import JwtChecker
from zmqim.gateway.jwts.upkeep import JWT_QUESTION, JwtUpkeep, RefusalLog
from zmqim.gateway.listeners.bounded_socket import SHARED
from zmqim.gateway.plugin import (
    ALLOWED,
    Answer,
    CloseReason,
    Connection,
    Draft,
    GatewayPort,
    HookVerdict,
    Listener,
    MessageTrace,
    SessionChanged,
    SessionsPage,
    SessionTotals,
    TracedMessage,
    TransientSent,
)
from zmqim.gateway.plugin_calls import PluginCalls
from zmqim.gateway.plugin_port import port_for
from zmqim.gateway.plugin_search import make_listener
from zmqim.gateway.presence.rights import keeps_last_seen, offers_presence
from zmqim.gateway.requests.questions import probe_pause_ms
from zmqim.gateway.turned_away import NOTES, PROBLEMS, TurnedAway
from zmqim.gateway.uploads.location.remover import LocationRemover
from zmqim.gateway.uploads.store import FileStore
from zmqim.gateway.uploads.thumbnails import Thumbnails
from zmqim.gateway.words.word_file import WordWatch
from zmqim.gateway.workers.ports import SharedPorts
from zmqim.ids import Milliseconds, gateway_of, without_era
from zmqim.process import ProcessContext
from zmqim.topology.pending import Pending, pending_changes
from zmqim.topology.ring.document import ring_of
from zmqim.topology.values import WORKERS_MAX, Gateway
from zmqim.topology.webhook_settings import AuthorizationFile
from zmqim.wkproto.packets import FromClient

if TYPE_CHECKING:
    from zmqim.gateway.application.before_send import BeforeSend

ONLINE_ASKED_MAX = 10_000
"""Maximum number of uids per request to a router for open sessions. When reached: the gateway sends
several requests."""

TURN_PAUSE_MS_MAX: Final = 100
"""Maximum time between two turns. The file descriptor of a ZeroMQ socket is edge-triggered, so a
wake-up can be lost. Then the messages on this socket wait for the next turn. When reached: the
gateway begins a turn."""
LOAD_PAUSE_MS: Final = 1_000
"""Interval between two reports of the load, and between two heartbeats of a worker."""
DRAIN_SHARE_MS: Final = limits.DRAIN_MS_MAX * 6 // 10
"""The part of DRAIN_MS_MAX for work in flight. The rest is for closing."""
NOTIFICATIONS: Final = "notifications"
"""The entry point of the plug-in that the table [notifications] starts."""
SHARING_LISTENERS: Final = (
    "zmqim.gateway.listeners.websocket_server",
    "zmqim.gateway.listeners.wkproto",
)
"""The modules whose connections have `deliver_shared`. A plug-in, also a subclass of these, gets
all packets through `deliver`."""
FAILED_HANDSHAKE: Final = "SSL handshake failed"
"""The message of aiofastnet if a client leaves during its TLS handshake. This is no fault of the
gateway."""


Job = Callable[[GatewayPort, FileStore | None], Coroutine[Any, Any, None]]
"""Work in the background, which runs until it is cancelled."""


def run(context: ProcessContext, job: Job) -> None:
    """Run the gateway until it is told to stop, and close everything. `job` is its background work,
    such as erasures and reminders."""
    raise_soft_limits()
    return_large_blocks()
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(_serve(context, job))


async def _serve(context: ProcessContext, job: Job) -> None:
    """Start the gateway, serve until a stop is requested, let the work in flight finish, and close
    everything."""
    shell = Shell(context)
    try:
        await shell.start(job)
        # The listeners have imported their libraries, which stay. Exempt them from garbage
        # collection.
        gc.freeze()
        await shell.until_stopped()
        await shell.drain()
    finally:
        await shell.close()


def _now() -> Milliseconds:
    """Return the monotonic clock in milliseconds."""
    return Milliseconds(time.monotonic_ns() // 1_000_000)


CONNECTION_CALLS: Final = ("_call_connection_", "_call_protocol_connection_", "_finalize_close")
"""The functions of uvloop and aiofastnet that call `connection_made` and `connection_lost`."""


def _connection_of(error: BaseException | None) -> tuple[Any, Any]:
    """Return the protocol and the open transport of a `connection_made` or `connection_lost` that
    raised `error`, as far as the traceback has them."""
    for frame, _ in walk_tb(error.__traceback__ if error is not None else None):
        code = frame.f_code
        if code.co_name in ("connection_made", "connection_lost"):
            protocol, argument = (frame.f_locals.get(name) for name in code.co_varnames[:2])
            return protocol, argument if code.co_name == "connection_made" else None
    return None, None


class Shell:
    """One gateway process, which is also the `GatewayPort` of its listeners."""

    def __init__(self, context: ProcessContext) -> None:
        self.context = context
        self._loop = asyncio.get_running_loop()
        self._over: asyncio.Future[None] = self._loop.create_future()
        self._loop.set_exception_handler(self._fault)
        now = _now()
        topology = self._first_topology = context.topology
        ring = ring_of(topology)
        random = Random()
        self._sessions_max = file_shares(topology.limits.sessions_max).clients
        self._core = GatewayCore(
            context.me.name,
            context.identity.node_uuid,
            ring,
            replace(topology.limits, sessions_max=self._sessions_max),
            random,
            now,
            topology.gateway_number(context.me.name),
            friends_only=topology.chat.friends_only,
        )
        self._core.separate_tenants(tenants_of(topology.chat))
        if offers_presence(topology):  # Only the apps of /me/ can read what has changed.
            self._core.offer_tracking()
        self.budgets = BudgetPort(self._core.budgets, _now, self._want_turn)
        self._plugins = PluginCalls(context.logger, self._core.counters.count)
        self._endpoint = BusEndpoint(
            context.identity,
            topology,
            ring,
            random,
            now,
            partial(Sockets, keys=context.bus_keys),
            context.logger.warning,
            context.keep_topology,
            build_text(),
        )
        self._endpoint.hear_time = CLOCK.hear
        self._endpoint.doubts_time = lambda: CLOCK.trust.is_doubted
        self._listeners: list[tuple[str, Listener, str]] = []
        """For each listener: the URL scheme, the listener, and the address that clients use."""
        self._watchers: list[Callable[[SessionChanged], None]] = []
        self._transient_watchers: list[Callable[[TransientSent], None]] = []
        self._turned_away = TurnedAway()
        self._word_watch: WordWatch | None = None
        self._reports: dict[str, str] = {}
        self._serve_call: Callable[[bytes], Awaitable[bytes]] | None = None
        self._hook: BeforeSend | None = None
        self.jwt_checker: JwtChecker | None = None
        self._jwt_upkeep: JwtUpkeep | None = None
        self.files: FileStore | None = None
        self.thumbnails = Thumbnails(context.logger.warning)
        self.locations = LocationRemover(context.logger.warning)
        self._hook_tasks: set[asyncio.Task[None]] = set()
        self._connections: dict[int, Connection] = {}
        self._held: list[Callable[[], int]] = []
        self._shared_ports = SharedPorts(self)
        worker = context.me.worker if isinstance(context.me, Gateway) else 0
        self._last_session = worker
        self._session_step = WORKERS_MAX + 1 if worker else 1
        """Keeps the numbers of the workers apart: worker 2 has the sessions 102, 202, 302."""
        self._last_token = 0
        self._asked: dict[int, asyncio.Future[Any]] = {}
        self._turn_is_due = False
        self._is_open = False
        """True if all listeners have started."""
        self._is_closed = False
        self._timer: asyncio.TimerHandle | None = None
        self._timer_at = 0
        self._load_at = now
        self._probe_at = now
        self._probe_pause_ms = probe_pause_ms(topology.partitions)
        self._lag_ms = 0
        self._was_ready = False
        self._sends_heartbeats = False
        self._started = now

    # ---- start and stop ----------------------------------------------------------------------

    async def start(self, job: Job | None = None) -> None:
        """Register the metrics, join the bus, and switch on each feature that the topology has,
        such as the hook, JWTs and files. Then start `job` in the background, and open the
        listeners."""
        context = self.context
        few_files = too_few_files(context.topology.limits.sessions_max)
        if few_files:
            context.logger.info(few_files)
        context.metrics.counters("gateway", "Counts of the gateway.", self._core.counters.read)
        context.metrics.gauges("gateway", "Sizes of the gateway.", self._gauges)
        for name, durations in self._core.durations.items():
            context.metrics.durations(name, durations)
        context.metrics.counters("bus", "Counts of the bus.", self._endpoint.counters)
        for fd in self._endpoint.fds():
            self._loop.add_reader(fd, self._want_turn)
        context.control.add(
            API_KEYS_QUESTION, lambda: {"keys": digest_of(api_keys_of(self.context))}
        )
        self._loop.add_reader(context.control.fileno(), self._serve_control)
        self._loop.add_reader(context.stopping.fileno(), self._check_stopping)
        self._want_turn()
        me = context.me
        assert isinstance(me, Gateway), f"{me.name} is no gateway"
        if context.topology.before_send is not None:
            self._hook = hook_of(context.topology.before_send, self, context.logger)
            self._core.use_hook()
        self._core.limit_users(context.topology)
        if words_file := context.topology.words_file:
            self._word_watch = WordWatch(words_file, self._core.use_words, self.report)
            self._call_application(self._word_watch.run())
        if not context.topology.check_tokens:
            self._core.accept_any_token()
        if context.topology.jwt is not None:
            upkeep = self._jwt_upkeep = JwtUpkeep(context.topology.jwt, context, self)
            checker = self.jwt_checker = upkeep.checker
            context.control.add(JWT_QUESTION, upkeep.answer)
            self._core.accept_jwts(checker)
            self._call_application(upkeep.renew_keys())
            self._call_application(RefusalLog(checker, context.logger).run())
        if context.topology.files is not None:
            store = self.files = open_store(context.topology, context.data)
            self._call_application(watch_store(store, self))
        if job is not None:
            self._call_application(job(self, self.files))
        if context.topology.chat.v2_commands:
            self._core.send_v2_commands()
        self._offer_presence()
        if url := context.topology.datasource:
            take = self._core.datasource_answered
            keeps_body = context.topology.behaviours.redirects_keep_body
            file = context.topology.datasource_authorization_file
            token = Authorization(AuthorizationFile(file, "[datasource]"))
            self._call_application(token.follow(self, context.logger))
            asking = follow_datasource(
                url, take, self, context.logger, keeps_body=keeps_body, headers=token.headers
            )
            self._call_application(asking)
        if context.topology.notifications is not None:
            self._core.remember_receipts()
        if gateway_of(me.name) in context.topology.notifiers:
            kind = make_listener(NOTIFICATIONS)
            notifier = kind(f"{NOTIFICATIONS}://", port_for(kind, self), {})
            await notifier.start()
            self._listeners.append((NOTIFICATIONS, notifier, ""))
        await self._start_listeners(me)

    async def _start_listeners(self, me: Gateway) -> None:
        """Start the topology's listeners, and note the address that clients use for each. A worker
        starts those on shared ports last, once it is ready. Webhooks count as listeners, but
        connect to an application."""
        # Imports take long, so they come before a worker takes its first connection.
        kinds = {one.scheme: make_listener(one.scheme) for one in me.listeners}
        self._sends_heartbeats = me.worker > 0
        # A worker's webhooks start first, so that they see its first sessions.
        first = [one for one in me.listeners if one.connects or not me.worker]
        shared = [one for one in me.listeners if one not in first]
        for described in first + shared:
            settings = {"advertise": described.advertise, **dict(described.settings)}
            if described in shared:
                settings[SHARED] = "yes"
            kind = kinds[described.scheme]
            listener = kind(described.url, port_for(kind, self), settings)
            if described in first:
                await listener.start()
            elif not await self._shared_ports.start(listener, described, self._over):
                return
            advertised = described.advertise
            if not advertised or advertised == described.url:
                advertised = f"{described.scheme}://{listener.bound}"
            self._listeners.append((described.scheme, listener, advertised))
            what = "connecting" if described.connects else "listening"
            self.context.logger.info(what, scheme=described.scheme, address=listener.bound)
        if shared:
            self._shared_ports.watch_capacity(self._taken_share)
        self._is_open = True

    def _taken_share(self) -> float:
        """Return the fraction of the allowed client connections that is in use."""
        return len(self._connections) / self._sessions_max

    async def until_stopped(self) -> None:
        """Return when the process is asked to stop. Raise the exception that ended the loop, if
        there is one."""
        self._check_stopping()
        await self._over

    async def drain(self) -> None:
        """Wait up to DRAIN_SHARE_MS for the work in flight. Then end the sessions without a
        DISCONNECT, so that their SDKs reconnect."""
        deadline = _now() + DRAIN_SHARE_MS
        await self._shared_ports.leave()
        for _, listener, _ in self._listeners:
            self._plugins.run(listener.stop_accepting)
        self._core.drain(_now())
        self._want_turn()
        await asyncio.sleep(0)  # A webhook's task must first ask to store its position.
        while self._core.in_flight and _now() < deadline:
            await asyncio.sleep(0.01)
        self._core.close_all(_now())
        self._turn()

    async def close(self) -> None:
        """Close the listeners and the bus."""
        for _, listener, _ in self._listeners:
            await self._plugins.close(listener)
        for task in list(self._hook_tasks):
            task.cancel()
        if self._hook is not None:
            await self._hook.close()
        await self.thumbnails.close()
        await self.locations.close()
        if self.files is not None:
            await self.files.close()
        if self._timer is not None:
            self._timer.cancel()
        self._turn_is_due = self._is_closed = True  # So no further turn is scheduled.
        for fd in (
            *self._endpoint.fds(),
            self.context.control.fileno(),
            self.context.stopping.fileno(),
        ):
            self._loop.remove_reader(fd)
        for future in self._asked.values():
            future.cancel()
        self._endpoint.leave(_now())
        self._endpoint.close()

    def _check_stopping(self) -> None:
        """If the process was asked to stop, let `until_stopped` return."""
        if self.context.stopping.requested and not self._over.done():
            self._loop.remove_reader(self.context.stopping.fileno())
            self._over.set_result(None)

    def _fault(self, loop: asyncio.AbstractEventLoop, fault: dict[str, Any]) -> None:
        """Close the connection whose code raised an exception, or end the process if the exception
        belongs to no connection."""
        if fault.get("message") == FAILED_HANDSHAKE:
            self._core.counters.count("handshakes_failed")
            return
        error = fault.get("exception")
        protocol, transport = fault.get("protocol"), fault.get("transport")
        # For `connection_made` and `connection_lost`, uvloop names neither of the two.
        is_unnamed = any(call in fault.get("message", "") for call in CONNECTION_CALLS)
        if is_unnamed:
            protocol, transport = _connection_of(error)
        if is_unnamed or transport is not None:
            self._core.counters.count("connection_faults")
            self._plugins.failed(protocol or transport or self._loop, error)
            if transport is not None:
                transport.abort()
        elif error is not None and not self._over.done():
            self._over.set_exception(error)
        elif isinstance(error, ZmqimError):
            return  # The process is ending already and will print this error.
        else:
            self.context.logger.error(fault.get("message", "an internal error"), exc_info=error)

    # ---- the turn ----------------------------------------------------------------------------

    def _want_turn(self) -> None:
        """Schedule a turn for the next iteration of the event loop, unless one is scheduled."""
        if not self._turn_is_due:
            self._turn_is_due = True
            self._loop.call_soon(self._turn)

    def _turn(self) -> None:
        """Give the core the bus's messages and the due timers, perform its effects, and schedule
        the next turn."""
        if self._is_closed:
            return
        self._turn_is_due = False
        now = _now()
        wall = wall_ms()
        core, endpoint = self._core, self._endpoint
        core.set_wall_offset(wall - now)
        feed(core, now, endpoint.turn(now, wall))
        if endpoint.topology is not self.context.topology:
            self._follow_topology()
        core.wake(now)
        again = self._perform(now, core.turn(now))
        endpoint.flush(now)
        if now >= self._load_at:
            self._report_load(now)
        due = core.next_wake()
        wake: int = min(endpoint.next_wake(now), now + TURN_PAUSE_MS_MAX)
        if due is not None:
            wake = min(wake, due)
        if again or wake <= now:
            self._want_turn()
        else:
            self._wake_at(now, wake)

    def _follow_topology(self) -> None:
        """Show the newest topology to the listeners, for example to /route, with the changes that
        need a restart (`pending`). A gateway that has left the topology keeps the last one until it
        ends."""
        topology = self._endpoint.topology
        if any(process.name == self.name for process in topology.processes()):
            pending = frozenset(pending_changes(self._first_topology, topology))
            self.context = replace(self.context, topology=topology, pending=pending)
            self._core.expect_new_logins(Pending.LOGINS in pending)
            self._offer_presence()

    def _offer_presence(self) -> None:
        """Tell the core whether sessions may use presence, last seen and read marks. Tokens must
        have been checked since this process started."""
        topology = self.context.topology
        is_offered = offers_presence(topology) and self._first_topology.check_tokens
        self._core.offer_presence(_now(), is_offered, keeps_last_seen(topology))
        self._core.offer_read_marks(is_offered)  # They need the same: /me/, and checked tokens.

    def _wake_at(self, now: int, wake: int) -> None:
        """Set the timer for a turn at `wake`, unless an earlier timer is set."""
        if self._timer is not None and now < self._timer_at <= wake:
            return
        if self._timer is not None:
            self._timer.cancel()
        self._timer_at = wake
        self._timer = self._loop.call_later((wake - now) / 1000, self._timer_due)

    def _timer_due(self) -> None:
        """Schedule a turn, and record how late the timer fired as the lag of the event loop."""
        self._timer = None
        self._lag_ms = max(self._lag_ms, _now() - self._timer_at)
        self._want_turn()

    def _perform(self, now: Milliseconds, effects: list[Effect]) -> bool:
        """Carry out the core's effects in order."""
        # The result is True if the bus refused a message, so that the core needs another turn.
        again = False
        connections = self._connections
        for effect in effects:
            match effect:
                case ToClient(session, packets):
                    if session in connections:
                        self._call_connection(session, connections[session].deliver, packets)
                case BusSend():
                    again |= not perform_send(self._endpoint, self._core, now, effect)
                case ToViewers():
                    self._write_to_viewers(effect)
                case ViewersCounted(token, viewers):
                    self._answer(token, viewers)
                case CloseClient(session, reason):
                    if session in connections:
                        self._plugins.run(connections.pop(session).close, reason)
                case SetReading(session, on):
                    if session in connections:
                        self._call_connection(session, connections[session].set_reading, on)
                case RequestAnswered(token, code, result):
                    if code == OutcomeCode.BUSY:
                        self.count("requests_turned_away")
                    self._answer(token, Answer(code, result))
                case OnlineFound(token, sessions):
                    self._answer(token, sessions)
                case AskHook(token, draft):
                    self._call_application(self._ask_hook(token, draft))
                case Called():
                    self._call_application(self._answer_call(effect))
                case TransientSent():
                    self._tell_transient(effect)
                case SessionChanged():
                    for watcher in self._watchers:
                        self._plugins.run(watcher, effect)
                case _:
                    assert_never(effect)
        return again

    def _write_to_viewers(self, effect: ToViewers) -> None:
        """Write a live room's packets to its viewers. End the sessions whose connection raised an
        exception, and tell the core which viewers were too slow."""
        refused, failed = self._plugins.share(self._connections, effect)
        for session in failed:
            self._core.end_session(session, CloseReason.UNAVAILABLE)
            self._want_turn()
        if refused:
            self._core.rooms.spreader.refused(effect.token, refused)

    def _call_connection(
        self, session: int, function: Callable[[Any], None], argument: object
    ) -> None:
        """Call a method of a connection, and end its session if the method raises an exception."""
        if not self._plugins.run(function, argument):
            self._core.end_session(session, CloseReason.UNAVAILABLE)
            self._want_turn()

    def _answer(self, token: int, answer: object) -> None:
        """Resolve the future that waits for the core's answer with this token, unless it was
        cancelled."""
        future = self._asked.pop(token)
        if not future.done():
            future.set_result(answer)

    # ---- the operator ------------------------------------------------------------------------

    def _report_load(self, now: Milliseconds) -> None:
        """Do the work of each second: publish the load to gossip, reload the API keys, probe the
        leaders when due, and signal readiness once."""
        self._load_at = Milliseconds(now + LOAD_PAUSE_MS)
        if self._sends_heartbeats:
            self.context.heartbeat()
        sizes = self._core.gauges()
        counters, durations = self._core.counters, self._core.durations
        self._turned_away.poll(now, counters.by_name)
        sends, writes = (
            durations[f"gateway_{kind}_seconds"].take_recent() for kind in ("send", "write")
        )
        recent = [one + other for one, other in zip(sends, writes, strict=True)]
        self._endpoint.set_load(
            Load(
                loop_lag_ms=min(self._lag_ms, 65_535),
                queue_depth=self._core.in_flight,
                rss_mb=resident_bytes() // limits.MB,
                sessions=sizes["sessions"],
                messages=counters.sends_acknowledged + counters.by_name.get("backend_sends", 0),
                pushes=counters.pushed,
                latency_p50_us=int(percentile_ms(recent, 50) * 1_000),
                latency_p99_us=int(percentile_ms(recent, 99) * 1_000),
                uptime_ms=now - self._started,
            )
        )
        self._lag_ms = 0
        self._follow_api_keys()
        self._endpoint.set_fingerprints(self.context.fingerprints())
        if now >= self._probe_at:
            self._probe_at = Milliseconds(now + self._probe_pause_ms)
            self._core.probe_leaders(now, self._endpoint.seen_leaders())
        if self._is_open and self._core.ready and not self._was_ready:
            self._was_ready = True
            self.context.ready()

    def _follow_api_keys(self) -> None:
        """Reload the cluster's API keys, and use them if they have changed. The first key is the
        one that signs."""
        keys = self.context.read_api_keys()
        if keys and keys != api_keys_of(self.context):
            self.context = replace(self.context, api_key=keys[0], other_api_keys=keys[1:])
            self.context.logger.info("took over a change of the API key", valid=len(keys))

    def _gauges(self) -> Mapping[str, int]:
        return {**self._core.gauges(), "partitions_leaderless": self._core.leaderless(_now())}

    def _serve_control(self) -> None:
        """Answer the waiting requests on the process's control socket, through which commands such
        as `zmqim status` ask it."""
        self.context.control.serve(self._status)

    def _status(self) -> dict[str, object]:
        """Return this gateway's part of `zmqim status`."""
        problems = self._core.problems() + self._endpoint.problems() + CLOCK.problems()
        problems += list(self._reports.values())
        if len(self._connections) >= self._sessions_max and not self._shared_ports.is_aside:
            problems.append(
                f"all {self._sessions_max:,} client connections are taken, so further clients are "
                "turned away: add a gateway, or raise the limit (sessions_max, `ulimit -n`)"
            )
        now = _now()
        self._turned_away.poll(now, self._core.counters.by_name)
        problems += self._turned_away.recent(now, PROBLEMS)
        notes = self._turned_away.recent(now, NOTES)
        if self._word_watch is not None:
            notes += self._word_watch.notes
        if self._jwt_upkeep is not None:
            problems += filter(None, [self._jwt_upkeep.problem()])
            notes += self._jwt_upkeep.notes()
        if self._hook is not None:
            notes += self._hook.notes()
        few_files = files_warning(self.context.topology.limits.sessions_max, len(self._connections))
        return {
            **self._endpoint.seen(),
            "problems": problems,
            "not_ready": self.not_ready(),
            "notes": ([*notes, few_files] if few_files else notes) + self.context.api_key_notes(),
            "room_pages_read": self._core.counters.by_name.get("room_pages_read", 0),
            **self._core.gauges(),
        }

    # ---- the port ----------------------------------------------------------------------------
    # `zmqim.gateway.plugin.GatewayPort` describes these methods.

    @property
    def name(self) -> str:
        return self.context.me.name

    @property
    def ready(self) -> bool:
        return self._core.ready

    @property
    def system_uids(self) -> frozenset[str]:
        """The uids to which the lists and send bans of channels do not apply."""
        return self._core.system_uids

    def not_ready(self) -> str:
        """Return why the gateway cannot serve clients, or an empty string."""
        return "; ".join(self._core.problems()) or self._cut_off()

    def _cut_off(self) -> str:
        """Return a description if this gateway reaches no storage node on another host, and no
        leader. Then a gateway on another host may still serve."""
        topology = self._endpoint.topology
        elsewhere = {one.name for one in topology.storages if one.host != self.context.me.host}
        if not elsewhere or not elsewhere.isdisjoint(self._endpoint.view().storages):
            return ""
        if self._core.leaderless(_now()) < topology.partitions:
            return ""
        return "this host reaches no storage on another host, and no partition has a leader"

    def unhealthy(self) -> str:
        """Return why a health check should fail now, or an empty string."""
        return self._core.unhealthy(_now())

    def view(self) -> View:
        """Return which processes are alive, as this gateway's gossip sees it."""
        return self._endpoint.view()

    def processes(self) -> list[ProcessSeen]:
        return self._endpoint.processes()

    @property
    def room(self) -> int:
        """Number of further client connections that the gateway accepts now, less those that
        listeners have accepted without a session. It can be negative."""
        return self._core.connection_capacity - sum(map(self._plugins.number, self._held))

    def hold_room(self, held: Callable[[], int]) -> None:
        """From now on, subtract the result of `held` from the free capacity. `held` returns the
        number of a listener's accepted connections that have no session yet."""
        self._held.append(held)

    def open_session(self, connection: Connection, peer_address: str) -> int | None:
        """Open a session for a client that connected, and return its number, or None if the gateway
        is full. Only zmqim's own connections can write the bytes that a live room's viewers
        share."""
        if self._core.connection_capacity <= 0:
            self._core.counters.count("connections_turned_away")
            return None
        self._last_session += self._session_step
        number = self._last_session
        self._connections[number] = connection
        shares_bytes = type(connection).__module__ in SHARING_LISTENERS
        self._core.session_opened(_now(), number, peer_address, shares_bytes)
        return number

    def packets(self, session: int, packets: Sequence[FromClient]) -> None:
        """Give the core the packets that a session's client sent, and schedule a turn."""
        self._core.packets(_now(), session, packets)
        self._want_turn()

    def writable(self, session: int, on: bool) -> None:
        """Tell the core that a client's write buffer is full (False) or empty again (True)."""
        self._core.writable(_now(), session, on)
        self._want_turn()

    def close_session(self, session: int) -> None:
        """Tell the core that a session's connection is gone, unless the core has closed it
        itself."""
        if self._connections.pop(session, None) is not None:
            self._core.session_closed(_now(), session)
            self._want_turn()

    def ask(self, kind: int, key: bytes, body: bytes, deadline_ms: int) -> Awaitable[Answer]:
        """Send an encoded request to the partition of the route key `key`, on behalf of no user.
        `kind` is an `ItemKind`, such as READ."""
        return self.ask_as("", kind, key, body, deadline_ms)

    def ask_as(
        self, uid: str, kind: int, key: bytes, body: bytes, deadline_ms: int
    ) -> Awaitable[Answer]:
        """Send an encoded request to the partition of the route key `key`, and count a read as work
        of the user `uid`. `kind` is an `ItemKind`.

        Watchers hear of an unstored message that succeeds. If the caller of an order-sensitive
        change (`needs_ticket`) is cancelled, stop its retries, so that they cannot undo a later
        change.
        """
        token, future = self._token()
        request = self._core.ask(_now(), token, kind, key, body, deadline_ms, uid)
        self._want_turn()
        if kind == ItemKind.TRANSIENT and self._transient_watchers:
            future.add_done_callback(partial(self._transient_answered, body))
        elif kind == ItemKind.WRITE and needs_ticket(body):
            future.add_done_callback(partial(self._change_ended, request))
        return future

    def announce_mark(self, mark: ReadMark) -> None:
        """Trigger the events for a read mark that an HTTP request has stored."""
        self._core.announce_mark(_now(), mark)
        self._want_turn()

    def _change_ended(self, request: int, future: asyncio.Future[Answer]) -> None:
        """Stop the retries of a write whose caller was cancelled."""
        if future.cancelled():
            self._core.abandon(_now(), request)

    def _transient_answered(self, body: bytes, future: asyncio.Future[Answer]) -> None:
        """Tell the watchers of an unstored message that a listener has sent with success."""
        if future.cancelled() or future.result().code != OutcomeCode.DONE:
            return
        try:
            sent = decode_result(future.result().result)
        except WireError:
            self.count("wire_errors")
            return
        if isinstance(sent, Sent):
            self._tell_transient(TransientSent(body, sent.message_id, without_era(sent.hlc)))

    def _tell_transient(self, sent: TransientSent) -> None:
        """Tell each watcher of an unstored message (`no_persist`) that its partition has
        accepted."""
        for watcher in self._transient_watchers:
            self._plugins.run(watcher, sent)

    async def online(self, uids: Sequence[str]) -> list[tuple[str, int]]:
        """Return the devices of `uids` that are online on any gateway, as pairs of uid and device
        flag."""
        sessions = await self.online_sessions(uids)
        return list(dict.fromkeys((one.uid, one.device_flag) for one in sessions))

    async def online_sessions(self, uids: Sequence[str]) -> list[OnlineSession]:
        """Return the open sessions of `uids` on all gateways, with one request per ONLINE_ASKED_MAX
        uids."""
        asked = list(uids)
        sessions = []
        for first in range(0, len(asked), ONLINE_ASKED_MAX):
            sessions += await self._sessions_of(asked[first : first + ONLINE_ASKED_MAX])
        return sessions

    async def _sessions_of(self, uids: Sequence[str]) -> list[OnlineSession]:
        """Ask a router for the open sessions of `uids`. Raise `DeadlinePassed` if none answers."""
        token, future = self._token()
        self._core.online(_now(), token, uids)
        self._want_turn()
        sessions: list[OnlineSession] | None = await future
        if sessions is None:
            raise DeadlinePassed("No router answered who is online.", hint="Try again.")
        return sessions

    async def viewers(self, room: str) -> int | None:
        """Return the number of an open room's viewers on all gateways, or None if no router
        answers."""
        token, future = self._token()
        self._core.rooms.census.ask(_now(), token, room)
        self._want_turn()
        viewers: int | None = await future
        return viewers

    def _token(self) -> tuple[int, asyncio.Future[Any]]:
        """Return a new token for a request to the core, and the future that gets its answer."""
        self._last_token += 1
        future = self._loop.create_future()
        self._asked[self._last_token] = future
        return self._last_token, future

    def sessions(
        self, uid: str, order: str, descending: bool, offset: int, limit: int
    ) -> SessionsPage:
        """Return a page of the open sessions whose uid contains the text `uid`, sorted by the field
        `order` of `SessionRow`."""
        return self._core.sessions(_now(), uid, order, descending, offset, limit)

    def session_totals(self) -> SessionTotals:
        return self._core.session_totals()

    def trace(self, message: TracedMessage) -> MessageTrace:
        """Return which sessions of this gateway sent the message, and which got it."""
        return self._core.trace(_now(), message)

    def dismiss_session(self, session: int, uid: str, kick: bool) -> bool:
        """End a session for an operator. Return False if `uid` has no such open session. With
        `kick` the client gets a DISCONNECT, so its SDK does not reconnect."""
        self._want_turn()
        return self._core.dismiss_session(_now(), session, uid, kick)

    @property
    def uptime_ms(self) -> int:
        return _now() - self._started

    async def before_send(self, draft: Draft) -> HookVerdict:
        """Return the application's verdict on a message. Without a `[before_send]` hook, every
        message is allowed."""
        return ALLOWED if self._hook is None else await self._hook.ask(draft)

    def _call_application(self, call: Coroutine[Any, Any, None]) -> None:
        """Run a coroutine as a background task, which `close` cancels."""
        task = self._loop.create_task(call)
        self._hook_tasks.add(task)
        task.add_done_callback(self._hook_asked)

    def _hook_asked(self, task: asyncio.Task[None]) -> None:
        """Forget a finished background task, and pass its exception to the event loop's handler."""
        self._hook_tasks.discard(task)
        if not task.cancelled() and task.exception() is not None:
            fault = {"message": "a call of an application failed", "exception": task.exception()}
            self._loop.call_exception_handler(fault)

    async def _ask_hook(self, token: int, draft: Draft) -> None:
        """Ask the application about a session's SEND, and give the verdict to the core under
        `token`."""
        self._core.hook_answered(_now(), token, await self.before_send(draft))
        self._want_turn()

    def watch_sessions(self, watcher: Callable[[SessionChanged], None]) -> None:
        """Call `watcher` for each session of this gateway that opens or ends from now on."""
        self._core.watch_sessions()
        self._watchers.append(watcher)

    def watch_transients(self, watcher: Callable[[TransientSent], None]) -> None:
        """From now on, call `watcher` for each unstored message (`no_persist`) that is sent through
        this gateway."""
        self._core.watch_transients()
        self._transient_watchers.append(watcher)

    def report(self, source: str, problem: str) -> None:
        """Show `problem` in `zmqim status`, until the next call with the same `source`. An empty
        text removes it."""
        self._reports.pop(source, None)
        if problem:
            self._reports[source] = problem

    def count(self, counter: str, by: int = 1) -> None:
        self._core.counters.count(counter, by)

    def counters(self) -> Mapping[str, int]:
        return {**self._core.counters.read(), **self._core.gauges()}

    def addresses(self) -> Mapping[str, str]:
        """Return the address for clients by URL scheme. Of several listeners with the same scheme,
        the first one counts."""
        return {scheme: address for scheme, _, address in reversed(self._listeners) if address}

    # `zmqim.gateway.notifications.port.NotifierPort` describes the next two methods.

    def call_gateway(self, to: str, kind: int, body: bytes, deadline_ms: int) -> Awaitable[Answer]:
        """Send a request of a `CallKind` to the gateway `to`, once. The result is empty if no
        answer comes before the deadline."""
        token, future = self._token()
        self._core.calls.call(_now(), token, to, kind, body, deadline_ms)
        self._want_turn()
        return future

    def serve_calls(self, serve: Callable[[bytes], Awaitable[bytes]]) -> None:
        """From now on, let `serve` answer the requests that other gateways send to this gateway's
        notifier."""
        self._serve_call = serve

    async def _answer_call(self, called: Called) -> None:
        """Let the notifier serve another gateway's request, and send its answer back. The answer is
        empty if this gateway has no notifier."""
        body = b"" if self._serve_call is None else await self._serve_call(called.call.body)
        self._core.calls.answer(called, body)
        self._want_turn()
