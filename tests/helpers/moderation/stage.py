"""A public app in one thread: the HTTP API, a gateway's core, one partition, files and a search
index. The test moves the clock, and lets erasure jobs make one write after the other."""

import asyncio
import io
import secrets
import sys
import time
from contextlib import contextmanager
from functools import cache
from itertools import count
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from types import SimpleNamespace
from urllib.parse import urlencode

import msgspec
import pytest
from helpers.clients.me_rig import ALL_FEATURES, MeRig
from helpers.cores.gateway_rig import Rig, connect_packet, send_packet, to_client
from helpers.cores.http_rig import KEY, ORIGIN
from helpers.cores.search_rig import SearchRig
from PIL import Image

from zmqim.base.system.wall_clock import CLOCK
from zmqim.bus.messages import ItemKind, OnlineSession
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.tickets import split_ticket
from zmqim.gateway.budgets.port import BudgetPort
from zmqim.gateway.jobs.erasure import runner
from zmqim.gateway.uploads.decoder import _picture_in
from zmqim.gateway.uploads.store import FileStore
from zmqim.http_api.account.places import ExportPlaces
from zmqim.http_api.serving.signature import signature_of
from zmqim.http_api.wire.exchange import HttpRequest, RequestBody
from zmqim.releases import CURRENT
from zmqim.wkproto.packets import Sendack

DAY = 86_400
EVIDENCE_DAYS = 30
LIMITS = {
    "messages": (6, 60),
    "strangers": (3, DAY),
    "additions": (5, DAY),
    "groups": (2, DAY),
    "reports": (3, DAY),
}
"""A user's amount, and its period in seconds. Below 8, a gateway reports each use."""
_BOUNDS = {
    "GROUPS_PER_DAY_MAX": LIMITS["groups"][0],
    "REPORTS_PER_DAY_MAX": LIMITS["reports"][0],
    "REPORTS_OF_USER_MAX": 2,
    "REPORTS_MAX": 6,
    "OPEN_EXPORTS_MAX": 4,
    "REFUSAL_SECONDS": 0,
}
"""The bounds in the source, lowered so that a few calls reach them."""
_SETTINGS = f"""{ALL_FEATURES}
me.access_seconds = 1_000_000_000
me.evidence_days = {EVIDENCE_DAYS}
chat.threads = true
me.hide_blocked = true
me.stream_uids = ["*"]
public.known_uids_only = true
public.channel_types = ["person", "group", "customer_service"]
public.messages_per_minute = {LIMITS["messages"][0]}
public.strangers_per_day = {LIMITS["strangers"][0]}
public.additions_per_day = {LIMITS["additions"][0]}
notifications.webpush.contact = "mailto:ops@example.com"
"""
_START_MS = 1_790_000_000_000


@contextmanager
def open_stage():
    """Yield a stage on which the same calls always have the same results."""
    with pytest.MonkeyPatch.context() as patch, TemporaryDirectory() as folder:
        patch.setattr(secrets, "_sysrand", Random(0))
        for name, value in _BOUNDS.items():
            replace_everywhere(patch, name, value)
        with asyncio.Runner() as loop:
            stage = Stage(Path(folder), loop.get_loop(), patch)
            try:
                yield stage
            finally:
                stage.close()


def replace_everywhere(patch, name, value):
    """Replace a name in each module of zmqim that has it."""
    for module in _modules_with(name):
        patch.setattr(module, name, value)


@cache
def _modules_with(name):
    ours = [module for path, module in sys.modules.items() if path.startswith("zmqim.")]
    found = [module for module in ours if name in vars(module)]
    assert found, f"zmqim has no {name}"
    return found


class _PublicApp(MeRig):
    settings = _SETTINGS

    def __init__(self, partitions):
        files = f'files.folder = "{self.files}"\n'
        super().__init__(f"partitions = {partitions}\n{self.settings}{files}")

    def restart(self, **listener):
        if listener:  # The first application needs the stage's clock.
            super().restart(**listener)


class Stage(SearchRig, _PublicApp):
    def __init__(self, folder, loop, patch):
        self.files = folder / "files"
        self.files.mkdir()
        super().__init__(folder)
        self.run, self._event_loop = loop.run_until_complete, loop
        self._loop = SimpleNamespace(call=lambda function: function())
        self._numbers = count(1)
        self._held_writes, self._downloads = [], []
        self.partition.hlc = _START_MS << 16
        self.partition.apply(RaiseVersion(CURRENT.log_version))
        (folder / "secrets").mkdir()
        self.port.context.data = folder
        self.port.online_sessions = _everybody
        self.port.thumbnails = SimpleNamespace(of=_thumbnail)
        self.port.files = self.run(self._file_store())
        self._replace_clocks(patch)
        self._start_gateway()

    async def _file_store(self):
        return FileStore(self.port.context.topology, self.files, b"")

    def _replace_clocks(self, patch):
        def seconds():
            return (self.now_ms - _START_MS) / 1_000

        patch.setattr(ExportPlaces.__init__, "__defaults__", (seconds,))
        patch.setattr(CLOCK, "read", lambda: self.now_ms)
        for module in _modules_with("monotonic"):
            if module.monotonic is time.monotonic:
                patch.setattr(module, "monotonic", seconds)
        tools = runner.tools_of(self.port)._replace(
            clock_ms=lambda: self.now_ms, sleep_ms=lambda ms: asyncio.sleep(0)
        )
        patch.setattr(runner, "tools_of", lambda port: tools)

    def close(self):
        self._stop_gateway()
        self.run(self.port.files.close())
        self.indexer.close()

    @property
    def now_ms(self):
        return self.partition.hlc >> 16

    def wait(self, seconds):
        self.partition.hlc += seconds * 1_000 << 16
        self.partition.wall_ms = self.now_ms
        self.gateway.now += seconds * 1_000

    def restart_gateway(self):
        """Replace the gateway with one that remembers nothing, and takes over the open jobs."""
        self._stop_gateway()
        self._start_gateway()

    def _stop_gateway(self):
        self._jobs._waiting.clear()
        for run in self._jobs._runs.values():
            run.cancel()
        while self._downloads:
            self.run(self._downloads.pop().close())
        self.run(self._until_idle())
        self._held_writes.clear()

    def _start_gateway(self):
        port, gateway = self.port, Rig()
        gateway.core._random = Random(next(self._numbers))  # Equal request ids count as repeats.
        gateway.core.limit_users(port.context.topology)
        gateway.up()
        self.gateway = port._gateway = gateway
        port.budgets = BudgetPort(gateway.core.budgets, lambda: gateway.now, lambda: None)
        port.alive = (port.name,)
        shared = {name: getattr(port, name) for name in ("context", "count", "name", "view")}
        self._jobs = runner.ErasureJobs(SimpleNamespace(ask=self._ask_for_job, **shared))
        self.restart(has_pages=False, erasure_jobs=self._jobs)
        self.run(self._jobs.poll(0))

    @property
    def erasing(self):
        """The uids whose erasure jobs are under way."""
        return {*self._jobs._runs, *self._jobs._waiting}

    async def _ask_for_job(self, kind, *request):
        if kind != ItemKind.READ:
            self._held_writes.append(turn := asyncio.Event())
            await turn.wait()
        return await self.port.ask(kind, *request)

    def let_jobs_write(self, writes):
        """Let the erasure jobs make at most so many writes."""
        self.run(self._until_idle())
        while writes and self._held_writes:
            self._held_writes.pop(0).set()
            self.run(self._until_idle())
            writes -= 1

    async def _until_idle(self):
        await asyncio.sleep(0)
        while self._event_loop._ready:
            await asyncio.sleep(0)

    def request(self, route, fields, token=None, *, reads_slowly=False):
        """Make a user's call, or without a token a backend's call. Return (status, answer)."""
        types, query, body = signature_of(route.fn), b"", msgspec.json.encode(fields)
        if types.query is not None:
            query, body = urlencode(fields).encode(), _picture() if types.takes_file else b""
        path = route.path if token is None else f"/me{route.path}"
        headers = [(b"authorization", f"Bearer {KEY if token is None else token}".encode())]
        request = HttpRequest(route.method, path, query, headers, RequestBody.of(body), ORIGIN)
        response = self.run(self.app(request))
        if response.stream is not None:
            self.run(self._download(response.stream, reads_slowly))
        if token is not None:
            self._answer_gateway()
        is_json = response.body.startswith((b"{", b"["))
        return response.status, msgspec.json.decode(response.body) if is_json else {}

    async def _download(self, stream, reads_slowly):
        if reads_slowly:
            self._downloads.append(stream)
            for _ in range(2):
                await anext(stream.parts, None)
        else:
            assert [part async for part in stream.parts]
            await stream.close()

    def send(self, uid, channel_id, **fields):
        """Connect, send a message and leave. Return the SENDACK, or None after a refused login."""
        gateway, session = self.gateway, next(self._numbers)
        gateway.accept(session)
        gateway.packets(session, connect_packet(uid))
        packets = to_client(self._answer_gateway(), session)
        if [packet.reason for packet in packets] == [1]:
            gateway.packets(session, send_packet(channel_id, **fields))
            packets = to_client(self._answer_gateway(), session)
            assert isinstance(packets[-1], Sendack)
        gateway.core.session_closed(gateway.now, session)
        self._answer_gateway()
        return packets[-1] if isinstance(packets[-1], Sendack) else None

    def _answer_gateway(self):
        gateway, effects = self.gateway, []
        while new := gateway.turn():
            effects += new
            gateway.admit(new)
            for item in list(gateway.asked):
                gateway.answer(item, self.port._result(item.kind, split_ticket(item.body)[1]))
        return effects


async def _everybody(uids):
    return [OnlineSession(uid, 0, 0, "gateway-1") for uid in uids]


async def _thumbnail(spool, uid):
    """Run the decoder without its child process."""
    return _picture_in(io.BytesIO(spool.file.read(0, spool.size)))


@cache
def _picture():
    content = io.BytesIO()
    Image.new("RGB", (8, 8)).save(content, "PNG")
    return content.getvalue()
