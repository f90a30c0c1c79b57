"""Signatures for the addresses of files, and secrets for the links into groups."""

from __future__ import annotations

import hmac
from functools import cached_property

from zmqim.gateway.plugin import GatewayPort
from zmqim.http_api.serving.signing_key import signing_key


class Signer:
    """Signs short-lived addresses. Its key follows from the API key, so all gateways have it."""

    def __init__(self, port: GatewayPort) -> None:
        self._context = port.context

    @cached_property
    def _key(self) -> bytes:
        salt = b"file addresses" + self._context.topology.cluster_id
        return signing_key(self._context.api_key, salt)

    def access_to(self, file_id: str, expiry_ms: int) -> str:
        """Return the parameter `access` for a file and its thumbnail."""
        return f"{expiry_ms}.{self._signature(file_id, str(expiry_ms))}"

    def allows(self, access: str, file_id: str, wall_ms: int) -> bool:
        """Return True if `access` is for this file, and has not expired."""
        expiry, _, signature = access.partition(".")
        expected = self._signature(file_id, expiry)
        return hmac.compare_digest(signature.encode(), expected.encode()) and wall_ms < int(expiry)

    def secret_of_link(self, channel_id: str, link_id: str) -> bytes:
        """Return the secret of a link into a group, so that no storage must keep it."""
        return hmac.digest(self._key, f"link.{link_id}.{channel_id}".encode(), "sha256")

    def _signature(self, file_id: str, expiry: str) -> str:
        return hmac.digest(self._key, f"{expiry}.{file_id}".encode(), "sha256")[:16].hex()
