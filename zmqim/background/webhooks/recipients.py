"""Find the recipients of a message who are offline: no master device of the user is online, as in
WuKongIM. A browser is usually a slave device, so the application can notify the phone of a user who
only has a browser tab open."""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping, Sequence

from zmqim.background.webhooks.mutes import Muted, MuteReader, without_muted
from zmqim.chat.channels import SYSTEM_UID, members_channel, named_in
from zmqim.chat.codes import MASTER, ChannelType
from zmqim.chat.features.threads.model import ThreadFollowersQuery, root_in
from zmqim.chat.operations import decode_send
from zmqim.chat.queries import MembersQuery
from zmqim.chat.results import MessageRow
from zmqim.errors import DeadlinePassed
from zmqim.gateway.partitions.asker import Asker
from zmqim.gateway.plugin import GatewayPort
from zmqim.limits import MEMBERS_PAGE_MAX

WEBHOOK_OFFLINE_MEMBERS_MAX = 10_000
"""Maximum number of members of a channel for whose messages msg.offline is sent. When reached:
there is no msg.offline, and `webhook_offline_too_many` counts these cases."""
WEBHOOK_OFFLINE_UIDS_MAX = 1_000
"""Maximum number of uids per msg.offline. When reached: the other uids follow in another one."""

_Name = tuple[int, str]


class Unanswered(Exception):
    """A partition or router did not answer, so it is unknown which recipients are offline."""


class Offline:
    """The offline members of some channels."""

    def __init__(
        self,
        uids: Mapping[_Name, list[str]],
        followers: Mapping[_Name, Mapping[int, Container[str]]],
        muted: Mapping[_Name, Muted],
    ) -> None:
        self._uids = uids
        self._followers = followers
        self._muted = muted

    def slices(self, row: MessageRow) -> Iterator[list[str]]:
        """Yield the offline recipients of a message, without its sender, in groups that fit into
        one event. A reply is only for the followers of its thread."""
        message = decode_send(row.operation)
        uids = self._uids[message.channel_type, message.channel_id]
        if root := root_in(message.setting):
            followers = self._followers[message.channel_type, message.channel_id][root]
            uids = [uid for uid in uids if uid in followers]
        if muted := self._muted.get((message.channel_type, message.channel_id)):
            uids = without_muted(uids, muted, message.payload)
        if message.from_uid in uids:
            uids = [uid for uid in uids if uid != message.from_uid]
        for first in range(0, len(uids), WEBHOOK_OFFLINE_UIDS_MAX):
            yield uids[first : first + WEBHOOK_OFFLINE_UIDS_MAX]


async def offline_of(
    port: GatewayPort, rows: Sequence[MessageRow], mutes: MuteReader | None = None
) -> Offline:
    """Return the offline members of these messages' channels. With `mutes`, leave out those who
    have muted them. Raise `Unanswered` if a partition or router does not answer."""
    asker = Asker(port, port.context.topology.partitions)
    members: dict[_Name, list[str]] = {}
    roots: dict[_Name, set[int]] = {}
    for row in rows:
        message = decode_send(row.operation)
        name = (message.channel_type, message.channel_id)
        if name not in members:
            members[name] = await _members(asker, *name)
        if root := root_in(message.setting):
            roots.setdefault(name, set()).add(root)
    followers = {
        name: await _followers(asker, name, some, members[name]) for name, some in roots.items()
    }
    wanted = sorted({uid for uids in members.values() for uid in uids})
    online = await _online(port, wanted)
    offline = {name: [uid for uid in uids if uid not in online] for name, uids in members.items()}
    return Offline(offline, followers, await mutes.read(asker, offline) if mutes else {})


async def _members(asker: Asker, channel_type: int, channel_id: str) -> list[str]:
    # Users whose uids are part of the channel's id, such as a visitor, count as members. The other
    # party of an agent channel is a program, and a topic has the members of its community.
    if channel_type == ChannelType.AGENT:
        return []
    named = [uid for uid in dict.fromkeys(named_in(channel_type, channel_id)) if uid != SYSTEM_UID]
    if channel_type == ChannelType.PERSON:
        return sorted(named)
    channel_type, channel_id = members_channel(channel_type, channel_id)
    limit = min(MEMBERS_PAGE_MAX, WEBHOOK_OFFLINE_MEMBERS_MAX)
    uids: list[str] = []
    after, more = "", True
    while more:
        query = MembersQuery(channel_type, channel_id, after, limit, may_be_short=True)
        page = await asker.try_read(query)
        if page is None:
            raise Unanswered
        if page.count > WEBHOOK_OFFLINE_MEMBERS_MAX:
            asker.count("webhook_offline_too_many")
            return []
        uids += page.uids
        after, more = page.next_after, page.more
    return sorted({*uids, *named}) if named else uids


async def _followers(
    asker: Asker, name: _Name, roots: set[int], members: Sequence[str]
) -> dict[int, set[str]]:
    found: dict[int, set[str]] = {root: set() for root in roots}
    after, more = "", bool(members)
    while more:
        page = await asker.try_read(ThreadFollowersQuery(*name, sorted(roots), after))
        if page is None:
            raise Unanswered
        for root, uids in page.uids.items():
            found[root].update(uids)
        after, more = page.next_after, bool(page.next_after)
    return found


async def _online(port: GatewayPort, uids: Sequence[str]) -> set[str]:
    try:
        sessions = await port.online_sessions(uids)
    except DeadlinePassed:
        raise Unanswered from None
    return {one.uid for one in sessions if one.device_level == MASTER}
