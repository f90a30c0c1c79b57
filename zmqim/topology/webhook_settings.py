"""The settings of the applications that gateways call: webhooks, `[before_send]` and
`[datasource]`."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import ClassVar

from zmqim.base.formats.toml_tables import Table, did_you_mean
from zmqim.limits import (
    HOOK_TIMEOUT_MS,
    HOOK_TIMEOUT_MS_MAX,
    WEBHOOK_TIMEOUT_MS,
    WEBHOOK_TIMEOUT_MS_MAX,
)
from zmqim.releases import V0_2, V0_3, V0_4, V0_8
from zmqim.topology.declarations import (
    NAME_CHECK,
    as_text,
    flag,
    number,
    read_keys,
    string,
    strings,
)
from zmqim.topology.urls import WEBHOOK_SCHEME, faults_of_url, is_webhook, read_http_url

SCHEME = WEBHOOK_SCHEME
MESSAGE_STORED = "msg.notify"
MESSAGE_OFFLINE = "msg.offline"
USER_ONLINE = "user.onlinestatus"
EVENTS = (MESSAGE_STORED, MESSAGE_OFFLINE, USER_ONLINE)
"""The events of a webhook that names none."""
MESSAGE_UPDATED = "msg.updated"
ANNOUNCED = (
    "group.updated",
    "conversation.updated",
    "user.updated",
    "user.erased",
    "report.created",
    "report.resolved",
    "stream.stopped",
)
"""The events that rules announce (`zmqim.chat.features.announcements`)."""
USER_UNREAD = "user.unread"
STATUSES_STALE = "user.onlinestatus.stale"
ALL_EVENTS = (*EVENTS, STATUSES_STALE, MESSAGE_UPDATED, *ANNOUNCED, USER_UNREAD)
GAP = "webhook.gap"
"""The event that reports messages which the webhook missed. `events` cannot switch it off."""
AUTHORIZATION = "authorization_file"

_HAS_LOGIN = re.compile(r"[^/]*//[^/?#]*@")


@dataclass(frozen=True, slots=True)
class AuthorizationFile:
    """The file with the value of the header `Authorization` for an application. Unlike a password
    in a URL, it can change while the gateway runs."""

    secret_file: str
    """Empty if the application gets no such header."""
    owner: str
    secret_env: ClassVar[str] = ""

    @property
    def title(self) -> str:
        """The file's name in messages for the operator."""
        return f"{AUTHORIZATION} of {self.owner}"


def read_authorization(table: Table, key: str) -> str:
    """Read the key `authorization_file` of a table with a `url`."""
    if _HAS_LOGIN.match(table.text("url", "")):
        table.fault(key, "and USER:PASSWORD in the url set the same header: remove one")
    return table.text(key, None)


def _check_event(event: object) -> str:
    if event in ALL_EVENTS:
        return ""
    near = did_you_mean(str(event), ALL_EVENTS)
    return f"there is no event {event!r}{near}; choose from {list(ALL_EVENTS)}"


@dataclass(frozen=True, slots=True)
class WebhookKeys:
    """A webhook is an item of `listeners` that calls your application instead of accepting clients.

    Give a webhook to two gateways or more, so that it still works when one gateway dies. Gateways
    that share a webhook need equal settings, and each of them must reach the application.

    ```toml
    listeners = [{ url = "webhook://127.0.0.1:9000/im", name = "im", secret_file = "hook.secret" }]
    ```
    """

    url: str = string(V0_2, required=True, is_secret=True)
    """`webhook://HOST:PORT/PATH`, where the application accepts a POST.

    The default port is 80, or 443 with `tls`. The URL may have a query, and `USER:PASSWORD@` for
    basic authentication.
    """
    signed: bool = flag(V0_3, True)
    """If false, the requests have no signature, and the webhook has no secret. Then let only the
    gateways reach the application. If true, the webhook needs `secret_file` or `secret_env`."""


@dataclass(frozen=True, slots=True)
class WebhookSettings:
    """The settings of one webhook, without its address."""

    name: str = string(V0_2, required=True, check=NAME_CHECK)
    """The webhook's name. Gateways whose webhooks have the same name share the work.

    Each partition stores under this name how far the webhook has come. So a webhook with a new name
    reports only messages that are stored after its start.
    """
    secret_file: str = string(V0_2)
    """The file with the secret that signs the requests."""
    secret_env: str = string(V0_2)
    """The environment variable with the secret that signs the requests."""
    events: tuple[str, ...] = strings(V0_2, EVENTS, choices=ALL_EVENTS, check=_check_event)
    """The events to report. Each webhook also gets `webhook.gap`. `user.unread` needs the table
    `[reminders]`."""
    timeout_ms: int = number(V0_2, WEBHOOK_TIMEOUT_MS, 1, WEBHOOK_TIMEOUT_MS_MAX)
    """Maximum time for the application's response."""
    tls: bool = flag(V0_2)
    """If true, the gateway uses HTTPS. Without TLS, messages travel unencrypted, and `zmqim check`
    warns if they leave the machine."""
    grpc: bool = flag(V0_3)
    """If true, the gateway calls WuKongIM's gRPC method `/wkhook.WebhookService/SendWebhook`.

    The `url` is then only `webhook://HOST:PORT`. These calls have no signature, so the webhook has
    no secret, no `authorization_file` and no `follow_redirects`. With `tls`, the server must offer
    `h2` by ALPN.
    """
    query: str = field(default="", repr=False)
    """The query of the URL."""
    login: str = field(default="", repr=False)
    """``USER:PASSWORD`` of the URL."""
    follow_redirects: bool = flag(V0_4)
    """If true, the gateway follows up to nine redirects with status 307 or 308, within
    `timeout_ms`. If false, a redirect counts as a rejected event.

    Another host or port gets neither the signature nor `Authorization`. The step from port 80 to
    HTTPS on the same host keeps both.
    """
    skip_typing: bool = flag(V0_4)
    """If true, typing indicators cause no `msg.offline`. These are messages with `no_persist` whose
    JSON payload has `"cmd": "typing"`."""
    authorization_file: str = string(V0_8, read=read_authorization)
    """The file with the value of the header `Authorization` for the webhook's requests."""

    @property
    def title(self) -> str:
        """The webhook's name in messages for the operator."""
        return f"webhook {self.name}"

    @property
    def follows_logs(self) -> bool:
        """True if the webhook reports messages or changes, which it reads from the partitions'
        logs. Only the events for online status and for reminders have other sources."""
        return any(event not in (USER_ONLINE, STATUSES_STALE, USER_UNREAD) for event in self.events)

    def check_rules(self, table: Table) -> None:
        """Check that a signed webhook has a secret, and that gRPC comes without keys for HTTP."""
        is_signed = table.flag("signed", not self.grpc)
        has_secret = "secret_file" in table or "secret_env" in table
        if self.grpc and (is_signed or has_secret):
            table.fault("grpc", "calls over gRPC have no signature: remove `signed` and the secret")
        elif is_signed:
            _check_secret(table, ". If it checks none, write signed = false")
        elif has_secret:
            table.fault("signed", "is false, so the secret has no effect: remove one of them")
        for key in ("follow_redirects", AUTHORIZATION):
            if self.grpc and getattr(self, key):
                table.fault(key, "has no effect with grpc = true: remove one of them")
        if not self.events:
            table.fault("events", "names no event: remove this key to get the usual events")


def _read_hook_url(table: Table, key: str) -> str:
    url = table.text(key, None).rstrip()
    if url and not is_webhook(url):
        table.fault(key, f"{url!r} is not a webhook: webhook://HOST:PORT/PATH")
    elif url:
        for description in faults_of_url(url, {SCHEME}):
            table.fault(key, description)
    return url


def _read_fails_open(table: Table, key: str) -> bool:
    fail = table.text(key, None)
    if fail and fail not in ("open", "closed"):
        table.fault(
            key,
            f'{fail!r} is neither "open" nor "closed". If the application does not answer in time, '
            '"open" sends the message and "closed" refuses it',
        )
    return fail == "open"


@dataclass(frozen=True, slots=True)
class HookSettings:
    """Lets your application approve, change or reject each message before it is stored.

    All gateways call this pre-send hook, for the messages of clients and of backends. The table
    needs `secret_file` or `secret_env`. The gateways follow no redirect.
    """

    url: str = string(V0_2, required=True, read=_read_hook_url)
    """`webhook://HOST:PORT/PATH`, where the application accepts a POST."""
    secret_file: str = string(V0_2)
    """The file with the secret that signs the hook's requests."""
    secret_env: str = string(V0_2)
    """The environment variable with the secret that signs the hook's requests."""
    timeout_ms: int = number(V0_2, HOOK_TIMEOUT_MS, 1, HOOK_TIMEOUT_MS_MAX)
    """Maximum time for the application's response. A message can first wait as long for its
    turn."""
    fails_open: bool = string(
        V0_2, False, key="fail", required=True, choices=("open", "closed"), read=_read_fails_open
    )
    """The fate of a message for which the application gives no usable response in time. With
    `"open"`, the message passes unchecked. With `"closed"`, it gets reason code 15."""
    tls: bool = flag(V0_2)
    """If true, the gateways use HTTPS."""
    authorization_file: str = string(V0_8, read=read_authorization)
    """The file with the value of the header `Authorization` for the hook's requests."""

    @property
    def title(self) -> str:
        """The hook's name in messages for the operator."""
        return "[before_send]"

    def check_rules(self, table: Table) -> None:
        """Check that there is one secret."""
        _check_secret(table)


@dataclass(frozen=True, slots=True)
class DatasourceSettings:
    """Asks your application for further system uids, like WuKongIM's datasource.

    A system uid passes the member list, the blacklist, the whitelist and the send ban of a channel.
    """

    url: str = string(V0_3, required=True, is_secret=True, read=read_http_url)
    """The `http://` or `https://` URL of the application.

    Each gateway posts `{"cmd": "getSystemUIDs", "data": {}}` there once a minute, and expects a
    JSON array of up to 10,000 uids. While that fails, the gateway keeps the last response. It
    follows redirects with status 307 or 308.
    """
    authorization_file: str = string(V0_8, read=read_authorization)
    """The file with the value of the header `Authorization` for the datasource."""


def authorization_of(settings: WebhookSettings | HookSettings) -> AuthorizationFile:
    """Return the place of the header `Authorization` for a webhook or for [before_send]."""
    return AuthorizationFile(settings.authorization_file, settings.title)


def read_settings(table: Table) -> dict[str, str]:
    """Read a webhook's keys, and return them as the settings of a listener. These are all text: a
    true flag is "yes", and the events are joined by commas."""
    usual = {"secret_file": "", "secret_env": "", "tls": ""}
    usual |= {"events": ",".join(EVENTS), "timeout_ms": str(WEBHOOK_TIMEOUT_MS), "name": ""}
    return usual | as_text(read_keys(WebhookSettings, table), table, ",")


def settings_of(settings: Mapping[str, str]) -> WebhookSettings:
    """Return the settings from `read_settings` with their types."""
    return WebhookSettings(
        settings["name"],
        settings["secret_file"],
        settings["secret_env"],
        tuple(settings["events"].split(",")),
        int(settings["timeout_ms"]),
        bool(settings["tls"]),
        "grpc" in settings,
        settings.get("query", ""),
        settings.get("login", ""),
        "follow_redirects" in settings,
        "skip_typing" in settings,
        settings.get(AUTHORIZATION, ""),
    )


def _check_secret(table: Table, advice: str = "") -> None:
    """Note a fault unless the table has exactly one of `secret_file` and `secret_env`. `advice`
    ends the message."""
    if ("secret_file" in table) == ("secret_env" in table):
        table.fault(
            "",
            "needs secret_file (a path) or secret_env (a variable of the gateway's environment), "
            f"and not both: the application checks our signatures with this secret{advice}",
        )
