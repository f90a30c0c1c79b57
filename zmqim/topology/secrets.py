"""The list of all secrets, and of all other files that a topology names: where each one is, who
needs it, and what fails without it.

`check`, `apply`, `join`, `backup`, `doctor`, `render` and docs/reference/secrets.md
follow this list. Certificates, public keys and the list of words count as secrets here, because a
cluster cannot start without them.

The keys that sign access tokens and file addresses follow from the API key and the cluster's id.
So they are not in the list.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from zmqim.base.formats.saved_text import as_seen, read_secret_file
from zmqim.base.system.paths import absolute_path
from zmqim.errors import UsageError
from zmqim.limits import KB, MB
from zmqim.topology.http_settings import wukongim_key_of
from zmqim.topology.parser import API_KEY_VARIABLE
from zmqim.topology.values import Gateway, Listener, Topology

BUS_KEY_VARIABLE: Final = "ZMQIM_BUS_KEY"
"""The bus key, with the same 32 characters or more on all hosts. It wins over the key in the data
folder. Such a key cannot change while the cluster runs."""
SECRET_BYTES_MAX: Final = 256 * KB
"""Maximum size of one secret. When reached: the secret counts as unreadable. Topic: cluster."""
WORDS_FILE_BYTES_MAX: Final = 8 * MB
"""Maximum size of the word filter's file. When reached: the file counts as unreadable.
Topic: cluster."""


@dataclass(frozen=True, slots=True)
class SecretKind:
    """A row of the list. A topology can have several secrets of one kind. The docstring of each row
    is its text in the reference: the form of the secret, and how to change it."""

    name: str
    title: str
    """The words for messages and the manual."""
    keys: tuple[str, ...]
    """The topology keys that name its place, as ``table.key``."""
    is_shared: bool
    """True if all hosts that need the secret need the same value."""
    loss: str
    """The functions that stop working without the old value."""
    data_file: str = ""
    """Its file in the data folder, if the topology names no other place."""
    bytes_max: int = SECRET_BYTES_MAX
    may_be_blank: bool = False
    """True if a file with only white space is valid."""

    def bare(self, content: bytes) -> bytes:
        """Return the content of a secret without the white space around it, unless this kind may be
        blank. An empty result means that the secret is missing."""
        return content if self.may_be_blank else content.strip()


def _keys(table: str) -> tuple[str, str]:
    return f"{table}.secret_file", f"{table}.secret_env"


API_KEY: Final = SecretKind(
    "api_key",
    "API key",
    ("api_key_file",),
    True,
    "backends, access tokens and signed file addresses are refused",
    "secrets/api_key",
)
"""Backends send this key with each request. It also signs access tokens and file addresses. `zmqim
up` creates it at the first start. A key that you choose needs 16 characters or more. The variable
`ZMQIM_API_KEY` wins over the file.

Three steps change the key without a failed request:

| step | effect | first line of the file | second line |
|---|---|---|---|
| `zmqim keys api new` | both keys are valid | `OLD` | `next: NEW` |
| `zmqim keys api use` | the new key signs | `NEW` | `previous: OLD` |
| `zmqim keys api forget` | the old key is invalid | `NEW` | |

Before `forget`, give the new key to your backends. Also wait for `access_seconds` and
`link_seconds` after `use`, so that the old access tokens and file addresses have expired. After a
leak, do not wait: apps log in again by themselves. Invite links keep working, but from `use` on,
their list no longer shows the codes.

For `ZMQIM_API_KEY` or a read-only file, write these lines yourself. `zmqim keys new`, or a file
with only another key, replaces the key without an overlap. A gateway takes that key at its next
start, so restart all gateways at once.
"""
NAMED_KEYS: Final = SecretKind(
    "named_keys",
    "API keys with names",
    (),
    True,
    "backends with such a key are refused",
    "secrets/named_keys.json",
)
"""Further API keys, each with a name and scopes, so that each backend can have its own key.

To change such a key, run `zmqim keys add` with another name, and change the backend. Then run
`zmqim keys revoke` for the old name.
"""
BUS_KEY: Final = SecretKind(
    "bus_key", "bus key", (), True, "the hosts cannot reach each other", "secrets/bus_key"
)
"""This key encrypts the connections between the processes. Anybody who has it can read and write
everything. The variable `ZMQIM_BUS_KEY` wins over the file.

With one host, `zmqim up` creates the key. With several hosts, run `zmqim keys bus new` on the first
host. Processes with different keys reject each other. A new process whose key differs from that of
most of its peers ends with exit code 8.

To change the key, finish each step on all hosts before the next step:

1. Run `zmqim keys bus new` on one host, and copy the file to all other hosts.
2. Run `zmqim keys bus use` on each host. Its processes connect again with the new key.
3. Run `zmqim keys bus forget` on each host. The old key is then invalid.

A host that was down meanwhile needs a copy of the file before it starts. The same steps encrypt a
cluster that runs with `insecure_bus = true`. Afterwards, remove that key from the topology.
"""
JWT_SECRET: Final = SecretKind(
    "jwt",
    "JWT secret",
    (*_keys("jwt"), "jwt.generate_secret"),
    True,
    "logins with JWTs fail",
    "secrets/jwt_secret",
)
"""Your backend signs JWTs with this secret. HS256 needs 32 bytes or more. With the defaults of 0.8,
each line of the file is a secret.

To change it, run `zmqim keys jwt new`, which appends a secret and prints it. Give the new secret to
your backend. When the old JWTs have expired, run `zmqim keys jwt forget`. You can also edit the
file yourself. A removed secret allows no further login, but open connections and access tokens stay
valid.

| the file has | it means |
|---|---|
| CRLF, a byte-order mark, blank lines, blanks around a line | nothing |
| a line that begins with `#`, `//` or `;`, and has a blank | a comment |
| a line that is too short for the algorithms | no secret by itself, with a warning |
| one secret in several lines, as from `openssl rand -base64 64` | still a secret |
| PEM, JSON, or more than 10 lines | no single line is a secret, with a warning |

`zmqim check` and `zmqim status` show the warnings.
"""
JWT_PUBLIC_KEY: Final = SecretKind(
    "jwt_public_key", "JWT public key", ("jwt.public_key_files",), True, "logins with JWTs fail"
)
"""A PEM file with one or more public keys or certificates of the JWTs' issuer. The gateway ignores
the dates of a certificate, and the authorities in a chain.

To change a key, append the new key to the file, and change the issuer. Remove the old key when its
JWTs have expired.
"""
WEB_PUSH_KEY: Final = SecretKind(
    "webpush",
    "Web Push key",
    _keys("webpush"),
    True,
    "browsers get no notifications until they subscribe again",
    "secrets/vapid_key",
)
"""The VAPID key for browsers. `zmqim notifications key FILE` creates one. A key of another tool
works too, as PEM or base64url.

To change it, append a new key to the file. Browsers subscribe with the last key. If a push service
rejects that key, zmqim tries the two keys before it. Remove the old key when your users have
visited again, because zmqim's JavaScript client subscribes again at each user's next visit.
"""
APNS_KEY: Final = SecretKind(
    "apns", "APNs key", _keys("apns"), True, "Apple's devices get no notifications"
)
"""The `.p8` file from Apple. It serves Apple's sandbox too.

To change it, create a second key, and replace the file. A new key has a new id, so write the line
`key_id = NEW3456789` before the key. This line wins over the topology. Then revoke the old key at
Apple.
"""
FCM_KEY: Final = SecretKind(
    "fcm", "FCM key", _keys("fcm"), False, "Android devices get no notifications"
)
"""The JSON key of a service account, which also names the Firebase project.

To change it, create a second key, and replace the file. Then delete the old key at Google.
"""
PROXY_ADDRESS: Final = SecretKind(
    "proxy",
    "address of the proxy",
    ("notifications.proxy_file", "notifications.proxy_env"),
    False,
    "browsers and phones get no notifications",
)
"""The URL of the HTTP proxy for push services, with its login.

To change the login, add a second one at the proxy, and replace the file. New connections use the
new login.
"""
VENDOR_SECRET: Final = SecretKind(
    "notification_webhook",
    "secret of the notification webhook",
    _keys("webhook"),
    True,
    "the application refuses notifications",
)
"""The secret that signs the requests of `[notifications.webhook]`. It has the form of a webhook
secret, and changes in the same way."""
WEBHOOK_SECRET: Final = SecretKind(
    "webhook", "webhook secret", _keys("listeners"), True, "the application refuses events"
)
"""The secret that signs a webhook's requests, with 16 characters or more. The file has one secret.

To change it, let the application accept both secrets. Then replace the file on each host, and
remove the old secret from the application.
"""
BEFORE_SEND_SECRET: Final = SecretKind(
    "before_send",
    "before_send secret",
    _keys("before_send"),
    True,
    "the application refuses to check messages",
)
"""The secret that signs the requests of `[before_send]`. It has the form of a webhook secret, and
changes in the same way."""
AUTHORIZATION: Final = SecretKind(
    "authorization",
    "token for the application",
    tuple(
        f"{table}.authorization_file"
        for table in ("listeners", "before_send", "datasource", "webhook")
    ),
    True,
    "the application refuses the gateways' requests",
)
"""The value of the header `Authorization` for your application, such as `Bearer TOKEN`. The `url`
must then have no `USER:PASSWORD@`.

It changes like a webhook secret. So prefer it to a password in the URL, whose change restarts the
gateways.
"""
BUCKET_KEYS: Final = SecretKind(
    "files", "S3 keys", _keys("files"), False, "uploads and downloads fail"
)
"""One line `ACCESS_KEY_ID:SECRET_ACCESS_KEY`. With `credentials = "session"`, the line is
`ACCESS_KEY_ID:SECRET_ACCESS_KEY:SESSION_TOKEN`. If the keys are in a variable, commands such as
`zmqim backup` need that variable too.

To change the keys, create a second pair, and replace the file. Delete the old pair after
`link_seconds`. Rewrite a session token before it expires. A command reads the file only when it
opens the bucket, so a token must outlast a backup.
"""
WUKONGIM_KEY: Final = SecretKind(
    "wukongim_key",
    "WuKongIM key",
    ("listeners.wukongim_key_file", "listeners.wukongim_key_env"),
    True,
    "backends with this key are refused",
)
"""Keys that allow only WuKongIM's endpoints, like WuKongIM's `managerToken`. Each line is a key. A
single key can have any length.

To change it, add a line with 16 characters or more, and change the backends. Then remove the old
line.
"""
TLS_CERTIFICATE: Final = SecretKind(
    "tls_cert", "TLS certificate", ("listeners.tls_cert",), False, "clients cannot connect with TLS"
)
"""The server's certificate with its chain, as PEM. `zmqim status` warns 14 days before it expires.
`zmqim up` does not start with unusable files.

To renew it, replace the files. New connections get the new certificate within seconds. The old
certificate stays in use if clients would reject the new one because of its dates, its name, its
chain or its authority. To use such a certificate anyway, restart the gateway.
"""
TLS_KEY: Final = SecretKind(
    "tls_key", "TLS key", ("listeners.tls_key",), False, "clients cannot connect with TLS"
)
"""The certificate's private key, as PEM without a password. Replace it together with the
certificate."""
WORDS: Final = SecretKind(
    "words",
    "list of words",
    ("public.words_file",),
    False,
    "the gateways do not start",
    bytes_max=WORDS_FILE_BYTES_MAX,
    may_be_blank=True,
)
"""The words and phrases that the word filter rejects or reports, one in each line. The file may
have 8 MB. zmqim ships no list, and masks nothing. Use no list if your clients encrypt their
payloads. To change the list, edit the file.

```text
# Without a prefix, the text is rejected.
buy followers
report: crypto
allow: poker face
```

With `report:`, zmqim stores the text, and files an abuse report with the reason `words`. `allow:`
marks a harmless phrase that contains a listed word. Inside this phrase, the word does not count.

The filter searches all strings of a message, an edit, a reaction, a profile, a group and a stream,
and the names of files. It ignores case, width, invisible characters, Markdown's marks, and Cyrillic
or Greek letters that look Latin. It finds only whole words, except in Chinese, Japanese, Korean and
Thai. It does not see through `b a d` or `b4d`. List plurals and traditional characters yourself.

| entry | rejects | lets pass |
|---|---|---|
| `a$$`, `18+`, `t.me` | the same signs | "a", "18:30", "isn't me" |
| `buy now`, `buy-now` | both words, with any signs between them | "buy nowhere" |
| `- casino`, `[casino]`, `casino!` | the word, even without these marks | "casinos" |
| `naz!`, `[url]` (fewer than five letters) | the entry with its signs | "naz", "url" |
| `"buy now!"` in quotes | the entry with its signs | "buy now" |
| `casino*`, `*casino*` | "casino" | "casinos", with a warning |
| `f***`, `as*`, `*hit` | the entry with its stars | "F", "as", "hit" |
| `cok` | a mix of Latin and Cyrillic letters | the Russian word that looks the same |
| `sik`, `ass` | "SIK", "ASS" | Turkish "sık", German "aß" |

zmqim also reads lists that you download. `zmqim check` and `zmqim up` say how many words they have
read, and warn of ambiguous lines.

| the file has | zmqim reads |
|---|---|
| UTF-8, UTF-16 or UTF-32 | the text |
| GBK, Big5, Shift JIS, EUC-KR, Windows-1251 or -1252 | its best guess, with a warning |
| commas, semicolons, bars or tabs in most lines | each word between them |
| a comma in a few lines | one phrase, with a warning unless it is in quotes |
| bullets or numbers before most lines | the entries without them |
| a table with a header, numbers or categories | the column with the words, with a warning |
| a JSON array | its strings |
| a JSON object | the strings of its arrays; `allow` and `report` count as prefixes |
| a line with only punctuation | nothing, with a warning |
"""
ALERT_ADDRESS: Final = SecretKind(
    "alert_url",
    "address for alerts",
    ("alerts.url_file", "alerts.url_env"),
    False,
    "nobody hears of a problem",
)
"""The URL to which `zmqim up` posts alerts. The cluster also starts without it.

To change it, create a second address, and replace the file. Then delete the old address.
"""
ALERT_SECRET: Final = SecretKind(
    "alert_secret", "secret for alerts", _keys("alerts"), False, "alerts are refused"
)
"""The secret that signs alerts for Feishu or DingTalk. To change it, replace the file."""
HEARTBEAT_ADDRESS: Final = SecretKind(
    "heartbeat_url",
    "address for the heartbeat",
    ("alerts.heartbeat_file", "alerts.heartbeat_env"),
    False,
    "no monitor notices a dead server",
)
"""The URL that `zmqim up` calls each minute while the chat works. It changes like the address for
alerts."""

KINDS: Final = (
    API_KEY, NAMED_KEYS, BUS_KEY, JWT_SECRET, JWT_PUBLIC_KEY, WEB_PUSH_KEY, APNS_KEY, FCM_KEY,
    PROXY_ADDRESS, VENDOR_SECRET, WEBHOOK_SECRET, BEFORE_SEND_SECRET, AUTHORIZATION, BUCKET_KEYS,
    WUKONGIM_KEY, TLS_CERTIFICATE, TLS_KEY, WORDS, ALERT_ADDRESS, ALERT_SECRET, HEARTBEAT_ADDRESS,
)  # fmt: skip
"""A secret in a file can change while the cluster serves. The old and the new value overlap, so no
request fails and nobody is logged out.

- A relative path begins at the folder in which `zmqim up` starts.
- Gateways read a changed file within seconds. If the file is corrupt, they keep the old value, and
  `zmqim status` names the file.
- With several hosts, copy the file to the other hosts after each step. `zmqim status` names a
  secret on which the hosts do not agree.
- A secret in an environment variable changes only with `zmqim down` and `zmqim up`. With several
  hosts, do that host by host for each step.
- A password in a URL is part of the topology, so each backup has it. It changes with `zmqim apply`.
- `zmqim backup create --with-secrets` saves all secrets. Run it after a change, or a restore can
  bring back the old value.
- `zmqim join` brings the API keys and the bus key to a new host, and you copy the other secrets.
  `zmqim doctor` names those that a host lacks.
"""
_OF_SERVICES: Final = {
    "webpush": WEB_PUSH_KEY,
    "apns": APNS_KEY,
    "fcm": FCM_KEY,
    "webhook": VENDOR_SECRET,
}


@dataclass(frozen=True, slots=True)
class Secret:
    """One secret of a topology. If it has a variable and a file, a variable that is set wins."""

    kind: SecretKind
    hosts: tuple[str, ...]
    """The hosts that read the secret."""
    file: str = ""
    """The file as the topology names it. A relative path begins at the folder of `zmqim up`."""
    variable: str = ""
    label: str = ""
    """Tells secrets of one kind apart: a webhook's name, an app, or else the file or variable."""
    is_required: bool = True
    """False if `zmqim up` starts without the secret, or creates it."""

    @property
    def name(self) -> str:
        """The name for programs, such as ``jwt`` or ``webhook:im``. No other secret has it."""
        return f"{self.kind.name}:{self.label}" if self.label else self.kind.name

    @property
    def title(self) -> str:
        """The name for people, such as ``JWT secret`` or ``webhook secret im``."""
        return f"{self.kind.title} {self.label}".rstrip()

    @property
    def is_in_data(self) -> bool:
        """True if the secret's file is in the data folder, because the topology names no other
        place. The API key and the bus key always have a variable, and fall back to this file."""
        return not self.file and (not self.variable or self.kind in (API_KEY, BUS_KEY))

    def path(self, data: Path) -> Path | None:
        """Return the secret's file, or None if it has only a variable. `data` is the data
        folder."""
        if self.is_in_data:
            return data / self.kind.data_file
        return absolute_path(self.file) if self.file else None

    def place(self, data: Path) -> str:
        """Return the words for the place from which this process would read the secret."""
        path = self.path(data)
        return f"the variable {self.variable}" if path is None or self._given() else str(path)

    def value(self, data: Path) -> str:
        """Return the secret without the white space around it, or "" if it is missing. Raise
        UsageError if its file cannot be read."""
        path = self.path(data)
        if path is None or self._given():
            return self._given()
        return read_secret_file(path, f"The {self.kind.title} in")

    def content(self, data: Path) -> bytes:
        """Return the secret's bytes: those of its variable if that is set, or else the exact bytes
        of its file; b"" if it is missing. Read at most one byte more than the maximum size, so that
        the caller notices a file that is too large."""
        path = self.path(data)
        if path is None or self._given():
            return os.fsencode(self._given())
        try:
            with path.open("rb") as file:
                blank = b"\n" if self.kind.may_be_blank else b""  # No bytes would mean no file.
                return file.read(self.kind.bytes_max + 1) or blank
        except FileNotFoundError:
            return b""
        except OSError as error:
            raise UsageError(f"{path} cannot be read: {error.strerror}.") from None

    def _given(self) -> str:
        """Return the value of the secret's environment variable, or "" if it is not set."""
        return as_seen(os.environ.get(self.variable, "")) if self.variable else ""


def secrets_in(topology: Topology, host: str = "") -> list[Secret]:
    """Return the secrets of a cluster in the order of `KINDS`, or only those that `host` reads. A
    secret that several gateways use appears once, with all their hosts."""
    found: dict[str, Secret] = {}
    for one in _of_cluster(topology):
        earlier = found.get(one.name, one)
        found[one.name] = replace(one, hosts=tuple(dict.fromkeys(earlier.hosts + one.hosts)))
    wanted = [one for one in found.values() if not host or host in one.hosts]
    return sorted(wanted, key=lambda one: KINDS.index(one.kind))


def secrets_of_alerts(topology: Topology) -> Iterator[Secret]:
    """Yield the secrets that `[alerts]` names."""
    hosts = tuple([one.name for one in topology.hosts])
    if alerts := topology.alerts:
        for kind, file, variable in (
            (ALERT_ADDRESS, alerts.url_file, alerts.url_env),
            (ALERT_SECRET, alerts.secret_file, alerts.secret_env),
            (HEARTBEAT_ADDRESS, alerts.heartbeat_file, alerts.heartbeat_env),
        ):
            if file or variable:  # The chat must also serve while nobody hears of its problems.
                yield Secret(kind, hosts, file, variable, is_required=False)


def needed_for_alerts(topology: Topology) -> list[Secret]:
    """Return the secrets without which nobody hears of a problem. The heartbeat is optional, unless
    it is the only address."""
    secrets = list(secrets_of_alerts(topology))
    return secrets[:1] + [one for one in secrets[1:] if one.kind is ALERT_SECRET]


def alert_warnings(topology: Topology) -> list[str]:
    """Return a warning for each needed secret of `[alerts]` that this process does not find."""
    found = []
    for secret in needed_for_alerts(topology):
        with suppress(UsageError):
            if secret.value(Path()):
                continue
        found.append(
            f"nobody would hear of a problem, because the {secret.title} is missing: put it into"
            f" {secret.place(Path())}"
        )
    return found


def _of_cluster(topology: Topology) -> Iterator[Secret]:
    """Yield all secrets of a topology, some of them several times. On a single host, zmqim can
    create the API key and the bus key itself, so they need not exist yet."""
    hosts = tuple([one.name for one in topology.hosts])
    has_peers = len(hosts) > 1
    file = topology.api_key_file
    yield Secret(API_KEY, hosts, file, API_KEY_VARIABLE, is_required=has_peers or bool(file))
    yield Secret(NAMED_KEYS, hosts, is_required=False)
    needs_bus_key = has_peers and topology.needs_bus_key
    yield Secret(BUS_KEY, hosts, "", BUS_KEY_VARIABLE, is_required=needs_bus_key)
    yield from secrets_of_alerts(topology)
    for gateway in topology.gateways:
        yield from _of_gateway(topology, gateway)
        for listener in gateway.listeners:
            yield from _of_listener(listener, (gateway.host,))


def _of_gateway(topology: Topology, gateway: Gateway) -> Iterator[Secret]:
    """Yield the secrets that a gateway needs besides those of its listeners. Only the `notifiers`,
    the gateways that send push notifications, need the secrets of the push services."""
    hosts = (gateway.host,)
    if jwt := topology.jwt:
        if jwt.secret_file or jwt.secret_env:
            yield Secret(JWT_SECRET, hosts, jwt.secret_file, jwt.secret_env)
        if jwt.generate_secret:
            yield Secret(JWT_SECRET, hosts, is_required=False)
        for file in jwt.public_key_files:
            yield Secret(JWT_PUBLIC_KEY, hosts, file, label=file)
    if topology.words_file:
        yield Secret(WORDS, hosts, topology.words_file)
    if hook := topology.before_send:
        yield Secret(BEFORE_SEND_SECRET, hosts, hook.secret_file, hook.secret_env)
    for file in (hook.authorization_file if hook else "", topology.datasource_authorization_file):
        if file:
            yield Secret(AUTHORIZATION, hosts, file, label=file)
    if (files := topology.files) and files.bucket and not files.has_role:
        yield Secret(BUCKET_KEYS, hosts, files.secret_file, files.secret_env)
    for one in topology.notifications.tables if topology.notifications else ():
        kind = _OF_SERVICES[one.name]
        # Each gateway gives browsers the public half of the key for Web Push.
        if gateway.name in topology.notifiers or kind is WEB_PUSH_KEY:
            yield Secret(kind, hosts, one.secret_file, one.secret_env, one.label, one.names_key)
    if (sending := topology.notifications) and gateway.name in topology.notifiers:
        if sending.proxy_file or sending.proxy_env:
            yield Secret(PROXY_ADDRESS, hosts, sending.proxy_file, sending.proxy_env)
        if sending.webhook and (file := sending.webhook.authorization_file):
            yield Secret(AUTHORIZATION, hosts, file, label=file)


def _of_listener(listener: Listener, hosts: tuple[str, ...]) -> Iterator[Secret]:
    settings = dict(listener.settings)
    if listener.connects and (settings["secret_file"] or settings["secret_env"]):
        file, variable = settings["secret_file"], settings["secret_env"]
        yield Secret(WEBHOOK_SECRET, hosts, file, variable, settings["name"])
    if file := settings.get("authorization_file", ""):
        yield Secret(AUTHORIZATION, hosts, file, label=file)
    if key := wukongim_key_of(settings):
        file, variable = key.secret_file, key.secret_env
        yield Secret(WUKONGIM_KEY, hosts, file, variable, file or variable)
    for kind in (TLS_CERTIFICATE, TLS_KEY):
        if file := settings.get(kind.name, ""):
            yield Secret(kind, hosts, file, label=file)
