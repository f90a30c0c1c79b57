"""Logins, access tokens, rate limits and listeners of /me/."""

import asyncio
import gzip
import json

import pytest
from helpers.clients.me_rig import MeRig, outcome
from helpers.cores.http_rig import KEY, ORIGIN, TOPOLOGY

from zmqim.errors import TopologyError
from zmqim.http_api.admission import rates
from zmqim.http_api.admission.rates import RateLimit, TooManyRequests, network_of
from zmqim.http_api.app import make_app
from zmqim.http_api.me import guard
from zmqim.http_api.routes import ROUTES
from zmqim.http_api.wire.exchange import HttpRequest, RequestBody
from zmqim.topology import parse

NO_ACCESS = (401, "no_access_token")
FAILED = (401, "login_failed")
TOO_MANY = (429, "too_many_requests")


@pytest.fixture
def no_time_passes(monkeypatch):
    monkeypatch.setattr(guard, "monotonic", lambda: 0.0)


def test_lenient_settings_let_nobody_in():
    rig = MeRig("check_tokens = false", needs_key=False, wukongim_key=None)
    token = rig.log_in("ann")
    assert outcome(rig.call(token)) == 200
    for login in [("ann", "x"), ("ann", ""), ("ann", "secret", 1), ("bob", ""), ("a@b", "x")]:
        assert outcome(rig.try_login(*login)) == FAILED
    head, _, signature = token.split(".")
    forged = f"{head}.{rig.log_in('bob').split('.')[1]}.{signature}"
    for wrong in ("", KEY, "secret", forged):
        assert outcome(rig.call(wrong)) == NO_ACCESS


def test_an_access_token_works_on_each_gateway_with_the_same_key_and_is_no_key_itself():
    rig = MeRig()
    token = rig.log_in("ann")
    rig.restart()
    assert outcome(rig.call(token, "/route", "GET")) == 200
    assert outcome(rig.client.get("/route", headers={"token": token})) == (401, "no_key")
    rig.port.context.api_key = "another key, also long"
    rig.restart()
    assert outcome(rig.call(token)) == NO_ACCESS


def test_an_access_token_ends(monkeypatch):
    rig = MeRig()
    phone, web, desktop = (rig.log_in("ann", flag) for flag in range(3))
    assert outcome(rig.call(phone, "/logout")) == 200
    rig.log_in("ann", 1)
    assert [outcome(rig.call(one)) for one in (phone, web, desktop)] == [NO_ACCESS, NO_ACCESS, 200]
    later = guard.wall_clock_ms() + 3_600_000
    monkeypatch.setattr(guard, "wall_clock_ms", lambda: later)
    assert outcome(rig.call(desktop)) == NO_ACCESS


def test_a_listener_serves_only_the_calls_that_it_should():
    with MeRig() as rig:
        token = rig.log_in("ann")
        rig.restart(serves_backends=False)
        assert outcome(rig.call(token)) == 200
        for one in ROUTES:
            response = rig.client.request(one.method, one.path, headers={"token": KEY})
            assert response.status_code == 404
            if one.for_users is None and (one.method, one.path) != ("POST", "/user/erase"):
                assert rig.call(token, one.path, one.method).status_code == 404
        assert {rig.status_of(path) for path in ("/", "/docs", "/console/")} == {404}
        rig.app = make_app(rig.gateway_port)
        assert rig.try_login("ann", "secret").status_code == 404


def test_a_listener_for_users_takes_no_setting_for_backends():
    text = TOPOLOGY.replace('"http://127.0.0.1:5001"', '{ url = "http://[::]:80", me_only = true }')
    listener = parse(text, "me.toml").gateways[0].listeners[-1]
    assert listener.serves_users
    assert not listener.serves_backends
    with pytest.raises(TopologyError, match="no effect with me_only"):
        parse(text.replace("me_only", "key = false, me_only"), "me.toml")


def test_only_failed_logins_count(no_time_passes):
    rig = MeRig("me.failed_logins_per_minute = 2")
    for _ in range(3):
        token = rig.log_in("ann")
    assert [outcome(rig.try_login(uid, "x")) for uid in "abc"] == [FAILED, FAILED, TOO_MANY]
    assert rig.try_login("ann", "secret").headers["retry-after"] == "30"
    assert outcome(rig.call(token)) == 200


def test_a_broken_app_does_not_lock_out_its_neighbours(no_time_passes):
    rig = MeRig("me.failed_logins_per_minute = 4")
    assert [outcome(rig.try_login("ann", "old")) for _ in range(5)] == [FAILED] * 4 + [TOO_MANY]
    assert [outcome(rig.try_login("bob", token)) for token in "xyz"] == [FAILED] * 2 + [TOO_MANY]
    assert [outcome(rig.call(rig.log_in(uid))) for uid in ("ann", "cid")] == [200, 200]


def test_open_logins_do_not_count_and_parallel_guesses_learn_no_more(no_time_passes):
    rig = MeRig("me.failed_logins_per_minute = 4")
    rig.log_in("ann")
    ask = rig.port.ask

    async def ask_slowly(*request):
        await asyncio.sleep(0)
        return await ask(*request)

    async def statuses(tokens):
        bodies = [json.dumps({"uid": "ann", "token": token}).encode() for token in tokens]
        requests = [
            HttpRequest("POST", "/me/login", b"", [], RequestBody.of(one), ORIGIN) for one in bodies
        ]
        return [one.status for one in await asyncio.gather(*map(rig.app, requests))]

    rig.port.ask = ask_slowly
    assert asyncio.run(statuses(["secret"] * 9)) == [200] * 9
    assert asyncio.run(statuses(["x", "y", "z", "secret"])) == [401, 401, 429, 429]


def test_a_user_has_one_rate_which_an_ended_login_cannot_use_up(no_time_passes):
    rig = MeRig("me.calls_per_second = 1")
    ended, phone, web = rig.log_in("ann"), rig.log_in("ann"), rig.log_in("ann", 1)
    assert [outcome(rig.call(ended)) for _ in range(11)] == [NO_ACCESS] * 10 + [TOO_MANY]
    assert [outcome(rig.call(one)) for one in [phone, web] * 4] == [200] * 7 + [TOO_MANY]
    assert outcome(rig.call(rig.log_in("bob"))) == 200


def test_a_rate_limit_refills_and_forgets_old_names(monkeypatch):
    monkeypatch.setattr(rates, "NAMES_MAX", 2)
    limit = RateLimit("calls", 1, 1)
    for now, name in [(0, "a"), (1, "a"), (1, "b"), (1, "c"), (1, "a")]:
        limit.take(now, name)
    with pytest.raises(TooManyRequests):
        limit.take(1.5, "a")
    assert network_of("2001:db8::1") == network_of("2001:db8::2") != network_of("2001:db9::1")


def test_requests_have_bounds():
    rig = MeRig()
    token = rig.log_in("ann")
    assert rig.try_login("ann", "x" * 20_000).status_code == 413
    assert rig.call(token, last_msg_seqs="x" * 300_000).status_code == 413
    assert "gzip" in rig.client.post("/me/login", content=gzip.compress(b"{}")).text
    channels = [{"channel_id": "g", "channel_type": 2}] * 2_000
    assert "200 channels" in rig.call(token, "/online", channels=channels).text


def test_a_page_can_send_its_access_token_in_a_small_body():
    rig = MeRig()
    token = rig.log_in("ann")

    def ask(body, **headers):
        return outcome(rig.client.post("/me/conversation/sync", json=body, headers=headers))

    assert ask({"access_token": token}, origin="https://shop.example") == 200
    assert ask({"access_token": token}) == NO_ACCESS
    assert (
        ask({"access_token": token}, origin="https://shop.example", authorization="Bearer x")
        == NO_ACCESS
    )
    large = {"access_token": token, "more": "x" * guard.LOGIN_BYTES_MAX}
    for body in ({"access_token": "x"}, {"access_token": 7}, [token], {}, large):
        assert ask(body, origin="https://shop.example") == NO_ACCESS
