"""Plays a part of the year, for work on its late steps.

    unshare --net python -m helpers.deployments.replay compose|systemd FOLDER [FIRST [LAST]]

It keeps a copy of the disks before each step, and starts from the copy of FIRST. That start is like
one after a power cut. The server has the programs that it had then, and today's clone.
"""

import json
import shutil
import subprocess
import sys
from contextlib import closing
from dataclasses import asdict
from pathlib import Path

from helpers.deployments.servers import ComposeServer, SystemdServer
from helpers.deployments.year import STEPS, Notes, Year

KINDS = {"compose": ComposeServer, "systemd": SystemdServer}


def save(year, copy):
    year.server.run("sync")
    (year.folder / "notes.json").write_text(json.dumps(asdict(year.notes)))
    shutil.rmtree(copy, ignore_errors=True)
    clones = [f"--exclude={name}" for name in ("home.img", "clones", "today", "released", "zmqim")]
    copy.mkdir()
    packed = subprocess.Popen(["tar", "-cSC", year.folder, *clones, "."], stdout=subprocess.PIPE)
    subprocess.run(["tar", "-xC", copy], stdin=packed.stdout, check=True)
    packed.communicate()


def main(kind, folder, first=STEPS[0], last=STEPS[-1]):
    folder = Path(folder).resolve()
    now, notes = folder / "now", None
    shutil.rmtree(now, ignore_errors=True)
    if first == STEPS[0]:
        now.mkdir(parents=True)
    else:
        subprocess.run(["cp", "-a", folder / first, now], check=True)
        notes = Notes(**json.loads((now / "notes.json").read_text()))
    with closing(Year(KINDS[kind], now, notes)) as year:
        if notes:
            year.resume()
        for number in range(STEPS.index(first), STEPS.index(last) + 1):
            year.play(STEPS[number])
            if number + 1 < len(STEPS):
                save(year, folder / STEPS[number + 1])


if __name__ == "__main__":
    main(*sys.argv[1:])
