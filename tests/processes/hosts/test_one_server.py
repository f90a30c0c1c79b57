"""An operator follows docs/start/one-server.md with `--systemd`, and loses the server.

zmqim, restic and Caddy are real, and Caddy signs its own certificates. tests/unit/one_server_script
has the script's rules, and tests/deployments runs the page with real Compose and systemd.
"""

import json
import re
import shlex
import socket
import ssl
import time
from contextlib import ExitStack, closing
from http.client import HTTPSConnection

import pytest
from helpers.deployments.manual import one_server
from helpers.machine.restic_key import create_repository
from helpers.machine.servers import Site
from helpers.signed_jwts import signed_jwt

DOMAIN, ORIGIN = "chat.example.com", "https://www.example.com"
DATA = "--data /var/lib/zmqim"
REPOSITORY = "/var/repository"
PASSWORD = "it's $HOME #1 & more"
SECRETS = f"export RESTIC_PASSWORD={shlex.quote(PASSWORD)}"
OPTIONS = "/etc/zmqim/systemd/caddy/options.caddy"
ROOT_CERTIFICATE = "/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"
NO_AUTHORITY = "local_certs\nskip_install_trust\n"
BARE = "rm /etc/caddy/Caddyfile; install -d -o caddy /var/lib/caddy"
"""Gives a server what Debian's package would."""


def command(name):
    found = getattr(one_server(), name)
    return re.sub(r"s3:\S+", REPOSITORY, found).replace("one-server", "one-server --systemd")


class Visitor:
    """A browser on the internet, for which the name points to `host`."""

    def __init__(self, site, host):
        self._site, self._address = site, f"10.0.0.{host[-1]}"
        self._tls = ssl.create_default_context(
            cadata=site.run(f"ssh {host} cat {ROOT_CERTIFICATE}")
        )

    def connect(self, port=443):
        with self._site.network():
            return socket.create_connection((self._address, port), timeout=60)

    def ask(self, path, body=None, **headers):
        """Return the answer, with its connection still open."""
        connection = HTTPSConnection(DOMAIN)
        connection.sock = self._tls.wrap_socket(self.connect(), server_hostname=DOMAIN)
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        connection.request("GET" if body is None else "POST", path, body, headers)
        return connection, connection.getresponse()

    def call(self, path, body=None, token=""):
        connection, answer = self.ask(path, body, Origin=ORIGIN, Authorization=f"Bearer {token}")
        with closing(connection):
            return answer.status, answer.read(), answer.headers["access-control-allow-origin"]

    def log_in(self, token):
        login = json.dumps({"uid": "ann", "token": token, "device_flag": 1})
        status, body, allowed = self.call("/me/login", login)
        assert (status, allowed) == (200, ORIGIN), body
        return json.loads(body)


def check_only_the_users_paths_are_open(visitor, api_key):
    assert visitor.call("/me/components/index.js")[0] == 200
    for path in ("/", "/health", "/route", "/console/", "/me/../route", "/me/%2e%2e/route"):
        assert visitor.call(path, token=api_key)[0] == 404, path
    for port in (80, 2019, 5001, 5002, 5100, 5200, 5300, 5600):
        with pytest.raises(ConnectionRefusedError):
            visitor.connect(port)


def check_only_an_own_page_gets_the_whole_path_of_an_upload(visitor, token):
    """A page of another origin may come through a further proxy, which has its own path."""
    tus = {"Tus_Resumable": "1.0.0", "Upload_Length": "6", "Authorization": f"Bearer {token}"}
    path = "/me/file/uploads?channel_id=ann&channel_type=1&client_msg_no=b"
    for headers, folder in (
        ({"Origin": f"https://{DOMAIN}"}, "/me/file/uploads"),
        ({"Origin": ORIGIN}, "uploads"),
        ({"Origin": ORIGIN, "X_Zmqim_Prefix": "/chat"}, "/chat/me/file/uploads"),
        ({}, "uploads"),
    ):
        connection, answer = visitor.ask(path, b"", **tus, **headers)
        with closing(connection):
            assert answer.status == 201, answer.read()
            assert answer.headers["location"].rpartition("/")[0] == folder, headers


def check_sockets_count_for_the_true_address(site, visitor):
    """Loopback has no bound, and each named address would have its own."""
    upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec_WebSocket_Version": "13"}
    upgrade["Sec_WebSocket_Key"] = "A" * 22 + "=="
    with ExitStack() as stack:
        for number in range(3):
            connection, answer = visitor.ask("/im", **upgrade, X_Forwarded_For=f"10.9.0.{number}")
            stack.enter_context(closing(connection))
            assert stack.enter_context(answer).status == 101
        metrics = site.run("curl -sS http://127.0.0.1:5300/metrics")
    assert re.findall(r"(?m)^zmqim.*connections_of_address_refused.* (\d+)", metrics) == ["1"]


@pytest.mark.needs_root
@pytest.mark.needs_caddy
@pytest.mark.needs_restic
def test_the_server_is_public_and_returns_from_its_repository(tmp_path):
    names = {"/etc/hosts": f"127.0.0.1 localhost\n10.0.0.1 {DOMAIN}\n"}
    names["/etc/resolv.conf"] = "nameserver 127.0.0.1\n"
    create_repository(tmp_path / "repository", PASSWORD)
    with closing(Site(tmp_path / "site", "10.0.0", names)) as site:
        site.run(f"""{BARE}; cp -r {tmp_path}/repository {REPOSITORY}
            mkdir -p $(dirname {OPTIONS}); printf '{NO_AUTHORITY}' > {OPTIONS}""")
        (secret,) = re.findall(r"CHAT_JWT_SECRET=(\w+)", site.run(command("install")))
        found = site.run(f"SSL_CERT_FILE={ROOT_CERTIFICATE} zmqim doctor {DATA} || true")
        for check in ("certificate", "login", "socket", "upload", "backend's API"):
            assert re.search(rf"(?m)^ok +{check} ", found), found

        api_key = site.run("cat /var/lib/zmqim/secrets/api_key").strip()
        claims = {"iss": "app", "aud": "chat", "sub": "ann", "iat": int(time.time())}
        token = signed_jwt(claims | {"exp": int(time.time()) + 3_600}, secret)
        visitor = Visitor(site, "host-1")
        login = visitor.log_in(token)
        assert login["wss_addr"] == f"wss://{DOMAIN}/im"
        upload = "/me/file/upload?channel_id=ann&channel_type=1&client_msg_no=a"
        status, body, _ = visitor.call(upload, b"a file", login["access_token"])
        assert status == 200, body
        file = json.loads(body)["url"]
        check_only_an_own_page_gets_the_whole_path_of_an_upload(visitor, login["access_token"])
        services = visitor.call("/me/notifications/services", b"{}", login["access_token"])
        assert b"vapid_public_key" in services[1]

        caddy = site.run("cat /var/lib/caddy.pid")
        site.run(f"""sed -i 's/^# metrics/metrics/; /^.public/a logins_per_address = 2' \\
                /etc/zmqim/topology.toml
            {SECRETS} ALERT_URL='http://127.0.0.1:9/?a=$b&c'; {command("off_site")}""")
        assert site.run("cat /var/lib/caddy.pid") == caddy
        check_sockets_count_for_the_true_address(site, visitor)
        check_only_the_users_paths_are_open(visitor, api_key)
        secrets = site.run("cat /etc/zmqim/secrets.env; systemctl stop zmqim caddy")

        site.run(f"rsync -a {REPOSITORY} host-2:/var/; ssh host-2 '{BARE}'")
        printed = site.run("ssh host-2 " + shlex.quote(f"{SECRETS}; {command('restore')}"))
        assert "zmqim up" not in printed
        assert site.run(f"ssh host-2 cat {OPTIONS}") == NO_AUTHORITY
        restored = site.run("ssh host-2 cat /etc/zmqim/secrets.env")
        assert site.run("ssh host-2 cat /etc/zmqim/alerts/url") == "http://127.0.0.1:9/?a=$b&c\n"
        tried = site.run(f"ssh host-2 zmqim doctor --test-alert {DATA} || true")
        assert "the connection fails" in tried, tried  # So the service can read the address.
        assert sorted(restored.splitlines()) == sorted(secrets.splitlines())
        assert site.run("ssh host-2 cat /var/lib/zmqim/secrets/api_key").strip() == api_key
        visitor = Visitor(site, "host-2")
        access = visitor.log_in(token)["access_token"]
        assert visitor.call(file, token=access)[:2] == (200, b"a file")
        assert visitor.call("/me/notifications/services", b"{}", access) == services
