"""Traffic classes: the queues of a link whose frames travel in pieces, and the joining of these
pieces.

The frames of one traffic class stay in order, and the pieces of different traffic classes can
alternate.
"""

from __future__ import annotations

from collections import deque
from typing import Final

from zmqim.bus.frames.frame_errors import LinkFault
from zmqim.bus.messages import Piece
from zmqim.limits import BUS_FRAME_BYTES_MAX

DIRECT: Final = 0
"""The traffic class of all messages that do not wait for the window."""
ENTRIES: Final = 1
SNAPSHOTS: Final = 2
ANSWERS: Final = 3
LONG_ANSWERS: Final = 4
TRAFFIC_CLASS_COUNT: Final = 5


class Parcel:
    """A frame in a traffic class. `answers` is the (origin, request) of the read that the frame
    answers."""

    __slots__ = ("answers", "frame", "queued_at")

    def __init__(
        self, frame: bytearray, queued_at: int, answers: tuple[int, int] | None = None
    ) -> None:
        self.frame = frame
        self.queued_at = queued_at
        self.answers = answers


class TrafficClass:
    """The sender's end of one traffic class."""

    def __init__(self, number: int) -> None:
        self.parcels: deque[Parcel] = deque()
        self.size = 0
        """Number of bytes that are not sent yet."""
        self._number = number
        self._offset = 0

    def add(self, parcel: Parcel) -> None:
        self.parcels.append(parcel)
        self.size += len(parcel.frame)

    def cut(self, size_max: int) -> Piece:
        """Remove and return the next piece. The traffic class must not be empty."""
        frame, offset = self.parcels[0].frame, self._offset
        part = bytes(memoryview(frame)[offset : offset + size_max])
        self._offset += len(part)
        self.size -= len(part)
        if self._offset == len(frame):
            self._drop_first()
        return Piece(self._number, offset, len(frame), part)

    def drop_old(self, waiting_since: int, begun_since: int) -> None:
        """Remove the frames that were queued at `waiting_since` or earlier. A frame that is partly
        sent (`_offset` is not 0) goes only if it was queued at `begun_since` or earlier."""
        parcels = self.parcels
        if self._offset and parcels[0].queued_at <= begun_since:
            self._drop_first()
        place = 1 if self._offset else 0
        while len(parcels) > place and parcels[place].queued_at <= waiting_since:
            self.size -= len(parcels[place].frame)
            del parcels[place]

    def _drop_first(self) -> None:
        """Remove the oldest frame. The receiver drops its pieces when the next frame begins."""
        self.size -= len(self.parcels.popleft().frame) - self._offset
        self._offset = 0


class Joiner:
    """The receiver's end of all traffic classes of one link."""

    def __init__(self) -> None:
        self._begun: dict[int, bytearray] = {}

    def take(self, piece: Piece) -> bytearray | None:
        """Return the frame that this piece completes, or None.

        Raise `LinkFault` and drop the frame if the piece does not continue the frame.
        """
        frame = self._begun.pop(piece.lane, None)
        if frame is None or not piece.offset:
            frame = bytearray()
        fits = piece.offset + len(piece.part) <= piece.size <= BUS_FRAME_BYTES_MAX
        if not (fits and piece.offset == len(frame) and 0 <= piece.lane < TRAFFIC_CLASS_COUNT):
            what = f"offset {piece.offset} does not fit traffic class {piece.lane}"
            raise LinkFault("bad_piece", what)
        frame += piece.part
        if len(frame) == piece.size:
            return frame
        self._begun[piece.lane] = frame
        return None
