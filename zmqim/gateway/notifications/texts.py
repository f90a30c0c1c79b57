"""The text of a notification, from plain text or a payload in the format of WuKongIM's apps.

## Content

- The title is the sender's name, such as `Ann`, and in a group `Ann · Team`. Without a name, it has
  the id, without the prefix of the receiver's tenant.
- The text is a plain-text payload, the `content` of a text message, or a word for WuKongIM's other
  payload types. Other payloads show as "New message", and so do all with `content = false` in
  `[notifications]`.
- The data has `channel_id`, `channel_type` and `message_seq`, with which the app opens the
  conversation. The webhook event [`notification`](webhooks.md#notification) lists all fields.

A notification replaces the earlier one of its conversation. Messages that wait together become one
notification, with the newest text.
"""

from __future__ import annotations

import re
from typing import Final

import orjson

from zmqim.base.formats.names import plain_file_name
from zmqim.chat.features.news.model import NOTIFICATION_CHARACTERS_MAX

_TEXT: Final = 1
_FILE: Final = 8
_CAPTIONED: Final = (2, 3, 4, 5, _FILE)
_HIDDEN: Final = ("New message", "新消息")
_RECALLED: Final = ("Message recalled", "消息已撤回")
_LABELS: Final = {
    2: ("[Picture]", "[图片]"),
    3: ("[GIF]", "[动图]"),
    4: ("[Voice message]", "[语音]"),
    5: ("[Video]", "[视频]"),
    6: ("[Location]", "[位置]"),
    7: ("[Contact]", "[名片]"),
    _FILE: ("[File]", "[文件]"),
    11: ("[Forwarded messages]", "[聊天记录]"),
    12: ("[Sticker]", "[表情]"),
    13: ("[Sticker]", "[表情]"),
}
"""English and Chinese words, by the `type` of a payload."""
_DATA: Final = re.compile(r"[\x00-\x08\x0e-\x1f\ufffd]|\A[{<]|\A[A-Za-z0-9+/=_.-]{22,}\Z")
"""Finds the signs of a payload that is not for people: binary data, markup, base64 or hex."""


def text_of(payload: bytes, language: str) -> str:
    """Return the text for a message. An unknown payload stays hidden: it may be encrypted."""
    try:
        fields = orjson.loads(payload)
    except orjson.JSONDecodeError:
        fields = None
    match fields:
        case {"type": kind, "content": str(content)} if kind == _TEXT and content.strip():
            text = content.strip()
        case {"type": int(kind), "content": str(caption)} if kind in _CAPTIONED and caption.strip():
            text = f"{_in(language, _LABELS[kind])} {caption.strip()}"
        case {"type": kind, "name": str(name)} if kind == _FILE:
            text = f"{_in(language, _LABELS[_FILE])} {plain_file_name(name)}".rstrip()
        case {"type": int(kind)} if kind in _LABELS:
            text = _in(language, _LABELS[kind])
        case dict() | list():
            text = hidden_text(language)
        case _:
            text = payload.decode(errors="replace").strip()
            if not text or _DATA.search(text[:NOTIFICATION_CHARACTERS_MAX]):
                text = hidden_text(language)
    return shortened(text)


def shortened(text: str) -> str:
    """Return as much of a text as a notification shows."""
    if len(text) > NOTIFICATION_CHARACTERS_MAX:
        return f"{text[: NOTIFICATION_CHARACTERS_MAX - 1]}…"
    return text


def hidden_text(language: str) -> str:
    """Return the text that tells nothing about the message."""
    return _in(language, _HIDDEN)


def recalled_text(language: str) -> str:
    """Return the text that replaces a recalled one."""
    return _in(language, _RECALLED)


def _in(language: str, words: tuple[str, str]) -> str:
    """Return the Chinese one of (English, Chinese) `words` for a language "zh…", and else the
    English one."""
    english, chinese = words
    return chinese if language.lower().startswith("zh") else english
