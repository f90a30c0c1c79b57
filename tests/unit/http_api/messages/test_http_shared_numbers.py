"""Several senders can use the same client_msg_no."""

import pytest
from helpers.cores.http_rig import HttpRig

NAMED = {"channel_id": "g", "channel_type": 2, "client_msg_no": "1"}


@pytest.mark.parametrize("steps_max", [1, 100])
def test_a_reader_gets_the_own_message_or_else_the_oldest(monkeypatch, steps_max):
    monkeypatch.setattr("zmqim.chat.reading.look_up.LOOK_UP_STEPS_MAX", steps_max)
    with HttpRig() as rig:
        for uid in "bob", "cid", "ada":
            rig.done("/message/send", **NAMED, from_uid=uid, payload="aGk=")
        for reader, sender in {"ada": "ada", "cid": "cid", "eve": "bob", "": "bob"}.items():
            assert rig.done("/message", **NAMED, login_uid=reader)["from_uid"] == sender
            _, found = rig.get("/message/byclientmsgno", **NAMED, login_uid=reader)
            assert found["from_uid"] == sender
