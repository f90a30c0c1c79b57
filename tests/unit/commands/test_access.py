"""How chat, send and tail get the addresses of a cluster on another machine."""

from __future__ import annotations

import pytest

from zmqim.commands.parts.access import Access, access_of
from zmqim.errors import UsageError

ELSEWHERE = {"--server": "tcp://a:1", "--api": "http://a:2", "--key": "k", "--data": "nowhere"}


def test_several_gateways_are_given_between_commas() -> None:
    arguments = ELSEWHERE | {"--server": "tcp://a:1,tcp://b:1", "--api": "http://a:2, http://b:2"}
    servers, apis = ("tcp://a:1", "tcp://b:1"), ("http://a:2", "http://b:2")
    assert access_of(arguments) == Access(servers, apis, "k")


def test_send_needs_no_server() -> None:
    arguments = {"--api": "http://a:2", "--key": "k", "--data": "nowhere"}
    assert access_of(arguments) == Access((), ("http://a:2",), "k")


@pytest.mark.parametrize("missing", ["--server", "--api", "--key"])
def test_incomplete_addresses_are_an_error(missing: str) -> None:
    with pytest.raises(UsageError, match="give all addresses and the key"):
        access_of(ELSEWHERE | {missing: None})
