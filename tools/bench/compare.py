"""Compare zmqim with WuKongIM and with a bare skeleton, in turns in one run.

Usage:
  tools.bench.compare [options]

Options:
  --wukongim PATH    Program of WuKongIM v2.2.5. It runs as one node, and as a cluster of three.
  --skeleton FOLDER  A bare skeleton of the message path with three storages, which shows what is
                     possible on this machine.
  --before FOLDER    Another build of zmqim, for example from before a change.
  --plain            Measure zmqim's plain source too.
  --encrypted-bus    Measure three-storages also with an encrypted bus.
  --half             Measure three-storages also at half of its highest rate.
  --groups           Measure three-storages also with 1,000 groups of 10 members, 4,096 people
                     online, and 1,000 messages per second.
  --only WORD        Measure only the servers whose name contains WORD, for example `three`.
  --rounds N         Number of times that every server is measured [default: 5].
  --seconds S        Measured time of each load [default: 10].
  --warmup S         Time before each measurement, which does not count [default: 3].
  --json             Print one line of JSON instead of tables.
  -h --help          Show this.

All servers get the same load from the same client: 100 connections with 4 messages in flight each,
100 bytes, encrypted. The results are medians of all rounds. The processor time is the time of all
server processes for one acknowledged message. In the last table, higher figures are better for
zmqim.

`make compare COMPARE="--wukongim PATH"` compiles zmqim first. The exit code is 1 if a server could
not be measured in a round, 2 if an option is wrong, and 130 after Ctrl-C, which prints the results
so far.
"""

from __future__ import annotations

import asyncio
import json
import os
import re
import secrets
import signal
import sys
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

from docopt import DocoptExit, docopt
from msgspec.structs import replace

import zmqim
from tools.bench.servers import address_of, on_free_ports, start_cluster, started, wait_until
from tools.ports import free_ports, is_free
from zmqim.bench.plan import Plan, Shape
from zmqim.bench.run import measure, run_plan
from zmqim.bench.sampling import pids_of
from zmqim.errors import EXIT_FAILED, EXIT_OK, EXIT_USAGE, ZmqimError
from zmqim.version import version_text

ROOT = Path(__file__).parents[2]
EXIT_INTERRUPTED = 130
SKELETON_PORT = 6001
SKELETON_PORTS = (SKELETON_PORT, 6101, 6300, 6301, 6302)
FAULTS = ("refused", "unanswered", "lost_connections", "corrupt")
"""The counts in a report that are 0 if all went well."""

Run = Callable[[Plan], dict[str, Any]]
"""Puts a load on a running server, and returns the report."""


class Server(NamedTuple):
    """A server to measure. `start` starts it in a new folder."""

    name: str
    replicas: int
    start: Callable[[ExitStack, Path], Run]
    has_all_loads: bool = False
    """True if `--half` and `--groups` also measure this server."""


def main() -> int:
    """Run the command and return its exit code."""
    files = {"--wukongim": "", "--skeleton": "gateway.py", "--before": "zmqim/cli.py"}
    arguments = arguments_of(__doc__, files)
    # The servers and the load generator must find the same zmqim as this process.
    os.environ["PYTHONPATH"] = f"{Path(zmqim.__file__).parents[1]}:{ROOT}"
    treat_signals_as_ctrl_c()
    full = full_load_of(arguments)
    servers = servers_of(arguments)
    if not servers:
        say(f"--only: no server's name contains {arguments['--only']!r}.")
        return EXIT_USAGE
    reports: dict[str, list[dict[str, Any]]] = {}
    code = EXIT_OK
    try:
        for number in range(int(arguments["--rounds"])):
            for server in servers:
                say(f"round {number + 1} of {arguments['--rounds']}: {server.name}")
                try:
                    for name, report in measured(server, full, arguments):
                        reports.setdefault(name, []).append(report)
                        say(f"  {name}: {summary_of(report)}")
                except (ZmqimError, OSError, ExceptionGroup) as error:
                    say(f"  {server.name} could not be measured: {text_of(error)}")
                    code = EXIT_FAILED
    except KeyboardInterrupt:
        say("stopped")
        code = EXIT_INTERRUPTED
    results = {name: result_of(found) for name, found in reports.items()}
    ratios = ratios_of(results, {server.name: server.replicas for server in servers})
    if arguments["--json"]:
        print(json.dumps({"zmqim": version_text(), "results": results, "ratios": ratios}))
    else:
        show(results, ratios)
    return code


def arguments_of(usage: str, files: dict[str, str]) -> dict[str, Any]:
    """Return the arguments, or end with an error message if an argument is wrong. `files` has the
    arguments that are paths, each with the file that must be there."""
    try:
        arguments = docopt(usage)
    except DocoptExit as error:
        say(f"An argument is missing or unknown. `--help` lists the arguments.\n{error.usage}")
        sys.exit(EXIT_USAGE)
    problem = ""
    for option, least in (("--rounds", 1), ("--seconds", 1), ("--warmup", 0)):
        text = arguments[option]
        if not text.isdigit() or int(text) < least:
            problem = f"{option} must be a whole number from {least} on, not {text!r}."
    for option, file in files.items():
        path = arguments[option]
        if path == "":
            problem = f"{option} is empty."
        elif path and not (Path(path) / file).is_file():
            problem = f"{option}: there is no file {Path(path) / file}."
    if problem:
        say(problem)
        sys.exit(EXIT_USAGE)
    return arguments


def treat_signals_as_ctrl_c() -> None:
    """Stop the servers also after SIGTERM, and when the terminal closes, unless under `nohup`."""

    def interrupt(*_: object) -> None:
        # `asyncio.run` cancels its task after SIGINT. A KeyboardInterrupt inside its loop can hang.
        signal.raise_signal(signal.SIGINT)

    signal.signal(signal.SIGINT, signal.default_int_handler)  # A background job ignores SIGINT.
    signal.signal(signal.SIGTERM, interrupt)
    if signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:
        signal.signal(signal.SIGHUP, interrupt)


def full_load_of(arguments: dict[str, Any]) -> Plan:
    """Return the plan in which 100 connections send as fast as they can."""
    seconds, warmup = float(arguments["--seconds"]), float(arguments["--warmup"])
    return Plan(Shape.PERSON, 100, 4, 100, seconds, warmup)


def servers_of(arguments: dict[str, Any]) -> list[Server]:
    """Return the servers to measure, zmqim first. Say which servers are left out."""
    here = os.environ["PYTHONPATH"]
    builds = {"": here}
    if arguments["--before"]:
        builds[", before"] = str(Path(arguments["--before"]).resolve())
    if arguments["--plain"]:
        builds[", plain"] = str(ROOT)
    servers = [
        Server(
            f"{topology}{suffix}",
            replicas,
            partial(start_zmqim, topology, path),
            replicas == 3 and suffix != ", plain",
        )
        for suffix, path in builds.items()
        for topology, replicas in (("quickstart", 1), ("three-storages", 3))
    ]
    if arguments["--encrypted-bus"]:
        start = partial(start_zmqim, "three-storages", here, keys="encrypt_bus = true\n")
        servers.append(Server("three-storages, encrypted bus", 3, start))
    if arguments["--wukongim"]:
        program = Path(arguments["--wukongim"]).resolve()
        servers.append(Server("WuKongIM, one node", 1, partial(start_wukongim, program, 1)))
        servers.append(Server("WuKongIM, three nodes", 3, partial(start_wukongim, program, 3)))
    else:
        say("WuKongIM is left out. `--wukongim PATH` measures it too.")
    if arguments["--skeleton"]:
        source = Path(arguments["--skeleton"]).resolve()
        servers.append(Server("skeleton", 3, partial(start_skeleton, source)))
    else:
        say("The skeleton is left out. `--skeleton FOLDER` measures it too.")
    return [server for server in servers if (arguments["--only"] or "") in server.name]


def measured(
    server: Server, full: Plan, arguments: dict[str, Any]
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Start the server in a new folder, and yield the name and the report of each load."""
    with TemporaryDirectory(prefix="zmqim-compare-") as folder, ExitStack() as stack:
        run = server.start(stack, Path(folder))
        report = run(replace(full, run=secrets.token_hex(3)))
        yield server.name, report
        if server.has_all_loads and arguments["--half"]:
            rate = round(report["acknowledged_per_s"] / 2)
            yield (
                f"{server.name}, half rate",
                run(replace(full, run=secrets.token_hex(3), rate=rate)),
            )
        if server.has_all_loads and arguments["--groups"]:
            groups = replace(
                full,
                shape=Shape.GROUP,
                run=secrets.token_hex(3),
                connections=4_096,
                rate=1_000.0,
                groups=1_000,
                group_size=10,
            )
            yield f"{server.name}, groups", run(groups)


# ---- servers ------------------------------------------------------------------------------------


def start_zmqim(topology: str, path: str, stack: ExitStack, folder: Path, keys: str = "") -> Run:
    """Start a shipped topology on free ports. `path` is the PYTHONPATH with the build, and `keys`
    has further lines for the topology."""
    cluster = start_cluster(keys + on_free_ports(topology), path, stack, folder)
    targets = [address_of(gateway["tcp"]) for gateway in cluster.gateways]
    return partial(loaded, targets, cluster.gateways[0]["http"], cluster.api_key(), folder / "data")


def start_wukongim(program: Path, nodes: int, stack: ExitStack, folder: Path) -> Run:
    """Start a cluster of WuKongIM with `nodes` nodes, which is its default but for the ports."""
    buses, tcp, http, ws = (free_ports(nodes) for _ in range(4))
    running = {}
    for node in range(nodes):
        name = f"wukongim-{node + 1}"
        settings = {
            "mode": "release",
            "rootDir": str(folder / name),
            "addr": f"tcp://127.0.0.1:{tcp[node]}",
            "httpAddr": f"127.0.0.1:{http[node]}",
            "wsAddr": f"ws://127.0.0.1:{ws[node]}",
            "tokenAuthOn": True,
            "manager": {"on": False},
            "demo": {"on": False},
            "plugin": {"socketPath": str(folder / f"{name}.sock")},
            "external": {"ip": "127.0.0.1"},
            "cluster": {
                "nodeId": node + 1,
                "addr": f"tcp://127.0.0.1:{buses[node]}",
                "serverAddr": f"127.0.0.1:{buses[node]}",
                "apiUrl": f"http://127.0.0.1:{http[node]}",
                "initNodes": [f"{n + 1}@127.0.0.1:{port}" for n, port in enumerate(buses)]
                if nodes > 1
                else [],
            },
        }
        config = folder / f"{name}.json"
        config.write_text(json.dumps(settings))
        words = [str(program), "--mode", "release", "--config", str(config)]
        running[name] = stack.enter_context(started(words, folder, name))
    apis = [f"http://127.0.0.1:{port}" for port in http]
    wait_until(lambda: all(map(is_ready, apis)), folder, running)
    return partial(loaded, [("127.0.0.1", port) for port in tcp], apis[0], "", folder)


def start_skeleton(source: Path, stack: ExitStack, folder: Path) -> Run:
    """Start the skeleton with three storages."""
    taken = [port for port in SKELETON_PORTS if not is_free(port)]
    if taken:
        raise ZmqimError(f"The skeleton needs port {taken[0]}, which another process uses.")
    environment = {"N": "3", "YARDSTICK_DATA": str(folder), "PYTHONDONTWRITEBYTECODE": "1"}
    running = {}
    for name in ("storage-0", "storage-1", "storage-2", "router", "gateway"):
        module, _, number = name.partition("-")
        words = [sys.executable, str(source / f"{module}.py"), *([number] if number else [])]
        running[name] = stack.enter_context(started(words, folder, name, environment))
    wait_until(lambda: not any(map(is_free, SKELETON_PORTS)), folder, running)

    def run(plan: Plan) -> dict[str, Any]:
        tokens = [""] * plan.connections
        target = ("127.0.0.1", SKELETON_PORT)
        worker = "tools.bench.skeleton_worker"
        load = run_plan(plan, [target], tokens, pids_of(folder), 1, no_syncs, quiet, worker)
        return checked(asyncio.run(load))

    return run


def loaded(
    targets: list[tuple[str, int]], api: str, key: str, data: Path, plan: Plan
) -> dict[str, Any]:
    """Put a load on a server that has the HTTP calls of WuKongIM, and return the report."""
    return checked(asyncio.run(measure(plan, targets, api, key, data, 1, no_syncs, quiet)))


def checked(report: dict[str, Any]) -> dict[str, Any]:
    """Return the report, or raise ZmqimError if the report would mislead. A process that ended has
    no processor time in the report, so its server would look cheaper."""
    if report["ended"]:
        raise ZmqimError(f"{', '.join(report['ended'])} ended during the load.")
    if not report["acknowledged_per_s"]:
        raise ZmqimError("No message was acknowledged.")
    return report


def is_ready(api: str) -> bool:
    """Return True if a node of WuKongIM can write, and knows the HTTP address of each node. It
    forwards HTTP calls to these addresses."""
    try:
        with urllib.request.urlopen(f"{api}/health", timeout=5):
            pass
        with urllib.request.urlopen(f"{api}/cluster/simpleNodes", timeout=5) as answer:
            nodes = json.load(answer)["data"]
        body = json.dumps({"uid": "ready", "token": "ready", "device_level": 1}).encode()
        headers = {"content-type": "application/json"}
        with urllib.request.urlopen(
            urllib.request.Request(f"{api}/user/token", body, headers), timeout=30
        ):
            pass
    except OSError:
        return False
    return all(node.get("api_server_addr") for node in nodes)


def no_syncs() -> tuple[int, int]:
    """Return no counts of syncs, because only zmqim has them."""
    return 0, 0


def quiet(text: str) -> None:
    """Print nothing. The rounds have their own lines."""


# ---- results ------------------------------------------------------------------------------------


def cost_of(report: dict[str, Any]) -> dict[str, float]:
    """Return the processor time for each acknowledged message in µs, by kind of process."""
    costs: dict[str, float] = {}
    for name, usage in report["processes"].items():
        kind = re.sub(r"-\d+$", "", name)
        if kind != "load":
            used = usage["cpu"] * 1e6 / max(report["acknowledged_per_s"], 1)
            costs[kind] = costs.get(kind, 0.0) + used
    return costs


def result_of(reports: list[dict[str, Any]]) -> dict[str, Any]:
    """Return the medians of all rounds."""
    costs = [cost_of(report) for report in reports]
    return {
        **{
            name: round(median(report[name] for report in reports), 1)
            for name in ("acknowledged_per_s", "delivered_per_s", "p50_ms", "p99_ms")
        },
        "processor_us": round(median(sum(cost.values()) for cost in costs), 1),
        "processor_us_by_process": {
            kind: round(median(cost.get(kind, 0.0) for cost in costs), 1) for kind in costs[0]
        },
        "rounds": len(reports),
    }


def ratios_of(results: dict[str, dict[str, Any]], replicas: dict[str, int]) -> list[dict[str, Any]]:
    """Compare zmqim with each other server that has as many replicas. Higher ratios are better for
    zmqim."""
    return [
        {
            "server": server,
            "against": other,
            "acknowledged": round(
                results[server]["acknowledged_per_s"] / results[other]["acknowledged_per_s"], 2
            ),
            "processor": round(results[other]["processor_us"] / results[server]["processor_us"], 2),
        }
        for server in ("quickstart", "three-storages")
        for other in replicas
        if server != other and {server, other} <= results.keys()
        if replicas[server] == replicas[other]
    ]


def summary_of(report: dict[str, Any]) -> str:
    """Return the most important figures of one load, and all problems."""
    text = f"{report['acknowledged_per_s']:,.0f} messages/s, p99 {report['p99_ms']:.0f} ms"
    for name in FAULTS:
        if report[name]:
            text += f", {name.replace('_', ' ')}: {report[name]}"
    return text


def show(results: dict[str, dict[str, Any]], ratios: list[dict[str, Any]]) -> None:
    """Print the results and the ratios as tables."""
    print(f"\nzmqim {version_text()}; medians; µs: processor time of the servers for a message\n")
    print(f"{'':32}{'acked/s':>9}{'delivered/s':>13}{'p50 ms':>9}{'p99 ms':>9}{'µs':>7}")
    for name, found in results.items():
        parts = ", ".join(
            f"{kind} {used:.0f}" for kind, used in found["processor_us_by_process"].items()
        )
        print(
            f"{name:32}{found['acknowledged_per_s']:9,.0f}{found['delivered_per_s']:13,.0f}"
            f"{found['p50_ms']:9.1f}{found['p99_ms']:9.1f}{found['processor_us']:7.0f}  {parts}"
        )
    if ratios:
        print(f"\n{'zmqim against other servers':54}{'messages/s':>12}{'processor time':>16}")
    for ratio in ratios:
        pair = f"{ratio['server']} against {ratio['against']}"
        print(f"{pair:54}{ratio['acknowledged']:11.2f}×{ratio['processor']:15.2f}×")


def text_of(error: BaseException) -> str:
    """Return the text of an error, or of the first error of a group."""
    while isinstance(error, BaseExceptionGroup):
        error = error.exceptions[0]
    return str(error) or type(error).__name__


def say(text: str) -> None:
    """Print a line about the progress."""
    print(text, file=sys.stderr, flush=True)


if __name__ == "__main__":
    sys.exit(main())
