"""The tables `[chat]`, `[search]` and `[retention]`."""

from __future__ import annotations

import re
from dataclasses import astuple, dataclass, fields
from typing import Final

from zmqim.base.formats.printable import is_printable
from zmqim.base.formats.toml_tables import Table
from zmqim.errors import UsageError
from zmqim.releases import V0_2, V0_3, V0_4, V0_6, V0_7, V0_9
from zmqim.topology.declarations import (
    STORAGES,
    Advice,
    flag,
    matches,
    number,
    read_table,
    string,
    strings,
)

SEARCH_FIELDS_MAX: Final = 16
"""Maximum number of payload fields in `[search]`. When reached: the topology is rejected."""
_DAYS_MOST: Final = 36_500
_THREADS: Final = Advice(
    V0_7,
    True,
    "a message whose payload has the field thread is a reply in that thread",
    needs="chat.unread_needs_red_dot",
)
TENANT_SEPARATORS: Final = ":./_+~-"
"""The possible separators. The ids of channels need `@` and `|` for themselves."""
_SEPARATOR_CHECK: Final = matches(
    f"[{TENANT_SEPARATORS}]", f"must be one of the characters {' '.join(TENANT_SEPARATORS)}"
)
_SHARING_ENDS: Final = "a uid that is no longer shared keeps its groups: remove it there"


def _check_uid(uid: object) -> str:
    is_valid = isinstance(uid, str) and is_printable(uid) and re.fullmatch(r"[^@#&*]+", uid)
    return "" if is_valid else f"{uid!r} is no uid: list each uid in quotes, without @ # & *"


@dataclass(frozen=True, slots=True)
class ChatSettings:
    """Sets the rules of the chat in which applications differ."""

    friends_only: bool = flag(V0_3, restarts=STORAGES)
    """If true, only the users on a person's whitelist may write to this person.

    An empty whitelist stops everybody, even the person. Earlier messages and `allow_stranger` do
    not count. Users can add only such people to a group to whom they may write.
    """
    unread_needs_red_dot: bool = flag(V0_3, True)
    """If false, messages without `red_dot` count as unread too, even earlier ones."""
    deleting_marks_read: bool = flag(V0_3, True)
    """If false, a deleted conversation returns with its earlier unread count."""
    removed_members_read_all: bool = flag(V0_3)
    """If true, your backend reads the whole history for a removed member, even the messages after
    the removal.

    Your backend must then check who may read. The key has no effect under `/me/`, on pushes, on
    commands, or on the conversation list.
    """
    limit_counts_deleted: bool = flag(V0_4)
    """If true, deleted messages count towards the `limit` of a page of history.

    So no page is longer than its `limit`. But WuKongIM's phone SDKs then cannot scroll past a whole
    page of deleted messages.
    """
    v2_commands: bool = flag(V0_3)
    """If true, online apps with WuKongIM's v2 SDKs get a command when a message changes.

    The commands go to sessions that have not asked for events. They are `messageRevoke` for a
    recall, `syncMessageReaction`, `syncPinnedMessage`, and `syncMessageExtra` for an edit or a
    deletion.
    """
    threads: bool = flag(V0_6, restarts=STORAGES, advised=[_THREADS])
    """If true, the field `thread` in a payload makes the message a reply in that thread. This needs
    `unread_needs_red_dot = true`.

    If you switch threads off, stored threads stay. New messages with `thread` are then plain
    messages permanently.
    """
    tenant_separator: str = string(V0_9, check=_SEPARATOR_CHECK, on_change="")
    """The character that ends the tenant at the start of a uid or a channel id, such as `":"` in
    `acme:ada`. A user reaches only the users and channels of the same tenant. Names without the
    character form one more tenant.

    Choose one of `: . / _ + ~ -` before the cluster's first start. The key is part of the cluster's
    identity, like `id`: nobody can add, change or remove it later, and a restore needs the same
    value. To change it, export the history, and import it into a new cluster.
    """
    shared_uids: tuple[str, ...] = strings(
        V0_9,
        check=_check_uid,
        on_change=f"[chat] shared_uids becomes {{0}}; {_SHARING_ENDS}",
        on_removal=f"[chat] shared_uids is removed; {_SHARING_ENDS}",
    )
    """The users who belong to no tenant and can talk with each tenant, such as bots and support
    staff. System uids are shared too. This key needs `tenant_separator`.

    If you remove a uid, it stays in its groups, and nobody can open their direct chat with it. So
    ban a uid that you no longer need, and keep it in the list.
    """

    def check_rules(self, table: Table) -> None:
        """Check that replies, which have no red dot, do not count as unread for everybody, and that
        shared uids have tenants to share."""
        if self.shared_uids and not self.tenant_separator:
            table.fault("shared_uids", "needs tenant_separator: without tenants, all are shared")
        if self.threads and not self.unread_needs_red_dot:
            complaint = "needs unread_needs_red_dot = true, or each reply counts for all"
            table.fault("threads", complaint)


def check_same_tenants(separator: str, wanted: ChatSettings, owner: str) -> None:
    """Raise UsageError unless `wanted` has the `separator` of the data that `owner` names, such as
    "The backup"."""
    if separator != wanted.tenant_separator:
        old, new = (
            f'tenant_separator = "{one}"' if one else "no tenant_separator"
            for one in (separator, wanted.tenant_separator)
        )
        raise UsageError(
            f"{owner} has {old}, and the topology has {new}. The key cannot change, because that"
            " would lock people out, or let them into another tenant.",
            hint="Restore the key's old value in [chat]. To change it, export the history, and"
            " import it into a new cluster: see docs/build/tenants.md.",
        )


def _check_field(name: object) -> str:
    is_valid = isinstance(name, str) and re.fullmatch(r"[\w-]{1,64}(\.[\w-]{1,64}){0,7}", name)
    return "" if is_valid else f'{name!r} is not a field such as "content" or "file.name"'


@dataclass(frozen=True, slots=True)
class SearchSettings:
    """Switches on the full-text search of messages.

    Python's module `sqlite3` must have SQLite 3.24 or later, with FTS5. If you remove the table,
    each storage node deletes its search index.
    """

    fields: tuple[str, ...] = strings(V0_3, ("content", "name"), check=_check_field)
    """The 1 to 16 fields of a JSON payload that are searched. `"file.name"` is the field `name`
    inside of `file`. After a change, the storage nodes build the index again."""

    def check_rules(self, table: Table) -> None:
        """Check the number of fields."""
        if not 1 <= len(self.fields) <= SEARCH_FIELDS_MAX:
            table.fault("fields", f"must name 1 to {SEARCH_FIELDS_MAX} fields of the payload")


@dataclass(frozen=True, slots=True)
class RetentionSettings:
    """Deletes old messages permanently. Without the table, zmqim keeps all messages.

    Each key is a number of days, and 0 keeps the messages for ever. A channel type without its own
    key uses `days`. zmqim deletes old messages once a day, so a message can stay a day longer.
    Backups keep their messages. Keep the clocks right with NTP: a wrong clock can delete messages
    too early.

    ```toml
    [retention]
    days = 90
    group = 30
    person = 0
    ```
    """

    days: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for each channel type that has no key of its own."""
    person: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for direct chats (channel type 1)."""
    group: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for groups (channel type 2)."""
    customer_service: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for customer service channels (type 3)."""
    community: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for communities (channel type 4)."""
    community_topic: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for the topics of communities (channel type 5)."""
    info: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for info channels (type 6)."""
    data: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for data channels (type 7)."""
    temporary: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for temporary channels (type 8)."""
    live: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for live rooms (channel type 9)."""
    visitors: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for visitor channels (type 10)."""
    agent: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for agent channels (type 11)."""
    agent_group: int = number(V0_2, 0, 0, _DAYS_MOST)
    """The days for agent groups (channel type 12)."""


_RETENTION_KEYS: Final = tuple(one.name for one in fields(RetentionSettings))
CHANNEL_TYPES: Final = _RETENTION_KEYS[1:]
"""The names of the channel types, from type 1 on."""


def read_search_fields(root: Table, key: str) -> tuple[str, ...]:
    """Return the fields of `[search]`, without repetitions."""
    return tuple(dict.fromkeys(read_table(SearchSettings, root.table(key)).fields))


def read_retention_days(root: Table, key: str) -> tuple[tuple[int, int], ...]:
    """Return `[retention]` as pairs of a channel type and its days. Type 0 stands for all types
    that have no pair. The result is empty if nothing expires."""
    table = root.table(key)
    days = astuple(read_table(RetentionSettings, table))
    pairs = (one for one in enumerate(days) if one[0] == 0 or _RETENTION_KEYS[one[0]] in table)
    return tuple(pairs) if any(days) else ()
