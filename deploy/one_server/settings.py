"""Turns the operator's options into the tables [backup] and [alerts], and their secrets."""

from __future__ import annotations

import getpass
import os
import sys
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from one_server.server import Server, manifests_in
from one_server.system import Failure, rewrite, text_of
from one_server.toml_text import table_of, with_keys
from one_server.variables import line_of

ALERT_KEYS: Final = ("url", "heartbeat")
"""The starts of the keys of [alerts] for `Server.alert_files`."""
SEND_MINUTES: Final = 5
_SITE_NAMES: Final = ("alerts", "caddy", "compose.override.yaml", "render.toml", "systemd")
"""The site's files that a backup keeps, if it cannot keep the whole folder."""


@dataclass(frozen=True)
class SetupOptions:
    """The options that `install` and `upgrade` share. An empty one changes nothing."""

    repository: str = ""
    alerts: str = ""
    backup_folder: str = ""
    backup_keep: int = 0
    environment: Mapping[str, str] = field(default_factory=dict)
    """The secrets in the script's own environment."""


def ask(name: str, hint: str) -> str:
    """Ask for a secret, and return it. Without a terminal, return an empty text."""
    return getpass.getpass(f"{name} ({hint}): ").strip() if sys.stdin.isatty() else ""


def alert_variables(server: Server, setup: SetupOptions) -> dict[str, str]:
    """Return the addresses that --alerts needs."""
    if not setup.alerts:
        return {}
    url, heartbeat = names = _alert_names(text_of(server.topology))
    kept = {
        name: text_of(file).strip() for name, file in zip(names, server.alert_files, strict=True)
    }
    known = {**kept, **server.variables(), **setup.environment}
    found = {name: known.get(name, "") for name in (url, heartbeat)}
    if not found[url]:
        found[url] = ask(url, "the address for alerts")
        found[heartbeat] = found[heartbeat] or ask(heartbeat, "empty for no heartbeat")
    if not found[url]:
        raise Failure(f"--alerts needs an address in {url}. Set that variable, and try again.")
    for name, value in found.items():
        line_of(name, value)
        if value and not value.lower().startswith(("https://", "http://")):
            raise Failure(f"{name} must begin with https:// or http://.")
    return found


def check_new_backup_folder(server: Server, setup: SetupOptions) -> None:
    """Refuse a folder with other files, because only the chat's user could read them afterwards."""
    folder = Path(setup.backup_folder)
    if not setup.backup_folder or folder == server.backups:
        return
    if not folder.is_absolute() or len(folder.parts) < 3:
        raise Failure(f"{folder} is no absolute path of two parts or more, such as /mnt/backups.")
    names = os.listdir(folder) if folder.is_dir() else []
    if any(name != "lost+found" and name[0] != "." for name in names) and not manifests_in(folder):
        raise Failure(
            f"{folder} has other files. Name a new folder, such as {folder}/zmqim-backups."
        )


def write_settings(
    server: Server, setup: SetupOptions, variables: Mapping[str, str], *, sends_log: bool = False
) -> None:
    """Write the tables and the variables, and create the folders that they name. With `sends_log`,
    a site that gets its first repository also gets `send_minutes`."""
    server.create_data_marker()
    before = table_of(text_of(server.topology), "backup")
    topology, variables = with_tables(text_of(server.topology), server, setup), dict(variables)
    if sends_log and setup.repository and not before.get("restic") and before.get("restic_days", 1):
        topology = with_keys(topology, "backup", {"send_minutes": SEND_MINUTES})
    if setup.alerts:
        topology = _with_alerts(topology, server, setup.alerts, variables)
    rewrite(server.topology, topology)
    if server.record.exists():  # The table now has these options of 0.7.
        moved = {"backup-folder": None, "backup-keep": None}
        rewrite(server.record, with_keys(text_of(server.record), server.kind, moved))
    server.keep_variables(variables)
    server.give_folder(server.backups)


def with_tables(topology: str, server: Server, setup: SetupOptions) -> str:
    """Return a topology with [backup]. It keeps the folder and the count that the server has."""
    present = table_of(topology, "backup")
    remembered = table_of(text_of(server.record), server.kind)
    folder = Path(setup.backup_folder or server.backups)
    backup: dict[str, object] = {
        "folder": str(folder),
        "at": present.get("at", "04:00"),
        "keep": setup.backup_keep or present.get("keep") or remembered.get("backup-keep", 7),
    }
    if setup.repository:
        backup["restic"] = True
    # A list that the operator has shortened stays, unless a lost server must return from it.
    listed = [one for one in present.get("site_files", ()) if not folder.is_relative_to(one)]
    if setup.repository or "site_files" not in present or listed != present["site_files"]:
        backup["site_files"] = list(dict.fromkeys([*listed, *site_paths(server, folder)]))
    return with_keys(topology, "backup", backup)


def _with_alerts(topology: str, server: Server, chosen: str, variables: dict[str, str]) -> str:
    """Return a topology with [alerts], and move the addresses from `variables` into their files.
    An address for which the operator has chosen a variable or another file stays a variable."""
    table, keys = table_of(topology, "alerts"), {"format": chosen}
    for key, name, file in zip(ALERT_KEYS, _alert_names(topology), server.alert_files, strict=True):
        if f"{key}_env" in table or table.get(f"{key}_file", str(file)) != str(file):
            keys[f"{key}_env"] = name
        elif address := variables.get(name):
            file.parent.mkdir(exist_ok=True)
            file.parent.chmod(0o755)
            server.keep_secret(file, f"{address}\n")
            keys[f"{key}_file"], variables[name] = str(file), ""
    return with_keys(topology, "alerts", keys)


def _alert_names(topology: str) -> tuple[str, str]:
    table = table_of(topology, "alerts")
    return table.get("url_env", "ALERT_URL"), table.get("heartbeat_env", "HEARTBEAT_URL")


def site_paths(server: Server, backups: Path) -> list[str]:
    """Return the files and folders that each backup must keep."""
    # A whole folder also has the files that the operator adds later. The secrets come first,
    # because a backup leaves out what exceeds its bound.
    paths = [server.secrets, server.site]
    if backups.is_relative_to(server.site):
        paths[1:] = filter(Path.exists, [server.site / name for name in _SITE_NAMES])
    return [str(one) for one in (*paths, *server.own_paths())]
