"""Carry two kinds of edits from the present manifests into the new ones.

Up to 0.6, a site could open a Service and size its volumes only by editing `zmqim.yaml`. Without
the first edit, `kubectl apply` closes the chat. Without the second, Kubernetes rejects the upgrade.
The file's ConfigMap has the topology of the last run, which distinguishes a deleted port from a new
one. The edited parts keep their comments. All other parts keep the text that `render` has made.
"""

from __future__ import annotations

from contextlib import suppress
from io import StringIO
from typing import Any, Final

from ruamel.yaml import YAML
from ruamel.yaml.constructor import RoundTripConstructor
from ruamel.yaml.error import YAMLError
from ruamel.yaml.scalarstring import DoubleQuotedScalarString

from zmqim.errors import UsageError, ZmqimError
from zmqim.ops.render.choices import Choices
from zmqim.ops.render.kubernetes import (
    LOAD_BALANCER,
    MANIFESTS,
    OPTION_MARK,
    SEPARATOR,
    services_of,
)
from zmqim.topology import read_learned

_CLAIMS: Final = "volumeClaimTemplates"
_OWN_SELECTORS: Final = ({"app"}, {"statefulset.kubernetes.io/pod-name"})
_HINT: Final = "Correct the file, or delete it to give up your edits. Nothing was written."


def with_edits(
    new: str, present: str, choices: Choices, *, is_recorded: bool
) -> tuple[str, list[str]]:
    """Return the manifests `new` with the edits of `present`, and notes for the operator.

    Raise UsageError if `present` cannot be read, because its edits would be lost. `is_recorded` is
    True if ``render.toml`` lists the file. An unlisted file may be from a release with fewer
    Services, so it gets the Services that it lacks.
    """
    earlier = {_identity(one): one for one in _manifests(_without_option(present))}
    last = _last_ports(earlier)
    parts, notes = [], []
    for part in new.split(f"\n{SEPARATOR}"):
        kept, note = part.removesuffix("\n") + "\n", ""
        (manifest,) = _manifests(kept)
        kind, name = _identity(manifest)
        old = earlier.get((kind, name))
        # The Service of the bus has no ports, and keeps its name.
        former = _former_names(name, last) if "ports" in manifest.get("spec", ()) else []
        if is_recorded and not old and any(("Service", one) not in earlier for one in former):
            notes.append(f"the Service {name} stays deleted. To get it back, delete {MANIFESTS}.")
            continue
        try:
            if kind == "Service":
                closed = _closed_ports(manifest, earlier, last)
                old = old or _manifests(_without_option(kept))[0]
                kept, note = _service(kept, manifest, old, closed)
            elif old and kind == "StatefulSet":
                kept, note = _stateful_set(kept, manifest, old, choices)
        except (LookupError, TypeError, AttributeError):
            raise UsageError(f"The {kind} {name} in {MANIFESTS} is invalid.", hint=_HINT) from None
        parts.append(kept)
        notes += [f"{note}."] if note else []
    written = {_identity(one) for one in _manifests(new)}
    for (kind, name), old in earlier.items():
        if kind == "Service" and name in last and (kind, name) not in written and _has_edits(old):
            notes.append(
                f"the Service {name} had your edits, but this topology has no Service of that name."
                f" Repeat the edits that you need in the new Services:\n{_text_of(old).rstrip()}"
            )
    return SEPARATOR.join(parts), notes


def _without_option(text: str) -> str:
    """Remove the lines of --load-balancer, with any indentation. This happens before the text is
    read, because the site may have written the same key again."""
    lines = text.splitlines(keepends=True)
    return "".join(one for one in lines if one.split() != LOAD_BALANCER.split())


class _Constructor(RoundTripConstructor):
    """Accepts a repeated key only with the same value. A site's script may add its line after each
    run. Of two different values, ruamel.yaml would keep the first, and kubectl the last."""

    def check_mapping_key(
        self, node: Any, key_node: Any, mapping: Any, key: Any, value: Any
    ) -> bool:
        """Return True if the key is new. Raise ValueError if it already has another value."""
        if key in mapping and mapping[key] != value:
            raise ValueError(f"the key {key} has two values: {mapping[key]} and {value}.")
        return key not in mapping


def _yaml() -> YAML:
    yaml = YAML()
    yaml.Constructor = _Constructor
    yaml.preserve_quotes = True
    yaml.width = 4_096
    yaml.indent(mapping=2, sequence=4, offset=2)
    return yaml


def _manifests(text: str) -> list[Any]:
    try:
        return [one for one in _yaml().load_all(text) if isinstance(one, dict)]
    except (YAMLError, ValueError, RecursionError) as error:
        raise UsageError(f"{MANIFESTS} is no valid YAML: {error}", hint=_HINT) from None


def _text_of(manifest: Any) -> str:
    text = StringIO()
    _yaml().dump(manifest, text)
    return text.getvalue()


def _identity(manifest: Any) -> tuple[str, str]:
    """Return the kind and the name of a manifest."""
    metadata = manifest.get("metadata")
    return str(manifest.get("kind")), str(
        metadata.get("name") if isinstance(metadata, dict) else ""
    )


def _last_ports(earlier: dict[tuple[str, str], Any]) -> dict[str, list[Any]]:
    """Return the ports that the last run gave each Service, or nothing if they are unknown. They
    are rendered again from the topology in the ConfigMap of the `earlier` manifests."""
    for (kind, name), manifest in earlier.items():
        if kind == "ConfigMap" and name.endswith("-topology"):
            with suppress(ZmqimError, LookupError, TypeError):
                topology = read_learned(str(manifest["data"]["topology.toml"]))
                text = SEPARATOR.join(services_of(name.removesuffix("-topology"), topology))
                return {_identity(one)[1]: one["spec"]["ports"] for one in _manifests(text)}
    return {}


def _former_names(name: str, last: dict[str, list[Any]]) -> list[str]:
    """Return the Services of the last run that the Service `name` replaces. Services get other
    names when the listeners of the pods begin or cease to differ."""
    side = name[name.rfind("-") :]
    return [name] if name in last else [one for one in last if one.endswith(side)]


def _has_edits(service: Any) -> bool:
    """Return True if the site has changed more of a Service than which ports are closed."""
    with suppress(LookupError, TypeError, AttributeError):
        spec = service["spec"]
        return (
            set(service["metadata"]) != {"name"}
            or set(spec) != {"selector", "ports"}
            or set(spec["selector"]) not in _OWN_SELECTORS
            or not all(map(_is_rendered_port, spec["ports"] or ()))
        )
    return True


def _closed_ports(
    new: Any, earlier: dict[tuple[str, str], Any], last: dict[str, list[Any]]
) -> list[Any]:
    """Return the ports of a new Service that the site has deleted, even if they have moved.

    `earlier` has the present manifests by kind and name, and `last` the ports that the last run
    rendered for each Service. If a deleted port's number is gone from the topology, the new ports
    with its scheme stay closed.
    """
    name, ports = _identity(new)[1], new["spec"].get("ports", [])
    last = last or {name: ports}  # In doubt, a missing port stays closed.
    closed = []
    for one in (one for one in _former_names(name, last) if ("Service", one) in earlier):
        present = _numbers(earlier["Service", one]["spec"].get("ports") or ())
        deleted = [port for port in last[one] if port["port"] not in present]
        moved = {_scheme(port) for port in deleted if port["port"] not in _numbers(ports)}
        closed += [
            port
            for port in ports
            if port["port"] in _numbers(deleted)
            or (_scheme(port) in moved and port["port"] not in present)
        ]
    return [port for port in ports if port in closed]


def _numbers(ports: Any) -> set[int]:
    """Return the ports of the pods to which these ports of a Service lead."""
    return {one.get("targetPort", one["port"]) for one in ports}


def _scheme(port: Any) -> str:
    """Return the listener's scheme from a port's name, such as "ws" from "ws-5200"."""
    return str(port["name"]).partition("-")[0]


def _service(text: str, new: Any, old: Any, closed: list[Any]) -> tuple[str, str]:
    """Return the text of a Service that keeps the site's edits, and a note for the operator or "".

    `text` and `new` are the newly rendered Service, and `old` is the present one. Without edits,
    return `text`. Otherwise keep `old`, but give it the new ports except the `closed` ones, unless
    the site has edited the ports too.
    """
    spec, ports = old["spec"], new["spec"].get("ports")
    has_own_ports = not all(map(_is_rendered_port, spec.get("ports") or ()))
    is_plain = (
        old["metadata"] == new["metadata"] and set(spec.get("selector", ())) in _OWN_SELECTORS
    )
    is_plain = is_plain and set(spec) <= set(new["spec"]) - {"type"}
    if is_plain and not has_own_ports and not closed:
        return text, ""
    if "type" in new["spec"] and "type" not in spec:
        spec.insert(0, "type", new["spec"]["type"])
        spec.yaml_add_eol_comment(OPTION_MARK, "type", column=LOAD_BALANCER.index("#"))
    note = f"the Service {old['metadata']['name']} keeps your edits"
    if ports and has_own_ports:
        numbers = ", ".join(str(one["port"]) for one in ports)
        note += f", also to its ports. Check that it leads only to {numbers}"
    elif ports and spec.get("ports") != (wanted := [one for one in ports if one not in closed]):
        spec["ports"] = wanted
    if closed:
        note += f". These ports stay closed: {', '.join(one['name'] for one in closed)}"
    # In braces, `OPTION_MARK` could not stand at the end of the option's own line.
    old.fa.set_block_style()
    spec.fa.set_block_style()
    return _text_of(old), note


def _is_rendered_port(port: Any) -> bool:
    """Return True if a Service's port has the form that `render` writes."""
    return set(port) == {"name", "port"} and str(port["name"]).endswith(f"-{port['port']}")


def _stateful_set(text: str, new: Any, old: Any, choices: Choices) -> tuple[str, str]:
    """Return the new StatefulSet `text` with the volume claims of the present one (`old`), and a
    note or "".

    Kubernetes rejects changed claims. So they change only if --volume-gb or --storage-class says
    so, and the note then warns of that.
    """
    claims = old["spec"].get(_CLAIMS)
    if not claims:
        return text, ""
    name = _identity(new["spec"][_CLAIMS][0])[1]
    data = next((one for one in claims if _identity(one)[1] == name), claims[0])
    before, spec = _text_of(claims), data["spec"]
    if choices.volume_gb:
        spec["resources"]["requests"]["storage"] = f"{choices.volume_gb}Gi"
    if choices.storage_class not in ("", spec.get("storageClassName")):
        spec["storageClassName"] = DoubleQuotedScalarString(choices.storage_class)
    note = (
        "the volumes differ from the last run. Kubernetes refuses that for an existing "
        'StatefulSet: see "Volumes" in docs/operate/kubernetes.md'
    )
    if _text_of(claims) != _text_of(new["spec"][_CLAIMS]):
        head, _, _ = text.rpartition(f"  {_CLAIMS}:\n")  # The claims end the rendered text.
        text = head + _text_of({"spec": {_CLAIMS: claims}}).removeprefix("spec:\n")
    return text, "" if _text_of(claims) == before else note
