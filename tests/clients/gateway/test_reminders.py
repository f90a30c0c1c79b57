"""Reminders on real processes: a kill of all, `zmqim status`, and a switch off and on."""

import base64
from contextlib import closing

import pytest
from helpers.clients.http_calls import Api
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim
from helpers.real.webhook_application import Application, hooked

pytestmark = [pytest.mark.soak, pytest.mark.promise("P35")]


def test_reminders_outlast_a_kill_and_begin_anew_after_a_switch(tmp_path):
    application = Application().start()
    plain = topology_text(gateways=2)
    off = hooked(tmp_path, application, plain, ', events = ["user.onlinestatus"]')
    on = hooked(tmp_path, application, plain, ', events = ["user.unread"]')
    on += "\n[reminders]\nafter_seconds = 4\n"

    def say(uid):
        chat = {"channel_id": uid, "channel_type": 1}
        fields = {"header": {"red_dot": 1}, "payload": base64.b64encode(b"hello").decode()}
        sent = api.done("/message/send", from_uid="ann", **chat, **fields)["data"]
        return {**chat, "login_uid": "ann", "message_id": sent["message_id"]}

    def wait_state(message, state):
        def states():
            return [one["state"] for one in api.done("/cluster/message", **message)["reminders"]]

        wait_for(lambda: states() == [state], 60, lambda: f"{states()} is not {state}")

    def apply(text):
        cluster.topology.write_text(text)
        done = zmqim("apply", str(cluster.topology), "--yes", "--data", str(cluster.data))
        assert done.returncode == 0, done.stderr
        cluster.wait_alive(90)

    def is_failing():
        return any("does not accept user.unread" in one for one in cluster.status()["problems"])

    with closing(RunningCluster(tmp_path, on)) as cluster:
        api = Api(cluster.up().http, cluster.api_key)
        application.stop()
        first = say("bob")
        wait_state(first, "planned")
        cluster.kill_all()
        api = Api(cluster.up().http, cluster.api_key)
        wait_for(is_failing, 60, "status does not name the application")
        application.start()
        wait_state(first, "sent")
        wait_for(lambda: not is_failing(), 60, "status still names the application")

        apply(off)
        api = Api(cluster.http, cluster.api_key)
        say("cy")
        apply(on)
        api = Api(cluster.http, cluster.api_key)
        wait_state(say("dan"), "sent")
    application.stop()
    assert [one["uid"] for one in application.bodies("user.unread")] == ["bob", "dan"]
