"""Carries out the steps of a Dockerfile in folders, for machines without a container service.

Each stage is a folder with a minimal Debian, which debootstrap makes once. `RUN` uses chroot. Only
the instructions that the project's Dockerfile has are known here.
"""

from __future__ import annotations

import copy
import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

RELEASES = {"debian:12-slim": "bookworm"}
LEFT_OUT = tuple(
    Path(name) for name in ("usr/share/doc", "usr/share/info", "usr/share/locale", "usr/share/man")
)
"""Folders that the slim images of Debian do not have."""
RECORDED = ("CMD", "ENTRYPOINT", "EXPOSE", "HEALTHCHECK", "USER", "VOLUME", "WORKDIR")
CLEAN_APT = (
    'DPkg::Post-Invoke { "rm -f /var/cache/apt/archives/*.deb"; };\n'
    'Dir::Cache::pkgcache "";\nDir::Cache::srcpkgcache "";\n'
)
"""In the images of Debian, apt keeps no files."""
CERTIFICATES = Path("/etc/ssl/certs/ca-certificates.crt")


class ImageRoot:
    """The root folder of the last stage, and the instructions for its containers."""

    def __init__(self, dockerfile: Path, folder: Path) -> None:
        self.settings: dict[str, str] = {}
        self.path = folder
        self._context = dockerfile.parent
        self._folder = folder
        self.stages: dict[str, ImageRoot] = {}
        """The earlier stages by name, as `--target` builds them."""
        self._environment: dict[str, str] = {}
        for word, rest in _instructions(dockerfile.read_text()):
            self._carry_out(word, rest)

    @property
    def size(self) -> int:
        """The size of all files, as in an image."""
        sizes: dict[int, int] = {}
        for parent, folders, files in os.walk(self.path):
            here = Path(parent).relative_to(self.path)
            folders[:] = [name for name in folders if here / name not in LEFT_OUT]
            for name in files:
                found = (self.path / here / name).lstat()
                sizes[found.st_ino] = found.st_size
        return sum(sizes.values())

    @property
    def environment(self) -> dict[str, str]:
        """The environment of a container."""
        return dict(self._environment)

    def _carry_out(self, word: str, rest: str) -> None:
        match word:
            case "FROM":
                image, _, name = rest.partition(" AS ")
                self._begin(image, name)
            case "COPY":
                self._copy(rest.split())
            case "RUN":
                self._run(rest)
            case "ENV":
                self._environment |= dict(one.split("=", 1) for one in shlex.split(rest))
            case _:
                assert word in RECORDED, word
                self.settings[word] = rest

    def _begin(self, image: str, name: str) -> None:
        if self.path != self._folder:
            self.stages[self.path.name] = copy.copy(self)
        if earlier := self.stages.get(image):
            base = earlier.path
            self.settings, self._environment = dict(earlier.settings), earlier.environment
        else:
            base = self._folder / RELEASES[image]
            self.settings, self._environment = {}, {}
            if not base.exists():
                _make_debian(RELEASES[image], base)
        self.path = self._folder / (name or "image")
        subprocess.run(["cp", "-a", str(base), str(self.path)], check=True)

    def _copy(self, words: list[str]) -> None:
        source = self._context
        if words[0].startswith("--from="):
            source = self.stages[words.pop(0).removeprefix("--from=")].path
        *names, target = words
        place = self.path / target.lstrip("/")
        for name in names:
            found = source / name.lstrip("/")
            if found.is_dir():
                ignored = shutil.ignore_patterns("__pycache__") if source is self._context else None
                shutil.copytree(found, place, symlinks=True, ignore=ignored)
            else:
                place.mkdir(parents=True, exist_ok=True)
                shutil.copy2(found, place)

    def _run(self, command: str) -> None:
        # A build has the network of its machine.
        shutil.copy("/etc/resolv.conf", self.path / "etc/resolv.conf")
        environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", **self._environment}
        certificates = self.path / "certificates-of-this-machine.crt"
        if CERTIFICATES.exists():
            shutil.copy(CERTIFICATES, certificates)
            environment["PIP_CERT"] = f"/{certificates.name}"
        script = 'mount -t proc proc "$1/proc" && exec chroot "$1" sh -ec "$2"'
        done = subprocess.run(
            ["unshare", "--mount", "sh", "-c", script, "sh", str(self.path), command],
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        certificates.unlink(missing_ok=True)
        assert done.returncode == 0, f"{command}\n{done.stdout}"


def _instructions(text: str) -> Iterator[tuple[str, str]]:
    """Yield the word and the rest of each instruction."""
    lines = [line for line in text.splitlines() if not line.startswith("#")]
    for line in re.sub(r"\\\n\s*", "", "\n".join(lines)).splitlines():
        if line:
            word, _, rest = line.partition(" ")
            yield word, rest


def _make_debian(release: str, folder: Path) -> None:
    done = subprocess.run(
        ["debootstrap", "--variant=minbase", release, str(folder)],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout[-2000:]
    for left in ("var/cache/apt", "var/log"):
        shutil.rmtree(folder / left)
        (folder / left).mkdir()
    (folder / "etc/apt/apt.conf.d/clean").write_text(CLEAN_APT)
