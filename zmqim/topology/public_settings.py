"""The table `[public]`."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from zmqim.base.formats.toml_tables import Table, did_you_mean
from zmqim.limits import MB
from zmqim.releases import V0_5, V0_6, V0_7, V0_8
from zmqim.topology.chat_settings import CHANNEL_TYPES
from zmqim.topology.declarations import NUMBER_MOST, Advice, flag, number, string, strings

_KNOWN_UIDS: Final = Advice(
    V0_7,
    True,
    "users reach only uids that have had a token or a login",
    needs="check_tokens",  # Without tokens no uid is known, so nobody could start a chat.
)


def _read_channel_types(table: Table, key: str) -> tuple[int, ...]:
    """Return the numbers of the named channel types."""
    names = list(map(str, table.array(key)))
    for name in names:
        if name not in CHANNEL_TYPES:
            all_types = f"; choose from {', '.join(CHANNEL_TYPES)}"
            advice = did_you_mean(name, CHANNEL_TYPES) or all_types
            table.fault(key, f"there is no type {name!r}{advice}")
    return tuple(place for place, name in enumerate(CHANNEL_TYPES, 1) if name in names)


def _check_uid(uid: object) -> str:
    return "" if uid and isinstance(uid, str) else "must list uids in quotes"


@dataclass(frozen=True, slots=True)
class PublicSettings:
    """Sets rate limits and quotas for each user of an app in which anybody can sign up.

    An empty table switches all limits on. Each limit holds for a user across all connections and
    requests. Backends have no limits. The error for a reached limit names its key in `limit`.

    A limit is a token bucket that holds the amount of one period, and refills evenly. For example,
    after 120 messages at once, a user can send two messages a second.

    With the defaults, a user who never pauses reaches 350 new people a day, and stores 20 MB on
    each replica. With very long ids, that is up to 40 MB on disk. The first day allows twice as
    much, because the buckets begin full.

    With one gateway process, the limits are exact. With several gateways or workers:

    - Each further process, and each restart, can let a user exceed a limit by an eighth.
    - A user who sends a burst to several processes at once can use the whole limit at each of
      them. The user must then wait until the bucket has refilled by that whole amount.
    - While the user's partition has no leader, each process counts alone.
    """

    channel_types: tuple[int, ...] = strings(
        V0_5,
        (1, 2),
        default_in_file=CHANNEL_TYPES[:2],
        choices=CHANNEL_TYPES,
        read=_read_channel_types,
    )
    """The channel types to which users may write. Live rooms need `"live"`."""
    messages_per_minute: int = number(V0_5, 120, 1, NUMBER_MOST)
    """Maximum rate of a user's messages, edits, reactions, pins, and changes of groups and
    profiles. Typing indicators have a count of their own. The events of a stream do not count."""
    bytes_per_day: int = number(V0_5, 20 * MB, 1, NUMBER_MOST)
    """Maximum number of bytes that a user writes in a day, without files.

    Each message and each change adds 256 bytes, and each uid in a request adds about 400 bytes. The
    events of a stream count too.
    """
    file_bytes_per_day: int = number(V0_5, 1_024 * MB, 1, NUMBER_MOST)
    """Maximum number of bytes that a user uploads or copies in a day, with thumbnails."""
    strangers_per_day: int = number(V0_5, 50, 1, NUMBER_MOST)
    """Maximum number of people a day to whom a user sends a first message or typing indicator. This
    counts in direct chats, and in other channels whose id names the person."""
    additions_per_day: int = number(V0_5, 300, 1, NUMBER_MOST)
    """Maximum number of strangers a day whom a user adds to groups. A stranger has never written to
    the user, and does not have the user on the whitelist."""
    connections_per_user: int = number(V0_5, 20, 1, NUMBER_MOST)
    """Maximum number of a user's sessions. A further login closes the oldest session with reason
    code 12."""
    logins_per_address: int = number(V0_5, 100, 1, NUMBER_MOST)
    """Maximum number of connections that have not logged in yet, per IP address or IPv6 /64
    network.

    Each process counts for itself. Each listener also allows this many unfinished handshakes per
    address. Loopback addresses and `trusted_proxies` have no limit.
    """
    exempt_uids: tuple[str, ...] = strings(V0_5, check=_check_uid)
    """The users who have none of these limits, such as bots."""
    words_file: str = string(V0_5)
    """The file with the list of words for the word filter, which rejects or reports texts. Each
    host with a gateway needs the file."""
    known_uids_only: bool = flag(V0_6, advised=[_KNOWN_UIDS])
    """If true, users can add, block and write to only uids that have had a token or a login with a
    JWT. Otherwise users can invent uids, each of which takes disk space.

    A first message to another uid gets reason code 11 and the error `unknown_user`, like a request.
    So users can tell which uids exist. System uids pass, and so does a uid whose chat with the user
    already has messages. Call `/user/token` for each person whom users must reach before the first
    login. With `check_tokens = false`, a login makes no uid known.
    """
    guests_per_address: int = number(V0_8, 2_000, 1, NUMBER_MOST)
    """Maximum number of connections of guests and of viewers without a token, per address. zmqim
    counts addresses as for `logins_per_address`."""
