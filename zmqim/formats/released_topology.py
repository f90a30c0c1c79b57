"""Tells whether a process of release 0.2 can read a topology.

The table lists what 0.2 knows, so it never changes. A new key needs no entry here.
"""

from __future__ import annotations

from typing import Final
from urllib.parse import urlsplit

_KEYS: Final = {
    "": (
        "cluster id replicas partitions bus_port insecure_bus encrypt_bus api_key_file data host "
        "gateway router storage limits retention before_send trusted_proxies replace_after metrics"
    ),
    "data": "folder",
    "host": "name address",
    "gateway": "name host address listeners",
    "router": "name host address",
    "storage": "name host address zone weight",
    "listeners": (
        "url advertise tls_cert tls_key proxy_protocol key bench pages "
        "name secret_file secret_env events timeout_ms tls"
    ),
    "before_send": "url fail secret_file secret_env timeout_ms tls",
    "retention": (
        "days person group customer_service community community_topic info data temporary live "
        "visitors agent agent_group"
    ),
    "limits": (
        "disk_free_min_bytes disk_free_warn_bytes reserve_file_bytes write_buffer_bytes "
        "segment_bytes audit_days audit_day_ms sessions_max connects_pending_max sends_per_second "
        "send_burst"
    ),
}
"""The keys of each table, by the table's name."""
_EVENTS: Final = ("msg.notify", "msg.offline", "user.onlinestatus")


def is_known_to_0_2(value: object, key: str = "") -> bool:
    """Return True if 0.2 knows all of a valid topology, or of its `value` under `key`."""
    if isinstance(value, dict):
        known = _KEYS.get(key, "").split()
        return all(name in known and is_known_to_0_2(item, name) for name, item in value.items())
    if isinstance(value, list):
        return all(is_known_to_0_2(item, key) for item in value)
    if key == "url":
        return _is_plain_url(str(value).strip())
    return key != "events" or value in _EVENTS


def _is_plain_url(url: str) -> bool:
    """Return True if the URL has a port, and neither a query nor a login."""
    try:
        parts = urlsplit(url)
        return parts.port is not None and not (parts.query or parts.username or parts.password)
    except ValueError:
        return False
