"""Checks each record on its own, and finds the channel that it belongs to."""

from __future__ import annotations

import os
import stat
from collections.abc import Callable
from time import time
from typing import Final

import msgspec

from zmqim.base.formats.names import profile_name
from zmqim.chat.channels import (
    CHANNEL_TYPE_MAX,
    SYSTEM_UID,
    canonical_channel_id,
    fault_of_name,
    is_topic,
    is_valid_uid,
    person_channel_id,
)
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.changes.model import EMOJI_BYTES_MAX
from zmqim.chat.features.controls.model import RIGHTS
from zmqim.chat.features.files.model import FILES_PER_MESSAGE_MAX
from zmqim.chat.features.messages.permissions import MEMBER_TYPES
from zmqim.chat.features.profiles.model import NO_PROFILE, ProfilePatch, check_patch
from zmqim.chat.roles import ADMIN, GROUP_TYPE, MEMBER, OWNER
from zmqim.chat.tenants import tenants_of
from zmqim.errors import WireError
from zmqim.ids import Channel
from zmqim.limits import DAY_MS, EXPIRE_SECONDS_MAX, STRING_BYTES_MAX, UID_BYTES_MAX
from zmqim.ops.importing import notes
from zmqim.ops.importing.records import (
    Attached,
    Group,
    Member,
    Message,
    Reaction,
    Read,
    Record,
    State,
    User,
)
from zmqim.ops.importing.report import Report
from zmqim.ops.importing.states import VALUES, Account, Controls, Needs, value_of
from zmqim.topology import Topology

NAMES_CACHED_MAX: Final = 20_000
"""Maximum number of checked names in memory. When reached: the checks begin again, so a forbidden
name can get a further fault."""
NO_CHANNEL: Final[Channel] = (0, "")
"""The channel of a user's record."""
OF_USERS: Final[Channel] = (CHANNEL_TYPE_MAX + 1, "")
"""Stands for the channel of each `State` of a user. It sorts after all real channels."""
ROLES: Final = (OWNER, ADMIN, MEMBER)
_PERSON: Final = int(ChannelType.PERSON)
_SETTING_MAX: Final = 0xFF
_UTF8_BYTES_MAX: Final = 4
_MAP_HINT: Final = "Give it another id with --map FILE."


class _Fault(Exception):
    """A record is wrong. Without a text, an earlier record has reported the same cause."""


class RecordChecks:
    """Reports the faults that need no other record."""

    def __init__(
        self,
        topology: Topology,
        report: Report,
        add_uid: Callable[[str], None],
        *,
        accepts_retention: bool,
    ) -> None:
        """`add_uid` gets each allowed uid at least once."""
        self._topology = topology
        self._tenants = tenants_of(topology.chat)
        self._report = report
        self._add_uid = add_uid
        self._accepts_retention = accepts_retention
        self._retention_days = dict(topology.retention_days)
        self._now_ms = 0
        self._uids: set[str] = set()
        self._channels: dict[Channel, Channel] = {}
        self._causes: set[str] = set()
        """The faults that many records can share, and that the report already has."""

    def channel_of(self, record: Record) -> Channel | None:
        """Return the canonical name of the record's channel, or None after a fault."""
        try:
            name = self._checked(record)
            if self._tenants.separator:
                self._check_tenants(record, name)
        except _Fault as fault:
            if fault.args:
                self._report.fault(record.source, record.line, fault.args[0])
        except UnicodeEncodeError:
            self._report.fault(record.source, record.line, "A text is not valid Unicode.")
        else:
            return name
        return None

    def _checked(self, record: Record) -> Channel:
        """Check a record and return its channel. Raise `_Fault` if the record is wrong."""
        if isinstance(record, Message):
            name = self._chat(record, record.uid or SYSTEM_UID)
            self._check_message(record, name[0])
            return name
        if isinstance(record, User):
            self._check_uid(record.uid)
            _check_profile(record)
            return NO_CHANNEL
        if isinstance(record, Group | Member):
            return self._group(record)
        if isinstance(record, State):
            return self._state(record)
        if isinstance(record, Reaction) and not 0 < len(record.emoji.encode()) <= EMOJI_BYTES_MAX:
            raise _Fault(f"An emoji needs 1 to {EMOJI_BYTES_MAX} bytes.")
        return self._chat(record, record.uid)

    def _check_tenants(self, record: Record, name: Channel) -> None:
        """Raise `_Fault` if the users and the channel of a record mix tenants. Records come in any
        order, so only the topology can say which uids are shared."""
        uids = [getattr(record, field, "") for field in ("uid", "to")]
        channel = None if name in (NO_CHANNEL, OF_USERS) else name
        if not self._tenants.allows(uids, channel):
            names = " and ".join(repr(one[:80]) for one in (*uids, name[1]) if one)
            raise self._once(
                f"The record mixes tenants: {names}. Give the ids one prefix with --map FILE. List"
                " a bot or a system uid in `shared_uids` under [chat]."
            )

    def _group(self, record: Group | Member) -> Channel:
        """Check a group or a member, and return the channel."""
        name = self._named(record.channel_type, record.channel)
        if isinstance(record, Group):
            _check_profile(record)
            if name[0] != GROUP_TYPE and patch_of(record) != ProfilePatch():
                raise _Fault(f"Only a channel of type {GROUP_TYPE} has a name, avatar or extra.")
            return name
        self._check_uid(record.uid)
        if name[0] not in MEMBER_TYPES or is_topic(*name):
            raise _Fault(f"A channel of type {name[0]} has no members of its own.")
        if record.role not in ROLES:
            raise _Fault(f"The role {record.role[:40]!r} is unknown. Use {', '.join(ROLES)}.")
        if record.role != MEMBER and name[0] != GROUP_TYPE:
            raise _Fault(f"Only a channel of type {GROUP_TYPE} has roles.")
        return name

    def _state(self, record: State) -> Channel:
        """Check a record of format 2, and return its channel or `OF_USERS`.

        A list can hold any uid. So only `account` creates a user, and needs a valid uid.
        """
        needs, uid = VALUES[record.kind].needs, record.uid
        if max(len(uid.encode()), len(record.to.encode())) > STRING_BYTES_MAX:
            raise _Fault(f"A uid has more than {STRING_BYTES_MAX:,} bytes.")
        if record.kind == Account.kind or not (record.channel or is_valid_uid(uid)):
            self._check_uid(uid)
        if record.kind == Controls.kind:
            value = value_of(record.kind, record.value)
            if isinstance(value, Controls) and not set(value.for_admins) <= set(RIGHTS):
                raise _Fault(f"`for_admins` can have only {', '.join(RIGHTS)}.")
        for file in record.files:
            self._check_file(file)
        if record.channel:
            name = self._named(record.channel_type, record.channel)
        elif Needs.CHANNEL in needs:
            name = self._named(_PERSON, person_channel_id(uid, record.to))
        else:
            return OF_USERS
        kinds = {Needs.GROUP: GROUP_TYPE, Needs.ROOM: int(ChannelType.LIVE)}
        types = [number for need, number in kinds.items() if need in needs]
        if types and name[0] not in types:
            allowed = " or ".join(map(str, types))
            raise _Fault(f"Only a channel of type {allowed} has a `{record.kind}`.")
        return name

    def _chat(self, record: Message | Reaction | Read, uid: str) -> Channel:
        """Check the user and the channel of a message, reaction or read mark. Return the
        channel."""
        self._check_uid(uid)
        if bool(record.channel) == bool(record.to):
            raise _Fault("The record needs either `channel`, or `to` for a direct chat.")
        if record.channel:
            return self._named(record.channel_type, record.channel)
        self._check_uid(record.to)
        return _PERSON, person_channel_id(uid, record.to)

    def _check_uid(self, uid: str) -> None:
        """Raise `_Fault` for a forbidden uid. Pass a new valid uid to `add_uid`, and cache it."""
        if uid in self._uids:
            return
        if not is_valid_uid(uid):
            raise self._once(
                f"zmqim forbids the uid {uid[:80]!r}: it needs 1 to {UID_BYTES_MAX} bytes of"
                f" printable characters without @ # &. {_MAP_HINT}"
            )
        if len(self._uids) >= NAMES_CACHED_MAX:
            self._uids.clear()
        self._uids.add(uid)
        if uid != SYSTEM_UID:
            self._add_uid(uid)

    def _named(self, channel_type: int, channel_id: str) -> Channel:
        """Check the type and the id of a channel, and return its canonical name."""
        name = self._channels.get((channel_type, channel_id))
        if name is not None:
            return name
        if not 0 < channel_type <= CHANNEL_TYPE_MAX:
            raise _Fault(f"`channel_type` must be between 1 and {CHANNEL_TYPE_MAX}.")
        if fault := fault_of_name(channel_type, channel_id):
            raise self._once(f"The {fault.removeprefix('a ')}. {_MAP_HINT}")
        if len(self._channels) >= NAMES_CACHED_MAX:
            self._channels.clear()
        name = channel_type, canonical_channel_id(channel_type, channel_id, "")
        self._channels[channel_type, channel_id] = name
        return name

    def _check_message(self, message: Message, channel_type: int) -> None:
        """Raise `_Fault` if a message's id, lengths, numbers, time, thread or files are invalid, or
        need something that the topology lacks."""
        if not message.id:
            raise _Fault("The message has no id.")
        longest = max(message.id, message.client_msg_no, message.topic, key=len)
        if len(longest) * _UTF8_BYTES_MAX > STRING_BYTES_MAX:
            texts = (message.id, message.client_msg_no, message.topic)
            if any(len(text.encode()) > STRING_BYTES_MAX for text in texts):
                raise _Fault(f"The id or the topic has more than {STRING_BYTES_MAX:,} bytes.")
        if not (0 <= message.expire <= EXPIRE_SECONDS_MAX and 0 <= message.setting <= _SETTING_MAX):
            raise _Fault(
                f"`expire` must be 0 to {EXPIRE_SECONDS_MAX}, and `setting` 0 to {_SETTING_MAX}."
            )
        self._check_time(message, channel_type)
        if message.thread and not self._topology.chat.threads:
            raise self._once(
                "This and perhaps further messages are replies in threads."
                " Set `threads = true` under [chat] in the topology."
            )
        if message.files and not message.deleted:
            if len(message.files) > (1 if message.payload is None else FILES_PER_MESSAGE_MAX):
                raise _Fault(
                    f"A message has one file, or up to {FILES_PER_MESSAGE_MAX} with a `payload`."
                )
            for file in message.files:
                self._check_file(file)

    def _check_time(self, message: Message, channel_type: int) -> None:
        """Reject a time before 1970 or in the future, and one beyond retention unless accepted.

        The clock is cached, and read again only if a time looks invalid. The retention under the
        key 0 applies to each channel type without its own value.
        """
        if not 0 < message.time_ms <= self._now_ms or not self._now_ms:
            self._now_ms = int(time() * 1_000)
            if message.time_ms <= 0:
                raise _Fault("The time is not after 1970-01-01 00:00 UTC.")
            if message.time_ms > self._now_ms:
                raise _Fault("The time is in the future. Check its unit, its zone and this clock.")
        if not self._retention_days:
            return
        days = self._retention_days.get(channel_type, self._retention_days.get(0, 0))
        if days and message.time_ms <= self._now_ms - days * DAY_MS:
            text = f"older than the topology's retention of {days} days"
            if not self._accepts_retention:
                raise self._once(
                    f"This and perhaps further messages are {text}, so the cluster would remove"
                    " them. Change [retention], or add --accept-retention."
                )
            self._report.note(notes.RETENTION, message.source, message.line, f"It is {text}.")

    def _check_file(self, file: Attached) -> None:
        """Raise `_Fault` unless the topology has a file store, and the attachment is a regular file
        within `file_bytes_max`."""
        settings = self._topology.files
        if settings is None:
            raise self._once(
                "This and perhaps further messages have files. Add [files] to the topology."
            )
        try:
            found = os.stat(file.path)
        except (OSError, ValueError) as error:
            reason = error.strerror if isinstance(error, OSError) else error
            raise _Fault(f"The file {file.path!r} cannot be read: {reason}.") from None
        if not stat.S_ISREG(found.st_mode):
            raise _Fault(f"{file.path!r} is no regular file.")
        if found.st_size > settings.file_bytes_max:
            raise _Fault(
                f"The file {file.path!r} has {found.st_size:,} bytes."
                f" Raise `file_bytes_max` under [files], which is {settings.file_bytes_max:,}."
            )

    def _once(self, text: str) -> _Fault:
        """Return a fault with this text the first time, and a silent fault for each repeat."""
        if text in self._causes:
            return _Fault()
        if len(self._causes) >= NAMES_CACHED_MAX:
            self._causes.clear()
        self._causes.add(text)
        return _Fault(text)


def patch_of(record: User | Group) -> ProfilePatch:
    """Return the fields of the profile that the record sets."""
    extra = None if record.extra == NO_PROFILE.extra else record.extra
    return ProfilePatch(profile_name(record.name) or None, record.avatar or None, extra)


def _check_profile(record: User | Group) -> None:
    try:
        check_patch(patch_of(record))
        msgspec.json.decode(record.extra, type=dict)
    except WireError as error:
        raise _Fault(f"The profile is too large: {error}.") from None
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        raise _Fault("`extra` is no JSON object.") from None
