"""List, replay or drop dead letters: webhook events that your backend did not accept.

Usage:
  zmqim webhooks list [--json] [--data DIR]
  zmqim webhooks show LETTER [--json] [--data DIR]
  zmqim webhooks replay (--all | LETTER...) [--strict] [--json] [--data DIR]
  zmqim webhooks drop (--all | LETTER...) [--json] [--data DIR]
  zmqim webhooks forget NAME [--data DIR] [--api URL --key KEY]

Commands:
  list    List the dead letters of this host.
  show    Show a dead letter with its body.
  replay  Post dead letters again, and delete those that your backend accepts.
  drop    Delete dead letters.
  forget  Delete the position that the cluster keeps for a removed webhook.

Options:
  --all       Choose every dead letter of this host.
  --strict    Do not post a letter that its gateway cannot check for deleted messages.
  --json      Print the result as JSON.
  --data DIR  The data folder of the cluster [default: zmqim-data].
  --api URL   The HTTP API of a remote cluster: `http://HOST:PORT`.
  --key KEY   The API key of that cluster.
  -h --help   Show this help.

A dead letter is on the disk of the gateway that sent the event. So run the command on each host
whose gateways have the webhook. Only `forget` needs a running cluster.

Examples:
  zmqim webhooks list
  zmqim webhooks replay --all --strict

Exit codes:
  0  Success.
  2  There is no dead letter with this name.
  3  The folder is not the data folder of a cluster. With `forget`: no cluster runs.
  8  With `replay`: at least one letter is left.

Reference:

## Replay

`replay` posts each event with a new signature. If your backend rejects a batch, the command splits
the batch, and the letter keeps only the rejected items.

The letter's gateway first removes deleted content, and applies edits. If that gateway does not run,
the command warns, and can post deleted text. `--strict` keeps such a letter instead.

A replay needs the letter's gateway and webhook in the topology. So replay before you remove or
rename them.

## Forget a webhook

The cluster keeps log entries for each webhook that it knows. After you remove a webhook from the
topology, run `forget`. First let the gateways of all hosts restart, because a gateway that still
has the webhook stores its position again. An unknown name is not an error.

JSON of `list` and `show`:
`list` prints a list of these objects.
  letter   string   The name of the letter, for `LETTER`.
  webhook  string   The name of the webhook.
  event    string   The name of the event.
  why      string   Why the event was not accepted.
  at       integer  The time in milliseconds since 1970.
  bytes    integer  The size of the body.
  body     any      Only with `show`: the JSON that was posted.

JSON of `replay` and `drop`:
  done           list[string]  The letters that were replayed or dropped.
  left           list[object]  The letters that are left.
  left[].letter  string        The name of the letter.
  left[].why     string        The reason.
"""

from __future__ import annotations

import asyncio
import json
import sys
from collections.abc import Iterator, Mapping
from functools import partial
from typing import Any, NamedTuple

from rich.table import Table

from zmqim.commands.output.tables import print_table, utc_time
from zmqim.commands.parts.access import access_of
from zmqim.commands.parts.replay_checks import ReplayChecks
from zmqim.errors import EXIT_OK, EXIT_REFUSED, NotRunning, UsageError
from zmqim.gateway.webhooks.letters import DeadLetters, Letter, all_letters
from zmqim.gateway.webhooks.posters import AnyPoster
from zmqim.gateway.webhooks.redaction import UNCHECKED
from zmqim.gateway.webhooks.replay import post_letter, poster_of
from zmqim.node.folders import DataFolder
from zmqim.topology import load


class _Found(NamedTuple):
    """A dead letter, with its gateway and the folder that has it."""

    gateway: str
    letters: DeadLetters
    name: str

    @property
    def title(self) -> str:
        """The name of the letter on the command line, such as
        ``gateway-1/im/0001764209000123-000001``: its gateway, its webhook and its file."""
        return f"{self.gateway}/{self.letters.folder.name}/{self.name}"

    def read(self) -> Letter:
        return self.letters.read(self.name)


def run(arguments: Mapping[str, Any]) -> int:
    """Run the command and return its exit code."""
    if arguments["forget"]:
        name = arguments["NAME"]
        answer = asyncio.run(access_of(arguments).ask("/webhook/forget", {"name": name}))
        if answer["was_known"]:
            print(f"The cluster has forgotten webhook {name}.")
        else:
            print(f"The cluster knows no webhook {name!r}: it is forgotten already, or misspelled.")
        return EXIT_OK
    data = DataFolder(arguments["--data"])
    try:
        found = list(_find(data))
    except PermissionError:
        data.check_access()
        raise
    if not found:  # A copy of a gateway's folder has dead letters, but no keys beside it.
        data.check_exists()
    if arguments["list"]:
        return _list(found, for_machines=arguments["--json"])
    chosen = found if arguments["--all"] else [_one(found, one) for one in arguments["LETTER"]]
    if arguments["show"]:
        return _show(chosen[0], for_machines=arguments["--json"])
    if arguments["replay"]:
        done, left = asyncio.run(_replay(data, chosen, is_strict=arguments["--strict"]))
        return _report(done, left, arguments)
    for one in chosen:
        one.letters.drop(one.name)
    return _report([one.title for one in chosen], [], arguments)


def _find(data: DataFolder) -> Iterator[_Found]:
    """Yield all dead letters of the gateways in this data folder."""
    for gateway, letters in all_letters(data.path):
        for name in letters.names():
            yield _Found(gateway, letters, name)


def _one(found: list[_Found], title: str) -> _Found:
    for one in found:
        if one.title == title:
            return one
    raise UsageError(
        f"There is no dead letter {title!r}.", hint="`zmqim webhooks list` shows their names."
    )


def _still_there(found: list[_Found]) -> Iterator[tuple[_Found, Letter]]:
    """Read the letters one by one. Leave out those that another command or the console has
    replayed or dropped meanwhile."""
    for one in found:
        try:
            letter = one.read()
        except UsageError:
            continue
        yield one, letter


def _facts(one: _Found, letter: Letter) -> dict[str, Any]:
    """Return a dead letter as --json shows it. "why" is the reason why it was not accepted, and
    "at" a time in milliseconds."""
    return {
        "letter": one.title,
        "webhook": letter.webhook,
        "event": letter.event,
        "why": letter.why,
        "at": letter.at,
        "bytes": len(letter.content),
    }


def _list(found: list[_Found], *, for_machines: bool) -> int:
    rows = [_facts(one, letter) for one, letter in _still_there(found)]
    if for_machines:
        print(json.dumps(rows))
    elif not rows:
        print("No dead letters on this host.")
    else:
        table = Table("letter", "event", "when (UTC)", "why", "bytes")
        for row in rows:
            when = utc_time(row["at"])
            table.add_row(row["letter"], row["event"], when, row["why"], str(row["bytes"]))
        print_table(table)
    return EXIT_OK


def _show(one: _Found, *, for_machines: bool) -> int:
    letter = one.read()
    facts, body = _facts(one, letter), json.loads(letter.content)
    if for_machines:
        print(json.dumps({**facts, "body": body}))
    else:
        print(f"{facts['event']} of webhook {facts['webhook']}, {utc_time(facts['at'])} UTC")
        print(f"not accepted: {facts['why']}")
        print(json.dumps(body, indent=2, ensure_ascii=False))
    return EXIT_OK


def _report(done: list[str], left: list[tuple[str, str]], arguments: Mapping[str, Any]) -> int:
    """Print the letters that were replayed or dropped (`done`), and those that are `left`, each
    with its reason. Return exit code 8 if any is left."""
    if arguments["--json"]:
        rows = [{"letter": title, "why": why} for title, why in left]
        print(json.dumps({"done": done, "left": rows}))
    else:
        print(f"{'replayed' if arguments['replay'] else 'dropped'}: {len(done)}")
        for title, why in left:
            print(f"{title} stays: {why}", file=sys.stderr)
        if any(why == UNCHECKED for _, why in left):
            print(
                "A letter's gateway must run the installed version, and reach the storages: see"
                " `zmqim status`.",
                file=sys.stderr,
            )
    return EXIT_REFUSED if left else EXIT_OK


async def _replay(
    data: DataFolder, chosen: list[_Found], *, is_strict: bool
) -> tuple[list[str], list[tuple[str, str]]]:
    """Post each letter once, without the content that was deleted meanwhile. Return the accepted
    letters, and the others with their reasons. With `is_strict`, a letter stays if its gateway
    cannot check it for deleted content."""
    if not data.topology.exists():
        raise NotRunning(
            f"No cluster ever ran on {str(data.path)!r}.", hint="Name the data folder with --data."
        )
    topology = load(data.topology, key_needed=False)
    posters: dict[tuple[str, str], AnyPoster] = {}
    checks = ReplayChecks(data.path, is_strict=is_strict)
    done, left = [], []
    try:
        for one, letter in _still_there(chosen):
            place = (one.gateway, letter.webhook)
            if place not in posters:
                posters[place] = poster_of(topology, *place)
            redact = partial(checks.checked, *place)
            why = await post_letter(posters[place].post, one.letters, one.name, redact)
            if not why:
                done.append(one.title)
            else:
                left.append((one.title, why))
    finally:
        for poster in posters.values():
            await poster.close()
    return done, left
