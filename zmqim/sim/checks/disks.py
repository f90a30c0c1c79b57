"""Reads which messages still have their content in the rows and segments of the storages."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final

from zmqim.chat.machine.rows.message_body import id_in, is_marker
from zmqim.chat.machine.state import ChatState
from zmqim.sim.cluster.nodes import StorageNode

_WORD: Final = re.compile(rb"<(http-\d+)>")
"""Finds the client_msg_no in a word of a `DeletedTeller`."""


def contents_on(storages: Sequence[StorageNode]) -> dict[int, str]:
    """Return, by message id, a storage that has the content of the message.

    Leave out each replica that knows that it must still remove some content.
    """
    return {
        id_in(body): storage.name
        for storage, state in _states(storages)
        if not state.deletions.count
        for body in _bodies(state)
        if not is_marker(body)
    }


def words_on(storages: Sequence[StorageNode]) -> dict[str, str]:
    """Return, by client_msg_no, a storage that has words of the message's stream in a row of any
    kind or in a segment."""
    return {
        number.decode(): storage.name
        for storage, state in _states(storages)
        for body in (*_rows(state), *_bodies(state))
        for number in _WORD.findall(body)
    }


def _states(storages: Sequence[StorageNode]) -> Iterator[tuple[StorageNode, ChatState]]:
    for storage in storages:
        if storage.is_alive:
            for partition in storage.core.partitions.values():
                yield storage, partition.state


def _rows(state: ChatState) -> list[bytes]:
    prefix = state.keys.prefix
    return [body for _, body in state.view.scan(prefix, prefix + b"\xff")]


def _bodies(state: ChatState) -> Iterator[bytes]:
    for _, body in state.view.scan(*state.keys.all_messages(b"")):
        yield body
    for segment in state.sealed.held:
        for number in range(segment.block_count):
            for _, _, body in segment.read_block(number).records():
                yield body
