"""Builds the targets of the Dockerfile with buildah, without a container engine or a registry."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple

from helpers.repository import ROOT

BASE, RELEASE = "docker.io/library/debian:13-slim", "trixie"
NOT_IN_SLIM = ("usr/share/doc", "usr/share/info", "usr/share/locale", "usr/share/man")
CLEAN_APT = (
    'DPkg::Post-Invoke { "rm -f /var/cache/apt/archives/*.deb"; };\n'
    'Dir::Cache::pkgcache "";\nDir::Cache::srcpkgcache "";\n'
)
"""In the images of Debian, apt keeps no files."""
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"


class Image(NamedTuple):
    """The root folder of a new container, and the image's settings for it."""

    path: Path
    settings: dict

    @property
    def environment(self):
        return dict(one.split("=", 1) for one in self.settings["Env"])

    @property
    def size(self):
        return int(_run("du", "--summarize", "--bytes", self.path).split()[0])


class Images:
    """A store of images in one folder. A Debian from debootstrap stands for the base image."""

    def __init__(self, folder):
        self._store = ["--root", folder / "root", "--runroot", folder / "run"]
        if not self.has(BASE):
            container = self._buildah("from", "scratch")
            _make_debian(Path(self._buildah("mount", container)))
            self._buildah("commit", "--rm", container, BASE)

    def has(self, name):
        """Return True if the store has an image with this full name."""
        return name in self._buildah("images", "--format={{.Name}}:{{.Tag}}").split()

    def add(self, name, source, *options):
        """Build the Dockerfile in the folder `source`, give the image a name, and return its id."""
        how = ["--pull-never", "--isolation=chroot", "--format=docker", "--layers", *options]
        return self._buildah("build", *how, "--tag", name, source).split()[-1]

    def mount(self, image):
        """Return the root folder of a new container. `close` removes it."""
        return Path(self._buildah("mount", self._buildah("from", "--pull-never", image)))

    def prune_above(self, layers_max):
        """If the store has more layers, remove those that no image with a name needs."""
        if len(self._buildah("images", "--all", "--quiet").split()) > layers_max:
            self._buildah("rmi", "--prune")

    def build(self, target, *options):
        """Build a target, and return a container of it."""
        self.add(f"zmqim:{target}", ROOT, "--target", target, *options)
        container = self._buildah("from", "--pull-never", f"zmqim:{target}")
        settings = json.loads(self._buildah("inspect", container))["Docker"]["config"]
        return Image(Path(self._buildah("mount", container)), settings)

    def close(self):
        """Unmount and remove all containers."""
        self._buildah("rm", "--all")

    def _buildah(self, *words):
        return _run("buildah", *self._store, "--storage-driver=overlay", *words)


def _make_debian(folder):
    _run("debootstrap", "--variant=minbase", RELEASE, folder)
    for name in (*NOT_IN_SLIM, "var/cache/apt", "var/lib/apt/lists", "var/log"):
        shutil.rmtree(folder / name)
        (folder / name).mkdir()
    (folder / "etc/apt/apt.conf.d/clean").write_text(CLEAN_APT)
    excluded = "".join(f"path-exclude /{name}/*\n" for name in NOT_IN_SLIM)
    (folder / "etc/dpkg/dpkg.cfg.d/slim").write_text(excluded)
    # pip must trust what the machine trusts, for example behind a company's proxy.
    shutil.copy(CERTIFICATES, folder / "etc/pip.crt")
    (folder / "etc/pip.conf").write_text("[global]\ncert = /etc/pip.crt\n")


def _run(*words):
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    return done.stdout.strip()
