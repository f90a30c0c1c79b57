"""The Dockerfile gives a small image, in which a cluster runs without any right.

With ZMQIM_COMPILE=0 in the environment, the build skips the compiler.
"""

from __future__ import annotations

import os
import shlex
import signal
import subprocess
from pathlib import Path

import pytest
from helpers.machine.images import Image, Images
from helpers.real.running_cluster import wait_for

pytestmark = [pytest.mark.soak, pytest.mark.needs_root, pytest.mark.timeout(1_800)]

COMPILES = os.environ.get("ZMQIM_COMPILE", "1")
IMAGE_BYTES_MAX = 305_000_000
START = """
mount --bind "$1" "$1"
mount --bind "$2" "$1/srv/zmqim-data"
mount -t proc proc "$1/proc"
mount --bind /dev "$1/dev"
mount -o remount,bind,ro "$1"
ip link set lo up
user="--reuid $3 --regid $3 --clear-groups --inh-caps=-all --bounding-set=-all --no-new-privs"
exec /usr/sbin/chroot "$1" setpriv $user sh -c 'cd /srv && exec "$@"' sh "$4" $5
"""
START_AS_WUKONGIM = """
mount --bind "$2" "$1/root/wukongim"
mount -t proc proc "$1/proc"
mount --bind /dev "$1/dev"
ip link set lo up
echo "127.0.0.1 localhost" > "$1/etc/hosts"
exec /usr/sbin/chroot "$1" sh -c "$3"
"""
HEALTH_CHECKS = (
    "wget -q -Y off -O /dev/null http://localhost:5001/health",
    "wget -q --spider --header='token: short' http://localhost:5001/health",
    "zmqim probe --ready",
)


def in_container(image: Image, data: Path, command: str) -> list[str]:
    """Return the command for a container with a read-only root, its own network and no rights."""
    user = image.settings["User"].partition(":")[0]
    (program,) = image.settings["Entrypoint"]
    words = [str(image.path), str(data), user, program, command]
    return ["unshare", "--mount", "--net", "sh", "-ec", START, "sh", *words]


@pytest.fixture(scope="module")
def build(tmp_path_factory):
    images = Images(tmp_path_factory.mktemp("images"))
    yield lambda target: images.build(target, f"--build-arg=ZMQIM_COMPILE={COMPILES}")
    images.close()


def test_the_target_for_backups_has_restic_and_the_script(build):
    image = build("backup")
    script = "restic version && command -v zmqim-backup && zmqim --version"
    command = ["/usr/sbin/chroot", image.path, "sh", "-c", script]
    printed = subprocess.check_output(command, env=image.environment, text=True)
    assert ("compiled" in printed.splitlines()[-1]) == (COMPILES == "1")


def test_the_image_is_small_and_runs_a_cluster_as_an_ordinary_user(build, tmp_path):
    image = build("server")
    assert image.size < IMAGE_BYTES_MAX
    data = tmp_path / "data"
    data.mkdir(mode=0o700)
    user = int(image.settings["User"].partition(":")[0])
    os.chown(data, user, user)
    (words,) = image.settings["Cmd"]
    output = tmp_path / "output"
    with output.open("w") as file:
        cluster = subprocess.Popen(
            in_container(image, data, words), env=image.environment, stdout=file, stderr=file
        )
    try:
        wait_for(lambda: "Serving" in output.read_text(), 60, output.read_text)
        for command in ("probe --ready", "send --as ada --to bob hello", "restart --all"):
            enter = ["nsenter", "--mount", "--net", "--root", "--wdns=/srv", "-t", str(cluster.pid)]
            user_now = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]
            done = subprocess.run(
                [*enter, *user_now, "zmqim", *shlex.split(command)],
                env=image.environment,
                capture_output=True,
                text=True,
                check=False,
            )
            assert done.returncode == 0, (
                f"{command}: {done.stdout}{done.stderr}{output.read_text()}"
            )
        cluster.send_signal(signal.SIGTERM)
        assert cluster.wait(60) == 0
    finally:
        cluster.kill()
        cluster.wait()


def test_the_second_target_fits_a_compose_file_of_wukongim(build, tmp_path):
    target = build("wukongim")
    assert not target.settings["User"]
    (tmp_path / "wk.yaml").write_text("managerToken: short\n")
    words = target.settings["Entrypoint"] + target.settings["Cmd"]
    start = f"cd {target.settings['WorkingDir']} && exec {shlex.join(words)}"
    shell = ["sh", "-ec", START_AS_WUKONGIM, "sh", target.path, tmp_path, start]
    output = tmp_path / "output"
    with output.open("w") as file:
        cluster = subprocess.Popen(
            ["unshare", "--mount", "--net", *shell],
            env=target.environment,
            stdout=file,
            stderr=file,
        )
    try:
        wait_for(lambda: "Serving" in output.read_text(), 60, output.read_text)
        assert "took     managerToken" in output.read_text()
        enter = ["nsenter", "--mount", "--net", "--root", "--wd", "-t", str(cluster.pid)]
        for check in HEALTH_CHECKS:
            subprocess.run([*enter, "sh", "-c", check], env=target.environment, check=True)
        cluster.send_signal(signal.SIGTERM)
        assert cluster.wait(60) == 0
        assert (tmp_path / "zmqim-data/storage-1").is_dir()
    finally:
        cluster.kill()
        cluster.wait()
