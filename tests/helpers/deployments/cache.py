"""Builds the images and the disk of `make test-deploy`, and keeps them between runs.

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
DEBIAN_PROGRAMS = CACHE / "debian"
"""The files of Debian 13's packages of Compose, of Docker's client, and of restic."""
STORE = CACHE / "images"
GUEST = CACHE / "guest"
GUEST_DISK, GUEST_KERNEL = GUEST / "disk.img", GUEST / "vmlinuz"
CLONE = CACHE / "clone"
"""The source of today's image. The tests build it again offline, so it must not change."""
RELEASE = "0.8"
RELEASED_CLONE = CACHE / f"clone-{RELEASE}"
TODAY, RELEASED = "localhost/zmqim:today", f"localhost/zmqim:{RELEASE}"
CADDY = "docker.io/library/caddy:2"
PLAIN = "--build-arg=ZMQIM_COMPILE=0"
LAYERS_MAX = 100
"""A build adds about 12 layers. When reached: the next build installs the libraries again."""
HERE = Path(__file__).parent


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


def build_released(images):
    if not (images.has(RELEASED) and RELEASED_CLONE.exists()):
        RELEASED_CLONE.mkdir(exist_ok=True)
        source = subprocess.check_output(["git", "-C", ROOT, "archive", RELEASES[RELEASE]])
        subprocess.run(["tar", "-x", "-C", RELEASED_CLONE], input=source, check=True)
        images.add(RELEASED, RELEASED_CLONE, PLAIN)


def build_from_debian(images):
    """Build the targets of the Dockerfile in this folder."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        shutil.copytree(HERE / "guest", folder / "guest")
        (folder / "deploy").mkdir()
        for path in ("setup.cfg", "deploy/constraints.txt"):
            shutil.copy(ROOT / path, folder / path)
        pins = ["git", "-C", ROOT, "show", f"{RELEASES[RELEASE]}:deploy/constraints.txt"]
        (folder / "released-constraints.txt").write_bytes(subprocess.check_output(pins))
        shutil.copy(HERE / "Dockerfile", folder)
        images.add(CADDY, folder, "--target=caddy")
        for target, place, export in (
            ("programs", DEBIAN_PROGRAMS, _copy_programs),
            ("guest", GUEST, _make_disk),
        ):
            image = images.add(f"localhost/{target}", folder, f"--target={target}")
            if not (stamp := place / image).exists():
                shutil.rmtree(place, ignore_errors=True)
                export(images.mount(image))
                stamp.touch()


def _copy_programs(root):
    shutil.copytree(root / "programs", DEBIAN_PROGRAMS, symlinks=True)


def _make_disk(root):
    GUEST.mkdir()
    shutil.copy(root / "vmlinuz", GUEST_KERNEL)
    # debootstrap has copied the real machine's file.
    (root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
    subprocess.run(["mkfs.ext4", "-q", "-d", root, GUEST_DISK, "6G"], check=True)


def main():
    print(f"Building images in {STORE}; the first time takes some minutes ...", flush=True)
    images = Images(STORE)
    images.close()  # An interrupted build leaves a container, which holds its layers.
    images.prune_above(LAYERS_MAX)
    with ThreadPoolExecutor() as pool:
        others = pool.submit(build_from_debian, images)
        # Side by side, both would make their common layers. A test's offline build could then pick
        # those of the release, and miss today's libraries.
        build_today(images)
        build_released(images)
        others.result()
    images.close()


if __name__ == "__main__":
    main()
