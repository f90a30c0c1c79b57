"""Carry two kinds of edits from the present manifests into the new ones.

Up to 0.6, a site could open a Service and size its volumes only by editing `zmqim.yaml`. Without
the first edit, `kubectl apply` closes the chat. Without the second, Kubernetes refuses the upgrade.
"""

from __future__ import annotations

import re

from zmqim.render.choices import Choices
from zmqim.render.kubernetes import LOAD_BALANCER

_SEPARATOR = re.compile(r"(?m)^---[ \t]*\n")
_PORTS = re.compile(r"(?m)^  ports:\n(?:    - \{name: [a-z0-9-]+, port: \d+\}\n)+(?!   |  -)")
_OTHER_LINES = re.compile(
    r"(?m)^(?: *#.*|apiVersion: v1|kind: Service|metadata:|  name: \S+|spec:|  selector: \{.*\}|"
    r"  clusterIP: None|  publishNotReadyAddresses: true)\n"
)
"""The lines of a rendered Service beside its ports."""
_CLAIMS = re.compile(r"(?m)^  volumeClaimTemplates:.*\n(?:(?:   |  -| *#).*\n|\n)*")


def with_edits(new: str, present: str, choices: Choices) -> tuple[str, list[str]]:
    """Return the manifests `new` with the edits of `present`, and notes for the operator."""
    earlier = {_identity(one): one for one in _SEPARATOR.split(present.rstrip() + "\n")}
    parts, notes = [], []
    for part in _SEPARATOR.split(new):
        kind, name = _identity(part)
        old = earlier.get((kind, name), "")
        if old and kind == "Service":
            kept, note = _service(name, part, old)
        elif old and kind == "StatefulSet":
            kept, note = _stateful_set(part, old, choices)
        else:
            kept, note = part, ""
        parts.append(kept)
        notes += [f"{note}."] if note else []
    return "---\n".join(parts), notes


def _identity(manifest: str) -> tuple[str, str]:
    """Return the kind and the name of a manifest."""
    kind = re.search(r"(?m)^kind: (\S+)", manifest)
    name = re.search(r"(?m)^  name: (\S+)", manifest)
    return (kind[1], name[1]) if kind and name else ("", "")


def _service(name: str, new: str, old: str) -> tuple[str, str]:
    """Return an edited Service as it is, but with the new ports unless the site edited them too."""
    old = old.replace(LOAD_BALANCER, "")
    if not _OTHER_LINES.sub("", _PORTS.sub("", old)).strip():
        return new, ""
    if LOAD_BALANCER in new and not re.search(r"(?m)^  type:", old):
        old = old.replace("\nspec:\n", f"\nspec:\n{LOAD_BALANCER}")
    note = f"the Service {name} keeps your edits"
    if ports := _PORTS.search(new):
        old, count = _PORTS.subn(ports[0], old)
        if not count:
            numbers = ", ".join(re.findall(r"port: (\d+)", ports[0]))
            note += f", also to its ports. Check that it leads only to {numbers}"
    return old, note


def _stateful_set(new: str, old: str, choices: Choices) -> tuple[str, str]:
    """Return the StatefulSet with its present volumes, unless an option changes them."""
    found = _CLAIMS.search(old)
    if found is None:
        return new, ""
    claims = found[0]
    if choices.volume_gb:
        claims = re.sub(r"(?<=\bstorage: )[^\s,}]+", f"{choices.volume_gb}Gi", claims, count=1)
    if name := choices.storage_class:
        line = f'storageClassName: "{name}"'
        if "storageClassName" not in claims:
            claims = re.sub(r"(?m)^( +)(?=accessModes:)", rf"\1{line}\n\1", claims, count=1)
        elif not re.search(rf"storageClassName: [\"']?{re.escape(name)}[\"'\s,}}]", claims):
            claims = re.sub(r"storageClassName: [^\s,}]+", line, claims, count=1)
    note = (
        "the volumes differ from the last run. Kubernetes refuses that for an existing "
        'StatefulSet: see "Volumes" in docs/operate/kubernetes.md'
    )
    return _CLAIMS.sub(lambda _: claims, new), "" if claims == found[0] else note
