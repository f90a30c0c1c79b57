"""A backend that disbands a community or its topic in turn, and at once creates it again.

Some calls that create one lose their gateway, and are repeated.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from tools.simulator.users.applications.group_reuser import CALLS_OF_RENEWAL, ChannelReuser
from tools.simulator.users.calls import Steps, cut_short, handling
from tools.simulator.world import MS
from zmqim.chat.codes import ChannelType
from zmqim.chat.operations import SendMessage, decode_send
from zmqim.chat.queries import MembersQuery, MessagesQuery
from zmqim.http_api.channels.handlers import create_channel, delete_channel
from zmqim.http_api.channels.schemas import ChannelCreateRequest, ChannelKey
from zmqim.http_api.messages.send import commit

_COMMUNITY: Final = (int(ChannelType.COMMUNITY), "forum")
_TOPIC: Final = (int(ChannelType.COMMUNITY_TOPIC), "forum@news")
_MAYOR: Final = "mayor"


class CommunityReuser(ChannelReuser):
    """The backend. It notes what each topic shows, for check I-97."""

    def live(self, is_quiet: Callable[[], bool]) -> Steps:
        """Give the topic one generation after the other."""
        (kind, name), citizen = _COMMUNITY, ""
        while not is_quiet():
            self._turn += 1
            request = ChannelCreateRequest(name, kind)
            if (kind, name) == _COMMUNITY:
                citizen = f"citizen-{self._turn}"
                request = ChannelCreateRequest(name, kind, subscribers=[citizen, _MAYOR])
            if self._random.random() < 0.5:
                cut = self._random.randint(1, CALLS_OF_RENEWAL)
                yield from cut_short(handling(create_channel.fn(request, self._caller)), cut)
            yield from handling(create_channel.fn(request, self._caller))
            yield from handling(self._use(citizen))
            yield self._random.choice((0, 500)) * MS
            kind, name = _COMMUNITY if self._turn % 2 else _TOPIC
            yield from handling(delete_channel.fn(ChannelKey(name, kind), self._caller))

    async def _use(self, citizen: str) -> None:
        turn, read = self._turn, self._caller.read
        await commit(self._caller, SendMessage(*_TOPIC, _MAYOR, f"n{turn}", b"%d" % turn))
        found = [f"member {uid}" for uid in (await read(MembersQuery(*_COMMUNITY))).uids]
        expected = [f"member {citizen}", f"member {_MAYOR}"]
        for uid in ("", citizen, _MAYOR):
            for row in (await read(MessagesQuery(*_TOPIC, uid))).messages:
                text = decode_send(row.operation).payload.decode()
                found.append(f"{uid} reads {text} at {row.sequence}")
            expected.append(f"{uid} reads {turn} at {turn}")
        self._history.generation_views.append((sorted(expected), sorted(found)))
