"""Records for coverage.py which lines and branches run, at almost no cost. It needs Python 3.12.

Before Python 3.14, coverage.py measures branches with a tracer that sees each line each time. That
makes a test two or three times as slow. Here Python reports a line only once, and a branch until it
has gone both ways. coverage.py wants pairs of lines, so after each new way of a branch a second
tool of `sys.monitoring` follows the function for some lines.
"""

from __future__ import annotations

import sys
from collections import defaultdict
from collections.abc import Collection
from types import CodeType, FrameType

FOLLOWED_LINES_MAX = 50
"""Maximum number of lines that are followed per new way. The rest of a statement must fit. When
reached: a branch may count as not taken."""
WATCHER, FOLLOWER = 3, 4
"""The numbers of the two tools. Python gives these numbers no meaning."""


class Branches:
    """Collects the arcs of some files between `start` and `stop`."""

    def __init__(self, files: Collection[str]) -> None:
        self.arcs: dict[str, set[tuple[int, int]]] = defaultdict(set)
        """By file, the pairs of lines that ran in a row. A negative line is the function's end."""
        self._files = files
        self._codes: dict[int, CodeType] = {}
        self._ways: dict[tuple[int, int], set[int]] = {}
        """The targets that a branch has had, by the id of its code and its offset."""
        self._followed: dict[FrameType, tuple[int, int]] = {}
        """The last line of each followed frame, and the number of lines still to follow."""
        events = sys.monitoring.events
        self._watched = events.LINE | events.BRANCH
        sys.monitoring.use_tool_id(WATCHER, "new lines and branches")
        sys.monitoring.use_tool_id(FOLLOWER, "the lines after a new branch")
        sys.monitoring.register_callback(WATCHER, events.PY_START, self._note_function)
        sys.monitoring.register_callback(WATCHER, events.LINE, self._note_line)
        sys.monitoring.register_callback(WATCHER, events.BRANCH, self._note_branch)
        sys.monitoring.register_callback(FOLLOWER, events.LINE, self._follow_line)
        sys.monitoring.register_callback(FOLLOWER, events.PY_RETURN, self._follow_return)

    def start(self) -> None:
        """Record from now on."""
        sys.monitoring.set_events(WATCHER, sys.monitoring.events.PY_START)
        for code in self._codes.values():
            sys.monitoring.set_local_events(WATCHER, code, self._watched)

    def stop(self) -> None:
        """Record nothing until the next `start`."""
        sys.monitoring.set_events(WATCHER, 0)
        for code in self._codes.values():
            sys.monitoring.set_local_events(WATCHER, code, 0)
        self.forget_frames()

    def forget_frames(self) -> None:
        """Stop following the frames that an exception has ended, and free their variables."""
        for frame in list(self._followed):
            self._leave(frame)

    def _note_function(self, code: CodeType, offset: int) -> object:
        if code.co_filename in self._files:
            self._codes[id(code)] = code
            sys.monitoring.set_local_events(WATCHER, code, self._watched)
        return sys.monitoring.DISABLE

    def _note_line(self, code: CodeType, line: int) -> object:
        self.arcs[code.co_filename].add((line, line))
        return sys.monitoring.DISABLE

    def _note_branch(self, code: CodeType, offset: int, target: int) -> object:
        ways = self._ways.get((id(code), offset))
        if ways is None:
            ways = self._ways[id(code), offset] = set()
        if target not in ways:
            ways.add(target)
            frame, events = sys._getframe(1), sys.monitoring.events
            self._followed[frame] = frame.f_lineno or 0, FOLLOWED_LINES_MAX
            sys.monitoring.set_local_events(FOLLOWER, code, events.LINE | events.PY_RETURN)
        return sys.monitoring.DISABLE if len(ways) == 2 else None

    def _follow_line(self, code: CodeType, line: int) -> None:
        if place := self._followed.get(frame := sys._getframe(1)):
            last, left = place
            self.arcs[code.co_filename].add((last or line, line))
            self._followed[frame] = line, left - 1
            if not left:
                self._leave(frame)

    def _follow_return(self, code: CodeType, offset: int, value: object) -> None:
        if place := self._followed.get(frame := sys._getframe(1)):
            self.arcs[code.co_filename].add((place[0], -code.co_firstlineno))
            self._leave(frame)

    def _leave(self, frame: FrameType) -> None:
        self._followed.pop(frame, None)
        if all(other.f_code is not frame.f_code for other in list(self._followed)):
            sys.monitoring.set_local_events(FOLLOWER, frame.f_code, 0)
