"""The image installs pinned versions."""

from __future__ import annotations

from packaging.utils import canonicalize_name

from tools.pins import PINS, requirements


def test_each_requirement_has_a_pin_that_it_allows():
    lines = [line for line in PINS.read_text().splitlines() if not line.startswith("#")]
    pins = dict(line.split("==") for line in lines)
    for one in requirements():
        version = pins.get(canonicalize_name(one.name))
        assert version, f"{one} has no pin: run `make pins`"
        assert version in one.specifier, f"{one} is pinned to {version}: run `make pins`"
