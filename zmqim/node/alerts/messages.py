"""The text of an alert message, and its request in the format of each receiver. This module is
pure.

With `[alerts]` in the topology, a lasting problem sends an alert within five minutes. You get a
reminder each day, and a last message a minute after the problem has ended:

    zmqim shop on host-1: process_down (storage-1) has begun. A process does not serve.
    Next step: `zmqim status` on its host says why. …

A message has only fixed text and names from the topology, so it has no user's text, no path of the
server and no secret. Run `zmqim status` for the details.

| case | what you get |
|---|---|
| one problem causes others | one alert about the cause, which also names each worse effect |
| a worse effect begins after that alert | a further alert |
| a further process or host goes down | an alert that lists all of them |
| a problem returns soon | an alert; each time, its end waits 4 times longer, up to 256 minutes |
| `zmqim up` restarts | no repeated alert, and no lost end |
| the receiver fails | retries after 1, 2, 4 and up to 30 minutes; 50 tries for a past problem |

If the last alert or heartbeat has failed, `zmqim status` has the note *Alerts fail* or *Heartbeats
fail*. Correct the file with the address, or correct the variable and restart `zmqim up`. Then run
`zmqim doctor --test-alert`, which sends a message with the name `test`.

With several hosts, the hosts agree on one sender for each problem of the cluster. They do the same
for problems that many hosts often have at once, so one alert lists all hosts whose backups fail.
Another host takes over if the sender fails. Up to three hosts call the heartbeat.

An alert can arrive twice if its host dies just after sending it, or if the receiver accepts it
without a response. If a start fails while no other host runs yet, `host_down` can follow its alert.
A server that is lost completely sends no end for its open problems. zmqim remembers the sent alerts
in a file `*.alerts` beside the witness file, or else in `<data>/run/alerts`.
"""

from __future__ import annotations

import base64
import hmac
import json
import re
from contextlib import suppress
from typing import Any, Final, NamedTuple

from yarl import URL

from zmqim.base.formats.words import listed
from zmqim.node.alerts.core import Message, Stage
from zmqim.node.status.kinds import UNCLEAN_STOP
from zmqim.node.status.problem import Kind

TEST: Final = Message(
    Kind("test", "This is a test by `zmqim doctor`. Alerts reach you.", ""), Stage.ENDED
)
_VERBS: Final = {Stage.BEGAN: "has begun", Stage.LASTS: "still lasts", Stage.ENDED: "has ended"}
_CODE_KEYS: Final = ("errcode", "code", "StatusCode")
"""The fields of a response with a result code. An earlier API of Feishu has only StatusCode."""
_SUCCESS: Final = re.compile(r"0+|2\d\d|ok|success", re.IGNORECASE)
_NUMBER: Final = re.compile(r"-?\d{1,10}")


class Receiver(NamedTuple):
    """Where messages go, and who sends them. Never log this."""

    format: str
    url: str
    secret: str
    cluster: str
    host: str


def text_of(message: Message, cluster: str, host: str) -> str:
    """Return the text of an alert: the cluster, the host, the problem and its stage. Unless the
    problem has ended, add the operator's next step. The text stays below the limits of Discord
    (2,000 characters) and WeCom (2,048 bytes)."""
    kind, stage, subjects, effects = message
    head = f"zmqim {cluster} on {host}: {kind.name}"
    if message is TEST:
        return f"{head}. {kind.what}"
    if kind is UNCLEAN_STOP:
        return f"{head}. {kind.what}\nNext step: {kind.step}"
    head += f"{f' ({listed(subjects)})' if subjects else ''} {_VERBS[stage]}."
    if stage is Stage.ENDED:
        return f"{head} The problem was: {kind.what}"
    worse = "".join(f"\nAlso {one.name}: {one.what}" for one in effects)
    return f"{head} {kind.what}{worse}\nNext step: {kind.step}"


def request_of(receiver: Receiver, message: Message, wall_ms: int) -> tuple[URL, dict[str, Any]]:
    """Return the address and the JSON body of a POST. Raise ValueError for a wrong address, with a
    text that leaves the address out."""
    url, text = http_url(receiver.url), text_of(message, receiver.cluster, receiver.host)
    match receiver.format:
        case "slack":
            return url, {"text": text}
        case "discord":
            return url, {"content": text}
        case "telegram":
            if not url.query.get("chat_id"):
                raise ValueError("the address must end with /sendMessage?chat_id=NUMBER")
            return url, {"chat_id": url.query["chat_id"], "text": text}
        case "ntfy":
            # ntfy takes JSON only at its root. Under a topic, the JSON would be the message.
            root, _, topic = url.path.rstrip("/").rpartition("/")
            if not topic:
                raise ValueError("the address must end with the topic")
            return url.with_path(f"{root}/").with_query(url.query), {
                "topic": topic,
                "message": text,
            }
        case "feishu":
            signature = _feishu_signature(receiver.secret, wall_ms // 1_000)
            return url, {"msg_type": "text", "content": {"text": text}, **signature}
        case "wecom":
            return url, {"msgtype": "text", "text": {"content": text}}
        case "dingtalk":
            signed = url.update_query(_dingtalk_signature(receiver.secret, wall_ms))
            return signed, {"msgtype": "text", "text": {"content": text}}
        case _:
            facts = {"name": message.kind.name, "state": message.stage.value, "host": receiver.host}
            return url, {"text": text, **facts}


def http_url(text: str) -> URL:
    """Parse an http:// or https:// address. Raise ValueError otherwise, with a text that leaves the
    address out, because it is secret."""
    with suppress(ValueError):
        url = URL(text)
        if url.scheme in ("http", "https") and url.host:
            return url
    raise ValueError("the address is no http:// or https:// address")


def refusal_in(chosen: str, status: int, body: bytes) -> str:
    """Return why a response means that the request failed, or an empty string. Some services report
    an error in the body of a 2xx response.

    `chosen` is the receiver's format, or empty for the heartbeat monitor. The result quotes only
    numbers, because the response may repeat the secret address.
    """
    if not 200 <= status < 300:
        return f"the answer has status {status}"
    answer: Any = {}
    with suppress(ValueError, RecursionError):
        answer = json.loads(body)
    answer = answer if isinstance(answer, dict) else {}
    refused = f"the answer has status {status}, but is a refusal"
    codes = [str(answer[key]) for key in _CODE_KEYS if answer.get(key) is not None]
    for code in codes:
        if not _SUCCESS.fullmatch(code):
            return f"{refused} with the code {code}" if _NUMBER.fullmatch(code) else refused
    if chosen in ("feishu", "dingtalk", "wecom") and not codes:
        return refused  # These bots always send a code, so another server has answered.
    if answer.get("ok", chosen != "telegram") is False or answer.get("success") is False:
        return refused
    # This is the answer of healthchecks.io for an unknown check.
    return refused if not chosen and body.startswith(b"OK (not found)") else ""


def _feishu_signature(secret: str, seconds: int) -> dict[str, str]:
    """Return the body fields that sign a message to a Feishu bot, or nothing without a secret.
    Feishu uses the time and the secret as the HMAC key, over an empty message."""
    if not secret:
        return {}
    digest = hmac.digest(f"{seconds}\n{secret}".encode(errors="replace"), b"", "sha256")
    return {"timestamp": str(seconds), "sign": base64.b64encode(digest).decode()}


def _dingtalk_signature(secret: str, wall_ms: int) -> dict[str, str]:
    """Return the query parameters that sign a message to a DingTalk bot, or nothing without a
    secret."""
    if not secret:
        return {}
    key = secret.encode(errors="replace")
    digest = hmac.digest(key, b"%d\n%s" % (wall_ms, key), "sha256")
    return {"timestamp": str(wall_ms), "sign": base64.b64encode(digest).decode()}
