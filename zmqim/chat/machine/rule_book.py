"""The rules of all features in `zmqim.chat.schema.catalog`. Gateways and routers need none."""

from __future__ import annotations

from typing import Final

from zmqim.chat.encoding import Operation, Query
from zmqim.chat.features.access import apply as access
from zmqim.chat.features.allowances import apply as allowances
from zmqim.chat.features.announcements import apply as announcements
from zmqim.chat.features.audit import apply as audit
from zmqim.chat.features.changes import apply as changes
from zmqim.chat.features.commands import apply as commands
from zmqim.chat.features.controls import apply as controls
from zmqim.chat.features.conversations import apply as conversations
from zmqim.chat.features.deletions import apply as deletions
from zmqim.chat.features.devices import apply as devices
from zmqim.chat.features.erasure_jobs import apply as erasure_jobs
from zmqim.chat.features.files import apply as files
from zmqim.chat.features.followers import apply as followers
from zmqim.chat.features.gaps import apply as gaps
from zmqim.chat.features.groups import apply as groups
from zmqim.chat.features.joining import apply as joining
from zmqim.chat.features.last_seen import apply as last_seen
from zmqim.chat.features.leftovers import apply as leftovers
from zmqim.chat.features.listings import apply as listings
from zmqim.chat.features.long_changes import apply as long_changes
from zmqim.chat.features.members import apply as members
from zmqim.chat.features.messages import apply as messages
from zmqim.chat.features.news import apply as news
from zmqim.chat.features.overview import apply as overview
from zmqim.chat.features.owners import apply as owners
from zmqim.chat.features.parking import apply as parking
from zmqim.chat.features.partition import apply as partition
from zmqim.chat.features.profiles import apply as profiles
from zmqim.chat.features.receipts import apply as receipts
from zmqim.chat.features.reports import apply as reports
from zmqim.chat.features.sealing import apply as sealing
from zmqim.chat.features.search import apply as search
from zmqim.chat.features.send_bans import apply as send_bans
from zmqim.chat.features.streams import apply as streams
from zmqim.chat.features.users import apply as users
from zmqim.chat.machine.rules import Hook, Reader, Rule, Rules
from zmqim.chat.machine.tables import Extras

ALL_RULES: Final[list[Rules]] = [
    members.RULES,
    long_changes.RULES,
    users.RULES,
    access.RULES,
    allowances.RULES,
    send_bans.RULES,
    listings.RULES,
    conversations.RULES,
    receipts.RULES,
    last_seen.RULES,
    commands.RULES,
    parking.RULES,
    messages.RULES,
    streams.RULES,
    changes.RULES,
    followers.RULES,
    gaps.RULES,
    deletions.RULES,
    owners.RULES,
    erasure_jobs.RULES,
    leftovers.RULES,
    sealing.RULES,
    search.RULES,
    announcements.RULES,
    groups.RULES,
    controls.RULES,
    joining.RULES,
    overview.RULES,
    files.RULES,
    devices.RULES,
    news.RULES,
    reports.RULES,
    audit.RULES,
    profiles.RULES,
    partition.RULES,
]

RULE_OF: Final[dict[type[Operation], Rule]] = {
    struct: rule for one in ALL_RULES for struct, rule in one.operations.items()
}
READER_OF: Final[dict[type[Query], Reader]] = {
    struct: rule for one in ALL_RULES for struct, rule in one.queries.items()
}
LOOK_AHEAD_OF: Final[dict[type[Operation], Hook]] = {
    struct: hook for one in ALL_RULES for struct, hook in one.look_ahead.items()
}
HOOKS_BEFORE: Final[dict[type[Operation], list[Hook]]] = {
    struct: [one.before[struct] for one in ALL_RULES if struct in one.before] for struct in RULE_OF
}
EXTRAS: Final[list[Extras]] = [one.extras for one in ALL_RULES if one.extras is not None]
