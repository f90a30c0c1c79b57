"""The pages for browsers, beside the calls of the HTTP API."""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import Iterator
from importlib.metadata import distribution
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urljoin

import pytest
from helpers.cores.http_rig import KEY, HttpRig
from helpers.repository import ROOT
from httpx import Client

import zmqim
from zmqim.http_api.emoji_names import LANGUAGES, emoji_names
from zmqim.http_api.pages import WithPages, read_client, read_pages

FOLDER = Path(zmqim.__file__).parent / "pages"


@pytest.fixture
def client() -> Iterator[Client]:
    with HttpRig() as rig:
        yield rig.client


def test_pages_need_no_key_and_may_load_only_files_of_the_gateway(
    client: Client,
) -> None:
    answer = client.get("/")
    assert (answer.status_code, answer.text) == (200, (FOLDER / "home/index.html").read_text())
    assert answer.headers["content-type"] == "text/html; charset=utf-8"
    assert answer.headers["x-content-type-options"] == "nosniff"
    assert "default-src 'none'; script-src 'self'" in answer.headers["content-security-policy"]


def test_a_browser_loads_a_file_again_only_if_it_changed(client: Client) -> None:
    etag = client.get("/look.css").headers["etag"]
    again = client.get("/look.css", headers={"if-none-match": etag})
    assert (again.status_code, again.content) == (304, b"")
    assert client.get("/look.css", headers={"if-none-match": '"old"'}).status_code == 200


@pytest.mark.parametrize(
    ("accepted", "encoding"),
    [("gzip, br", "gzip"), ("br;q=1, GZIP;q=0.5", "gzip"), ("gzip;q=0, br", None), ("", None)],
)
def test_a_file_is_compressed_for_a_browser_that_takes_it(client, accepted, encoding) -> None:
    answer = client.get("/look.css", headers={"accept-encoding": accepted})
    assert answer.headers.get("content-encoding") == encoding
    assert answer.content == (FOLDER / "look.css").read_bytes()


def test_a_second_visit_asks_only_for_the_entry_point_of_the_elements(client: Client) -> None:
    entry = client.get("/components/index.js")
    assert entry.headers["cache-control"] == "no-cache"
    parts = set(re.findall(r'(?:from|import)\s*"\.\.(/.+?)"', entry.text))
    assert len(parts) == 2
    assert all("immutable" in client.get(part).headers["cache-control"] for part in parts)


def test_all_other_requests_reach_the_api(client: Client) -> None:
    assert client.get("/health").json() == {"status": "ok"}
    assert client.get("/route").status_code == 401
    assert client.get("/route", headers={"token": KEY}).status_code == 200
    assert client.post("/", headers={"token": KEY}).status_code == 404
    assert client.get("/look.css/..%2f..%2fcli.py").status_code == 404


def test_the_gateway_serves_every_file_of_the_pages() -> None:
    served = {page.body for page in read_pages().values()}
    files = [path for path in FOLDER.rglob("*") if path.is_file() and path.suffix != ".ts"]
    assert [path.name for path in files if path.read_bytes() not in served] == []


def test_the_chat_keeps_each_file_that_it_loads(client: Client) -> None:
    script = client.get("/chat/kept_files.js").text
    etags = json.loads(script[script.index("{") : script.rindex(";")])["etags"]
    kept = {urljoin("/chat/", path): etag for path, etag in etags.items()}
    assert {"/chat/", "/chat/manifest.webmanifest"} <= kept.keys()
    address = re.compile(r'(?:\bimport[ (]?|\bfrom ?|<link .*href=|<script .*src=)"(\S+?)"')
    for path, etag in kept.items():
        answer = client.get(path)
        assert answer.headers["etag"].removeprefix("W/") == f'"{etag}"'
        loaded = {urljoin(path, one) for one in address.findall(answer.text) if "." in one}
        assert loaded <= kept.keys(), path


def test_the_pages_name_no_other_host_and_write_no_html() -> None:
    texts = {str(path): path.read_text() for path in FOLDER.rglob("*.*") if path.suffix != ".png"}
    # The licence of a library names its author's site.
    texts = {name: re.sub(r"(?s)/\*! [\w.@/-]+\n.*?\*/", "", text) for name, text in texts.items()}
    hosts = re.compile(r"(?:https?:)?//(?!www\.w3\.org/2000/svg)[a-z0-9-]+\.[a-z]{2,}")
    assert {name: hosts.findall(text) for name, text in texts.items() if hosts.search(text)} == {}
    html = re.compile(r"innerHTML|outerHTML|insertAdjacentHTML|document\.write|srcdoc")
    assert [name for name, text in texts.items() if html.search(text)] == []


def test_no_style_sheet_needs_light_dark_which_safari_16_lacks() -> None:
    sheets = {path.name: path.read_text() for path in FOLDER.rglob("*.css")}
    assert "look.css" in sheets
    assert [name for name, text in sheets.items() if "light-dark(" in text] == []


def test_each_language_of_the_emoji_search_has_its_own_names_and_the_english_ones() -> None:
    source = (ROOT / "javascript/src/components/emoji/search.js").read_text()
    assert f'"{" ".join(one for one in LANGUAGES if one != "en")}"' in source
    hearts = {one: json.loads(emoji_names(one))["\N{HEAVY BLACK HEART}"] for one in LANGUAGES}
    assert (hearts["en"], hearts["de"]) == ("red heart", "rotes herz red heart")
    assert [one for one, words in hearts.items() if words == hearts["en"]] == ["en"]


def test_without_the_package_emoji_only_the_search_for_emoji_fails(monkeypatch) -> None:
    monkeypatch.setattr("zmqim.http_api.emoji_names.distribution", lambda _: distribution("gone"))
    request = SimpleNamespace(method="GET", path="/me/components/emoji/de.json", headers=[])
    answer = asyncio.run(WithPages(None, read_client())(request))
    assert (answer.status, "pip" in json.loads(answer.body)["hint"]) == (503, True)
