"""The table `[alerts]`."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Final
from urllib.parse import urlsplit

from zmqim.base.formats.toml_tables import Table, did_you_mean
from zmqim.limits import MINUTE_MS
from zmqim.releases import V0_8
from zmqim.topology.declarations import number, string

FORMATS: Final = ("slack", "discord", "telegram", "ntfy", "feishu", "dingtalk", "wecom", "json")
_SIGNED_FORMATS: Final = ("feishu", "dingtalk")


def _check_format(name: str) -> str:
    advice = did_you_mean(name, FORMATS) or f"; choose from {', '.join(FORMATS)}"
    return "" if name in FORMATS else f"there is no format {name!r}{advice}"


def _check_variable(name: str) -> str:
    """The value may be the secret itself, so the error message leaves it out."""
    is_valid = re.fullmatch(r"[A-Za-z_][A-Za-z0-9_]*", name)
    return "" if is_valid else "must be the name of an environment variable, not its value"


def _check_file(name: str) -> str:
    is_valid = name and "://" not in name and "\0" not in name
    return "" if is_valid else "must be the name of a file, not its content"


def _check_public_url(url: str) -> str:
    """Accept an https address with a valid host and port, and without a login or a query."""
    try:
        parts = urlsplit(url)
        is_valid = parts.scheme == "https" and parts.port != 0 and "@" not in parts.netloc
        is_valid = is_valid and bool((parts.hostname or "").encode("idna")) and not parts.query
    except ValueError:
        is_valid = False
    return "" if is_valid else "must be an address such as https://chat.example.com"


@dataclass(frozen=True, slots=True)
class AlertSettings:
    """Sends alerts to your chat tool, and a heartbeat to an outside monitor.

    The table needs an address for alerts, an address for the heartbeat, or both. Anybody who knows
    such an address can post to it. So the table names only the variable or the file that has the
    address. Give each host the same addresses.

    A file can change while `zmqim up` runs, but a new variable needs a restart of `zmqim up`. A
    variable that is set wins over its file. If a file becomes empty or unreadable, the old value
    stays in use, and `zmqim status` has a note. The requests use the proxy in `https_proxy`.
    """

    format: str = string(V0_8, choices=FORMATS, check=_check_format)
    """The service that receives the alerts. Required with `url_env` or `url_file`.

    | format | address |
    |---|---|
    | `slack` | an incoming webhook of Slack, or of a tool that takes `{"text": …}` |
    | `discord` | a channel's webhook |
    | `telegram` | `https://api.telegram.org/botTOKEN/sendMessage?chat_id=NUMBER` |
    | `ntfy` | `https://ntfy.sh/TOPIC`, or `https://USER:PASSWORD@HOST/TOPIC` |
    | `feishu`, `dingtalk` | a custom bot's webhook; give the bot the keyword `zmqim`, or a secret |
    | `wecom` | a group bot's webhook in WeCom (WeChat Work); since 0.9 |
    | `json` | your own receiver, which gets `{"text", "name", "state", "host"}` |

    In `json`, the `state` is `began`, `lasts` or `ended`. A redirect counts as a failure. So does
    a JSON response whose `errcode` or `code` is not 0, 200 to 299, `ok` or `success`. No format
    was tested against the real service, so run `zmqim doctor --test-alert`.
    """
    url_env: str = string(V0_8, check=_check_variable)
    """The environment variable with the address for alerts."""
    secret_env: str = string(V0_8, check=_check_variable)
    """The environment variable with the secret that signs alerts for `feishu` or `dingtalk`."""
    heartbeat_env: str = string(V0_8, check=_check_variable)
    """The environment variable with the address for the heartbeat.

    `zmqim up` calls this address each minute, but only while a gateway runs and each partition has
    a leader with free disk space. With `domain` or `public_url`, zmqim must also answer at the
    public address. If the variable is not set, there is no heartbeat.
    """
    public_url: str = string(V0_8, check=_check_public_url)
    """The `https://` address under which users reach `/me/`. By default it follows from `domain`.

    zmqim checks that this address answers with a valid certificate, and that a WebSocket opens
    there. So the server must be able to reach its own public name.
    """
    minute_ms: int = number(V0_8, MINUTE_MS, 200, MINUTE_MS, internal=True)
    """The length of a minute in all delays of alerts. Tests shorten it."""
    url_file: str = string(V0_8, check=_check_file)
    """The file with the address for alerts."""
    secret_file: str = string(V0_8, check=_check_file)
    """The file with the secret that signs alerts for `feishu` or `dingtalk`."""
    heartbeat_file: str = string(V0_8, check=_check_file)
    """The file with the address for the heartbeat. An empty file means no heartbeat. See
    `heartbeat_env`."""

    @property
    def has_messages(self) -> bool:
        """True if there is an address for alert messages. False if zmqim only sends a heartbeat, a
        regular ping to an outside monitor."""
        return bool(self.url_env or self.url_file)

    def check_rules(self, table: Table) -> None:
        """Check that there is an address, a format for messages, and no useless secret."""
        if "url_env" in table or "url_file" in table:
            table.text("format", None)
        elif "heartbeat_env" not in table and "heartbeat_file" not in table:
            table.fault("", 'needs url_env = "ALERT_URL", heartbeat_env = "HEARTBEAT_URL", or both')
        signing = [key for key in ("secret_env", "secret_file") if key in table]
        is_known = "format" not in table or self.format in FORMATS
        if signing and is_known and self.format not in _SIGNED_FORMATS:
            table.fault(signing[0], "only feishu and dingtalk sign messages: remove this key")
