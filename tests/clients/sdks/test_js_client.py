"""The JavaScript client, packed and installed into an empty project, against real clusters."""

import asyncio
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
from contextlib import ExitStack
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest
from helpers.clients.app_trace import steps_of_the_benchmark, structures_of
from helpers.clients.changing_calls import changing_calls
from helpers.clients.http_calls import Api
from helpers.clients.sdk_user import NODE
from helpers.machine.patience import stretched
from helpers.real.drawings import landscape, portrait
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim
from helpers.real.two_builds import Installed, shared_export
from helpers.repository import ROOT, TESTS
from helpers.signed_jwts import signed_jwt

from tools.ports import free_port
from zmqim import __version__
from zmqim.client import BlockingBackend, text_payload
from zmqim.releases import PREVIOUS, RELEASES
from zmqim.topology.user_settings import UserFeature

pytestmark = pytest.mark.needs_node

PACKAGE = ROOT / "javascript"
TOOLS = PACKAGE / "node_modules" / ".bin"
SECRET = "a secret of more than thirty-two bytes"
FILES = "[files]\nprivate = true\nfile_bytes_max = 8_000_000\nuser_bytes_max = 12_000_000\n"
THREADS = "chat.threads = true"
AS_REACT_NATIVE = ("--import", "./react_native.mjs")
SEEDS = os.environ.get("CLIENT_SEEDS", "1").split()
FAST_TIME = """
import sys
from pathlib import Path

if "gateway-1" in sys.orig_argv:
    from zmqim.gateway.tracking import detached

    detached.USER_DETACHED_SESSIONS_MAX = 1_000

if "storage-1" in sys.orig_argv:
    from zmqim.chat.features.streams import rows
    from zmqim.storage.segments.planner import SegmentPlanner

    def aged(self, replica, number, agreed_ms, retention=SegmentPlanner._retention):
        silent, old = (Path(__file__).parent.with_name(name) for name in ("silent", "old"))
        if silent.exists():
            rows._SILENCE_HLC = 0
        if not old.exists() or not old.read_text():
            return None
        self._is_steady = True
        return retention(self, replica, number, int(old.read_text()) + self._day_ms)

    SegmentPlanner._retention = aged
"""
"""With the file `silent`, all open streams break. The time in the file `old` lies a day back.
A user can resume many times in a second."""


def run(folder, *command, env=None, seconds=240):
    done = subprocess.run(
        command, cwd=folder, env=env, capture_output=True, text=True, timeout=seconds, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("project")
    (folder / "package.json").write_text('{"type": "module"}')
    packed = run(PACKAGE, "npm", "pack", "--silent", "--pack-destination", folder).strip()
    run(folder, "npm", "install", "--offline", "--no-audit", f"./{packed}")
    shutil.copytree(TESTS / "clients/javascript/app", folder, dirs_exist_ok=True)
    for name in ("ws", "wukongimjssdk"):
        (folder / "node_modules" / name).symlink_to(TESTS / "clients/node_modules" / name)
    return folder


def topology(folder, features, tables="", **topology_options):
    (folder / "secret").write_text(SECRET)
    listener = r'{ url = \1, me = true, cors_origins = ["*"] }'
    return re.sub('("http:[^"]*")', listener, topology_text(**topology_options)) + (
        f"[me]\nfeatures = {json.dumps(list(features))}\n"
        '[jwt]\nalgorithms = ["HS256"]\nissuer = "app"\naudience = "chat"\n'
        f'secret_file = "{folder}/secret"\ndisconnect_at_expiry = true\n{tables}'
    )


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    folder = tmp_path_factory.mktemp("cluster")
    text = topology(folder, UserFeature, FILES, extra=THREADS)
    running = RunningCluster(folder, text.replace("[me]\n", '[me]\nstream_uids = ["react-ben"]\n'))
    try:
        yield running.up()
    finally:
        running.close()


def environment(server):
    return {**os.environ, "ADDRESS": server.http, "API_KEY": server.api_key, "SECRET": SECRET}


def test_the_package_is_small_and_has_the_version_of_the_server():
    assert 1_000 < int(run(PACKAGE, "npm", "run", "--silent", "size")) < 24_500
    assert json.loads((PACKAGE / "package.json").read_text())["version"] == __version__


def test_a_bundler_that_ignores_exports_finds_the_modules_for_phones(project):
    package = project / "node_modules/zmqim"
    exports = json.loads((package / "package.json").read_text())["exports"]
    for name in (".", "./offline", "./phone", "./react", "./threads"):
        fields = json.loads((package / name / "package.json").read_text())
        assert (package / name / fields["main"]).samefile(package / exports[name]["default"])
        assert (package / name / fields["types"]).samefile(package / exports[name]["types"])


def test_the_packed_file_has_the_elements(project):
    run(project, "node", "--input-type=module", "--eval", 'import "zmqim/components"')


def test_a_watch_counts_skips_holds_a_pause_and_returns_spread(project):
    run(project, *NODE, "live_rules.mjs")


def test_the_worker_closes_young_notifications_in_safari(project):
    run(project, *NODE, "safari.mjs")


@pytest.mark.parametrize(
    "case",
    [
        *("renewal", "closing", "refusals", "reload", "gaps", "pages", "later_calls", "wukong"),
        *("order", "first_row", "older_page"),
    ],
)
def test_a_case_of_the_client(project, server, case):
    run(project, *NODE, "cases.mjs", case, env=environment(server))


def test_bots_blocks_and_the_offline_copy(project, new_cluster, tmp_path):
    text = topology(tmp_path, UserFeature, "[search]\n", extra=THREADS)
    text = text.replace("[me]\n", "[me]\nprivate_profiles = true\n")
    server = new_cluster(f'defaults = "0.8"\n{text}').up()
    run(project, *NODE, "bots.mjs", env=environment(server))
    run(project, *NODE, "blocks.mjs", env=environment(server))
    run(project, *NODE, "blocked_root.mjs", env=environment(server))
    run(project, *NODE, "thread_alerts.mjs", env=environment(server))
    run(project, *NODE, *AS_REACT_NATIVE, "offline.mjs", env=environment(server))


@pytest.mark.promise("P30")
def test_threads(project, server):
    run(project, *NODE, "threads.mjs", env=environment(server))


def test_the_outbox_read_marks_notices_and_deletions(project, server):
    run(project, *NODE, "outbox.mjs", env=environment(server))


@pytest.mark.parametrize("user_agent", ["Firefox/140.0", "Chrome/140.0"])
def test_an_outage_costs_few_sockets(project, server, user_agent):
    run(project, *NODE, "outage.mjs", user_agent, env=environment(server))


@pytest.mark.parametrize("members", ["20", "300"])
def test_the_usual_actions_cost_few_calls_trips_and_frames(project, server, members):
    run(project, *NODE, "costs.mjs", members, env=environment(server))


@pytest.mark.promise("P29")
def test_an_app_reads_only_what_has_changed(project, new_cluster, tmp_path):
    metrics = f"127.0.0.1:{free_port()}"
    extra = f'partitions = 4\nmetrics = "{metrics}"'
    text = topology(tmp_path, UserFeature, gateways=2, extra=extra)
    words = f"http://{metrics}/metrics", re.findall('"(ws:[^"]*)"', text)[1]
    print(run(project, *NODE, "returns.mjs", *words, env=environment(new_cluster(text).up())))


@pytest.mark.promise("P29")
@pytest.mark.plain_source
def test_live_and_resumed_clients_equal_a_new_client_after_each_call(
    project, new_cluster, tmp_path, monkeypatch
):
    (project / "face.png").write_bytes(portrait())
    (project / "aging").mkdir()
    (project / "aging/sitecustomize.py").write_text(FAST_TIME)
    monkeypatch.setenv("PYTHONPATH", str(project / "aging"), prepend=":")
    with socket.socket() as vendor:
        vendor.bind(("127.0.0.1", 0))
        tables = (
            f"{FILES}[retention]\ndays = 1\n[chat]\nthreads = true\n"
            f'[notifications.webhook]\nurl = "http://127.0.0.1:{vendor.getsockname()[1]}"\n'
            f'secret_file = "{tmp_path}/secret"\n'
        )
        me = '[me]\nhide_blocked = true\nstream_uids = ["*"]\ncalls_per_second = 10_000\n'
        text = topology(tmp_path, UserFeature, tables, extra="partitions = 2")
        text = text.replace("[me]\n", me).replace("me = true", "me = true, bench = true")
        env = {"PATIENCE_SECONDS": str(stretched(40)), **environment(new_cluster(text).up())}
        run(project, "node", "equality/main.mjs", *changing_calls(), env=env, seconds=600)


@pytest.mark.promise("P30")
@pytest.mark.plain_source
def test_badges_and_the_copy_lose_what_is_gone(project, new_cluster, tmp_path, monkeypatch):
    folder = project / "counts"  # The storage watches the file `old` in this folder.
    (folder / "aging").mkdir(parents=True)
    (folder / "aging/sitecustomize.py").write_text(FAST_TIME)
    monkeypatch.setenv("PYTHONPATH", str(folder / "aging"), prepend=":")
    extra = 'defaults = "0.8"\npartitions = 2'
    server = new_cluster(topology(tmp_path, UserFeature, "[retention]\ndays = 1\n", extra=extra))
    run(folder, *NODE, "../counts.mjs", env=environment(server.up()))


@pytest.mark.parametrize("case", ["sending", "failing", "resuming", "wukong"])
def test_a_case_with_private_files(project, server, case):
    (project / "hills.jpg").write_bytes(landscape())
    run(project, *NODE, "files.mjs", case, env=environment(server))


@pytest.mark.parametrize("script", ["phone.mjs", "cases.mjs reload", "cases.mjs gaps"])
def test_a_script_with_only_the_globals_of_react_native(project, server, script):
    (project / "hills.jpg").write_bytes(landscape())
    run(project, *NODE, *AS_REACT_NATIVE, *script.split(), env=environment(server))


@pytest.mark.parametrize("case", ["pushed", "hidden", "minute", "tracked_late"])
def test_a_case_of_presence(project, server, case):
    run(project, *NODE, "presence.mjs", case, env=environment(server))


def test_the_client_asks_for_presence_if_the_gateway_pushes_none(project, new_cluster, tmp_path):
    server = new_cluster("check_tokens = false\n" + topology(tmp_path, UserFeature)).up()
    run(project, *NODE, "presence.mjs", "polled", env=environment(server))


def test_apps_return_spread_after_a_restart_and_see_nobody_leave(project, server):
    command = ["timeout", "240", *NODE, "presence.mjs", "restart"]
    with subprocess.Popen(
        command, cwd=project, env=environment(server), stdout=subprocess.PIPE, text=True
    ) as script:
        for line in script.stdout:
            os.kill(server.pid(line.strip()), signal.SIGTERM)
    assert script.returncode == 0


def test_an_app_of_the_benchmark_sends_what_the_client_sends(project, server):
    api = Api(server.http, server.api_key)
    api.done("/user/token", uid="copy", token="t", device_flag=1)
    api.done("/channel", channel_id="traced", channel_type=2, subscribers=["real", "copy"])
    api.sent("real", "traced", "{}", channel_type=2)
    for uid in ("real", "copy"):
        api.sent("friend", uid, "{}")
        api.sent(uid, "friend", "{}")
        api.sent(uid, "other", "{}")
        listed = partial(api.done, "/conversation/sync", uid=uid)
        wait_for(lambda listed=listed: len(listed()) == 3, 30, "the chats are not listed")
    real = json.loads(run(project, *NODE, "trace.mjs", env=environment(server)))
    api.sent("copy", "traced", "{}", channel_type=2)  # The message of `real` is now read.
    receive = partial(api.sent, "friend", "copy", "{}", header={"red_dot": 1})
    copy = asyncio.run(steps_of_the_benchmark(server.http, "copy", "t", receive))
    assert structures_of(copy) == structures_of(real)


def test_a_day_of_apps_runs_without_faults(server):
    words = ("--users", "40", "--seconds", "5", "--json", "--data", str(server.data))
    done = zmqim("bench", "apps", *words, timeout=200)
    assert done.returncode == 0, done.stdout + done.stderr
    report = json.loads(done.stdout)
    assert (report["online"], report["actions"]["done"] > 0) == (36, True)


def test_the_client_works_during_an_upgrade(
    project, new_cluster, tmp_path, tmp_path_factory, monkeypatch
):
    installed = Installed(tmp_path / "installed")
    installed.install(shared_export(PREVIOUS.name, tmp_path_factory))
    monkeypatch.setenv("PYTHONPATH", str(installed.folder))
    features = " ".join(one.topology_values.get("me.features", "") for one in RELEASES[:-1]).split()
    server = new_cluster(topology(tmp_path, features)).up()
    run(project, *NODE, "presence.mjs", "pushed", env=environment(server))
    run(project, *NODE, "faults.mjs", "previous", env=environment(server))
    installed.install(ROOT)
    server.kill("gateway-1")
    server.wait_alive()
    assert len({one["version"] for one in server.status()["processes"]}) == 2
    run(project, *NODE, "presence.mjs", "pushed", env=environment(server))


def test_the_client_chats_and_registers_without_the_features(project, new_cluster, tmp_path):
    with socket.socket() as vendor:  # A phone registers for it, but gets no notification.
        vendor.bind(("127.0.0.1", 0))
        webhook = (
            f'[notifications.webhook]\nurl = "http://127.0.0.1:{vendor.getsockname()[1]}"\n'
            f'secret_file = "{tmp_path}/secret"\n'
        )
        server = new_cluster(topology(tmp_path, [], webhook)).up()
        run(project, *NODE, "cases.mjs", "without_features", env=environment(server))
        run(project, *NODE, *AS_REACT_NATIVE, "registration.mjs", env=environment(server))
        run(project, *NODE, *AS_REACT_NATIVE, "logout.mjs", env=environment(server))


@pytest.mark.needs_chromium
def test_vite_builds_a_working_app_with_strict_types(project, server, chromium):
    run(project, *NODE, TOOLS / "tsc")
    run(project, *NODE, TOOLS / "vite", "build")
    assert len(list(project.glob("dist/assets/worker-*.js"))) == 1
    now = int(time.time())
    claims = {"iss": "app", "aud": "chat", "sub": "维特", "iat": now, "exp": now + 600}
    files = partial(SimpleHTTPRequestHandler, directory=project / "dist")
    with ThreadingHTTPServer(("127.0.0.1", 0), files) as site:
        threading.Thread(target=site.serve_forever).start()
        try:
            given = f"address={server.http}&token={signed_jwt(claims, SECRET)}"
            page = chromium.open(f"http://127.0.0.1:{site.server_port}/#{given}")
            page.wait_text("Team owner hello sent unavailable from another origin")
            page.close()
        finally:
            site.shutdown()
    assert page.errors == []


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("faults", ["drops", "kills"])
def test_each_client_shows_the_state_of_the_server_after_faults(project, server, faults, seed):
    victims = ["gateway-1", "router-1", "storage-1"] if faults == "kills" else []
    node = [*NODE] if victims else [*NODE, *AS_REACT_NATIVE]
    command = ["timeout", "240", *node, "faults.mjs", f"{faults}{seed}", *victims]
    with subprocess.Popen(
        command, cwd=project, env=environment(server), stdout=subprocess.PIPE, text=True
    ) as script:
        killed = [server.kill(line.strip()) for line in script.stdout]
    assert (script.returncode, len(killed)) == (0, len(victims))


@pytest.fixture
def react_project(project, tmp_path):
    """Return a copy of examples/react with the packed client. `project` stays without React."""
    folder = tmp_path / "react"
    shutil.copytree(ROOT / "examples/react", folder, ignore=shutil.ignore_patterns("node_modules"))
    shutil.copytree(TESTS / "clients/react", folder / "checks")
    shutil.copytree(project / "node_modules/zmqim", folder / "node_modules/zmqim")
    for name in ("react", "react-dom", "@types"):
        (folder / "node_modules" / name).symlink_to(TESTS / "clients/node_modules" / name)
    assert not (project / "node_modules/react").exists()
    return folder


def jwt_of(uid, name):
    now = int(time.time())
    claims = {"iss": "app", "aud": "chat", "sub": uid, "name": name, "iat": now, "exp": now + 600}
    return signed_jwt(claims, SECRET)


class ReactSite(SimpleHTTPRequestHandler):
    """Serves a folder, and signs a JWT as the backend of examples/web-chat does."""

    def do_POST(self):
        name = self.rfile.read(int(self.headers["content-length"])).decode().removeprefix("name=")
        self.send_response(200)
        self.end_headers()
        self.wfile.write(jwt_of(name.lower(), name).encode())


@pytest.fixture
def react_site(react_project):
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(ReactSite, directory=react_project)) as site:
        threading.Thread(target=site.serve_forever).start()
        yield f"http://127.0.0.1:{site.server_port}"
        site.shutdown()


@pytest.mark.needs_chromium
def test_the_hooks_work_in_strict_mode_after_hydration(react_project, react_site, server, chromium):
    checks = react_project / "checks"
    bundle = partial(run, checks, TOOLS / "esbuild", "--bundle", "--jsx=automatic")
    bundle("server.jsx", "--platform=node", "--outfile=server.cjs")
    bundle("browser.jsx", "--outfile=browser.js")
    (checks / "index.html").write_text(run(checks, *NODE, "server.cjs"))
    tokens = {"react-ann": jwt_of("react-ann", "Ann"), "react-ben": jwt_of("react-ben", "Ben")}
    api = Api(server.http, server.api_key)
    api.done(
        "/channel", channel_id="react-stage", channel_type=9, open=1, subscribers=["react-ann"]
    )
    page = chromium.open(f"{react_site}/checks/")
    page.run(
        f"void checkHooks({server.http!r}, {json.dumps(tokens)})"
        ".catch((error) => [error.stack]).then((complaints) => window.outcome = { complaints })"
    )
    page.wait("window.wantsAnswer || window.outcome", 120)
    api.sent("react-ben", "react-ann", "{}", client_msg_no="answer", setting=2)
    assert page.wait("window.outcome", 120) == {"complaints": []}
    page.close()
    assert [one for one in page.errors if "/me/channel/open" not in one] == []


@pytest.mark.needs_chromium
def test_the_react_example_has_a_list_history_pictures_and_replies(
    react_project, react_site, server, chromium
):
    assert len((react_project / "main.tsx").read_text().splitlines()) <= 85
    (react_project / "checks/tsconfig.json").write_text(
        '{"extends": "../tsconfig.json", "files": ["../main.tsx", "types.tsx"]}'
    )
    run(react_project, *NODE, TOOLS / "tsc", "-p", "checks")
    config = react_project / "vite.config.js"
    text = config.read_text().replace("http://127.0.0.1:8000", react_site)
    config.write_text(text.replace("http://127.0.0.1:5002", server.http))
    picture = react_project / "hills.jpg"
    picture.write_bytes(landscape())
    backend = BlockingBackend(server.http, server.api_key)
    for number in range(41):
        backend.send("rita", "remy", text_payload(f"old {number}."))
    port, output = free_port(), react_project / "vite.out"
    command = [*NODE, TOOLS / "vite", "--host", "127.0.0.1", "--port", str(port), "--strictPort"]
    with (
        output.open("w") as file,
        subprocess.Popen(command, cwd=react_project, stdin=subprocess.DEVNULL, stdout=file) as vite,
        ExitStack() as stack,
    ):
        stack.callback(vite.terminate)
        wait_for(lambda: "ready" in output.read_text(), 60, output.read_text)
        rita, remy = (chromium.open(f"http://127.0.0.1:{port}/?name={n}") for n in ("Rita", "Remy"))
        stack.callback(rita.close)
        stack.callback(remy.close)
        remy.wait_text("41", "nav b")
        remy.click("nav button")
        remy.click("text=Older messages")
        remy.wait_text("old 0.", "article")
        remy.wait("!document.querySelector('nav b')")
        remy.click("article button")
        remy.write("[name=text]", "my answer")
        remy.press("Enter")
        rita.write("[name=uid]", "remy")
        rita.press("Enter")
        rita.wait_text("old 0.\n\nmy answer", "article:last-child")
        rita.pick("[name=file]", picture)
        rita.click("text=Send")
        remy.call("Page.bringToFront")
        remy.wait("document.querySelector('article img')?.naturalWidth > 0")
        remy.run("document.querySelector('section').scrollTop = 0")
        remy.screenshot(react_project / "example.png")
        assert rita.errors + remy.errors == []
