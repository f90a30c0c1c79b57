"""A bot gets only real messages, also missed ones, and streams with its own token."""

import asyncio
import base64
import json
import re
import subprocess
import sys
from contextlib import AsyncExitStack, asynccontextmanager

import pytest
from helpers.clients.raw_client import fresh
from helpers.manual_examples import example
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim
from helpers.real.webhook_application import Application, hooked

from zmqim.client import Backend, Client, Lane, RefusedByServer, inbox, serving, text_payload
from zmqim.client.postponed import Postponed

pytestmark = [pytest.mark.slow, pytest.mark.compiled]

TYPING = {"type": 99, "cmd": "typing"}
WEBHOOK = ', skip_typing = true, events = ["msg.offline", "stream.stopped"]'
STREAMS = (
    '[me]\nstream_uids = ["writer", "echo", "helper", "aide", "phoenix"]\n'
    'features = ["stop", "blocks"]\nexchange_messages_max = 10\n'
)


def with_me():
    return (
        re.sub(
            '("http:[^"]*")', r"{ url = \1, me = true }", topology_text(extra="chat.threads = true")
        )
        + STREAMS
    )


@pytest.fixture(scope="module")
def application():
    application = Application().start()
    yield application
    application.stop()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, application):
    folder = tmp_path_factory.mktemp("cluster")
    running = RunningCluster(folder, hooked(folder, application, with_me(), WEBHOOK))
    try:
        yield running.up()
    finally:
        running.close()


async def client_of(cluster, uid, *, has_api=True):
    await Backend(cluster.http, cluster.api_key).set_token(uid, "token")
    return Client(cluster.tcp, uid, "token", api=cluster.http if has_api else "")


def play(cluster, scene):
    """Run `scene(ada)` with a new user who is online."""

    async def run():
        async with asyncio.timeout(90), await client_of(cluster, fresh("ada")) as ada:
            await scene(ada)

    asyncio.run(run())


async def texts(client, count):
    return [(await anext(client.messages())).text for _ in range(count)]


async def pieces(*parts):
    for part in parts:
        if isinstance(part, Exception):
            raise part
        yield part
        await asyncio.sleep(0.15)


def test_a_bot_answers_in_the_thread_of_its_question(cluster):
    async def scene(ada):
        async with await client_of(cluster, "aide") as bot:
            root = (await ada.send("aide", text_payload("root"))).message_seq
            await (await anext(bot)).reply("one", in_thread=True)
            await (await anext(ada)).reply("two")
            question = await anext(bot)
            await question.reply(pieces("three"))
            replies = await ada.me.history("aide", thread=root)
            assert [one.text for one in replies] == ["one", "two", "three"]
            assert {one.thread_seq for one in (question, *replies)} == {root}
            (thread,) = await ada.me.threads("aide")
            assert (thread.unread, thread.root.thread[:3]) == (1, (3, root + 3, "aide"))
            await ada.me.mark_thread_read("aide", root)
            assert (await ada.me.threads("aide"))[0].unread == 0
            await ada.me.follow_thread("aide", root, on=False)
            assert await ada.me.threads("aide") == []
            await bot.forward(ada.uid, question)
            roots = await ada.me.history("aide", roots_only=True)
            assert [one.text for one in roots] == ["root", "two"]
            await ada.send("ada-notes", {"thread": "of the app"})
            await ada.forward("ada-notes", *await ada.me.history("ada-notes"))
            assert (await ada.me.history("ada-notes"))[1].json == {"thread": "of the app"}
            with pytest.raises(RefusedByServer, match="bad thread"):
                await ada.send("aide", text_payload("lost"), thread=99)

    play(cluster, scene)


def test_a_message_that_is_not_stored_cannot_pose_as_a_reply(cluster):
    async def scene(ada):
        payload = base64.b64encode(b'{"type": 1, "content": "hi", "thread": 1}').decode()
        body = {"from_uid": "eve", "channel_id": ada.uid, "channel_type": 1, "payload": payload}
        forged = {"setting": 1, "header": {"no_persist": 1}}
        await Backend(cluster.http, cluster.api_key).call("/message/send", body | forged)
        message = await anext(ada)
        assert (message.text, message.thread_seq) == ("hi", 0)

    play(cluster, scene)


@pytest.mark.parametrize("has_api", [True, False])
def test_notices_commands_and_own_messages_are_left_out(cluster, has_api):
    async def scene(ada):
        async with await client_of(cluster, fresh("bot"), has_api=has_api) as bot:
            await Backend(cluster.http, cluster.api_key).send(bot.uid, ada.uid, "own")
            await ada.send(bot.uid, TYPING, no_persist=True)
            await ada.send(bot.uid, TYPING)
            await ada.send(bot.uid, "command", sync_once=True)
            await ada.send(bot.uid, "hello")
            assert await texts(bot, 1) == ["hello"]
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(texts(bot, 1), 0.3)
            await ada.send(bot.uid, "again")
            assert await texts(bot, 1) == ["again"]
        assert [one async for one in bot.messages()] == []

    play(cluster, scene)


def test_a_bot_that_stops_inside_its_backlog_gets_each_message_once(cluster, monkeypatch):
    monkeypatch.setattr(inbox, "_PAGE_MESSAGES", 2)
    uid = fresh("bot")

    async def scene(ada):
        for text in "abcdef":
            await ada.send(uid, text, red_dot=False)
        await ada.me.recall(await ada.me.message(uid, 3))
        async with await client_of(cluster, uid) as bot:
            first = await anext(bot.messages())
            assert (first.text, (await first.reply("re")).message_seq) == ("a", 7)
        async with await client_of(cluster, uid) as bot:
            await ada.send(uid, "g")
            assert await texts(bot, 5) == list("bdefg")
            await ada.send(uid, "h")
            assert await texts(bot, 1) == ["h"]

    play(cluster, scene)


def test_an_interrupted_message_comes_again_but_not_one_that_crashed_the_bot(cluster):
    uid = fresh("bot")
    got = []

    async def run_once(*, replies=False, crashes=False):
        async with await client_of(cluster, uid) as bot:
            message = await anext(bot.messages())
            got.append(message.text)
            if replies:
                await message.reply("one moment")
            if crashes:
                raise ValueError(message.text)
            asyncio.current_task().cancel()  # Ctrl-C does this.
            await asyncio.sleep(60)

    async def scene(ada):
        for text in "abc":
            await ada.send(uid, text)
        for how in ({}, {"replies": True}, {"replies": True}, {"crashes": True}, {}):
            await asyncio.gather(run_once(**how), return_exceptions=True)
        assert got == list("aabbc")

    play(cluster, scene)


def test_a_bot_gets_each_message_once_across_the_death_of_its_gateway(new_cluster):
    cluster = new_cluster(with_me()).up()

    async def scene(ada):
        async with await client_of(cluster, "bot") as bot:
            for text in "ab":
                await ada.send(bot.uid, text)
            assert await texts(bot, 1) == ["a"]
            cluster.kill("gateway-1")
            got, _ = await asyncio.gather(texts(bot, 2), ada.send(bot.uid, "c"))
            assert got == ["b", "c"]

    play(cluster, scene)


def test_a_bot_gets_nothing_from_before_it_joined_or_last_answered(cluster):
    uid, group = fresh("bot"), fresh("group")
    backend = Backend(cluster.http, cluster.api_key)

    async def scene(ada):
        await backend.create_group(group, [ada.uid])
        await ada.send(group, "before", 2)
        await backend.add_members(group, [uid])
        await ada.send(group, "after", 2)
        await ada.send(uid, "answered")
        await backend.send(uid, ada.uid, "answer")
        await ada.send(uid, "open")
        async with await client_of(cluster, uid) as bot:
            assert sorted(await texts(bot, 2)) == ["after", "open"]

    play(cluster, scene)


def test_a_streamed_reply_arrives_whole(cluster):
    parts = ["Par", "", "is ", "😀" * 20_000]

    async def scene(ada):
        async with await client_of(cluster, "writer") as bot:
            await ada.send(bot.uid, text_payload("capital?"))
            question = await anext(bot.messages())
            _, got = await asyncio.gather(question.reply(pieces(*parts)), texts(ada, 1))
            assert got == ["".join(parts)]
            with pytest.raises(ConnectionError):
                await question.reply(pieces(Lane("tool", {"n": 1}), "half", ConnectionError()))
        last = (await ada.me.history(bot.uid))[-1]
        assert (last.text, last.is_streaming) == ("half", False)
        assert last.lanes == (Lane("tool", {"kind": "data", "n": 1}, "closed"),)

    play(cluster, scene)


def test_a_cancelled_stream_ends_and_keeps_its_text(cluster):
    async def scene(ada):
        async with await client_of(cluster, "writer") as bot:
            sending = asyncio.create_task(bot.send(ada.uid, stalling()))
            while not any(one.text for one in await ada.me.history(bot.uid)):
                await asyncio.sleep(0.1)
            sending.cancel()
            await asyncio.wait([sending])
        got = await anext(ada.messages())
        assert (sending.cancelled(), got.text, got.is_streaming) == (True, "half", False)

    play(cluster, scene)


@pytest.mark.parametrize(("flags", "wanted"), [([], ("", True)), (["--whole"], ("Rome", False))])
def test_tail_gives_programs_the_start_or_the_whole_of_a_stream(cluster, flags, wanted):
    async def scene(ada):
        words = ["tail", "--as", ada.uid, "--count=1", "--json", "--data", str(cluster.data)]
        tail = asyncio.create_task(asyncio.to_thread(zmqim, *words, *flags))
        async with await client_of(cluster, "writer") as bot:
            while not tail.done():
                await bot.send(ada.uid, pieces("Ro", "me"))
        line = json.loads(tail.result().stdout)
        assert (line["text"], line["is_streaming"]) == wanted

    play(cluster, scene)


def test_a_user_without_the_right_leaves_no_empty_message(cluster):
    async def scene(ada):
        with pytest.raises(RefusedByServer, match="stream_uids"):
            await ada.send("bob", pieces("no"))
        assert await ada.me.history("bob") == []

    play(cluster, scene)


def test_the_terminal_shows_a_streamed_answer(cluster):
    async def scene(ada):
        words = ["chat", "--as", ada.uid, "--with", "writer", "--data", cluster.data]
        async with await client_of(cluster, "writer") as bot:
            await bot.send(ada.uid, text_payload("Olso"))
            await bot.me.edit(await bot.me.message(ada.uid, 1), "Oslo")
            await bot.send(ada.uid, pieces("Ro", "me"))
            chat = await asyncio.create_subprocess_exec(
                sys.executable,
                "-um",
                "zmqim",
                *words,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
            )
            try:
                assert await chat.stdout.readline() == b"writer: Oslo (edited)\n"
                assert await chat.stdout.readline() == b"writer: Rome\n"
                await bot.send(ada.uid, pieces("Par", "is"))
                assert await chat.stdout.readline() == b"writer: (writing)\n"
                assert await chat.stdout.readline() == b"writer: Paris\n"
            finally:
                chat.stdin.close()
                await chat.wait()

    play(cluster, scene)


def test_a_webhook_skips_typing_but_reports_a_ringing_call(cluster, application):
    away = fresh("away")

    async def scene(ada):
        await ada.send(away, TYPING, no_persist=True)
        await ada.send(away, b"\xffring", no_persist=True)

    def reported():
        bodies = application.bodies("msg.offline")
        return [base64.b64decode(one["payload"]) for one in bodies if away in one["to_uids"]]

    play(cluster, scene)
    wait_for(reported, 30, "the call is reported")
    assert reported() == [b"\xffring"]


@asynccontextmanager
async def served(cluster, uid, answer, **bounds):
    async with await client_of(cluster, uid) as bot:
        task = asyncio.create_task(bot.serve(answer, **bounds))
        try:
            yield bot
            assert not task.done(), task.exception()
        finally:
            task.cancel()
            await asyncio.wait([task])


async def answer_when(user, channel, condition):
    """Wait until the last message of somebody else meets the condition, and return the message."""
    while True:
        found = [one for one in await user.me.history(*channel) if one.from_uid != user.uid]
        if found and condition(found[-1]):
            return found[-1]
        await asyncio.sleep(0.2)


def test_twenty_users_get_answers_of_the_manuals_bot_at_once_while_one_blocks_it(cluster):
    first, streaming = example("start/bot", "echo"), example("start/bot", "stream")
    code = first.replace("async def main", f"{streaming}async def main")
    code = code.replace("http://127.0.0.1:5001", cluster.http).replace(
        "127.0.0.1:5100", cluster.tcp
    )

    async def ask(user):
        await user.send("echo", text_payload("word " * 1_000))  # The answer would take 200 s.
        await anext(user)
        return await answer_when(user, ["echo"], lambda one: one.text)

    async def stop_and_ask_again(user, growing):
        await user.me.stop(growing)
        assert (await user.me.message("echo", growing.message_seq)).stopped_by == user.uid
        await user.send("echo", text_payload(f"to {user.uid}"))
        await anext(user)
        last = await answer_when(user, ["echo"], lambda one: not one.is_streaming)
        assert last.text == f"to {user.uid} "
        assert [lane.name for lane in last.lanes] == ["status", "sources"]

    async def scene(ada):
        await client_of(cluster, "echo")
        async with AsyncExitStack() as stack:
            bot = await asyncio.create_subprocess_exec(sys.executable, "-c", code, "token")
            stack.push_async_callback(bot.wait)
            stack.callback(bot.kill)
            users = [await client_of(cluster, fresh("user")) for _ in range(19)]
            await asyncio.gather(*map(stack.enter_async_context, users))
            own, *growing = await asyncio.gather(*map(ask, [ada, *users]))
            await ada.me.block(["echo"])
            cut = await answer_when(ada, ["echo"], lambda one: not one.is_streaming)
            assert cut.text.startswith(own.text)
            await asyncio.gather(*map(stop_and_ask_again, users, growing))
            assert bot.returncode is None

    play(cluster, scene)


def test_a_stop_ends_a_slow_model_and_keeps_the_text_but_a_closed_connection_does_not(
    cluster, application
):
    group, uid, steps = fresh("group"), fresh("asker"), asyncio.Queue()
    lanes = [Lane("status", "Searching"), Lane("sources", [{"url": "https://example.com/"}])]

    async def model():
        try:
            for piece in [*lanes, "half"]:
                yield piece
            await asyncio.Event().wait()
        finally:
            await asyncio.sleep(0.01)  # A request takes time to close.
            steps.put_nowait("closed")

    async def answer(message):
        sent = await message.reply(model() if message.text == "slow" else pieces("next"))
        steps.put_nowait((len(sent), sent.was_stopped))

    async def scene(ada):
        await Backend(cluster.http, cluster.api_key).create_group(group, [ada.uid, uid, "helper"])
        async with served(cluster, "helper", answer):
            async with await client_of(cluster, uid) as asker:
                await asker.send(group, "slow", 2)
                await answer_when(asker, [group, 2], lambda one: one.text == "half")
                await asker.send(group, "quick", 2)
            growing = await asker.me.message(group, 2, 2)
            assert (growing.is_streaming, list(growing.lanes), steps.qsize()) == (True, lanes, 0)
            with pytest.raises(RefusedByServer, match="may not stop"):
                await ada.me.stop(growing)
            await asker.me.stop(growing)
            assert [await steps.get() for _ in range(3)] == ["closed", (2, True), (2, False)]
        kept = await ada.me.message(group, 2, 2)
        assert (kept.text, kept.stopped_by, kept.lanes[0].status) == ("half", uid, "cancelled")

    def reported():
        events = [one for body in application.bodies("stream.stopped") for one in body]
        return [one for one in events if one["channel_id"] == group]

    play(cluster, scene)
    wait_for(reported, 30, "the stop is reported")
    assert (reported()[0]["message_seq"], reported()[0]["stopped_by"]) == (2, uid)


@pytest.mark.parametrize("act", ["recall", "remove", "mute", "disband"])
def test_a_stream_that_loses_its_place_ends_without_an_error(cluster, act, caplog):
    group, backend = fresh("group"), Backend(cluster.http, cluster.api_key)

    async def scene(ada):
        await backend.create_group(group, [ada.uid, "writer"])
        async with await client_of(cluster, "writer") as bot:
            sending = asyncio.create_task(bot.send(group, pieces(*"x" * 1_000), 2))
            growing = await answer_when(ada, [group, 2], lambda one: one.text)
            await {
                "recall": lambda: backend.recall(ada.uid, growing),
                "remove": lambda: backend.remove_members(group, [bot.uid]),
                "mute": lambda: backend.mute_in_group("", group, [bot.uid], 600),
                "disband": lambda: backend.disband_group(group),
            }[act]()
            assert (await sending).was_stopped
            assert "has ended early" in caplog.text
        assert not (await backend.message(ada.uid, group, 1, 2)).is_streaming

    play(cluster, scene)


def test_a_flood_keeps_its_order_and_neither_it_nor_its_errors_hold_up_others(
    cluster, monkeypatch, caplog
):
    monkeypatch.setattr(serving, "CONVERSATION_BACKLOG_MAX", 2)
    monkeypatch.setattr(serving, "SERVED_MESSAGES_MAX", 6)
    monkeypatch.setattr(inbox, "_SERVED_PAGE_MESSAGES", 2)
    got, gate = asyncio.Queue(), asyncio.Event()

    async def answer(message):
        got.put_nowait(message.text)
        await gate.wait()
        if error := {"b": ValueError, "c": asyncio.CancelledError}.get(message.text):
            raise error

    async def scene(ada):
        async with served(cluster, fresh("bot"), answer) as bot:
            for text in "abcdefghij":
                await ada.send(bot.uid, text)
            assert await got.get() == "a"
            await Backend(cluster.http, cluster.api_key).send("bob", bot.uid, "other")
            assert await got.get() == "other"
            gate.set()
            assert [await got.get() for _ in range(9)] == list("bcdefghij")

    play(cluster, scene)
    assert caplog.text.count("has failed") == 2


def test_a_served_message_comes_again_after_an_interruption_but_not_after_its_timeout(cluster):
    uid, got = fresh("bot"), asyncio.Queue()

    async def hang(message):
        got.put_nowait(message.text)
        await asyncio.Event().wait()

    async def scene(ada):
        for text in "abc":
            await ada.send(uid, text)
        for seconds, expected in [(600, "a"), (1.5, "ab"), (600, "b")]:
            async with served(cluster, uid, hang, answer_seconds_max=seconds):
                assert [await got.get() for _ in expected] == list(expected)

    play(cluster, scene)


async def stalling():
    yield "half"
    await asyncio.Event().wait()


def cut_off(bot):
    """As after a kill, the bot can neither end its streams nor mark a message."""
    bot.me.calls._login["token"], bot.me.calls._access_token = "wrong", ""


@pytest.mark.promise("P33")
def test_a_killed_bot_gives_each_answer_once_and_finishes_its_stream(cluster):
    async def first_try(message):
        await message.reply("one moment")
        await message.reply(stalling())

    async def second_try(message):
        await message.reply("wait, please")
        await message.reply(pieces("whole"))

    async def scene(ada):
        await ada.send("phoenix", "question")
        async with served(cluster, "phoenix", first_try) as bot:
            await answer_when(ada, ["phoenix"], lambda one: one.text == "half")
            cut_off(bot)
        async with served(cluster, "phoenix", second_try):
            await answer_when(ada, ["phoenix"], lambda one: not one.is_streaming)
        assert [one.text for one in await ada.me.history("phoenix")][1:] == ["one moment", "whole"]

    play(cluster, scene)


@pytest.mark.promise("P33")
def test_an_overtaken_stream_comes_once_after_a_restart(cluster):
    uid, backend = fresh("bot"), Backend(cluster.http, cluster.api_key)

    async def run_until(last):
        async with await client_of(cluster, uid) as bot:
            got = []
            async for message in bot.messages():
                if got.append(message.text) or message.text == last:
                    return got

    async def scene(ada):
        named = {"from_uid": ada.uid, "channel_id": uid, "channel_type": 1, "client_msg_no": "s"}
        await backend.call("/message/send", {**named, "payload": "e30=", "setting": 2})
        await ada.send(uid, "quick")
        assert await run_until("quick") == ["quick"]
        end = {"event_type": "stream.finish", "payload": {"snapshot": {"text": "long"}}}
        await backend.call("/message/event", {**named, "event_id": "1", **end})
        assert await run_until("long") == ["long"]
        await ada.send(uid, "last")
        assert await run_until("last") == ["last"]

    play(cluster, scene)


@pytest.mark.promise("P33")
def test_three_bots_end_their_exchange_with_a_reply_a_send_and_a_stream(cluster, caplog):
    group, uids = fresh("group"), [fresh("bot"), fresh("bot"), "aide"]

    async def scene(ada):
        await Backend(cluster.http, cluster.api_key).create_group(group, [ada.uid, *uids])
        async with (
            served(cluster, uids[0], lambda one: one.reply(b"bytes")),
            served(cluster, uids[1], lambda _: bot.send(group, "sent", 2)) as bot,
            served(cluster, "aide", lambda one: one.reply(pieces("streamed"), in_thread=True)),
        ):
            await ada.send(group, "hello", 2)
            while caplog.text.count("without a person") < 3:
                await asyncio.sleep(0.1)
        answers = (await ada.me.history(group, 2))[1:]
        assert {one.from_uid for one in answers} == set(uids)
        assert len([one for one in answers if "-1-" not in one.client_msg_no]) in range(3, 9)

    play(cluster, scene)


@pytest.mark.parametrize(("page", "name"), [("start/bot", "echo"), ("build/python-sdk", "bot")])
def test_two_bots_of_the_manual_skip_notices_and_end_their_exchange(cluster, caplog, page, name):
    manual, group, uids = {}, fresh("group"), [fresh("bot"), fresh("bot")]
    exec(re.split(r"\n(?:async def main|await client)", example(page, name))[0], manual)

    async def scene(ada):
        backend = Backend(cluster.http, cluster.api_key)
        await backend.create_group(group, [ada.uid, *uids])
        async with (
            served(cluster, uids[0], manual["answer"]),
            served(cluster, uids[1], manual["answer"]),
        ):
            await ada.send(group, {"type": 1002, "content": "Ada added Bob"}, 2)
            await backend.send("____system", group, text_payload("Bob joined"), 2)
            await ada.send(group, {"type": "no number", "content": "hello"}, 2)
            while "without a person" not in caplog.text:
                await asyncio.sleep(0.1)
        answers = [one.text for one in await ada.me.history(group, 2) if one.from_uid in uids]
        assert {text.split(": ")[-1] for text in answers} == {"hello"}
        assert answers.count("you said: hello") == 2
        assert len(answers) <= 10

    play(cluster, scene)


def test_two_bots_without_the_http_api_learn_the_bound_from_the_gateway(cluster):
    async def echo(bot):
        async for message in bot:
            if (await message.reply("again")).was_stopped:
                return message.message_seq

    async def scene(_):
        one, other = [await client_of(cluster, fresh("bot"), has_api=False) for _ in "ab"]
        async with one, other:
            await one.send(other.uid, "hello")
            tasks = [asyncio.create_task(echo(bot)) for bot in (one, other)]
            assert await next(asyncio.as_completed(tasks)) == 10

    play(cluster, scene)


@pytest.mark.parametrize("is_first", [True, False])
def test_a_restarted_bot_stops_its_abandoned_answer_and_no_other(cluster, is_first):
    backend, uid = Backend(cluster.http, cluster.api_key), "phoenix"

    async def scene(ada):
        if not is_first:
            await backend.send(uid, ada.uid, "welcome")
        await ada.send(uid, "question")
        async with served(cluster, uid, lambda one: one.reply(stalling())) as bot:
            left = await answer_when(ada, [uid], lambda one: one.text == "half")
            cut_off(bot)
        assert (await ada.me.message(uid, left.message_seq)).is_streaming
        body = {"from_uid": uid, "channel_id": ada.uid, "channel_type": 1, "payload": "e30="}
        await backend.call("/message/send", body | {"setting": 2})
        await ada.send(uid, "next")
        async with served(cluster, uid, lambda one: one.reply(f"re {one.text}")):
            await answer_when(ada, [uid], lambda one: one.text == "re next")
        old, foreign, *_ = await ada.me.history(uid, start=left.message_seq, upwards=True)
        assert (old.text, old.stopped_by, foreign.is_streaming) == ("half", uid, True)

    play(cluster, scene)


@pytest.mark.promise("P33")
@pytest.mark.parametrize("why", ["the question is recalled", "the server postpones nothing"])
def test_a_restarted_bot_stops_an_answer_that_no_second_try_finishes(cluster, monkeypatch, why):
    async def refuse(*_, **__):
        return False

    async def scene(ada):
        await ada.send("phoenix", "question")
        async with served(cluster, "phoenix", lambda one: one.reply(stalling())) as bot:
            await answer_when(ada, ["phoenix"], lambda one: one.text == "half")
            cut_off(bot)
        if "recalled" in why:
            await ada.me.recall(await ada.me.message("phoenix", 1))
        async with served(cluster, "phoenix", lambda one: one.reply("unasked")):
            left = await answer_when(ada, ["phoenix"], lambda one: not one.is_streaming)
        assert (left.message_seq, left.text, left.stopped_by) == (2, "half", "phoenix")

    if "postpones" in why:
        monkeypatch.setattr(Postponed, "_set", refuse)
    play(cluster, scene)


def test_a_block_before_the_reply_does_not_end_a_served_bot(cluster, caplog):
    got = asyncio.Queue()

    async def scene(ada):
        async def answer(message):
            got.put_nowait(message.text)
            if message.text == "a":
                await ada.me.block([bot.uid])
                while await message.reply("again"):
                    await asyncio.sleep(0.1)

        uid = fresh("bot")
        for text in "ab":
            await ada.send(uid, text)
        async with served(cluster, uid, answer) as bot:
            assert [await got.get(), await got.get()] == ["a", "b"]

    play(cluster, scene)
    assert "RefusedByServer" in caplog.text


def test_a_user_with_many_groups_leaves_places_for_others(cluster, monkeypatch):
    monkeypatch.setattr(serving, "SENDER_ANSWERS_MAX", 1)
    backend, got = Backend(cluster.http, cluster.api_key), asyncio.Queue()

    async def hang(message):
        got.put_nowait(message.from_uid)
        await asyncio.Event().wait()

    async def scene(ada):
        async with served(cluster, fresh("bot"), hang, answers_max=2) as bot:
            for group in (fresh("group"), fresh("group")):
                await backend.create_group(group, [ada.uid, bot.uid])
                await ada.send(group, "mine", 2)
            await backend.send("bob", bot.uid, "other")
            assert {await got.get(), await got.get()} == {ada.uid, "bob"}

    play(cluster, scene)


def test_a_flood_in_many_groups_waits_on_the_server_and_comes_once_in_order(cluster, monkeypatch):
    monkeypatch.setattr(serving, "SENDER_BACKLOG_MAX", 2)
    monkeypatch.setattr(serving, "SERVED_MESSAGES_MAX", 4)
    backend, groups = Backend(cluster.http, cluster.api_key), [fresh("group") for _ in range(3)]
    got, gate = asyncio.Queue(), asyncio.Event()

    async def answer(message):
        if message.from_uid != "bob":
            await gate.wait()
        await message.reply("done")
        got.put_nowait(message)

    async def scene(ada):
        async with served(cluster, fresh("bot"), answer) as bot:
            for group in groups:
                await backend.create_group(group, [ada.uid, bot.uid])
                for text in "abcd":
                    await ada.send(group, text, 2)
            await backend.send("bob", bot.uid, "other")
            assert (await got.get()).text == "other"
            gate.set()
            flood = [await got.get() for _ in range(12)]
            for group in groups:
                assert [one.text for one in flood if one.channel_id == group] == list("abcd")

    play(cluster, scene)


def test_the_filter_sees_the_whole_text_of_a_stream(tmp_path, new_cluster, application):
    hook = (
        f'[before_send]\nurl = "webhook://127.0.0.1:{application.port}/im"\nfail = "closed"\n'
        f'secret_file = "{tmp_path}/webhook.secret"\ntimeout_ms = 3000\n'
    )
    cluster = new_cluster(hooked(tmp_path, application, with_me()) + hook).up()

    def censor(question):
        payload = base64.b64decode(question["payload"]).replace(b"darn", b"****")
        return {"allow": True, "payload": base64.b64encode(payload).decode()}

    async def scene(ada):
        async with await client_of(cluster, "writer") as bot:
            await bot.send(ada.uid, pieces("oh da", Lane("status", "darn"), "rn it"))
        assert await texts(ada, 1) == ["oh **** it"]

    application.say = censor
    play(cluster, scene)
