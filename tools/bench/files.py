"""Measures uploads beside a chat, and downloads beside nginx. It needs curl, nginx and wrk.

Usage:
  files.py [--uploads N] [--megabytes N] [--seconds N] [--rounds N]

Options:
  --uploads N     Users who upload at once [default: 20].
  --megabytes N   Size of each upload [default: 100].
  --seconds N     Time of each run of downloads [default: 2].
  --rounds N      Runs for each server and size [default: 3].

Run it as `python -m tools.bench.files`. The files go into TMPDIR. One gateway serves them from its
folder. nginx has one worker and `sendfile on`. The readers have 8 connections without TLS.
"""

from __future__ import annotations

import asyncio
import os
import re
import shutil
import subprocess
import sys
from contextlib import ExitStack
from functools import partial
from itertools import repeat, takewhile
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from time import monotonic

import httpx

from tools.bench.parts.bystander import time_steps, times_table
from tools.bench.parts.command_line import Arguments, run_tool, whole
from tools.bench.parts.servers import memory_mb, on_free_ports, running_zmqim, started, wait_until
from tools.ports import free_port
from zmqim.client import Client
from zmqim.limits import KB, MB

UPLOAD = "/file/upload?channel_id=reader&channel_type=1&client_msg_no=1"
SENDS_PER_SECOND = 50
NGINX = """
daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}
http {{
    access_log off; sendfile on; tcp_nopush on;
    client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t;
    uwsgi_temp_path t; scgi_temp_path t;
    server {{ listen 127.0.0.1:{port}; root {root}; }}
}}
"""


def log_in(api: httpx.Client, uid: str) -> str:
    """Register a user, and return an access token."""
    login = {"uid": uid, "token": "token", "device_flag": 0}
    api.post("/user/token", json=login).raise_for_status()
    return str(api.post("/me/login", json=login).json()["access_token"])


async def upload(api: httpx.Client, token: str, file: Path) -> None:
    """Upload a file as a user."""
    words = ["-sSf", "--noproxy", "*", "-XPOST", "-T", str(file), "--oauth2-bearer", token]
    url = f"{api.base_url}/me{UPLOAD}"
    curl = await asyncio.create_subprocess_exec("curl", *words, url, stdout=subprocess.DEVNULL)
    if await curl.wait():
        sys.exit("An upload failed.")


async def send_times(name: str, client: Client, until: asyncio.Future[list[None]]) -> list[str]:
    """Send messages until the uploads end, and return the times of their SENDACKs."""
    sends = repeat(partial(client.send, "reader", "hello"))
    return await time_steps(name, takewhile(lambda _: not until.done(), sends), SENDS_PER_SECOND)


async def measure_uploads(api: httpx.Client, tcp: str, pid: int, file: Path, count: int) -> None:
    """Print the gateway's further memory and the times of sends, while `count` users upload."""
    tokens = [log_in(api, f"user-{number}") for number in range(count)]
    log_in(api, "other")
    async with Client(tcp, "other", "token") as other, Client(tcp, "user-0", "token") as uploader:
        before, began = memory_mb(pid, "VmRSS"), monotonic()
        uploads = asyncio.gather(*(upload(api, token, file) for token in tokens))
        times = await asyncio.gather(
            send_times("another user", other, uploads), send_times("an uploader", uploader, uploads)
        )
        await uploads
    size = file.stat().st_size // MB
    print(f"{count} uploads of {size} MB: {count * size / (monotonic() - began):.0f} MB/s")
    print(f"  the gateway's peak memory: +{memory_mb(pid, 'VmHWM') - before:.0f} MB")
    print(times_table("sends", times))


def download_rate(url: str, seconds: int) -> float:
    """Return the megabytes per second that wrk reads."""
    words = ["wrk", "-t1", "-c8", f"-d{seconds}", "--timeout", "60", url]
    report = subprocess.run(words, capture_output=True, text=True, check=True).stdout
    found = re.search(r"Transfer/sec:\s+([\d.]+)([KMG])B", report)
    if found is None or "Non-2xx" in report or "Socket errors" in report:
        sys.exit(f"A download failed:\n{report}")
    return float(found[1]) * {"K": 1 / KB, "M": 1, "G": KB}[found[2]]


def compare_downloads(api: httpx.Client, nginx: str, file: Path, seconds: int, rounds: int) -> None:
    """Print the median rates of both servers, which take turns."""
    stored = api.post(UPLOAD, content=file.read_bytes()).raise_for_status().json()
    urls = (f"{api.base_url}{stored['url']}", f"{nginx}/{file.name}")
    runs = [[download_rate(url, seconds) for url in urls] for _ in range(rounds)]
    ours, theirs = map(median, zip(*runs, strict=True))
    rates = f"zmqim {ours:.0f} MB/s, nginx {theirs:.0f} MB/s, ratio {ours / theirs:.2f}"
    print(f"downloads of {stored['size'] // KB} KB: {rates}")


def start_nginx(stack: ExitStack, folder: Path, root: Path) -> str:
    """Start nginx for the files in `root`, and return its address."""
    port = free_port(1)
    (folder / "nginx.conf").write_text(NGINX.format(port=port, root=root))
    words = ["nginx", "-p", str(folder), "-c", "nginx.conf", "-e", "stderr"]
    process = stack.enter_context(started(words, folder, "nginx"))
    wait_until((folder / "nginx.pid").exists, folder, {"nginx": process})
    return f"http://127.0.0.1:{port}"


def main(arguments: Arguments) -> None:
    """Run both measurements."""
    size, uploads = whole(arguments, "--megabytes") * MB, whole(arguments, "--uploads")
    seconds, rounds = whole(arguments, "--seconds"), whole(arguments, "--rounds")
    if not all(map(shutil.which, ("curl", "nginx", "wrk"))):
        sys.exit("A program is missing. On Debian: apt-get install curl nginx-light wrk")
    with TemporaryDirectory() as name, ExitStack() as stack:
        folder, root = Path(name), Path(name, "served")
        root.mkdir()
        files = [root / str(one) for one in (size, 3 * MB, 100 * KB)]
        for file in files:
            file.write_bytes(os.urandom(int(file.name)))
        os.sync()  # Otherwise Linux writes these files during the measurement.
        text = f"{on_free_ports('quickstart')}\n[files]\nfile_bytes_max = {size + 3 * MB}\n"
        cluster = stack.enter_context(running_zmqim(text))
        gateway, key = cluster.gateways[0], {"token": cluster.api_key()}
        api = httpx.Client(base_url=gateway["http"], headers=key, trust_env=False, timeout=60)
        stack.enter_context(api)
        pid = cluster.pids()[gateway["name"]]
        asyncio.run(measure_uploads(api, gateway["tcp"], pid, files[0], uploads))
        nginx = start_nginx(stack, folder, root)
        for file in files:
            compare_downloads(api, nginx, file, seconds, rounds)


if __name__ == "__main__":
    run_tool(__doc__, main)
