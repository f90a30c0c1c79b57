"""Delivery of events to an application: answers, retries, dead letters and signatures."""

from __future__ import annotations

import asyncio
import base64
import hashlib
import hmac
import json
import threading
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

import pytest
import structlog
from helpers.cores.webhook_gateway import none_deleted
from helpers.manual_examples import example

from zmqim.bus.messages import OnlineSession
from zmqim.chat.encoding import encode
from zmqim.chat.operations import SendMessage
from zmqim.chat.results import MessageRow
from zmqim.errors import DamagedData, DeadlinePassed, UsageError
from zmqim.gateway.application.http_post import PostResult, PostVerdict, judge, signature
from zmqim.gateway.plugin import SessionChanged
from zmqim.gateway.secret_files import secret_of
from zmqim.gateway.webhooks.delivery import WEBHOOK_STATUS_TRIES_MAX, WEBHOOK_TRIES_MAX, Delivery
from zmqim.gateway.webhooks.events import (
    gap_body,
    offline_body,
    status_of,
    statuses_body,
    stored_body,
)
from zmqim.gateway.webhooks.letters import DeadLetters, all_letters, letter_of, letters_of
from zmqim.gateway.webhooks.online_file import ONLINE_REWRITE_SECONDS, OnlineFile
from zmqim.gateway.webhooks.statuses import Statuses
from zmqim.limits import (
    WEBHOOK_RETRY_MS_MAX,
    WEBHOOK_RETRY_MS_MIN,
    WEBHOOK_STATUSES_BATCH_MAX,
    WEBHOOK_STATUSES_MAX,
)
from zmqim.topology.webhook_settings import WebhookSettings

YES, LATER, NEVER = PostVerdict(PostResult.YES), judge(503), judge(422)
NOBODY = PostVerdict(PostResult.NOBODY, "the gateway cannot connect to it")


class Told:
    """The port, the application and the clock of a delivery."""

    def __init__(self, letters: DeadLetters, verdicts: Sequence[PostVerdict]) -> None:
        self.posts: list[tuple[str, bytes]] = []
        self.pauses: list[float] = []
        self.reports: dict[str, str] = {}
        self.counts: dict[str, int] = {}
        self.logged: list[str] = []
        self.on_pause = lambda: None
        self._verdicts: Iterator[PostVerdict] = iter(verdicts)
        logger = structlog.wrap_logger(
            structlog.PrintLogger(),
            processors=[self._log],
            wrapper_class=structlog.make_filtering_bound_logger(0),
        )
        self.delivery = Delivery(
            "im", "host:1", self.post, letters, self, logger, none_deleted, self.sleep
        )

    def _log(self, _logger: object, _level: str, event: structlog.typing.EventDict) -> str:
        self.logged.append(str(event))
        raise structlog.DropEvent

    async def post(self, event: str, body: bytes) -> PostVerdict:
        self.posts.append((event, body))
        return next(self._verdicts, YES)

    async def sleep(self, seconds: float) -> None:
        self.pauses.append(seconds)
        self.on_pause()

    def report(self, source: str, problem: str) -> None:
        self.reports[source] = problem

    def count(self, counter: str, by: int = 1) -> None:
        self.counts[counter] = self.counts.get(counter, 0) + by


@pytest.fixture
def letters(tmp_path: Path) -> DeadLetters:
    return letters_of(tmp_path / "gateway-1", "im")


# ---- answers -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("status", "taken"),
    [
        (200, PostResult.YES),
        (204, PostResult.YES),
        (302, PostResult.REFUSED),
        (400, PostResult.REFUSED),
        (401, PostResult.REFUSED),
        (404, PostResult.REFUSED),
        (408, PostResult.LATER),
        (413, PostResult.NEVER),
        (422, PostResult.NEVER),
        (429, PostResult.LATER),
        (500, PostResult.LATER),
        (503, PostResult.LATER),
    ],
)
def test_each_http_status_has_its_verdict(status: int, taken: PostResult) -> None:
    assert judge(status).taken is taken


def test_the_signature_is_as_documented() -> None:
    wanted = hmac.new(b"secret", b'1764209000.{"a":1}', hashlib.sha256).hexdigest()
    assert signature(b"secret", "1764209000", b'{"a":1}') == wanted
    code = example("build/webhooks", "signature")
    assert len(code.strip().splitlines()) <= 10
    names: dict[str, object] = {}
    exec(code, names)
    check = names["is_from_zmqim"]
    assert callable(check)
    headers = {"X-Zmqim-Timestamp": "1764209000", "X-Zmqim-Signature": wanted}
    assert check(b"secret", headers, b'{"a":1}', 1764209100)
    assert not check(b"secret", headers, b'{"a":2}', 1764209100)
    assert not check(b"other", headers, b'{"a":1}', 1764209100)
    assert not check(b"secret", headers, b'{"a":1}', 1764209000 + 3_600)


def test_a_secret_comes_from_a_file_or_a_variable_and_is_long_enough(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "secret"
    path.write_text("  sixteen characters\n")
    by_file = WebhookSettings("im", str(path), "", ("msg.notify",), 1, False)
    assert secret_of(by_file) == b"sixteen characters"
    path.write_bytes("sixteen characters\r\n".encode("utf-16"))
    assert secret_of(by_file) == b"sixteen characters"
    by_variable = WebhookSettings("im", "", "IM_SECRET", ("msg.notify",), 1, False)
    with pytest.raises(UsageError, match="variable IM_SECRET is empty or missing"):
        secret_of(by_variable)
    monkeypatch.setenv("IM_SECRET", "short")
    with pytest.raises(UsageError, match="has 5 characters") as caught:
        secret_of(by_variable)
    assert "short" not in str(caught.value)
    path.unlink()
    with pytest.raises(UsageError, match="is empty or missing"):
        secret_of(by_file)


# ---- retries -------------------------------------------------------------------------------------


def test_retries_have_growing_pauses_and_one_log_line(letters: DeadLetters) -> None:
    told = Told(letters, [LATER, NOBODY, LATER])
    asyncio.run(told.delivery.deliver("msg.notify", b"[]"))
    assert told.posts == [("msg.notify", b"[]")] * 4
    first = WEBHOOK_RETRY_MS_MIN / 1000
    assert told.pauses == [first, 2 * first, 4 * first]
    assert told.reports == {"webhook im": ""}
    assert told.counts == {"webhook_posts": 1, "webhook_posts_failed": 3}
    assert len(told.logged) == 2
    assert letters.names() == []


def test_status_shows_a_problem_while_it_lasts(letters: DeadLetters) -> None:
    told = Told(letters, [LATER])
    seen: list[str] = []
    told.on_pause = lambda: seen.append(told.reports["webhook im"])
    asyncio.run(told.delivery.deliver("msg.notify", b"[]"))
    assert seen == [
        "webhook im: the application at host:1 does not accept msg.notify: HTTP status 503; "
        "the gateway retries"
    ]


def test_an_event_that_is_refused_for_good_becomes_a_dead_letter_at_once(
    letters: DeadLetters,
) -> None:
    told = Told(letters, [NEVER])
    asyncio.run(told.delivery.deliver("msg.notify", b'["x"]'))
    assert (len(told.posts), told.pauses) == (1, [])
    [name] = letters.names()
    letter = letters.read(name)
    assert (letter.webhook, letter.event, letter.why) == ("im", "msg.notify", "HTTP status 422")
    assert letter.content == b'["x"]'
    assert told.counts["webhook_dead_letters"] == 1


def test_an_application_without_its_database_answers_400_and_gets_the_event_again(
    letters: DeadLetters,
) -> None:
    told = Told(letters, [judge(400)] * (WEBHOOK_TRIES_MAX - 1))
    asyncio.run(told.delivery.deliver("msg.notify", b"[]"))
    assert len(told.posts) == WEBHOOK_TRIES_MAX
    assert sum(told.pauses) > 300
    assert letters.names() == []
    told = Told(letters, [judge(400)] * WEBHOOK_TRIES_MAX)
    asyncio.run(told.delivery.deliver("msg.notify", b"[]"))
    assert len(letters.names()) == 1


class Picky(Told):
    """An application that refuses bad events. Without its database it refuses all events."""

    has_database = True

    async def post(self, event: str, body: bytes) -> PostVerdict:
        self.posts.append((event, body))
        return YES if self.has_database and b"bad" not in body else judge(400)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(0)


def test_an_event_gives_way_when_only_it_is_refused_again(
    letters: DeadLetters,
) -> None:
    async def both(told: Picky) -> list[bytes]:
        async def aside(event: str, body: bytes) -> None:
            found.append(body)

        found: list[bytes] = []
        deliver = told.delivery.deliver
        await asyncio.gather(*[deliver("msg.notify", one, aside=aside) for one in (b"bad", b"ok")])
        return found

    told = Picky(letters, [])
    assert asyncio.run(both(told)) == [b"bad"]
    assert len(told.posts) == 3
    told.has_database = False
    assert asyncio.run(both(told)) == []
    assert len(letters.names()) == 2, "the application took nothing in all of the tries"


def test_status_counts_the_dead_letters_until_they_are_dropped(letters: DeadLetters) -> None:
    told = Told(letters, [NEVER, NEVER])
    for _ in range(2):
        asyncio.run(told.delivery.deliver("msg.notify", b"[]"))
    assert told.reports["webhook im, letters"] == (
        "webhook im: 2 events are dead letters; `zmqim webhooks list` shows why. Then replay or "
        "drop them"
    )
    seen: list[str] = []

    def drop_one() -> None:
        seen.append(told.reports["webhook im, letters"][12:19])
        if not letters.names():
            raise asyncio.CancelledError
        letters.drop(letters.names()[0])

    told.on_pause = drop_one
    with pytest.raises(asyncio.CancelledError):
        asyncio.run(told.delivery.watch_letters())
    assert seen == ["2 event", "1 event", ""]


class WatchedLetters(DeadLetters):
    """Remembers the threads that count the letters."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.threads: set[threading.Thread] = set()

    def count(self) -> int:
        self.threads.add(threading.current_thread())
        return super().count()


def test_thousands_of_dead_letters_do_not_stop_the_gateway_while_it_counts_them(
    letters: DeadLetters,
) -> None:
    watched = WatchedLetters(letters.folder)
    told = Told(watched, [NEVER])
    asyncio.run(told.delivery.deliver("msg.notify", b"[]"))
    assert "1 event is a dead letter" in told.reports["webhook im, letters"]
    assert watched.threads
    assert threading.main_thread() not in watched.threads


def test_only_answers_count_as_tries_before_an_event_becomes_a_dead_letter(
    letters: DeadLetters,
) -> None:
    told = Told(letters, [NOBODY] * 500 + [LATER] * WEBHOOK_TRIES_MAX)
    asyncio.run(told.delivery.deliver("msg.notify", b"[]"))
    assert len(told.posts) == 500 + WEBHOOK_TRIES_MAX
    assert max(told.pauses) == WEBHOOK_RETRY_MS_MAX / 1000
    assert len(letters.names()) == 1


def test_without_space_for_dead_letters_delivery_waits_and_reports_it(tmp_path: Path) -> None:
    letters = DeadLetters(tmp_path / "letters", count_max=1)
    assert letters.keep(letter_of("im", "msg.notify", "old", 1, b"[]"))
    told = Told(letters, [NEVER])
    seen: list[str] = []

    def drop_one() -> None:
        seen.append(told.reports["webhook im, dead letters"])
        letters.drop(letters.names()[0])

    told.on_pause = drop_one
    asyncio.run(told.delivery.deliver("msg.notify", b"[]"))
    assert "there are too many; replay or drop some" in seen[0]
    assert told.reports["webhook im, dead letters"] == ""
    assert letters.read(letters.names()[0]).why == "HTTP status 422"


def test_an_offline_event_is_dropped_where_no_dead_letter_can_be_kept(tmp_path: Path) -> None:
    letters = DeadLetters(tmp_path / "letters", count_max=0)
    told = Told(letters, [NEVER])
    asyncio.run(told.delivery.deliver("msg.offline", b"[]"))
    assert told.counts["webhook_offline_dropped"] == 1
    assert told.pauses == []


def test_nothing_of_a_body_is_logged(letters: DeadLetters) -> None:
    told = Told(letters, [LATER, NEVER])
    asyncio.run(told.delivery.deliver("msg.notify", b"the payload"))
    text = "".join(told.logged) + str(told.reports)
    assert "payload" not in text
    assert base64.b64encode(b"the payload").decode() not in text


# ---- dead letters --------------------------------------------------------------------------------


def test_another_process_finds_the_letters_oldest_first(tmp_path: Path) -> None:
    kept = letters_of(tmp_path / "gateway-1", "im")
    for number, at in enumerate((2_000, 1_000, 2_000)):
        assert kept.keep(letter_of("im", "msg.offline", "why", at, b"%d" % number))
    (tmp_path / "gateway-1" / "dead-letters" / "im" / "x.json.tmp").write_text("half")
    [(gateway, found)] = all_letters(tmp_path)
    assert gateway == "gateway-1"
    assert [found.read(name).content for name in found.names()] == [b"1", b"0", b"2"]
    found.drop(found.names()[0])
    found.drop("gone already")
    assert len(kept.names()) == 2
    assert kept.folder.stat().st_mode & 0o777 == 0o700


def test_a_gateway_removes_the_unfinished_letter_of_its_earlier_incarnation(tmp_path: Path) -> None:
    before = letters_of(tmp_path / "gateway-1", "im")
    assert before.keep(letter_of("im", "msg.notify", "why", 1, b"text"))
    unfinished = before.folder / "0000000000002-000002.json.tmp"
    unfinished.write_text("half")
    list(all_letters(tmp_path))
    assert unfinished.exists(), "a command cannot know whether the gateway still writes"
    after = letters_of(tmp_path / "gateway-1", "im")
    after.take_over()
    assert after.count() == 1
    assert not unfinished.exists()


def test_letters_have_a_bound_of_bytes_which_an_earlier_incarnation_counts_in(
    tmp_path: Path,
) -> None:
    first = DeadLetters(tmp_path, bytes_max=400)
    assert first.keep(letter_of("im", "msg.notify", "why", 1, bytes(100)))
    assert not DeadLetters(tmp_path, bytes_max=400).keep(
        letter_of("im", "msg.notify", "why", 1, bytes(200))
    )


def test_a_missing_or_invalid_letter_causes_an_error(letters: DeadLetters) -> None:
    with pytest.raises(UsageError, match="no dead letter 'x'"):
        letters.read("x")
    letters.keep(letter_of("im", "msg.notify", "why", 1, b"[]"))
    path = letters.folder / f"{letters.names()[0]}.json"
    path.write_bytes(path.read_bytes()[:-9])
    with pytest.raises(DamagedData, match="is not a dead letter"):
        letters.read(letters.names()[0])


# ---- events --------------------------------------------------------------------------------------


def row(sender: str, channel: str, channel_type: int = 1) -> MessageRow:
    send = SendMessage(channel_type, channel, sender, "n", b"hi", flags=2)
    return MessageRow(7, 99, 1_750_000_000_000 << 16, 3, encode(send))


def test_messages_are_spelled_as_in_history() -> None:
    [message] = json.loads(stored_body([row("ada", "bob@ada")]))
    assert message == {
        "header": {"no_persist": 0, "red_dot": 1, "sync_once": 0},
        "setting": 0,
        "message_id": 99,
        "message_idstr": "99",
        "client_msg_no": "n",
        "message_seq": 7,
        "from_uid": "ada",
        "channel_id": "bob",
        "channel_type": 1,
        "topic": "",
        "expire": 0,
        "timestamp": 1_750_000_000,
        "payload": "aGk=",
    }
    assert json.loads(offline_body(row("ada", "bob@ada"), ["bob"])) == {
        **message,
        "to_uids": ["bob"],
    }


def test_the_system_account_has_a_name_in_msg_offline_alone() -> None:
    one = row("____system", "bob@____system")
    [stored] = json.loads(stored_body([one]))
    assert (stored["from_uid"], stored["channel_id"]) == ("", "bob")
    offline = json.loads(offline_body(one, ["bob"]))
    assert (offline["from_uid"], offline["channel_id"]) == ("____system", "bob")


def test_a_gap_names_webhook_partition_and_range() -> None:
    assert json.loads(gap_body("im", 3, 10, 20)) == {
        "webhook": "im",
        "partition": 3,
        "from": 10,
        "upto": 20,
    }


def test_a_status_ends_with_five_numbers_whatever_the_uid_is() -> None:
    status = status_of(SessionChanged("a-b", 1, True, 17, 1, 2))
    assert status == "a-b-1-1-17-1-2"
    assert status.rsplit("-", 5) == ["a-b", "1", "1", "17", "1", "2"]


class Comings:
    """The statuses of a webhook, and a port that knows the sessions of other gateways."""

    name = "gateway-1"

    def __init__(self, letters: DeadLetters, verdicts: Sequence[PostVerdict] = ()) -> None:
        self.told = Told(letters, verdicts)
        self.now = 0.0
        self.elsewhere: list[OnlineSession] = []
        self.has_router = True
        self.report, self.count = self.told.report, self.told.count
        self.statuses = Statuses(self.told.delivery, self, lambda: self.now)

    async def online_sessions(self, uids: Sequence[str]) -> list[OnlineSession]:
        if not self.has_router:
            raise DeadlinePassed("nobody answered")
        return [one for one in self.elsewhere if one.uid in uids]

    def tell(self, seconds: float = 1) -> list[str]:
        """Let time pass, and return the statuses that the application gets then."""
        self.now += seconds
        before = len(self.told.posts)
        asyncio.run(self.statuses.tell())
        return [one for _, body in self.told.posts[before:] for one in json.loads(body)]


def test_statuses_go_in_batches_in_order_and_the_oldest_are_dropped_above_the_bound(
    letters: DeadLetters,
) -> None:
    comings = Comings(letters)
    for number in range(WEBHOOK_STATUSES_MAX + 3):
        comings.statuses.add(SessionChanged(f"u{number}", 0, True, number, 1, 1))
    batch = comings.tell()
    assert comings.told.posts[0][0] == "user.onlinestatus"
    assert [one.split("-")[0] for one in batch] == [
        f"u{number}" for number in range(3, WEBHOOK_STATUSES_BATCH_MAX + 3)
    ]
    assert comings.told.counts["webhook_statuses_dropped"] == 3


def test_a_status_counts_the_sessions_of_other_gateways_too(letters: DeadLetters) -> None:
    comings = Comings(letters)
    comings.elsewhere = [
        OnlineSession("ada", 1, 0, "gateway-2"),
        OnlineSession("ada", 0, 1, "gateway-2"),
        OnlineSession("ada", 1, 0, "gateway-1"),
    ]
    comings.statuses.add(SessionChanged("ada", 1, False, 7, 0, 0))
    comings.statuses.add(SessionChanged("bob", 0, True, 8, 1, 1))
    assert comings.tell(0.1) == [], "the sessions of other gateways may end at the same moment"
    comings.has_router = False
    assert comings.tell() == []
    comings.has_router = True
    assert comings.tell() == ["ada-1-0-7-1-2", "bob-0-1-8-1-1"]
    assert comings.tell() == []


def test_a_retried_status_has_the_present_sessions_of_other_gateways(letters: DeadLetters) -> None:
    comings = Comings(letters, [LATER])
    comings.statuses.add(SessionChanged("ada", 0, False, 7, 0, 0))
    comings.told.on_pause = lambda: comings.elsewhere.append(
        OnlineSession("ada", 0, 1, "gateway-2")
    )
    assert comings.tell() == ["ada-0-0-7-0-0", "ada-0-0-7-1-1"]


def test_the_retry_of_a_status_waits_for_a_router(letters: DeadLetters) -> None:
    comings = Comings(letters, [LATER])
    comings.statuses.add(SessionChanged("ada", 0, False, 7, 0, 0))
    comings.told.on_pause = lambda: setattr(comings, "has_router", False)
    assert comings.tell() == ["ada-0-0-7-0-0"]
    comings.has_router = True
    assert comings.tell() == ["ada-0-0-7-0-0"]
    assert comings.tell() == []


def test_a_gateway_that_stops_posts_its_last_statuses_when_they_are_due(
    letters: DeadLetters,
) -> None:
    comings = Comings(letters)
    comings.statuses.add(SessionChanged("ada", 0, False, 7, 0, 0))

    async def stop() -> None:
        finishing = asyncio.create_task(comings.statuses.finish())
        await asyncio.sleep(0)
        assert comings.told.posts == []
        comings.now += 1
        await finishing

    asyncio.run(stop())
    assert comings.told.posts == [("user.onlinestatus", b'["ada-0-0-7-0-0"]')]


def restarted(letters: DeadLetters, path: Path) -> Comings:
    comings = Comings(letters)
    comings.statuses.resume(OnlineFile(path, partial(comings.report, "file")))
    return comings


def test_the_process_after_a_crash_reports_the_end_of_the_former_sessions(
    letters: DeadLetters, tmp_path: Path
) -> None:
    path = tmp_path / "online/file"
    first = restarted(letters, path)
    for number, uid in enumerate(("ada", "bob", "kim")):
        first.statuses.add(SessionChanged(uid, 0, True, number, 1, 1))
    first.tell()
    assert path.read_bytes().count(b"\n") == 1, "one write for all logins of a POST"
    path.write_bytes(path.read_bytes() + b'\n[["cut')

    second = restarted(letters, path)
    second.elsewhere = [OnlineSession("bob", 0, 1, "gateway-2")]
    second.statuses.add(SessionChanged("ada", 0, True, 0, 1, 1))
    *ends, last = second.tell(5)
    assert sorted(ends) == ["ada-0-0-0-0-0", "bob-0-0-1-1-1", "kim-0-0-2-0-0"]
    assert last == "ada-0-1-0-1-1"
    second.tell(ONLINE_REWRITE_SECONDS)

    third = restarted(letters, path)
    assert third.tell(5) == ["ada-0-0-0-0-0"]
    asyncio.run(third.statuses.finish())
    assert restarted(letters, path).tell(5) == []


def test_statuses_are_posted_although_their_file_cannot_be_written(
    letters: DeadLetters, tmp_path: Path
) -> None:
    comings = restarted(letters, tmp_path)
    comings.statuses.add(SessionChanged("ada", 0, True, 7, 1, 1))
    assert comings.tell() == ["ada-0-1-7-1-1"]


def test_a_gateway_without_a_router_stops_without_its_last_statuses(letters: DeadLetters) -> None:
    comings = Comings(letters)
    comings.statuses.add(SessionChanged("ada", 0, False, 7, 0, 0))
    comings.now, comings.has_router = 1, False
    asyncio.run(comings.statuses.finish(ms_max=1))
    assert comings.told.posts == []


def test_statuses_that_are_not_accepted_are_dropped_and_counted(letters: DeadLetters) -> None:
    comings = Comings(letters, [NOBODY] * 99)
    assert comings.tell() == []
    for number in range(2):
        comings.statuses.add(SessionChanged("ada", 0, False, number, 0, 0))
    assert len(comings.tell()) == 2 * WEBHOOK_STATUS_TRIES_MAX
    assert comings.told.counts["webhook_statuses_dropped"] == 2
    assert json.loads(statuses_body(["a"])) == ["a"]
    assert letters.names() == []


def test_only_the_rest_of_split_statuses_waits_for_a_router(letters: DeadLetters) -> None:
    comings = Comings(letters, [NEVER, YES, LATER])
    for uid in ("ada", "bob"):
        comings.statuses.add(SessionChanged(uid, 0, False, 7, 0, 0))
    comings.told.on_pause = lambda: setattr(comings, "has_router", False)
    comings.tell()
    comings.has_router = True
    assert comings.tell() == ["bob-0-0-7-0-0"]
