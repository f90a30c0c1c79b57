"""Check the histories of earlier runs with Porcupine.

Start this tool with `python -m tools.chaos.porcupine.checker`. Without a history, it only builds
the Go program. The exit code is 1 unless Porcupine accepts all histories.

Usage:
  checker [HISTORY...]
"""

from __future__ import annotations

import hashlib
import shutil
import subprocess
import sys
from pathlib import Path

import msgspec
from docopt import docopt

SOURCE = Path(__file__).parent
BUILT = SOURCE.parents[2] / "build" / "porcupine"
CHECK_SECONDS_MAX = 60.0
"""Maximum time for the check of one channel, user or group. When reached: the check fails."""


class Judgement(msgspec.Struct):
    """Porcupine's verdict on one channel, user or group."""

    subject: str
    result: str
    """"Ok", "Illegal", or "Unknown" after a timeout."""
    operations: int
    picture: str
    """After a rejection, the path of an HTML page that shows how far an order was found."""


def program() -> Path:
    """Return the path of the Go program. Build the program first if its source has changed."""
    files = sorted([*SOURCE.glob("*.go"), *SOURCE.glob("go.*")])
    digest = hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()
    path = BUILT / f"check-{digest[:16]}"
    if not path.exists():
        if shutil.which("go") is None:
            raise OSError("Porcupine needs Go: apt-get install golang-go")
        subprocess.run(["go", "build", "-buildvcs=false", "-o", path], cwd=SOURCE, check=True)
    return path


def check(history: Path, seconds: float = CHECK_SECONDS_MAX) -> list[Judgement]:
    """Return a verdict for each line of a file that `write_history` has written."""
    output = subprocess.check_output([program(), history, f"{seconds:f}s"])
    return msgspec.json.Decoder(Judgement).decode_lines(output)


def complaints(judgements: list[Judgement]) -> list[str]:
    """Return a sentence for each subject that Porcupine has not accepted."""
    if not any(one.operations for one in judgements):
        return ["the history has no operations"]
    return [
        f"{one.subject} is not linearizable: see {one.picture}"
        if one.result == "Illegal"
        else f"the check of {one.subject} timed out"
        for one in judgements
        if one.result != "Ok"
    ]


def main() -> int:
    """Run the command and return its exit code."""
    histories = docopt(__doc__)["HISTORY"]
    for history in histories:
        if not Path(history).is_file():
            sys.exit(f"There is no file {history}.")
    program()
    found = {history: complaints(check(Path(history))) for history in histories}
    for history, sentences in found.items():
        for sentence in sentences or ["linearizable"]:
            print(f"{history}: {sentence}")
    return int(any(found.values()))


if __name__ == "__main__":
    sys.exit(main())
