"""The unmodified tus-js-client and Uppy in Chromium, behind nginx with HTTP/2."""

import json
import re
import socket
import subprocess

import pytest
from helpers.clients.file_rig import FileRig
from helpers.machine.certificates import Authority
from helpers.real.file_stores import FilePlace
from helpers.real.running_cluster import wait_for
from helpers.repository import ROOT, TESTS

from tools.ports import free_port

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_nginx, pytest.mark.needs_node]

CLIENTS = """
import Uppy from "@uppy/core";
import Tus from "@uppy/tus";
import { Upload } from "tus-js-client";

const fields = (id) => ({ channel_id: id, channel_type: 2, client_msg_no: crypto.randomUUID() });
const senders = {
  // Without any retry, so that each rejection shows.
  tus: (files, group, options) => Promise.all(files.map((file) => new Promise((end, onError) => {
    const metadata = { ...fields(group), filename: file.name };
    const onSuccess = () => end([upload.url, metadata.client_msg_no]);
    const upload = new Upload(file, { ...options, metadata, retryDelays: [], onError, onSuccess });
    upload.start();
  }))),
  async uppy(files, group, options) {
    const uppy = new Uppy().use(Tus, options);
    for (const data of files) uppy.addFile({ name: data.name, data, meta: fields(group) });
    const { successful, failed } = await uppy.upload();
    if (failed.length) throw new Error(failed[0].error);
    return successful.map((one) => [one.uploadURL, one.meta.client_msg_no]);
  },
};
globalThis.send = async (client, names, group, options) => {
  const files = names.map((name) => new File([new Uint8Array(100_000)], name, { lastModified: 1 }));
  const sent = await senders[client](files, group, options);
  const stored = async (url) => (await fetch(url, { headers: options.headers })).json();
  return Promise.all(sent.map(async ([url, number]) => ({ ...(await stored(url)), number })));
};
"""
NGINX = """
daemon off;
master_process off;
pid nginx.pid;
events {{}}
http {{
    access_log off;
    client_body_temp_path spool;
    proxy_temp_path spool;
    fastcgi_temp_path spool;
    scgi_temp_path spool;
    uwsgi_temp_path spool;
    server {{
        listen 127.0.0.1:{port} ssl http2;
        ssl_certificate {certificate};
        ssl_certificate_key {key};
        proxy_http_version 1.1;
        location = /clients.js {{ default_type text/javascript; root {folder}; }}
        default_type text/html;
        location /shop/ {{ return 200 '<script src="/clients.js"></script>'; }}
        {shipped}
        location /plain/ {{ proxy_pass {api}/; }}
        location /told/ {{ proxy_pass {api}/; proxy_set_header X-Zmqim-Prefix /told; }}
    }}
}}
"""


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with FileRig(FilePlace(tmp_path_factory.mktemp("files")), private=True) as found:
        yield found.upgraded()


@pytest.fixture(scope="module")
def site(rig, tmp_path_factory):
    """Yield the origin of nginx, which serves the pages and has the shipped rules for /me/."""
    folder, port = tmp_path_factory.mktemp("nginx"), free_port()
    bundler = [ROOT / "javascript/node_modules/.bin/esbuild", "--bundle", "--log-level=error"]
    command = [*bundler, f"--outfile={folder}/clients.js"]
    subprocess.run(command, input=CLIENTS.encode(), cwd=TESTS / "clients", check=True)
    api = str(rig.client.base_url).rstrip("/")
    shipped = re.search(r"location /me/ {[^}]*}", (ROOT / "deploy/nginx/zmqim.conf").read_text())
    certificate, key = Authority(folder).issue("nginx")
    values = {"port": port, "certificate": certificate, "key": key, "folder": folder, "api": api}
    text = NGINX.format(shipped=shipped[0].replace("http://zmqim_calls", api), **values)
    (folder / "nginx.conf").write_text(text)

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with subprocess.Popen(["nginx", "-p", folder, "-c", "nginx.conf", "-e", "stderr"]) as nginx:
        try:
            wait_for(listens, 10, "nginx listens")
            yield f"https://localhost:{port}"
        finally:
            nginx.terminate()


@pytest.fixture
def send(rig, site, chromium):
    """Return a function that uploads files from a page at a long path, and returns their JSON."""
    page = chromium.open("about:blank")
    page.call("Security.setIgnoreCertificateErrors", ignore=True)
    page.go(f"{site}/shop/bikes/used/red/7")
    page.wait("Boolean(globalThis.send)")
    page.run("localStorage.clear()")

    def upload(client, names, endpoint="/me/file/uploads", group="team"):
        options = {"endpoint": endpoint, "headers": rig.login_of("ann")}
        return page.run(f"send(...{json.dumps([client, names, group, options])})")

    return upload


@pytest.mark.parametrize("client", ["tus", "uppy"])
def test_all_files_that_a_user_picks_together_arrive(send, client):
    names = [f"{number}.bin" for number in range(45)]
    found = [(one["name"], one["size"]) for one in send(client, names)]
    assert sorted(found) == sorted((name, 100_000) for name in names)


def test_an_upload_works_at_the_root_and_below_the_path_of_a_proxy(send, site):
    for client in ("tus", "uppy"):
        for root in (site, "/told", f"{site}/told", f"{site}/plain"):
            for path in ("/me/file/uploads", "/me/file/uploads/"):
                assert send(client, ["a.bin"], root + path)[0]["size"] == 100_000


def test_a_file_that_uppy_sends_to_a_second_chat_opens_there(rig, send):
    rig.done("/channel", channel_id="other", channel_type=2, subscribers=["ann", "eve"])
    for group, reader in (("team", "bob"), ("other", "eve")):
        (stored,) = send("uppy", ["plan.bin"], group=group)
        rig.sent("ann", group, stored["url"], stored["number"])
        assert rig.client.get(stored["url"], headers=rig.login_of(reader)).status_code == 200
