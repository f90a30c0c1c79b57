"""A watcher hears of each session that opens or ends on its gateway."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace
from typing import cast

import pytest
from helpers.cores.gateway_rig import HLC, Rig, connect_packet, send_packet

from zmqim.bus.messages import OutcomeCode
from zmqim.chat.codes import MessageFlag
from zmqim.gateway.effects import Effect
from zmqim.gateway.plugin import Answer, SessionChanged, TransientSent
from zmqim.gateway.shell import Shell


class Watched(Rig):
    """A gateway that keeps the changes of sessions that it reports."""

    def __init__(self, *, watch: bool = True) -> None:
        super().__init__()
        self.changes: list[SessionChanged] = []
        self.up()
        if watch:
            self.core.watch_sessions()

    def turn(self) -> list[Effect]:
        effects = super().turn()
        told = [effect for effect in effects if isinstance(effect, SessionChanged)]
        self.changes += told
        return [effect for effect in effects if effect not in told]


def test_a_watcher_gets_each_change_with_the_number_of_open_sessions() -> None:
    rig = Watched()
    rig.open_session(1, "ada")
    rig.open_session(2, "ada")
    rig.open_session(3, "bob")
    rig.core.session_closed(rig.now, 1)
    rig.turn()
    rig.core.session_closed(rig.now, 2)
    rig.turn()
    assert rig.changes == [
        SessionChanged("ada", 0, True, 1, 1, 1),
        SessionChanged("ada", 0, True, 2, 2, 2),
        SessionChanged("bob", 0, True, 3, 1, 1),
        SessionChanged("ada", 0, False, 1, 1, 1),
        SessionChanged("ada", 0, False, 2, 0, 0),
    ]


def test_devices_are_counted_by_their_flag_and_in_all() -> None:
    rig = Watched()
    rig.open_session(1, "ada")
    rig.core.session_opened(rig.now, 2, "peer")
    rig.packets(2, connect_packet("ada", device_flag=1))
    session = rig.core._sessions.by_number[2]
    rig.core._sessions.opened(session)
    rig.turn()
    assert rig.changes[-1] == SessionChanged("ada", 1, True, 2, 1, 2)


def test_a_session_that_never_opened_is_not_reported() -> None:
    rig = Watched()
    rig.core.session_opened(rig.now, 1, "peer")
    rig.packets(1, connect_packet("ada"))
    rig.core.session_closed(rig.now, 1)
    rig.turn()
    assert rig.changes == []


def test_an_end_by_the_gateway_is_reported_too() -> None:
    rig = Watched()
    rig.open_session(1, "ada")
    rig.core.close_all(rig.now)
    rig.turn()
    assert rig.changes[-1] == SessionChanged("ada", 0, False, 1, 0, 0)


def test_without_a_watcher_nothing_is_reported() -> None:
    rig = Watched(watch=False)
    rig.open_session(1, "ada")
    rig.core.session_closed(rig.now, 1)
    rig.turn()
    assert rig.changes == []


def test_a_watcher_gets_messages_that_are_not_stored() -> None:
    rig = Watched()
    rig.core.watch_transients()
    rig.open_session(1, "ada")
    rig.packets(1, send_packet("bob", b"call", flags=MessageFlag.NO_PERSIST))
    rig.packets(1, send_packet("bob", b"text", 2))
    rig.turn()
    call, text = rig.asked[-2:]
    rig.sent(call, 0, 77)
    rig.sent(text, 1)
    told = [effect for effect in rig.turn() if isinstance(effect, TransientSent)]
    assert told == [TransientSent(call.body, 77, HLC)]
    assert not any(isinstance(effect, TransientSent) for effect in rig.turn())


@pytest.mark.plain_source
def test_an_answer_that_cannot_be_read_does_not_end_the_gateway() -> None:
    async def answer() -> None:
        future: asyncio.Future[Answer] = asyncio.get_running_loop().create_future()
        future.set_result(Answer(OutcomeCode.DONE, b"?"))
        Shell._transient_answered(cast(Shell, SimpleNamespace(count=counted.append)), b"", future)

    counted: list[str] = []
    asyncio.run(answer())
    assert counted == ["wire_errors"]
