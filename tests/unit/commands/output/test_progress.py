"""Long work says how it stands."""

from __future__ import annotations

import pytest

from zmqim.commands.output.progress import after_interruption


def test_an_interrupted_command_says_what_has_changed(capsys: pytest.CaptureFixture[str]) -> None:
    with after_interruption("Nothing was restored."):
        pass
    assert capsys.readouterr().err == ""
    with pytest.raises(KeyboardInterrupt), after_interruption("Nothing was restored."):
        raise KeyboardInterrupt
    assert "Nothing was restored." in capsys.readouterr().err
