"""Measure `zmqim import` on a made-up history in JSON Lines.

Usage:
  history_import.py MESSAGES [--per-channel N] [--plain] [--storages N] [--profile FILE]

Options:
  --per-channel N  Messages in each group [default: 100].
  --plain          No replies, mentions, reactions and read marks.
  --storages N     Storages, each with all data [default: 1].
  --profile FILE   Write a profile of the processor time, for `python -m pstats`.

The lines are shuffled. For every 100 messages there is a user. Each group has five members and a
read mark. A message has about 120 bytes of text. Of 100 messages, 10 are replies, 10 get a reaction
and 5 have a mention. The input is in TMPDIR, and its writing is not measured.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from datetime import UTC, datetime
from multiprocessing import get_context
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from time import monotonic

from docopt import docopt

USER_MESSAGES = 100
MEMBERS = 5
FIRST_SECONDS = 1_600_000_000
TOPOLOGY = """\
cluster = "bench"
replicas = {storages}
[chat]
threads = true
[[gateway]]
name = "gateway-1"
listeners = ["http://127.0.0.1:5001"]
[[router]]
name = "router-1"
"""
PROFILED = """\
import cProfile, runpy, sys, time
profile, file = cProfile.Profile(time.process_time), sys.argv.pop(1)
try:
    profile.runcall(runpy.run_module, "zmqim", run_name="__main__")
finally:
    profile.dump_stats(file)
"""


def records_of(messages: int, per_channel: int, is_plain: bool) -> Iterator[dict[str, object]]:
    """Yield the records, group by group."""
    random, users = Random(1), max(messages // USER_MESSAGES, MEMBERS)
    for number in range(users):
        yield {"kind": "user", "uid": f"user-{number}", "name": f"User {number}"}
    for first in range(0, messages, per_channel):
        channel = {"channel": f"group-{first // per_channel}"}
        uids = [f"user-{one}" for one in random.sample(range(users), MEMBERS)]
        yield {"kind": "group", **channel, "name": f"Group {first}"}
        for uid in uids:
            role = "owner" if uid == uids[0] else "member"
            yield {"kind": "member", **channel, "uid": uid, "role": role}
        for number in range(first, min(first + per_channel, messages)):
            time = datetime.fromtimestamp(FIRST_SECONDS + number * 7.001, UTC)
            message: dict[str, object] = {
                "kind": "message",
                **channel,
                "id": str(number),
                "uid": random.choice(uids),
                "time": time.isoformat(timespec="milliseconds"),
                "text": random.randbytes(40).hex(" "),
            }
            kind = -1 if is_plain else number % 20
            if kind in (8, 9) and number - 5 >= first:
                message["thread"] = str(number - kind + 4)
            elif kind in (3, 13):
                reaction = {"id": str(number), "uid": uids[1], "emoji": "👍"}
                yield {"kind": "reaction", **channel, **reaction}
            elif kind == 15:
                message["mentions"] = [uids[2]]
            yield message
        if not is_plain:
            yield {"kind": "read", **channel, "uid": uids[1], "id": str(first)}


def write_input(path: Path, messages: int, per_channel: int, is_plain: bool) -> None:
    """Write the shuffled lines."""
    lines = [json.dumps(one) + "\n" for one in records_of(messages, per_channel, is_plain)]
    Random(2).shuffle(lines)
    with path.open("w") as file:
        file.write('{"kind": "format", "version": 1}\n')
        file.writelines(lines)


def main() -> None:
    """Write the input, import it, and print the figures."""
    arguments = docopt(__doc__)
    messages, storages = int(arguments["MESSAGES"]), int(arguments["--storages"])
    with TemporaryDirectory(prefix="zmqim-") as temporary:
        lines, topology, data = (Path(temporary, one) for one in ("in.jsonl", "t.toml", "new"))
        tables = [f'[[storage]]\nname = "storage-{one + 1}"\n' for one in range(storages)]
        topology.write_text(TOPOLOGY.format(storages=storages) + "".join(tables))
        # The peak memory of a child begins at that of its parent, so this process stays small.
        with get_context("fork").Pool(1) as pool:
            sizes = (messages, int(arguments["--per-channel"]), arguments["--plain"])
            pool.apply(write_input, (lines, *sizes))
        start = (
            ["-c", PROFILED, arguments["--profile"]] if arguments["--profile"] else ["-m", "zmqim"]
        )
        command = [sys.executable, "-P", *start, "import", lines, "--json"]
        command += ["--topology", topology, "--data", data]
        began = monotonic()
        with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
            assert process.stdout is not None
            output = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
        seconds = monotonic() - began
        if status or json.loads(output)["counts"]["messages"] != messages:
            sys.exit(f"The import failed: {output.decode()}")
        read, written = lines.stat().st_size, sum(one.stat().st_size for one in data.rglob("*"))
    print(f"messages        {messages:,} in {read / 1e6:.0f} MB")
    print(f"time            {seconds:.1f} s, {messages / seconds:,.0f} messages a second")
    print(f"processor time  {usage.ru_utime + usage.ru_stime:.1f} s")
    print(f"peak memory     {usage.ru_maxrss * 1024 / 1e6:.0f} MB")
    print(f"disk            {written / 1e6:.0f} MB")


if __name__ == "__main__":
    main()
