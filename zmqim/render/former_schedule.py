"""What the table `[backup]` replaces: two options of `zmqim render`, a timer, and a container."""

from __future__ import annotations

import json
from pathlib import PurePosixPath

from zmqim.errors import UsageError
from zmqim.render.choices import Values
from zmqim.render.compose import BACKUP_SERVICE
from zmqim.render.output import OutputFolder
from zmqim.render.systemd import NIGHTLY_UNITS
from zmqim.topology import Topology


def without_former_options(
    topology: Topology, values: Values, given: Values
) -> tuple[Values, list[str]]:
    """Return `values` without the options that `[backup]` replaces, and a note for each remembered
    option that differed. Raise UsageError if one of the `given` options differs."""
    if topology.backup is None:
        return values, []
    kept, notes = dict(values), []
    for key, written in (("folder", topology.backup.folder), ("keep", topology.backup.keep)):
        option = f"backup-{key}"
        value = kept.pop(option, written)
        if PurePosixPath(str(value)) == PurePosixPath(str(written)):
            continue
        edit = f"write `{key} = {json.dumps(value, ensure_ascii=False)}` in [backup]"
        if option in given:
            raise UsageError(
                f"The topology's table [backup] takes the place of --{option}.",
                hint=f"Leave the option out, and {edit}.",
            )
        notes.append(f"[backup] ends your --{option} {value}. To keep that value, {edit}.")
    return kept, notes


def former_units(topology: Topology, output: OutputFolder) -> tuple[list[str], list[str]]:
    """Return the nightly units of an earlier run, and a note on how to uninstall them."""
    names = [one + unit for one in _host_folders(topology) for unit in NIGHTLY_UNITS]
    found = list(filter(output.text_of, names)) if topology.backup else []
    note = (
        "[backup] replaces the nightly timer. On each host, run `systemctl disable --now "
        "zmqim-nightly.timer`, and delete /etc/systemd/system/zmqim-nightly.*."
    )
    return found, [note] if found else []


def former_container(topology: Topology, output: OutputFolder) -> list[str]:
    """Return a note on how to remove the container for backups, if an earlier run has made one."""
    texts = [output.text_of(f"{one}compose.yaml") for one in _host_folders(topology)]
    if topology.backup is None or not any(BACKUP_SERVICE in text for text in texts):
        return []
    return [
        "[backup] replaces the service `backup`. `docker compose up -d --wait --remove-orphans` "
        "removes its container."
    ]


def _host_folders(topology: Topology) -> list[str]:
    return ["", *(f"{host.name}/" for host in topology.hosts)]
