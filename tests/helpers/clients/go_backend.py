"""The calls and webhooks of a widely used chat backend in Go: TangSengDaoDaoServer with its client
library.

`Backend` makes the library's calls with the same bodies, including zero values, and without an API
key. `BackendWebhook` reads events as the server does. Both decode as strictly as Go: a number that
does not fit its type is an error, and so is an object instead of a list.
"""

from __future__ import annotations

import json
from typing import Annotated, Any, TypeVar

import msgspec
from helpers.clients.http_calls import Api
from helpers.real.webhook_application import Application
from msgspec import Meta, Struct

from zmqim.chat.channels import person_channel_id

T = TypeVar("T")
Uint8 = Annotated[int, Meta(ge=0, lt=1 << 8)]
Uint32 = Annotated[int, Meta(ge=0, lt=1 << 32)]
Int32 = Annotated[int, Meta(ge=-(1 << 31), lt=1 << 31)]
Int64 = Annotated[int, Meta(ge=-(1 << 63), le=(1 << 63) - 1)]

APP, WEB = 0, 1
SLAVE, MASTER = 0, 1
PERSON, GROUP = 1, 2
BANNED = 19


class Header(Struct):
    no_persist: int = 0
    red_dot: int = 0
    sync_once: int = 0


class Message(Struct):
    """A message of history or of a webhook."""

    header: Header
    payload: bytes
    message_id: Int64
    message_seq: Uint32
    setting: Uint8 = 0
    client_msg_no: str = ""
    from_uid: str = ""
    channel_id: str = ""
    channel_type: Uint8 = 0
    expire: Uint32 = 0
    timestamp: Int32 = 0


class OfflineMessage(Message, kw_only=True):
    to_uids: list[str] = []
    compress: str = ""


class TokenAnswer(Struct):
    status: int


class OnlineStatus(Struct):
    uid: str
    device_flag: Uint8
    online: int


class Conversation(Struct):
    channel_id: str
    channel_type: Uint8
    unread: int
    timestamp: Int64
    last_msg_seq: Int64
    last_client_msg_no: str
    offset_msg_seq: Int64
    version: Int64
    recents: list[Message]


class Backend:
    """The library's calls about users and conversations."""

    def __init__(self, url: str) -> None:
        self._api = Api(url, headers={})

    def _ask(self, path: str, body: object, kind: type[T]) -> T:
        status, answer = self._api.call("POST", path, body)
        assert status == 200, answer
        return msgspec.convert(answer, kind)

    def update_token(self, uid: str, token: str, flag: int, level: int) -> int:
        """Return the status: 200, or 19 for a banned user."""
        body = {"uid": uid, "token": token, "device_level": level, "device_flag": flag}
        return self._ask("/user/token", body, TokenAnswer).status

    def quit_device(self, uid: str, flag: int) -> None:
        self._ask("/user/device_quit", {"uid": uid, "device_flag": flag}, TokenAnswer)

    def online(self, *uids: str) -> list[OnlineStatus]:
        return self._ask("/user/onlinestatus", list(uids), list[OnlineStatus])

    def route(self, uid: str) -> dict[str, Any]:
        status, answer = self._api.call("GET", f"/route?uid={uid}")
        assert status == 200
        return msgspec.convert(answer, dict[str, Any])

    def conversations(
        self, uid: str, version: int = 0, last_msg_seqs: str = "", msg_count: int = 10
    ) -> dict[str, Conversation]:
        """Return the conversations of a user by channel id. Leave out conversations without
        messages, as the backend does."""
        body = {
            "uid": uid,
            "version": version,
            "last_msg_seqs": last_msg_seqs,
            "msg_count": msg_count,
            "larges": [],
        }
        found = self._ask("/conversation/sync", body, list[Conversation])
        return {one.channel_id: one for one in found if one.recents}

    def clear_unread(self, uid: str, channel_id: str, channel_type: int, unread: int = 0) -> None:
        body = {
            "uid": uid,
            "channel_id": channel_id,
            "channel_type": channel_type,
            "unread": unread,
            "message_seq": 0,
        }
        self._ask("/conversations/setUnread", body, TokenAnswer)

    def delete_conversation(self, uid: str, channel_id: str, channel_type: int) -> None:
        body = {"uid": uid, "channel_id": channel_id, "channel_type": channel_type}
        self._ask("/conversations/delete", body, TokenAnswer)


class BackendWebhook(Application):
    """Uses the events of the webhook as the server does. It answers 400 to an event that it cannot
    use."""

    def __init__(self) -> None:
        super().__init__()
        self.has_database = True
        self.stored: dict[int, tuple[str, str]] = {}
        """By message id: the canonical channel id and the text."""
        self.pushed: list[tuple[str, str]] = []
        """The notifications to phones, as pairs of uid and text."""
        self.online: dict[tuple[str, int], bool] = {}
        """By uid and device flag: True if the device is online."""

    def take(self, path: str, headers: dict[str, str], body: bytes) -> int:
        """Use an event, and return the HTTP status of the answer."""
        status = super().take(path, headers, body)
        if status != 200:
            return status
        try:
            self._use(path.rpartition("event=")[2], body)
        except ValueError:  # Of msgspec and json too.
            self.refused += 1
            return 400
        return 200

    def _use(self, event: str, body: bytes) -> None:
        if event == "msg.notify":
            self._store(msgspec.json.decode(body, type=list[Message]))
        elif event == "msg.offline":
            self._push(msgspec.json.decode(body, type=OfflineMessage))
        elif event == "user.onlinestatus":
            for status in msgspec.json.decode(body, type=list[str]):
                self._note(status)

    def _store(self, messages: list[Message]) -> None:
        if not self.has_database:
            raise ValueError("the database is away")
        for message in messages:
            if message.header.sync_once or message.header.no_persist:
                continue
            channel_id = message.channel_id
            if message.channel_type == PERSON:
                channel_id = person_channel_id(message.from_uid, channel_id)
            self.stored[message.message_id] = channel_id, message.payload.decode()

    def _push(self, message: OfflineMessage) -> None:
        assert not message.compress
        if not message.to_uids:
            return
        content = json.loads(message.payload)
        if "type" not in content:
            raise ValueError("the payload has no type")
        if not message.header.sync_once:
            self.pushed += [(uid, content["content"]) for uid in message.to_uids]

    def _note(self, status: str) -> None:
        uid, flag, online, _, of_device, _ = status.split("-")
        if online == "0" and int(of_device):
            return  # Another session with this flag is open still.
        self.online[uid, int(flag)] = online == "1"
