"""An operator follows docs/start/one-server.md with `--systemd`, and loses the server.

Caddy is real, and signs its own certificates. tests/deployments runs the page with Compose.
"""

import json
import re
import socket
import ssl
import time
from contextlib import ExitStack, closing
from http.client import HTTPSConnection

import pytest
from helpers.machine.servers import Site
from helpers.repository import ROOT
from helpers.signed_jwts import signed_jwt

PAGE = (ROOT / "docs/start/one-server.md").read_text()
DOMAIN, ORIGIN = "chat.example.com", "https://www.example.com"
DATA = "--data /var/lib/zmqim"
WITNESS = "/var/lib/zmqim-witness"
OPTIONS = "/etc/zmqim/systemd/caddy/options.caddy"
ROOT_CERTIFICATE = "/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"
BARE = f"""
rm /etc/caddy/Caddyfile
install -d -o caddy /var/lib/caddy
mkdir -p $(dirname {OPTIONS})
printf "local_certs\\nskip_install_trust\\n" > {OPTIONS}
"""
"""Gives a server what Debian's package would, and keeps Caddy away from every authority."""


def command(task):
    found = re.search(rf"(?m)zmqim/deploy/one-server {task}[^`\n]*", PAGE)[0]
    return found.replace("one-server", "one-server --systemd")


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


def check_sockets_count_for_the_true_address(site, visitor):
    """Loopback has no bound, and each named address would have its own."""
    site.run(f"""sed -i 's/^# metrics/metrics/; /^.public/a logins_per_address = 2' \\
            /etc/zmqim/topology.toml
        zmqim apply /etc/zmqim/topology.toml --yes {DATA}""")
    upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec_WebSocket_Version": "13"}
    upgrade["Sec_WebSocket_Key"] = "A" * 22 + "=="
    with ExitStack() as stack:
        for number in range(3):
            connection, answer = visitor.ask("/im", **upgrade, X_Forwarded_For=f"10.9.0.{number}")
            stack.enter_context(closing(connection))
            assert stack.enter_context(answer).status == 101
        metrics = site.run("curl -sS http://127.0.0.1:5300/metrics")
    assert re.findall(r"(?m)^zmqim.*connections_of_address_refused.* (\d+)", metrics) == ["1"]


def check_a_mistake_in_caddys_settings_stops_the_upgrade(site, visitor):
    settings = "/etc/zmqim/systemd/caddy/site.caddy"
    site.run(f"echo revers_proxy >> {settings}")
    assert "Caddy would not start" in site.run(f"! {command('upgrade')}")
    assert visitor.call("/me/components/index.js")[0] == 200
    site.run(f"sed -i /revers_proxy/d {settings}")


def check_the_good_backup_returns_after_an_empty_start(site, secret):
    good = site.run("basename -s .backup.json /var/backups/zmqim/*.backup.json").split()[-1]
    site.run("systemctl stop zmqim; rm -r /var/lib/zmqim/*")
    site.run("! systemctl start zmqim")  # as after a reboot
    site.run(f"rm -r {WITNESS}")  # as on a server of 0.7
    assert "The chat has no data" in site.run(f"! {command('upgrade')}")
    site.run(f"rm {WITNESS}/had-data; systemctl start zmqim zmqim-nightly")
    assert site.run(f"zmqim keys jwt {DATA}").strip() != secret
    assert good in site.run(f"! {command('restore')}")
    site.run(f"zmqim status {DATA}")  # The refused restore has not stopped the chat.
    assert good in site.run(f"! {command('restore')} yesterday")
    assert "from before the restore is in" in site.run(f"{command('restore')} {good}")
    assert site.run(f"zmqim keys jwt {DATA}").strip() == secret
    site.run("systemctl start zmqim-nightly")


@pytest.mark.needs_root
@pytest.mark.needs_caddy
def test_the_server_is_public_and_returns_from_its_backup(tmp_path):
    names = {"/etc/hosts": f"127.0.0.1 localhost\n10.0.0.1 {DOMAIN}\n"}
    names["/etc/resolv.conf"] = "nameserver 127.0.0.1\n"
    with closing(Site(tmp_path / "site", "10.0.0", names)) as site:
        assert "has your own sites" in site.run(f"! {command('install')}")
        site.run(BARE)
        (secret,) = re.findall(r"CHAT_JWT_SECRET=(\w+)", site.run(command("install")))
        assert "lacks im.example.com" in site.run(f"! {command('install').replace('chat.', 'im.')}")
        doctor = f"SSL_CERT_FILE={ROOT_CERTIFICATE} zmqim doctor {DATA} || true"
        found = site.run(doctor)
        for check in ("certificate", "login", "socket", "upload", "backend's API"):
            assert re.search(rf"(?m)^ok +{check} ", found), found

        api_key = site.run(f"zmqim keys show {DATA}").strip()
        claims = {"iss": "app", "aud": "chat", "sub": "ann", "iat": int(time.time())}
        token = signed_jwt(claims | {"exp": int(time.time()) + 3_600}, secret)
        visitor = Visitor(site, "host-1")
        login = visitor.log_in(token)
        assert login["wss_addr"] == f"wss://{DOMAIN}/im"
        check_sockets_count_for_the_true_address(site, visitor)
        check_only_the_users_paths_are_open(visitor, api_key)
        upload = "/me/file/upload?channel_id=ann&channel_type=1&client_msg_no=a"
        status, body, _ = visitor.call(upload, b"a file", login["access_token"])
        assert status == 200, body
        file = json.loads(body)["url"]
        services = visitor.call("/me/notifications/services", b"{}", login["access_token"])
        assert b"vapid_public_key" in services[1]

        check_a_mistake_in_caddys_settings_stops_the_upgrade(site, visitor)
        site.run("echo '# My sites' >> /etc/caddy/Caddyfile")
        site.run(command("upgrade --backup-keep"))
        assert "# My sites" in site.run("cat /etc/caddy/Caddyfile")
        assert "--keep 30" in site.run("cat /etc/systemd/system/zmqim-nightly.service")
        assert site.run(f"cat {OPTIONS}") == "local_certs\nskip_install_trust\n"
        site.run("systemctl start zmqim-nightly")
        check_the_good_backup_returns_after_an_empty_start(site, secret)
        site.run("ls /var/backups/zmqim-data.old-*/storage-1; systemctl stop zmqim caddy")

        site.run(f"rsync -aH /var/backups/zmqim host-2:/var/backups/; ssh host-2 '{BARE}'")
        assert "has backups" in site.run(f"! ssh host-2 {command('install')}")
        site.run(f"ssh host-2 {command('restore')}")
        assert site.run(f"ssh host-2 zmqim keys show {DATA}").strip() == api_key
        visitor = Visitor(site, "host-2")
        access = visitor.log_in(token)["access_token"]
        assert visitor.call(file, token=access)[:2] == (200, b"a file")
        assert visitor.call("/me/notifications/services", b"{}", access) == services


@pytest.mark.needs_root
def test_mistaken_arguments_change_nothing(tmp_path):
    script = "zmqim/deploy/one-server"
    with closing(Site(tmp_path / "site", "10.0.0", {})) as site:
        site.run("mount -t tmpfs tmpfs /srv")  # Otherwise it is this machine's own.
        assert "Usage" in site.run(f"! {script} install --systemd {DOMAIN} {ORIGIN}")

        site.run("mkdir -p /etc/zmqim; touch /etc/zmqim/topology.toml /var/backups/dpkg.status.0")
        for option in ("--backup-folder /var/backups", "--backup-folder=/var/backups/"):
            assert "has other files" in site.run(f"! {script} --systemd upgrade {option}")
        assert site.run("stat -c '%U %a' /var/backups") == "root 755\n"

        site.run("mkdir /srv/chat; touch /srv/chat/compose.yaml")
        assert "runs with Compose" in site.run(f"! {script} --systemd restore")
        site.run("test ! -e /var/log/packages")
