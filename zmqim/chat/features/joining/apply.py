"""Rules of links and requests. One log entry checks a link, counts its use and adds the member, so
two users never get the same seat."""

from __future__ import annotations

from hmac import compare_digest
from typing import Final

from msgspec.structs import replace

from zmqim.chat.encoding import encode
from zmqim.chat.features.announcements.model import CONVERSATION_UPDATED, announcement
from zmqim.chat.features.deletions.model import USER_INDEX
from zmqim.chat.features.groups.apply import add_to_group, missing_role, refusal_of
from zmqim.chat.features.groups.model import GROUP_TYPE, MEMBER, ChangeGroup, GroupRow
from zmqim.chat.features.groups.rows import acting_role, group_of, put_group
from zmqim.chat.features.joining.model import (
    JOIN_REQUEST,
    LINKS_MAX,
    OPEN_REQUESTS_MAX,
    REQUESTS_PAGE_MAX,
    SEATS,
    CreateLink,
    DecideRequests,
    Entrance,
    JoinRequest,
    JoinRequests,
    JoinRequestsQuery,
    Link,
    Links,
    LinksQuery,
    OwnRequests,
    OwnRequestsQuery,
    Preview,
    PreviewQuery,
    RevokeLink,
    UseLink,
    WithdrawRequest,
)
from zmqim.chat.features.joining.rows import (
    bar,
    decode_request,
    entrance_of,
    has_asked,
    is_barred,
    is_event_due,
    put_entrance,
    requests_in,
    seats_of,
)
from zmqim.chat.features.members.model import HEAD, decode_head_row
from zmqim.chat.features.partition.model import Derived
from zmqim.chat.features.profiles.apply import user_event
from zmqim.chat.features.profiles.model import ACCEPTED, Decision
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import DENY_TAG
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables
from zmqim.ids import is_over, ms_of
from zmqim.releases import V0_6

_NO_LINK: Final = Decision("link_not_found", "the link is wrong, revoked, expired or used up")
_BARRED: Final = Decision("cannot_join", "the group does not let this user join")


def _group(state: Tables, channel_id: str) -> tuple[Channel, GroupRow]:
    channel = state.heads.find(GROUP_TYPE, channel_id)
    return channel, group_of(state, channel) or GroupRow()


def _entrance(state: Tables, channel: Channel, hlc: int) -> Entrance:
    """Return the group's row without the links that have expired or are used up."""
    entrance, now = entrance_of(state, channel) or Entrance(), ms_of(hlc)
    entrance.links = [one for one in entrance.links if not _is_dead(one, now)]
    return entrance


def _is_dead(link: Link, now_ms: int) -> bool:
    return is_over(link.expires_at, now_ms) or 0 < link.uses_max <= link.uses


def _event(channel: Channel, uid: str, kind: str) -> Derived:
    body: dict[str, object] = {"kind": kind, "uid": uid}
    return announcement(GROUP_TYPE, channel.head.channel_id, uid, CONVERSATION_UPDATED, body)


# ---- admins --------------------------------------------------------------------------------------


def _refusal(state: Tables, channel: Channel, group: GroupRow, uid: str) -> Decision | None:
    change = ChangeGroup(GROUP_TYPE, channel.head.channel_id, uid, "link")
    return refusal_of(state, channel, group, change)


def _create(state: Tables, new: CreateLink) -> Links | Decision:
    channel, group = _group(state, new.channel_id)
    if (refusal := _refusal(state, channel, group, new.uid)) is not None:
        return refusal
    entrance, now = _entrance(state, channel, state.applied.hlc), ms_of(state.applied.hlc)
    if len(entrance.links) >= LINKS_MAX:
        return Decision("too_many_links", f"a group has at most {LINKS_MAX} links")
    ends = now + new.seconds * 1_000 if new.seconds else 0
    link = Link(new.link_id, new.digest, new.uid, now, ends, new.uses_max, new.needs_approval)
    entrance.links.append(link)
    put_entrance(state, channel, entrance)
    put_group(state, channel, group)  # Changes of members look at the links only with this row.
    return Links([link])


def _revoke(state: Tables, revoke: RevokeLink) -> Decision:
    channel, group = _group(state, revoke.channel_id)
    if (refusal := _refusal(state, channel, group, revoke.uid)) is not None:
        return refusal
    entrance = _entrance(state, channel, state.applied.hlc)
    entrance.links = [one for one in entrance.links if one.link_id != revoke.link_id]
    put_entrance(state, channel, entrance)
    for uid, body in requests_in(state, channel).items():
        if decode_request(body).link_id == revoke.link_id:
            state.rows.delete_one(JOIN_REQUEST, (channel.chan16, uid))
    return ACCEPTED


def _decide(state: Tables, decide: DecideRequests) -> Change | Decision:
    channel, group = _group(state, decide.channel_id)
    if (refusal := _refusal(state, channel, group, decide.uid)) is not None:
        return refusal
    uids = [uid for uid in dict.fromkeys(decide.uids) if has_asked(state, channel, uid)]
    if not uids:
        return ACCEPTED
    if decide.accepts:
        change = ChangeGroup(GROUP_TYPE, decide.channel_id, decide.uid, "add", uids)
        return add_to_group(state, channel, group, change)
    bar(state, channel, uids)
    return Change(None, [_event(channel, uid, "declined") for uid in uids], ACCEPTED)


def _links(state: Tables, query: LinksQuery, hlc: int) -> Links | Decision:
    channel, group = _group(state, query.channel_id)
    refusal = missing_role(state, channel, group, query.uid)
    return refusal or Links(_entrance(state, channel, hlc).links)


def _requests(state: Tables, query: JoinRequestsQuery, hlc: int) -> JoinRequests | Decision:
    channel, group = _group(state, query.channel_id)
    if (refusal := missing_role(state, channel, group, query.uid)) is not None:
        return refusal
    limit = max(1, min(query.limit, REQUESTS_PAGE_MAX))
    rows = state.rows.scan(JOIN_REQUEST, (channel.chan16,), limit + 1, (query.after_uid,))
    found = [(key[1], decode_request(body)) for key, body in rows[:limit]]
    return JoinRequests(found, len(rows) > limit)


# ---- holders of a link ---------------------------------------------------------------------------


def _link_with(
    state: Tables, channel: Channel, group: GroupRow, entrance: Entrance, digest: bytes
) -> Link | None:
    for link in entrance.links:
        if compare_digest(link.digest, digest):
            is_valid = (
                not link.creator or acting_role(state, channel, group, link.creator) != MEMBER
            )
            return link if is_valid else None
    return None


def _seen(
    state: Tables, channel: Channel, group: GroupRow, link: Link | None, uid: str
) -> Preview | Decision:
    """Return what the holder of a link sees. A user who has joined or asked needs no working link,
    because the user's own first try may have used it up."""
    head = channel.head
    if not channel.exists or head.disband or head.ban:
        return _NO_LINK
    if state.sets.is_member(channel, uid):
        standing = "member"
    else:
        standing = "asked" if has_asked(state, channel, uid) else "none"
        if link is None and standing == "none":
            return _NO_LINK
        if is_barred(state, channel, uid) or state.sets.holds(DENY_TAG, channel, uid):
            return _BARRED
    needs_approval = standing == "asked" if link is None else link.needs_approval
    profile = group.profile
    return Preview(profile.name, profile.avatar, head.member_count, needs_approval, standing)


def _preview(state: Tables, query: PreviewQuery, hlc: int) -> Preview | Decision:
    channel, group = _group(state, query.channel_id)
    link = _link_with(state, channel, group, _entrance(state, channel, hlc), query.digest)
    return _seen(state, channel, group, link, query.uid)


def _use(state: Tables, use: UseLink) -> Change | Preview | Decision:
    channel, group = _group(state, use.channel_id)
    link = _link_with(
        state, channel, group, _entrance(state, channel, state.applied.hlc), use.digest
    )
    seen = _seen(state, channel, group, link, use.uid)
    if link is None or isinstance(seen, Decision) or seen.standing == "member":
        return seen
    if not link.needs_approval:
        change = ChangeGroup(GROUP_TYPE, use.channel_id, use.uid, "join", [use.uid])
        made, standing = add_to_group(state, channel, group, change), "member"
    elif seen.standing == "asked":
        return seen
    else:
        made, standing = _ask(state, channel, group, link, use.uid), "asked"
    if isinstance(made, Decision):
        return made
    _take_seat(state, channel, link, use.uid)
    return Change(made.notice, made.derived, replace(seen, standing=standing))


def _take_seat(state: Tables, channel: Channel, link: Link, uid: str) -> None:
    """Count a use of the link, unless the link has counted this user before."""
    seats = seats_of(state, channel, uid)
    if link.link_id in seats:
        return
    entrance = _entrance(state, channel, state.applied.hlc)
    if state.version.number >= V0_6.log_version:
        kept = [one.link_id for one in entrance.links if one.link_id in seats]
        state.rows.put(SEATS, (channel.chan16, uid), encode([*kept, link.link_id]))
    entrance.links[entrance.links.index(link)] = replace(link, uses=link.uses + 1)
    put_entrance(state, channel, entrance)


def _ask(
    state: Tables, channel: Channel, group: GroupRow, link: Link, uid: str
) -> Change | Decision:
    count, now = len(requests_in(state, channel)), ms_of(state.applied.hlc)
    if count >= OPEN_REQUESTS_MAX:
        text = f"a group has at most {OPEN_REQUESTS_MAX} open requests"
        return Decision("too_many_waiting", text)
    state.rows.put(JOIN_REQUEST, (channel.chan16, uid), encode(JoinRequest(link.link_id, now)))
    events, entrance = [_event(channel, uid, "asked")], entrance_of(state, channel) or Entrance()
    if is_event_due(count + 1, entrance.request_told_at, now):
        entrance.request_told_at = now
        put_entrance(state, channel, entrance)
        events += [_event(channel, admin, "requests") for admin in group.roles]
    return Change(None, events)


def _withdraw(state: Tables, request: WithdrawRequest) -> Change | Decision:
    channel, uid = state.heads.find(GROUP_TYPE, request.channel_id), request.uid
    if not (channel.exists and has_asked(state, channel, uid)):
        return ACCEPTED
    state.rows.delete_one(JOIN_REQUEST, (channel.chan16, uid))
    # After an unknown kind of `conversation.updated`, clients would read a group that refuses them.
    event = user_event(state, uid, "withdrawn", [], {"group_id": request.channel_id})
    return Change(None, [event], ACCEPTED)


def _own_requests(state: Tables, query: OwnRequestsQuery, hlc: int) -> OwnRequests:
    tag = JOIN_REQUEST.tag
    index = state.rows.scan(USER_INDEX, (query.uid,), REQUESTS_PAGE_MAX, (max(query.after, tag),))
    keys: list[bytes] = [values[1] for values, _ in index if values[1].startswith(tag)]
    found: dict[str, int] = {}
    for key in keys:
        chan16 = JOIN_REQUEST.values_of(key)[0]
        head = state.rows.get(HEAD, (chan16,))
        body = state.rows.get(JOIN_REQUEST, (chan16, query.uid))
        if head is not None and body is not None:
            found[decode_head_row(head).channel_id] = decode_request(body).asked_at
    return OwnRequests(found, keys[-1] if len(keys) == REQUESTS_PAGE_MAX else b"")


RULES: Final[Rules] = Rules(
    operations={
        CreateLink: _create,
        RevokeLink: _revoke,
        UseLink: _use,
        DecideRequests: _decide,
        WithdrawRequest: _withdraw,
    },
    queries={
        LinksQuery: _links,
        PreviewQuery: _preview,
        JoinRequestsQuery: _requests,
        OwnRequestsQuery: _own_requests,
    },
)
