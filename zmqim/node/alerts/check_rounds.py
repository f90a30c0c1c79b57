"""One round of the alerts: check the status, ask the routers' boards, send, save, and ping the
heartbeat monitor.

This is the shell around `zmqim.node.alerts.core`. Each step may block for seconds, so only the
watcher's thread runs it.
"""

from __future__ import annotations

import time
from contextlib import suppress
from typing import TYPE_CHECKING, Final

import msgspec

from zmqim.errors import ZmqimError
from zmqim.node.alerts.calls import call_heartbeat, post_message
from zmqim.node.alerts.core import CHECKS_PER_MINUTE, Alerter
from zmqim.node.alerts.messages import Receiver
from zmqim.node.alerts.public_probe import PublicProbe
from zmqim.node.alerts.receivers import Values, lack_of, read_values, receiver_of
from zmqim.node.alerts.records import Notice
from zmqim.node.alerts.status_check import Observation, StatusCheck, status_check_of
from zmqim.node.bus_keys import read_bus_keys
from zmqim.node.changes.board import Post
from zmqim.node.changes.board_client import BoardClient
from zmqim.node.cluster import ask_all, running_cluster
from zmqim.node.disk_problems import disk_problems
from zmqim.node.folders import DataFolder
from zmqim.node.status.kinds import PUBLIC_ADDRESS_DOWN, SUPERVISOR_PROBLEM
from zmqim.node.status.problem import Problem
from zmqim.topology import Topology
from zmqim.topology.secrets import (
    ALERT_ADDRESS,
    HEARTBEAT_ADDRESS,
    Secret,
    needed_for_alerts,
    secrets_of_alerts,
)

if TYPE_CHECKING:
    from zmqim.node.alerts.watcher import Watcher

CALLERS_MAX: Final = 3
"""Maximum number of hosts that call the heartbeat, because monitors limit the calls per minute.
When reached: the later hosts of the topology do not call."""


class Rounds:
    """The rounds of one host with one topology."""

    def __init__(
        self, topology: Topology, host: str, data: DataFolder, core: Alerter, watcher: Watcher
    ) -> None:
        """Prepare the rounds for this topology, and clear the errors that `watcher` still shows
        from an earlier topology."""
        settings = topology.alerts
        assert settings is not None
        self.topology = topology
        self._data = data
        self._core = core
        self._watcher = watcher
        self._host = host
        self._values: Values = {}
        self._receiver: Receiver | None = None
        self._heartbeat = ""
        address = settings.public_url or topology.domain
        self._probe = PublicProbe(address, topology) if address else None
        self._boards = BoardClient()
        self._probed: list[Problem] = []
        self._probe_at = self._beat_at = 0
        core.minute_ms = settings.minute_ms
        watcher.note("Alerts", "")
        watcher.note("Heartbeats", "")
        watcher.show([])

    def run(self) -> None:
        """Run one round: check the status, send the due alerts, and ping the heartbeat monitor.

        A healthy public address is probed once a minute. Only the first CALLERS_MAX live hosts
        ping, once a minute, and only while the chat works. In the grace period after a start, a
        cluster that does not serve yet causes no alert. The hosts agree on a sender through the
        routers' boards, so this host posts again after it has changed its claim to send, and after
        it has sent.
        """
        self._read_secrets()
        # A round can be a little early, and must not then wait for a whole further round.
        minute_ms = self._core.minute_ms - self._core.minute_ms // CHECKS_PER_MINUTE // 2
        began = _now()
        if self._probe and (began >= self._probe_at or not self._is_reachable()):
            self._probed, self._probe_at = self._probe.problems(), began + minute_ms
            self._watcher.show(self._probed)
        check = self._check_status()
        if self._watcher.is_stopping:
            return  # Processes that shut down cleanly are no problem.
        if not check.serves and began < self._watcher.grace_until:
            return
        self._watcher.grace_until = 0
        self._core.see(_now(), check)
        self._ask_boards()
        if self._core.has_changed_claim(_now(), _wall_ms()):
            self._ask_boards()
        if self._send():
            self._ask_boards()
        is_caller = self._core.here in check.live_hosts[:CALLERS_MAX]
        works = check.serves and self._is_reachable()
        if self._heartbeat and is_caller and works and began >= self._beat_at:
            self._beat_at = began + minute_ms
            self._watcher.note("Heartbeats", call_heartbeat(self._heartbeat))

    def close(self) -> None:
        self._boards.close()

    def _read_secrets(self) -> None:
        """Read the alert addresses and secrets again, and report the missing ones in `zmqim
        status`. If a file has lost its value, the old value stays in use. A new alert address
        clears the last send error."""
        found = read_values(self.topology)
        if found.get(ALERT_ADDRESS) not in (None, self._values.get(ALERT_ADDRESS)):
            self._watcher.note("Alerts", "")
        self._values = {**self._values, **found}
        lacks = []
        for secret in secrets_of_alerts(self.topology):
            if secret.kind is ALERT_ADDRESS and secret.kind not in self._values:
                self._watcher.note("Alerts", lack_of(secret))
            elif secret.file and secret.kind not in found and not self._is_left_empty(secret):
                lacks.append(lack_of(secret))
        self._watcher.note("Reads of the files of [alerts]", "; ".join(lacks))
        self._receiver = receiver_of(self.topology, self._host, self._values)
        self._heartbeat = self._values.get(HEARTBEAT_ADDRESS, "")
        self._core.can_send = self._receiver is not None
        self._core.has_heartbeat = bool(self._heartbeat)

    def _is_left_empty(self, secret: Secret) -> bool:
        """Return True if an optional secret has never had a value, and its file has no fault."""
        if secret in needed_for_alerts(self.topology) or secret.kind in self._values:
            return False
        try:
            return not secret.value(self._data.path)
        except ZmqimError:
            return False

    def _is_reachable(self) -> bool:
        """Return True unless the last probe found the chat's public address down."""
        return all(one.kind is not PUBLIC_ADDRESS_DOWN for one in self._probed)

    def _check_status(self) -> StatusCheck:
        """Run `zmqim status`. If that fails, report a problem of the supervisor, and any problems
        of the disks."""
        try:
            return status_check_of(ask_all(running_cluster(self._data.path)))
        except ZmqimError:  # For example, somebody has removed the data folder.
            here = self._core.here
            disks = disk_problems(self.topology, self._data.path, {"host": here, "alerts": []})
            kinds = (SUPERVISOR_PROBLEM, *(one.kind for one in disks))
            observations = frozenset(Observation(kind.name, "", here) for kind in kinds)
            return StatusCheck(observations, serves=False, has_majority=False)

    def _ask_boards(self) -> None:
        """Post this host's notice (its observed problems and sent alerts) to the boards, the shared
        state on the routers. Give the other hosts' notices to the core. A cluster of one host,
        where `here` is empty, skips this."""
        if not self._core.here:
            return
        text = msgspec.json.encode(self._core.notice(_now(), _wall_ms())).decode()
        view = None
        with suppress(ZmqimError):  # `zmqim status` reports a corrupt key file.
            keys = read_bus_keys(self.topology, self._data)
            view = self._boards.post(self.topology, keys, Post(notices={self._core.here: text}))
        board = view and [(age, msgspec.json.decode(one, type=Notice)) for age, one in view.notices]
        self._core.hear(_now(), _wall_ms(), board or None)

    def _send(self) -> bool:
        """Send the due alert messages until one fails, and record each result. Return True if any
        message was due."""
        messages = self._core.messages(_now(), _wall_ms())
        for message in messages:
            assert self._receiver is not None
            with self._watcher.sending:
                if self._watcher.is_stopping:
                    break
                fault = post_message(self._receiver, message)
                if fault:
                    self._core.failed(_now(), _wall_ms(), message)
                else:
                    self._core.sent(_wall_ms(), message)
                    self._watcher.save()
            self._watcher.tried(message, fault)
            if fault:
                break  # A dead receiver must not cost each message its whole timeout.
        return bool(messages)


def _now() -> int:
    return time.monotonic_ns() // 1_000_000


def _wall_ms() -> int:
    return time.time_ns() // 1_000_000
