"""Long work says how it stands."""

from __future__ import annotations

import pytest

from zmqim.commands.output import progress
from zmqim.commands.output.progress import ProgressLine, after_interruption
from zmqim.ops.importing.report import Steps


def test_an_interrupted_command_says_what_has_changed(capsys: pytest.CaptureFixture[str]) -> None:
    with after_interruption("Nothing was restored."):
        pass
    assert capsys.readouterr().err == ""
    with pytest.raises(KeyboardInterrupt), after_interruption("Nothing was restored."):
        raise KeyboardInterrupt
    assert "Nothing was restored." in capsys.readouterr().err


def test_a_line_counts_each_phase_and_estimates_the_whole_job(capsys, monkeypatch):
    clock = [0.0]
    monkeypatch.setattr(progress, "monotonic", lambda: clock[0])
    line = ProgressLine("restored", 8_000_000, weights=(3, 1))
    line.add(1)
    clock[0] = 60
    line.add(3_999_999)
    line.next_phase("checked", 2_000_000)
    clock[0] = 140
    line.add(1_000_000)
    assert capsys.readouterr().err.splitlines() == [
        "restored 4.0 of 8.0 MB (37 %, about 2 minutes left)",
        "checked 1.0 of 2.0 MB (87 %, less than a minute left)",
    ]


def test_steps_show_their_share_of_the_whole_job():
    lines = []
    steps = Steps(lines.append)
    steps.begin("Opening")
    steps.cover(0.25, 0.75, 1, 2)
    steps.begin("Writing", 2)
    steps.advance(every=1)
    assert lines == ["Opening", "Writing (50 %)", "Writing: 1 of 2 (62 %)"]
