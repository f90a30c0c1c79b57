"""Writes folders in Pebble's format. A write is (kind, key, value). Later writes are newer."""

import struct
from itertools import count, takewhile
from operator import eq

import cramjam
import google_crc32c

DELETE, SET, RANGE_DELETE = 0, 1, 15
LOG_NUMBER = 900_000
LOG_BLOCK_BYTES = 32_768


def varints(*numbers):
    found = bytearray()
    for number in numbers:
        while number >= 0x80:
            found.append(number & 0x7F | 0x80)
            number >>= 7
        found.append(number)
    return bytes(found)


def string(data):
    return varints(len(data)) + data


def checksum(data):
    crc = google_crc32c.value(data)
    return struct.pack("<I", ((crc >> 15 | crc << 17) + 0xA282EAD8) & 0xFFFFFFFF)


def pieces(items, size):
    return [items[at : at + size] for at in range(0, len(items), size)]


def log_bytes(records, number=None):
    """Return a log with this number, or without a number a manifest."""
    mark = b"" if number is None else struct.pack("<I", number)
    content = bytearray()
    for rest in records:
        is_first = True
        while rest:
            left = LOG_BLOCK_BYTES - len(content) % LOG_BLOCK_BYTES
            bytes_left = left - 7 - len(mark)
            if bytes_left < 0:
                content += bytes(left)
                continue
            part, rest = rest[:bytes_left], rest[bytes_left:]
            kind = (2 if rest else 1) if is_first else (3 if rest else 4)
            checked = bytes([kind + 4 if mark else kind]) + mark + part
            content += checksum(checked) + struct.pack("<H", len(part)) + checked
            is_first = False
    return bytes(content)


def table_bytes(points, ranges, block_keys):
    """Return a table. With more than eight blocks its index has two levels."""
    content = bytearray()

    def add_block(pairs):
        block, before = bytearray(), b""
        for key, value in pairs:
            shared = sum(takewhile(bool, map(eq, before, key)))
            block += varints(shared, len(key) - shared, len(value)) + key[shared:] + value
            before = key
        packed = bytes(cramjam.snappy.compress_raw(block + struct.pack("<II", 0, 1)))
        place = varints(len(content), len(packed))
        content.extend(packed + b"\1" + checksum(packed + b"\1"))
        return place

    index = [(part[-1][0], add_block(part)) for part in pieces(points, block_keys)]
    index_type = 2 if len(index) > 8 else 0
    if index_type:
        index = [(part[-1][0], add_block(part)) for part in pieces(index, 8)]
    properties = [(b"rocksdb.block.based.table.index.type", struct.pack("<I", index_type))]
    meta = [(b"rocksdb.properties", add_block(properties))]
    if ranges:
        meta.append((b"rocksdb.range_del2", add_block(ranges)))
    places = add_block(meta) + add_block(index)
    return content + struct.pack("<B40sI", 1, places, 2) + bytes.fromhex("f09faab3") * 2


def write_store(folder, tables, logged, block_keys=100):
    """Write a table for each list of writes in `tables`, and then `logged` into the log."""
    folder.mkdir(parents=True)
    numbers = count(1)
    edits = [varints(1) + string(b"leveldb.BytewiseComparator") + varints(2, LOG_NUMBER)]
    for table, writes in enumerate(filter(None, tables), 2):
        entries = sorted((key, -next(numbers), kind, value) for kind, key, value in writes)
        points, ranges = [], []
        for key, age, kind, value in entries:
            pair = (key + struct.pack("<Q", -age << 8 | kind), value)
            (ranges if kind == RANGE_DELETE else points).append(pair)
        size = (folder / f"{table:06}.sst").write_bytes(table_bytes(points, ranges, block_keys))
        highest = max([entries[-1][0], *(end for _, end in ranges)])
        bounds = string(entries[0][0] + bytes(8)) + string(highest + bytes(8))
        fields = varints(0, 0, 6) + string(b"\1") + varints(1)
        edits.append(varints(103, 0, table, size) + bounds + fields)
    batches = []
    first = next(numbers)
    for writes in pieces(logged, block_keys):
        batch = struct.pack("<QI", first, len(writes))
        for kind, key, value in writes:
            batch += bytes([kind]) + string(key) + (b"" if kind == DELETE else string(value))
        batches.append(batch)
        first += len(writes)
    (folder / f"{LOG_NUMBER}.log").write_bytes(log_bytes(batches, LOG_NUMBER))
    (folder / "MANIFEST-000001").write_bytes(log_bytes(edits))
    (folder / "marker.manifest.000001.MANIFEST-000001").touch()
    (folder / "marker.format-version.000013.014").touch()
    (folder / "LOCK").touch()
