"""The repository of restic that gets the backups: its variables, its check, and its creation."""

from __future__ import annotations

import json
import os
import re
import secrets
from pathlib import Path
from typing import Final

from one_server.server import Done, Server
from one_server.settings import SetupOptions, ask
from one_server.system import Failure, text_of
from one_server.variables import line_of

VARIABLE: Final = re.compile(
    r"RESTIC_(REPOSITORY|PASSWORD|PASSWORD_FILE|REST_\w+|CACERT|TLS_CLIENT_CERT|COMPRESSION)"
    r"|AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|DEFAULT_REGION)"
    r"|(B2|AZURE)_ACCOUNT_\w+|AZURE_ENDPOINT_SUFFIX|GOOGLE_(PROJECT_ID|APPLICATION_CREDENTIALS)"
    r"|ST_(AUTH|USER|KEY)|OS_(AUTH|REGION|USER|PASSWORD|TENANT|PROJECT|APPLICATION|STORAGE)\w*"
)
"""The variables of restic that the script keeps."""
FROM_VARIABLE: Final = "env"
"""The value of --repository for an address in RESTIC_REPOSITORY, such as one with a password."""
ANSWER_SECONDS_MAX: Final = 60
"""Maximum time for one question to the repository. restic itself would retry for 15 minutes."""
_TIMED_OUT: Final = 124
_RETRY: Final = re.compile(r"returned error, retrying after [^:]*: (.*)")
_FILES: Final = ("RESTIC_CACERT", "RESTIC_TLS_CLIENT_CERT", "GOOGLE_APPLICATION_CREDENTIALS")
_KEYS: Final = {
    "s3": ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"),
    "b2": ("B2_ACCOUNT_ID", "B2_ACCOUNT_KEY"),
    "azure": ("AZURE_ACCOUNT_NAME", "AZURE_ACCOUNT_KEY"),
}
_UNCHANGED: Final = "The chat and its settings are unchanged."


class Repository:
    """The repository that --repository names, as the chat's user reaches it."""

    def __init__(self, server: Server, setup: SetupOptions, *, must_exist: bool = False) -> None:
        self._server = server
        kept = _restic_variables(server.variables())
        self.variables = {**kept, **_restic_variables(dict(setup.environment))}
        """The lines for secrets.env."""
        if setup.repository != FROM_VARIABLE:
            self.variables["RESTIC_REPOSITORY"] = setup.repository
        # restic would prefer these to the password that the script has checked.
        self.variables |= {"RESTIC_PASSWORD_FILE": "", "RESTIC_PASSWORD_COMMAND": ""}
        address = self.variables.get("RESTIC_REPOSITORY", "")
        self.is_new_here = address != kept.get("RESTIC_REPOSITORY")
        address = address.removeprefix("local:")
        if not re.match(r"/|[a-z0-9]+:", address):
            raise Failure("The repository needs an address, such as s3:https://HOST/BUCKET.")
        self._folder = Path(address) if address.startswith("/") else None
        for name in _KEYS.get(address.partition(":")[0], ()):
            if name not in self.variables and (key := ask(name, "of the repository")):
                self.variables[name] = key
        if must_exist and not self.variables.get("RESTIC_PASSWORD"):
            self.variables["RESTIC_PASSWORD"] = ask("RESTIC_PASSWORD", "from the installation")
        self.has_new_password = not self.variables.get("RESTIC_PASSWORD")
        if self.has_new_password and must_exist:
            raise Failure("Set RESTIC_PASSWORD to the repository's password, and try again.")
        if self.has_new_password:
            self.variables["RESTIC_PASSWORD"] = secrets.token_hex(20)
        for name, value in self.variables.items():
            line_of(name, value)

    def open(self, *, creates: bool) -> None:
        """Check the address and the password. With `creates`, a missing repository is created."""
        self._prepare_folder(creates=creates)
        answer = self._restic("--no-lock", "cat", "config")
        if not answer.returncode:
            return
        if "wrong password" in answer.stderr:
            what = "exists already" if self.has_new_password else "has another password"
            raise Failure(
                f"The repository {what}. Set RESTIC_PASSWORD to its password. For the chat in its"
                f" backups, run `one-server restore --repository …`. {_UNCHANGED}"
            )
        if creates and answer.returncode != _TIMED_OUT:
            answer = self._restic("init")
        if answer.returncode:
            raise self._failure(answer)
        if self.has_new_password:  # A later failure must not lose the password.
            self._server.keep_variables({"RESTIC_PASSWORD": self.variables["RESTIC_PASSWORD"]})

    def has_backups(self) -> bool:
        """Return True if zmqim has sent a backup there."""
        answer = self._restic("--no-lock", "snapshots", "--json", "--tag", "zmqim", "--latest", "1")
        if answer.returncode:
            raise self._failure(answer)
        return bool(json.loads(answer.stdout))

    def fetch(self, folder: Path, source: str) -> None:
        """Bring the backups of the newest snapshot, or of `source`, into a folder."""
        options = [f"--from={source}"] if source else []
        self._server.tool(
            *("zmqim", "backup", "fetch", str(folder), *options),
            as_owner=True,
            folders=[folder, *self._paths()],
            variables=self._set_variables(),
        )

    def render_options(self) -> list[str]:
        """Return the options that let the chat write to a repository on this machine."""
        return [f"--restic-folder={self._folder}"] if self._folder else []

    def print_password(self) -> None:
        """Tell the operator what a restore needs."""
        print("\nKeep the repository's address, keys and password away from this server.")
        if self.has_new_password:
            print("Without the password, nobody can read the backups:")
            print(f"RESTIC_PASSWORD={self.variables['RESTIC_PASSWORD']}")
        else:
            print(f"They are in {self._server.secrets}.")

    def _prepare_folder(self, *, creates: bool) -> None:
        folder = self._folder
        if folder is None:
            return
        if (folder / "config").is_file() and (folder / "keys").is_dir():
            if folder.stat().st_uid != self._server.owner()[0]:  # A new server has new users.
                self._server.give_content(folder)
        elif creates and not (folder.exists() and set(os.listdir(folder)) - {"lost+found"}):
            self._server.give_folder(folder)
        else:
            raise Failure(f"{folder} is no repository of restic. {_UNCHANGED}")

    def _paths(self) -> list[Path]:
        files = [Path(self.variables[name]) for name in _FILES if self.variables.get(name)]
        return [*files, self._folder] if self._folder else files

    def _set_variables(self) -> dict[str, str]:
        return {name: value for name, value in self.variables.items() if value}

    def _restic(self, *words: str) -> Done:
        return self._server.tool(
            *("timeout", str(ANSWER_SECONDS_MAX), "restic", "--no-cache", *words),
            as_owner=True,
            folders=self._paths(),
            variables=self._set_variables(),
            is_quiet=True,
            checks=False,
        )

    def _failure(self, answer: Done) -> Failure:
        lines = answer.stderr.strip().splitlines()[-3:]
        if reasons := _RETRY.findall(answer.stderr):
            # From 0.17 on, restic also retries after a clear rejection, such as a wrong key.
            lines = reasons[-1:] if answer.returncode == _TIMED_OUT else [reasons[-1], *lines]
        elif answer.returncode == _TIMED_OUT:
            lines.append(f"It gave no answer in {ANSWER_SECONDS_MAX} seconds.")
        said = re.sub(r"(://[^/:@\s]*):[^/\s]*@", r"\1:***@", "\n".join(lines))
        return Failure(f"{said}\nCheck the repository's address and keys. {_UNCHANGED}")


def _restic_variables(values: dict[str, str]) -> dict[str, str]:
    found = {name: value for name, value in values.items() if VARIABLE.fullmatch(name) and value}
    # The file would not return after the loss of the server, and a container would not see it.
    if name := found.get("RESTIC_PASSWORD_FILE"):
        found["RESTIC_PASSWORD"] = text_of(Path(name)).strip()
        if not found["RESTIC_PASSWORD"]:
            raise Failure(f"RESTIC_PASSWORD_FILE names {name}, which is missing or empty.")
    return found
