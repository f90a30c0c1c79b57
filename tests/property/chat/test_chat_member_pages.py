"""Pages of members are right, however many former members a channel has."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from helpers.cores.chat_partition import Partition
from hypothesis import given
from hypothesis import strategies as st

from zmqim.chat.operations import AddMembers, RemoveMembers
from zmqim.chat.queries import MembersQuery
from zmqim.chat.results import MembersPage

pytestmark = pytest.mark.promise("P9")
UIDS = [*"abcdefghijklmnopqrst", "é", "\uffff", "😀"]
ROWS_MAX = 4
steps = st.tuples(
    st.sampled_from(("g", "h")),
    st.sampled_from((AddMembers, RemoveMembers)),
    st.lists(st.sampled_from(UIDS), max_size=20),
    st.sampled_from(("", "", "c", "s")),
    st.integers(1, 6),
    st.integers(0, 3),
)


@pytest.fixture(scope="module", autouse=True)
def small_limits() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("zmqim.limits.MEMBER_ROWS_MAX", ROWS_MAX)
        patch.setattr("zmqim.chat.features.members.pages.SPARSE_TOMBSTONES_MIN", 2)
        patch.setattr("zmqim.chat.features.members.pages.SPARSE_UIDS_MAX", 30)
        yield


def pages_of(
    partition: Partition, name: str, after: str, limit: int, as_of: int = -1
) -> list[MembersPage]:
    pages: list[MembersPage] = []
    while not pages or after:
        page = partition.query(MembersQuery(2, name, after, limit, as_of, may_be_short=True))
        assert isinstance(page, MembersPage)
        assert len(page.uids) <= limit
        pages.append(page)
        after = page.next_after
    return pages


@given(st.lists(steps, max_size=12))
def test_the_pages_have_the_members_of_their_version(
    changes: list[tuple[str, type[AddMembers | RemoveMembers], list[str], str, int, int]],
) -> None:
    partition = Partition(heads_max=1_000)
    history: dict[str, list[tuple[int, set[str]]]] = {"g": [(0, set())], "h": [(0, set())]}
    for name, kind, uids, after, limit, back in changes:
        partition.apply(kind(2, name, uids))
        before = history[name][-1][1]
        now = before | set(uids) if kind is AddMembers else before - set(uids)
        if now != before:
            history[name].append((len(partition.log), now))
        version, members = history[name][-1 - back :][0]
        pages = pages_of(partition, name, after, limit, version)
        wanted = sorted([uid for uid in members if uid > after], key=str.encode)
        assert [uid for page in pages for uid in page.uids] == wanted


def test_former_members_are_read_in_parts_and_only_once() -> None:
    partition = Partition()
    partition.apply(AddMembers(2, "g", UIDS))
    partition.apply(RemoveMembers(2, "g", UIDS[:-1]))
    assert len(pages_of(partition, "g", "", 1)) == len(UIDS) // ROWS_MAX + 1
    partition.apply(AddMembers(2, "g", ["b"]))
    assert [page.uids for page in pages_of(partition, "g", "", 2)] == [["b", UIDS[-1]]]
