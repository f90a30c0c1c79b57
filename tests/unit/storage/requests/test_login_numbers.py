"""Each read of a user's row gets a higher login number than all reads before it."""

from __future__ import annotations

import pytest
from helpers.cores.storage_trio import ONE, Trio
from helpers.cores.storage_world import StorageWorld

from zmqim.chat.channels import route_key_of_user
from zmqim.chat.encoding import encode
from zmqim.chat.queries import UserQuery
from zmqim.chat.results import Result, UserRow, decode_result
from zmqim.storage.requests.login_numbers import LoginNumbers

pytestmark = pytest.mark.promise("P13")
QUERY = UserQuery("ann", 0)


def assert_rising(rows: list[Result]) -> None:
    numbers = [0, *(row.login_no for row in rows if isinstance(row, UserRow))]
    assert len(numbers) == len(rows) + 1
    assert numbers == sorted(set(numbers))


def test_the_numbers_rise_across_a_restart_of_the_only_storage() -> None:
    world = StorageWorld()
    rows = [world.query(route_key_of_user("ann"), QUERY) for _ in range(3)]
    world.restart()
    assert_rising([*rows, world.query(route_key_of_user("ann"), QUERY)])


def test_the_numbers_rise_across_an_election() -> None:
    trio = Trio()
    rows = [trio.read(QUERY) for _ in range(3)]
    trio.crash(ONE)
    trio.until(lambda: trio.leader() not in (None, ONE))
    assert_rising([*rows, trio.read(QUERY)])


def test_the_number_of_a_very_high_term_fits_the_bus() -> None:
    row = UserRow("ann", True, login_no=LoginNumbers().take(2**40 - 1))
    assert decode_result(encode(row)) == row
    assert row.login_no < 2**63
