"""Slow downloads keep no other user from an export."""

import asyncio

import pytest

from zmqim.http_api.account.places import OPEN_EXPORTS_MAX, SAFE_SECONDS, ExportPlaces
from zmqim.http_api.admission.rates import TooManyRequests
from zmqim.limits import MB

OTHERS = [(f"user-{number}", 100 * MB) for number in range(OPEN_EXPORTS_MAX - 2)]


async def ended_by(newcomer, downloads, seconds):
    """Return the downloads that end. Each has a uid and the bytes that it took in `seconds`."""
    now = 0
    places = ExportPlaces(lambda: now)

    async def pieces(size):
        yield range(size)  # Only the length counts.

    async def download(uid, size):
        async for _ in places.held_by(uid, pieces(size)):
            await asyncio.Event().wait()

    tasks = [asyncio.create_task(download(*one)) for one in downloads]
    await asyncio.sleep(0)
    now = seconds
    places.check(newcomer)
    for _ in "12":  # The second export finds the place of the first free again.
        assert [one async for one in places.held_by(newcomer, pieces(1))] == [range(1)]
    return [one for one, task in zip(downloads, tasks, strict=True) if task.cancelling()]


@pytest.mark.parametrize(
    ("downloads", "seconds", "ended"),
    [
        ([("eve", 1)], 3_600, []),
        ([("eve", 2), ("eve", 1)], 1, [("eve", 1)]),
        ([("ann", 2), ("eve", 1)], SAFE_SECONDS, [("eve", 1)]),
    ],
)
def test_a_second_or_slow_download_ends_only_if_its_place_is_needed(downloads, seconds, ended):
    assert asyncio.run(ended_by("bob", OTHERS + downloads, seconds)) == ended


@pytest.mark.parametrize(
    ("uid", "size", "seconds"),
    [("bob", 1, SAFE_SECONDS - 1), ("bob", 100 * MB, SAFE_SECONDS), ("eve", 1, 3_600)],
)
def test_a_young_or_quick_download_stays_and_a_second_one_ends_none(uid, size, seconds):
    with pytest.raises(TooManyRequests):
        asyncio.run(ended_by(uid, [*OTHERS, ("ann", size), ("eve", size)], seconds))
