"""`one-server install`: sets up a new chat, or goes on with an interrupted installation."""

from __future__ import annotations

from collections.abc import Sequence

from one_server.repository import Repository
from one_server.saved_files import undone_on_failure
from one_server.server import Server, manifests_in
from one_server.settings import (
    SetupOptions,
    alert_variables,
    check_new_backup_folder,
    write_settings,
)
from one_server.system import Failure, text_of
from one_server.upgrade import make_first_backup, upgrade
from one_server.way_back import remove_old_programs


def install(server: Server, domain: str, origins: Sequence[str], setup: SetupOptions) -> None:
    """Start the chat, make its first backup, and print the secret for the backend."""
    has_backups = bool(manifests_in(server.backups))
    if server.topology.exists():
        # Other arguments would have no effect.
        for word in (domain, *origins):
            if f'"{word.lower().rstrip("/.")}"' not in text_of(server.topology).lower():
                raise Failure(
                    f"{server.topology} exists, and lacks {word}. docs/start/one-server.md says how"
                    " to change it."
                )
    elif has_backups:
        raise Failure(
            f"{server.backups} has backups of a chat. Run `one-server restore`, or move them away."
        )
    if has_backups or server.is_running():
        upgrade(server, setup)  # The source may be newer than the chat.
    else:
        _set_up(server, domain, origins, setup)
    secret = server.zmqim("keys", "jwt", captures=True).stdout.strip()
    print(f"\nThe chat runs at https://{domain}. Your backend signs its JWTs with this secret:")
    print(f"CHAT_JWT_SECRET={secret}")


def _set_up(server: Server, domain: str, origins: Sequence[str], setup: SetupOptions) -> None:
    check_new_backup_folder(server, setup)
    variables = alert_variables(server, setup)
    repository = Repository(server, setup) if setup.repository else None
    server.install_tools()
    if repository:
        repository.open(creates=True)
        if repository.has_backups():
            raise Failure(
                "The repository has backups of a chat. To bring that chat back, run `one-server"
                " restore --repository …`. For a new, empty chat, name another repository."
            )
        variables |= repository.variables
    server.install_program(is_beside=False)
    with undone_on_failure([server.topology]):  # A wrong option must not stay in the topology.
        if not server.topology.exists():
            server.topology.parent.mkdir(parents=True, exist_ok=True)
            named = [f"--origin={origin}" for origin in origins]
            server.tool("zmqim", "init", server.topology, "--domain", domain, *named, captures=True)
        write_settings(server, setup, variables, sends_log=True)
        server.render(repository.render_options() if repository else ())
    server.switch_program()
    server.start()
    remove_old_programs(server)
    if repository:
        repository.print_password()
    make_first_backup(server)
