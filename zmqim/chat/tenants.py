"""The rule that keeps the tenants of one cluster apart (`tenant_separator` in `[chat]`).

The rule needs only names, so it reads no row, and its result cannot tell whether a user or a
channel exists. Gateways apply it to each request before they ask a partition. Partitions and
routers know no tenants: no channel has people of two tenants, so no push crosses between them.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final, NamedTuple

from zmqim.chat.channels import SYSTEM_UID, members_channel, named_in
from zmqim.chat.codes import ChannelType
from zmqim.ids import Channel
from zmqim.topology.chat_settings import ChatSettings


class Tenants(NamedTuple):
    """The tenants of a cluster. Without a separator, `allows` allows everything."""

    separator: str = ""
    shared: frozenset[str] = frozenset()
    system: frozenset[str] = frozenset((SYSTEM_UID,))
    """The system uids, which are shared too. Unlike `shared`, they change while a gateway runs."""

    def allows(self, uids: Iterable[str], channel: Channel | None = None) -> bool:
        """Return True if these users may meet, or may take part in the channel with this canonical
        id.

        A channel of shared uids alone admits only shared uids, or it would be a bridge. The
        exception is (PERSON, uid), which holds a user's lists and avatar, and has no members.
        """
        if not self.separator:
            return True
        theirs = self.of_users(uids)
        if channel is None:
            return len(theirs) <= 1
        own = self.of_channel(channel)
        if not own and channel[0] == ChannelType.PERSON and "@" not in channel[1]:
            return True
        return len(own) <= 1 and theirs <= own

    def of_name(self, name: str) -> str:
        """Return the text before the first separator, or "" for a name without a separator."""
        tenant, found, _ = name.partition(self.separator) if self.separator else ("", "", "")
        return tenant if found else ""

    def without_prefix(self, name: str) -> str:
        """Return a name as the users of its tenant see it."""
        return name.partition(self.separator)[2] if self.of_name(name) else name

    def of_users(self, uids: Iterable[str]) -> set[str]:
        """Return the tenants of these users. Shared uids have none, and an empty uid is no user."""
        own = (uid for uid in uids if uid and uid not in self.shared and uid not in self.system)
        return {self.of_name(uid) for uid in own}

    def of_channel(self, channel: Channel) -> set[str]:
        """Return the tenants of the uids and the name in a canonical channel id. A topic has the
        tenant of its community."""
        kind, name = members_channel(*channel)
        uids = named_in(kind, name)
        if not uids:
            return {self.of_name(name)}
        tenants = self.of_users(uids)
        if kind == ChannelType.CUSTOMER_SERVICE:
            tenants.add(self.of_name(name.partition("|")[2]))
        return tenants

    def prefix_for(self, uids: Iterable[str]) -> str:
        """Return the start of the names in the one tenant of these users, such as "acme:". It is
        empty if they are all shared, or have no prefix."""
        tenant = min(self.of_users(uids), default="")
        return tenant + self.separator if tenant else ""

    def shown_to(self, uid: str, name: str) -> str:
        """Return an id as a name for this user to read. A shared uid sees the prefix."""
        return name.removeprefix(self.prefix_for([uid])) or name

    def for_guests(self) -> Tenants:
        """Return the rule for a guest, who has none of the permissions of the user with the same
        uid."""
        return Tenants(self.separator)


NO_TENANTS: Final = Tenants()


def tenants_of(chat: ChatSettings) -> Tenants:
    """Return the tenants of a topology, which knows no stored system uids."""
    return Tenants(chat.tenant_separator, frozenset(chat.shared_uids))
