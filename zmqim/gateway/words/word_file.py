"""Reads `words_file` of `[public]`, and follows its changes while the gateway runs."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from zmqim.errors import UsageError
from zmqim.gateway.words.word_list import WordList
from zmqim.system.paths import absolute_path
from zmqim.topology.secrets import WORDS_FILE_BYTES_MAX

LOOK_SECONDS = 2.0
"""Interval between two looks at the file of words."""

_Stamp = tuple[int, int, int] | None


def read_words(file: str) -> WordList:
    """Return the words of a file. Raise UsageError if the file cannot be used."""
    path = absolute_path(file)
    try:
        with path.open("rb") as opened:
            content = opened.read(WORDS_FILE_BYTES_MAX + 1)
        if len(content) > WORDS_FILE_BYTES_MAX:
            raise ValueError(f"it has more than {WORDS_FILE_BYTES_MAX:,} bytes")
        return WordList(content.decode("utf-8-sig").split("\n"))
    except OSError as error:
        fault = error.strerror
    except UnicodeDecodeError:
        fault = "it is not UTF-8"
    except ValueError as error:
        fault = str(error)
    raise UsageError(
        f"words_file of [public] names {str(path)!r}, which cannot be used: {fault}.",
        hint="Each host with a gateway needs this file, with one word or phrase in each line.",
    )


class WordWatch:
    """Passes the words on at once, and again after each change of their file."""

    def __init__(
        self, file: str, take: Callable[[WordList], None], report: Callable[[str, str], None]
    ) -> None:
        """Raise UsageError if the file cannot be used. `report` is that of `GatewayPort`."""
        self._file = file
        self._take = take
        self._report = report
        self._seen = self._used = self._stamp()
        take(read_words(file))

    async def run(self) -> None:
        """Watch the file, until cancelled."""
        while True:
            await asyncio.sleep(LOOK_SECONDS)
            await self.look()

    async def look(self) -> None:
        """Read a changed file only when two looks agree, because it may be half written."""
        before, self._seen = self._seen, self._stamp()
        if self._seen != before or self._seen == self._used:
            return
        self._used, problem = self._seen, ""
        try:
            self._take(await asyncio.to_thread(read_words, self._file))
        except UsageError as error:
            problem = f"{error.what} The old words stay in use, but the gateway cannot restart."
        self._report("words", problem)

    def _stamp(self) -> _Stamp:
        try:
            found = absolute_path(self._file).stat()
        except OSError:
            return None
        return found.st_ino, found.st_size, found.st_ctime_ns
