"""The endpoint with everything that a conversation list shows, and the endpoint for the settings of
a conversation."""

from __future__ import annotations

from typing import Annotated, Final, Literal, cast

import msgspec
from msgspec import UNSET, Meta, Struct, UnsetType
from xxhash import xxh3_64_hexdigest

from zmqim.base.formats.json_reader import JsonObject
from zmqim.chat.channels import peer_of
from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import encode
from zmqim.chat.features.conversations.model import ConversationRow, ConversationsQuery, HeadView
from zmqim.chat.features.overview.model import (
    DEFAULT_SETTINGS,
    ChangeSettings,
    Settings,
    SettingsPage,
    SettingsQuery,
)
from zmqim.chat.features.parking.model import ListsQuery
from zmqim.chat.features.profiles.model import DELETED_PROFILE, NO_PROFILE, Profile
from zmqim.chat.features.threads.model import ThreadBadges
from zmqim.chat.reading.expiry import has_expired
from zmqim.chat.results import decode_head
from zmqim.chat.views.conversation_list import (
    changed_at,
    is_listed,
    marked_before_sending,
    read_to,
    unread_of,
)
from zmqim.gateway.budgets.prices import BYTES_PER_WORK
from zmqim.gateway.partitions.client import request_id
from zmqim.gateway.stored_message import StoredMessage, channel_shown, stored_messages
from zmqim.http_api.calls.channel_fields import CHANNEL_LIST, ONE_CHANNEL
from zmqim.http_api.calls.errors import HOOK_ERRORS
from zmqim.http_api.calls.example import DONE, MESSAGE, TEAM, Example
from zmqim.http_api.calls.problems import bad_request
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import (
    ChannelId,
    Flag,
    HiddenTo,
    OfChannel,
    Ok,
    OptionalText,
    Text,
    TypeOfChannel,
    about,
)
from zmqim.http_api.calls.slices import Pauses
from zmqim.http_api.channels.schemas import ChannelKey
from zmqim.http_api.conversations.directory import corrected, rows_in
from zmqim.http_api.conversations.reader import ConversationReader
from zmqim.http_api.groups.schemas import Role
from zmqim.http_api.messages.expiry import wall_clock_ms
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.channel_reader import generation_for_marks
from zmqim.http_api.partitions.decisions import ask_application
from zmqim.http_api.partitions.names import channel_of, check_uid
from zmqim.http_api.partitions.private_profiles import shown_profiles
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller
from zmqim.http_api.users.profile_fields import (
    Avatar,
    Extra,
    extra_of,
)
from zmqim.ids import ms_of
from zmqim.limits import HEADS_PER_QUERY_MAX
from zmqim.topology.user_settings import UserFeature

Notify = Annotated[
    Literal["all", "mentions", "none"], about("Which messages cause a notification.")
]
_TYPES_OF_TWO: Final = (int(ChannelType.PERSON), int(ChannelType.AGENT))
_GROUP: Final = int(ChannelType.GROUP)
_TEMPORARY: Final = int(ChannelType.TEMPORARY)


class ConversationSettingsRequest(JsonObject):
    """Body of /conversations/settings."""

    uid: Text
    channel_id: ChannelId
    channel_type: TypeOfChannel
    notify: Annotated[Notify | None, about("Which messages cause a notification.")] = None
    pinned: Annotated[Flag | None, about("True keeps the conversation at the top.")] = None


class OverviewRequest(JsonObject):
    """Body of /conversation/overview."""

    uid: Text
    cursor: Annotated[OptionalText, about("`next_cursor` of the previous page.")] = ""
    limit: Annotated[int, Meta(ge=1, le=1_000, description="Maximum number of rows.")] = 200
    channels: Annotated[
        list[ChannelKey], Meta(max_length=200, description="Only these channels, without pages.")
    ] = msgspec.field(default_factory=list)
    since: Annotated[
        Annotated[int, Meta(ge=0)] | None,
        about(
            "`read_at` of the last whole list, or 0. Unchanged rows are then only in `unchanged`."
        ),
    ] = None


class OwnThreads(Struct):
    """The threads that the user follows, by the sequence numbers of their roots, ascending."""

    followed: Annotated[
        list[int], about("The sequence numbers of the roots of all followed threads.")
    ]
    unread: Annotated[list[int], about("The threads with unread replies.")]
    mentioned: Annotated[list[int], about("The threads with an unread mention of the user.")]
    read_seq: Annotated[dict[str, int], about("For each unread thread: its read mark.")]
    expires_at: Annotated[
        dict[str, int] | UnsetType,
        about("For each unread thread that expires: that time, in Unix milliseconds."),
    ] = UNSET


def _own_threads(badges: ThreadBadges) -> OwnThreads:
    """Convert the user's thread state in a channel (followed, unread, mentioned) to its form in the
    response. Each thread is identified by its root's sequence number."""
    expires_at = {str(root): ms for root, ms in badges.until_ms.items()}
    read = {str(root): sequence for root, sequence in badges.read.items()}
    return OwnThreads(badges.followed, badges.unread, badges.mentioned, read, expires_at or UNSET)


class OverviewRow(OfChannel, kw_only=True):
    """One conversation, with all that a list shows."""

    active_at: Annotated[
        int, about("Time of the last message or of the join, in Unix milliseconds.")
    ]
    read_seq: Annotated[int, about("Sequence number up to which nothing is unread.")]
    marked_seq: Annotated[
        int, about("The user's read mark if a later own message has passed it, or 0.")
    ]
    deleted_to_seq: HiddenTo
    unread: int
    last_msg_seq: Annotated[int, about("Sequence number of the newest message, or 0.")]
    last_message: Annotated[
        StoredMessage | None,
        about("The newest message. Null if it is missing, expired or too large."),
    ]
    change_seq: int
    title: Annotated[str, about("The name of the group or of the other user, or empty.")]
    avatar: Avatar
    extra: Extra
    notify: Notify
    pinned: Annotated[bool, about("True if the user keeps the conversation at the top.")]
    mentioned: Annotated[bool, about("True if an unread message mentions the user.")]
    mention_seq: Annotated[int, about("Sequence number of the last such message, or 0.")]
    role: Role
    member_count: Annotated[
        int, about("Number of members. 0 until a /group/ endpoint changes the group.")
    ]
    disbanded: Annotated[bool, about("True if the channel is disbanded.")]
    group_version: Annotated[
        int, about("Changes with the group's members, roles and profile. Then read them again.")
    ]
    unread_threads: Annotated[
        int | UnsetType, about("With `threads`: the number of threads with unread replies.")
    ] = UNSET
    threads: Annotated[OwnThreads | UnsetType, about("Only if the user follows a thread.")] = UNSET
    unread_expires_at: Annotated[
        int | UnsetType,
        about("Unix milliseconds from which an expiry may change `unread` or `mention_seq`."),
    ] = UNSET
    kept_from_seq: Annotated[
        int | UnsetType,
        about("Earlier messages are gone, by retention or with a former group of this id."),
    ] = UNSET
    life: Annotated[
        int | UnsetType,
        about("The number of former groups with this id. In a direct chat, an erasure raises it."),
    ] = UNSET
    peer_deleted: Annotated[
        bool | UnsetType, about("True in a direct chat whose other user's account is deleted.")
    ] = UNSET
    tag: Annotated[str | UnsetType, about("With `since`: changes whenever the row does.")] = UNSET


class UnchangedRow(OfChannel):
    """A conversation without a new message, change or read mark. Read it with `channels` if your
    row has another `tag`, as after a new title."""

    tag: Annotated[str, about("The `tag` of the row.")]


class DeletedRow(OfChannel):
    """A conversation that the user has deleted, and that has had no message since."""

    deleted_to_seq: HiddenTo


class Overview(Struct):
    """A page of a user's conversations."""

    conversations: Annotated[list[OverviewRow], about("The conversations, in no order.")]
    unresolved: Annotated[
        list[ChannelKey], about("Channels that could not be read. Retry them with `channels`.")
    ]
    next_cursor: Annotated[str, about("The `cursor` of the next page. Empty on the last page.")]
    unchanged: Annotated[
        list[UnchangedRow] | UnsetType, about("With `since`: the other conversations of the page.")
    ] = UNSET
    read_at: Annotated[
        int | UnsetType,
        about("With `since`: the time at which the read began, in Unix milliseconds."),
    ] = UNSET
    deleted: Annotated[
        list[DeletedRow] | UnsetType, about("With `channels`: those that the user has deleted.")
    ] = UNSET
    blocked: Annotated[
        list[str] | UnsetType,
        about("Under /me/ with `hide_blocked`, and without `channels`: the senders to hide."),
    ] = UNSET
    has_threads: Annotated[bool | UnsetType, about("True if threads are switched on.")] = UNSET


_EXAMPLE_ROW: Final = {
    **TEAM,
    "active_at": 1767225600123,
    "read_seq": 1,
    "marked_seq": 0,
    "deleted_to_seq": 0,
    "unread": 0,
    "last_msg_seq": 1,
    "last_message": MESSAGE,
    "change_seq": 0,
    "title": "Team",
    "avatar": "",
    "extra": {},
    "notify": "mentions",
    "pinned": True,
    "mentioned": False,
    "mention_seq": 0,
    "role": "owner",
    "member_count": 2,
    "disbanded": False,
    "group_version": 1,
}


@post(
    "/conversations/settings",
    scope=Scope.MANAGE,
    for_users=Right.HISTORY,
    feature=UserFeature.SETTINGS,
    channels=ONE_CHANNEL,
    tag="conversations",
    task="Set how a chat notifies | silence favorite pin",
    errors=["too_many_settings"],
    user_errors=HOOK_ERRORS,
    example=Example(
        {"uid": "demo-alice", **TEAM, "notify": "mentions", "pinned": True},
        DONE,
        "The settings are stored.",
    ),
)
async def change_settings(data: ConversationSettingsRequest, caller: GivenCaller) -> Ok:
    """Mute or pin a conversation on all devices of a user. A field that the request lacks stays as
    it is, and a retry is safe. The user's devices get the event `conversation.updated`.

    - A muted conversation still gets its messages, and counts them as unread. Push notifications
      and the webhook `msg.offline` follow `notify`. An open app decides by itself whether to ring.
    - A user can have 1,000 muted or pinned conversations.
    - Under /me/, the pre-send hook can reject the change.
    """
    uid = data.uid
    check_uid(uid)
    channel = data.channel_type, channel_of(data.channel_type, data.channel_id, uid)
    await ask_application(caller, channel, "/conversations/settings", data)
    pinned = None if data.pinned is None else bool(data.pinned)
    generation = await generation_for_marks(caller, channel)
    await caller.write(ChangeSettings(uid, *channel, data.notify, pinned, request_id(), generation))
    return Ok()


@post(
    "/conversation/overview",
    name="get_overview",
    scope=Scope.READ,
    for_users=Right.OWN,
    channels=CHANNEL_LIST,
    tag="conversations",
    task="Get the conversation list | chats inbox titles mentions",
    shows_content=True,
    example=Example(
        {"uid": "demo-alice", "limit": 200},
        {"conversations": [_EXAMPLE_ROW], "unresolved": [], "next_cursor": ""},
        "A page of conversations.",
    ),
)
async def overview(data: OverviewRequest, caller: GivenCaller) -> Overview:
    """Return a user's conversations with everything that a list shows: titles, avatars, unread
    counts, mentions, settings and last messages. A group is listed before its first message.

    - Send `next_cursor` as `cursor` until it is empty, even after a short page. The rows have no
      order, so sort them yourself.
    - Read the channels in `unresolved` again with `channels`.
    - The list has only channels of which the user is a member, and no temporary channels.
    - No event reports an expiry. So read a row again at its `unread_expires_at`.
    - Under /me/, a direct chat has a `title` only with the feature `profiles`.

    To get only the changes, send `since`: 0 at first, and then the `read_at` of your last whole
    list. Conversations without a new message, change or read mark then come in `unchanged`, with
    only a `tag`. If your row has another `tag`, as after a new title, read the row with `channels`.
    """
    uid = data.uid
    check_uid(uid)
    wall_ms = wall_clock_ms()
    reader = ConversationReader(caller, uid, with_cards=True)
    stored, pages, following = await _own_rows(data, caller, reader)
    settings = {(kind, name): one for page in pages for kind, name, one in page.settings}
    rows = [one for one in stored if one.present and one.channel_type != _TEMPORARY]
    names = [channel_shown(one.channel_type, one.channel_id, uid) for one in rows]
    peers = [peer_of(one.channel_id, uid) for one in rows if one.channel_type in _TYPES_OF_TWO]
    has_profiles = caller.has(UserFeature.PROFILES)
    views = await reader.read(rows, 1, may_omit=True, peers=peers if has_profiles else ())
    profiles = dict.fromkeys(peers, NO_PROFILE)
    if has_profiles:
        chats = (
            (row.channel_type, row.channel_id)
            for row, view in zip(rows, views, strict=True)
            if row.channel_type in _TYPES_OF_TWO and view is not None
        )
        profiles = await shown_profiles(caller, reader.profiles, chats)
    unchanged: list[UnchangedRow] = []
    deleted: list[DeletedRow] = []
    answer, pauses = Overview([], [], following.hex()), Pauses(caller.pause)
    for row, name, view in zip(rows, names, views, strict=True):
        kind = row.channel_type
        profile = (
            profiles.get(peer_of(row.channel_id, uid)) if kind in _TYPES_OF_TWO else NO_PROFILE
        )
        if view is None or profile is None:
            answer.unresolved.append(ChannelKey(name, kind))
            continue
        await pauses.before(len(view) // BYTES_PER_WORK)
        head = decode_head(view)
        is_new_group = kind == _GROUP and not (head.last_sequence or row.deleted)
        assert head.card is not None
        if row.present and (is_new_group or is_listed(row, head)):
            own = settings.get((kind, row.channel_id), DEFAULT_SETTINGS)
            tag: str | UnsetType = UNSET
            if data.since is not None:
                is_over = bool(head.messages) and has_expired(head.messages[-1], wall_ms)
                mark = b"deleted" if profile is DELETED_PROFILE else b""
                tag = xxh3_64_hexdigest(view + encode((row, own, profile, is_over)) + mark)
                # The timestamps only save bytes. If they miss a change, the client sees another
                # tag.
                if ms_of(changed_at(row, head)) < data.since:
                    unchanged.append(UnchangedRow(name, kind, tag))
                    continue
            shown = _shown(name, row, head, head.card.profile or profile, own)
            shown.tag = tag
            answer.conversations.append(shown)
        elif data.channels and row.present and row.deleted and head.last_sequence:
            deleted.append(DeletedRow(name, kind, row.deleted))
    answer.deleted = deleted or UNSET
    if data.since is not None:
        answer.unchanged, answer.read_at = unchanged, wall_ms
    if not data.channels and caller.viewer.blocked is not None:
        answer.blocked = caller.viewer.blocked
    answer.has_threads = caller.chat.threads or UNSET
    return answer


async def _own_rows(
    data: OverviewRequest, caller: Caller, reader: ConversationReader
) -> tuple[list[ConversationRow], list[SettingsPage], bytes]:
    """Return the user's conversation rows, pages that include their settings, and the key of the
    next page, which is empty at the end.

    The rows are those of the request's `channels`, or else the page after its cursor. The first
    page also fetches the user's blacklist if blocked senders are hidden.
    """
    uid = data.uid
    try:
        after = bytes.fromhex(data.cursor)
    except ValueError:
        raise bad_request("cursor does not come from an earlier answer", "leave it out") from None
    named = {
        (one.channel_type, channel_of(one.channel_type, one.channel_id, uid))
        for one in data.channels
    }
    if named:
        own = await caller.read(SettingsQuery(uid, sorted(named)))
        if caller.shared.content_epoch is None:  # The response's header needs the epoch.
            await caller.read(ListsQuery(uid, []))
        return corrected(caller, uid, own.rows), [own], b""
    query = ConversationsQuery(uid, after, data.limit, skips_parked=True)
    if after:
        page = await caller.read(query)
        channels = [(one.channel_type, one.channel_id) for one in page.rows]
        settings = [
            await caller.read(SettingsQuery(uid, channels[first : first + HEADS_PER_QUERY_MAX]))
            for first in range(0, len(channels), HEADS_PER_QUERY_MAX)
        ]
        return await rows_in(caller, uid, page), settings, page.next
    scan = SettingsQuery(uid, [])  # Most lists have one page, and one scan finds their settings.
    if caller.viewer.hides_blocked:
        own, page, blocked = await caller.read(scan, query, caller.viewer.blocks_query())
        caller.viewer.blocked = blocked.uids
    else:
        own, page = await caller.read(scan, query)
    return await rows_in(caller, uid, page), [own], page.next


def _shown(
    name: str, row: ConversationRow, head: HeadView, profile: Profile, own: Settings
) -> OverviewRow:
    """Return the response row for a conversation. `name` is the channel's id as the user sees it,
    and `profile` is that of the group or the peer. `head` is the channel's latest state, whose
    `card` summarizes the channel for this user. `own` has the user's settings."""
    summary = head.card
    assert summary is not None
    last, badges = None, summary.threads
    if head.messages and not has_expired(head.messages[-1], wall_clock_ms()):
        last = stored_messages(head.messages, head.streams, name, basic=False)[-1]
    return OverviewRow(
        channel_id=name,
        channel_type=row.channel_type,
        active_at=ms_of(head.last_hlc or row.hlc),
        read_seq=read_to(row, head),
        marked_seq=marked_before_sending(row, head),
        deleted_to_seq=row.deleted,
        unread=unread_of(row, head),
        last_msg_seq=head.last_sequence,
        last_message=last,
        change_seq=head.change,
        title=profile.name,
        avatar=profile.avatar,
        extra=extra_of(profile.extra),
        notify=cast(Notify, own.notify),
        pinned=own.pinned,
        mentioned=summary.mention > 0,
        mention_seq=summary.mention,
        role=cast(Role, summary.role),
        member_count=summary.member_count,
        disbanded=summary.is_disbanded,
        group_version=summary.version,
        unread_threads=len(badges.unread) if badges else UNSET,
        threads=_own_threads(badges) if badges else UNSET,
        unread_expires_at=summary.falls_at_ms or UNSET,
        kept_from_seq=summary.first_kept if summary.first_kept > 1 else UNSET,
        life=summary.generation or UNSET,
        peer_deleted=profile is DELETED_PROFILE or UNSET,
    )
