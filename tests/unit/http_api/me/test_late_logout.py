"""A logout that comes late ends its own login, and no later one."""

import time

import pytest
from helpers.clients.me_rig import NOTIFICATIONS, MeRig, outcome
from helpers.signed_jwts import signed_jwt

from zmqim.bus.messages import OnlineSession
from zmqim.chat.features.devices.rows import devices_of
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.http_api.me import guard, own_calls
from zmqim.releases import CURRENT, V0_8

SECRET = "s" * 64
JWT = 'jwt = { issuer = "shop", audience = "chat", algorithms = ["HS256"], secret_env = "KEY" }\n'
FAILED = (401, "login_failed")
MINUTE_MS = 60_000


class Phone:
    """Ann has logged in ten minutes ago, and has logged out five minutes ago."""

    def __init__(self, rig, monkeypatch, token):
        self.rig, self.token = rig, token
        with monkeypatch.context() as patch:
            then = guard.wall_clock_ms() - 10 * MINUTE_MS
            patch.setattr(own_calls, "wall_clock_ms", lambda: then)
            self.login = rig.try_login("ann", token).json()
        # The partition's clock is ahead, so this registration seems to follow the logout.
        self.register(self.login["access_token"], "old")

    def register(self, access, name):
        device = {"service": "webhook", "token": name, "device_id": name}
        assert outcome(self.rig.call(access, "/notifications/register", **device)) == 200

    def log_out(self, expected=200):
        path = f"/logout?after_ms={5 * MINUTE_MS}&device_id=old"
        assert outcome(self.rig.call(self.login["logout_token"], path)) == expected

    def devices(self):
        return [one.token for one in devices_of(self.rig.port.partition.state, "ann")]

    def connect(self, device_id, device_flag=0):
        async def sessions(_):
            return [OnlineSession("ann", device_flag, 0, "gateway-1", device_id)]

        self.rig.port.online_sessions = sessions


@pytest.fixture
def phone(monkeypatch):
    with MeRig(NOTIFICATIONS) as rig:
        rig.log_in("ann")
        yield Phone(rig, monkeypatch, "secret")


def jwt_of(minutes_ago):
    now = time.time()
    claims = {"sub": "ann", "iss": "shop", "aud": "chat", "exp": now + 600}
    return signed_jwt({**claims, "iat": now - 60 * minutes_ago}, SECRET)


@pytest.mark.parametrize("connection", [None, ("old-7", 0), ("browser", 1)])
def test_it_revokes_the_token_and_a_retry_ends_nothing_more(phone, connection):
    if connection:
        phone.connect(*connection)
    phone.log_out()
    assert (outcome(phone.rig.try_login("ann", "secret")), phone.devices()) == (FAILED, [])
    later = phone.rig.log_in("ann")
    phone.register(later, "old")
    phone.log_out()
    assert (outcome(phone.rig.call(later)), phone.devices()) == (200, ["old"])


@pytest.mark.parametrize("sign", ["token", "connection", "registration"])
def test_beside_a_later_login_it_only_stops_the_old_notifications(phone, sign):
    rig = phone.rig
    if sign == "token":
        rig.log_in("ann")
    later = rig.try_login("ann", "secret").json()["access_token"]
    if sign == "connection":
        phone.connect("new-7")
    if sign == "registration":
        phone.register(later, "new")
    phone.log_out()
    assert outcome(rig.call(later)) == 200
    assert phone.devices() == (["new"] if sign == "registration" else [])


@pytest.mark.parametrize("is_late", [False, True])
def test_an_offline_device_with_the_same_token_fares_as_after_a_prompt_logout(phone, is_late):
    rig = phone.rig
    other = rig.try_login("ann", "secret").json()["access_token"]
    if is_late:
        phone.log_out()
    else:
        assert (
            outcome(rig.call(rig.try_login("ann", "secret").json()["access_token"], "/logout"))
            == 200
        )
    assert outcome(rig.call(other)) == (401, "no_access_token")
    assert outcome(rig.try_login("ann", "secret")) == FAILED


def test_it_revokes_only_the_jwts_from_before_its_time(monkeypatch):
    monkeypatch.setenv("KEY", SECRET)
    with MeRig(JWT + NOTIFICATIONS) as rig:
        rig.port.partition.apply(RaiseVersion(CURRENT.log_version))
        phone = Phone(rig, monkeypatch, jwt_of(11))
        phone.log_out()
        logins = [outcome(rig.try_login("ann", jwt_of(minutes))) for minutes in (11, 6, 4)]
        assert (logins, phone.devices()) == ([FAILED, FAILED, 200], [])


def test_during_an_upgrade_it_stops_the_notifications_and_revokes_no_jwt_yet(monkeypatch):
    monkeypatch.setenv("KEY", SECRET)
    with MeRig(JWT + NOTIFICATIONS) as rig:
        rig.port.partition.apply(RaiseVersion(V0_8.log_version))
        phone = Phone(rig, monkeypatch, jwt_of(11))
        phone.log_out((503, "unavailable"))
        assert (outcome(rig.try_login("ann", jwt_of(6))), phone.devices()) == (200, [])
        rig.port.partition.apply(RaiseVersion(CURRENT.log_version))
        phone.log_out()
        assert [outcome(rig.try_login("ann", jwt_of(one))) for one in (6, 4)] == [FAILED, 200]


def test_a_logout_token_permits_nothing_else(phone):
    token = phone.login["logout_token"]
    assert outcome(phone.rig.call(token)) == (401, "no_access_token")
    assert outcome(phone.rig.call(token + "x", "/logout")) == (401, "no_access_token")
    assert outcome(phone.rig.try_login("ann", token)) == FAILED
    assert outcome(phone.rig.call(token, "/logout?after_ms=-1")) == (400, "bad_request")
