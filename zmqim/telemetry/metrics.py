"""The metrics of one process, in the text format of Prometheus.

Cores count in plain integers, because a labelled Prometheus counter costs more than the counted
work. `Metrics.counters`, `Metrics.gauges` and `Metrics.durations` publish these integers, and make
text only when somebody asks. Plug-ins may use `counter`, `gauge` and `histogram` for rare events.

`zmqim.telemetry.names` has the help texts.
"""

from __future__ import annotations

import os
import re
import resource
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from itertools import accumulate
from typing import TYPE_CHECKING, Final

from zmqim.telemetry.durations import BOUNDS_MS, Durations
from zmqim.telemetry.memory import resident_bytes, virtual_bytes
from zmqim.telemetry.names import HELP

if TYPE_CHECKING:
    from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, Metric

Reader = Callable[[], Mapping[str, float]]
"""A function that returns values by name, for example ``{"frames_dropped": 3}``."""
_BOUNDS_S: Final = (*[f"{bound / 1000:g}" for bound in BOUNDS_MS], "+Inf")
_NOT_IN_NAMES: Final = re.compile(r"[^a-zA-Z0-9_:]")


class Metrics:
    """The metrics of one process."""

    def __init__(self) -> None:
        self._readers: list[Callable[[], Iterable[str]]] = []
        """Each returns the text of some metrics."""
        self._registry: CollectorRegistry | None = None

    @property
    def registry(self) -> CollectorRegistry:
        """The registry for plug-ins. It has all metrics of the process."""
        if self._registry is None:
            # The library takes 4 MB of memory, and most processes have no such metrics.
            from prometheus_client import CollectorRegistry

            self._registry = CollectorRegistry()
            self._registry.register(self)
        return self._registry

    def collect(self) -> Iterable[Metric]:
        """Return the metrics of the readers. The registry calls this method."""
        from prometheus_client.parser import text_string_to_metric_families

        return text_string_to_metric_families(self._text())

    def counter(self, name: str, text: str, labels: Sequence[str] = ()) -> Counter:
        """Return a counter for rare events."""
        from prometheus_client import Counter

        return Counter(f"zmqim_{name}", text, labels, registry=self.registry)

    def gauge(self, name: str, text: str, labels: Sequence[str] = ()) -> Gauge:
        """Return a gauge for a value that changes rarely."""
        from prometheus_client import Gauge

        return Gauge(f"zmqim_{name}", text, labels, registry=self.registry)

    def histogram(
        self, name: str, text: str, buckets: Sequence[float], labels: Sequence[str] = ()
    ) -> Histogram:
        """Return a histogram of durations or sizes. `buckets` are in seconds or bytes."""
        from prometheus_client import Histogram

        return Histogram(f"zmqim_{name}", text, labels, buckets=buckets, registry=self.registry)

    def counters(self, prefix: str, text: str, read: Reader) -> None:
        """Publish the counts of a core: ``zmqim_<prefix>_<key>_total`` for each key of `read()`.

        `text` is the help of the metrics that `zmqim.telemetry.names` does not know.
        """
        self._readers.append(partial(_texts_of, "counter", "_total", prefix, text, read))

    def gauges(self, prefix: str, text: str, read: Reader) -> None:
        """Publish the sizes of a core: ``zmqim_<prefix>_<key>`` for each key of `read()`."""
        self._readers.append(partial(_texts_of, "gauge", "", prefix, text, read))

    def durations(self, name: str, durations: Durations) -> None:
        """Publish a histogram of a core, whose name ends with ``_seconds``."""

        def texts() -> Iterable[str]:
            counts = list(accumulate(durations.counts))
            buckets = zip(_BOUNDS_S, counts, strict=True)
            samples: dict[str, float] = {
                f'_bucket{{le="{bound}"}}': count for bound, count in buckets
            }
            samples |= {"_count": counts[-1], "_sum": durations.total_ms / 1000}
            yield _text_of("histogram", f"zmqim_{name}", HELP[name], samples)

        self._readers.append(texts)

    def about_process(self, build: str, *, compiled: bool) -> None:
        """Publish the build, and the memory, processor time and open files of this process."""
        labels = f'{{compiled="{"yes" if compiled else "no"}",version="{build}"}}'
        about_build = _text_of("gauge", "zmqim_build_info", HELP["build_info"], {labels: 1})
        started = time.time()
        self._readers.append(lambda: [about_build, *_process_texts(started)])

    def exposition(self) -> bytes:
        """Return all metrics in the text format of Prometheus."""
        if self._registry is None:
            return self._text().encode()
        from prometheus_client import generate_latest

        return generate_latest(self._registry)

    def _text(self) -> str:
        return "".join([text for read in self._readers for text in read()])


def _texts_of(kind: str, end: str, prefix: str, text: str, read: Reader) -> Iterable[str]:
    for key, value in read().items():
        # A plug-in chooses its own names, and one bad name would make the whole page unreadable.
        name = _NOT_IN_NAMES.sub("_", f"{prefix}_{key}").removesuffix(end)
        yield _text_of(kind, f"zmqim_{name}{end}", HELP.get(name, text), {"": value})


def _process_texts(started: float) -> Iterable[str]:
    """Return the metrics that Prometheus expects of every process."""
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    try:
        files = len(os.listdir("/proc/self/fd"))
    except OSError:
        files = files_max  # The list needs a descriptor too.
    gauges = {
        "virtual_memory_bytes": ("Virtual memory size in bytes.", virtual_bytes()),
        "resident_memory_bytes": ("Resident memory size in bytes.", resident_bytes()),
        "start_time_seconds": ("Start time of the process, in seconds since 1970.", started),
        "open_fds": ("Number of open files.", files),
        "max_fds": ("Maximum number of open files.", files_max),
    }
    for name, (text, value) in gauges.items():
        yield _text_of("gauge", f"process_{name}", text, {"": value})
    text = "User and system processor time in seconds."
    yield _text_of("counter", "process_cpu_seconds_total", text, {"": time.process_time()})


def _text_of(kind: str, name: str, text: str, samples: Mapping[str, float]) -> str:
    """Return one metric. The keys of `samples` follow the name, such as ``_count``."""
    shown = text.replace("\\", r"\\").replace("\n", r"\n")
    lines = [f"{name}{end} {float(value)}\n" for end, value in samples.items()]
    return f"# HELP {name} {shown}\n# TYPE {name} {kind}\n{''.join(lines)}"
