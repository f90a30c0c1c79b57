"""Run `zmqim bench` on a new quickstart, and keep its result.

Usage:
  tools.bench.loads [--] [WORD...]

The words are those of `zmqim bench`, as in `make bench BENCH="idle --connections 5000"`. Without
words, the day, the peak, idle connections and large groups run in turn, each on a new quickstart.
Each result is a line of JSON, which also goes into tools/bench/results/DATE.jsonl.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path

from tools.bench.parts.builds import THIS_BUILD, ZMQIM
from tools.bench.parts.command_line import Arguments, run_tool, say
from tools.bench.parts.servers import running_zmqim
from tools.ports import free_port
from zmqim.errors import EXIT_OK
from zmqim.topology import shipped

RESULTS = Path(__file__).parent / "results"
USUAL_LOADS = (
    "day --kinds all",
    "person --connections 100 --in-flight 4 --payload 100 --seconds 15",
    "person --connections 2 --in-flight 1 --payload 100 --seconds 10",
    "idle --connections 10000 --seconds 5",
    "crowd --connections 2000 --group-size 100000 --rate 2 --seconds 15",
    "group --connections 1000 --group-size 1000 --senders 10 --in-flight 2 --seconds 10",
)


def main(arguments: Arguments) -> int:
    """Measure the loads until one fails, and return the exit code of the last one."""
    for words in [arguments["WORD"]] if arguments["WORD"] else map(str.split, USUAL_LOADS):
        with running_zmqim(_quickstart()) as cluster:
            done = subprocess.run(
                [*ZMQIM, "bench", *words, "--data", str(cluster.data), "--json"],
                env=os.environ | {"PYTHONPATH": str(THIS_BUILD)},
                stdout=subprocess.PIPE,
                check=False,
            )
        if done.stdout:
            _keep(json.loads(done.stdout))
        if done.returncode:
            return done.returncode
    return EXIT_OK


def _quickstart() -> str:
    """Return the whole quickstart on free ports, so that it can run beside `make up`."""
    text = shipped("quickstart.toml").read_text()
    text = re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda _: str(free_port(1)), text)
    return re.sub(r"(?<=bus_port = )\d+", str(free_port(20)), text)


def _keep(result: dict[str, object]) -> None:
    now = datetime.now(UTC)
    line = json.dumps({"commit": _commit(), "at": f"{now:%H:%M}", **result}, separators=(",", ":"))
    print(line, flush=True)
    file = RESULTS / f"{now:%Y-%m-%d}.jsonl"
    RESULTS.mkdir(exist_ok=True)
    with file.open("a") as opened:
        print(line, file=opened)
    say(f"appended to {file}")


def _commit() -> str:
    status, commit = subprocess.getstatusoutput("git rev-parse --short HEAD")
    return "unknown" if status else commit


if __name__ == "__main__":
    if not {"-h", "--help"}.intersection(sys.argv):
        sys.argv.insert(1, "--")  # The options among the words belong to `zmqim bench`.
    run_tool(__doc__, main)
