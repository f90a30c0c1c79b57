"""Starts the programs of zmqim as forks of a server that has already imported them.

A new Python needs one or two seconds of processor time for its imports, and the tests start
thousands of processes. After `install`, `subprocess.Popen` gives a command such as
`python -P -m zmqim.cli up` to the server. The result is a real child of the caller, with the
descriptors, folder, environment, namespaces and signals that exec would give it. The command may
follow `ip netns exec NAME`. `zmqim up` gets a server of its own, so the processes of a cluster are
forks too.

Any other command starts as usual. So does a command whose start could differ from the server's,
for example with another PYTHONPATH, locale or user. But PYTHONPATH may have one more folder if that
replaces no module. A fork runs a `sitecustomize.py` of this folder after the server's imports.

All forks of a server have the same hash seed and the same modules. The server never opens a socket
of ZeroMQ or a store, because they do not survive a fork.
"""

from __future__ import annotations

import atexit
import ctypes
import gc
import inspect
import io
import os
import pickle
import resource
import runpy
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from importlib import import_module
from importlib.machinery import PathFinder
from importlib.metadata import entry_points
from pathlib import Path
from typing import Any

import zmqim

MODULES = (
    "zmqim.gateway.jobs.clean_up.job",
    "zmqim.gateway.shell",
    "zmqim.node.main",
    "zmqim.node.shared_secrets",
    "zmqim.ops.backup.nightly.log_sender",
    "zmqim.ops.backup.nightly.steps",
    "zmqim.router.shell",
    "zmqim.storage.shell",
)
"""The modules that the server imports besides the commands and the listeners."""
PROGRAMS = ("zmqim", "zmqim.cli", "zmqim.node.main", "zmqim.ops.bench.", "tools.bench.")
"""The modules that start as forks. A name with a dot at its end stands for a package."""
CHILDREN = (["zmqim.child", "nightly-backup"],)
"""The children that start as forks. The others import little, or must do without imports."""
PARENTS = ("up", "join", "wukongim", "bench")
"""The commands that start further programs of zmqim. The tools do so too."""
LATE_VARIABLES = (
    "ZMQIM_", "WK_", "PYTEST_", "PYTHONUNBUFFERED", "NODE_", "IM_SECRET", "CHAT_JWT_SECRET",
    "XDG_STATE_HOME", "RESTIC_", "AWS_",
)  # fmt: skip
"""The variables that no import reads, so a fork may have other values than the server."""
FLAGS = ("-P", "-B", "-u")
IN_NETWORK = ["ip", "netns", "exec"]
NAMESPACES = ("/proc/thread-self/ns/net", "/proc/thread-self/ns/mnt")
OWN_PATH = os.environ.get("PYTHONPATH", "")
REQUEST_BYTES_MAX = 1 << 17
DESCRIPTORS_MAX = 64
PR_SET_CHILD_SUBREAPER = 36
MADV_COLLAPSE = 25

_libc = ctypes.CDLL(None, use_errno=True)
_execute_child = subprocess.Popen._execute_child  # type: ignore[attr-defined]
_signature = inspect.signature(_execute_child)


@dataclass
class Start:
    """All that a new process gets from its parent."""

    words: list[str]
    folder: str
    environment: dict[str, str]
    descriptors: list[int]
    """The number that each passed descriptor has in the new process."""
    namespaces: list[int]
    """The descriptors of the caller's namespaces. The new process closes them."""
    has_own_session: bool
    umask: int
    files_max: tuple[int, int]
    ignored_signals: list[int]
    blocked_signals: set[int]

    @property
    def flags(self) -> list[str]:
        return self.words[1 : self.words.index("-m")]

    @property
    def program(self) -> list[str]:
        """The module and its arguments."""
        return self.words[self.words.index("-m") + 1 :]


class Forks:
    """The server, as its one client sees it. It ends with this client."""

    def __init__(self, requests: socket.socket | None = None) -> None:
        """Without `requests`, the first start also starts the server."""
        self.is_on = True
        self._requests = requests
        self._client = os.getpid()
        self._environment = dict(os.environ)
        self._conditions = _conditions(os.environ)
        self._lock = threading.Lock()

    def install(self) -> None:
        """Let `subprocess.Popen` use the server while `is_on` is True."""

        def execute_child(process: Any, *arguments: Any) -> None:
            given = _signature.bind(process, *arguments).arguments
            if not self._can_fork(given):
                _execute_child(process, *arguments)
                return
            process.pid = self._fork(given)
            process._child_created = True
            ends = ("p2cread", "p2cwrite", "c2pread", "c2pwrite", "errread", "errwrite")
            process._close_pipe_fds(*(given[end] for end in ends))

        subprocess.Popen._execute_child = execute_child  # type: ignore[attr-defined]

    def _can_fork(self, given: Mapping[str, Any]) -> bool:
        if not self.is_on or os.getpid() != self._client or given["shell"]:
            return False
        specials = ("executable", "preexec_fn", "uid", "gid", "gids")
        if any(given[name] is not None for name in specials) or given["process_group"] != -1:
            return False
        if not isinstance(given["args"], list | tuple):
            return False
        words, namespaces = _words_and_namespaces(given)
        return (
            _is_program(words, Path(given["cwd"] or "."))
            and all(map(os.path.exists, namespaces))
            and _conditions(_environment(given)) == self._conditions
        )

    def _fork(self, given: Mapping[str, Any]) -> int:
        words, paths = _words_and_namespaces(given)
        with ExitStack() as stack:
            namespaces = [stack.enter_context(open(path, "rb")).fileno() for path in paths]
            return self._fork_into(namespaces, words, given)

    def _fork_into(self, namespaces: list[int], words: list[str], given: Mapping[str, Any]) -> int:
        streams = (given["p2cread"], given["c2pwrite"], given["errwrite"])
        passed = {number: number if fd == -1 else fd for number, fd in enumerate(streams)}
        passed |= {fd: fd for fd in given["pass_fds"]}
        entered = dict(enumerate(namespaces, max(passed) + 1))
        passed |= entered
        ignored = [one for one in signal.valid_signals() if signal.getsignal(one) is signal.SIG_IGN]
        start = Start(
            words=words,
            folder=os.path.abspath(given["cwd"] or "."),
            environment=dict(_environment(given)),
            descriptors=list(passed),
            namespaces=list(entered),
            has_own_session=given["start_new_session"],
            umask=_umask() if given["umask"] < 0 else given["umask"],
            files_max=resource.getrlimit(resource.RLIMIT_NOFILE),
            ignored_signals=ignored,
            blocked_signals=set(signal.pthread_sigmask(signal.SIG_BLOCK, ())),
        )
        with self._lock:
            requests = self._requests = self._requests or self._start_server()
            # The server forks twice. Linux gives the orphan to its nearest ancestor with this flag.
            _libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
            try:
                socket.send_fds(requests, [pickle.dumps(vars(start))], list(passed.values()))
                answer = requests.recv(8)
            except BaseException:  # A late answer must not count for the next request.
                self._requests = None
                requests.close()
                raise
            finally:
                _libc.prctl(PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)
        assert answer, "the server of forks has ended"
        return int.from_bytes(answer)

    def _start_server(self) -> socket.socket:
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with theirs:
            # Tests and tools know the processes of a cluster by "zmqim" in their command line.
            self._server = subprocess.Popen(
                [sys.executable, "-P", __file__, "zmqim", str(theirs.fileno())],
                pass_fds=[theirs.fileno()],
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
            )
        return ours


def _environment(given: Mapping[str, Any]) -> Mapping[str, str]:
    return os.environ if given["env"] is None else given["env"]


def _words_and_namespaces(given: Mapping[str, Any]) -> tuple[list[str], list[str]]:
    """Return the command without `ip netns exec NAME`, and the paths of its namespaces."""
    words = list(map(os.fsdecode, given["args"]))
    if words[:3] == IN_NETWORK and words[4:]:
        return words[4:], [f"/run/netns/{words[3]}", *NAMESPACES[1:]]
    return words, list(NAMESPACES)


def _added_folder(environment: Mapping[str, str]) -> str:
    """Return the folder that stands before our own PYTHONPATH, if it replaces none of our modules.
    Otherwise return an empty string."""
    first, _, rest = environment.get("PYTHONPATH", "").partition(":")
    if rest != OWN_PATH or not os.path.isabs(first) or not os.path.isdir(first):
        return ""
    return "" if any(map(_replaces_a_module, Path(first).iterdir())) else first


def _replaces_a_module(path: Path) -> bool:
    name = path.name.partition(".")[0]
    if name == "zmqim":
        return not path.samefile(zmqim.__path__[0])
    if not name.isidentifier() or name in ("sitecustomize", "__pycache__"):
        return False
    others = [one for one in sys.path if Path(one) != path.parent]
    return PathFinder.find_spec(name, others) is not None


def _is_program(words: list[str], folder: Path) -> bool:
    """Return True if the words run one of PROGRAMS or CHILDREN from the package that we have
    imported."""
    if words[0] != sys.executable or "-m" not in words[:-1] or not folder.is_dir():
        return False
    place = words.index("-m")
    flags, module = words[1:place], words[place + 1]
    package = folder / "zmqim"
    if "-P" not in flags and package.exists() and not package.samefile(zmqim.__path__[0]):
        return False
    packages = tuple(name for name in PROGRAMS if name.endswith("."))
    is_child = words[place + 1 : place + 3] in CHILDREN
    is_known = module in PROGRAMS or module.startswith(packages) or is_child
    return set(flags) <= set(FLAGS) and is_known


def _conditions(environment: Mapping[str, str]) -> list[object]:
    """Return all that a fork takes from the server, and not from its parent."""
    early = {name: one for name, one in environment.items() if not name.startswith(LATE_VARIABLES)}
    path = OWN_PATH if _added_folder(environment) else environment.get("PYTHONPATH", "")
    return [
        early | {"PYTHONPATH": path},
        (os.geteuid(), os.getegid(), os.nice(0), os.sched_getaffinity(0)),
        resource.getrlimit(resource.RLIMIT_FSIZE),
    ]


def _umask() -> int:
    """Return the umask. `os.umask` would change it for other threads."""
    return int(Path("/proc/self/status").read_bytes().partition(b"Umask:")[2].split()[0], 8)


def _import_all() -> None:
    from zmqim import cli
    from zmqim.base import version
    from zmqim.http_api.page_files import page_files
    from zmqim.topology import loading

    for name in (*MODULES, *(f"zmqim.commands.{command}" for command in cli.COMMANDS)):
        import_module(name)
    for listener in entry_points(group="zmqim.gateways"):
        listener.load()
    version.build_text()
    loading.load(loading.shipped("quickstart.toml"), key_needed=False)  # This compiles patterns.
    page_files()
    assert len(os.listdir("/proc/self/task")) == 1, "an import has started a thread"
    gc.freeze()


def _use_huge_pages() -> None:
    """Ask Linux to join the pages of our heap. A fork then copies far fewer page table entries."""
    for line in Path("/proc/self/maps").read_bytes().splitlines():
        addresses, rights, _, _, inode, *_ = line.split()
        if rights == b"rw-p" and inode == b"0":
            start, end = (int(one, 16) for one in addresses.split(b"-"))
            _libc.madvise(ctypes.c_void_p(start), ctypes.c_size_t(end - start), MADV_COLLAPSE)


def _serve(requests: socket.socket) -> Start:
    """Fork for each request, and return only in such a fork. Exit when the client has ended."""
    signal.pthread_sigmask(signal.SIG_SETMASK, signal.valid_signals())  # They are for the client.
    while True:
        request, received, _, _ = socket.recv_fds(requests, REQUEST_BYTES_MAX, DESCRIPTORS_MAX)
        if not request:
            os._exit(0)
        start = Start(**pickle.loads(request))
        reader, writer = os.pipe()
        if (middle := os.fork()) == 0:
            if os.fork():
                os._exit(0)
            if start.has_own_session:
                os.setsid()
            os.write(writer, os.getpid().to_bytes(8))
            requests.detach()
            _keep_only(dict(zip(start.descriptors, received, strict=True)))
            return start
        for fd in (writer, *received):
            os.close(fd)
        os.waitpid(middle, 0)
        try:
            requests.send(os.read(reader, 8))
        except BrokenPipeError:
            os._exit(0)
        os.close(reader)


def _keep_only(descriptors: dict[int, int]) -> None:
    """Give each descriptor the number that is its key, and close all others."""
    found = list(map(int, os.listdir("/proc/self/fd")))
    free = max(*found, *descriptors) + 1
    copies = {number: os.dup2(fd, free + at) for at, (number, fd) in enumerate(descriptors.items())}
    os.closerange(0, free)
    for number, fd in copies.items():
        os.dup2(fd, number)
        os.close(fd)


def _become(start: Start) -> None:
    """Give this fork the state of a new Python."""
    for fd, own in zip(start.namespaces, NAMESPACES, strict=True):
        if not os.path.samestat(os.fstat(fd), os.stat(own)):
            assert _libc.setns(fd, 0) == 0, os.strerror(ctypes.get_errno())
        os.close(fd)
    os.chdir(start.folder)
    os.umask(start.umask)
    for name in os.environ.keys() - start.environment.keys():
        del os.environ[name]
    os.environ.update(start.environment)
    sys.orig_argv, sys.argv = start.words, start.program
    resource.setrlimit(resource.RLIMIT_NOFILE, start.files_max)
    is_buffered = "-u" not in start.flags and not os.environ.get("PYTHONUNBUFFERED")
    for fd, name in enumerate(("stdin", "stdout", "stderr")):
        usual = getattr(sys, name)
        buffering = -1 if is_buffered or fd == 0 else 0
        stream = io.TextIOWrapper(
            open(fd, "wb" if fd else "rb", buffering, closefd=False),  # noqa: SIM115
            usual.encoding,
            usual.errors,
            newline="\n",
            line_buffering=is_buffered and (fd == 2 or os.isatty(fd)),
            write_through=not is_buffered,
        )
        setattr(sys, name, stream)
        setattr(sys, f"__{name}__", stream)


def _next_program(requests: socket.socket) -> Start:
    """Serve, and return only in a fork that must run a program."""
    _become(start := _serve(requests))
    module, *arguments = start.program
    if module.startswith("tools.") or any(word in PARENTS for word in arguments[:1]):
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        if os.fork() == 0:
            ours.detach()
            nothing = os.open(os.devnull, os.O_RDWR)
            _keep_only({0: nothing, 1: nothing, 2: nothing, theirs.fileno(): theirs.fileno()})
            return _next_program(theirs)
        theirs.close()
        Forks(ours).install()
        os.execv = partial(_exec_with_server, ours, os.execv)
    return start


def _exec_with_server(
    requests: socket.socket, execv: Callable[..., Any], python: str, words: list[str]
) -> Any:
    """Let a new Python replace this process, and keep the server. `zmqim join` becomes `up` so."""
    requests.set_inheritable(True)
    execv(python, [python, "-P", __file__, "zmqim", str(requests.fileno()), *words])


def _run_with_server(requests: socket.socket, words: list[str]) -> None:
    requests.set_inheritable(False)
    Forks(requests).install()
    sys.orig_argv, sys.argv = words, words[words.index("-m") + 1 :]
    runpy.run_module(sys.argv[0], run_name="__main__", alter_sys=True)


def _main() -> None:
    requests = socket.socket(fileno=int(sys.argv[2]))
    if words := sys.argv[3:]:
        _run_with_server(requests, words)
        return
    gc.disable()
    _import_all()
    _use_huge_pages()
    gc.enable()
    start = _next_program(requests)
    if added := _added_folder(os.environ):
        sys.path.insert(0, added)
        if Path(added, "sitecustomize.py").exists():
            sys.modules.pop("sitecustomize", None)  # Debian has its own.
            import_module("sitecustomize")
    if "-P" not in start.flags:
        sys.path.insert(0, start.folder)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    for number in start.ignored_signals:
        signal.signal(number, signal.SIG_IGN)
    signal.pthread_sigmask(signal.SIG_SETMASK, start.blocked_signals)
    if not hasattr(sys.modules.get(module := start.program[0]), "__path__"):
        sys.modules.pop(module, None)  # Otherwise runpy warns.
    try:
        runpy.run_module(module, run_name="__main__", alter_sys=True)
    except SystemExit as end:
        if not isinstance(end.code, int | None):
            raise
        _exit(end.code or 0)
    _exit(0)


def _exit(code: int) -> None:
    """End as Python does, but do not free the modules. That would copy most of the memory."""
    threading._shutdown()  # type: ignore[attr-defined]
    atexit._run_exitfuncs()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(code)


if __name__ == "__main__":
    _main()
