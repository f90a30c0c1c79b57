"""`one-server restore`: brings the chat back from its backups, also on a new server.

All that can refuse the restore runs first, while a present chat still serves.
"""

from __future__ import annotations

import json
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from one_server.data import replace_data
from one_server.repository import Repository
from one_server.saved_files import undone_on_failure
from one_server.server import Done, Server, manifests_in
from one_server.settings import SetupOptions, write_settings
from one_server.site_files import put_back_site
from one_server.system import Failure, Words, move_content, text_of
from one_server.toml_text import table_of, tables_of
from one_server.way_back import remove_old_programs

_MANIFEST: Final = ".backup.json"


@dataclass(frozen=True)
class Choice:
    """Which backup to restore, and how."""

    name: str = ""
    cluster_epoch: str = ""
    is_forced: bool = False
    """True if the restore may leave out damaged messages."""
    options: Sequence[str] = ()
    """Further options of `zmqim backup restore`."""
    source: str = ""
    """The cluster, host or snapshot to fetch from the repository."""
    old_data: Sequence[Path] = ()
    """Data folders of the old chat, besides those that the script has moved aside."""

    @property
    def words(self) -> list[str]:
        """The options that name the backup."""
        named = {"--name": self.name, "--birth": self.cluster_epoch}
        return [f"{option}={value}" for option, value in named.items() if value]


def restore(server: Server, choice: Choice, setup: SetupOptions) -> None:
    """Restore the data, and on a new server also the settings. Then start the chat."""
    backups = server.backups
    repository = Repository(server, setup, must_exist=True) if setup.repository else None
    if not repository:
        _check_name(backups, choice)
    is_running = server.is_running()
    try:
        server.install_tools()
        if repository:
            repository.open(creates=False)
        server.install_program(is_beside=is_running)
        server.give_folder(backups)
        server.give_content(backups)
        if repository:
            repository.fetch(backups, choice.source)
            _check_name(backups, choice)
        _check_choice(server, backups, choice)
        facts = _verify(server, backups, choice)
        is_forced = needs_force(facts, choice)
        with undone_on_failure([server.topology, *server.secret_files, *server.written_files()]):
            if not server.topology.exists():
                _unpack(server, backups, choice)
            elif repository and _is_installed_anew(server, backups / f"{facts['name']}{_MANIFEST}"):
                aside = Path(tempfile.mkdtemp(prefix="zmqim-settings.old-", dir=server.var_backups))
                print(
                    f"The backup's settings replace those of the new chat, which move to {aside}."
                )
                _unpack(server, backups, choice, aside)
            write_settings(server, setup, repository.variables if repository else {})
            server.render(repository.render_options() if repository else ())
        server.stop()
        server.switch_program()
    finally:
        remove_old_programs(server)
    if not server.data_marker.exists():  # After a failed restore, no start may begin an empty chat.
        server.data_marker.touch()
    options: Words = [*choice.options, *choice.words, *["--force"] * is_forced]
    if not choice.name:
        options += ["--at", "latest"]
    replace_data(server, backups, options, reads_old_data=True, named=choice.old_data)
    if backups != server.backups and not manifests_in(server.backups):
        move_content(backups, server.backups)
        print(f"The backups are now in {server.backups}, which the topology names.")
    server.start()
    print(f"\nThe chat runs at https://{server.domain}.")
    sends = table_of(text_of(server.topology), "backup").get("restic")
    if sends and not any(name.startswith("RESTIC_PASSWORD") for name in server.variables()):
        print(
            "No backup has restic's password, so no new backup leaves this server. Set"
            " RESTIC_PASSWORD, and run `one-server upgrade --repository env`."
        )


def needs_force(facts: dict[str, Any], choice: Choice) -> bool:
    """Return True if the restore must leave something out. `facts` are those of `backup verify`.

    A chat is worth more than an uploaded file. Lost messages need the operator's own --force.
    """
    if facts["missing"]:
        raise Failure(f"Backup {facts['name']} lacks partitions. Name another backup.")
    damaged = facts["damaged"]
    if not choice.is_forced and not all(Path(one["file"]).match("files/??/*") for one in damaged):
        raise Failure(
            f"Backup {facts['name']} is damaged. Name another backup, or add --force to restore"
            " all that is whole. The chat is unchanged."
        )
    return choice.is_forced or bool(damaged)


def _check_name(backups: Path, choice: Choice) -> None:
    names = [one.name.removesuffix(_MANIFEST) for one in manifests_in(backups)]
    if not names:
        raise Failure(f"{backups} has no backup. Copy your backups there, or add --repository.")
    if choice.name and choice.name not in names:
        raise Failure(f"{backups} has no backup '{choice.name}'. It has: {' '.join(names)}")


def _check_choice(server: Server, backups: Path, choice: Choice) -> None:
    if choice.words:
        return
    listed = _backup(server, "list", backups, "--json", is_quiet=True, checks=False).stdout
    if any(one["needs_choice"] for one in json.loads(listed or "[]")):
        _backup(server, "list", backups, checks=False)
        raise Failure(
            "The newest backup is of a chat that began empty. Name a backup: one-server restore"
            " BACKUP"
        )


def _verify(server: Server, backups: Path, choice: Choice) -> dict[str, Any]:
    done = _backup(server, "verify", backups, *choice.words, "--json", captures=True, checks=False)
    if not done.stdout:
        raise Failure("The backup cannot be read. Name another backup. The chat is unchanged.")
    facts: dict[str, Any] = json.loads(done.stdout)
    for damage in facts["damaged"]:
        print(f"Damaged or missing in backup {facts['name']}: {damage['what']}")
    return facts


def _is_installed_anew(server: Server, manifest: Path) -> bool:
    """Return True if `install` has set up another chat under the backup's public name."""
    present = tables_of(text_of(server.topology))
    saved = tables_of(json.loads(manifest.read_bytes())["topology"])
    return present.get("domain") == saved.get("domain") and present.get("id") != saved.get("id")


def _unpack(server: Server, backups: Path, choice: Choice, aside: Path | None = None) -> None:
    with tempfile.TemporaryDirectory(prefix=".zmqim-unpacked-", dir=server.var_backups) as folder:
        out = Path(folder, "out")
        unpack: Words = ["zmqim", "backup", "unpack", backups, out, *choice.words]
        server.tool(*unpack, folders=[backups, Path(folder)], captures=True)
        put_back_site(server, out, aside)


def _backup(server: Server, verb: str, backups: Path, *words: str, **options: Any) -> Done:
    return server.tool("zmqim", "backup", verb, backups, *words, folders=[backups], **options)
