"""A function as the token of the Python SDK."""

import asyncio
import time
from random import Random

import pytest
from helpers.signed_jwts import signed_jwt

from zmqim.client import Client, tokens
from zmqim.client.core import ClientCore, HangUp, Stop, TokenRefused
from zmqim.client.tokens import NoToken, TokenSource
from zmqim.wkproto.packets import Connack, Disconnect


def jwt_for(seconds):
    return signed_jwt({"exp": time.time() + seconds}, "k" * 32, "HS256")


def source_of(*results):
    left = list(results)

    async def function():
        if isinstance(result := left.pop(0), Exception):
            raise result
        return result

    return TokenSource(function)


def test_logins_share_a_token_until_it_is_refused_and_a_refused_fresh_one_is_final():
    async def run():
        source = source_of("one", "two")
        first, second = await asyncio.gather(source.get(), source.get())
        assert (first, second) == (("one", True), ("one", False))
        assert source.may_renew(second)
        fresh = await source.get()
        assert source.may_renew(second)  # A late refusal does not drop the newer token.
        assert (await source.get()).text == "two"
        assert not source.may_renew(fresh)

    asyncio.run(run())


def test_an_expired_jwt_is_replaced_and_waited_out_after_a_first_login():
    async def run():
        source = source_of(*[jwt_for(-1)] * 2, valid := jwt_for(60))
        assert not source.may_renew(await source.get())
        source.note_accepted()
        await source.get()
        assert await source.get() == (valid, True)
        assert source.may_renew(tokens.Token(jwt_for(-1), is_fresh=True))

    asyncio.run(run())


def test_a_function_may_fail_or_hang_for_a_while(caplog, monkeypatch):
    async def run():
        source = source_of(OSError("down"), None, "", "good")
        for what in ("down", "no str", "an empty str"):
            with pytest.raises(NoToken, match=what):
                await source.get()
        assert (await source.get()).text == "good"
        assert caplog.text.count("cannot log in") == 1
        assert (await TokenSource(lambda: "plain").get()).text == "plain"
        monkeypatch.setattr(tokens, "TOKEN_SECONDS_MAX", 0.01)
        with pytest.raises(NoToken, match="TimeoutError"):
            await TokenSource(asyncio.Event().wait).get()

    asyncio.run(run())


@pytest.mark.parametrize(
    ("renews", "packet", "kinds"),
    [
        (True, Connack(2), [HangUp, TokenRefused]),
        (True, Disconnect(2, "the JWT has expired"), [HangUp, TokenRefused]),
        (True, Disconnect(12, "another login"), [Stop]),
        (True, Connack(19), [Stop]),
        (False, Connack(2), [Stop]),
    ],
)
def test_only_a_refused_token_of_a_function_is_not_final(renews, packet, kinds):
    core = ClientCore("bot", "", 0, "device", Random(1), renews_token=renews)
    core.opened(0, 0, "key", 5)
    core.turn()
    core.received(1, packet)
    assert [type(one) for one in core.turn()] == kinds


def test_a_token_of_another_type_is_refused():
    with pytest.raises(TypeError, match="or a function"):
        Client("127.0.0.1:1", "bot", b"token")
