"""Endpoints that read the history of channels.

The partition decides which messages a reader may see. This module only checks that `login_uid`
belongs to a channel whose id names a user.

For the manual:

## Payloads

A payload can be any bytes, up to 64 KiB. The SDKs, the web components, search and push
notifications understand a JSON object with a number in `type`. Choose the numbers of your own types
from 100 to 999, because these are taken:

| `type` | meaning |
|---|---|
| 1 | a text in `content` |
| 2, 3, 4, 5, 8 | a picture, GIF, voice note, video or file, with a caption in `content` |
| 6, 7, 11 | a location, a contact, or forwarded messages |
| 12, 13 | stickers |
| 99 | a command in `cmd`, such as `typing` |
| other numbers below 100 | reserved for WuKongIM's apps |
| 1000 and above | notices, such as 1001 for a new group and 1002 for new members |

A push notification of the types 6, 7 and 11 to 13 says only what kind of message it is. The demo
chat shows notices between the messages.

A payload can offer up to 12 `buttons`, which the web components show below the message. A button
without a `value` has its text as the value. A press sends an ordinary text message with that value
in `pressed`, and quotes the first message in `reply`:

```json
{"type": 1, "content": "Did it help?", "buttons": [{"text": "Yes", "value": "ok"}, {"text": "No"}]}
{"type": 1, "content": "Yes", "pressed": "ok", "reply": {"message_seq": 7, "message_id": "…"}}
```

Any member can send any `pressed`, even twice, so validate it like a typed answer. To remove the
buttons, edit the message.

## What a reader sees

With `login_uid`, an endpoint shows a channel as this user sees it. Without `login_uid`, it shows
all messages, and the `channel_id` of a direct chat needs both uids, as in `ann@bob`.

- **Your backend must check who may read a group.** A `login_uid` who never was a member sees the
  whole history. Under /me/, zmqim checks the membership.
- Only its two users can read a direct chat or an agent channel. Another `login_uid` gets
  `bad_request`.
- A removed member sees the history up to the removal, and nothing of a community's topics. A member
  who is added again sees the whole history. With `removed_members_read_all` in `[chat]`, a backend
  reads everything for a removed member.
- A member who joined a group with `hide_history` sees no earlier messages.
- A deleted or recalled message keeps its `message_seq` and its ids. It has `is_deleted` 1 and the
  payload `{}`.
- An expired message is left out, so the sequence numbers have a gap. Its content stays on the disks
  until you delete the message, or `[retention]` removes it.
- Commands and messages with `no_persist` are in no history.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Sequence
from io import BytesIO
from typing import Final, cast

import msgspec

from zmqim import limits
from zmqim.chat.codes import ChannelType, Reason
from zmqim.chat.queries import MessagesQuery
from zmqim.chat.reading.streams import WITH_SNAPSHOTS, WITHOUT_SNAPSHOTS, size_of
from zmqim.chat.results import PackedMessages
from zmqim.gateway.rooms.event_schemas import RoomPerson
from zmqim.gateway.stored_message import StoredMessage, channel_shown
from zmqim.http_api.calls.answer_budget import AnswerBudget, AnswerTooLarge
from zmqim.http_api.calls.channel_fields import ONE_CHANNEL, ChannelFields
from zmqim.http_api.calls.example import MESSAGE, SEEN_BY_ALICE, TEAM, Example
from zmqim.http_api.calls.problems import ApiProblem, bad_request
from zmqim.http_api.calls.route import HttpReply, get, post
from zmqim.http_api.calls.schemas import ChannelId, LoginUid, TypeOfChannel
from zmqim.http_api.calls.slices import SLICE_BYTES_MAX
from zmqim.http_api.messages.expiry import wall_clock_ms
from zmqim.http_api.messages.paging import ShownPage, read_page
from zmqim.http_api.messages.schemas import (
    MaxSequenceAnswer,
    MessageSyncAnswer,
    MessageSyncRequest,
    MissingMessage,
    SyncBatchAnswer,
    SyncBatchPage,
    SyncBatchRequest,
    SyncItem,
)
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.channel_reader import access_of
from zmqim.http_api.partitions.json_cache import JsonCache, with_streams
from zmqim.http_api.partitions.names import channel_of, channel_read_by
from zmqim.http_api.partitions.user_reader import profiles_of
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller, GivenJsonCache

LIMIT_DEFAULT: Final = 50
"""Number of messages on a page whose limit is 0."""
_encode: Final = msgspec.json.Encoder().encode


@post(
    "/channel/messagesync",
    name="sync_messages",
    scope=Scope.READ,
    for_users=Right.HISTORY,
    for_viewers=True,
    channels=ONE_CHANNEL,
    of_wukongim=True,
    tag="messages",
    task="Read the history of a channel | group messages 历史",
    shows_content=True,
    example=Example(
        {**SEEN_BY_ALICE, "limit": 20},
        {"start_message_seq": 0, "end_message_seq": 0, "more": 0, "messages": [MESSAGE]},
        "A page of messages in ascending order.",
    ),
)
async def message_sync(
    data: MessageSyncRequest, caller: GivenCaller, json_cache: GivenJsonCache
) -> MessageSyncAnswer:
    """Return a page of a channel's history, in ascending order. If `start_message_seq` and
    `end_message_seq` are both 0, the page has the newest messages.

    For older messages, set `start_message_seq` to the page's lowest `message_seq` minus 1. For
    newer messages, set it to the highest plus 1, with `pull_mode` 1. Repeat while `more` is 1.

    - A channel that does not exist has an empty page.
    - A page ends before `limit` if its messages have about 4 MB. If all further messages have
      expired, `more` can be 1 and the next page empty.
    - Deleted messages are on the page, but do not count towards `limit`. For example, if 81 to 100
      of 100 messages are deleted, the newest page of 20 has 61 to 100. With `limit_counts_deleted`
      in `[chat]`, they count.
    - Of more than 1,000 deleted messages in a row, a page has the first 1,000, or `limit` if that
      is higher.
    - One request reads through about 190,000 deleted or expired messages. If it finds nothing to
      show, the page is `incomplete`. Repeat the request at the same gateway, which continues from
      there.

    With `thread`, the page has only the replies to that root, without the root. With `roots_only`,
    it has all messages except replies. A request cannot have both. Such a page skips sequence
    numbers, so `covered` says in which range no wanted message is missing.
    """
    page, messages = await page_of(caller, json_cache, data.login_uid, data)
    first = page.first_sequence if page.first_sequence > 1 else 0
    has_people = caller.user is not None and data.channel_type == ChannelType.LIVE
    return MessageSyncAnswer(
        data.start_message_seq,
        data.end_message_seq,
        int(page.more),
        messages,
        first,
        page.is_incomplete,
        covered_by(page, data),
        await _senders_of(caller, data.channel_id, messages) if has_people else [],
    )


class _Authorship(msgspec.Struct):
    from_uid: str = ""
    is_deleted: int | bool = False


async def _senders_of(
    caller: Caller, channel_id: str, messages: list[StoredMessage]
) -> list[RoomPerson]:
    """Return the senders of a live room's page. Only in an open room have they shown their private
    profiles to all viewers."""
    # The cache holds each message as JSON.
    found = [msgspec.json.decode(msgspec.json.encode(one), type=_Authorship) for one in messages]
    uids = {one.from_uid for one in found if one.from_uid and not one.is_deleted}
    if not uids:
        return []
    room = (ChannelType.LIVE.value, channel_id)
    is_open = (await access_of(caller, [room]))[room].may_watch
    profiles = await profiles_of(caller, sorted(uids), met=uids if is_open else ())
    return [RoomPerson(uid, one.name, one.avatar) for uid, one in profiles.items()]


def covered_by(page: ShownPage, wanted: SyncItem) -> list[int] | None:
    """For a page that is filtered by `thread` or `roots_only`, return the first and last sequence
    number of the range that it covers completely. If more messages follow, the range ends at the
    page's last message in the reading direction, and otherwise at the requested bound. Return None
    for any other page."""
    if not (wanted.thread or wanted.roots_only) or page.is_incomplete:
        return None
    start, end = wanted.start_message_seq, wanted.end_message_seq
    sequences = [one.sequence for one in page.messages]
    newest = max([page.last_sequence, *sequences])
    if wanted.pull_mode and (start or end):
        last = min(end - 1, newest) if end else newest
        return [max(start, 1), sequences[-1] if page.more else last]
    return [sequences[0] if page.more else end + 1, min(start or newest, newest)]


async def page_of(
    caller: Caller,
    json_cache: JsonCache,
    login_uid: str,
    wanted: SyncItem,
    turn: asyncio.Lock | None = None,
    first: PackedMessages | None = None,
) -> tuple[ShownPage, list[StoredMessage]]:
    """Read the page of history that `wanted` specifies. Return it, and its messages with their
    streams as `login_uid` sees them. Pages that share the lock `turn` are converted to JSON one at
    a time. `first` is the result of the first read, if the caller has it already."""
    query = history_query(login_uid, wanted)
    name = channel_shown(query.channel_type, query.channel_id, login_uid)
    counts_markers = caller.chat.limit_counts_deleted
    page = await read_page(
        caller,
        json_cache,
        query,
        name,
        wall_clock_ms(),
        counts_markers=counts_markers,
        turn=turn,
        first=first,
    )
    is_basic = query.streams == WITHOUT_SNAPSHOTS
    if not page.streams:
        return page, [one.answer for one in page.messages]
    views = {view.sequence: [view] for view in page.streams}
    return page, await caller.shared.slices.converted(
        page.messages,
        lambda one: sum(len(one.packed) + size_of(view) for view in views.get(one.sequence, ())),
        lambda one: with_streams([one], views.get(one.sequence, ()), name, basic=is_basic)[0],
    )


def history_query(login_uid: str, wanted: SyncItem) -> MessagesQuery:
    """Return the first query for a page of history."""
    if wanted.thread and wanted.roots_only:
        raise bad_request("the request has both thread and roots_only", "leave out one of them")
    return MessagesQuery(
        wanted.channel_type,
        channel_of(wanted.channel_type, wanted.channel_id, login_uid),
        login_uid,
        wanted.start_message_seq,
        wanted.end_message_seq,
        wanted.limit or LIMIT_DEFAULT,
        wanted.pull_mode,
        streams=WITHOUT_SNAPSHOTS if wanted.event_summary_mode == "basic" else WITH_SNAPSHOTS,
        thread=wanted.thread,
        roots_only=bool(wanted.roots_only),
        deleted=wanted.deleted_to_seq,
    )


@post(
    "/channel/messagesyncbatch",
    name="sync_messages_batch",
    scope=Scope.READ,
    for_users=Right.HISTORY,
    channels=ChannelFields(lists=("items",)),
    of_wukongim=True,
    tag="messages",
    task="Read the history of many channels",
    example=Example(
        {"login_uid": "demo-alice", "items": [{**TEAM, "limit": 20}]},
        {
            "items": [
                {
                    **TEAM,
                    "start_message_seq": 0,
                    "end_message_seq": 0,
                    "more": 0,
                    "messages": [MESSAGE],
                    "error": "",
                }
            ]
        },
        "For each channel a page of messages, or an error.",
    ),
)
async def message_sync_batch(
    data: SyncBatchRequest, caller: GivenCaller, json_cache: GivenJsonCache
) -> HttpReply[SyncBatchAnswer]:
    """Return a page of history for each of several channels. Each item works like a request to
    /channel/messagesync, and the response has the same order.

    The response has status 200 even if items fail, so check each item's `error`. A failed item has
    no messages. Its `more` is 1 if another request can help, as after a timeout or if the response
    was full.
    """
    body = await _BatchReader(caller, json_cache, data.login_uid).json_of(data.items)
    return HttpReply(cast(SyncBatchAnswer, body))


class _BatchReader:
    """Writes each page into the response as early as possible, so no message is in memory twice."""

    def __init__(self, caller: Caller, json_cache: JsonCache, login_uid: str) -> None:
        self._caller = caller
        self._json_cache = json_cache
        self._login_uid = login_uid
        self._slots = asyncio.Semaphore(limits.HTTP_ASKS_AT_ONCE_MAX)
        self._turn = asyncio.Lock()
        self._budget = AnswerBudget()

    async def json_of(self, items: Sequence[SyncItem]) -> bytes:
        """Read a page for each item concurrently, and return the JSON of the `SyncBatchAnswer`.
        Once the response has reached its size limit, each unfinished read is cancelled, and its
        item gets an error."""
        reads = deque(asyncio.create_task(self._page(item)) for item in items)
        body = BytesIO()
        body.write(b'{"items":[')
        try:
            for item in items:
                read = reads.popleft()
                is_left_out = self._budget.is_full and read.cancel()
                size = body.write(_encode(_left_out(item) if is_left_out else await read))
                if size > SLICE_BYTES_MAX:
                    await self._caller.shared.slices.pause()
                if reads:
                    body.write(b",")
        finally:
            for read in reads:
                read.cancel()
        body.write(b"]}")
        return body.getvalue()

    async def _page(self, item: SyncItem) -> SyncBatchPage:
        """Read the page of one channel. Put a failure into the page's `error` instead of raising
        it."""
        answer = _empty_page(item)
        async with self._slots:
            try:
                if self._budget.is_full:
                    raise AnswerTooLarge
                page, messages = await page_of(
                    self._caller, self._json_cache, self._login_uid, item, self._turn
                )
                self._budget.take(page.size)
            except AnswerTooLarge:
                return _left_out(item)
            except ApiProblem as problem:
                answer.error = problem.msg
                # With `more`, a client retries. That would never end for a wrong item.
                answer.more = int(problem.status == 503 or problem.reason == Reason.RATE_LIMITED)
                return answer
        if page.is_incomplete:
            answer.error = "the call stopped among very many expired messages: repeat it"
        answer.more = int(page.more or page.is_incomplete)
        answer.messages, answer.covered = messages, covered_by(page, item) or msgspec.UNSET
        return answer


def _empty_page(item: SyncItem) -> SyncBatchPage:
    return SyncBatchPage(
        item.channel_id, item.channel_type, item.start_message_seq, item.end_message_seq
    )


def _left_out(item: SyncItem) -> SyncBatchPage:
    """Return the empty page for a channel that no longer fits into the response."""
    page = _empty_page(item)
    page.more = 1
    page.error = "the answer is full: read this channel with another call"
    return page


@get(
    "/channel/max_message_seq",
    name="get_max_message_seq",
    scope=Scope.READ,
    for_users=Right.HISTORY,
    for_viewers=True,
    channels=ONE_CHANNEL,
    of_wukongim=True,
    tag="messages",
    task="Get the newest sequence number",
    example=Example(SEEN_BY_ALICE, {"message_seq": 1}, "The last sequence number, or 0."),
)
async def max_message_seq(
    channel_id: ChannelId,
    channel_type: TypeOfChannel,
    caller: GivenCaller,
    json_cache: GivenJsonCache,
    login_uid: LoginUid = "",
) -> MaxSequenceAnswer:
    """Return the sequence number of the last message that `login_uid` may see, or 0 if there is
    none. Deleted and expired messages count too."""
    canonical = channel_read_by(channel_type, channel_id, login_uid)
    page, _ = await _newest(caller, json_cache, channel_type, canonical, login_uid)
    return MaxSequenceAnswer(page.last_sequence)


@get(
    "/channel/last_message",
    name="get_last_message",
    scope=Scope.READ,
    for_users=Right.HISTORY,
    for_viewers=True,
    channels=ONE_CHANNEL,
    of_wukongim=True,
    tag="messages",
    task="Get the newest message",
    example=Example(SEEN_BY_ALICE, MESSAGE, "The message, or only `status` 404."),
)
async def last_message(
    channel_id: ChannelId,
    channel_type: TypeOfChannel,
    caller: GivenCaller,
    json_cache: GivenJsonCache,
    login_uid: LoginUid = "",
) -> StoredMessage | MissingMessage:
    """Return the newest message that `login_uid` may see. It can be a deleted message, but not an
    expired one. If there is no message, the response has HTTP status 200 and the body `{"status":
    404}`."""
    canonical = channel_read_by(channel_type, channel_id, login_uid)
    _, shown = await _newest(caller, json_cache, channel_type, canonical, login_uid)
    return shown[-1] if shown else MissingMessage()


async def _newest(
    caller: Caller,
    json_cache: JsonCache,
    channel_type: int,
    channel_id: str,
    login_uid: str,
) -> tuple[ShownPage, list[StoredMessage]]:
    """Return a page with only the newest message that `login_uid` may see, even if it is
    deleted."""
    query = MessagesQuery(channel_type, channel_id, login_uid, limit=1, streams=WITH_SNAPSHOTS)
    name = channel_shown(channel_type, channel_id, login_uid)
    page = await read_page(caller, json_cache, query, name, wall_clock_ms(), counts_markers=True)
    return page, with_streams(page.messages, page.streams, name, basic=False)
