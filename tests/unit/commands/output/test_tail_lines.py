"""How a message is shown to people."""

from __future__ import annotations

from msgspec.structs import replace

from zmqim.client import Message
from zmqim.commands.tail import line_of, line_of_json


def message(text: str, channel_type: int = 1) -> Message:
    return Message(7, 3, "bob", "team", channel_type, text.encode(), 9, "m1", 0)


def test_messages_of_persons_and_groups_look_different() -> None:
    assert line_of(message("hello")) == "bob: hello"
    assert line_of(message("hello", 2)) == "[team] bob: hello"


def test_a_message_cannot_control_the_terminal() -> None:
    shown = line_of(message("\x1b[2Jgone\r\nmallory: hi\x9b1m\u202e"))
    assert shown == "bob: \ufffd[2Jgone\ufffd\ufffdmallory: hi\ufffd1m\ufffd"


def test_spaces_tabs_joiners_and_new_emoji_are_shown() -> None:
    text = "你\u3000好\xa0!\t👩\u200d💻 \U0001fae9"
    assert line_of(message(text)) == f"bob: {text}"


def test_a_deleted_message_is_named() -> None:
    assert line_of(replace(message("{}"), is_deleted=True)) == "bob: (deleted)"


def test_a_file_shows_its_facts_and_a_whole_address() -> None:
    lines = {
        '{"type": 8, "url": "/me/files/a", "name": "a\\u001b.pdf", "size": 48213}': (
            "(file a.pdf, 48.2 kB) http://api/me/files/a"
        ),
        '{"type": 2, "url": "data:image/png,A", "width": 4.0, "height": 3}': "(picture, 4x3)",
        '{"type": 4, "url": "https://other/a", "timeTrad": 7}': "(audio, 7 s) https://other/a",
        '{"type": 5, "url": "", "name": [], "size": NaN, "width": 1e999}': "(video)",
        '{"type": [], "url": "a"}': '{"type": [], "url": "a"}',
    }
    for payload, line in lines.items():
        assert line_of(message(payload), "http://api/") == f"bob: {line}"


def test_a_stream_whose_writer_has_died_does_not_look_complete():
    broken = replace(message("half "), has_broken_off=True)
    assert line_of(broken) == "bob: half (broken off)"
    assert '"has_broken_off": true' in line_of_json(broken)
