"""The seeds that once failed."""

from __future__ import annotations

from pathlib import Path

LINES = (Path(__file__).parent / "seeds.txt").read_text().splitlines()
KEPT = {int(line.split()[0]) for line in LINES if line[0].isdigit()}
KEPT_SMALL = {int(line.split()[1]) for line in LINES if line.startswith("small ")}
KEPT_CHANGING = {int(line.split()[1]) for line in LINES if line.startswith("changing ")}
"""Seeds that once failed: KEPT in the full world, and the others in the worlds of their names."""
