"""/message/cmd/bind while reports about the person's membership are on their way."""

from __future__ import annotations

from helpers.cores.http_rig import HttpRig

from zmqim.chat.operations import decode_operation

GROUP = {"channel_id": "g", "channel_type": 2}
COMMAND = {**GROUP, "payload": "e30=", "header": {"sync_once": 1}}


def test_a_bind_gives_a_member_who_has_just_returned_no_commands_of_the_absence() -> None:
    with HttpRig() as rig:
        rig.done("/channel", **GROUP, subscribers=["ada"])
        rig.port.is_outbox_late = True
        rig.done("/channel/subscriber_remove", **GROUP, subscribers=["ada"])
        rig.done("/message/send", COMMAND | {"client_msg_no": "absent"})
        rig.done("/channel/subscriber_add", **GROUP, subscribers=["ada"])
        rig.done("/message/send", COMMAND | {"client_msg_no": "back"})
        rig.done("/message/cmd/bind", **GROUP, uid="ada")
        rig.done("/channel/subscriber_remove", **GROUP, subscribers=["ada"])
        # The last report overtakes the earlier ones, which the network has lost once.
        partition = rig.port.partition
        for _, row in reversed(partition.state.outbox_after(0, 10)):
            partition.apply(decode_operation(row.operation))
        assert [one["client_msg_no"] for one in rig.done("/message/sync", uid="ada")] == ["back"]
