"""The chat elements in apps of another origin, with a strict content policy and Trusted Types.

In each app, one user has Chromium and the other has Firefox. The bundled apps install the package
from a git URL.
"""

import json
import re
import shutil
import subprocess
import threading
import time
from contextlib import closing
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import pytest
from helpers.clients.http_calls import Api
from helpers.real.firefox import Firefox
from helpers.real.running_cluster import RunningCluster, topology_text
from helpers.repository import ROOT, TESTS
from helpers.signed_jwts import signed_jwt

from tools.ports import free_port
from zmqim import __version__

pytestmark = [pytest.mark.needs_node, pytest.mark.needs_chromium, pytest.mark.needs_firefox]

TOOLS = ROOT / "javascript/node_modules/.bin"
SECRET = "a secret of more than thirty-two bytes"
WATCH = """
window.faults = [];
window.socketCount = 0;
addEventListener("securitypolicyviolation", (one) => faults.push(one.violatedDirective));
window.WebSocket = class extends WebSocket {
  constructor(address) { super(address); socketCount += 1; }
};
"""
"""The first script of each page."""
SHOWN = "document.querySelector('zmqim-chat, zmqim-conversation').shadowRoot"


def run(folder, *command):
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


class Site(SimpleHTTPRequestHandler):
    """Serves an app, and signs the JWTs of its users."""

    def do_GET(self):
        url, now = urlsplit(self.path), int(time.time())
        if url.path == "/token":
            [uid] = parse_qs(url.query)["uid"]
            claims = {"iss": "app", "aud": "chat", "sub": uid, "iat": now, "exp": now + 3600}
            self.answer("text/plain", signed_jwt(claims, SECRET))
        elif url.path in ("/watch.js", "/favicon.ico"):
            self.answer("text/javascript", WATCH)
        elif url.path.endswith("/"):
            page = Path(self.translate_path(url.path), "index.html").read_text()
            self.answer("text/html", page.replace("<t", '<script src="/watch.js"></script><t', 1))
        else:
            super().do_GET()

    def answer(self, kind, text):
        self.send_response(200)
        self.send_header("content-type", kind)
        self.send_header("content-security-policy", self.server.policy)
        self.end_headers()
        self.wfile.write(text.encode())


@pytest.fixture(scope="module")
def origin():
    return f"http://localhost:{free_port()}"


@pytest.fixture(scope="module")
def server(tmp_path_factory, origin):
    folder = tmp_path_factory.mktemp("cluster")
    (folder / "secret").write_text(SECRET)
    listener = rf'{{ url = \1, me = true, cors_origins = ["{origin}"] }}'
    text = topology_text(extra='defaults = "0.7"\npartitions = 2')
    text = re.sub('("http:[^"]*")', listener, text) + (
        '[files]\n[jwt]\nalgorithms = ["HS256"]\nissuer = "app"\naudience = "chat"\n'
        f'secret_file = "{folder}/secret"\n'
    )
    with closing(RunningCluster(folder, text)) as running:
        yield running.up()


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """The apps, with zmqim from a new repository that has the present files."""
    source, folder = map(tmp_path_factory.mktemp, ("source", "project"))
    for name in ("package.json", ".gitignore"):
        shutil.copy(ROOT / name, source)
    ignored = shutil.ignore_patterns("node_modules")
    shutil.copytree(ROOT / "javascript", source / "javascript", ignore=ignored)
    run(source, "git", "init")
    run(source, "git", "add", ".")
    run(source, "git", "-c", "user.name=a", "-c", "user.email=a@localhost", "commit", "-m", "All")
    shutil.copytree(Path(__file__).parent, folder, dirs_exist_ok=True)
    (folder / "package.json").write_text('{"type": "module"}')
    library = ROOT / "javascript/node_modules/linkify-it"  # It stands in for the registry.
    options = ("--offline", "--no-audit", "--ignore-scripts")
    run(folder, "npm", "install", *options, library, f"git+{source.as_uri()}")
    for name in ("react", "react-dom", "vue", "@types"):
        (folder / "node_modules" / name).symlink_to(TESTS / "clients/node_modules" / name)
    return folder


@pytest.fixture(scope="module")
def site(project, server, origin):
    for path in project.glob("[hrv]*/*"):
        path.write_text(path.read_text().replace("ADDRESS", server.http))
    run(project, TOOLS / "vite", "build")
    shutil.copytree(project / "html", project / "dist/html")
    socket = re.search('"(ws:[^"]*)"', server.topology.read_text())[1]
    files = partial(Site, directory=project / "dist")
    with ThreadingHTTPServer(("127.0.0.1", urlsplit(origin).port), files) as running:
        running.policy = (
            f"default-src 'none'; script-src 'self' {server.http}; "
            f"connect-src 'self' {server.http} {socket}; img-src 'self' {server.http} blob:; "
            f"media-src {server.http} blob:; require-trusted-types-for 'script'; trusted-types vue"
        )
        threading.Thread(target=running.serve_forever, daemon=True).start()
        yield origin
        running.shutdown()


@pytest.fixture(scope="module")
def running_firefox(tmp_path_factory):
    with Firefox(tmp_path_factory.mktemp("firefox")) as browser:
        yield browser


@pytest.fixture
def tabs_of(site, chromium, running_firefox):
    """A function that opens an app for two new users. No tab may have a fault at the end."""
    tabs = []

    def open_tabs(app):
        for browser, uid, other in ((chromium, "ada", "bob"), (running_firefox, "bob", "ada")):
            tabs.append(browser.open(f"{site}/{app}/?uid={app}-{uid}&with={app}-{other}"))
        for tab in tabs:
            tab.wait("Boolean(document.querySelector('[state=online]'))")
        return tabs

    yield open_tabs
    faults = [(tab.run("faults"), tab.errors) for tab in tabs]
    running_firefox.close_tabs()
    assert faults == [([], [])] * len(tabs)


def say(tab, text):
    tab.write("#text", text)
    tab.press("Enter")


def wait_shown(tab, selector, text=""):
    found = f"[...{SHOWN}.querySelectorAll({selector!r})]"
    tab.wait(f"{found}.some((one) => one.textContent.includes({json.dumps(text)}))")


def test_two_users_chat_in_plain_html(tabs_of, server):
    ada, bob = tabs = tabs_of("html")
    ada.click("#new-chat")
    ada.write("#people", "html-bob")
    ada.press("Enter")
    say(ada, "hello <b>Bob</b>")
    bob.click("#conversations .conversation")
    wait_shown(bob, ".message .text", "hello <b>Bob</b>")
    say(bob, "hello Ada")
    wait_shown(ada, ".message .text", "hello Ada")

    # Firefox cannot seek in its own recording.
    bob.click("#record")
    bob.wait(f"{SHOWN}.querySelector('#note-length').textContent >= '0:01'")
    bob.click("#send")
    for tab in tabs:
        wait_shown(tab, ".message audio")
    assert ada.run("document.querySelector('zmqim-chat').conversation.last.file.seconds") >= 1

    api = Api(server.http, server.api_key)
    api.sent("html-ada", "html-bob", '{"type": 1}', client_msg_no="answer", setting=2)
    text = "**Run** ![it](https://example.com/a.png)\n```sh\nmake up"
    api.done(
        "/message/event", channel_id="html-bob", channel_type=1, from_uid="html-ada",
        client_msg_no="answer", event_id="1", event_type="stream.delta",
        payload={"kind": "text", "delta": text},
    )  # fmt: skip
    for tab in tabs:
        wait_shown(tab, ".markdown strong", "Run")
        wait_shown(tab, ".markdown pre", "make up")


@pytest.mark.parametrize("app", ["react", "vue"])
def test_two_users_chat_in_an_app_that_vite_has_built(tabs_of, app):
    ada, bob = tabs_of(app)
    unread = "document.querySelector('output').textContent"
    ada.click("#toggle")
    say(ada, "hello Bob")
    bob.wait(f"{unread} === '1 unread'")
    bob.click("#toggle")
    wait_shown(bob, ".message .text", "hello Bob")
    bob.wait(f"{unread} === '0 unread'")
    say(bob, "hello Ada")
    wait_shown(ada, ".message .text", "hello Ada")
    assert [tab.run("socketCount") for tab in (ada, bob)] == [1, 1]


def test_a_server_imports_and_renders_the_elements(project):
    assert run(project, "node", "server.js") == '<zmqim-chat address="/"></zmqim-chat>\n'


def test_the_package_from_git_has_strict_types_also_for_jsx(project):
    run(project, TOOLS / "tsc")


def test_the_package_from_git_has_all_that_the_packed_file_has(project):
    package = project / "node_modules/zmqim"
    from_git = json.loads((package / "package.json").read_text())
    packed = json.loads((ROOT / "javascript/package.json").read_text())
    assert (from_git["version"], list(from_git["exports"])) == (__version__, [*packed["exports"]])
    for path in re.findall(r'": "(\./[^"]+)"', json.dumps(from_git["exports"])):
        assert (package / path).is_file(), path
