"""The pages of the topology's keys and of the environment variables: one for users, and one with
the internal ones for contributors."""

from __future__ import annotations

import importlib
import json
import re
from collections.abc import Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import Final

import zmqim
from tools.reference.markdown import anchor, code, heading, page, prose, table
from tools.reference.parts.settings.keys import Key, Section, default_of, first_sentence, sections
from tools.reference.source_texts import attribute_texts
from zmqim.ids import Role
from zmqim.limits import MB
from zmqim.topology import defaults
from zmqim.topology.declarations import Setting
from zmqim.topology.secrets import KINDS

_SOURCE: Final = "the declarations in zmqim/topology/"
_INTRODUCTION: Final = """
One TOML file, the *topology*, describes a whole cluster. `zmqim init` writes one, and `zmqim check`
lists its errors and missing secrets. `zmqim up` starts the cluster, and `zmqim apply` changes it
while it serves. Processes that must restart for a change do so in a rolling restart.

```toml
#:schema ./topology.schema.json
cluster = "shop"
defaults = "0.9"

[[gateway]]
name = "gateway-1"
listeners = ["wkproto://127.0.0.1:5100", "ws://127.0.0.1:5200", "http://127.0.0.1:5001"]

[[router]]
name = "router-1"

[[storage]]
name = "storage-1"
```

A cluster needs at least one gateway, one router and one storage node. The names of clusters, hosts,
processes and webhooks have 1 to 32 characters of `a-z`, `0-9` and `-`, and do not begin with `-`.
A key's *default* holds without the line `defaults`, which [changes some values](defaults.md).

With the first line, an editor that supports JSON Schema for TOML completes and checks the keys.
`zmqim init` writes the [schema](schemas/topology.schema.json) beside a new file. After an upgrade,
renew it with `zmqim check --schema >topology.schema.json`.
"""
_TOP: Final = "The settings of the whole cluster. Write them before the first table."
_VARIABLES: Final = "Environment variables"
_ABOUT_VARIABLES: Final = """
`zmqim up` and the other commands read these variables. Each key that ends with `_env` names a
further variable of your choice.
"""
_FOR_CONTRIBUTORS: Final = """
Only tests or zmqim itself set these keys and variables, so the users'
[reference](../reference/topology.md) leaves them out. The parser and the schema accept the keys.
"""
_INTERNAL: Final = "Internal: "
"""The start of the docstring of a variable that users do not set."""
_VARIABLE: Final = re.compile(r'^(\w+)(?:: Final)? = "(ZMQIM_\w+)"$', re.MULTILINE)
_PROCESSES: Final = {Role.GATEWAY: "the gateways", Role.STORAGE: "the storage nodes"}
_UNBOUNDED: Final = 10**10
"""An upper bound from this number on only keeps out absurd values, so the page leaves it out."""


def for_users() -> str:
    """Return the reference of the topology file."""
    shown = [one._replace(text=one.text or _TOP) for one in sections() if not _is_internal(one)]
    contents = [(one.title, first_sentence(one.text)) for one in shown]
    contents.append((_VARIABLES, "The variables that zmqim reads."))
    rows = [(f"[{title}](#{anchor(title)})", text) for title, text in contents]
    blocks = [prose(_INTRODUCTION), table(["section", "purpose"], rows)]
    for section in shown:
        blocks += [heading(2, section.title), prose(section.text), _about_table(section)]
        for key in section.keys:
            blocks += [] if key.setting.options.get("internal") else _key(key)
    blocks += [heading(2, _VARIABLES), prose(_ABOUT_VARIABLES)]
    for name, text in variables().items():
        blocks += [] if text.startswith(_INTERNAL) else [heading(3, code(name)), prose(text)]
    return page("Configuration: the topology file", _SOURCE, *blocks)


def for_contributors() -> str:
    """Return the page of the internal keys and variables."""
    blocks = [prose(_FOR_CONTRIBUTORS), heading(2, "Keys")]
    for section in sections():
        for key in section.keys:
            if _is_internal(section) or key.setting.options.get("internal"):
                blocks += _key(key)
    blocks.append(heading(2, _VARIABLES))
    for name, text in variables().items():
        if text.startswith(_INTERNAL):
            rest = text.removeprefix(_INTERNAL)
            blocks += [heading(3, code(name)), prose(rest[0].upper() + rest[1:])]
    return page("Internal settings", _SOURCE, *blocks)


@cache
def variables() -> dict[str, str]:
    """Return the docstring of each constant that has the name of one of zmqim's variables."""
    package = Path(zmqim.__file__).parent
    found = {}
    for file in package.rglob("*.py"):
        source = file.read_text("utf-8")
        for constant, name in _VARIABLE.findall(source) if "ZMQIM_" in source else ():
            parts = file.relative_to(package.parent).with_suffix("").parts
            found[name] = attribute_texts(importlib.import_module(".".join(parts)))[constant]
    return dict(sorted(found.items()))


def _is_internal(section: Section) -> bool:
    return section.table is not None and section.table.options.get("internal", False)


def _about_table(section: Section) -> str:
    """Say which processes restart for any change of a table."""
    roles = section.table.options.get("restarts") if section.table else None
    return f"A change of this table restarts {_listed(roles)}." if roles else ""


def _key(key: Key) -> list[str]:
    """Return a key's heading, its facts and its text, with links to its secret."""
    kinds = [kind.title for kind in KINDS if key.name in kind.keys]
    links = [f"See [{title}](secrets.md#{anchor(title)})." for title in kinds]
    links += ["See [Defaults of each release](defaults.md)."] if key.name == defaults.KEY else []
    joint = "\n\n" if "\n\n" in key.text else " "
    text = joint.join([key.text, *links])
    return [heading(3, code(key.title)), prose(" · ".join(_facts(key.setting))), prose(text)]


def _facts(setting: Setting) -> Iterator[str]:
    yield _type_of(setting)
    if setting.options.get("required"):
        yield "**required**"
    if (default := default_of(setting)) is not None:
        yield f"default: {_value(setting, default)}"
    for advice in setting.options.get("advised", ()):
        yield f"with the defaults of {advice.release.name}: {_value(setting, advice.value)}"
    if roles := setting.options.get("restarts"):
        yield f"restarts {_listed(roles)}"
    yield f"since {setting.since.name}"


def _type_of(setting: Setting) -> str:
    choices = ", ".join(_value(setting, one) for one in setting.options.get("choices", ()))
    if setting.kind is bool:
        return "Boolean"
    if setting.kind is int:
        least, most = setting.bounds
        return f"Integer from {least:,}" + (f" to {most:,}" if most < _UNBOUNDED else "")
    if setting.kind is str:
        return f"One of {choices}" if choices else "String"
    if setting.classes:
        return "Array of URLs and tables"
    if setting.options.get("one_or_many"):
        return "String, or array of strings"
    return f"Array of {choices or 'strings'}"


def _value(setting: Setting, value: object) -> str:
    """Return a value as TOML. A large size also gets its unit."""
    if type(value) is not int:
        return code(json.dumps(value))
    size = ""
    if "bytes" in setting.key and value >= MB:
        size = f" ({value // MB} MiB)" if value % (1024 * MB) else f" ({value // (1024 * MB)} GiB)"
    return code(f"{value:_}" if value > 9_999 else str(value)) + size


def _listed(roles: Sequence[Role]) -> str:
    return " and ".join(_PROCESSES.get(role, "the routers") for role in roles)
