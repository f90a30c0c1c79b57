"""Finds the text of a message in its blocks and attachments, and writes it in Slack's markup."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any, Final

from zmqim.ops.importing.readers.slack.schemas import other_fields, words
from zmqim.ops.importing.readers.slack.texts import COLON, PlainText

DEPTH_MAX: Final = 30
"""Maximum depth of the blocks in a message of Slack. When reached: a note reports the rest."""
_SHOWN: Final = (
    *("title", "subtitle", "label", "text", "body", "description", "details", "output", "fields"),
    *("elements", "rows", "tasks", "element", "accessory", "actions", "hint", "placeholder"),
    *("initial_value", "options", "option_groups"),
)
"""The fields of a block or an element that users see, in their order."""
_BLOCK_FIELDS: Final = words(
    "type block_id action_id style emoji verbatim value confirm expand indent offset border"
    " language level url image_url alt_text slack_file image_width image_height image_bytes"
    " is_animated fallback title_url video_url thumbnail_url author_name provider_name"
    " provider_icon_url accessibility_label optional dispatch_action multiline focus_on_load"
    " initial_option initial_options column_settings external_id source file_id file call_id call"
    " api_decoration_available name unicode skin_tone user_id channel_id usergroup_id range"
    " timestamp format unsafe from_llm team_id message_ts thread_ts workflow"
).union(_SHOWN)
_LINES: Final = words(
    "section header context actions input divider rich_text markdown table button workflow_button"
    " checkboxes radio_buttons overflow datepicker timepicker datetimepicker plain_text_input"
    " static_select external_select users_select conversations_select channels_select"
    " multi_static_select multi_external_select multi_users_select multi_conversations_select"
    " multi_channels_select"
)
"""The kinds whose shown fields each become a line."""
_RUNS: Final = words("rich_text_section rich_text_quote rich_text_preformatted")
_MARKED_IDS: Final = {
    "user": ("@", "user_id"),
    "channel": ("#", "channel_id"),
    "usergroup": ("!subteam^", "usergroup_id"),
    "broadcast": ("!", "range"),
}
_ATTACHMENT_FIELDS: Final = words(
    "id fallback color pretext title title_link text fields footer footer_icon ts blocks actions"
    " message_blocks files mrkdwn_in callback_id attachment_type author_id author_name"
    " author_subname author_link author_icon image_url image_width image_height image_bytes"
    " thumb_url thumb_width thumb_height from_url original_url service_name service_icon"
    " service_url channel_id channel_name channel_team is_share is_msg_unfurl is_reply_unfurl"
    " is_thread_root_unfurl is_app_unfurl app_unfurl_url app_id bot_id bot_team_id msg_subtype"
)
_LABEL: Final = re.compile(r"(<[@#!][^<>|]*)\|[^<>]*>")
"""The label behind the id of a user or a channel. Blocks have only the id."""
_STYLE: Final = re.compile(r"(?<![A-Za-z0-9])[*_](?=\S)|(?<=\S)[*_](?![A-Za-z0-9])|[`•◦]")
"""Bullets, and the marks of bold, italic and code. The signs in 2*3 and a_b are no marks."""
_STRUCK: Final = re.compile(r"~(?!\s)([^~\n]+)(?<!\s)~")
_TRIMMED_LINE: Final = re.compile(r"\S(?:.*\S)?")
_NO_TEXTS: Final = ("[no preview available]", "This content can't be displayed.")
"""Slack writes these where an app has given no summary."""


class Content:
    """The text of one message, and the parts that the text leaves out."""

    def __init__(self, text: str, blocks: Any, attachments: Any) -> None:
        self.unknown_kinds: set[str] = set()
        self.unknown_fields: set[str] = set()
        self.files = 0
        """Number of the files that the text only mentions."""
        self.has_previews = False
        """True if the text leaves out the preview of a link."""
        self.text = _with_summary(text, self._text(blocks, 0))
        has_text = bool(self.text)
        for one in _list_of(attachments):
            if has_text and _is_preview(one):
                self.has_previews = True
            else:
                self.text = _lines([self.text, self._attachment(one)])

    def _attachment(self, found: Any) -> str:
        """Return the text of an attachment, with a line for each part that users see.

        The `fallback` summary is added only if the attachment has nothing but a pretext, an author,
        an image or a footer.
        """
        if not isinstance(found, dict):
            return self._text(found, 0)
        self.unknown_fields.update(other_fields(found, _ATTACHMENT_FIELDS))
        parts = [
            self._text(found.get("pretext"), 0),
            self._text(found.get("author_name") or found.get("author_subname"), 0),
            _link(found.get("title_link"), self._text(found.get("title"), 0)),
            self._text(found.get("text") or _blocks_of_shared(found), 0),
        ]
        for field in _list_of(found.get("fields")):
            pair = [field.get("title"), field.get("value")] if isinstance(field, dict) else [field]
            parts.append(": ".join(filter(None, [self._text(one, 0) for one in pair])))
        parts.append(self._text(found.get("blocks"), 0))
        for action in _list_of(found.get("actions")):
            if isinstance(action, dict):
                parts.append(_link(action.get("url"), self._text(action.get("text"), 0)))
        parts += [self._file(one) for one in _list_of(found.get("files"))]
        parts += [_link(found.get("image_url"), ""), self._text(found.get("footer"), 0)]
        # Slack shows the fallback only in notifications, but some apps write nothing else.
        fallback = self._text(found.get("fallback"), 0)
        if any(parts[2:-2]) or fallback in _NO_TEXTS:
            return _lines(parts)
        return _with_summary(fallback, _lines(parts))

    def _text(self, found: Any, depth: int) -> str:
        """Return the text of any value in the blocks: a list, a block, an element or a string."""
        if depth > DEPTH_MAX:
            self.unknown_kinds.add("too deep")
            return ""
        if isinstance(found, list):
            return _lines([self._text(one, depth + 1) for one in found])
        if not isinstance(found, dict):
            return "" if found is None else str(found)
        self.unknown_fields.update(other_fields(found, _BLOCK_FIELDS))
        kind = str(found.get("type") or "")
        inline = self._inline(kind, found)
        if inline is None:
            return self._container(kind, found, depth + 1)
        style = found["style"] if isinstance(found.get("style"), dict) else {}
        if kind == "text" and style.get("code"):
            inline = inline.replace(":", COLON)
        return _TRIMMED_LINE.sub(r"~\g<0>~", inline) if style.get("strike") else inline

    def _inline(self, kind: str, found: dict[str, Any]) -> str | None:
        """Return the text of an element that has no other elements, or None."""
        text = found.get("text")
        text = text if isinstance(text, str) else ""
        if kind in ("text", "plain_text", "raw_text", "markdown"):
            return _escaped(text)
        if kind == "mrkdwn":
            return text
        if kind in ("link", "message_mention"):
            return _link(found.get("url"), _escaped(text))
        if kind in _MARKED_IDS:
            sign, field = _MARKED_IDS[kind]
            return f"<{sign}{found[field]}>" if found.get(field) else ""
        if kind == "emoji":
            tone = f"::skin-tone-{found['skin_tone']}" if found.get("skin_tone") else ""
            return f"<:{found.get('name')}{tone}>"
        if kind in ("date", "color"):
            return _escaped(
                str(found.get("fallback") or found.get("value") or found.get("timestamp"))
            )
        if kind == "file":
            return self._file(found.get("file"))
        return "[call]" if kind == "call" else None

    def _container(self, kind: str, found: dict[str, Any], depth: int) -> str:
        """Return the text of a block or an element that contains other elements."""
        if kind in _RUNS:
            text = "".join([self._text(one, depth) for one in _list_of(found.get("elements"))])
            if kind == "rich_text_quote":
                return "&gt; " + text.replace("\n", "\n&gt; ")
            return f"```{text}```" if kind == "rich_text_preformatted" else text.removesuffix("\n")
        if kind == "rich_text_list":
            items = [self._text(one, depth) for one in _list_of(found.get("elements"))]
            return _list_text(found, items)
        if kind == "table":
            rows = [_list_of(row) for row in _list_of(found.get("rows"))]
            return _lines([" | ".join([self._text(one, depth) for one in row]) for row in rows])
        # In a block, a bare string is plain text. Only an attachment's strings have markup.
        shown = [found[name] for name in _SHOWN if name in found]
        text = _lines(
            [_escaped(one) if isinstance(one, str) else self._text(one, depth) for one in shown]
        )
        for one in _list_of(found.get("initial_options") or found.get("initial_option")):
            text = _lines([text, f"[selected: {self._text(one, depth)}]"])
        if kind in ("image", "video"):
            self.files += "slack_file" in found
            address = found.get("title_url") or found.get("video_url") or found.get("image_url")
            return _link(address, text or _escaped(str(found.get("alt_text") or "")))
        if kind and kind not in _LINES:  # An option of a menu has no kind.
            self.unknown_kinds.add(kind)
        return _link(found.get("url"), text)

    def _file(self, found: Any) -> str:
        """Count a file, which an import does not fetch, and return its placeholder for the text."""
        self.files += 1
        name = found.get("name") if isinstance(found, dict) else None
        return f"[file: {_escaped(str(name))}]" if name else "[file]"


def without_rich_text(blocks: Any) -> list[Any]:
    """Return the blocks except `rich_text`, which in a person's message only repeats its `text`."""
    return [
        one
        for one in _list_of(blocks)
        if not isinstance(one, dict) or one.get("type") != "rich_text"
    ]


def _with_summary(summary: str, text: str) -> str:
    """Return a message's summary and its full text together, or only the one that includes the
    other. Slack's placeholders for a missing summary are dropped."""
    if not text:
        return summary
    if not summary or summary in _NO_TEXTS:
        return text
    if _includes(summary, text):
        return summary
    return text if _includes(text, summary) else f"{summary}\n{text}"


def _includes(whole: str, part: str) -> bool:
    """Return True if `whole` has the words of `part`, with their signs and strike-through."""
    return all(one in other for one, other in zip(_meaning(part), _meaning(whole), strict=True))


def _meaning(marked: str) -> tuple[str, str]:
    """Return the words of a text, each between spaces, and the characters that it strikes out."""
    text = PlainText(_LABEL.sub(r"\1>", marked), {}, {}).text
    text = _STYLE.sub("", text.replace("```", " "))
    found = [one.rstrip(".,:;!") for one in _STRUCK.sub(r"\1", text).split()]
    return f" {' '.join(found)} ", "".join(_STRUCK.findall(text)).replace(" ", "")


def _list_text(found: dict[str, Any], items: list[str]) -> str:
    """Return the lines of a list. Slack splits a list at each remark and each nested list, and
    `offset` then counts the earlier items."""
    offset, indent = found.get("offset"), found.get("indent")
    first = offset + 1 if isinstance(offset, int) else 1
    margin = "    " * min(indent, DEPTH_MAX) if isinstance(indent, int) else ""
    if found.get("style") == "ordered":
        return _lines([f"{margin}{number}. {one}" for number, one in enumerate(items, first)])
    return _lines([f"{margin}• {one}" for one in items])


def _is_preview(found: Any) -> bool:
    """Return True for the preview of a link. A forwarded message is not a preview."""
    if not isinstance(found, dict) or found.get("is_share") or found.get("is_msg_unfurl"):
        return False
    return bool(found.get("from_url") or found.get("original_url") or found.get("is_app_unfurl"))


def _blocks_of_shared(found: dict[str, Any]) -> list[Any]:
    """Return the blocks of the messages that an attachment forwards."""
    shared = [
        one.get("message") for one in _list_of(found.get("message_blocks")) if isinstance(one, dict)
    ]
    return [one.get("blocks") for one in shared if isinstance(one, dict)]


def _link(address: Any, label: str) -> str:
    """Return a link in Slack's markup, or only the label if there is no address."""
    if not address:
        return label
    target = _escaped(str(address)).replace("|", "%7C")
    return f"{label} (<{target}>)" if "<" in label or ">" in label else f"<{target}|{label}>"


def _list_of(value: Any) -> list[Any]:
    """Return a value as a list: None gives an empty list, and a single value a list of one."""
    return value if isinstance(value, list) else [] if value is None else [value]


def _lines(parts: Iterable[str]) -> str:
    return "\n".join(filter(None, parts))


def _escaped(text: str) -> str:
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
