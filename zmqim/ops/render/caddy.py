"""The configuration of Caddy for a topology with `domain`.

Caddy gets the certificate, and passes only the users' HTTP requests and their WebSocket to the
gateway. The Caddyfile imports three files of the site, which `render` writes only once.
"""

from __future__ import annotations

from typing import Final

from zmqim.topology import Topology
from zmqim.topology.domain import calls_listener, socket_listener, socket_path
from zmqim.topology.http_settings import idle_ms_of

FOLDER: Final = "caddy"
CADDYFILE: Final = f"{FOLDER}/Caddyfile"
DROP_IN: Final = "caddy.service.d/zmqim.conf"
DROP_IN_TEXT: Final = """\
# `zmqim render systemd` wrote this file. Debian's unit leaves Caddy stopped after a crash.

[Unit]
StartLimitIntervalSec=0

[Service]
Restart=on-failure
RestartSec=5
"""

SITE_FILES: Final = {
    f"{FOLDER}/options.caddy": """\
# Your global options of Caddy, such as `email ops@example.com`. `zmqim render` keeps this file.
servers {
\ttimeouts {
\t\tread_header 30s
\t}
}
""",
    f"{FOLDER}/site.caddy": """\
# Your directives for the chat's name. `zmqim render` keeps this file. Put a route into `handle`:
#
# handle /token {
# \treverse_proxy 127.0.0.1:8000
# }
header Strict-Transport-Security "max-age=31536000"
""",
    f"{FOLDER}/other-sites.caddy": """\
# Your other sites on this server. `zmqim render` keeps this file.
#
# www.example.com {
# \treverse_proxy 127.0.0.1:8000
# }
""",
}


def caddyfile(topology: Topology, *, can_reload: bool) -> str:
    """Return the Caddyfile. `caddy reload` needs Caddy's own API on loopback."""
    calls, socket = calls_listener(topology), socket_listener(topology)
    assert calls is not None, "the parser checks this"
    assert socket is not None, "the parser checks this"
    keepalive_ms = idle_ms_of(dict(calls.settings)) * 3 // 4
    admin = "" if can_reload else "\tadmin off\n"
    return f"""\
# `zmqim render` wrote this file. Your own settings go into the files that it imports.
{{
{admin}\
\t# Port 80 stays closed. An authority for certificates can check the name on port 443.
\tauto_https disable_redirects
\timport options.caddy
}}

# Caddy replaces a client's X-Forwarded-For with the client's true address.
{topology.domain} {{
\thandle /me/* {{
\t\t# With this header, the address of an upload is right for a page at any path of this name.
\t\t# Other pages may come through a further proxy, which has its own path.
\t\t@own_page header Origin https://{{hostport}}
\t\trequest_header @own_page X-Zmqim-Prefix /
\t\treverse_proxy {calls.local_address} {{
\t\t\t# A call waits while the gateway restarts.
\t\t\tlb_try_duration 10s
\t\t\t# Caddy closes an idle connection first, so that no call meets a closing one.
\t\t\ttransport http {{
\t\t\t\tkeepalive {keepalive_ms}ms
\t\t\t}}
\t\t}}
\t}}
\thandle {socket_path(topology, socket)} {{
\t\treverse_proxy {socket.local_address}
\t}}
\timport site.caddy
\thandle {{
\t\trespond 404
\t}}
}}

import other-sites.caddy
"""
