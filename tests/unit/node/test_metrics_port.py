"""The port for Prometheus, with clients that misbehave."""

from __future__ import annotations

import signal
import socket
import struct
import threading
import urllib.error
import urllib.request
from pathlib import Path

import pytest
import structlog

from tools.ports import free_port
from zmqim.node.folders import DataFolder
from zmqim.node.metrics_port import MetricsPort


def test_a_client_that_leaves_early_prints_nothing(
    tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    port = free_port()
    metrics = MetricsPort(DataFolder(tmp_path), structlog.get_logger())
    metrics.listen(f"127.0.0.1:{port}")
    url = f"http://127.0.0.1:{port}/metrics"
    status = 0
    while status != 503:  # No cluster runs on this folder.
        try:
            urllib.request.urlopen(url, timeout=10)
        except urllib.error.HTTPError as answer:
            status = answer.code
            answer.close()
        except OSError:
            continue  # The port opens in a thread.
    with socket.create_connection(("127.0.0.1", port)) as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    with pytest.raises(urllib.error.HTTPError) as refused:
        urllib.request.urlopen(url, timeout=10)
    refused.value.close()
    metrics.listen("")
    assert "Traceback" not in capfd.readouterr().err


def test_signals_are_left_to_the_main_thread(tmp_path: Path) -> None:
    """So none of them is lost while `zmqim up` changes to another version."""
    metrics = MetricsPort(DataFolder(tmp_path), structlog.get_logger())
    others = set(threading.enumerate())
    metrics.listen(f"127.0.0.1:{free_port()}")
    (thread,) = set(threading.enumerate()) - others
    status = Path(f"/proc/self/task/{thread.native_id}/status").read_text()
    blocked = int(status.partition("SigBlk:")[2].split()[0], 16)
    assert blocked & 1 << signal.SIGTERM - 1
    assert not signal.pthread_sigmask(signal.SIG_BLOCK, ())
    metrics.listen("")
