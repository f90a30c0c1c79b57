"""Searches through the HTTP API, with a real index."""

import asyncio
import json
import sqlite3
from base64 import b64encode
from contextlib import closing
from dataclasses import replace
from unicodedata import normalize

import pytest
from helpers.cores.search_rig import SearchRig
from helpers.scenarios.searched_chat import SEARCH, USER_SEARCH, content_in, payload_of

from zmqim.chat.features.deletions.model import Expire
from zmqim.chat.features.messages.model import SendMessage
from zmqim.errors import SegmentDamaged
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.search import found as found_rows
from zmqim.http_api.search import handlers
from zmqim.storage.indexer import indexer
from zmqim.storage.search import source

GROUP = {"channel_id": "g", "channel_type": 2}


@pytest.fixture
def rig(tmp_path):
    with SearchRig(tmp_path) as rig:
        rig.done("/channel", **GROUP, subscribers=["ann", "bob"])
        yield rig


def send(rig, text, **more):
    body = {**GROUP, "from_uid": "ann", "payload": payload_of(text), **more}
    return rig.done("/message/send", **body)["data"]


def search(rig, text, **more):
    return rig.done(USER_SEARCH, **{"uid": "bob", "payload": {"content": text}, **more})


def found(rig, text, **more):
    answer = search(rig, text, **more)
    assert (answer["incomplete"], answer["total"]) == (False, len(answer["messages"]))
    return [one["message_seq"] for one in answer["messages"]]


def index_bytes(rig):
    return b"".join(file.read_bytes() for file in rig.folder.iterdir())


def problem_of_daily_check(rig):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(indexer, "UNCHECKED_SECONDS_MAX", -1)
        rig._loop.call(rig.indexer.begin_round)
    rig.indexer._purge[1].exception()
    rig._loop.call(rig.indexer.begin_round)
    return rig._loop.call(rig.indexer._report).problem


def test_it_finds_and_marks_what_people_type(rig):
    for searched, marked in [
        ("北京", "东北，京剧在[北京]大学"),
        ("タワー", "東京[タワー]へ"),
        ("ガス", "[ｶﾞｽ]代"),
        ("서울", normalize("NFD", "나는 [서울]에서")),
        ("CAFE strasse", "[Cafe\u0301] an der [Straße]"),
        ("lodz привет", "[Łódź] [ПРИВЕТ]"),
        ("dang isik ipek", "[Đặng] [I\u015f\u0131k] [İpek]"),
        ("iphone", "新[ｉＰｈｏｎｅ]１５"),
        ("4711", "SO2026[4711]00"),
        ("ab-12-3", "no. [AB-12-3]4"),
        ("ภาษาไทย", "[ภาษา\u200bไทย]"),
        ("上海", "在[上\u2060海]"),
        ("مرحبا", "[مر\u0640حب\u0627]"),
        ("שלום", "[\u05e9\u05b8\u05c1\u05dc\u05d5\u05b9\u05dd]"),
        ("\u06a9\u0644\u06cc", "[\u0643\u0644\u064a]"),
        ("\u06f9\u06f8 \u096d\u096c", "[\u0669\u0668] or [76]"),
        ("13800138000", "call [138 0013 8000]."),
        ("555-0199", "[5550199], not 555.0199 or 555, 0199"),
        ("meet", "a [meet]ing"),
        ("🙂", "ok[🙂]"),
        ('NOT "x* OR f0:(y', "[not] [x] [or] [f0 y]"),
    ]:
        send(rig, marked.replace("[", "").replace("]", ""))
        (message,) = search(rig, searched, highlights=["payload.content"])["messages"]
        assert content_in(message) == marked.replace("[", "<mark>").replace("]", "</mark>")
    assert problem_of_daily_check(rig) == ""
    for nothing in ("北京剧", "カス", '"', "*", "\0", "c1", "0x", "type"):
        assert found(rig, nothing) == [], nothing


def test_it_finds_the_number_of_a_ticket_in_a_link(rig):
    for text in ("XY-481", "https://bugs.example.com/show/XY-481", "[XY-481](/a)", "XY-482"):
        send(rig, text)
    assert sorted(found(rig, "XY-481")) == [1, 2, 3]


def test_a_highlight_makes_no_markup_of_a_users_text(rig):
    send(rig, "", payload=payload_of("<mark>&", name="amp"))
    for payload, html in [
        ({"content": "mark"}, "&lt;<mark>mark</mark>&gt;&amp;"),
        ({"content": "amp", "name": "amp"}, "&lt;mark&gt;&amp;"),
    ]:
        (message,) = search(rig, "", payload=payload, highlights=["payload.content"])["messages"]
        assert content_in(message) == html
        assert json.loads(message["payload_json"])["content"] == "<mark>&"


def test_a_list_in_a_highlighted_field_is_no_markup(rig):
    send(rig, "", payload=payload_of(["<img>", ["<b>", 1]], name="plan"))
    answer = search(rig, "", payload={"name": "plan"}, highlights=["payload.content"])
    assert content_in(answer["messages"][0]) == ["&lt;img&gt;", ["&lt;b&gt;", 1]]


def test_an_object_in_a_highlighted_field_is_escaped_once(rig):
    send(rig, "", payload=payload_of({"<a>": [{"b": "<i>"}], "c": "<u>", "d": ["&"]}, name="plan"))
    fields = ["content", "content.c", "content.d"]
    answer = search(rig, "", payload={"name": "plan"}, highlights=fields)
    escaped = {"&lt;a&gt;": [{"b": "&lt;i&gt;"}], "c": "&lt;u&gt;", "d": ["&amp;"]}
    assert content_in(answer["messages"][0]) == escaped


def test_a_word_that_sqlite_cuts_leaves_the_index(rig):
    send(rig, "", payload=b64encode(("xylophone" + "ж" * 20_000).encode()).decode())
    assert found(rig, "xylophone") == [1]
    assert problem_of_daily_check(rig) == ""
    rig.done("/user/erase", uid="ann")
    rig.erase_content()
    assert b"xylophone" not in index_bytes(rig)


def test_a_user_finds_a_live_channel_by_its_name(rig):
    live = {"channel_id": "show", "channel_type": 9}
    rig.done("/channel", **live, subscribers=["ann", "bob"])
    send(rig, "word", **live)
    assert found(rig, "word", **live) == [1]
    assert search(rig, "word", **live)["not_searched"] == []
    assert search(rig, "word")["not_searched"] == ["live_channels", "topics"]
    rig.done("/conversations/activate", uid="bob", channels=[live])
    assert found(rig, "word") == [1]


def test_it_reads_odd_payloads_and_skips_binary_encrypted_and_expired_ones(rig):
    deep = b'{"content":"word","a":' + b"[" * 1_010 + b"]" * 1_010 + b"}"
    for payload in (b"word", b'{"content":"\\u0077ord\\ud83d"}', deep, b"\xff word", b"\1 word"):
        send(rig, "", payload=b64encode(payload).decode())
    rig.partition.apply(SendMessage(2, "g", "ann", "n", b"word", setting=0x20))
    send(rig, "word", expire=1)
    send(rig, "word", header={"sync_once": 1})
    assert found(rig, "word", highlights=["payload.content"]) == [3, 2, 1]
    assert rig.done(SEARCH)["total"] == 3


def test_filters(rig):
    send(rig, "a")
    rig.partition.hlc += 10_000 << 16
    send(rig, "", payload=payload_of("a", type=8, file={"name": "plan.pdf"}), from_uid="bob")
    rig.partition.apply(SendMessage(2, "g", "ann", "n", b"a", topic="t"))
    second = search(rig, "a")["messages"][-1]["timestamp"]
    assert found(rig, "", payload_types=[8]) == found(rig, "a", from_uid="bob") == [2]
    assert found(rig, "", payload={"file.name": "plan", "other": "x"}) == [2]
    assert found(rig, "a", topic="t") == [3]
    assert found(rig, "a", start_time=second, end_time=second) == [1]
    assert found(rig, "a", start_time=second + 1, channel_id="g") == [3, 2]
    assert found(rig, "a", channel_type=1) == found(rig, "a", uid="eve", **GROUP) == []
    many = [{"channel_id": f"g{one or ''}", "channel_type": 2} for one in range(2_000)]
    assert rig.done(SEARCH, channels=many)["total"] == 3


def test_refusals(rig):
    for wrong, word in [
        ({"payload": {"content": "a" * 201}}, "200"),
        ({"page": 51}, "1000"),
        ({"payload": {"title": "a"}}, "title"),
    ]:
        status, answer = rig.post(USER_SEARCH, uid="bob", **wrong)
        assert status == 400
        assert word in answer["msg"]
    rig.port.context.topology = replace(rig.port.context.topology, search_fields=())
    assert rig.post(USER_SEARCH, uid="bob")[0] == 404


def test_without_time_or_capacity_the_answer_is_incomplete(rig):
    send(rig, "word")
    rig.has_capacity = False
    assert search(rig, "word")["incomplete"]
    assert rig.done(SEARCH)["incomplete"]
    rig.has_capacity, rig.left_ms = True, 0
    assert search(rig, "word")["incomplete"]


def test_an_erasure_waits_until_all_versions_have_left_the_index(rig):
    message = {**GROUP, "login_uid": "ann", "message_id": send(rig, "xylophone")["message_id"]}
    send(rig, "kept", from_uid="bob")
    rig.follow()
    edit = {"expected_version": "0", "request_id": "r", "payload": payload_of("zeppelin")}
    rig.done("/message/update", **message, **edit)
    rig.follow()
    assert b"xylophone" in index_bytes(rig)
    assert b"zeppelin" in index_bytes(rig)
    rig.done("/user/erase", uid="ann")
    assert found(rig, "zeppelin") == []
    rig.partition.erase()
    assert rig.get("/user/erase", uid="ann")[1]["partitions_left"] == 1
    rig.erase_content()
    assert rig.get("/user/erase", uid="ann")[1]["partitions_left"] == 0
    assert b"xylophone" not in index_bytes(rig)
    assert b"zeppelin" not in index_bytes(rig)
    assert b"kept" in index_bytes(rig)
    assert found(rig, "kept") == [2]


def test_the_next_owner_of_a_uid_finds_no_message_to_the_erased_user(rig):
    to_ann = {"from_uid": "bob", "channel_id": "ann", "channel_type": 1}
    send(rig, "xylophone", from_uid="bob")
    send(rig, "xylophone", **to_ann)
    rig.done("/user/erase", uid="ann", leave_channels=1)
    send(rig, "xylophone", **to_ann)
    assert found(rig, "xylophone", uid="ann") == [2]
    assert found(rig, "xylophone", uid="bob") == [2, 1, 1]


def test_too_old_messages_leave_the_answers_and_the_index(rig):
    send(rig, "xylophone")
    assert found(rig, "xylophone") == [1]
    rig.partition.apply(Expire(((2, rig.partition.hlc),)))
    send(rig, "kept")
    assert found(rig, "") == [2]
    rig.erase_content()
    assert b"xylophone" not in index_bytes(rig)
    assert found(rig, "kept") == [2]


@pytest.mark.parametrize("intact", [0, 8_192])
def test_a_damaged_index_is_built_again(rig, intact):
    send(rig, "word")
    rig.follow()
    rig.restart_indexer()
    (file,) = rig.folder.iterdir()
    file.write_bytes(file.read_bytes()[:intact].ljust(file.stat().st_size, b"x"))
    assert search(rig, "word")["incomplete"]
    assert found(rig, "word") == [1]


def test_an_index_whose_header_forbids_writes_is_built_again(rig):
    send(rig, "word")
    rig.follow()
    rig.restart_indexer()
    (file,) = rig.folder.iterdir()
    content = bytearray(file.read_bytes())
    content[18] ^= 4  # The version of SQLite's format that a writer must know.
    file.write_bytes(content)
    send(rig, "word")
    assert search(rig, "word")["incomplete"]
    assert found(rig, "word") == [2, 1]


def flip_in_a_word(file):
    file.write_bytes(file.read_bytes().replace(b"xylophone", b"xylophond"))


def flip_in_a_row(file):
    with closing(sqlite3.connect(file)) as db, db:
        db.execute("UPDATE messages SET expiry = 1")


@pytest.mark.parametrize("flip", [flip_in_a_word, flip_in_a_row])
def test_the_daily_check_finds_a_flipped_bit_that_hides_a_message(rig, flip):
    send(rig, "xylophone")
    rig.follow()
    rig.restart_indexer()
    flip(*rig.folder.iterdir())
    send(rig, "later")
    assert (found(rig, "xylophone"), found(rig, "later")) == ([], [2])
    assert "damaged" in problem_of_daily_check(rig)
    assert found(rig, "xylophone") == [1]


def test_the_index_passes_a_damaged_segment_and_returns_after_its_repair(rig, monkeypatch):
    for _ in range(6):
        send(rig, "word")
    damaged, read = {2, 3, 4}, source.Source._message

    def read_unless_damaged(self, reader, sequence):
        if sequence in damaged:
            raise SegmentDamaged.__new__(SegmentDamaged)
        return read(self, reader, sequence)

    monkeypatch.setattr(source, "READ_MESSAGES_MAX", 2)
    monkeypatch.setattr(source.Source, "_message", read_unless_damaged)
    answer = search(rig, "word")
    assert [one["message_seq"] for one in answer["messages"]] == [6, 5, 1]
    assert answer["incomplete"]
    rig.restart_indexer()
    assert rig.done(SEARCH)["incomplete"]
    damaged.clear()
    assert found(rig, "word") == [6, 5, 4, 3, 2, 1]


def test_a_removed_member_searches_a_channel_with_many_edits(rig, monkeypatch):
    monkeypatch.setattr(source, "EDITED_MESSAGES_MAX", 2)
    monkeypatch.setattr(source, "_EDITS_PER_SCAN", 2)
    ids = [send(rig, "old")["message_id"] for _ in range(7)]

    def edit(some, text):
        for one in some:
            fields = {"expected_version": "0", "request_id": str(one), "payload": payload_of(text)}
            rig.done("/message/update", **GROUP, login_uid="ann", message_id=one, **fields)

    edit(ids[:3], "old too")
    rig.done("/channel/subscriber_remove", **GROUP, subscribers=["bob"])
    edit(ids[3:5], "secret")
    assert found(rig, "old") == [7, 6, 5, 4, 3, 2, 1]
    edit(ids[5:6], "secret")
    answer = search(rig, "old")
    assert [one["message_seq"] for one in answer["messages"]] == [7, 6, 5, 3, 2, 1]
    assert answer["incomplete"]
    assert search(rig, "secret")["total"] == 0


def test_a_long_text_is_compared_and_marked_in_two_turns(rig, monkeypatch):
    steps = []

    def noting(name):
        function = getattr(found_rows, name)

        def noted(*arguments):
            steps.append(name)
            asyncio.get_running_loop().call_soon(steps.append, "turn")
            return function(*arguments)

        monkeypatch.setattr(found_rows, name, noted)

    send(rig, "word " * 1_000)
    noting("matches")
    noting("highlighted")
    assert found(rig, "word", highlights=["payload.content"]) == [1]
    assert steps[:3] == ["matches", "turn", "highlighted"]


def test_many_channels_are_searched_in_batches_until_the_time_is_over(rig, monkeypatch):
    for name in "abcde":
        rig.done("/channel", channel_id=name, channel_type=2, subscribers=["ann"])
        send(rig, "hello", channel_id=name)
    channels = [{"channel_id": name, "channel_type": 2} for name in "abcde"]
    batches, read_each = [], Caller.read_each

    async def noting(caller, queries, *more):
        if queries := list(queries):
            batches.append(len(queries))
        if len(batches) == last:
            monkeypatch.setattr(handlers, "SEARCH_SECONDS_MAX", 0)
        return await read_each(caller, queries, *more)

    monkeypatch.setattr(handlers, "SEARCH_CHANNELS_MAX", 1)
    monkeypatch.setattr(handlers, "BATCH_CHANNELS_MAX", 2)
    monkeypatch.setattr(Caller, "read_each", noting)
    for last, expected in ((0, (5, False, [2, 2, 1])), (1, (2, True, [2]))):
        batches.clear()
        answer = rig.done(SEARCH, channels=channels, payload={"content": "hello"}, page=9)
        assert (answer["total"], answer["incomplete"], batches) == expected, last
