"""A watcher's rows of a group leave out the members who have blocked the watcher."""

from zmqim.gateway.presence.blockers import RECHECKED_MEMBERS_MAX, Blockers
from zmqim.gateway.presence.events import Row


def change(came=(), left=()):
    return Row("g", 2, came=list(came), left=list(left))


def check(blockers, row, online, **answers):
    """Run one check, which must ask exactly about the members in `answers`."""
    assert blockers.begin(row, set(online)) == sorted(answers)
    for uid, has_blocked in answers.items():
        blockers.take(blockers.check, uid, has_blocked)
    assert blockers.open_count == 0
    return blockers.finish()


def test_a_blocker_neither_shows_nor_leaves_nor_comes():
    blockers = Blockers(Row("g", 2))
    assert check(blockers, Row("g", 2, ["a", "b"]), "ab", a=False, b=True) == Row("g", 2, ["a"])
    assert check(blockers, change(left="b"), "a") is None
    assert check(blockers, change("bc", "a"), "bc", b=True, c=False) == change("c", "a")


def test_a_member_whose_partition_does_not_answer_shows_later():
    blockers = Blockers(Row("g", 2))
    assert check(blockers, Row("g", 2, ["a"]), "a", a=None) == Row("g", 2, [])
    assert check(blockers, None, "a", a=False) == change("a")
    assert check(blockers, None, "a") is None


def test_the_periodic_check_asks_about_all_members_only_in_a_small_group():
    blockers = Blockers(Row("g", 2))
    check(blockers, Row("g", 2, ["a", "b"]), "ab", a=False, b=True)
    blockers.recheck({"a", "b"})
    assert check(blockers, None, "ab", a=True, b=False) == change("b", "a")
    crowd = {"a", "b", *map(str, range(RECHECKED_MEMBERS_MAX))}
    blockers.recheck(crowd)
    assert check(blockers, None, crowd, a=True) is None


def test_a_late_answer_counts_unless_its_member_has_changed_since():
    blockers = Blockers(Row("g", 2))
    blockers.begin(Row("g", 2, list("abc")), set("abc"))
    assert blockers.finish() == Row("g", 2, [])
    blockers.take(0, "a", False)
    blockers.take(0, "b", False)
    assert check(blockers, change(left="bc"), "a") == change("a")
    assert check(blockers, change("c"), "ac", c=True) is None
    blockers.take(0, "c", False)
    assert check(blockers, None, "ac") is None
