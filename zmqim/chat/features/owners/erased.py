"""Takes erased messages out of the unread counts, when somebody asks.

An erasure reads no message, so no row says which messages it took. But a channel knows the last
message of each sender. Example: ann's last message is 40, and the erased eve's is 900. Then 41 to
900 are erased. Only the unread messages up to 40 must be read, and a cache keeps the result.

A removal with `recall` reads no message either, so its messages count as erased here.
"""

from __future__ import annotations

from typing import Final, NamedTuple

from lru import LRU

from zmqim.chat.features.changes.rows import Changes
from zmqim.chat.features.controls.model import RECALLED_UPTO
from zmqim.chat.features.controls.rows import number_of
from zmqim.chat.features.conversations.unread import unread_behind
from zmqim.chat.features.history.rows import RED_DOT, MessageRows
from zmqim.chat.features.history.senders import SENDERS_IN_HEAD, Senders
from zmqim.chat.features.messages.model import DELETED_FLAG, decode_send
from zmqim.chat.features.owners.rows import NO_FENCE, Owners
from zmqim.chat.features.partition.rows import LogVersion
from zmqim.chat.machine.rows.declared import DeclaredRows
from zmqim.chat.machine.rows.heads import Channel
from zmqim.errors import SegmentDamaged
from zmqim.limits import PULL_BYTES_MAX
from zmqim.releases import V0_5
from zmqim.replicated.view import RowView

ERASED_WORK_MAX = 5_000
"""Maximum work, in rows, with which one count looks for erased messages between those of other
senders. When reached: older erased messages count as unread, and the next count reads on."""
ERASED_SPAN_MAX: Final = 100_000
"""Maximum number of unread messages among which a count looks for such erased messages. When
reached: older erased messages count as unread."""
ERASED_SENDERS_MAX: Final = 10_000
"""Maximum number of a channel's senders among whom a storage looks for erased ones after its start.
When reached: the messages of further erased senders can count as unread."""
_BLOCK: Final = 256


class _Block(NamedTuple):
    """The erased messages among the first `size` of `_BLOCK` sequences, without recalled ones.
    Each is a bit in `every`, and with a red dot also in `red`."""

    size: int
    every: int
    red: int


class ErasedMessages:
    """The erased messages of one partition. Only queries use this class."""

    def __init__(
        self,
        rows: DeclaredRows,
        view: RowView,
        version: LogVersion,
        messages: MessageRows,
        changes: Changes,
        senders: Senders,
        owners: Owners,
        cached_max: int,
    ) -> None:
        """Cache at most `cached_max` blocks, and as many channels."""
        self._rows = rows
        self._view = view
        self._version = version
        self._messages = messages
        self._changes = changes
        self._senders = senders
        self._owners = owners
        self._blocks: LRU[tuple[bytes, int, int, int], _Block] = LRU(max(cached_max, 1))
        """By chan16, `Changes.erasures`, `CounterRow.cleared_at`, and number of the block."""
        self._lasts: LRU[bytes, tuple[int, int]] = LRU(max(cached_max, 1))
        """By chan16: `Changes.erasures`, and `_last_erased` at that time."""
        self._recalls: LRU[tuple[bytes, int], int] = LRU(max(cached_max, 1))
        """`_last_of_removed` by chan16 and `CounterRow.cleared_at`."""

    def unread(self, channel: Channel, floor: int, counts_all: bool) -> int:
        """Return the number of unread messages after the sequence `floor`, as `unread_behind` does,
        but without erased messages."""
        messages, changes = self._messages, self._changes
        count = unread_behind(messages, changes, channel, floor, counts_all)
        if not count or self._version.number < V0_5.log_version:
            return count
        last_erased = max(self._last_erased(channel), self._last_of_removed(channel))
        if not last_erased:
            return count
        floor = max(floor, messages.first_kept(channel) - 1)
        if last_erased <= floor:
            return count
        try:
            last_kept = self._last_kept(channel)
            if last_kept <= floor:
                return 0
            count -= unread_behind(messages, changes, channel, last_kept, counts_all)
            between = self._count(channel, floor, min(last_kept, last_erased), counts_all)
            return max(count - between, 0)
        except SegmentDamaged:
            return count  # A count that is too high is better than no list.

    def has_only_erased(self, channel: Channel) -> bool:
        """Return True if each message of the channel is erased or too old."""
        senders = channel.head.senders
        if any(self._owners.fence(uid) == NO_FENCE for uid in senders):
            return False
        if channel.head.last_sequence and not senders:
            return False
        if len(senders) >= SENDERS_IN_HEAD:
            senders = self._senders.first(channel, _BLOCK)
            if len(senders) >= _BLOCK:
                return False
        return all(self._is_erased(channel, uid, sequence) for uid, sequence in senders.items())

    def _is_erased(self, channel: Channel, uid: str, sequence: int) -> bool:
        """Return True if all messages of `uid` are gone, given the sequence of the last one."""
        if self._went_with_removal(channel, uid, sequence):
            return True
        if self._owners.fence(uid) == NO_FENCE:
            return False
        if sequence < self._messages.first_kept(channel):
            return True
        return self._owners.is_of_erased_owner(uid, self._messages.get(channel, sequence))

    def _last_kept(self, channel: Channel) -> int:
        """Return a sequence after which all messages are erased."""
        senders = channel.head.senders
        # The senders whom the head has dropped sent earlier than all senders in it.
        last = min(senders.values()) - 1 if len(senders) >= SENDERS_IN_HEAD else 0
        for uid, sequence in senders.items():
            if sequence > last and not self._is_erased(channel, uid, sequence):
                last = sequence
        return last

    def _last_erased(self, channel: Channel) -> int:
        """Return a sequence after which no message is erased."""
        if not self._owners.has_fences:
            return 0
        erasures, known = self._changes.erasures, self._lasts.get(channel.chan16)
        if known is not None and known[0] == erasures:
            return known[1]
        is_crowded = len(channel.head.senders) >= SENDERS_IN_HEAD
        uids = self._changes.erased_after(known[0]) if known is not None and is_crowded else None
        if known is None or uids is None:
            senders = self._senders.first(channel, ERASED_SENDERS_MAX).items()
            lasts = [last for uid, last in senders if self._owners.fence(uid) != NO_FENCE]
        else:
            lasts = [known[1], *[self._senders.last(channel, uid) for uid in uids]]
        last = max(lasts, default=0)
        self._lasts[channel.chan16] = erasures, last
        return last

    def _last_of_removed(self, channel: Channel) -> int:
        """Return a sequence after which no removal has recalled a message."""
        cleared_at = self._changes.counter(channel.chan16).cleared_at
        if not cleared_at:
            return 0
        last = self._recalls.get((channel.chan16, cleared_at))
        if last is None:
            rows = self._rows.scan(RECALLED_UPTO, (channel.chan16,), ERASED_SENDERS_MAX)
            last = max([int.from_bytes(body, "big") for _, body in rows], default=0)
            self._recalls[channel.chan16, cleared_at] = last
        return last

    def _went_with_removal(self, channel: Channel, uid: str, sequence: int) -> bool:
        if sequence > self._last_of_removed(channel):
            return False
        return sequence <= number_of(self._rows, RECALLED_UPTO, channel, uid)

    def _count(self, channel: Channel, floor: int, last: int, counts_all: bool) -> int:
        """Return the number of erased messages after `floor` up to `last`, newest first."""
        floor = max(floor, last - ERASED_SPAN_MAX)
        count, work_max = 0, self._view.work + ERASED_WORK_MAX
        for number in range(last // _BLOCK, (floor + 1) // _BLOCK - 1, -1):
            start = number * _BLOCK
            size = min(last + 1 - start, _BLOCK)
            block = self._block(channel, number, size, work_max)
            bits = (block.every if counts_all else block.red) & ((1 << size) - 1)
            count += (bits >> max(floor + 1 - start, 0)).bit_count()
        return count

    def _block(self, channel: Channel, number: int, size: int, work_max: int) -> _Block:
        """Return a block with at least `size` sequences, or with fewer after too much work."""
        counter = self._changes.counter(channel.chan16)
        key = channel.chan16, self._changes.erasures, counter.cleared_at, number
        known, every, red = self._blocks.get(key) or _Block(0, 0, 0)
        start, recalled = number * _BLOCK, counter.recalled
        known = max(known, self._messages.first_kept(channel) - start)
        while known < size and self._view.work <= work_max:
            first, last = start + known, start + size - 1
            for message in self._messages.run(
                channel, first, last, down=False, bytes_max=PULL_BYTES_MAX
            ):
                send, sequence = decode_send(message.operation), message.sequence
                known = sequence + 1 - start
                if not send.flags & DELETED_FLAG:
                    continue
                if sequence <= recalled and self._is_recalled(channel, sequence):
                    continue
                is_erased = self._owners.is_of_erased_owner(send.from_uid, message)
                if is_erased or self._went_with_removal(channel, send.from_uid, sequence):
                    every |= 1 << (sequence - start)
                    red |= 1 << (sequence - start) if send.flags & RED_DOT else 0
            self._blocks[key] = _Block(known, every, red)
        return _Block(known, every, red)

    def _is_recalled(self, channel: Channel, sequence: int) -> bool:
        return self._changes.state(channel.chan16, sequence).revoker is not None
