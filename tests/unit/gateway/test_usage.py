"""A gateway finds its heaviest users with bounded memory."""

from zmqim.gateway.usage import COUNTED_USERS_MAX, KEPT_OF_PERIOD, PERIOD_MS, Usage, Use, heaviest

MINUTE = 60_000


def test_the_counts_cover_the_wanted_time_and_end_after_a_day():
    usage = Usage()
    usage.add(MINUTE, "eve", 1, 100, 0)
    usage.add(120 * MINUTE, "eve", 2, 10, 1)
    assert usage.recent(121 * MINUTE, 60) == [Use("eve", 2, 10, 1)]
    assert usage.recent(121 * MINUTE, 1_440) == [Use("eve", 3, 110, 1)]
    assert usage.recent(1_600 * MINUTE, 1_440) == []


def test_many_light_users_displace_no_heavy_user_of_any_count():
    usage = Usage()
    heavy = [Use("talker", 900, 900, 0), Use("hoarder", 1, 10**6, 0), Use("knocker", 0, 0, 50)]
    for use in heavy:
        usage.add(1, *use)
    for number in range(3 * COUNTED_USERS_MAX):
        usage.add(1, f"user-{number}", 2, 2_000, 1)
    assert len(usage.recent(1, 60)) <= COUNTED_USERS_MAX
    usage.add(1 + PERIOD_MS, "late", 1, 1, 0)
    found = usage.recent(1 + PERIOD_MS, 60)
    assert len(found) <= 3 * KEPT_OF_PERIOD + 1
    assert heaviest(found, 1) == heavy
