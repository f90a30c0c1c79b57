"""Webhooks and the datasource follow redirects, and only the first server gets secrets."""

import pytest
import uvloop
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from zmqim.gateway.application.http_fetch import fetch
from zmqim.gateway.application.http_post import SIGNATURE_HEADER, Poster, Taken
from zmqim.topology.webhook_settings import WebhookSettings

SECRETS = ["Authorization", SIGNATURE_HEADER]


async def post_event(port, follows=True):
    settings = WebhookSettings(
        "im", "", "", (), 10_000, False, login="u:p", follow_redirects=follows
    )
    poster = Poster(f"webhook://127.0.0.1:{port}/old", settings, b"secret")
    verdict = await poster.post("e", b"[1]")
    await poster.close()
    return verdict.taken


def redirected(status, location, call=post_event):
    """Return the result of the call, and the requests after the first one."""
    requests = []

    async def run():
        async def answer(request):
            secrets = [name for name in SECRETS if name in request.headers]
            requests.append((request.method, await request.read(), secrets))
            if request.path != "/old":
                return web.json_response(["robot"])
            target = location.format(own=own.port, other=other.port)
            return web.Response(status=status, headers={"Location": target})

        async with RawTestServer(answer) as own, RawTestServer(answer) as other:
            return await call(own.port)

    return uvloop.run(run()), requests[1:]


@pytest.mark.parametrize(
    ("status", "location", "second"),
    [
        (307, "/new", ("POST", b"[1]", SECRETS)),
        (308, "http://127.0.0.1:{own}/new", ("POST", b"[1]", SECRETS)),
        (307, "http://127.0.0.1:{other}/new", ("POST", b"[1]", [])),
        (307, "http://localhost:{own}/new", ("POST", b"[1]", [])),
        (303, "new", ("GET", b"", SECRETS)),
    ],
)
def test_a_webhook_follows_a_redirect(status, location, second):
    assert redirected(status, location) == (Taken.YES, [second])


@pytest.mark.parametrize(
    "location", ["", "ftp://127.0.0.1:{own}/", "http://[", "//127.0.0.1:99999"]
)
def test_a_redirect_without_a_usable_target_is_a_refusal(location):
    assert redirected(307, location) == (Taken.REFUSED, [])


def test_a_loop_of_redirects_ends():
    assert redirected(307, "/old") == (Taken.REFUSED, [("POST", b"[1]", SECRETS)] * 9)


def test_a_webhook_follows_no_redirect_without_its_setting():
    assert redirected(307, "/new", lambda port: post_event(port, False)) == (Taken.REFUSED, [])


@pytest.mark.parametrize(("server", "secrets"), [("{own}", ["Authorization"]), ("{other}", [])])
def test_the_datasource_follows_a_redirect(server, secrets):
    uids, (second,) = redirected(
        307,
        f"http://127.0.0.1:{server}/new",
        lambda port: fetch(f"http://u:p@127.0.0.1:{port}/old", 99, {"cmd": "x"}),
    )
    assert (uids, second[2]) == (b'["robot"]', secrets)
