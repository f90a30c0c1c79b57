"""The auditor reads all files once in each period, evenly, and goes on after a restart."""

from __future__ import annotations

from zmqim.limits import AUDIT_PAUSE_MS, KB, MB
from zmqim.storage.audit.plan import AUDIT_DAMAGES_MAX, HASTE, AuditPlan
from zmqim.storage.audit.record import (
    JOURNAL,
    ROWS,
    SEGMENTS,
    AuditRecord,
    Damage,
    Place,
    decode_record,
    encode_record,
)

WEEK_MS = 7 * 86_400_000
START = 1_750_000_000_000
FILES = {
    Place(SEGMENTS, 3, 1): 4 * MB,
    Place(SEGMENTS, 0, 12): 4 * MB,
    Place(ROWS, 0, 1_000_000): MB,
    Place(ROWS, 0, 999_999): 2 * MB,
    Place(JOURNAL, 7, 5): MB,
}
PART = 64 * KB


def damage(number: int, found_at: int = START) -> Damage:
    return Damage(Place(ROWS, 0, number), f"state/{number}.ldb", "is damaged", "rows", found_at)


def read_files(plan: AuditPlan, now: int, count: int = 99) -> tuple[list[Place], int]:
    """Read up to `count` files. Return them, and the time at the end."""
    found: list[Place] = []
    while len(found) < count and (place := plan.next_file(now)) is not None:
        found.append(place)
        for _ in range(FILES[place] // PART):
            now += plan.pause_ms(now, PART)
        plan.finish_file()
    return found, now


def test_a_pass_reads_each_file_once_and_takes_the_whole_period() -> None:
    plan = AuditPlan(WEEK_MS, AuditRecord())
    assert plan.wait_ms(START) == 0
    plan.begin(START, FILES)
    found, end = read_files(plan, START)
    assert found == sorted(FILES)
    assert 0.98 * WEEK_MS < end - START <= WEEK_MS
    assert plan.record.ended_at == end
    assert plan.wait_ms(end) == START + WEEK_MS - end
    assert plan.wait_ms(START + WEEK_MS) == 0


def test_half_of_the_bytes_take_half_of_the_period() -> None:
    plan = AuditPlan(WEEK_MS, AuditRecord())
    plan.begin(START, FILES)
    _, now = read_files(plan, START, 4)
    assert plan.percent == 66
    assert 0.6 < (now - START) / WEEK_MS < 0.7


def test_a_restart_goes_on_behind_the_last_file() -> None:
    before = AuditPlan(WEEK_MS, AuditRecord())
    before.begin(START, FILES)
    first, now = read_files(before, START, 2)
    stored = encode_record(before.record)
    plan = AuditPlan(WEEK_MS, decode_record(stored))
    assert plan.wait_ms(now) == 0
    plan.begin(now, FILES)
    rest, end = read_files(plan, now)
    assert first + rest == sorted(FILES)
    assert 0.98 * WEEK_MS < end - START <= WEEK_MS


def test_a_pass_that_is_late_hurries_but_not_much() -> None:
    record = AuditRecord(started_at=START, is_running=True, place=Place(JOURNAL, 7, 5))
    plan = AuditPlan(WEEK_MS, record)
    now = START + 3 * WEEK_MS
    plan.begin(now, FILES)
    _, end = read_files(plan, now)
    share = sum(size for place, size in FILES.items() if place > record.place) / sum(FILES.values())
    assert 0.95 < (end - now) / (WEEK_MS * share / HASTE) <= 1


def test_much_data_in_a_short_period_is_read_with_a_pause_after_each_part() -> None:
    plan = AuditPlan(100, AuditRecord())
    plan.begin(START, FILES)
    _, end = read_files(plan, START)
    assert end - START == sum(FILES.values()) // PART * AUDIT_PAUSE_MS


def test_a_storage_without_files_waits_for_the_next_period() -> None:
    plan = AuditPlan(WEEK_MS, AuditRecord())
    plan.begin(START, {})
    assert plan.next_file(START) is None
    assert plan.percent == 100
    assert plan.wait_ms(START + 1) == WEEK_MS - 1


def test_a_clock_that_went_back_does_not_stop_the_passes() -> None:
    record = AuditRecord(started_at=START + 9 * WEEK_MS, ended_at=START + 10 * WEEK_MS)
    plan = AuditPlan(WEEK_MS, record)
    assert plan.wait_ms(START) == 0
    plan.begin(START, FILES)
    assert plan.record.started_at == START


def test_a_pass_that_began_while_the_clock_was_ahead_takes_one_period() -> None:
    plan = AuditPlan(WEEK_MS, AuditRecord())
    plan.begin(START + 52 * WEEK_MS, FILES)
    plan.note(damage(1, START + 1))
    _, end = read_files(plan, START)
    assert 0.98 * WEEK_MS < end - START <= WEEK_MS
    assert plan.damages == [damage(1, START + 1)]


def test_damage_is_remembered_until_a_full_pass_no_longer_finds_it() -> None:
    plan = AuditPlan(WEEK_MS, AuditRecord(damages=(damage(1, START - 2), damage(2, START - 1))))
    plan.begin(START, FILES)
    plan.note(damage(2, START + 1))
    assert plan.damages == [damage(1, START - 2), damage(2, START + 1)]
    _, end = read_files(plan, START)
    assert plan.damages == [damage(2, START + 1)]
    for number in range(AUDIT_DAMAGES_MAX + 5):
        plan.note(damage(number, end))
    assert len(plan.damages) == AUDIT_DAMAGES_MAX


def test_a_file_that_has_grown_does_not_make_the_pass_longer() -> None:
    period_ms = 7_000
    plan = AuditPlan(period_ms, AuditRecord())
    plan.begin(0, {Place(0, 0, 1): 100, Place(0, 0, 2): 100})
    plan.next_file(0)
    now = 0
    for _ in range(8):
        now += plan.pause_ms(now, 8_192)
    assert now < period_ms
