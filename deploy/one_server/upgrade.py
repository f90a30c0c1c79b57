"""`one-server upgrade`: installs this source in the place of the chat's program.

The old program serves until the new one is installed and its files are checked. If the new one
then does not serve, the old one starts again. A file `keep-0.N` in the data folder holds the
formats of the old release until then, so that this step back loses no message. A program can
hold only the formats of the release before its own, so an upgrade cannot skip a release.
"""

from __future__ import annotations

import re
import subprocess
from collections.abc import Sequence
from typing import Final

from one_server.repository import Repository
from one_server.saved_files import undone_on_failure
from one_server.server import Server, manifests_in, numbers_of
from one_server.settings import (
    SetupOptions,
    alert_variables,
    check_new_backup_folder,
    write_settings,
)
from one_server.system import Failure, rewrite, text_of, write
from one_server.toml_text import table_of, topology_in_force, with_keys, without_layout
from one_server.way_back import WayBack, remove_old_programs

PREVIOUS_RELEASE: Final = "0.8"
"""The name of `zmqim.releases.PREVIOUS`. The script runs before zmqim is installed."""
_TABLES: Final = ("backup", "alerts")
_OUR_MARK: Final = "one-server"
"""The text of a file `keep-0.N` that the script has made. The operator's own file stays."""
_HAS_BACKUPS: Final = (
    "Note: the repository has backups already. If they are of a chat that this server should have,"
    " run `one-server restore --repository …`."
)
_WAY_ON: Final = "To upgrade without a backup, add --no-backup. Nothing was changed."


def upgrade(
    server: Server,
    setup: SetupOptions,
    render_options: Sequence[str] = (),
    *,
    backs_up: bool = True,
) -> None:
    """Back up, install, restart, check the result, and name the way back."""
    if not server.topology.exists():
        raise Failure(f"There is no {server.topology}. Run `one-server install` first.")
    release = _installed_release(server)
    _check_release(server, release)
    check_new_backup_folder(server, setup)
    variables = alert_variables(server, setup)
    repository = Repository(server, setup) if setup.repository else None
    was_running = server.is_running()
    if backs_up and not was_running:
        raise Failure(
            "The chat does not run, so it can make no backup. Start it, or run `one-server restore`"
            f" if it has lost its data. {_WAY_ON}"
        )
    way = WayBack.begin(server, release)
    try:
        if backs_up:
            _back_up(server, way)
        server.install_tools()
        if repository:
            repository.open(creates=True)
            if repository.is_new_here and repository.has_backups():
                print(_HAS_BACKUPS)
            variables |= repository.variables
            render_options = [*render_options, *repository.render_options()]
        server.install_program(is_beside=True)
        has_new_formats = way.release not in ("", server.release())
        way.save_files()
        with undone_on_failure([server.topology, *server.secret_files, *server.written_files()]):
            _take_applied_topology(server, way)
            # The previous release lacks that key, so a site that may return to it must not get it.
            is_held = has_new_formats or bool(repository and "keep-" in server.in_data("ls"))
            write_settings(server, setup, variables, sends_log=not is_held)
            server.render(render_options)
            if has_new_formats:
                server.in_data(f"[ -e {way.keep_file} ] || echo {_OUR_MARK} > {way.keep_file}")
    except BaseException:
        way.remove()
        raise
    way.keep()
    _start_or_go_back(server, way, was_running=was_running)
    is_held = _finish_formats(server, way) and has_new_formats
    way.remove_older()
    remove_old_programs(server)
    print(f"\nThe chat runs zmqim {server.release()}.")
    way.describe(has_new_formats=has_new_formats, is_held=is_held)
    if repository:
        repository.print_password()
    _apply_tables(server)
    is_new = table_of(way.topology, "backup") != table_of(text_of(server.topology), "backup")
    if repository or is_new or not manifests_in(server.backups):
        make_first_backup(server)
    if server.zmqim("status", "--check", checks=False).returncode:
        print("The chat serves, but has these problems. See docs/reference/alerts.md.")


def make_first_backup(server: Server) -> None:
    """Run the nightly backup now, to show that its settings work."""
    if server.zmqim("backup", "run", checks=False).returncode:
        raise Failure(
            "The chat runs, but its backup has failed. Remove the cause, and repeat this command."
        )


def _installed_release(server: Server) -> str:
    """Return the release of the chat's program, or "" if that program does not run at all."""
    server.program = server.installed_program()
    try:
        return server.release()
    except (OSError, subprocess.CalledProcessError):
        return ""


def _check_release(server: Server, release: str) -> None:
    """Refuse an upgrade that would end with a file `keep-0.N` which the new program rejects."""
    previous = numbers_of(PREVIOUS_RELEASE)
    if release and numbers_of(release) < previous:
        raise Failure(
            f"This server has zmqim {release}, but this script upgrades only from"
            f" {PREVIOUS_RELEASE} or later. First run `one-server upgrade` from the source of"
            f" {PREVIOUS_RELEASE}, as docs/operate/upgrade.md shows. Nothing was changed."
        )
    if release != PREVIOUS_RELEASE:
        return
    for kept in re.findall(r"(?m)^keep-(\d+\.\d+)$", server.in_data("ls")):
        if numbers_of(kept) < previous:
            raise Failure(
                f"The file keep-{kept} in the data folder keeps the rules of {kept}, with which the"
                f" new program cannot serve. Delete the file to finish the upgrade to {release},"
                " and try again. Nothing was changed."
            )


def _back_up(server: Server, way: WayBack) -> None:
    print(f"The present program makes a backup in {way.backup}.")
    server.give_folder(way.backup)
    try:
        server.back_up(way.backup)
    except subprocess.CalledProcessError:
        raise Failure(f"The backup has failed. {_WAY_ON}") from None


def _take_applied_topology(server: Server, way: WayBack) -> None:
    file = text_of(server.topology)
    in_force = topology_in_force(file, way.topology)
    if in_force != file:
        print(f"{server.topology} gets the changes of the last `zmqim apply`.")
        rewrite(server.topology, in_force)


def _start_or_go_back(server: Server, way: WayBack, *, was_running: bool) -> None:
    try:
        server.switch_program()
        server.start()
        server.zmqim("probe", "--ready")
    except (Failure, subprocess.SubprocessError) as error:
        reason = str(error) if isinstance(error, Failure) else "The new program does not serve."
        if not was_running:  # The old program would not serve either, or would begin an empty chat.
            way.remove_older()
            remove_old_programs(server)
            raise Failure(f"{reason} `one-server go-back` returns to the old program.") from None
        print("The new program does not serve. The old program starts again.")
        way.take(with_secrets=True)
        _finish_formats(server, way)
        raise Failure("The upgrade has failed. The chat runs as before.") from None


def _finish_formats(server: Server, way: WayBack) -> bool:
    """Let the data take the new formats. Return True if the operator's own file prevents this."""
    script = f"""for file in keep-*; do ! grep -qsx {_OUR_MARK} "$file" || rm "$file"; done
        [ ! -e {way.keep_file} ] || echo held"""
    return "held" in server.in_data(script)


def _apply_tables(server: Server) -> None:
    """Give the tables to a chat that has started with another topology than the site's file.

    `zmqim up` does so if the file has changes that only `zmqim apply` can make. These changes are
    the operator's decision, so the script applies only its own tables.
    """
    running, file = without_layout(server.running_topology()), text_of(server.topology)
    if all(table_of(running, name) == table_of(file, name) for name in _TABLES):
        return
    for name in _TABLES:
        if wanted := table_of(file, name):
            running = with_keys(running, name, wanted)
    path = server.topology.with_name("with-tables.toml")
    facts = server.topology.stat()
    write(path, running, facts.st_mode & 0o777, (facts.st_uid, facts.st_gid))
    try:
        server.zmqim("apply", server.seen_by_chat(path), "--yes")
    finally:
        path.unlink()
    print(f"Note: {server.topology} has other changes that the chat has not taken. Apply them.")
