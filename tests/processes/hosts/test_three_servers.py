"""An operator types the commands of docs/start/three-servers.md, and loses everything on the way.

The test changes only the keys of S3 in these commands, and adds its own push service.
"""

from __future__ import annotations

import base64
import json
import re
import shutil
import ssl
import subprocess
import time
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
import yaml
from helpers.machine.certificates import Authority
from helpers.machine.servers import HOME, OUTSIDE, Site
from helpers.manual_examples import example, examples_of
from helpers.notifications.receivers import PushService, web_push_testing
from helpers.real.running_cluster import wait_for
from helpers.real.seaweedfs import KEY, KEY_ID
from helpers.repository import ROOT
from helpers.signed_jwts import signed_jwt

PAGE = ROOT / "docs/start/three-servers.md"
PUSH = f"http://{OUTSIDE}:8090"
BUCKETS = ("s3.example.com", "s3.example.net")
CONTENT = "the bytes of a file"


def step(*names):
    text = "".join(example("start/three-servers", name) for name in names)
    text = re.sub(r"\bKEY_ID\b", KEY_ID, text).replace("SECRET_KEY", KEY)
    return text.replace(".webpush]\n", f'.webpush]\nhosts = ["{PUSH}"]\n')


def test_the_chinese_page_has_the_same_commands_and_links():
    english, chinese = PAGE.read_text(), PAGE.with_suffix(".zh-CN.md").read_text()
    assert examples_of("start/three-servers.zh-CN") == examples_of("start/three-servers") != []
    assert re.findall(r"\]\(\.\..*?\)", chinese) == re.findall(r"\]\(\.\..*?\)", english)


class Internet:
    """Everything that outlives a site: the authority, the S3 server and the push service."""

    def __init__(self, folder, seaweed, push_url):
        self.folder = folder
        self.authority = Authority(folder)
        self.seaweed = seaweed
        self.push_url = push_url

    def site(self, stack, subnet, files):
        """Return three new servers that reach these services."""
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*self.authority.issue(f"s3-{subnet}", domains=BUCKETS))
        known = {
            "/etc/hosts": f"127.0.0.1 localhost\n{OUTSIDE} {' '.join(BUCKETS)}\n",
            "/etc/resolv.conf": "nameserver 127.0.0.1\n",
            "/etc/ssl/certs/ca-certificates.crt": self.authority.path.read_text(),
        }
        site = stack.enter_context(closing(Site(self.folder / subnet, subnet, known | files)))
        stack.enter_context(site.forwarding(443, self.seaweed.endpoint, tls))
        stack.enter_context(site.forwarding(8090, self.push_url))
        return site

    def bucket(self, method, name):
        """Create, look at or delete a bucket, and return the status."""
        signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{KEY_ID}:{KEY}"]
        signed += ["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
        return curl(f"{self.seaweed.endpoint}/{name}", "--request", method, *signed)[0]


def curl(url, *options):
    command = ["curl", "-sS", "--noproxy", "*", "-m", "60", "-w", "%{http_code}", *options, url]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return int(done.stdout[-3:]), done.stdout[:-3]


class Caller:
    """A backend or an app that calls chat.example.com, which points to `address`."""

    def __init__(self, internet, site, address):
        self._site = site
        self._options = ["--cacert", str(internet.authority.path)]
        self._options += ["--connect-to", f"::{address}:"]

    def call(self, path, token="", body=None):
        port = 443 if path.startswith("/me/") else 5444
        options = ["--header", f"Authorization: Bearer {token}"] if token else []
        if body is not None:
            options += ["--data-binary", body if isinstance(body, str) else json.dumps(body)]
        with self._site.network():
            return curl(f"https://chat.example.com:{port}{path}", *self._options, *options)

    def done(self, path, token="", body=None):
        status, text = self.call(path, token, body)
        assert status == 200, (path, text)
        return json.loads(text)

    def log_in(self, token):
        return self.done("/me/login", body={"uid": "bob", "token": token, "device_flag": 1})

    def send(self, key, text):
        body = {"from_uid": "ann", "channel_id": "bob", "channel_type": 1, "client_msg_no": text}
        body |= {"payload": base64.b64encode(text.encode()).decode(), "header": {"red_dot": 1}}
        return self.done("/message/send", key, body)["data"]["message_seq"]


def check_monitoring(site, folder):
    settings = folder / "prometheus.yml"
    settings.write_text(step("prometheus"))
    shutil.copy(ROOT / "deploy/prometheus/alerts.yml", folder)
    subprocess.run(["promtool", "check", "config", "--lint=none", settings], check=True)
    (job,) = yaml.safe_load(settings.read_text())["scrape_configs"]
    with site.network():
        for number, target in enumerate(job["static_configs"][0]["targets"], 1):
            assert f'node="storage-{number}"' in curl(f"http://{target}/metrics")[1]


@pytest.mark.needs_root
@pytest.mark.needs_restic
@pytest.mark.needs_seaweedfs
@pytest.mark.needs_receivers
@pytest.mark.needs_promtool
def test_old_keys_jwts_files_and_subscriptions_work_after_everything_was_lost(
    tmp_path: Path, seaweed
):
    with web_push_testing(tmp_path / "push.out") as push_url:
        internet, browsers = Internet(tmp_path, seaweed, push_url), PushService(push_url)
        assert internet.bucket("PUT", "chat-files") == 200
        certificate = internet.authority.issue("chat", domains=("chat.example.com",))

        with ExitStack() as stack:
            files = {f"{HOME}/{path.name}": path.read_text() for path in certificate}
            site = internet.site(stack, "10.0.0", files)
            site.run(step("install"))
            assert {"jq", "restic", "rsync"} <= set(site.run("cat /var/log/packages").split())
            named_key = re.findall(r"(?m)^[\w-]{40,}$", site.run(step("configure", "restic")))[-1]
            kept_elsewhere = site.run("cat /etc/zmqim/secrets.env")
            started = site.run(step("start"))
            assert "Warning" not in started
            assert "has 1 warning, but passes the check" in started

            api_key = site.run("zmqim keys show --data /var/lib/zmqim").strip()
            claims = {"iss": "https://app.example.com", "aud": "chat", "sub": "bob"}
            claims |= {"iat": int(time.time()), "exp": int(time.time()) + 3_600}
            token = signed_jwt(claims, site.run("cat /etc/zmqim/jwt.secret").strip())
            caller = Caller(internet, site, "10.0.0.2")
            upload = "/file/upload?from_uid=ann&channel_id=bob&channel_type=1&client_msg_no=before"
            address = caller.done(upload, api_key, CONTENT)["url"]
            assert caller.send(named_key, "before") == 1
            access = caller.log_in(token)["access_token"]
            public_key = caller.done("/me/notifications/services", access, {})["vapid_public_key"]
            device = browsers.subscribe(public_key)
            endpoint = device["token"].replace(push_url, PUSH)
            caller.done("/me/notifications/register", access, device | {"token": endpoint})

            assert site.run(step("backup")).count("is in the repository of restic") == 3
            assert "Nothing is wrong" in site.run("zmqim status --check --data /var/lib/zmqim")
            check_monitoring(site, tmp_path)

        assert internet.bucket("DELETE", "chat-files") == 204
        assert internet.bucket("GET", "chat-files") == 404
        assert internet.bucket("PUT", "chat-files") == 200

        with ExitStack() as stack:
            site = internet.site(stack, "10.0.1", {f"{HOME}/kept": kept_elsewhere})
            site.run(step("install"))
            site.run(f"cp {HOME}/kept /etc/zmqim/secrets.env")
            assert "1 message in 1 channel is restored" in site.run(step("restore"))
            assert "Nothing is wrong" in site.run(step("start"))

            for number in (1, 2, 3):
                caller = Caller(internet, site, f"10.0.1.{number}")
                history = {"login_uid": "bob", "channel_id": "ann", "channel_type": 1}
                for key in (api_key, named_key):
                    (message,) = caller.done("/channel/messagesync", key, history)["messages"]
                    assert base64.b64decode(message["payload"]) == b"before"
                assert caller.call("/channel/messagesync", "x" * 43, history)[0] == 401
                access = caller.log_in(token)["access_token"]
                assert caller.call(address, access) == (200, CONTENT)
                assert caller.call(address)[0] == 401
            assert caller.send(named_key, "after") == 2
            wait_for(lambda: "after" in str(browsers.decrypted(endpoint)), 60, "a notification")
            backed_up = site.run("ssh host-3 zmqim backup run --data /var/lib/zmqim")
            assert "is in the repository of restic" in backed_up
