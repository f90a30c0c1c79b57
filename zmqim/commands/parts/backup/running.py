"""`zmqim backup run`, which asks `zmqim up` to run the nightly backup now, and shows its steps.

Reference of `zmqim backup run`:

If the topology has the table `[backup]`, `zmqim up` makes a backup each night. This command starts
that backup now, with the user and the variables of the service. The backup continues if you
interrupt the command.

```console
$ zmqim backup run
Read 1 site file.
Backup 20270104-090512 has 1,204 messages, and is verified.
The backup is in the repository of restic, as chat.example.com.
```

## The steps

| step | what it does | when |
|---|---|---|
| `site_files` | Reads the `site_files`, up to 8 MB. | nightly |
| `make` | Makes a backup with all secrets, and verifies it. | nightly |
| `remove` | Deletes the backups beyond `keep`. | nightly |
| `send` | Sends the folder to restic. | nightly |
| `forget` | Deletes the snapshots that are older than `restic_days`, and replaced ones of the
  log. | nightly |
| `check` | Checks a twelfth of the repository's data. | weekly |
| `drill` | Restores the newest backup into a scratch folder, and compares it. Replays the log
  since the backup before, and reports the time. | in the first night, then monthly |

The drill needs room for about two more copies of the data. If `secrets.env` is among the site
files, the backup leaves out only its `RESTIC_PASSWORD`.

## The schedule

Each host makes its backup at the same local time, so give all hosts one time zone. A host that was
off at night catches up at its start. A new [birth](backup.md#births) does not catch up, so that you
have time to restore the real data.

A failed step is a problem in `zmqim status`. zmqim retries it after a minute, and then less often.

zmqim also reports a problem if a backup is idle for 3 minutes, or uses the CPU for 90 minutes
without copying data. Half an hour later, zmqim stops that backup and retries. A slow backup may
take 23 hours.

## Off-site backups

With `restic = true`, restic encrypts the backups and sends them to a repository. Give `zmqim up`
these variables, and restart it. Keep a copy of them elsewhere, because `zmqim backup fetch` needs
them after the loss of the server.

```sh
RESTIC_REPOSITORY=s3:https://s3.example.com/chat-backups
RESTIC_PASSWORD=...
AWS_ACCESS_KEY_ID=...
AWS_SECRET_ACCESS_KEY=...
```

- zmqim creates the repository. Several hosts can share it.
- zmqim deletes old snapshots only after a complete backup has arrived. For an append-only
  repository, set `restic_days = 0`.
- The snapshots of a removed host, or of a cluster with another domain and id, stay until you delete
  them.
- If the backup folder has no hard links, sending needs room for a copy.
- Before its first snapshot, a new birth reads the host's last snapshot. If that snapshot has data
  that the cluster has never had, zmqim fetches those backups into its folder. Leave room for them.

## Sending the log

With `send_minutes`, `zmqim up` also does the work of [`zmqim backup follow`](backup-follow.md). If
something has changed, it sends a snapshot with the tag `zmqim-log` at that interval. The snapshot
has the log, the uploads and the changed secrets since the last backup. `zmqim status` says up to
which moment the repository is complete.

- A cluster that began empty sends nothing before its first backup. Run this command to begin.
- After a restore, or after a gap in the log, zmqim makes and sends a backup at once. It does so at
  most once an hour.
- The topology and the site files go off-site only with a backup. Run this command after a change.
- While `zmqim backup follow` runs on the same folder, zmqim sends the files of that command.
- `forget` and `check` lock the repository, and the next snapshot waits for them.
- After `zmqim backup adopt` of an older copy of the data, give `[backup]` a new folder. Otherwise
  the archive waits until each log is as long as before, and the off-site copy stays behind.

## An old server that returns

The [birth](backup.md#births) that began to send last owns the cluster's snapshots. An earlier birth
then sends nothing, and reports that as a problem. So an old server never hides the data of the
server that has replaced it. To go on with the old server instead, stop the new one, and run this
command with `--force`.

## Failures

| problem | what to do |
|---|---|
| A mount or the repository is missing. | Bring it back. If it is gone permanently, add `--force`
  once. |
| The backup makes no progress. | Check the mount and the repository. A process on a dead mount
  cannot exit. |
| The backup does not fit. | Make room. |
| A backup is incomplete. | Fix what the message names. The last complete backup stays until then. |

zmqim expects a mount if `/etc/fstab` or a systemd unit lists it, if zmqim has seen it before, or if
the folder is in `/mnt` or `/media`. Otherwise the first backup can go to the data disk, so add your
disk to `/etc/fstab`. This command and `zmqim doctor` say if the folder is on the data disk.

On a full disk, zmqim deletes backups below `keep` only if that frees enough space. On the data
disk, it leaves 1.5 times `disk_free_warn_bytes` free, and skips the uploaded files if necessary.

JSON:
  ok             boolean       True if no step has failed.
  name           string?       The name of the new backup. Null if none was made.
  steps          list[object]  The steps in their order.
  steps[].step   string        The name of the [step](#the-steps).
  steps[].state  string        `done`, `failed` or `skipped`.
  steps[].text   string        The result in words.
"""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, Final

import msgspec

from zmqim.commands.output.progress import StatusLine, after_interruption
from zmqim.errors import EXIT_FAILED, EXIT_OK, DeadlinePassed, NotRunning, UsageError
from zmqim.node.cluster import Running, running_cluster
from zmqim.node.nightly.record import Outcome, Step
from zmqim.node.nightly.runner import QUESTION

SILENCES_MAX: Final = 20
"""Maximum number of requests in a row to `zmqim up` that time out. When reached: the command
fails, and the backup goes on."""
_POLL_SECONDS: Final = 0.2
_DOING: Final = {
    Step.SITE: "making and verifying the backup",
    Step.MAKE: "making and verifying the backup",
    Step.REMOVE: "removing old backups",
    Step.SEND: "sending the backup to restic",
    Step.FORGET: "removing old snapshots",
    Step.CHECK: "checking the repository",
    Step.DRILL: "restoring into a scratch folder",
}


def run_now(arguments: Mapping[str, Any]) -> int:
    """Start the nightly backup, poll its progress until it ends, and return the exit code. `zmqim
    up` identifies the run by a `ticket`, and each poll returns all outcomes so far."""
    running = running_cluster(arguments["--data"])
    if running.topology().backup is None:
        raise UsageError(
            "The topology of the running cluster has no table [backup].",
            hint="Add it, and run `zmqim apply`: docs/operate/backup.md. For a single backup, run"
            " `zmqim backup create DIR`.",
        )
    words = [word for word in ("drill", "force") if arguments[f"--{word}"]]
    ticket = _ask(running, " ".join(["run", *words]))["ticket"]
    line = StatusLine()
    outcomes: list[Outcome] = []
    with after_interruption("The backup goes on in `zmqim up`."):
        while True:
            state = _ask(running, f"show {ticket}")
            for outcome in msgspec.convert(state["outcomes"], list[Outcome])[len(outcomes) :]:
                outcomes.append(outcome)
                line.clear()
                if outcome.text and not arguments["--json"]:
                    print(outcome.text, flush=True)
            if state["is_over"]:
                break
            if state["step"]:
                waiting = "waiting for an earlier run, which is " if state["is_waiting"] else ""
                line.show(f"{waiting}{_DOING[Step(state['step'])]} ...")
            time.sleep(_POLL_SECONDS)
    line.clear()
    if not outcomes:
        raise NotRunning("`zmqim up` has stopped its backups.", hint="See `zmqim status`.")
    has_worked = not any(one.has_failed for one in outcomes)
    if arguments["--json"]:
        name = next((one.backup for one in outcomes if one.backup), None)
        print(json.dumps({"ok": has_worked, "name": name, "steps": list(map(_facts, outcomes))}))
    return EXIT_OK if has_worked else EXIT_FAILED


def _ask(running: Running, words: str) -> dict[str, Any]:
    """Send a backup request to `zmqim up`, and return the response. Retry after a timeout."""
    for _ in range(SILENCES_MAX - 1):
        with suppress(DeadlinePassed):
            answer = running.ask_supervisor(f"{QUESTION} {words}")
            break
    else:
        answer = running.ask_supervisor(f"{QUESTION} {words}")
    if "error" in answer:
        raise NotRunning(answer["error"], hint="Run this command again when `zmqim up` serves.")
    return answer


def _facts(outcome: Outcome) -> dict[str, str]:
    """Return the outcome of a backup step as --json shows it."""
    state = "failed" if outcome.has_failed else "skipped" if outcome.is_skipped else "done"
    return {"step": outcome.step, "state": state, "text": outcome.text}
