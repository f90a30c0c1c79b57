"""Endpoints that search messages. Each partition decides what the user may read.

For the manual:

## What matches

Search needs the table `[search]` in the topology. Without it, both endpoints return `not_found`.

A message matches if one searched field has every word of the search, in any order. No character is
an operator. There is no ranking and no stemming, and simplified Chinese does not find traditional
Chinese.

| search | finds |
|---|---|
| `cafe` | `Café`, `CAFE`, and the same word in full-width letters |
| `meet` | `meeting`, but not `unmeet` |
| `a` | only the word `a`, because a single letter is no prefix |
| `北京`, `서울`, `タワー` | these characters, even inside a sentence |
| `4711` | `SO2026471100`, and the same digits in other scripts |
| `13800138000` | `138 0013 8000` and `(138) 0013-8000` |
| a Hebrew or Arabic word | also with vowel signs, or typed on a Persian keyboard |
| `🙂` | this emoji |

- A dot, a comma or a colon separates two numbers.
- A payload of plain text counts as the field `content`.
- Search skips commands, binary payloads, and messages with the setting for end-to-end encryption.
- Recalled, deleted and expired messages, and texts that an edit has replaced, count nowhere, not
  even in `total`.
- The text of a stream counts as if it were appended to `content`, even while the stream is open.
  This holds only for a public lane `main` of a message that was sent with `setting` 2.
- The index follows a channel's 128 newest streams whose lane `main` is open, and the 8 newest that
  lack only `stream.finish`. Search misses the later text of older streams.

## Results

The newest message comes first. `page` times `limit` is at most 1,000, so find older messages with
`end_time`. Each message has the fields of the history, such as `version` and `reactions`.

Each field in `highlights` comes back as HTML in `payload`. The user's text is escaped, and each
match is enclosed in `<mark>`. `payload_json` has the unchanged payload, so never show it as HTML.

**If `incomplete` is true, messages may be missing.** Tell the user, or retry. These are the causes:

- An index is being built.
- A partition has no leader, or has a corrupt segment.
- The search reached a limit, such as its 3 s for each partition, or its 12 s for all channels.

## The index

Each storage node runs an *indexer* process, which keeps one SQLite file for each partition in
`DATA/STORAGE/search/`. Backups leave these files out. The indexer checks each index for corruption
once a day. It rebuilds an index that is missing, corrupt, or written by another release, and `zmqim
status` shows the progress.

An erasure and `zmqim segment seal` wait until the words have left the index files. For this, the
indexer needs disk space for three more copies of one file.
"""

from __future__ import annotations

import time
from base64 import b64decode
from heapq import nlargest
from typing import Final

from msgspec.structs import replace

from zmqim.chat.codes import ChannelType
from zmqim.chat.features.search.model import (
    SEARCH_CHANNELS_MAX,
    SEARCH_DEPTH_MAX,
    Filters,
    Hits,
    SearchQuery,
)
from zmqim.gateway.budgets.prices import SEARCHED_BYTES_PER_WORK
from zmqim.gateway.stored_message import channel_shown
from zmqim.http_api.calls.channel_fields import ONE_CHANNEL
from zmqim.http_api.calls.example import MESSAGE, PAYLOAD, TEAM, Example
from zmqim.http_api.calls.problems import ApiProblem, bad_request
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.slices import Pauses
from zmqim.http_api.conversations.directory import all_rows
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.names import channel_read_by, check_uid
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.search.found import found_message, rows_of
from zmqim.http_api.search.schemas import (
    ChannelSearchRequest,
    SearchAnswer,
    SearchRequest,
    UserSearchRequest,
)
from zmqim.http_api.serving.dependencies import GivenCaller
from zmqim.ids import Channel
from zmqim.storage.indexer.text import phrases_of

BATCH_CHANNELS_MAX = 4_000
"""Maximum number of channels that one request searches at the same time. When reached: the other
channels follow when these are done."""
SEARCH_SECONDS_MAX = 12.0
"""Maximum time for which a request begins to search further channels. When reached: the response
says `incomplete`. Topic: search.

With the last batch, this stays below the time for which an SDK waits (CLIENT_API_MS_MAX)."""
_WORDS: Final = {"payload": {"content": "hi"}, "limit": 20}
_ANSWER: Final = {
    "total": 1,
    "page": 1,
    "limit": 20,
    "cost": 4,
    "incomplete": False,
    "messages": [{**MESSAGE, "payload_json": b64decode(PAYLOAD).decode(), "score": 1}],
    "not_searched": [],
}
_UNLISTED: Final = {ChannelType.LIVE: "live_channels", ChannelType.COMMUNITY_TOPIC: "topics"}
"""The channels that a member's conversations can lack, with their names in `not_searched`."""
_SAYS: Final = "A page of matching messages."


@post(
    "/plugins/wk.plugin.search/usersearch",
    name="search_messages",
    scope=Scope.READ,
    of_wukongim=True,
    for_users=Right.OWN,
    channels=ONE_CHANNEL,
    tag="search",
    task="Search a user's messages | find 搜索",
    errors=["not_found"],
    example=Example({"uid": "demo-alice", **_WORDS}, _ANSWER, _SAYS),
)
async def search_for_user(data: UserSearchRequest, caller: GivenCaller) -> SearchAnswer:
    """Search the messages that a user can read. The search finds what the history shows to `uid` at
    this moment, in the channels of which `uid` is or was a member.

    To search a live room or a topic, specify it with `channel_id` and `channel_type`, or add it
    with /conversations/activate. `not_searched` says which of the two the search has left out.
    """
    filters, uid = _filters(data, caller), data.uid
    check_uid(uid)
    left_out: list[str] = []
    if data.channel_id and data.channel_type:
        channels = {(data.channel_type, channel_read_by(data.channel_type, data.channel_id, uid))}
    else:
        left_out = [name for kind, name in _UNLISTED.items() if data.channel_type in (0, kind)]
        rows = (await all_rows(caller, uid)).rows
        channels = {(one.channel_type, one.channel_id) for one in rows}
        if data.channel_id:
            channels = {one for one in channels if channel_shown(*one, uid) == data.channel_id}
    answer = await _search(data, filters, uid, channels, caller)
    answer.not_searched += left_out
    return answer


@post(
    "/plugins/wk.plugin.search/search",
    scope=Scope.READ,
    of_wukongim=True,
    tag="search",
    task="Search the messages of channels | find 搜索",
    errors=["not_found"],
    example=Example({"channels": [TEAM], **_WORDS}, _ANSWER, _SAYS),
)
async def search_channels(data: ChannelSearchRequest, caller: GivenCaller) -> SearchAnswer:
    """Search the messages of some channels, or of all channels. The search checks no membership.
    Without `channels` and `channel_id`, it covers the whole cluster.

    - `channel_id` needs `channel_type` or `channels`. The id of a direct chat has both uids, as in
      `ann@bob`.
    - If a search of all channels is `incomplete`, `total` can also count texts that an edit has
      replaced.
    """
    filters = _filters(data, caller)
    if data.tenant and caller.tenants.separator:
        filters = replace(filters, tenant_prefix=data.tenant + caller.tenants.separator)
    channels = {_channel(one.channel_type, one.channel_id) for one in data.channels} or None
    if data.channel_id and data.channel_type:
        named = {_channel(data.channel_type, data.channel_id)}
        channels = named if channels is None else named & channels
    elif data.channel_id:
        if channels is None:
            raise bad_request("channel_type is missing", "send it together with channel_id")
        channels = {one for one in channels if one[1] == data.channel_id}
    return await _search(data, filters, "", channels, caller)


def _channel(channel_type: int, channel_id: str) -> Channel:
    """Return the type and the stored id of a channel that a backend specifies. A direct chat needs
    both uids."""
    return channel_type, channel_read_by(channel_type, channel_id, "")


def _filters(data: SearchRequest, caller: Caller) -> Filters:
    """Return the filters of a search. Raise `ApiProblem` if the cluster cannot do this search."""
    fields = caller.topology.search_fields
    if not fields:
        hint = "add [search] to the topology, and run `zmqim apply`"
        raise ApiProblem(404, "not_found", "search is switched off", hint=hint)
    if data.page * data.limit > SEARCH_DEPTH_MAX:
        raise bad_request(
            f"page times limit is above {SEARCH_DEPTH_MAX}", "find older messages with end_time"
        )
    given = {field: text for field, text in data.payload.items() if text and text.strip()}
    texts = {field: text for field, text in given.items() if field in fields}
    if given and not texts:
        raise bad_request(
            f"the index does not have the payload field {min(given)[:64]!r}",
            f"search in {', '.join(fields)}, or add the field to [search] in the topology",
        )
    times = data.start_time, data.end_time
    return Filters(texts, data.payload_types, data.from_uid, data.topic, *times, data.channel_type)


async def _search(
    data: SearchRequest,
    filters: Filters,
    uid: str,
    channels: set[Channel] | None,
    caller: Caller,
) -> SearchAnswer:
    """Search the partitions of `channels`, or all partitions for None. Merge their newest hits, and
    load the messages of the requested page. Fail only if no partition answers."""
    began = time.monotonic()
    page = max(data.page, 1)
    depth = page * data.limit
    query = SearchQuery(uid, None, filters, depth)
    if channels is None:
        batches = [[query.at(partition) for partition in caller.partitions]]
    else:
        # A query's time runs while the query waits for the earlier ones in its storage node.
        batches, count = [], BATCH_CHANNELS_MAX
        for some in caller.split_channels(sorted(channels), SEARCH_CHANNELS_MAX):
            if count + len(some) > BATCH_CHANNELS_MAX:
                batches.append([])
                count = 0
            batches[-1].append(
                replace(query, channels=some).at(caller.partition_of_channel(some[0]))
            )
            count += len(some)
    answers: list[Hits | ApiProblem] = []
    for batch in batches:
        if time.monotonic() - began < SEARCH_SECONDS_MAX:
            answers += await caller.read_each(batch)
    found = [one for one in answers if isinstance(one, Hits)]
    if answers and not found:
        raise next(one for one in answers if isinstance(one, ApiProblem))
    hits = nlargest(depth, [hit for one in found for hit in one.newest])[depth - data.limit :]
    phrases = {field: phrases_of(text) for field, text in filters.texts.items()}
    messages = []
    pauses = Pauses(caller.pause)
    for row in await rows_of(caller, uid, hits):
        await pauses.before(row.size // SEARCHED_BYTES_PER_WORK)
        if message := await found_message(caller, row, uid, phrases, data.highlights):
            messages.append(message)
    lost = len(hits) - len(messages)
    return SearchAnswer(
        total=sum(one.total for one in found) - lost,
        page=page,
        limit=data.limit,
        cost=round((time.monotonic() - began) * 1_000),
        incomplete=lost > 0 or sum(one.is_complete for one in found) < sum(map(len, batches)),
        messages=messages,
        not_searched=[],
    )
