"""A server on which systemd runs the chat and Debian's Caddy.

The units run /opt/zmqim. An upgrade installs into a new folder of /opt/zmqim-programs, and makes
/opt/zmqim a link to that folder. So a failed installation leaves the running program whole.
"""

from __future__ import annotations

import hashlib
import pwd
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Final

from one_server.server import CADDY_REFUSES, START_SECONDS_MAX, Done, Server, digest_of
from one_server.system import (
    SOURCE,
    Failure,
    Variables,
    Words,
    install_packages,
    move_content,
    new_name,
    rewrite,
    run,
    text_of,
    works,
)

_USER: Final = "zmqim"
_PACKAGES: Final = ("caddy", "g++", "libheif1", "libleveldb-dev", "python3-dev", "python3-venv")
_CADDY_DROP_IN: Final = "caddy.service.d/zmqim.conf"
_NIGHTLY_TIMER: Final = "zmqim-nightly.timer"
_NIGHTLY: Final = (_NIGHTLY_TIMER, "zmqim-nightly.service")
"""The units that make the backups of a topology without [backup]."""
_UNITS: Final = ("zmqim.service", "zmqim-check.service", "zmqim-check.timer", _CADDY_DROP_IN)


class SystemdServer(Server):
    """The steps with systemd."""

    kind = "systemd"

    def __init__(self, root: Path) -> None:
        site, data_marker = root / "etc/zmqim", root / "var/lib/zmqim-witness/had-data"
        super().__init__(root, site, site / "topology.toml", site / "systemd", data_marker)
        self.data = root / "var/lib/zmqim"
        self.units = root / "etc/systemd/system"
        self.main_caddyfile = root / "etc/caddy/Caddyfile"
        self._link = root / "opt/zmqim"
        self._programs = root / "opt/zmqim-programs"
        self._import = f"import {self.caddy}/Caddyfile"

    def caddy_marks(self) -> list[str]:
        settings = self.caddy_digest() + digest_of([self.main_caddyfile])
        return [digest_of(sorted(self.units.glob("caddy.service.d/*.conf"))), settings]

    def owner(self) -> tuple[int, int]:
        user = pwd.getpwnam(_USER)
        return user.pw_uid, user.pw_gid

    def own_paths(self) -> list[Path]:
        return [self.main_caddyfile, self.units / "zmqim.service.d", self.units / "caddy.service.d"]

    def written_files(self) -> list[Path]:
        units = [folder / name for folder in (self.out, self.units) for name in _UNITS + _NIGHTLY]
        return [self.record, self.out / "topology.toml", self.caddy / "Caddyfile", *units]

    def install_tools(self) -> None:
        file = self.main_caddyfile
        if file.exists() and not (self._has_import() or self.is_debians_caddyfile(file)):
            raise Failure(
                f"{file} has your own sites. Move them into"
                f" {self.caddy}/other-sites.caddy, and delete the file."
            )
        install_packages(*_PACKAGES, "restic", "rsync")
        if not works("id", _USER):
            home = ("--home-dir", self.data, "--shell", "/usr/sbin/nologin")
            run("useradd", "--system", *home, _USER)

    def install_program(self, *, is_beside: bool) -> None:
        folder = self._new_folder() if is_beside else self._link.resolve()
        run("python3", "-m", "venv", folder)
        install: Words = [folder / "bin/pip", "install"]
        # pip splits these variables at spaces, and takes an address in place of a path.
        address = (SOURCE / "deploy/constraints.txt").as_uri()
        pins = {"PIP_CONSTRAINT": address, "PIP_BUILD_CONSTRAINT": address}
        # lru-dict has no wheel for Python 3.15, and its build demands another setuptools than our
        # pin. This option, unlike the variables, does not apply to a build.
        run(*install, "--constraint", address, "lru-dict")
        run(*install, f"{SOURCE}[notifications]", variables=pins)
        run("sync", "--file-system", folder)  # No link may point to a half-written program.
        self.program = str(folder)
        self.give_folder(self.data)

    def installed_program(self) -> str:
        return str(self._link.resolve()) if self._link.exists() else ""

    def keep_program(self) -> str:
        if self._link.is_dir() and not self._link.is_symlink():
            # Its scripts name /opt/zmqim, so the folder works whenever the link points to it.
            folder = self._new_folder()
            self._link.rename(folder)
            self._link.symlink_to(folder)
        return self.installed_program()

    def switch_program(self) -> None:
        if self._link.resolve() != Path(self.program):
            self.keep_program()
            _point(self._link, Path(self.program))
        _point(self.root / "usr/local/bin/zmqim", self._link / "bin/zmqim")

    def remove_programs(self, kept: Sequence[str]) -> None:
        for folder in self._programs.glob("*"):
            if str(folder.resolve()) not in (*kept, str(self._link.resolve())):
                shutil.rmtree(folder)

    def tool(
        self,
        *words: str | Path,
        as_owner: bool = False,
        folders: Sequence[Path] = (),
        variables: Variables | None = None,
        **options: Any,
    ) -> Done:
        program = Path(self.program, "bin/zmqim") if words[0] == "zmqim" else words[0]
        user = ("runuser", "-u", _USER, "--") if as_owner else ()
        return run(*user, program, *words[1:], variables=variables, **options)

    def zmqim(self, *words: str | Path, **options: Any) -> Done:
        command = (self._link / "bin/zmqim", *words, "--data", self.data)
        return self.tool(*command, as_owner=True, variables=self.variables(), **options)

    def seen_by_chat(self, topology: Path) -> str:
        return str(topology)

    def in_data(self, script: str, text: str = "") -> str:
        self.give_folder(self.data)
        shell = ("sh", "-ec", script)
        return self.tool(*shell, as_owner=True, folder=self.data, captures=True, text=text).stdout

    def back_up(self, folder: Path) -> None:
        self.zmqim("backup", "create", folder, "--with-secrets")

    def render(self, options: Sequence[str] = ()) -> None:
        self.run_render(*options)
        for name in _UNITS + _NIGHTLY:
            if (self.out / name).exists():
                rewrite(self.units / name, text_of(self.out / name))
        # A file with the import may also have the operator's own sites.
        if not self._has_import():
            rewrite(self.main_caddyfile, f"{self._import}\n")
        for folder in self.own_paths()[1:]:
            folder.mkdir(exist_ok=True)
        adapt = ("caddy", "adapt", "--config", self.main_caddyfile)
        if run(*adapt, captures=True, checks=False).returncode:
            raise Failure(CADDY_REFUSES)

    def stop(self) -> None:
        run("systemctl", "daemon-reload")
        run("systemctl", "disable", "--now", "zmqim")

    def start(self) -> None:
        timers = ["zmqim-check.timer"]
        if (self.out / _NIGHTLY_TIMER).exists():
            timers.append(_NIGHTLY_TIMER)
        else:
            self._remove_nightly()
        run("systemctl", "daemon-reload")
        run("systemctl", "enable", "zmqim", "caddy", *timers)
        with self.starting():
            run("systemctl", "restart", "zmqim", *timers, seconds_max=START_SECONDS_MAX)
        # A reload closes each socket, also those of the operator's other sites.
        has_new_unit, has_new_settings = self.caddy_changes()
        verb = "restart" if has_new_unit else "reload-or-restart" if has_new_settings else "start"
        if run("systemctl", verb, "caddy", checks=False).returncode:
            raise Failure("Caddy does not start. `journalctl --unit caddy` says why.")
        self.mark_caddy()

    def show_log(self) -> None:
        run("journalctl", "--no-pager", "--lines", "10", "--unit", "zmqim", checks=False)

    def move_data(self, aside: Path) -> None:
        self.give_folder(self.data)
        move_content(self.data, aside)

    def restore(self, backups: Path, options: Words, old_data: Sequence[Path]) -> str:
        return self.zmqim(
            "backup", "restore", backups, self.topology, *options, captures=True
        ).stdout

    def is_debians_caddyfile(self, file: Path) -> bool:
        """Return True for the Caddyfile of Debian's package, if nobody has changed it."""
        digest = hashlib.md5(file.read_bytes(), usedforsecurity=False).hexdigest()
        query = ("dpkg-query", "-W", "-f", "${Conffiles}", "caddy")
        return digest in run(*query, is_quiet=True, checks=False).stdout

    def _has_import(self) -> bool:
        return self._import in text_of(self.main_caddyfile).splitlines()

    def _new_folder(self) -> Path:
        self._programs.mkdir(parents=True, exist_ok=True)
        return self._programs.resolve() / new_name()

    def _remove_nightly(self) -> None:
        if (self.units / _NIGHTLY_TIMER).exists():
            run("systemctl", "disable", "--now", _NIGHTLY_TIMER)
            for folder in self.units.glob("zmqim-nightly.*.d"):
                print(f"Note: {folder} has no effect now, because [backup] replaces the timer.")
        for name in _NIGHTLY:
            (self.units / name).unlink(missing_ok=True)


def _point(link: Path, target: Path) -> None:
    """Create or change a link in one step."""
    new = link.with_name(f".{link.name}.new")
    new.unlink(missing_ok=True)
    new.symlink_to(target)
    new.replace(link)
