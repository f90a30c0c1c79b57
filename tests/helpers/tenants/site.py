"""A site whose tenants have equal names after their prefixes, and use each feature."""

import asyncio
import base64
import json
import re
import secrets
from contextlib import contextmanager
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from urllib.parse import urlencode, urlsplit

import pytest
from helpers.clients.me_rig import ALL_FEATURES
from helpers.cores.http_rig import KEY, ORIGIN
from helpers.moderation.stage import Stage, _picture
from helpers.schemas.watch import note_answer

from zmqim.chat.channels import SYSTEM_UID
from zmqim.chat.operations import decode_operation
from zmqim.chat.tenants import tenants_of
from zmqim.chat.tickets import split_ticket
from zmqim.gateway.jwts.checker import JwtChecker
from zmqim.gateway.jwts.keys import read_local_keys
from zmqim.http_api.groups.codes import Code, read_code
from zmqim.http_api.wire.exchange import HttpRequest, RequestBody
from zmqim.storage.disk.interface import END_OF_KEYS
from zmqim.storage.disk.memory import MemoryRowStore
from zmqim.topology.chat_settings import CHANNEL_TYPES

BOT, ROBOT = "bot", "robot"
"""A shared uid, and a system uid."""
PREFIXES = ("acme:", "globex:", "")
JWT_SECRET = "s" * 32
NONE = "-none"
"""The ending of the names that nobody has created."""
PEOPLE = ("ada", "bob", "cid", "dan")
"""An owner, a member, somebody who has asked to join, and a stranger."""
CHANNELS = {2: "team", 4: "town", 6: "news", 7: "data", 8: "today", 9: "show", 12: "crew", 99: "x"}
TUS = {"Tus-Resumable": "1.0.0"}
WEB_PUSH = {
    "p256dh": "BGsX0fLhLEJH-Lzm5WOkQPJ3A32BLeszoPShOUXYmMKW"
    "T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU",
    "auth": "dGhlIG5ldyBzZWNyZXQuLg",
}


def encoded(payload):
    return base64.b64encode(json.dumps(payload).encode()).decode()


def token_of(uid):
    return f"token of {uid}"


class Company:
    """The names and ids of one tenant. With `ending`, those of things that do not exist."""

    def __init__(self, prefix, ending=""):
        self.prefix, self._ending = prefix, ending
        self.ada, self.bob, self.cid, self.dan = map(self.name, PEOPLE)
        self.team, self.show = self.name("team"), self.name("show")
        self.secret = f"secret{len(prefix)}"
        self.push_token = f"https://fcm.googleapis.com/fcm/send/{self.secret[::-1]}{ending}"
        self.ids, self.files, self.messages, self.rows = {}, [], {}, {}

    def name(self, name):
        return f"{self.prefix}{name}{self._ending}"

    def channels(self):
        """Return a channel of each type and form, as `ada` names it."""
        shop = self.name("shop")
        return [
            *((kind, self.name(name)) for kind, name in CHANNELS.items()),
            *((1, self.bob), (3, shop), (3, f"{self.ada}|{shop}"), (10, self.ada), (11, self.bob)),
            *((5, f"{self.name('town')}@topic"), (5, self.name("topic"))),
        ]

    def channels_for(self, stranger):
        """Return all channels in which a user of the company `stranger` could name this one."""
        pairs = (stranger.ada, self.bob), (self.bob, stranger.ada), (self.ada, self.bob)
        return [
            *self.channels(),
            *((kind, "@".join(pair)) for kind in (1, 11) for pair in (*pairs, (self.ada, BOT))),
            (3, f"{stranger.ada}|{self.name('shop')}"),
            (3, f"{self.ada}|{stranger.name('shop')}"),
            (3, f"{BOT}|{self.name('shop')}"),
            (5, f"{self.name('town')}@{stranger.name('topic')}"),
        ]

    def owns(self, name):
        """Return True if a uid or a part of a channel's id is of this company."""
        names = {self.name(one) for one in (*PEOPLE, *CHANNELS.values(), "shop")}
        return bool(names.intersection(re.split("[@|]", name)))

    def ghost(self):
        """Return a company of the same tenant, none of whose names and ids exists."""
        ghost = Company(self.prefix, NONE)
        ghost.messages = {
            one: self.messages[real]
            for one, real in zip(ghost.channels(), self.channels(), strict=True)
        }
        ghost.files = [one[31::-1] + one[32:] for one in self.files]
        ghost.ids = {
            "message_id": str(int(self.ids["message_id"]) + 10**15),
            "report_id": str(int(self.ids["report_id"]) + 10**15),
            "link_id": self.ids["link_id"][::-1],
            "upload_id": self.ids["upload_id"][31::-1] + self.ids["upload_id"][32:],
            "code": Code(read_code(self.ids["code"]).secret, ghost.team).text,
        }
        return ghost


class Site(Stage):
    """The HTTP API, a gateway's core and one partition. `reset` undoes all later changes."""

    settings = f"""{ALL_FEATURES}
defaults = "0.8"
chat = {{ tenant_separator = ":", shared_uids = ["{BOT}"] }}
me.access_seconds = 1_000_000_000
me.calls_per_second = 10_000
me.stream_uids = ["*"]
public.channel_types = {json.dumps(CHANNEL_TYPES)}
public.messages_per_minute = 10_000
files.private = true
files.remove_location = false
notifications.webpush.contact = "mailto:ops@example.com"
jwt = {{ issuer = "a", algorithms = ["HS256"], audience = "b", secret_env = "JWT", guests = true }}
"""

    def fill(self):
        self.port.system_uids = frozenset((SYSTEM_UID, ROBOT))
        self.tokens = {"": KEY}
        for uid in (BOT, ROBOT):
            self._add_user(uid, f"name of {uid}")
        self.acme, self.globex, self.plain = companies = [Company(one) for one in PREFIXES]
        for company in companies:
            before = self._rows()
            self._fill(company)
            company.rows = {key: row for key, row in self._rows().items() if key not in before}
        self._saved, self._hlc = self._rows(), self.partition.hlc
        for company in companies:  # Later companies have changed the common counters.
            company.rows = {k: row for k, row in company.rows.items() if self._saved.get(k) == row}
        self.reset()

    def _start_gateway(self):
        jwt = self.port.context.topology.jwt
        self.port.jwt_checker = JwtChecker(jwt, read_local_keys(jwt, by_line=True).keys)
        super()._start_gateway()
        core = self.gateway.core
        core.separate_tenants(tenants_of(self.port.context.topology.chat))
        core.datasource_answered([ROBOT])
        core.accept_jwts(self.port.jwt_checker)
        core.offer_presence(self.gateway.now, True, True)
        core.offer_read_marks(True)

    # ---- requests --------------------------------------------------------------------------------

    def fetch(self, uid, method, path, query=(), body=b"", headers=()):
        """Make a request of a user, or for the uid "" of the backend. Return the status, the
        headers and the whole body."""
        sent = {"Authorization": f"Bearer {self.tokens[uid]}", **dict(headers)}
        fields = [(name.lower().encode(), str(value).encode()) for name, value in sent.items()]
        query = urlencode(query).encode()
        self.gateway.now += 1_000  # The budgets of users refill.
        request = HttpRequest(method, path, query, fields, RequestBody.of(body), ORIGIN)
        response = self.run(self.app(request))
        body = self.run(_whole(response.stream)) if response.stream else response.body
        kind = dict(response.headers).get(b"content-type", b"").decode()
        note_answer(method, path, response.status, kind, body)
        self._answer_gateway()
        return response.status, dict(response.headers), body

    def answer_gateway(self):
        """Answer the gateway's requests, also those of its timers, and return its effects."""
        for item in list(self.gateway.asked):
            self.gateway.answer(item, self.port._result(item.kind, split_ticket(item.body)[1]))
        return self._answer_gateway()

    def ask_as(self, uid, path, /, **fields):
        """POST as a user, or for the uid "" as the backend. Return the status and the JSON."""
        path = f"/me{path}" if uid else path
        status, _, body = self.fetch(uid, "POST", path, body=json.dumps(fields).encode())
        return status, json.loads(body)

    def do(self, uid, path, /, **fields):
        status, answer = self.ask_as(uid, path, **fields)
        assert status == 200, (path, answer)
        return answer

    def say(self, uid, kind, name, payload, **fields):
        """Send a message in a user's name, and return its id."""
        fields |= {"from_uid": uid, "channel_type": kind, "channel_id": name}
        sent = self.do("", "/message/send", payload=encoded(payload), **fields)
        return sent["data"]["message_idstr"]

    def _upload(self, uid, path, **query):
        status, _, body = self.fetch(uid, "POST", f"/me{path}", query, _picture())
        assert status == 200, body
        return json.loads(body)["file_id"]

    # ---- contents --------------------------------------------------------------------------------

    def _add_user(self, uid, name):
        self.do("", "/user/token", uid=uid, token=token_of(uid))
        self.do("", "/user/profile_set", uid=uid, name=name)
        self.tokens[uid] = self.do("", "/me/login", uid=uid, token=token_of(uid))["access_token"]

    def _fill(self, company):
        ada, bob, cid, dan = people = company.ada, company.bob, company.cid, company.dan
        secret, ids, do = company.secret, company.ids, self.do
        text = {"type": 1, "content": secret, "mention": {"uids": [bob]}}
        for uid in people:
            self._add_user(uid, secret)
        for kind, name in company.channels():
            channel = {"channel_type": kind, "channel_id": name}
            if kind not in (1, 11) and "@" not in name:
                do("", "/channel", **channel, subscribers=[ada, bob, BOT], open=int(kind == 9))
            company.messages[kind, name] = self.say(ada, kind, name, text, client_msg_no="1")
        self.say(bob, 1, ada, text)
        self.say(BOT, 1, ada, text)
        self.say(ada, 1, bob, text, header={"sync_once": 1})

        team, show = {"channel_id": company.team, "channel_type": 2}, company.show
        first = {**team, "message_id": company.messages[2, company.team]}
        ids["message_id"] = first["message_id"]
        do("", "/group/set_role", **team, uids=[ada, BOT], role="owner")
        do(ada, "/group/update", **team, name=secret)
        self.say(bob, 2, company.team, {**text, "thread": 1})
        ids["stream_id"] = self.say(ada, 2, company.team, text, client_msg_no="2", setting=2)
        delta = {"event_id": "1", "event_type": "stream.delta", "payload": {"delta": secret}}
        do(ada, "/message/event", **team, client_msg_no="2", **delta)
        do(bob, "/message/react", **first, emoji="👍")
        do(bob, "/message/pin", **first)
        do(bob, "/conversations/clearUnread", **team)
        do(bob, "/conversations/settings", **team, pinned=True)
        do(bob, "/user/block", uids=[dan])
        link = do(ada, "/group/link_create", **team, needs_approval=True)
        ids |= {"code": link["code"], "link_id": link["link_id"]}
        do(cid, "/group/join", code=link["code"])
        reported = {**team, "message_id": self.say(bob, 2, company.team, text)}
        ids |= do(ada, "/report/create", **reported, reason="spam", comment=secret)
        do(ada, "/notifications/register", service="webpush", token=company.push_token, **WEB_PUSH)

        message = {"client_msg_no": "1", "name": f"{secret}.png"}
        company.files = [
            self._upload(ada, "/file/upload", **team, **message),
            self._upload(ada, "/file/upload", channel_id=show, channel_type=9, **message),
        ]
        ids["avatar"] = self._upload(bob, "/user/avatar")
        query, headers = {**team, "client_msg_no": "3"}, {**TUS, "Upload-Length": 4}
        _, answered, _ = self.fetch(ada, "POST", "/me/file/uploads", query, headers=headers)
        ids["upload_id"] = urlsplit(answered[b"location"].decode()).path.rpartition("/")[2]

    # ---- changes ---------------------------------------------------------------------------------

    def _rows(self):
        self.partition.turn()
        return dict(self.partition.store.scan(b"", END_OF_KEYS))

    def reset(self):
        """Return to the rows after `fill`, with a gateway that remembers nothing."""
        partition = self.partition
        partition.store = MemoryRowStore()
        partition.store.write(list(self._saved.items()))
        partition.open()
        partition.hlc, self._entries = self._hlc, getattr(self, "_entries", len(partition.log))
        del partition.log[self._entries :]
        partition.notices.clear()
        self.port.drafts.clear()
        secrets._sysrand.seed(1)
        self.restart_gateway()

    @property
    def writes(self):
        """The operations since the last reset."""
        return [decode_operation(body) for _, body in self.partition.log[self._entries :]]

    def harm_to(self, company):
        """Return what has changed at a company since the last reset, or was sent to its users."""
        told = [notice for _, notice in self.partition.notices]
        found = [
            one
            for one in (*self.writes, *told, *self.port.drafts)
            for field in ("uid", "channel_id", "uids")
            for value in [getattr(one, field, "")]
            if any(map(company.owns, [value] if isinstance(value, str) else value))
        ]
        rows = self._rows() if self.writes else self._saved
        return found + [key for key, row in company.rows.items() if rows.get(key) != row]


async def _whole(stream):
    try:
        return b"".join([bytes(part) async for part in stream.parts])
    finally:
        await stream.close()


@contextmanager
def open_site():
    with pytest.MonkeyPatch.context() as patch, TemporaryDirectory() as folder:
        patch.setattr(secrets, "_sysrand", Random(0))
        patch.setenv("JWT", JWT_SECRET)
        with asyncio.Runner() as loop:
            site = Site(Path(folder), loop.get_loop(), patch)
            try:
                site.fill()
                yield site
            finally:
                site.close()
