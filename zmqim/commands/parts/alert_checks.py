"""The checks of `zmqim doctor` that tell whether a person would hear of a problem."""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import Final

from zmqim.base.formats.saved_text import as_seen
from zmqim.errors import DeadlinePassed, UsageError
from zmqim.node.alerts.calls import post_message
from zmqim.node.alerts.messages import TEST
from zmqim.node.alerts.receivers import Values, receiver_of
from zmqim.node.cluster import Running
from zmqim.node.host_secrets import SECRETS_QUESTION, secrets_in_answer
from zmqim.node.machine_checks import Check
from zmqim.topology import Topology
from zmqim.topology.secrets import HEARTBEAT_ADDRESS, Secret, needed_for_alerts, secrets_of_alerts

_NAME: Final = "alerts"
_PAGE: Final = "docs/operate/monitor.md"


def values_of(cluster: Running) -> Values | None:
    """Return the secrets of `[alerts]` that `zmqim up` has, or None if it does not answer."""
    try:
        found = secrets_in_answer(cluster.ask_supervisor(SECRETS_QUESTION))
    except (DeadlinePassed, UsageError):
        return None
    texts = {one.name: as_seen(os.fsdecode(one.content)) for one in found}
    wanted = secrets_of_alerts(cluster.topology())
    return {one.kind: texts[one.name] for one in wanted if texts.get(one.name)}


def check_alerts(
    topology: Topology, values: Values | None, faults: Sequence[str] = ()
) -> list[Check]:
    """Check whether the operator would hear of a problem.

    `values` has the secrets of `[alerts]` that `zmqim up` has, or is None if they are unknown. The
    first secret, an address, and the signing secret are required. `faults` are the errors of the
    last attempts to send.
    """
    settings = topology.alerts
    if settings is None:
        # This is the operator's choice. A `change` would fail the scripts that watch the exit code.
        unless = "Prometheus reads the metrics" if topology.metrics else "you run `status --check`"
        return [Check(_NAME, f"nobody would hear of a problem, unless {unless}; see {_PAGE}")]
    if values is None:
        return [Check(_NAME, "not called; `zmqim doctor --test-alert` tries it")]
    if unset := [one for one in needed_for_alerts(topology) if one.kind not in values]:
        return [Check(_NAME, "nobody would hear of a problem", _set(unset[0]))]
    if faults:
        return [Check(_NAME, "the last try has failed", f"{' '.join(faults)} See {_PAGE}")]
    messages = f"messages go to {settings.format}" if settings.has_messages else "no messages"
    beats = HEARTBEAT_ADDRESS in values
    heartbeat = "with a heartbeat" if beats else "but nobody would hear of a dead server"
    return [Check(_NAME, f"{messages}, {heartbeat}")]


def send_test(topology: Topology, host: str, values: Values) -> Check:
    """Send a test alert to the receiver of [alerts], with the secrets in `values`. Return the
    result as a check of `zmqim doctor`."""
    settings = topology.alerts
    if settings is None or not settings.has_messages:
        return Check(_NAME, "not sent", f"Add [alerts] with url_file to the topology: {_PAGE}")
    address = next(secrets_of_alerts(topology))
    receiver = receiver_of(topology, host, values)
    if receiver is None:
        return Check(_NAME, "not sent", _set(address))
    if fault := post_message(receiver, TEST):
        place = " or ".join(filter(None, (address.variable, address.file)))
        change = f"Check the address in {place}, and format = {settings.format!r}."
        return Check(_NAME, f"not sent: {fault}", change)
    return Check(_NAME, "the receiver has taken a test message")


def _set(secret: Secret) -> str:
    """Return the advice on how to provide a missing secret."""
    if secret.file:
        return f"Put the {secret.title} into {secret.file}, and let `zmqim up` read this file."
    return (
        f"Set the variable {secret.variable}, for example in secrets.env, and restart `zmqim up`."
    )
