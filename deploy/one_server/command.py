"""Reads the arguments of `one-server`, and runs one task."""

from __future__ import annotations

import argparse
import fcntl
import io
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NoReturn

from one_server.compose import ComposeServer
from one_server.install import install
from one_server.repository import VARIABLE
from one_server.restore import Choice, restore
from one_server.server import Server
from one_server.settings import SetupOptions
from one_server.system import SOURCE, Failure, run
from one_server.systemd import SystemdServer
from one_server.upgrade import upgrade
from one_server.way_back import go_back

Task = Callable[[Server], None]


def main(words: Sequence[str]) -> int:
    """Run the script, and return its exit code."""
    os.umask(0o022)
    # A lost ssh session must not end an upgrade between the stop and the start.
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    sys.stdout = _Output(sys.stdout.buffer, "utf-8", "replace", write_through=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        wants_systemd = list(words[:1]) == ["--systemd"]
        task = task_of(words[wants_systemd:], _take_secrets())
        if os.getuid():
            raise Failure("Run one-server as root.")
        server = server_of(Path("/"), wants_systemd=wants_systemd)
        _lock(server)
        task(server)
    except (Failure, OSError) as error:
        print(error, file=sys.stderr)
        return 2
    except subprocess.CalledProcessError as error:
        print(f"{error.stderr or ''}`{' '.join(error.cmd)}` has failed.", file=sys.stderr)
        return error.returncode if error.returncode > 0 else 1
    except KeyboardInterrupt:
        print("Interrupted. You can repeat the command.", file=sys.stderr)
        return 130
    return 0


def task_of(words: Sequence[str], environment: dict[str, str]) -> Task:
    """Return the task that the arguments ask for."""
    name, rest = (words[0] if words else ""), list(words[1:])
    parser = _Parser(add_help=False, allow_abbrev=False)
    if name == "go-back":
        parser.add_argument("--restore", action="store_true")
        return partial(go_back, restores=parser.parse_args(rest).restore)
    parser.add_argument("--repository", type=_not_empty)
    if name == "restore":
        return _restore_task(parser, rest, environment)
    parser.add_argument("--alerts", type=_not_empty)
    parser.add_argument("--backup-folder", type=_not_empty)
    parser.add_argument("--backup-keep", type=_count)
    if name == "install":
        parser.add_argument("domain")
        parser.add_argument("origins", nargs="+")
        given = parser.parse_intermixed_args(rest)
        setup = _setup_options(given, environment)
        return partial(install, domain=given.domain, origins=given.origins, setup=setup)
    if name != "upgrade":
        parser.error("name a task")
    parser.add_argument("--no-backup", action="store_true")
    given, others = parser.parse_known_args(rest)
    setup = _setup_options(given, environment)
    return partial(upgrade, setup=setup, render_options=others, backs_up=not given.no_backup)


def server_of(root: Path, *, wants_systemd: bool) -> Server:
    """Return the server as it is installed, or else as the operator wants it."""
    systemd, compose = SystemdServer(root), ComposeServer(root)
    if not (wants_systemd or (systemd.caddy / "Caddyfile").exists()):
        return compose
    if compose.file.exists() and not systemd.out.exists():
        raise Failure(f"This server runs with Compose, in {compose.site}. Leave out --systemd.")
    return systemd


class _Output(io.TextIOWrapper):
    """Drops the text for a terminal that is gone."""

    def write(self, text: str) -> int:
        with suppress(OSError):
            super().write(text)
        return len(text)


class _Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        usage = run("sh", SOURCE / "deploy/one-server", "--help", captures=True).stdout
        raise Failure(f"{usage}\n{message[0].upper()}{message[1:]}.")


def _restore_task(parser: _Parser, words: list[str], environment: dict[str, str]) -> Task:
    flags = ("--as-it-was", "--reapply", "--bring-back-removed", "--reuse-files")
    for flag in flags:
        parser.add_argument(flag, action="append_const", const=flag, dest="flags", default=[])
    parser.add_argument("--force", action="store_true")
    parser.add_argument("--bring-back", action="append", type=_not_empty, default=[])
    parser.add_argument("--old-data", action="append", type=_data_folder, default=[])
    parser.add_argument("--from", dest="source", type=_not_empty)
    parser.add_argument("--birth", dest="cluster_epoch", metavar="BIRTH", type=_not_empty)
    parser.add_argument("--name", action="append", type=_not_empty, default=[])
    parser.add_argument("backup", nargs="*")
    given = parser.parse_intermixed_args(words)
    names = [*given.name, *given.backup]
    if len(names) > 1:
        parser.error("name only one backup")
    if given.source and not given.repository:
        parser.error("--from needs --repository")
    applies = given.bring_back or {"--reapply", "--bring-back-removed"}.intersection(given.flags)
    if "--as-it-was" in given.flags and applies:
        raise Failure("--as-it-was excludes --bring-back, --bring-back-removed and --reapply.")
    options = [*dict.fromkeys(given.flags), *(f"--bring-back={uid}" for uid in given.bring_back)]
    if given.old_data and not {"--as-it-was", "--reapply"}.intersection(options):
        options.append("--reapply")
    cluster_epoch, source = given.cluster_epoch or "", given.source or ""
    choice = Choice("".join(names), cluster_epoch, given.force, options, source, given.old_data)
    setup = SetupOptions(given.repository or "", environment=environment)
    return partial(restore, choice=choice, setup=setup)


def _setup_options(given: argparse.Namespace, environment: dict[str, str]) -> SetupOptions:
    texts = [one or "" for one in (given.repository, given.alerts, given.backup_folder)]
    return SetupOptions(texts[0], texts[1], texts[2], given.backup_keep or 0, environment)


def _not_empty(text: str) -> str:
    if not text:
        raise argparse.ArgumentTypeError("the value is empty")
    return text


def _data_folder(text: str) -> Path:
    # The restore gives this folder to the chat's user, which must not happen to any other folder.
    if not text or not any(Path(text).glob("*/BIRTH")):
        raise argparse.ArgumentTypeError(f"{text!r} is no data folder of zmqim")
    return Path(text).resolve()


def _count(text: str) -> int:
    if not (text.isascii() and text.isdigit() and 1 <= int(text) <= 9_999):
        raise argparse.ArgumentTypeError(f"{text!r} is no number from 1 to 9,999")
    return int(text)


def _take_secrets() -> dict[str, str]:
    """Return the environment, and take its secrets away from programs such as pip and apt-get."""
    environment = {name: value for name, value in os.environ.items() if value}
    for name in environment:
        if VARIABLE.fullmatch(name) or name in ("ALERT_URL", "HEARTBEAT_URL"):
            del os.environ[name]
    return environment


def _lock(server: Server) -> None:
    """Refuse a second run. The lock ends with this process."""
    server.var_backups.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(server.var_backups, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise Failure("Another one-server runs on this server. Wait until it has ended.") from None
