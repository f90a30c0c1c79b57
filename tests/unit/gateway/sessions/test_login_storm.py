"""Many logins at once wait in the gateway, and not in the storages."""

import pytest
from helpers.cores.gateway_rig import Rig, closed, connect_packet, queries, user_row

from zmqim.gateway.sessions.login_reads import LOGIN_READS_MAX
from zmqim.limits import READ_DEADLINE_MS

pytestmark = pytest.mark.promise("P9")
SESSIONS = range(1, 101)


def stormed(partitions, uid_of):
    rig = Rig(partitions)
    rig.up()
    for number in SESSIONS:
        rig.accept(number)
        rig.packets(number, connect_packet(uid_of(number)))
    assert len(queries(rig.turn())) == LOGIN_READS_MAX
    return rig


def test_an_answer_lets_the_oldest_connected_client_go_on():
    rig = stormed(1, str)
    rig.core.session_closed(rig.now, LOGIN_READS_MAX + 1)
    rig.answer(rig.asked[-1], user_row(str(LOGIN_READS_MAX)))
    assert [query.uid for query in queries(rig.turn())] == [str(LOGIN_READS_MAX + 2)]


def test_a_silent_partition_delays_only_its_own_users():
    rig = stormed(32, lambda _: "ada")
    rig.open_session(200, "bob")
    assert set(closed(rig.advance(READ_DEADLINE_MS + 100))) == set(SESSIONS)
