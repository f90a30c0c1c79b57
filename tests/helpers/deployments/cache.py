"""Builds the images of `make test-deploy`, and keeps them between runs.

Only this step uses the machine's network, for Debian's and PyPI's packages. It pulls no image.
"""

import os
import shutil
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from helpers.machine.images import Images
from helpers.real.two_builds import RELEASES
from helpers.repository import ROOT

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "zmqim-test-deploy"
PROGRAMS = CACHE / "programs"
"""tools/setup.sh installs the programs from conda-forge here."""
STORE = CACHE / "images"
CLONE = CACHE / "clone"
"""The source of today's image. The tests build it again offline, so it must not change."""
TODAY, RELEASED = "localhost/zmqim:today", "localhost/zmqim:0.6"
CADDY = "docker.io/library/caddy:2"
PLAIN = "--build-arg=ZMQIM_COMPILE=0"
LAYERS_MAX = 100
"""A build adds about 12 layers. When reached: the next build installs the libraries again."""
CADDY_DOCKERFILE = """
FROM debian:13-slim
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates caddy
ENV XDG_CONFIG_HOME=/config XDG_DATA_HOME=/data
RUN mkdir -p /config/caddy /data/caddy
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]
"""
"""Debian's Caddy stands for the official image, with the same folders and command."""


def copy_source():
    """Copy the files of the working tree to CLONE. A link becomes a text file, as on Windows."""
    shutil.rmtree(CLONE, ignore_errors=True)
    listing = ["git", "-C", ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    for name in subprocess.check_output(listing, text=True).split("\0"):
        source, copy = ROOT / name, CLONE / name
        copy.parent.mkdir(parents=True, exist_ok=True)
        if source.is_symlink():
            copy.write_text(os.readlink(source))
        elif source.is_file():
            shutil.copy2(source, copy)


def build_today(images):
    copy_source()
    images.add(TODAY, CLONE, PLAIN)


def build_others(images):
    if not images.has(CADDY):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "Dockerfile").write_text(CADDY_DOCKERFILE)
            images.add(CADDY, folder)
    if not images.has(RELEASED):
        with tempfile.TemporaryDirectory() as folder:
            source = subprocess.check_output(["git", "-C", ROOT, "archive", RELEASES["0.6"]])
            subprocess.run(["tar", "-x", "-C", folder], input=source, check=True)
            images.add(RELEASED, folder, PLAIN)


def main():
    print(f"Building images in {STORE}; the first time takes some minutes ...", flush=True)
    images = Images(STORE)
    images.close()  # An interrupted build leaves a container, which holds its layers.
    images.prune_above(LAYERS_MAX)
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda build: build(images), (build_today, build_others)))


if __name__ == "__main__":
    main()
