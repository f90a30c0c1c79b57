"""The TLS certificate of a listener, and its renewal while the gateway runs.

The topology names two files in PEM format: `tls_cert` with the certificate and the certificates
that signed it, and `tls_key` with the private key. Programs such as certbot replace these files, or
a symbolic link to them. The gateway looks at the files every two seconds and takes over new ones.
If it cannot use the new files, the old certificate stays in use, and `zmqim status` says why.
"""

from __future__ import annotations

import os
import ssl
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final

from cryptography import x509

from zmqim.errors import UsageError
from zmqim.gateway.plugin import GatewayPort
from zmqim.system.paths import absolute_path
from zmqim.topology.values import Gateway, Process

LOOK_SECONDS: Final = 2.0
"""Interval between two looks at the files."""
WARNING_TIME: Final = timedelta(days=14)
"""The operator gets a warning when a certificate expires within this time, or within the last
quarter of its life if that is shorter. Programs that renew certificates do so earlier."""

_PROTECTED: Final = b"ENCRYPTED"
"""This word stands in a PEM file whose private key is protected by a password."""


@dataclass(frozen=True, slots=True)
class Certificate:
    """A certificate with its private key."""

    context: ssl.SSLContext
    """For the connections of clients."""
    begins: datetime
    expires: datetime
    names: tuple[str, ...] = ()
    """The host names and IP addresses of the server. A name can begin with ``*.``."""

    def is_for(self, host: str) -> bool:
        """Return True if clients accept the certificate for a host name or IP address."""
        host = host.lower()
        return any(name in (host, f"*.{host.partition('.')[2]}") for name in self.names)

    def problem(self, now: datetime) -> str:
        """Return a sentence if clients refuse the certificate now or will do so soon. Otherwise
        return an empty string."""
        if now >= self.expires:
            return f"expired on {self.expires:%Y-%m-%d}, so clients refuse it: renew it"
        if now < self.begins:
            return (
                f"is valid only from {self.begins:%Y-%m-%d %H:%M} UTC on, so clients refuse it: "
                "check the clock of this machine"
            )
        left = self.expires - now
        if left < min(WARNING_TIME, (self.expires - self.begins) / 4):
            return f"expires on {self.expires:%Y-%m-%d}, in {left.days} days: renew it"
        return ""


class CertificateFiles:
    """The files of one listener's certificate."""

    def __init__(self, settings: Mapping[str, str]) -> None:
        self.cert = absolute_path(settings["tls_cert"])
        named = settings.get("tls_key", "")
        self.key = absolute_path(named) if named else self.cert

    def load(self) -> Certificate:
        """Return the certificate. Raise `UsageError` if the files are missing or do not fit
        together."""
        content = _content(self.cert, "tls_cert")
        key = content if self.key == self.cert else _content(self.key, "tls_key")
        try:
            [leaf, *_] = x509.load_pem_x509_certificates(content)
        except ValueError:
            raise UsageError(
                f"The file {str(self.cert)!r} (tls_cert) has no certificate in PEM format.",
                hint="A certificate begins with the line -----BEGIN CERTIFICATE-----.",
            ) from None
        if _PROTECTED in key:
            raise UsageError(
                f"The private key in {str(self.key)!r} (tls_key) is protected by a password.",
                hint=f"Write it without one: openssl pkey -in {self.key} -out NEW_FILE",
            )
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.minimum_version = ssl.TLSVersion.TLSv1_2
        context.options |= ssl.OP_NO_RENEGOTIATION
        try:
            context.load_cert_chain(self.cert, self.key, password="")
        except ssl.SSLError as error:
            raise self._misfit(error) from None
        except OSError as error:  # The file was replaced a moment ago.
            raise UsageError(
                f"The files of the certificate {str(self.cert)!r} cannot be read: {error.strerror}."
            ) from None
        try:
            named = leaf.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
            names = tuple(str(name.value).lower() for name in named)
        except (ValueError, x509.ExtensionNotFound):
            names = ()
        return Certificate(context, leaf.not_valid_before_utc, leaf.not_valid_after_utc, names)

    def _misfit(self, error: ssl.SSLError) -> UsageError:
        if error.reason == "KEY_VALUES_MISMATCH":
            return UsageError(
                f"The private key in {str(self.key)!r} (tls_key) does not belong to the first "
                f"certificate in {str(self.cert)!r} (tls_cert).",
                hint="The server's own certificate must be the first one in its file.",
            )
        if self.key == self.cert:
            return UsageError(
                f"The file {str(self.cert)!r} (tls_cert) has no private key.",
                hint="Name the file with the private key: tls_key.",
            )
        return UsageError(
            f"The file {str(self.key)!r} (tls_key) has no usable private key in PEM format "
            f"({error.reason or error}).",
        )

    def marks(self) -> tuple[tuple[int, ...], ...]:
        """Return numbers that differ once another program has replaced or changed a file."""
        return tuple(_marks_of(path) for path in (self.cert, self.key))


class CertificateWatch:
    """Notices renewed certificates of one listener, and tells the operator of problems."""

    def __init__(self, url: str, port: GatewayPort, files: CertificateFiles) -> None:
        """Load the certificate. Raise `UsageError` if that is not possible."""
        self._url = url
        self._port = port
        self._files = files
        self._marks = files.marks()
        self._fault = ""
        """The fault that the last look found in the new files."""
        self._told = ""
        self.certificate = files.load()
        self._tell(self._sentence(datetime.now(UTC)))

    def look(self) -> None:
        """Look at the files, and take over a new certificate."""
        now = datetime.now(UTC)
        marks = self._files.marks()
        if marks == self._marks:
            self._fault = ""
            self._tell(self._sentence(now))
            return
        try:
            found = self._files.load()
            if found.expires <= now < self.certificate.expires:
                raise UsageError(f"The new certificate {found.problem(now)}.")
        except UsageError as error:
            # Other programs write the certificate and the key one after the other. So the operator
            # hears only of a fault that is still there at the next look.
            if error.what == self._fault:
                self._tell(f"{self._url}: {error.what} The old certificate stays in use.")
            self._fault = error.what
            return
        self._marks, self._fault, self.certificate = marks, "", found
        self._port.context.logger.info(
            "took over a renewed certificate",
            listener=self._url,
            expires=f"{found.expires:%Y-%m-%d}",
        )
        self._tell(self._sentence(now))

    def _sentence(self, now: datetime) -> str:
        problem = self.certificate.problem(now)
        return problem and f"the certificate of {self._url} {problem}"

    def _tell(self, problem: str) -> None:
        """Show a problem in `zmqim status`, and write it to the log when it is new."""
        if problem != self._told:
            self._told = problem
            self._port.report(f"certificate of {self._url}", problem)
            if problem:
                self._port.context.logger.warning(problem)


def check_certificates(processes: Iterable[Process]) -> None:
    """Check the certificates of all listeners before a gateway does. Raise a `UsageError` that
    names every fault. The gateways warn of certificates that expire soon."""
    faults: dict[str, str] = {}
    for process in processes:
        for listener in process.listeners if isinstance(process, Gateway) else ():
            if listener.has_tls:
                try:
                    CertificateFiles(dict(listener.settings)).load()
                except UsageError as error:
                    faults[f"{listener.url} of {process.name}: {error.what}"] = error.hint
    if faults:
        raise UsageError("\n".join(faults), hint=next(iter(faults.values())))


def _content(path: Path, key: str) -> bytes:
    try:
        return path.read_bytes()
    except FileNotFoundError:
        raise UsageError(
            f"There is no file {str(path)!r} ({key}).",
            hint="A relative path begins at the folder in which `zmqim up` was started.",
        ) from None
    except OSError as error:
        raise UsageError(
            f"The file {str(path)!r} ({key}) cannot be read: {error.strerror}.",
            hint="The user who starts zmqim must be allowed to read this file.",
        ) from None


def _marks_of(path: Path) -> tuple[int, ...]:
    try:
        found = os.stat(path)
    except OSError:
        return ()
    return found.st_dev, found.st_ino, found.st_size, found.st_mtime_ns
