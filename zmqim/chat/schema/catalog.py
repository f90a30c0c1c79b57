"""The list of all features, and the tables that follow from their declarations."""

from __future__ import annotations

from typing import Final

from zmqim.chat.channels import CHANNEL_TYPE_MAX, route_key_of_head, route_key_of_user
from zmqim.chat.encoding import Operation
from zmqim.chat.features.access import model as access
from zmqim.chat.features.allowances import model as allowances
from zmqim.chat.features.announcements import model as announcements
from zmqim.chat.features.audit import model as audit
from zmqim.chat.features.changes import model as changes
from zmqim.chat.features.commands import model as commands
from zmqim.chat.features.controls import model as controls
from zmqim.chat.features.conversations import model as conversations
from zmqim.chat.features.deletions import model as deletions
from zmqim.chat.features.devices import model as devices
from zmqim.chat.features.erasure_jobs import model as erasure_jobs
from zmqim.chat.features.files import model as files
from zmqim.chat.features.followers import model as followers
from zmqim.chat.features.gaps import model as gaps
from zmqim.chat.features.groups import model as groups
from zmqim.chat.features.joining import model as joining
from zmqim.chat.features.last_seen import model as last_seen
from zmqim.chat.features.leftovers import model as leftovers
from zmqim.chat.features.listings import model as listings
from zmqim.chat.features.long_changes import model as long_changes
from zmqim.chat.features.members import model as members
from zmqim.chat.features.messages import model as messages
from zmqim.chat.features.news import model as news
from zmqim.chat.features.overview import model as overview
from zmqim.chat.features.owners import model as owners
from zmqim.chat.features.parking import model as parking
from zmqim.chat.features.partition import model as partition
from zmqim.chat.features.profiles import model as profiles
from zmqim.chat.features.receipts import model as receipts
from zmqim.chat.features.reports import model as reports
from zmqim.chat.features.sealing import model as sealing
from zmqim.chat.features.search import model as search
from zmqim.chat.features.send_bans import model as send_bans
from zmqim.chat.features.streams import model as streams
from zmqim.chat.features.users import model as users
from zmqim.chat.schema.feature import ROUTE_FIELDS, Route
from zmqim.chat.schema.row_kinds import Backup, Fate, RowKind

FEATURES: Final = (
    members.FEATURE,
    long_changes.FEATURE,
    users.FEATURE,
    access.FEATURE,
    allowances.FEATURE,
    send_bans.FEATURE,
    listings.FEATURE,
    conversations.FEATURE,
    receipts.FEATURE,
    last_seen.FEATURE,
    commands.FEATURE,
    parking.FEATURE,
    messages.FEATURE,
    streams.FEATURE,
    changes.FEATURE,
    followers.FEATURE,
    gaps.FEATURE,
    deletions.FEATURE,
    owners.FEATURE,
    erasure_jobs.FEATURE,
    leftovers.FEATURE,
    sealing.FEATURE,
    search.FEATURE,
    announcements.FEATURE,
    groups.FEATURE,
    controls.FEATURE,
    joining.FEATURE,
    overview.FEATURE,
    files.FEATURE,
    devices.FEATURE,
    news.FEATURE,
    reports.FEATURE,
    audit.FEATURE,
    profiles.FEATURE,
    partition.FEATURE,
)

ROW_KINDS: Final = {kind.tag: kind for feature in FEATURES for kind in feature.rows}
OPERATIONS: Final = {kind.struct: kind for feature in FEATURES for kind in feature.operations}
QUERIES: Final = {kind.struct: kind for feature in FEATURES for kind in feature.queries}
RESULTS: Final = [struct for feature in FEATURES for struct in feature.results]

DELETED_WITH_MESSAGE: Final = [
    one for one in ROW_KINDS.values() if one.with_message is Fate.DELETED
]
DELETED_WITH_USER: Final = [one for one in ROW_KINDS.values() if one.with_user is Fate.DELETED]


def backup_tags(*treatments: Backup) -> list[bytes]:
    """Return the tags of the rows with these treatments, in the order of a backup.

    Heads come first, because they name the channels of the other rows. Messages come last, because
    a restore must know the deletions before.
    """
    tags = [tag for tag, kind in ROW_KINDS.items() if kind.backup in treatments]
    return sorted(tags, key=lambda tag: (tag != members.HEAD.tag, tag == messages.MESSAGE.tag))


def route_key_of(operation: Operation) -> bytes | None:
    """Return the route key of an operation's one channel or user, or None for other routes."""
    route = OPERATIONS[type(operation)].route
    fields = [getattr(operation, name) for name in ROUTE_FIELDS.get(route, ())]
    if route is Route.USER:
        return route_key_of_user(*fields)
    # No channel of another type can exist, so such an operation will change nothing.
    if route is Route.CHANNEL and 0 <= fields[0] <= CHANNEL_TYPE_MAX:
        return route_key_of_head(*fields)
    return None


def kind_of_row(key: bytes) -> RowKind | None:
    """Return the declaration for a key without its prefix. A tag has one or two bytes."""
    return ROW_KINDS.get(key[:1]) or ROW_KINDS.get(key[:2])
