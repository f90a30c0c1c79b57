"""Each kind of Slack's messages, and the text in their blocks and attachments."""

from __future__ import annotations

import pytest
from helpers.read_inputs import MS, Reading, slack_folder

from zmqim.ops.importing import notes
from zmqim.ops.importing.readers.slack.kinds import RULE_OF
from zmqim.ops.importing.records import Message

EARLY, TS, LATE = [f"{MS // 1_000 + number}.000100" for number in range(3)]
ENTRY = {"type": "message", "ts": TS, "user": "U1", "text": "words"}
AS_TEXT = [
    *("", "bot_message", "me_message", "thread_broadcast", "reply_broadcast", "file_share"),
    *("file_comment", "file_mention", "assistant_app_thread", "slackbot_response"),
    *("document_mention", "pinned_item", "unpinned_item", "reminder_add", "huddle_thread"),
    *("sh_room_created", "bot_add", "bot_remove", "bot_enable", "bot_disable"),
    *("channel_convert_to_private", "channel_convert_to_public", "channel_posting_permissions"),
    "channel_canvas_updated",
    *[
        f"{place}_{event}"
        for place in ("channel", "group")
        for event in ("topic", "purpose", "name", "archive", "unarchive")
    ],
]
JOINS = ["channel_join", "channel_leave", "group_join", "group_leave"]
KINDS = {
    **dict.fromkeys(AS_TEXT, (["words"], [])),
    **dict.fromkeys(JOINS, ([], [notes.NOTICES_LEFT_OUT])),
    "ekm_access_denied": (["words"], [notes.WITHHELD]),
    "tombstone": ([None], []),
    "message_replied": ([], [notes.EVENTS_LEFT_OUT]),
    "message_changed": ([], [notes.VERSIONS_LEFT_OUT]),
    "message_deleted": ([], [notes.VERSIONS_LEFT_OUT]),
}
"""The texts and the notes of `ENTRY` with each subtype. None is a deleted message."""


def read(folder, *entries):
    """Return the messages and the reasons."""
    files = {"users.json": [{"id": "U1", "name": "ann"}], "channels.json": [{"id": "C1"}]}
    found = Reading(slack_folder(folder, {**files, "C1/2021-03-04.json": entries}))
    return [one for one in found.clean() if isinstance(one, Message)], list(found.notes)


def plain(text):
    return {"type": "plain_text", "text": text}


def section(text, **more):
    return {"type": "section", "text": {"type": "mrkdwn", "text": text}, **more}


def run(*elements, kind="rich_text_section"):
    elements = [{"type": "text", "text": one} if isinstance(one, str) else one for one in elements]
    return {"type": kind, "elements": elements}


def code(text):
    return {"type": "text", "text": text, "style": {"code": True}}


def rich(*elements):
    return {"blocks": [{"type": "rich_text", "elements": elements}]}


@pytest.mark.parametrize("subtype", sorted({*RULE_OF, *KINDS}))
def test_each_subtype_has_its_rule(tmp_path, subtype):
    messages, reasons = read(tmp_path, {**ENTRY, "subtype": subtype})
    assert ([None if one.deleted else one.text for one in messages], reasons) == KINDS[subtype]


@pytest.mark.parametrize(
    "event",
    [
        {"user": "U1", "text": "new", "original_ts": EARLY, "previous": {"text": "old"}},
        {"hidden": True, "message": {"user": "U1", "text": "new", "ts": EARLY}},
    ],
)
def test_an_edit_counts_only_if_the_export_begins_after_its_message(tmp_path, event):
    edit = {"subtype": "message_changed", "ts": LATE, **event}
    (_, edited), _ = read(tmp_path, ENTRY, edit)
    assert edited == Message("", 0, EARLY, "U1", MS, "C1", text="new", edited_ms=MS + 2_000)
    messages, reasons = read(tmp_path, {**ENTRY, "ts": EARLY}, edit)
    assert (len(messages), reasons) == (1, [notes.VERSIONS_LEFT_OUT])


@pytest.mark.parametrize(
    "event",
    [
        {"user": "U1", "original_ts": EARLY, "previous": {"text": "old"}},
        {"deleted_ts": EARLY, "previous_message": {"user": "U1", "text": "old"}},
    ],
)
def test_a_deletion_marks_its_message(tmp_path, event):
    messages, _ = read(tmp_path, {"subtype": "message_deleted", "ts": LATE, **event})
    assert messages == [Message("", 0, EARLY, "U1", MS, "C1", deleted=True)]


@pytest.mark.parametrize("subtype", JOINS)
@pytest.mark.parametrize(
    ("more", "reason"),
    [
        ({"reactions": [{"name": "wave", "users": ["U1"], "count": 1}]}, notes.NOTICE_REACTIONS),
        ({"reactions": [{"name": "wave", "count": 1}]}, notes.REACTIONS_UNNAMED),
        ({"greeting": "Welcome"}, notes.UNKNOWN_FIELDS),
    ],
)
def test_what_a_notice_takes_with_it_needs_consent(tmp_path, subtype, more, reason):
    messages, reasons = read(tmp_path, {**ENTRY, "subtype": subtype, "inviter": "U1", **more})
    assert (messages, reasons) == ([], [reason, notes.NOTICES_LEFT_OUT])
    assert reason.needs_consent


def test_a_comment_on_a_file_has_its_own_sender_and_text(tmp_path):
    entry = {"ts": TS, "subtype": "file_comment", "comment": {"user": "U1", "comment": "Nice"}}
    (found,), _ = read(tmp_path, {**entry, "file": {"name": "a.png"}})
    assert (found.uid, found.text) == ("U1", "Nice\n[file: a.png]")


USER, WAVE = {"type": "user", "user_id": "U1"}, {"type": "emoji", "name": "wave", "skin_tone": 4}
BUTTON = {"type": "button", "text": plain("Open"), "url": "https://a.example"}
CELLS = [{"type": "raw_text", "text": one} for one in "ab"]


NUMBERED = {"type": "rich_text_list", "style": "ordered", "elements": [run("a")]}
STRUCK = {"type": "text", "text": " Monday ", "style": {"strike": True}}
YES, NO = {"text": plain("Yes")}, {"text": plain("No")}
GENERICS = "List<String> Map<K, V> set<std::byte> Of<A|B> <!DOCTYPE html> a < b > c"


@pytest.mark.parametrize(
    ("content", "text"),
    [
        ({"blocks": [{"type": "header", "text": plain("<@U1> &")}, section("b")]}, "<@U1> &\nb"),
        (
            {"blocks": [section("a", fields=[plain("b")], accessory=BUTTON)]},
            "a\nb\nOpen (https://a.example)",
        ),
        ({"blocks": [{"type": "divider"}, {"type": "context", "elements": [plain("a")]}]}, "a"),
        (
            {"blocks": [{"type": "image", "image_url": "https://i", "alt_text": "a"}]},
            "a (https://i)",
        ),
        ({"blocks": [{"type": "table", "rows": [CELLS, CELLS]}]}, "a | b\na | b"),
        ({"blocks": [{"type": "markdown", "text": "**a**"}]}, "**a**"),
        ({"text": "Build", "blocks": [section("*Build* is green")]}, "*Build* is green"),
        ({"text": "News", "blocks": [section("All green")]}, "News\nAll green"),
        (
            {"text": "Open", "blocks": [{"type": "actions", "elements": [BUTTON]}]},
            "Open (https://a.example)",
        ),
        ({"text": "Hi <@U1>", **rich(run("Hi ", USER))}, "Hi @ann"),
        (rich(run("Hi", WAVE, {"type": "broadcast", "range": "here"})), "Hi👋🏽@here"),
        (
            rich({"type": "rich_text_list", "style": "ordered", "elements": [run("a"), run("b")]}),
            "1. a\n2. b",
        ),
        (
            rich(run("a", kind="rich_text_quote"), run("b", kind="rich_text_preformatted")),
            "> a\n```b```",
        ),
        (
            rich({**NUMBERED, "offset": 2}, {**NUMBERED, "indent": 1}),
            "3. a\n    1. a",
        ),
        (rich(run(code("a[:x:] <:> `"), " ", WAVE)), "a[:x:] <:> ` 👋🏽"),
        ({"text": "Use `:x:`", **rich(run("Use ", code(":x:")))}, "Use `:x:`"),
        (rich(run("a `:x:`.", kind="rich_text_preformatted")), "```a `:x:`.```"),
        ({"text": "```b ` :x:``` :x: `:x:`"}, "```b ` :x:``` ❌ `:x:`"),
        (rich(run("on", STRUCK, "Tuesday")), "on ~Monday~ Tuesday"),
        (
            {"text": "on Monday Tuesday", **rich(run("on", STRUCK, "Tuesday"))},
            "on ~Monday~ Tuesday",
        ),
        ({"blocks": [{"type": "actions", "title": "List<String> &lt;"}]}, "List<String> &lt;"),
        (
            {"text": "Note: on Monday Tuesday", **rich(run("on", STRUCK, "Tuesday"))},
            "Note: on Monday Tuesday\non ~Monday~ Tuesday",
        ),
        ({"text": "~5pm Monday", **rich(run("~5pm", STRUCK))}, "~5pm ~Monday~ "),
        ({"text": "on ~Monday~", **rich(run("on Monday"))}, "on ~Monday~"),
        (
            {"text": "*Hi*, <@U1|a> :wave::skin-tone-4:", **rich(run("Hi, ", USER, " ", WAVE))},
            "*Hi*, @ann 👋🏽",
        ),
        ({"attachments": [{"title": GENERICS, "footer": GENERICS}]}, f"{GENERICS}\n{GENERICS}"),
        ({"attachments": [{"title": "List&lt;String&gt;"}]}, "List<String>"),
        (
            {"blocks": [{"type": "checkboxes", "options": [YES, NO], "initial_options": [YES]}]},
            "Yes\nNo\n[selected: Yes]",
        ),
        ({"blocks": [{"type": "external_select", "initial_option": NO}]}, "[selected: No]"),
        (rich(run("cut \ud83d")), "cut \ufffd"),
        (
            {"text": "a", "attachments": [{"fallback": "short", "pretext": "b", "text": "c"}]},
            "a\nb\nc",
        ),
        (
            {"attachments": [{"title": "a", "fields": [{"title": "Host", "value": 2}]}]},
            "a\nHost: 2",
        ),
        ({"attachments": [{"fallback": "[no preview available]", "blocks": [section("a")]}]}, "a"),
        ({"attachments": [{"fallback": "a", "footer": "b"}]}, "a\nb"),
        ({"text": "a", "attachments": [{"is_share": True, "from_url": "x", "text": "b"}]}, "a\nb"),
        ({"subtype": "huddle_thread"}, "[call]"),
    ],
    ids=lambda value: "" if isinstance(value, dict) else ascii(value),
)
def test_the_text_of_blocks_and_attachments_arrives(tmp_path, content, text):
    (found,), reasons = read(tmp_path, {"ts": TS, "bot_id": "B1", **content})
    assert (found.text, reasons) == (text, [])


@pytest.mark.parametrize(
    "pair",
    [
        *[("Balance 5", "Balance -5"), ("150", "1.50"), ("if a b", "if a != b"), ("23", "2*3")],
        *[("paid", "unpaid"), ("ListString", "List<String>"), ("Build ✅", "Build ❌")],
    ],
)
def test_a_summary_and_a_block_that_differ_in_meaning_both_arrive(tmp_path, pair):
    for summary, text in (pair, reversed(pair)):
        (found,), _ = read(tmp_path, {"ts": TS, "text": summary, "blocks": [section(text)]})
        assert found.text == f"{summary}\n{text}"


def test_a_link_to_a_file_in_a_block_loses_its_token(tmp_path):
    image = {"type": "image", "image_url": "https://files.slack.com/a?t=xoxe-secret"}
    (found,), reasons = read(tmp_path, {"ts": TS, "blocks": [image]})
    assert (found.text, reasons) == ("[file]", [notes.LINKS_LEFT_OUT])


def test_blocks_without_an_end_get_a_note(tmp_path):
    block = plain("deep")
    for _ in range(100):
        block = {"type": "context", "elements": [block]}
    assert read(tmp_path, {"ts": TS, "blocks": [block]})[1] == [notes.TEXT_ONLY]
