"""A gateway whose link to its router is congested."""

from __future__ import annotations

from helpers.cores.gateway_rig import Rig, submitted

from zmqim.bus.effects import LinkState
from zmqim.ids import NodeName
from zmqim.limits import REQUEST_RETRY_MS


def test_a_send_is_retried_only_when_its_link_is_free_again() -> None:
    rig = Rig()
    rig.up()
    rig.open_session(1, "ada")
    rig.send(1, "bob")
    (sent,) = submitted(rig.turn())
    rig.core.link_changed(rig.now, NodeName("router-1"), LinkState(0, 0, True))
    assert submitted(rig.advance(3 * REQUEST_RETRY_MS)) == []
    rig.core.link_changed(rig.now, NodeName("router-1"), LinkState(0, 0, False))
    assert submitted(rig.advance(REQUEST_RETRY_MS + 100)) == [sent]
