"""Many hosts stay within their bounds of frames."""

import pytest

from tools.bench.frames import count


@pytest.mark.slow
@pytest.mark.compiled
def test_24_hosts_stay_within_270_idle_frames_and_17_for_an_action():
    counts = count(24)
    assert 100 < sum(counts.idle.values()) <= 270
    assert 10 < sum(counts.action.values()) <= 17
