"""Reports of a process to its supervisor."""

from __future__ import annotations

import os

from zmqim.node.reports import ReportReader, ReportWriter


def test_a_paused_supervisor_learns_that_a_process_serves() -> None:
    """The process writes many log records before it serves."""
    read, write = os.pipe()
    reader, writer = ReportReader(read), ReportWriter(write)
    for size in (3_000, 300, 0):
        for _ in range(1_000):
            writer.record("warning", {"event": "x" * size} if size else {})
    writer.topology()
    writer.ready()
    is_ready, records = reader.read()
    assert is_ready
    assert reader.has_topology
    assert records[0] == {"event": "x" * 3_000}
    reader.close()
    os.close(write)


def test_a_record_with_bytes_that_were_no_text_reaches_the_supervisor() -> None:
    read, write = os.pipe()
    reader = ReportReader(read)
    ReportWriter(write).record("error", {"event": os.fsdecode(b"/data/\xff")})
    assert reader.read() == (False, [{"event": r"/data/\udcff"}])
    reader.close()
    os.close(write)
