"""`tools.bench.compare` measures servers in turns, and leaves no process behind."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from docopt import docopt
from helpers.real.running_cluster import wait_for

from tools.bench import compare
from tools.bench.compare import measured, ratios_of, result_of, servers_of, show
from tools.bench.parts.command_line import full_load_of
from tools.bench.parts.reports import checked
from tools.bench.parts.servers import pids_of
from zmqim.bench.sampling import usages_of
from zmqim.errors import ZmqimError

COMMAND = (sys.executable, "-m", "tools.bench.compare", "--rounds=1", "--warmup=0", "--json")


def report(per_second: float, **cores: float) -> dict[str, object]:
    return {
        "acknowledged_per_s": per_second,
        "delivered_per_s": per_second,
        "p50_ms": 1.0,
        "p99_ms": 2.0,
        "ended": [],
        "processes": {name.replace("_", "-"): {"cpu": cpu} for name, cpu in cores.items()},
    }


def test_processor_time_counts_all_servers_but_not_the_load_generator() -> None:
    ours = report(1_000.0, gateway_1=0.1, gateway_2=0.2, router_1=0.1, load_1=1)
    quickstart = result_of([ours])
    assert quickstart["processor_us"] == 400.0
    assert quickstart["processor_us_by_process"] == {"gateway": 300.0, "router": 100.0}
    reports = {"quickstart": {0: ours}, "other": {0: report(500.0, node_1=0.5)}}
    (ratio,) = ratios_of(reports, {"quickstart": 1, "other": 1, "larger": 3})
    assert (ratio["against"], ratio["acknowledged"], ratio["processor"]) == ("other", 2.0, 2.5)


@pytest.mark.parametrize(
    ("other_rates", "cell"),
    [
        ({0: 1_000, 1: 1_000, 2: 1_000}, "2.00× (0.50 to 3.00)"),
        ({1: 1_000, 2: 3_000}, "1.00× (1.00 to 2.00)"),
        ({2: 1_000}, "2.00×"),
        ({3: 1_000}, "2.00×"),
    ],
    ids=["all rounds", "the first round failed", "one common round", "no common round"],
)
def test_a_ratio_has_the_range_of_the_rounds_that_both_servers_finished(
    other_rates: dict[int, int], cell: str, capsys: pytest.CaptureFixture[str]
) -> None:
    rates = {"quickstart": {0: 500, 1: 2_000, 2: 3_000}, "other": other_rates}
    reports = {
        name: {number: report(rate, node_1=0.3) for number, rate in by_round.items()}
        for name, by_round in rates.items()
    }
    show({}, ratios_of(reports, {"quickstart": 1, "other": 1}))
    last_line = capsys.readouterr().out.splitlines()[-1]
    assert re.split(" {2,}", last_line)[:2] == ["quickstart against other", cell]


def test_the_skeleton_gets_half_of_its_own_rate_and_no_groups(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("PYTHONPATH", "")
    arguments = docopt(compare.__doc__, ["--skeleton=.", "--only=skeleton", "--half", "--groups"])
    (skeleton,) = servers_of(arguments)
    steady = skeleton._replace(start=lambda *_: lambda plan: report(plan.rate or 9_000))
    reports = measured(steady, full_load_of(arguments), arguments)
    rates = {name: found["acknowledged_per_s"] for name, found in reports}
    assert rates == {"skeleton": 9_000, "skeleton, half rate": 4_500}


def test_one_run_shows_the_fresh_and_the_lasting_cost(capsys: pytest.CaptureFixture[str]) -> None:
    arguments = docopt(compare.__doc__, ["--lasting=420"])

    def reports_of(name: str, later: int) -> dict[str, compare.Rounds]:
        rates = {(3, 10): 3_000, (420, 60): later}
        server = compare.Server(
            name, 1, lambda *_: lambda plan: report(rates[plan.warmup, plan.seconds], node_1=0.3)
        )
        found = measured(server, full_load_of(arguments), arguments)
        return {title: {0: one} for title, one in found}

    reports = reports_of("quickstart", 2_000) | reports_of("other", 500)
    results = {name: result_of([rounds[0]]) for name, rounds in reports.items()}
    show(results, ratios_of(reports, {"quickstart": 1, "other": 1}))
    text = capsys.readouterr().out
    assert "search off" in text
    assert "quickstart: the lasting cost of a message is 1.50× the fresh cost" in text
    assert re.search("quickstart against other, lasting +4.00×", text)


def test_a_report_that_would_mislead_is_refused() -> None:
    whole = report(1_000.0, router_1=0.1, load_1=0.1)
    assert checked(whole) == whole
    with pytest.raises(ZmqimError, match="router-1 ended during the load"):
        checked(whole | {"ended": ["router-1"]})
    with pytest.raises(ZmqimError, match="No message was acknowledged"):
        checked(report(0.0, router_1=0.1))


@pytest.mark.slow
@pytest.mark.timeout(300)
def test_both_topologies_are_measured() -> None:
    done = subprocess.run(
        [*COMMAND, "--seconds=1", "--encrypted-bus", "--single"],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    results = json.loads(done.stdout)["results"]
    assert set(results) == {"quickstart", "three-storages", "three-storages, encrypted bus"}
    for result in results.values():
        assert result["acknowledged_per_s"] > 0
        assert set(result["processor_us_by_process"]) >= {"gateway", "router", "storage"}
    assert "WuKongIM is left out" in done.stderr


@pytest.mark.slow
def test_after_ctrl_c_no_process_and_no_folder_is_left(tmp_path: Path) -> None:
    environment = os.environ | {"TMPDIR": str(tmp_path)}
    with subprocess.Popen(
        [*COMMAND, "--seconds=600", "--only=quick"],
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    ) as tool:

        def pids() -> dict[str, int]:
            return {
                name: pid for run in tmp_path.glob("*/data") for name, pid in pids_of(run).items()
            }

        wait_for(lambda: "gateway-1" in pids(), 60, pids)
        running = pids()
        tool.send_signal(signal.SIGINT)
        tool.communicate(timeout=60)
    assert tool.returncode == 130
    assert not usages_of(running)
    assert not list(tmp_path.iterdir())
