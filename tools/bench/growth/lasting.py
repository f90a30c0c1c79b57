"""The row about a load that lasts."""

from __future__ import annotations

from contextlib import ExitStack

from msgspec.structs import replace

from tools.bench.growth.row import Figure, Setting
from tools.bench.parts.command_line import full_load, lasting_load, say
from tools.bench.parts.reports import cost_of, summary_of
from tools.bench.parts.server_kinds import start_zmqim

FRESH_SECONDS = 10
WARMUP_SECONDS = 3
LOAD_SECONDS = 420


def lasting(setting: Setting) -> list[Figure]:
    """A message after seven minutes of full load, against a fresh three-storages."""
    fresh = full_load(setting.scaled(FRESH_SECONDS), setting.scaled(WARMUP_SECONDS))
    seconds = setting.scaled(LOAD_SECONDS)
    costs: dict[str, float] = {}
    details: list[str] = []
    with ExitStack() as stack:
        run = start_zmqim("three-storages", str(setting.build), stack, setting.folder)
        for name, plan in (("fresh", fresh), ("later", lasting_load(fresh, seconds))):
            say(f"  {name}: {plan.warmup + plan.seconds:g} s of full load")
            report = run(replace(plan, run=name))
            costs[name] = sum(cost_of(report).values())
            details.append(f"{name}: {costs[name]:.0f} µs, {summary_of(report)}")
    title = f"a message after {seconds} s of full load, against a fresh cluster, without search"
    return [Figure(title, costs["later"] / costs["fresh"], 1.25, "times", "; ".join(details))]
