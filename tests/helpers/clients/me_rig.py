"""The HTTP rig, with users who call /me/."""

import json
import time

from helpers.cores.http_rig import TOPOLOGY, HttpRig

from zmqim.gateway.jwts.checker import JwtChecker
from zmqim.gateway.jwts.keys import read_local_keys
from zmqim.http_api.app import make_app
from zmqim.topology import parse
from zmqim.topology.user_settings import UserFeature

ALL_FEATURES = f"me.features = {json.dumps(list(UserFeature))}\n"
NOTIFICATIONS = 'notifications.webhook = { url = "http://127.0.0.1:9/", secret_env = "UNUSED" }\n'


class MeRig(HttpRig):
    """`settings` are further top-level lines of the topology. `listener` goes to `make_app`."""

    def __init__(self, settings="", **listener):
        super().__init__()
        self.port.context.topology = parse(settings + TOPOLOGY, "me.toml", api_key_given=True)
        self.port.partition.hlc = int(time.time() * 1_000) << 16
        if jwt := self.port.context.topology.jwt:
            by_line = self.port.context.topology.behaviours.jwt_secret_per_line
            self.port.jwt_checker = JwtChecker(jwt, read_local_keys(jwt, by_line=by_line).keys)
        self.restart(**listener)

    def restart(self, **listener):
        """Replace the application with one that remembers nothing."""
        self.app = make_app(self.gateway_port, serves_users=True, **listener)

    def try_login(self, uid, token, device_flag=0):
        body = {"uid": uid, "token": token, "device_flag": device_flag}
        return self.client.post("/me/login", json=body)

    def log_in(self, uid, device_flag=0):
        """Register a user, and return an access token."""
        self.done("/user/token", uid=uid, token="secret", device_flag=device_flag)
        return self.try_login(uid, "secret", device_flag).json()["access_token"]

    def call(self, token, /, path="/conversation/sync", method="POST", **fields):
        """Return the response to a call under /me/."""
        place = {"params" if method == "GET" else "json": fields}
        headers = {"authorization": f"Bearer {token}"}
        return self.client.request(method, f"/me{path}", headers=headers, **place)


def outcome(response):
    """Return 200, or the status and the code of a refusal."""
    return 200 if response.status_code == 200 else (response.status_code, response.json()["code"])
