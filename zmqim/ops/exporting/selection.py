"""Chooses the users and channels of an export: all, or those of one tenant."""

from __future__ import annotations

from typing import Final, NamedTuple

from zmqim.chat.channels import SYSTEM_UIDS, route_key_of_channel
from zmqim.chat.machine.rows.keys import MEMBER_TAG
from zmqim.chat.machine.tables import Tables
from zmqim.chat.tenants import NO_TENANTS, Tenants
from zmqim.errors import UsageError
from zmqim.ids import Channel
from zmqim.ops.backup.folder import BackupSet, Source
from zmqim.ops.backup.tenants import tenants_in
from zmqim.topology.ring.partitions import partition_of


class Selection(NamedTuple):
    """The part of a backup that an export writes. Without a `tenant`, that is everything."""

    tenant: str = ""
    tenants: Tenants = NO_TENANTS

    def has_user(self, uid: str) -> bool:
        """Return True for a user of the tenant. The lists of a shared uid name other tenants."""
        return not self.tenant or self.tenants.of_users([uid]) == {self.tenant}

    def has_channel(self, channel: Channel) -> bool:
        """Return True for a channel of the tenant.

        A uid without a prefix can have a direct chat with the tenant's user only as a shared uid.
        So the chat counts even if the backup does not say so, as for the uids of a datasource.
        """
        return not self.tenant or self.tenants.of_channel(channel) - {""} == {self.tenant}


EVERYTHING: Final = Selection()


def source_of_system_uids(found: BackupSet) -> Source:
    """Return the partition that stores the system uids."""
    number = partition_of(route_key_of_channel(*SYSTEM_UIDS), len(found.sources))
    return next(one for one in found.sources if one.partition.id == number)


def selection_of(tenant: str, found: BackupSet, state: Tables) -> Selection:
    """Return the selection of one tenant. `state` is the partition with the system uids. Raise
    UsageError if the backup's cluster has no tenants, or can have none with this name."""
    tenants = tenants_in(found.main)
    if not tenants.separator:
        raise UsageError(
            "The cluster of this backup has no tenants: its topology lacks tenant_separator.",
            hint="Leave out --tenant.",
        )
    if tenants.separator in tenant:
        raise UsageError(
            f"There is no tenant {tenant!r}.",
            hint=f"Write the tenant's name without {tenants.separator!r}.",
        )
    rows = state.sets.rows(MEMBER_TAG, state.heads.find(*SYSTEM_UIDS), "", None)
    stored = {uid for uid, is_present in rows if is_present}
    return Selection(tenant, tenants._replace(system=tenants.system | stored))
