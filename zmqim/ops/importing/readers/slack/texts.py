"""Turns Slack's markup for mentions, links and emojis into plain text."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

from zmqim.ops.importing.readers.slack.emojis import emoji_of

COLON: Final = "<:>"
"""Our own markup for a colon that starts no emoji. A block's inline code has no backticks."""

_MARK: Final = re.compile(
    r"<(?P<target>[^<>|]+)(?:\|(?P<label>[^<>]*))?>"
    r"|(?<![A-Za-z0-9]):(?P<emoji>[a-z0-9_+-]{1,80}(?:::skin-tone-[2-6](?:-[2-6])?)?):(?![A-Za-z0-9])"
    r"|(?P<code>```|`)"
)
_FILE_LINK: Final = re.compile(
    r"https?://(?:files[\w-]*\.slack\.com|slack-files\.com|[\w.-]*\.slack\.com/files)/"
    r"|.*[?&;]t(?:oken)?=xox[a-z]-"
)
_SCHEME: Final = re.compile(r"[\w+.-]+:[^:\s]")
_EVERYBODY: Final = ("!channel", "!here", "!everyone")


class PlainText:
    """The text of one message, and whom it mentions."""

    def __init__(self, marked: str, users: Mapping[str, str], channels: Mapping[str, str]) -> None:
        """`users` and `channels` have the names by Slack's ids."""
        self.mentions: list[str] = []
        self.mentions_all = False
        self.file_links = 0
        """Number of links to files that the text has lost. They can carry a token."""
        self._users, self._channels = users, channels
        self._fence = ""
        """The backticks that have opened the present code, or "" outside of code."""
        text = _MARK.sub(self._plain, marked) if "<" in marked or ":" in marked else marked
        self.text = text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")

    def _plain(self, found: re.Match[str]) -> str:
        """Return the plain text for one piece of markup, and record mentions and links to files."""
        if fence := found["code"]:
            if len(fence) >= len(self._fence):  # One backtick does not end a block of code.
                self._fence = "" if fence == self._fence else fence
            return fence
        if found["emoji"]:
            return (not self._fence and emoji_of(found["emoji"])) or found[0]
        target, label = found["target"], found["label"] or ""
        name = target[1:]
        if target[0] == "@":
            if name not in self.mentions:
                self.mentions.append(name)
            return "@" + (self._users.get(name) or label or name)
        if target[0] == ":":  # An emoji of a block, which can touch a letter.
            return ":" if found[0] == COLON else emoji_of(name) or f":{name}:"
        if target[0] == "#":
            return "#" + (self._channels.get(name) or label or name)
        if target in _EVERYBODY:
            self.mentions_all = True
            return f"@{name}"
        if target[0] == "!":  # A date, or a group of users.
            return label or (found[0] if " " in name else f"@{name}")
        if _FILE_LINK.match(target):
            self.file_links += 1
            return label if label and "/" not in label else "[file]"
        if not (_SCHEME.match(target) or (label and "." in target)):
            return found[0]  # No link: an app has not escaped a text such as List<String>.
        if label in ("", target):
            return target
        return label if target.endswith((f":{label}", f"//{label}")) else f"{label} ({target})"
