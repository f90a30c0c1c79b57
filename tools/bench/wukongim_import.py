"""Measure `zmqim wukongim import` on made-up WuKongIM folders.

Usage:
  wukongim_import.py MESSAGES [--nodes N] [--topology FILE] [--large]

Options:
  --nodes N        WuKongIM nodes, each with all data [default: 1].
  --topology FILE  The new cluster [default: topology/quickstart.toml].
  --large          Payloads of 8,000 bytes, which reach a large size in less time.

For every 100 messages of 150 bytes there is a user, and a group with five members and their
conversations. Each twentieth id falls. The folders are in TMPDIR. Their writing is not measured.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from multiprocessing import get_context
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from time import monotonic

from docopt import docopt

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests"))

from helpers.wukongim.node_folder import FIRST_ID, NodeFolder, fnv, message_row  # type: ignore[import-not-found]
from helpers.wukongim.pebble_files import pieces  # type: ignore[import-not-found]

GROUP_MESSAGES = 100
TABLE_GROUPS = 100
"""Groups in a table, and at most in a log. They about fill WuKongIM's memtable of 16 MB."""
LARGE_TABLE_GROUPS = 5

Writes = list[tuple[int, bytes, bytes]]


class LargeNode(NodeFolder):  # type: ignore[misc]
    """A node that makes its messages table by table."""

    def __init__(self, node_id: int, nodes: int, groups: int, is_large: bool) -> None:
        super().__init__(node_id, nodes, shards=8)
        self._is_large = is_large
        self._groups = []
        for number in range(groups):
            name = f"group-{number}"
            self._groups.append((fnv(f"{name}-2"), name, number))
            self.token(f"user-{number}", f"token-{number}")
            self.channel(name, 2)
            self.last_sequence(name, 2, GROUP_MESSAGES)
            for member in range(number, number + 5):
                self.members(name, 2, f"user-{member}")
                self.conversation(f"user-{member}", name, 2, read=50)

    def files_of(self, shard: int) -> tuple[Iterator[Writes], Writes]:
        groups = sorted(one for one in self._groups if self.shard_number(one[0]) == shard)
        per_table = LARGE_TABLE_GROUPS if self._is_large else TABLE_GROUPS
        logged = min(len(groups) // 10, per_table)

        def tables() -> Iterator[Writes]:
            yield self.shards[shard]
            for some in pieces(groups[logged:], per_table):
                yield messages_of(some, self._is_large)

        return tables(), messages_of(groups[:logged], self._is_large)


def messages_of(groups: list[tuple[bytes, str, int]], is_large: bool) -> Writes:
    """Return the writes for all messages of these groups."""
    writes = []
    for _, name, number in groups:
        random = Random(number)
        for sequence in range(1, GROUP_MESSAGES + 1):
            fall = 0 if sequence % 20 else 3
            writes += message_row(
                name,
                2,
                sequence,
                message_id=FIRST_ID + number * 1_000 + 2 * sequence - fall,
                sender=f"user-{number + sequence % 5}",
                number=random.randbytes(16).hex(),
                payload="x" * 8_000 if is_large else random.randbytes(75).hex(),
            )
    return writes


def write_nodes(folders: list[Path], messages: int, is_large: bool) -> None:
    """Write the folder of each node."""
    for number, folder in enumerate(folders, 1):
        LargeNode(number, len(folders), messages // GROUP_MESSAGES, is_large).write(folder)


def main() -> None:
    """Write the folders, import them, and print the figures."""
    arguments = docopt(__doc__)
    with TemporaryDirectory(prefix="zmqim-") as temporary:
        folders = [Path(temporary, f"node-{one}") for one in range(int(arguments["--nodes"]))]
        # The peak memory of a child begins at that of its parent, so this process stays small.
        with get_context("fork").Pool(1) as pool:
            pool.apply(write_nodes, (folders, int(arguments["MESSAGES"]), arguments["--large"]))
        data = Path(temporary, "new")
        command = [sys.executable, "-m", "zmqim", "wukongim", "import", *folders, "--json"]
        command += ["--topology", arguments["--topology"], "--data", data]
        began = monotonic()
        with subprocess.Popen([str(one) for one in command], stdout=subprocess.PIPE) as process:
            assert process.stdout is not None
            output = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
        if status:
            sys.exit("The import failed.")
        seconds, report = monotonic() - began, json.loads(output)
        written = sum(path.stat().st_size for path in data.rglob("*"))
    print(f"messages        {report['counts']['messages']:,}")
    print(f"time            {seconds:.1f} s")
    print(f"processor time  {usage.ru_utime + usage.ru_stime:.1f} s")
    print(f"peak memory     {usage.ru_maxrss * 1024 / 1e6:.0f} MB")
    print(f"disk            {written / 1e6:.0f} MB (estimate {report['disk_bytes'] / 1e6:.0f} MB)")


if __name__ == "__main__":
    main()
