"""The HTTP port with the metrics of all processes of this host, for Prometheus.

`zmqim up` opens the port in a thread of its own, which asks the processes over their control
sockets, as `zmqim status` does. So neither a slow reader nor a paused process delays the
supervisor.
"""

from __future__ import annotations

import signal
import socket
import time
from collections import Counter
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from functools import partial
from threading import Lock, Thread
from typing import TYPE_CHECKING, Any, Final

from prometheus_client import CONTENT_TYPE_LATEST, CollectorRegistry, generate_latest
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.registry import Collector

from zmqim.base.system.listening import listening_sockets
from zmqim.base.system.threaded_http import CLIENTS_MAX, POLL_S, Answer, serve_while
from zmqim.base.telemetry.names import HELP, LABELS
from zmqim.errors import ZmqimError
from zmqim.node.alerts.status_check import status_check_of
from zmqim.node.backup_marks import BackupState
from zmqim.node.cluster import Running, ask_all, running_cluster
from zmqim.node.control import ask
from zmqim.node.folders import DataFolder
from zmqim.node.handover import SIGNALS
from zmqim.node.status.kinds import KINDS
from zmqim.node.status.load_problems import loads_of
from zmqim.node.status.partitions import META

if TYPE_CHECKING:
    from structlog.typing import FilteringBoundLogger

_SERVES: Final = ("alive", "suspect")


class MetricsPort:
    """Serves ``/metrics`` at one address, until the process ends."""

    def __init__(self, data: DataFolder, logger: FilteringBoundLogger) -> None:
        self._data = data
        self._logger = logger
        self._address = ""
        self._asking = Lock()
        self._thread: Thread | None = None

    def listen(self, address: str) -> None:
        """Serve at `address` from now on, for example ``127.0.0.1:5300``. An empty address closes
        the port."""
        self._address = address
        if address and self._thread is None:
            self._thread = Thread(target=self._serve, name="metrics", daemon=True)
            # Only the main thread takes these signals. A thread begins with the mask of its parent.
            before = signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
            self._thread.start()
            signal.pthread_sigmask(signal.SIG_SETMASK, before)

    def _serve(self) -> None:
        """Serve on the current address for ever. Retry while the address cannot be bound."""
        fault = ""
        while True:
            address = self._address
            if not address:
                time.sleep(POLL_S)
                continue
            host, _, port = address.rpartition(":")
            try:
                sockets = listening_sockets(host, int(port), CLIENTS_MAX)
            except OSError as error:
                if fault != str(error):
                    fault = str(error)
                    self._logger.warning("no metrics", address=address, reason=error.strerror)
                time.sleep(POLL_S)
                continue
            self._logger.info("serving metrics", address=address)
            self._accept(address, sockets)

    def _accept(self, address: str, sockets: list[socket.socket]) -> None:
        """Serve on the sockets until the topology has another address. Then close them."""
        serve_while(lambda: address == self._address, sockets, self._answer)

    def _answer(self, path: str) -> Answer:
        """Answer one HTTP request: the metrics for /metrics, 503 if they cannot be collected, and
        404 for any other path."""
        if path != "/metrics":
            return Answer(404, "text/plain", b"The metrics are at /metrics.\n")
        try:
            with self._asking:  # Many clients must not multiply the load on the processes.
                text = metrics_of_host(running_cluster(self._data.path))
        except ZmqimError as error:
            return Answer(503, "text/plain", f"{error.what}\n".encode())
        return Answer(200, CONTENT_TYPE_LATEST, text)


def metrics_of_host(cluster: Running) -> bytes:
    """Return the metrics of all processes of this host, each with the label `node`."""
    found = ask_all(cluster, is_whole=False)
    names = list(found["details"])
    with ThreadPoolExecutor(max(1, len(names))) as together:
        texts = dict(zip(names, together.map(partial(_text_of, cluster), names), strict=True))
    registry = CollectorRegistry()
    registry.register(_Host(found, texts))
    registry.register(_Backups(cluster.backups(cluster.topology())))
    return generate_latest(registry)


def _text_of(cluster: Running, name: str) -> str:
    """Return the metrics of one process in Prometheus's text format, or "" if it does not
    answer."""
    try:
        return str(ask(cluster.folder.run, name, "metrics")["text"])
    except ZmqimError:
        return ""  # The process has just ended. `process_up` says so.


class _Backups(Collector):
    def __init__(self, state: BackupState) -> None:
        self._state = state

    def collect(self) -> Iterable[Metric]:
        """Yield the metrics of this host's backups: their age, and whether they are missing or on
        the disk of the data."""
        ages = _labelled_gauge("backup_age_seconds")
        for step, seconds in self._state.ages.items():
            ages.add_metric((step,), seconds)
        yield ages
        for name, value in (
            ("backup_missing", self._state.is_missing),
            ("backup_on_data_disk", self._state.is_on_data_disk),
        ):
            yield GaugeMetricFamily(f"zmqim_{name}", HELP[name], value=value)


class _Host(Collector):
    """Collects the metrics from `zmqim status` and those of each process, with the label `node`."""

    def __init__(self, found: Mapping[str, Any], texts: Mapping[str, str]) -> None:
        """`found` is the content of `zmqim status --json`. `texts` has the metrics by process."""
        self._found = found
        self._texts = texts

    def collect(self) -> Iterable[Metric]:
        yield from _facts_of_host(self._found)
        families: dict[str, Metric] = {}
        for node, text in self._texts.items():
            for one in text_string_to_metric_families(text):
                family = families.setdefault(
                    one.name, Metric(one.name, one.documentation, one.type)
                )
                family.samples += [
                    sample._replace(labels={"node": node, **sample.labels})
                    for sample in one.samples
                ]
        yield from families.values()


def _facts_of_host(found: Mapping[str, Any]) -> Iterable[Metric]:
    """Yield the metrics that only `zmqim status` knows."""
    up = _labelled_gauge("process_up")
    for row in found["processes"]:
        if found["host"] in ("", row["host"]):
            up.add_metric((row["name"], row["role"]), row["state"] in _SERVES)
    yield up
    seen = {one.name for one in status_check_of(found).observations}
    alerts = _labelled_gauge("alert")
    for name in KINDS:
        alerts.add_metric((name,), name in seen)
    yield alerts
    deaths = _labelled_gauge("process_recent_deaths")
    for node, count in found["recent_deaths"].items():
        deaths.add_metric((node,), count)
    yield deaths
    lag = _labelled_gauge("replica_lag_entries")
    for share in found["storages"]:
        if share["lag_max"] is not None:
            lag.add_metric((share["name"],), share["lag_max"])
    yield lag
    yield from _facts_of_replicas(found)
    trips = _labelled_gauge("round_trip_seconds")
    for node, answer in found["details"].items():
        for storage, ms in answer.get("round_trips_ms", {}).items():
            trips.add_metric((node, storage), ms / 1_000)
    yield trips
    # A storage node on a very slow disk gives no metrics in time, but others hear its heartbeats.
    sync = _labelled_gauge("disk_sync_median_seconds")
    loads = loads_of(found["details"])
    for row in found["processes"]:
        if row["role"] == "storage" and row["state"] not in ("left", "failed"):
            sync.add_metric((row["name"],), loads.get(row["name"], {}).get("fsync_p50_us", 0) / 1e6)
    yield sync
    short = sum(
        one["fully_replicated"] is False and one["known_by"] == "leader"
        for one in found["partitions"]
        if one["id"] != META
    )
    for name, value in (
        ("partitions_underreplicated", short),
        ("problems", len(found["problems"])),
    ):
        yield GaugeMetricFamily(f"zmqim_{name}", HELP[name], value=value)
    if until := (found.get("off_site") or {}).get("complete_until"):
        name, since = "backup_off_site_age_seconds", datetime.fromisoformat(until).timestamp()
        yield GaugeMetricFamily(f"zmqim_{name}", HELP[name], value=time.time() - since)


def _facts_of_replicas(found: Mapping[str, Any]) -> Iterable[Metric]:
    """Yield three metrics for each storage node, summed over its replicas: how many are catching
    up, the bytes that they lack, and the snapshot bytes that have arrived."""
    replicas = [each for one in found["partitions"] for each in (*one["voters"], *one["learners"])]
    for name, field in (
        ("replicas_catching_up", "catching_up"),
        ("replica_lag_bytes", "lag_bytes"),
        ("replica_snapshot_bytes", "snapshot_bytes"),
    ):
        sums: Counter[str] = Counter()
        for replica in replicas:
            sums[replica["name"]] += replica[field] or 0
        family = _labelled_gauge(name)
        for storage, value in sums.items():
            family.add_metric((storage,), value)
        yield family


def _labelled_gauge(name: str) -> GaugeMetricFamily:
    """Return a gauge without samples, with the help text and the labels of its declaration."""
    return GaugeMetricFamily(f"zmqim_{name}", HELP[name], labels=LABELS[name])
