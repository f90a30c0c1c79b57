"""An answer that a bot streams to a group over the HTTP API, word by word."""

from __future__ import annotations

from typing import Any

from helpers.clients.http_calls import Api
from helpers.clients.raw_client import fresh

GROUP = 2


class Answer:
    """A message of a bot in a group, and the events that are added to it."""

    def __init__(self, api: Api, members: list[str], bot: str = "") -> None:
        self.api = api
        self.bot = bot or fresh("bot")
        self.group = fresh("group")
        self.number = fresh("answer")
        self.count = 0
        api.done(
            "/channel", channel_id=self.group, channel_type=GROUP, subscribers=[self.bot, *members]
        )

    def begin(self, text: str = "…") -> None:
        named = {"channel_type": GROUP, "client_msg_no": self.number, "setting": 2}
        self.message_id = self.api.sent(self.bot, self.group, text, **named)["message_id"]

    def event(self, kind: str, payload: dict[str, Any] | None = None, **more: object) -> Any:
        self.count += 1
        body = {
            "channel_id": self.group,
            "channel_type": GROUP,
            "from_uid": self.bot,
            "client_msg_no": self.number,
            "event_id": f"{self.number}-{self.count}",
            "event_type": f"stream.{kind}",
            "payload": payload,
            **more,
        }
        return self.api.post("/message/event", **body)

    def added(self, kind: str, payload: dict[str, Any] | None = None, **more: object) -> Any:
        status, answer = self.event(kind, payload, **more)
        assert status == 200, answer
        return answer["data"]

    def word(self, number: int) -> Any:
        return self.added("delta", {"kind": "text", "delta": f"w{number} "})

    def history(self, uid: str, **more: object) -> Any:
        named = {"channel_id": self.group, "channel_type": GROUP, "login_uid": uid}
        (message,) = self.api.done("/channel/messagesync", **named, **more)["messages"]
        return message

    def synced(self, uid: str, after: int, **more: object) -> Any:
        named = {"channel_id": self.group, "channel_type": GROUP, "from_uid": uid}
        named |= {"client_msg_no": self.number, "from_msg_event_seq": after}
        return self.api.done("/message/eventsync", **named, **more)["data"]


def text_of(upto: int) -> str:
    return "".join(f"w{number} " for number in range(upto))
