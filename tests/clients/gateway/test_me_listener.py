"""A real cluster with `[jwt]`, whose two gateways each have a listener for users."""

import re
import time
from contextlib import closing

import httpx
import pytest
from helpers.clients.http_calls import Api
from helpers.clients.raw_client import RawClient
from helpers.real.running_cluster import RunningCluster, topology_text
from helpers.signed_jwts import signed_jwt

from zmqim.chat.codes import Reason
from zmqim.wkproto.packets import Disconnect

pytestmark = [pytest.mark.slow, pytest.mark.compiled]

SECRET = "s" * 32
ORIGIN = "https://app.example"


def signed(uid):
    claims = {"sub": uid, "iss": "app", "aud": "chat", "iat": time.time(), "exp": time.time() + 600}
    return signed_jwt(claims, SECRET, algorithm="HS256")


def test_users_chat_with_jwts_until_they_log_out(tmp_path):
    (tmp_path / "secret").write_text(SECRET)
    text = topology_text(2, extra="partitions = 4")
    first, second = (f"http://{address}" for address in re.findall(r'"ws://(.*?)"', text))
    listener = rf'{{ url = "http://\1", me_only = true, cors_origins = ["{ORIGIN}"] }}'
    text = re.sub(r'"ws://(.*?)"', listener, text)
    text += '\n[jwt]\nalgorithms = ["HS256"]\nissuer = "app"\naudience = "chat"\n'
    text += f'secret_file = "{tmp_path}/secret"\n'
    group, token = {"channel_id": "g", "channel_type": 2}, signed("ann")
    with closing(RunningCluster(tmp_path, text)) as cluster:
        backend = Api(cluster.up().http, cluster.api_key)
        backend.done("/channel", **group, subscribers=["ann", "bob"])
        backend.sent("bob", "g", "hello", channel_type=2)
        assert Api(first, cluster.api_key).call("GET", "/route")[0] == 404
        asked = {"origin": ORIGIN, "access-control-request-method": "POST"}
        preflight = httpx.options(f"{first}/me/login", headers=asked, trust_env=False, timeout=20)
        assert preflight.headers["access-control-allow-origin"] == ORIGIN
        access = Api(first).done("/me/login", uid="ann", token=token)["access_token"]
        me = Api(second, headers={"Authorization": f"Bearer {access}"})
        assert len(me.done("/me/channel/messagesync", **group)["messages"]) == 1
        with RawClient(cluster.tcp_address) as ann, RawClient(cluster.tcp_address) as bob:
            assert ann.connect("ann", token).reason == Reason.SUCCESS
            assert bob.connect("bob", signed("bob")).reason == Reason.SUCCESS
            assert me.done("/me/online", channels=[group])[0]["uids"] == ["bob"]
            me.done("/me/logout")
            assert ann.expect(Disconnect).reason == Reason.KICKED
        assert me.post("/me/conversation/sync")[0] == 401
        for shown, reason in ((token, Reason.AUTH_FAILED), (signed("ann"), Reason.SUCCESS)):
            with RawClient(cluster.tcp_address) as ann:
                assert ann.connect("ann", shown).reason == reason
