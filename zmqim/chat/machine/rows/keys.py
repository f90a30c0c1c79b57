"""Keys of the rows of one partition (docs/internals/storage.md).

Every key is ``partition u16 | install u32 | tag | ...`` in big-endian, so that ranges sort:

    A                        applied: index, term, clock, last message id, counters
    K                        configuration of the group, and the index of its log entry
    C chan16                 head of a channel, or of a person's lists
    M chan16 seq8            message
    D chan16 len4 uid number sequence of the message that `uid` sent under that client_msg_no
    U chan16 uid             member, or the tombstone of one
    B chan16 uid             deny list; W chan16 uid: allow list; same body as U
    S uid                    a person's bans, and whether the person was ever erased
    T len4 uid flag4         login token
    R request id             first result of an operation with a request id
    Q hlc8 request id        marks the row R of that request id, to find old ones by age
    V index8                 a notice that is not about a message, until it is acknowledged
    X number8                outbox
    N len4 uid chan16        a person in a channel: member, cursors
    J uid                    commands that a person was shown and has not acknowledged
    E s chan16 seq8          stream of a message (seq8: the message's sequence)
    E e chan16 seq8 number8  event of a stream
    E i chan16 seq8 hash16   number of the event with that event id (xxh3_128)
    E t chan16 seq8 key      snapshot of the lane `key`
    E o chan16 seq8          a stream with an open lane
    E n chan16 len4 client_msg_no uid  sequence of a message with a stream, by its sender
    Y chan16 uid             last sequence of a sender who is no longer in the head
    L m chan16 seq8          a deleted message; L b chan16 seq8: all messages up to this one
    L u uid hlc8             all messages that this sender had sent at that time
    P                        up to which stamps messages are too old to exist
    Z name                   a follower of the log, and its position
    G p                      how far messages are in segments
    G s number8              a segment, as all replicas have it
    G h number8              the storage has the file of this segment

`chan16` is the xxh3_128 hash of a channel's type and id, and of a flag for the command channel. So
no client can choose an id that is the command channel of another channel. Hashes may collide. So a
reader compares the full name in the row. If the name differs, it tries the hash plus 1, and so on
(`probes`).
"""

from __future__ import annotations

import struct
from collections.abc import Iterator
from typing import Final

from xxhash import xxh3_128_digest

_PREFIX: Final = struct.Struct(">HI")
_U32: Final = struct.Struct(">I")
_U64: Final = struct.Struct(">Q")
_DIGEST_END: Final = 1 << 128
_UID_END: Final = b"\xff"
"""A byte above every UTF-8 byte."""

PREFIX_BYTES: Final = _PREFIX.size
CHAN_BYTES: Final = 16
DEVICE_FLAG_MAX: Final = 2**32 - 1
"""The largest device flag that fits into the key of a token."""
MEMBER_TAG: Final = b"U"
DENY_TAG: Final = b"B"
ALLOW_TAG: Final = b"W"
DELETED: Final = b"m"
ERASED: Final = b"u"
"""Kinds of rows `L`, for a deleted message and for all messages of an erased sender."""


def install_of(key: bytes) -> int:
    """Return the install number in the key of a row."""
    return int(_PREFIX.unpack_from(key)[1])


def channel_digest(channel_type: int, channel_id: str, command: bool) -> bytes:
    """Return the hash of a channel's name, which usually is the channel's `chan16` (`probes`)."""
    return xxh3_128_digest(b"%d:%d:" % (channel_type, command) + channel_id.encode())


def probes(digest: bytes) -> Iterator[bytes]:
    """Yield `digest`, `digest` + 1, `digest` + 2 and so on. Channels with this
    hash use these as `chan16`."""
    number = int.from_bytes(digest, "big")
    while True:
        yield number.to_bytes(16, "big")
        number = (number + 1) % _DIGEST_END


class Keys:
    """Makes the keys of one partition under one install number, for the rows that the module lists.

    A key range (start, stop) has the keys with `start` <= key < `stop`. Some ranges begin after a
    given uid, chan16 or place. A place is a chan16 followed by a sequence of 8 bytes.
    """

    def __init__(self, partition: int, install: int) -> None:
        self.prefix = _PREFIX.pack(partition, install)
        self.applied = self.prefix + b"A"
        self.config = self.prefix + b"K"
        self.retention = self.prefix + b"P"
        self.head_tag = self.prefix + b"C"
        self.message_tag = self.prefix + b"M"
        self.duplicate_tag = self.prefix + b"D"

    @property
    def stop(self) -> bytes:
        """The lowest key after all keys of this partition and install number."""
        return (int.from_bytes(self.prefix, "big") + 1).to_bytes(PREFIX_BYTES, "big")

    def messages(self, chan16: bytes, first: int, last: int) -> tuple[bytes, bytes]:
        """Return the key range of the messages `first` to `last`, both inclusive."""
        start = self.message_tag + chan16
        return start + _U64.pack(first), start + _U64.pack(last + 1)

    def member(self, tag: bytes, chan16: bytes, uid: str) -> bytes:
        return self.prefix + tag + chan16 + uid.encode()

    def members_after(self, tag: bytes, chan16: bytes, uid: str) -> tuple[bytes, bytes]:
        start = self.prefix + tag + chan16
        return (start + uid.encode() + b"\0" if uid else start), start + _UID_END

    def uid_of_member(self, key: bytes) -> str:
        return key[len(self.prefix) + 17 :].decode()

    def user(self, uid: str) -> bytes:
        return self.prefix + b"S" + uid.encode()

    def token(self, uid: str, device_flag: int) -> bytes:
        name = uid.encode()
        return self.prefix + b"T" + _U32.pack(len(name)) + name + _U32.pack(device_flag)

    def tokens(self, uid: str) -> tuple[bytes, bytes]:
        name = uid.encode()
        start = self.prefix + b"T" + _U32.pack(len(name)) + name
        return start, start + b"\xff" * 5

    def request(self, request_id: bytes) -> bytes:
        return self.prefix + b"R" + request_id

    def request_age(self, hlc: int, request_id: bytes) -> bytes:
        return self.prefix + b"Q" + _U64.pack(hlc) + request_id

    def requests_before(self, hlc: int) -> tuple[bytes, bytes]:
        return self.prefix + b"Q", self.prefix + b"Q" + _U64.pack(hlc)

    def request_of_age(self, key: bytes) -> bytes:
        return key[len(self.prefix) + 9 :]

    def conversation(self, uid: str, chan16: bytes) -> bytes:
        return self._conversations_of(uid) + chan16

    def conversations(self, uid: str, after: bytes) -> tuple[bytes, bytes]:
        start = self._conversations_of(uid)
        return (start + after + b"\0" if after else start), start + b"\xff" * (CHAN_BYTES + 1)

    def place_of_conversation(self, key: bytes) -> bytes:
        return key[-CHAN_BYTES:]

    def _conversations_of(self, uid: str) -> bytes:
        name = uid.encode()
        return self.prefix + b"N" + _U32.pack(len(name)) + name

    def pending(self, uid: str) -> bytes:
        return self.prefix + b"J" + uid.encode()

    def sender(self, chan16: bytes, uid: str) -> bytes:
        return self.prefix + b"Y" + chan16 + uid.encode()

    def senders(self, chan16: bytes, behind: str | None) -> tuple[bytes, bytes]:
        start = self.prefix + b"Y" + chan16
        return start if behind is None else start + behind.encode() + b"\0", start + _UID_END

    def sender_of(self, key: bytes) -> str:
        return key[len(self.prefix) + 1 + CHAN_BYTES :].decode()

    def stream(self, place: bytes) -> bytes:
        return self.prefix + b"Es" + place

    def streams(self, chan16: bytes, first: int, last: int) -> tuple[bytes, bytes]:
        """Return the key range of the streams of the messages `first` to `last`, both inclusive."""
        start = self.prefix + b"Es" + chan16
        return start + _U64.pack(first), start + _U64.pack(last + 1)

    def event(self, place: bytes, number: int) -> bytes:
        return self.prefix + b"Ee" + place + _U64.pack(number)

    def event_by_id(self, place: bytes, event_id: str) -> bytes:
        return self.prefix + b"Ei" + place + xxh3_128_digest(event_id.encode())

    def lane_snapshot(self, place: bytes, event_key: str) -> bytes:
        return self.prefix + b"Et" + place + event_key.encode()

    def open_stream(self, place: bytes) -> bytes:
        return self.prefix + b"Eo" + place

    def open_streams(self, chan16: bytes) -> tuple[bytes, bytes]:
        start = self.prefix + b"Eo" + chan16
        return start, start + b"\xff" * (_U64.size + 1)

    def place_of_stream(self, key: bytes) -> bytes:
        return key[len(self.prefix) + 2 :]

    def named_stream(self, chan16: bytes, client_msg_no: str, uid: str) -> bytes:
        return self._streams_named(chan16, client_msg_no) + uid.encode()

    def named_streams(self, chan16: bytes, client_msg_no: str) -> tuple[bytes, bytes]:
        start = self._streams_named(chan16, client_msg_no)
        return start, start + _UID_END

    def _streams_named(self, chan16: bytes, client_msg_no: str) -> bytes:
        name = client_msg_no.encode()
        return self.prefix + b"En" + chan16 + _U32.pack(len(name)) + name

    def notice(self, index: int) -> bytes:
        return self.prefix + b"V" + _U64.pack(index)

    def outbox(self, number: int) -> bytes:
        return self.prefix + b"X" + _U64.pack(number)

    def follower(self, name: str) -> bytes:
        return self.prefix + b"Z" + name.encode()

    def followers(self) -> tuple[bytes, bytes]:
        return self.prefix + b"Z", self.prefix + b"Z\xff"

    def follower_of(self, key: bytes) -> str:
        return key[len(self.prefix) + 1 :].decode()

    def deleted_message(self, chan16: bytes, sequence: int) -> bytes:
        return self.prefix + b"L" + DELETED + chan16 + _U64.pack(sequence)

    def deleted_beginning(self, chan16: bytes, upto: int) -> bytes:
        return self.prefix + b"Lb" + chan16 + _U64.pack(upto)

    def erased_sender(self, uid: str, hlc: int) -> bytes:
        return self.prefix + b"L" + ERASED + uid.encode() + _U64.pack(hlc)

    def erased_sender_of(self, key: bytes) -> str:
        return key[len(self.prefix) + 2 : -_U64.size].decode()

    def deletions(self) -> tuple[bytes, bytes]:
        return self.prefix + b"L", self.prefix + b"M"

    def kind_of_deletion(self, key: bytes) -> bytes:
        """Return the letter after `L` in the key of a deletion."""
        start = len(self.prefix) + 1
        return key[start : start + 1]

    def all_streams(self, after: bytes) -> tuple[bytes, bytes]:
        start = self.prefix + b"Es"
        return start + after + b"\0" if after else start, self.prefix + b"Et"

    def rows_of_stream(self, place: bytes) -> list[tuple[bytes, bytes]]:
        starts = [self.prefix + b"E" + kind + place for kind in (b"e", b"i", b"t")]
        return [(start, start + b"\xff" * 17) for start in starts]

    @property
    def sealing(self) -> bytes:
        return self.prefix + b"Gp"

    def segment(self, number: int) -> bytes:
        return self.prefix + b"Gs" + _U64.pack(number)

    def segments(self) -> tuple[bytes, bytes]:
        return self.prefix + b"Gs", self.prefix + b"Gt"

    def held_segment(self, number: int) -> bytes:
        return self.prefix + b"Gh" + _U64.pack(number)

    def held_segments(self) -> tuple[bytes, bytes]:
        return self.prefix + b"Gh", self.prefix + b"Gi"

    def all_messages(self, after: bytes) -> tuple[bytes, bytes]:
        return self.message_tag + after + b"\0" if after else self.message_tag, self.prefix + b"N"

    def number_of(self, key: bytes) -> int:
        """Return the number at the end of an outbox or notice key."""
        (number,) = _U64.unpack_from(key, len(self.prefix) + 1)
        return int(number)
