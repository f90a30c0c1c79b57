"""The gateway says who sent a message, and which sessions got it."""

from __future__ import annotations

from helpers.cores.gateway_rig import ORIGIN, Rig, recvs

from zmqim.gateway.plugin import PushState, TracedMessage

GROUP_MESSAGE = TracedMessage(5_003, "", 2, "g", 3, 1)


def test_a_send_is_found_by_its_client_msg_no_with_its_answer() -> None:
    rig = Rig()
    rig.up()
    rig.open_session(1, "ada")
    rig.send(1, "bob")
    rig.turn()
    rig.now += 40
    rig.sent(rig.asked[-1], 7, 1_007)
    rig.now += 2
    trace = rig.core.trace(rig.now, TracedMessage(client_msg_no="no-1"))
    [found] = trace.sends
    assert (found.uid, found.message_id, found.sequence, found.reason) == ("ada", 1_007, 7, 1)
    assert (found.channel_type, found.channel_id) == (1, "bob@ada")
    assert (found.age_ms, found.answered_age_ms) == (42, 2)
    assert trace.pushes == []


def test_each_session_tells_how_far_the_push_of_a_message_is() -> None:
    rig = Rig()
    rig.up()
    for session, uid in enumerate(("ada", "bob", "eve"), 1):
        rig.open_session(session, uid)
    rig.push(3, [1, 2, 3])
    pushed = rig.turn()
    rig.now += 5
    rig.acknowledge(2, *recvs(pushed, 2))
    trace = rig.core.trace(rig.now, GROUP_MESSAGE)
    assert {push.uid: push.state for push in trace.pushes} == {
        "ada": PushState.WAITING,
        "bob": PushState.ACKNOWLEDGED,
        "eve": PushState.WAITING,
    }
    assert {push.age_ms for push in trace.pushes} == {5}
    assert trace.pushes_total == 3


def test_an_old_message_is_acknowledged_by_the_sessions_that_are_past_it() -> None:
    rig = Rig()
    rig.up()
    rig.open_session(1, "ada")
    rig.open_session(2, "bob")
    rig.push(3, [1, 2])
    pushed = rig.turn()
    rig.acknowledge(1, *recvs(pushed, 1))
    rig.acknowledge(2, *recvs(pushed, 2))
    rig.now += 100
    older = TracedMessage(4_000, "", 2, "g", 2, 1, ORIGIN | 1)
    assert [push.uid for push in rig.core.trace(rig.now, older).pushes] == ["bob"]
    not_stored = TracedMessage(4_000, "", 2, "g")
    assert rig.core.trace(rig.now, not_stored).pushes == []
    before_the_login = TracedMessage(4_000, "", 2, "g", 2, 60_000)
    assert rig.core.trace(rig.now, before_the_login).pushes == []
