"""Control a run of the load generator, from its preparation to the report."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, TypeVar

import msgspec

from zmqim.errors import DeadlinePassed, ZmqimError
from zmqim.ops.bench.peak.plan import Part, Plan, Workload
from zmqim.ops.bench.peak.prepare import prepare
from zmqim.ops.bench.peak.report import report_of
from zmqim.ops.bench.peak.worker import DRAIN_SECONDS, LOGIN_SECONDS, Connected, Failed, Figures
from zmqim.ops.bench.sampling import usages_of
from zmqim.ops.bench.target import Target

LINE_BYTES_MAX = 64 * 2**20
"""Maximum size of a worker's answer, which usually has about 100 KB. When reached: the run
fails."""
FAILED_START = b'{"failed"'
SHOWN_BYTES = 100
"""Number of bytes of an invalid answer that the error message shows."""
WORKER_MODULE = "zmqim.ops.bench.peak.worker"
SLACK_SECONDS = 60.0
SETTLE_SECONDS = 1.0
Syncs = Callable[[], tuple[int, int]]
"""Returns the number of journal syncs and of journal entries of all storage nodes so far."""
Tell = Callable[[str], None]
AnswerT = TypeVar("AnswerT")


class Worker:
    """A worker process, which reads and writes lines."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self.process = process

    async def tell(self, line: bytes) -> None:
        """Write a line to the worker. Raise ZmqimError if the worker has ended."""
        assert self.process.stdin is not None
        with suppress(ConnectionError):
            self.process.stdin.write(line + b"\n")
            await self.process.stdin.drain()
        if self.process.stdin.is_closing():
            raise ZmqimError("A load worker ended too early.")

    async def heard(self, kind: type[AnswerT], seconds: float) -> AnswerT:
        """Return the worker's next answer. Raise ZmqimError if the worker failed, and
        DeadlinePassed if no answer comes in time."""
        try:
            async with asyncio.timeout(seconds):
                line = await self._line()
        except TimeoutError:
            raise DeadlinePassed("A load worker did not answer in time.") from None
        try:
            if not line.startswith(FAILED_START):
                return msgspec.json.decode(line, type=kind)
            text = msgspec.json.decode(line, type=Failed).failed
        except (msgspec.DecodeError, UnicodeDecodeError):
            raise ZmqimError(
                f"The answer of a load worker is invalid: {line[:SHOWN_BYTES]!r}",
                hint="Perhaps another program or library wrote to its standard output.",
            ) from None
        raise ZmqimError(f"A load worker failed: {text}", hint="`zmqim status` may show the cause.")

    async def _line(self) -> bytes:
        """Read the worker's next line. Raise ZmqimError if the line is too long, or if the worker
        has ended."""
        assert self.process.stdout is not None
        try:
            line = await self.process.stdout.readline()
        except ValueError:
            raise ZmqimError(
                f"The answer of a load worker has more than {LINE_BYTES_MAX:,} bytes."
            ) from None
        if not line.endswith(b"\n"):
            code = await self.process.wait()
            when = "in the middle of its answer" if line else "without an answer"
            raise ZmqimError(
                f"A load worker ended with code {code} {when}.",
                hint="Its output above shows the cause.",
            )
        return line


async def measure(
    plan: Plan,
    target: Target,
    workers_count: int,
    syncs: Syncs,
    tell: Tell,
    gateways: Sequence[str] = (),
) -> dict[str, Any]:
    """Register the users of `plan`, run the plan, and return the report. `gateways` lists the
    gateways among the target's processes."""
    tell(f"registering {plan.connections} users")
    tokens, group_seconds = await prepare(plan, target)
    await asyncio.sleep(SETTLE_SECONDS)
    report = await run_plan(plan, target, tokens, workers_count, syncs, tell, gateways)
    if plan.workload is Workload.CROWD:
        report["create_seconds"] = round(group_seconds, 2)
    return report


async def run_plan(
    plan: Plan,
    target: Target,
    tokens: list[str],
    workers_count: int = 1,
    syncs: Syncs = lambda: (0, 0),
    tell: Tell = lambda _: None,
    gateways: Sequence[str] = (),
) -> dict[str, Any]:
    """Run `plan` with users who are registered, and return the report. The field `ended` lists the
    processes that did not run from the start to the end."""
    pids = target.pids
    idle = usages_of(pids)
    workers = [await _start(WORKER_MODULE) for _ in range(workers_count)]
    try:
        tell(f"connecting {plan.connections} clients")
        connect_seconds = await _connect(workers, plan, target.tcp, tokens)
        tell(f"connected in {connect_seconds:.2f} s; warming up {plan.warmup:g} s")
        loads = {f"load-{number}": each.process.pid for number, each in enumerate(workers, 1)}
        for worker in workers:
            await worker.tell(b"go")
        await asyncio.sleep(plan.warmup)
        tell(f"measuring {plan.seconds:g} s")
        before, syncs_before = usages_of(pids | loads), syncs()
        await asyncio.sleep(plan.seconds)
        after, syncs_after = usages_of(pids | loads), syncs()
        figures = [
            await worker.heard(Figures, DRAIN_SECONDS + SLACK_SECONDS + plan.seconds)
            for worker in workers
        ]
    finally:
        for worker in workers:
            if worker.process.returncode is None:
                worker.process.kill()
            await worker.process.wait()
    made = (syncs_after[0] - syncs_before[0], syncs_after[1] - syncs_before[1])
    ended = sorted(pids.keys() - after.keys())
    return report_of(plan, figures, connect_seconds, before, after, idle, made, ended, gateways)


async def _start(module: str) -> Worker:
    """Start a worker process that runs `module`, with pipes for its standard input and output."""
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-P",  # Never import a module from the current folder instead of a package.
        "-m",
        module,
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        limit=LINE_BYTES_MAX,
    )
    return Worker(process)


async def _connect(
    workers: list[Worker], plan: Plan, targets: list[tuple[str, int]], tokens: list[str]
) -> float:
    """Divide the connections among the workers. Return the seconds until all were open.

    Each share but the last is even, so that the two partners of a pair have the same worker.
    """
    share = plan.connections // len(workers)
    share += share % 2
    for number, worker in enumerate(workers):
        first = number * share
        last = plan.connections if number == len(workers) - 1 else first + share
        host, port = targets[number % len(targets)]
        part = Part(plan, first, last - first, host, port, tokens[first:last])
        await worker.tell(msgspec.json.encode(part))
    seconds = LOGIN_SECONDS + SLACK_SECONDS + plan.connections / 100
    answers = await asyncio.gather(*(worker.heard(Connected, seconds) for worker in workers))
    return max(answer.connected for answer in answers)
