r"""zmqim: an instant-messaging server that runs as a cluster of plain processes.

Usage:
  zmqim COMMAND [ARGUMENT...]
  zmqim --help | --version

Commands:
  init           Write a topology, which is the configuration file of a cluster.
  check          Validate a topology file.
  up             Start a cluster, or this host's part of it, and keep it running.
  down           Stop the cluster.
  join           Add this machine to a running cluster as a new host.
  apply          Apply a changed topology to a running cluster.
  restart        Restart one process, or do a rolling restart of this host.
  render         Write deployment files for systemd, Docker Compose or Kubernetes.
  status         Show the health of the cluster, and any problems.
  top            Show rates, latencies and the busiest channels live.
  doctor         Check this machine and the network, and say what to change.
  probe          Run a health check of this host for a service manager.
  clock          Confirm that the clock of this machine is right.
  bench          Measure the performance of a running cluster.
  chat           Chat with a user or a group in this terminal.
  send           Send one message.
  tail           Print the messages that a user receives.
  user           Find the most active users, and show, export or purge a user.
  keys           Manage and rotate API keys, the JWT secret and the bus key.
  webhooks       List, replay or drop webhook events that your backend did not accept.
  notifications  Test a user's push notifications, or create a key for Web Push.
  files          Check uploaded files, or move them to S3.
  backup         Create, verify and restore backups.
  recover        Rebuild a cluster after most of its storage nodes were lost.
  segment        Verify, repair, show or export stored messages.
  import         Create a cluster from a chat history: JSON Lines, CSV or Slack.
  export         Write the history in a backup as JSON Lines, with its files.
  wukongim       Migrate from WuKongIM, with its settings and its data.

Options:
  -h --help  Show this help. `zmqim COMMAND --help` explains a command.
  --version  Show the version.

Exit codes:
  0    Success.
  1    The command failed.
  2    The command line, a path, the topology or an input file is wrong.
  3    No cluster runs on the data folder.
  4    A cluster or another command already uses the folder.
  5    A port is in use. `ss -ltnp` shows the process that has it.
  6    Stored data or a backup is corrupt.
  7    A timeout passed.
  8    The server rejected the request, or the cluster rejected this process.
  9    The disk is full or has failed.
  130  Ctrl-C interrupted the command.

Reference:

## Common arguments

If you installed zmqim with `make up`, first run `. .venv/bin/activate` in each terminal.

### `TOPOLOGY`

`TOPOLOGY` is the path of a topology file, or the name of a topology that comes with zmqim:
`quickstart`, `three-storages`, `two-hosts` or `three-hosts`.

### `--data`

`--data DIR` specifies the data folder, through which a command finds the cluster on this machine.
Without the option, `up`, `join`, `check` and `doctor TOPOLOGY` use the `[data] folder` of the
topology. The other commands use `./zmqim-data`. `backup restore`, `backup adopt` and the imports
need the option, except in a dry run.

### `--api`, `--key` and `--server`

Some commands also work with a cluster on another machine. Give them its HTTP API with `--api`, and
an API key with `--key`. `chat` and `tail` also need the address of a WKProto listener in
`--server`. Separate the addresses of several gateways with commas.

### `--json`

With `--json`, a command prints one line of JSON on standard output. `tail` and `backup follow`
print a line for each event. Progress, warnings and errors go to standard error. Later releases keep
each field and exit code, but can reword the texts for people. So let scripts read only the JSON and
the exit code.

In the tables of fields, `steps[].state` is the field `state` of each item in the list `steps`. A
*map* is a JSON object whose keys vary, such as the names of processes.

### Arguments that begin with a dash

Write `--` before an argument that begins with a dash. Attach such a value to its option with `=`:

```sh
zmqim send --as ada --group=-100 -- "-5 degrees"
```

## Environment variables

| variable | effect |
|---|---|
| `ZMQIM_API_KEY`, `ZMQIM_BUS_KEY` | The API key and the bus key, in place of their files. |
| `ZMQIM_WITNESS`, `XDG_STATE_HOME` | The place of the [witness](commands/up.md#the-witness), which
  shows that a host has had data. |
| `ZMQIM_PUBLISHED` | The ports that Docker publishes for this container. |
| `RESTIC_REPOSITORY`, `RESTIC_PASSWORD` | The repository for [off-site
  backups](commands/backup-run.md#off-site-backups), and its password. |
| `SSL_CERT_FILE` | The certificate of a private certificate authority. |
| `TMPDIR` | The scratch folder of `recover`, `segment`, and the dry run of an import. |
| `NO_COLOR` | Switches colours off. |
| `WK_*` | WuKongIM's settings, for `zmqim wukongim`. |

[Configuration](topology.md#environment-variables) has the details of the variables that begin with
`ZMQIM_`. A topology can specify further variables for its secrets.

Commands ignore `HTTP_PROXY`, `HTTPS_PROXY` and `ALL_PROXY`, so that no proxy sees an API key. Only
requests to S3 and alerts use these variables. zmqim also ignores `PYTHONOPTIMIZE`.

## Behaviour of all commands

- **Systems.** All commands run on Linux. `chat`, `send`, `tail`, `check` and `render` also run on
  other Unix systems.
- **Paths.** Data folders and backup folders must be local paths, not URLs.
- **Encoding.** Commands use the encoding of the locale, or UTF-8 in place of ASCII. They reject a
  uid, a text or a data folder in another encoding with exit code 2.
- **Control characters.** A command never passes a client's control character to your terminal. You
  see an escape such as `\u001b`, or a replacement character.
- **Permissions.** zmqim follows the umask, but makes no file writable for everybody.
- **A closed pipe.** After `| head -1`, a command that changes or checks something still finishes
  its work, and exits with its usual code. `tail`, `top` and `segment export` exit at their next
  line with code 0.
"""

from __future__ import annotations

import atexit
import errno
import gc
import importlib
import os
import re
import stat
import sys
from collections.abc import Sequence
from contextlib import nullcontext
from io import TextIOWrapper
from pathlib import Path
from types import ModuleType
from typing import Any, TextIO

from docopt import DocoptExit, docopt

from zmqim.base.disk.stat_errors import raise_stat_errors
from zmqim.base.formats.toml_tables import did_you_mean
from zmqim.base.system.paths import check_local
from zmqim.base.version import version_text
from zmqim.commands.output.escaping import escaped_lines, escaping_output
from zmqim.commands.output.help_text import help_of
from zmqim.commands.output.unread_output import dropping_unread_output
from zmqim.errors import EXIT_DISK, EXIT_INTERRUPTED, EXIT_OK, EXIT_USAGE, UsageError, ZmqimError
from zmqim.limits import BACKGROUND_NICENESS

COMMANDS = (
    "init",
    "up",
    "join",
    "apply",
    "down",
    "restart",
    "status",
    "top",
    "doctor",
    "clock",
    "chat",
    "send",
    "tail",
    "bench",
    "backup",
    "recover",
    "import",
    "export",
    "segment",
    "files",
    "user",
    "webhooks",
    "notifications",
    "keys",
    "check",
    "render",
    "probe",
    "wukongim",
)
_ENDLESS = ("up", "top", "chat", "tail")
"""Commands that print until they are stopped, and must notice that nobody reads their output."""
_PORTABLE = ("chat", "send", "tail", "check", "render")
"""Commands that need no cluster on this machine, so that another Unix may run them."""
_BACKUP_FOLDERS = ("DIR", "--also", "--backups", "--onto", "--repair-from")
_OTHER_PATHS = (
    "--data",
    "--out",
    "OUT",
    "--folder",
    "--map",
    "--members",
    "--notes",
    "--topology",
    "FILE",
    "FOLDER",
    "TOPOLOGY",
)
_HIDDEN = "\0"
"""Hides a dash from docopt. No word of a command line can have this character."""
_OPTION = re.compile(r"(?<![\w-])--?[a-zA-Z][\w-]*")


def main(argv: Sequence[str] | None = None) -> int:
    """Run one command, print its error without a traceback, and return the exit code.

    `argv` None means the real command line. Only then does this function also adjust the process:
    its Python mode, standard streams, umask and priority. In any case it calls `raise_stat_errors`.
    """
    raise_stat_errors()
    words = list(sys.argv[1:] if argv is None else argv)
    if argv is None:
        _restart_python_if_needed()
        _open_closed_streams()
        _escape_missing_characters()
        # A user who may write to the data folder could replace the keys and the modules in it.
        os.umask(os.umask(0o077) | stat.S_IWOTH)
        atexit.register(gc.freeze)  # Otherwise Python's last search for garbage delays the end.
    if argv is None and words[:1] == ["apply"] and sys.platform == "linux":
        os.nice(BACKGROUND_NICENESS)  # Lower the priority before the slow imports.
    try:
        return _run(words)
    except OSError as error:
        if fault := _fault_of_path(error):
            _complain(f"zmqim: {fault}")
            return EXIT_USAGE
        if error.errno not in (errno.ENOSPC, errno.EDQUOT):
            raise
        _drop_output(sys.stdout)
        where = error.filename or "The output"
        _complain(f"zmqim: {where} cannot be written: {error.strerror}. Make room.")
        return EXIT_DISK


def _run(words: list[str]) -> int:
    """Run the command, and turn its errors, Ctrl-C and a closed pipe into exit codes."""
    try:
        code = _dispatch(words)
    except ZmqimError as error:
        _complain(f"zmqim: {error}")
        return error.exit_code
    except KeyboardInterrupt:
        _complain("")
        return EXIT_INTERRUPTED
    except BrokenPipeError:
        code = EXIT_OK  # The program that read our output has ended.
    try:
        sys.stdout.flush()
    except BrokenPipeError:
        _drop_output(sys.stdout)
    return code


def _fault_of_path(error: OSError) -> str:
    """Return a message for an OSError that any use of a path can raise: the name is too long, or
    the working folder was removed. Return "" for any other error."""
    if error.errno == errno.ENAMETOOLONG:
        return f"The path {error.filename!r} is too long. Use shorter names."
    if error.errno == errno.ENOENT and error.filename is None:
        try:
            Path.cwd()
        except FileNotFoundError:
            return "The working folder was removed. Change to another folder with `cd`."
    return ""


def _complain(line: str) -> None:
    """Print a line to the standard error. If that fails, only the exit code tells the reason."""
    try:
        print(escaped_lines(line), file=sys.stderr)
    except OSError:
        _drop_output(sys.stderr)


def _drop_output(stream: TextIO) -> None:
    """Flush a stream, and redirect it to /dev/null if that fails. Otherwise Python would retry the
    write when it exits, and fail again."""
    try:
        stream.flush()
    except OSError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream.fileno())


def _restart_python_if_needed() -> None:
    """Start this command again if a variable has put Python into a mode that zmqim cannot use."""
    environment = dict(os.environ)
    if sys.flags.optimize:  # Asserts must stay on, and the docstrings are the usage texts.
        environment.pop("PYTHONOPTIMIZE", None)
    if sys.getfilesystemencoding() == "ascii":  # Paths, uids and texts need more characters.
        environment["PYTHONUTF8"] = "1"
    if environment != dict(os.environ):
        os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], environment)


def _open_closed_streams() -> None:
    """Put /dev/null in the place of each standard stream that is closed, as after `>&-`.
    Otherwise the next file would get its descriptor, and a child would write into this file."""
    for name, mode in (("stdin", "r"), ("stdout", "w"), ("stderr", "w")):
        if getattr(sys, name) is None:
            stream = open(os.devnull, mode)  # noqa: SIM115 - it stays open until the end.
            os.set_inheritable(stream.fileno(), True)
            setattr(sys, name, stream)


def _escape_missing_characters() -> None:
    """Make the output show an escape for a character that its encoding lacks, as stderr does.
    Otherwise a command would fail when it reports its finished work."""
    if isinstance(sys.stdout, TextIOWrapper) and sys.stdout.errors == "strict":
        sys.stdout.reconfigure(errors="backslashreplace")


def _dispatch(words: list[str]) -> int:
    """Parse the command line, import the command's module, run it, and return its exit code.

    If the reader of the output goes away, as `| head` does, a normal command still finishes its
    work. An endless command, which prints until it is stopped, gets the error of the closed pipe.
    """
    if words and not words[0].startswith("-") and words[0] not in COMMANDS:
        raise UsageError(
            f"There is no command {words[0]!r}{did_you_mean(words[0], COMMANDS)}.",
            hint="`zmqim --help` lists all commands.",
        )
    version = f"zmqim {version_text()}"
    found = _parsed(help_of(__doc__), words, version=version, options_first=True)
    _check_system(found["COMMAND"])
    try:
        command = _imported(found["COMMAND"])
    except ImportError as error:
        if error.name not in ("sqlite3", "_sqlite3"):
            raise
        raise UsageError(
            f"`zmqim {found['COMMAND']}` needs SQLite, which this Python lacks.",
            hint="Use a Python that has the module sqlite3.",
        ) from None
    arguments = _arguments(help_of(command.__doc__, found["COMMAND"]), words)
    _check_paths(arguments)
    is_endless = found["COMMAND"] in _ENDLESS or arguments.get("up")
    unread = nullcontext() if is_endless else dropping_unread_output()
    with unread, escaping_output():
        code = command.run(arguments)
    assert isinstance(code, int), "a command returns its exit code"
    return code


def _imported(command: str) -> ModuleType:
    """Import and return the module of a command. Pause the garbage collector meanwhile, because
    imports create almost no garbage and a collection would only delay the start."""
    gc.disable()
    try:
        return importlib.import_module(f"zmqim.commands.{command}")
    finally:
        gc.enable()


def _check_system(command: str) -> None:
    """Raise ZmqimError if the command cannot run on this operating system. All commands run on
    Linux. The `_PORTABLE` ones need no local cluster, and also run on other Unix systems."""
    system: str = sys.platform
    if system == "linux" or (system != "win32" and command in _PORTABLE):
        return
    name = {"darwin": "macOS", "win32": "Windows"}.get(system, system)
    raise ZmqimError(
        f"`zmqim {command}` runs only on Linux, and this system is {name}.",
        hint="Run zmqim in Docker, in a virtual machine, or in WSL 2.",
    )


def _check_paths(arguments: dict[str, Any]) -> None:
    """Raise UsageError if a path argument is a remote address, such as a URL.

    A local path with such a name is accepted if it exists, except as a backup folder. zmqim 0.4
    created such folders, whose backups are local although they seem to be remote.
    """
    for key in (*_BACKUP_FOLDERS, *_OTHER_PATHS):
        given = arguments.get(key)
        for name in given if isinstance(given, list) else [given]:
            if isinstance(name, str) and (key in _BACKUP_FOLDERS or not os.path.exists(name)):
                check_local(name)


def _arguments(doc: str, words: list[str]) -> dict[str, Any]:
    """Parse `words` by the usage text `doc`. Words after `--` are not options, as in `-- -100123`.
    To hide their dashes from docopt, they get the prefix `_HIDDEN` during the parse."""
    if "--" not in words[:-1]:
        return _parsed(doc, words)
    end = words.index("--")
    hidden = [_HIDDEN + word if word.startswith("-") else word for word in words[end + 1 :]]

    def shown(value: object) -> object:
        if isinstance(value, list):
            return [shown(one) for one in value]
        return value.removeprefix(_HIDDEN) if isinstance(value, str) else value

    return {name: shown(value) for name, value in _parsed(doc, words[:end] + hidden).items()}


def _parsed(doc: str, words: list[str], **how: Any) -> dict[str, Any]:
    """Parse `words` by the usage text `doc`. Raise `UsageError` with a short reason if they do not
    match."""
    try:
        return docopt(doc, words, **how)
    except DocoptExit as error:
        usage = error.usage.strip()
        fault = str(error).removesuffix(usage).strip()
        if not fault or fault.startswith("Warning:"):  # docopt shows its parse there.
            fault = _unknown_option(doc, words) or "Something is missing, or does not belong there"
        hint = (
            "`zmqim COMMAND --help` explains each option. Write -- before a name or text that"
            " begins with a dash."
        )
        raise UsageError(f"{fault}.\n{usage}", hint=hint) from None


def _unknown_option(doc: str, words: list[str]) -> str:
    """Return an error text with a suggestion for the first unknown option, or ""."""
    known = _OPTION.findall(doc)
    for word in words:
        name = word.partition("=")[0]
        if _OPTION.fullmatch(name) and not any(one.startswith(name) for one in known):
            names = [one.lstrip("-") for one in known if one.startswith("--")]
            near = did_you_mean(name.lstrip("-"), names).replace("mean '", "mean '--")
            return f"There is no option {name}{near}"
    return ""


if __name__ == "__main__":
    sys.exit(main())
