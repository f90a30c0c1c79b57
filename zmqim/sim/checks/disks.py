"""Reads which messages still have their content in the rows and segments of the storages."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from zmqim.chat.machine.rows.message_body import id_in, is_marker
from zmqim.chat.machine.state import ChatState
from zmqim.sim.cluster.nodes import StorageNode


def contents_on(storages: Sequence[StorageNode]) -> dict[int, str]:
    """Return, by message id, a storage that has the content of the message.

    Leave out each replica that knows that it must still remove some content.
    """
    return {
        id_in(body): storage.name
        for storage in storages
        if storage.is_alive
        for partition in storage.core.partitions.values()
        if not partition.state.deletions.count
        for body in _bodies(partition.state)
        if not is_marker(body)
    }


def _bodies(state: ChatState) -> Iterator[bytes]:
    for _, body in state.view.scan(*state.keys.all_messages(b"")):
        yield body
    for segment in state.sealed.held:
        for number in range(segment.block_count):
            for _, _, body in segment.read_block(number).records():
                yield body
