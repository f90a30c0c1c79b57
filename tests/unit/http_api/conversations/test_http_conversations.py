"""The HTTP calls about conversations."""

from __future__ import annotations

import pytest
from helpers.cores.http_rig import HttpRig

from zmqim import limits


def test_a_person_with_too_many_conversations_is_told_to_read_pages(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(limits, "CONVERSATIONS_SHOWN_MAX", 2)
    with HttpRig() as rig:
        for sender, status in (("ann", 200), ("bob", 200), ("eve", 400)):
            rig.sent(sender, "ada", "hi", channel_type=1)
            found, answer = rig.post("/conversation/sync", uid="ada")
            assert found == status, answer
        assert "/conversation/list" in str(answer)
