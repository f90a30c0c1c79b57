r"""Create the data folder of a new cluster from a chat history: JSON Lines, CSV, or a Slack export.

Usage:
  zmqim import FILE... --topology FILE (--data FOLDER | --dry-run [--data FOLDER])
               [--members FILE]... [--column PAIR]... [--also DIR]... [--accept NAMES]...
               [--bring-back UID]... [--old-data OLD]... [options]

Options:
  --topology FILE     The topology of the new cluster.
  --data FOLDER       An empty folder, which becomes the data folder. A failure leaves it empty.
  --dry-run           Check and count everything, but create no cluster.
  --strict            Import nothing if content would be lost, or if somebody could read more than
                      before. Without it, the command only warns.
  --accept NAMES      Accept these reasons for a loss, such as `file-links,details`.
  --accept-retention  Continue even if the topology's retention will remove imported messages.
  --map FILE          A table with the header `old,new`, which gives users and groups new ids.
                      E-mail addresses need it, because an id cannot contain `@`, `#` or `&`.
  --notes FILE        Write all errors and notes into this new file. The output has only the first
                      ones.
  --json              Print the report as JSON.
  -h --help           Show this help.

Options for times and encodings:
  --timezone ZONE      The zone of times without an offset, such as `Europe/Berlin`, `UTC` or
                       `+08:00`.
  --double-hour WHICH  `first` or `second`: how to read the hour in which the clocks go back.
  --date-order ORDER   `dmy`, `mdy` or `ymd`: how to read a date such as 03/04/2021.
  --encoding NAME      The encoding of files that are not Unicode, such as `cp1252` or `gb18030`.

Options for CSV:
  --members FILE       A table of members, with the columns `channel`, `uid` and `role`.
  --column PAIR        The column of a field, as in `text=body`. `thread=` leaves a field out.
  --null TEXT          The only text that means NULL. Otherwise `NULL`, `\N` and similar texts do.
                       Outside of a message's text, `NULL` and `\N` always do.
  --backslash MEANING  `escape` if `\n` means a line break, as in MySQL's output. Otherwise `text`.

Options for adding to a cluster:
  --onto DIR            Start from the backup in this folder, and add the records that it lacks.
  --apply-changes       Also edit and delete the messages that differ in the input, and remove the
                        members whom the input no longer lists.
  --name NAME           Use this backup, not the newest one.
  --also DIR            Also read this folder, which has the backups of another host.
  --reuse-files         Take over the old cluster's uploaded files. It must never run again.
  --reapply             Apply later erasures and revocations again, as `defaults = "0.8"` does.
  --old-data OLD        Also read them from this data folder of the stopped old cluster.
  --bring-back UID      Do not apply this user's erasure, ban, logouts and removals again.
  --bring-back-removed  Do not apply removals, blocks, mutes, closings and disbandings again.
  --as-it-was           Apply nothing again, and only report what comes back.

Examples:
  zmqim import messages.csv members.csv --strict --topology cluster.toml --dry-run
  zmqim import slack.zip --strict --accept file-links,details --topology cluster.toml --data NEW

Exit codes:
  0  Success.
  2  The input has errors, which are listed with file and line. Or --strict stopped the import.
  6  The backup of --onto is corrupt.
  9  The disk is full or has failed.

Reference:

## The input

[Import and export format](../history-format.md) describes the input. Further pages have the
[detailed rules](../import-rules.md), and the [reasons](../import-reasons.md) for `--accept`.

- Each input must be a file or a folder, not a pipe.
- For an export of zmqim, give its folder, or the `history.jsonl` in it.
- For Slack, give the zip file or its unpacked folder. With several exports, the newest list of
  members counts.
- Threads need `threads = true` in the topology, and files need `[files]`.
- Use the uids with which your users will log in.
- A message that appears twice counts once, so exports may overlap.
- Do not save CSV files with a spreadsheet, because it rounds long ids and cuts times.

## After the import

Users can search, edit and erase imported messages like any others. Everything counts as read,
unless the input has read marks.

## Add to a cluster

`--onto` restores a backup into a new data folder, and adds the records that the backup lacks. So
you can rehearse a migration and add the rest later, or migrate one customer at a time. Each run
costs the downtime of a restore. Stop your users' traffic, and then run:

```sh
zmqim backup create /backup/zmqim --with-secrets
zmqim down
zmqim import more.jsonl --onto /backup/zmqim --strict --topology cluster.toml --data zmqim-data-2
zmqim up cluster.toml --data zmqim-data-2
```

Ids must differ between customers, so add a prefix to uids and group ids. `--apply-changes` removes
each member whom the input does not list, so list all members of a group. [Onto a
backup](../import-rules.md#onto-a-backup) has all rules.

JSON:
  imported          boolean       True if the data folder was written.
  counts            Counts        What the import brings.
  known             Counts        With `--onto`: what the backup already has.
  disk_bytes        integer       The disk space that the import needs, as a dry run estimates it.
  fault_count       integer       The number of errors in the input.
  faults            list[Remark]  The first errors.
  notes             list[object]  An entry for each reason why records were changed or left out.
  notes[].name      string        The name of the reason, for `--accept`.
  notes[].kind      string        Its description.
  notes[].count     integer       The number of cases.
  notes[].examples  list[Remark]  The first cases.
  unaccepted        list[string]  The reasons that stop an import with `--strict`.
  sums              object        What became of the input.
  sums.files        Sums          The files.
  sums.records      Sums          The records.
  reapplied         Revocations   Only with `--onto`: the erasures and revocations that were applied
                                  again.
  brought_back      Revocations   Only with `--onto`: those that the import has undone.
  read_until        string        Only with `--onto`: the time up to which the command could read
                                  them.

JSON object Counts:
  users             integer  Users.
  groups            integer  Groups.
  members           integer  Memberships in groups.
  direct_chats      integer  Direct chats.
  messages          integer  Messages.
  replies           integer  Replies in threads.
  deleted_messages  integer  Deleted messages.
  reactions         integer  Reactions.
  files             integer  Files.
  read_marks        integer  Read marks.

JSON object Remark:
  file  string   The input file.
  line  integer  The line in that file.
  text  string   The error or the note.

JSON object Sums:
  read      integer  All that were read. The other three fields add up to it.
  imported  integer  Imported completely, or already in the backup.
  in_part   integer  Imported in part.
  left_out  integer  Left out.
"""

from __future__ import annotations

import atexit
import gc
import os
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from zmqim.commands.output.progress import after_interruption
from zmqim.commands.parts.encodings import check_paths
from zmqim.commands.parts.first_start import print_first_start
from zmqim.commands.parts.history.onto import ChosenBackup
from zmqim.commands.parts.history.options import accepted_of, choices_of, input_paths
from zmqim.commands.parts.history.output import (
    print_facts,
    print_faults,
    print_report,
    print_warning,
    writing_to,
)
from zmqim.commands.parts.wukongim.importing import shown_progress
from zmqim.errors import EXIT_OK
from zmqim.node.folders import DataFolder
from zmqim.ops.importing.notes import RETENTION
from zmqim.ops.importing.options import Options
from zmqim.ops.importing.readers.inputs import Inputs
from zmqim.ops.importing.report import FaultyInput, NotAccepted, Report
from zmqim.ops.importing.writer import import_history
from zmqim.topology import find, load, without_layout


def run(arguments: Mapping[str, Any]) -> int:
    """Run `zmqim import`, and return the exit code.

    With --onto, the new cluster starts from a backup. `accepted` has the kinds of loss that the
    operator tolerates. If the input has faults, or --strict stops the import, print the report and
    raise the error.
    """
    os.umask(0o077)
    atexit.register(gc.freeze)  # This spares Python's last search for garbage.
    choices, accepted = choices_of(arguments), accepted_of(arguments)
    files, members, mapping = input_paths(arguments)
    given = load(find(arguments["--topology"]), key_needed=False)
    topology = without_layout(given)
    data = DataFolder(arguments["--data"] or "zmqim-data")
    check_paths(data.path)
    is_dry, notes = arguments["--dry-run"], arguments["--notes"]
    with ExitStack() as opened:
        backup = ChosenBackup(arguments, given, data) if arguments["--onto"] else None
        onto = opened.enter_context(backup.opened()) if backup else None
        listener = opened.enter_context(writing_to(Path(notes) if notes else None))
        try:
            with (
                after_interruption("Nothing was imported. You can run the command again."),
                shown_progress() as progress,
            ):
                report = Report(progress, listener)
                records = Inputs(choices, report).records(files, members, mapping)
                options = Options(
                    is_dry,
                    onto,
                    accepts_retention=RETENTION in accepted,
                    is_strict=arguments["--strict"],
                    accepted=accepted,
                    applies_changes=arguments["--apply-changes"],
                )
                import_history(records, topology, data, options, report)
        except (FaultyInput, NotAccepted):
            if arguments["--json"]:
                print_facts(report, accepted, is_imported=False)
            elif report.fault_count:
                print_faults(report, notes)
            else:
                print_report(report, "Without --strict, the import would bring:", is_dry, notes)
            raise
    if arguments["--json"]:
        print_facts(report, accepted, not is_dry, **(backup.facts() if backup else {}))
        return EXIT_OK
    title = "This is a dry run. The import would bring:" if is_dry else "Imported:"
    print_report(report, title, is_dry, notes)
    if backup and not is_dry:
        backup.print_next_steps()
    elif not is_dry:
        print_first_start(topology, arguments["--topology"], data.path)
    print_warning(report, accepted)
    return EXIT_OK
