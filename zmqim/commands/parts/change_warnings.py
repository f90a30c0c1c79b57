"""Warnings in the plan of `zmqim apply`. A warning does not stop the change."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from zmqim.base.version import is_before
from zmqim.commands.parts.notification_checks import library_warnings
from zmqim.commands.parts.start_checks import hooks_of
from zmqim.errors import ZmqimError
from zmqim.node.cluster import Running
from zmqim.releases import CURRENT
from zmqim.replication.meta.zone_warnings import zone_warnings
from zmqim.topology import Gateway, Topology
from zmqim.topology.ring.document import ring_of
from zmqim.topology.webhook_settings import WebhookSettings

BEHIND_MS = 10_000
"""A webhook is far behind if a message has waited this long. A webhook that keeps up stores its
position within 2 s, or within 9 s if the cluster has 2,048 partitions."""


def warnings_of(running: Running, present: Topology, wanted: Topology) -> list[str]:
    """Return the risks of the change from `present` to `wanted`, without full stops.

    These are bad zones, settings that switch off a security check (`open_settings`), ports that
    close, and missing libraries. If replicas move, webhooks that lag can lose events. Leave out the
    warnings about zones and security that `present` has too.
    """
    known = zone_warnings(present)
    found = [warning for warning in zone_warnings(wanted) if warning not in known]
    accepted = set(present.open_settings())
    found += [one for one in wanted.open_settings() if one not in accepted]
    found += _about_closed_ports(present, wanted)
    if wanted.notifications != present.notifications:
        found += library_warnings(wanted, wanted.processes(running.host))
    if wanted.alerts and not present.alerts and _is_before_upgrade(running):
        found.append(
            "`zmqim up` still runs the earlier release, and sends no alert until you run `zmqim"
            " restart --all` on each host"
        )
    if _copies_replicas(present, wanted) and (webhooks := _log_consumers(present)):
        with running.bus() as bus:
            storages = [one.name for one in present.storages]
            answers = bus.ask("webhooks", " ".join(webhooks), storages, awaited=storages)
        problems = list(_gateway_problems(running, present))
        found += about_webhooks(webhooks, problems, answers.values())
    return found


def about_webhooks(
    webhooks: Iterable[str], problems: Sequence[str], answers: Iterable[Mapping[str, Any]]
) -> Iterator[str]:
    """Yield a warning for each webhook that fails or is far behind.

    `problems` come from the gateways of this host, and `answers` from the storages of all hosts.
    """
    waited = [answer.get("waited_ms", {}) for answer in answers]
    for name in webhooks:
        age_ms = max([one.get(name, 0) for one in waited], default=0)
        if any(one.startswith(f"webhook {name}: the application at") for one in problems):
            cause = f"the application of webhook {name} does not accept events"
        elif age_ms >= BEHIND_MS:
            cause = f"a message has waited {age_ms // 1_000:,} s for webhook {name}"
        else:
            continue
        yield (
            f"{cause}: if replicas move now, the events that wait can get lost (webhook.gap); first"
            " let the application catch up, until this command with --dry-run no longer warns"
        )


def _is_before_upgrade(running: Running) -> bool:
    """Fallback for 0.8: Return True if `zmqim up` cannot load the installed code for alerts."""
    build = running.supervisor().get("version")
    return build is not None and is_before(build, CURRENT)


def _about_closed_ports(present: Topology, wanted: Topology) -> Iterator[str]:
    """Yield a warning if several gateways of one host change from or to one worker. A host replaces
    these processes in one step, so their ports close at the same time."""
    had_workers = {one.name: bool(one.workers) for one in present.gateways}
    changed = [
        one
        for one in wanted.gateways
        if one.name in had_workers and had_workers[one.name] != bool(one.workers)
    ]
    for host in wanted.hosts:
        names = [one.name for one in changed if one.host == host.name]
        if len(names) > 1:
            yield (
                f"{', '.join(names)} close their ports at the same time; to keep serving, change"
                " `workers` for one gateway at a time"
            )


def _copies_replicas(present: Topology, wanted: Topology) -> bool:
    """Return True if the change gives a storage a new replica, or resumes the moves."""
    assert wanted.layout is not None
    if present.layout is not None and present.layout.is_paused:
        return not wanted.layout.is_paused
    pairs = zip(ring_of(present).placement, wanted.layout.placement, strict=True)
    return any(set(new).difference(old) for old, new in pairs)


def _log_consumers(topology: Topology) -> list[str]:
    """Return the names of the webhooks that read their events from the partitions' logs."""
    return sorted(
        {
            one.name
            for one in hooks_of(topology, topology.gateways)
            if isinstance(one, WebhookSettings) and one.follows_logs
        }
    )


def _gateway_problems(running: Running, topology: Topology) -> Iterator[str]:
    """Yield the problems that the gateways of this host report in their status."""
    for process in topology.processes(running.host):
        if isinstance(process, Gateway):
            try:
                yield from running.status(process.name).get("problems", ())
            except ZmqimError:
                continue  # The storages still show the messages that wait for this gateway.
