"""The token bucket of all rate limits."""

from zmqim.gateway.budgets.token_bucket import TokenBucket

YEAR_MS = 365 * 86_400_000


def test_a_bucket_gives_its_size_at_once_and_then_exactly_its_rate():
    bucket = TokenBucket(3.0, 2_000.0)
    taken = [ms for ms in range(1_001) for _ in range(3) if bucket.take(YEAR_MS + ms, 1_000.0)]
    assert taken == [0, 0, 334, 667, 1_000]
    assert bucket.tokens(2 * YEAR_MS) == 2_000


def test_a_charge_leaves_a_debt_up_to_its_bound():
    bucket = TokenBucket(2.0, 10.0)
    bucket.charge(0, 30)
    assert (bucket.tokens(0), bucket.tokens(10)) == (-20, 0)
    bucket.charge(10, 1_000, 50)
    assert bucket.tokens(10) == -40
