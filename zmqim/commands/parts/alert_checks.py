"""The checks of `zmqim doctor` that tell whether a person would hear of a problem."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from typing import Final

from zmqim.errors import DeadlinePassed, UsageError
from zmqim.node.alerts.calls import post_message
from zmqim.node.alerts.messages import TEST
from zmqim.node.alerts.receivers import receiver_of, value_of
from zmqim.node.cluster import Running
from zmqim.node.host_secrets import SECRETS_QUESTION, secrets_in_answer
from zmqim.node.machine_checks import Check
from zmqim.topology import Topology
from zmqim.topology.secrets import secrets_in

_NAME: Final = "alerts"
_PAGE: Final = "docs/operate/monitor.md"


def variables_of(cluster: Running) -> dict[str, str] | None:
    """Return the variables with secrets that `zmqim up` has, or None if it does not answer."""
    try:
        found = secrets_in_answer(cluster.ask_supervisor(SECRETS_QUESTION))
    except (DeadlinePassed, UsageError):
        return None
    names = {one.name: one.variable for one in secrets_in(cluster.topology(), cluster.host)}
    return {names[one.name]: os.fsdecode(one.content) for one in found if names.get(one.name)}


def check_alerts(
    topology: Topology, variables: Mapping[str, str] | None, faults: Sequence[str] = ()
) -> list[Check]:
    """Check the table and, unless they are None, the variables of `zmqim up`."""
    settings = topology.alerts
    if settings is None:
        # This is the operator's choice. A `change` would fail the scripts that watch the exit code.
        unless = "Prometheus reads the metrics" if topology.metrics else "you run `status --check`"
        return [Check(_NAME, f"nobody would hear of a problem, unless {unless}; see {_PAGE}")]
    if variables is None:
        return [Check(_NAME, "not called; `zmqim doctor --test-alert` tries it")]
    needed = [settings.url_env or settings.heartbeat_env, settings.secret_env]
    if unset := [name for name in needed if name and not value_of(name, variables)]:
        return [Check(_NAME, "nobody would hear of a problem", _set(unset[0]))]
    if faults:
        return [Check(_NAME, "the last try has failed", f"{' '.join(faults)} See {_PAGE}")]
    messages = f"messages go to {settings.format}" if settings.url_env else "no messages"
    beats = value_of(settings.heartbeat_env, variables)
    heartbeat = "with a heartbeat" if beats else "but nobody would hear of a dead server"
    return [Check(_NAME, f"{messages}, {heartbeat}")]


def send_test(topology: Topology, host: str, variables: Mapping[str, str]) -> Check:
    """Send a test message."""
    settings = topology.alerts
    if settings is None or not settings.url_env:
        return Check(_NAME, "not sent", f"Add [alerts] with url_env to the topology: {_PAGE}")
    receiver = receiver_of(topology, host, variables)
    if receiver is None:
        return Check(_NAME, "not sent", _set(settings.url_env))
    if fault := post_message(receiver, TEST):
        change = f"Check the address in {settings.url_env}, and format = {settings.format!r}."
        return Check(_NAME, f"not sent: {fault}", change)
    return Check(_NAME, "the receiver has taken a test message")


def _set(variable: str) -> str:
    return f"Set the variable {variable}, for example in secrets.env, and restart `zmqim up`."
