"""During an upgrade, the supervisor of the earlier version uses modules of the installed version by
name. So these modules must not move."""

from __future__ import annotations

from importlib.util import find_spec

import pytest


@pytest.mark.parametrize("module", ["zmqim.node.main", "zmqim.node.handover", "zmqim.commands.up"])
def test_an_earlier_supervisor_finds_its_module(module: str) -> None:
    assert find_spec(module) is not None
