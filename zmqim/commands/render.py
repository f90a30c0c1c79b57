"""Write files with which a service manager runs a cluster.

Usage:
  zmqim render (systemd | compose | kubernetes) TOPOLOGY [--out FOLDER] [--image IMAGE]
               [--backup-gb N]

Options:
  --out FOLDER   Write the files into this folder. The default is the name of the target.
  --image IMAGE  The image for containers [default: zmqim:latest].
  --backup-gb N  kubernetes: give each pod a volume of N GB for its backups, at /backup.
  -h --help      Show this.

TOPOLOGY is a path, or the name of a topology that comes with zmqim. The files have no secrets. Each
host of the topology becomes one service, container or pod, which runs all processes of the host.

docs/operate/deploy.md says how to install the files, and how to change and upgrade the cluster.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from zmqim.errors import EXIT_OK, UsageError
from zmqim.meta.zone_warnings import quick_zone_warnings
from zmqim.node.folders import write_error
from zmqim.render.compose import files_for_compose
from zmqim.render.exposure import firewall_advice, is_keyless, outer_listeners
from zmqim.render.kubernetes import files_for_kubernetes
from zmqim.render.needs import upload_folders, variables_of
from zmqim.render.systemd import files_for_systemd
from zmqim.ring.guarantee import guarantee, warnings
from zmqim.topology import Topology, find, load, read_learned

TARGETS = ("systemd", "compose", "kubernetes")


def run(arguments: Mapping[str, Any]) -> int:
    """Write the files, and print their names and what the operator should know."""
    (target,) = (one for one in TARGETS if arguments[one])
    topology = load(find(arguments["TOPOLOGY"]), key_needed=False)
    found = _files(target, topology, arguments["--image"], _backup_gb(arguments))
    folder = Path(arguments["--out"] or target)
    for name, text in found.items():
        _write(folder / name, text)
        print(folder / name)
    described = next(text for name, text in found.items() if name.endswith("topology.toml"))
    topology = read_learned(described)
    print(f"\nGuarantee: {guarantee(topology)}.")
    for note in (*warnings(topology), *quick_zone_warnings(topology), *topology.notes()):
        print(f"Note: {note}.")
    if target == "kubernetes":
        print("Open only the Service *-public to the internet. Backends call *-backends.")
        if any(map(is_keyless, outer_listeners(topology))):
            print("Only *-backends has the API without a key. *-clients does not have it.")
    elif advice := firewall_advice(topology):
        print(advice)
    if target == "kubernetes" and len(topology.hosts) > 1:
        print(f"`kubectl apply` restarts no pod. Run `sh {folder / 'rollout.sh'}` after it.")
    for uploads in upload_folders(topology):
        what = "the claim *-uploads for " if target == "kubernetes" else ""
        print(f"Create {what}the folder {uploads}. The user of zmqim must be able to write there.")
    if variables := variables_of(topology):
        print(f"The cluster needs these secrets: {', '.join(variables)}.")
    print("docs/operate/deploy.md says how to go on.")
    return EXIT_OK


def _backup_gb(arguments: Mapping[str, Any]) -> int:
    given = arguments["--backup-gb"]
    if given is None:
        return 0
    if not arguments["kubernetes"]:
        raise UsageError("--backup-gb works only with `zmqim render kubernetes`.")
    if not re.fullmatch("[1-9][0-9]{0,5}", given):
        raise UsageError(f"--backup-gb {given!r} is no number from 1 to 999,999.")
    return int(given)


def _files(target: str, topology: Topology, image: str, backup_gb: int) -> dict[str, str]:
    match target:
        case "systemd":
            return files_for_systemd(topology)
        case "compose":
            return files_for_compose(topology, image)
        case _:
            return files_for_kubernetes(topology, image, backup_gb)


def _write(path: Path, text: str) -> None:
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    except OSError as error:
        raise write_error(path, error) from None
