"""The Markdown of the chat elements, in Chromium."""

import json
import os
import shutil
import subprocess
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from helpers.repository import ROOT

pytestmark = [pytest.mark.needs_node, pytest.mark.needs_chromium]

HERE = Path(__file__).parent
ANSWERS = (HERE / "answers.txt").read_text().split("%%\n")
HARD_TEXTS = [
    *("*a ", "a* ", "*a_ ", "**a*b", "_a ~~b *", "*", "`a``", "[", "[a](", "[a](b '", "![[]()"),
    *("[*a](http://b)", "<http://a", "http://a)", "&a", "\\", "> ", "- ", "1. a\n   ", " ", "#"),
    *("a\n", "a|b\n-|-|-\n", "|a", "```\n", "    a\n\n", "> - > - a\n"),
]
"""Each text is repeated. Such texts have made other parsers quadratic."""


@pytest.fixture(scope="module")
def page(tmp_path_factory, browsers):
    folder = tmp_path_factory.mktemp("markdown")
    shutil.copytree(ROOT / "javascript/src/components/markdown", folder / "components/markdown")
    for name in ("elements.js", "icons.js"):
        shutil.copy(ROOT / "javascript/src" / name, folder)
    (folder / "index.html").write_text('<script type="module" src="checks.js"></script>')
    bundler = ROOT / "javascript/node_modules/.bin/esbuild"
    options = ("--bundle", "--format=esm", "--external:/components/*", f"--outdir={folder}")
    subprocess.run([bundler, HERE / "checks.js", *options], check=True)
    files = partial(SimpleHTTPRequestHandler, directory=folder)
    with ThreadingHTTPServer(("127.0.0.1", 0), files) as site:
        threading.Thread(target=site.serve_forever, daemon=True).start()
        opened = browsers(False).open("about:blank")
        # The engine counts the runs of each branch only in code that it loads afterwards.
        opened.call("Profiler.enable")
        opened.call("Profiler.startPreciseCoverage", callCount=True, detailed=True)
        opened.go(f"http://127.0.0.1:{site.server_port}/")
        yield opened
        site.shutdown()


def check(page, name, *arguments):
    return page.run(f"checks.{name}(...{json.dumps(arguments)})")


def steps_of(page, name, *arguments):
    """Return how often a branch of the renderer ran, plus the letters that its searches passed."""
    page.call("Profiler.takePreciseCoverage")
    letters = check(page, name, *arguments)
    scripts = page.call("Profiler.takePreciseCoverage")["result"]
    functions = [f for one in scripts if "/markdown/" in one["url"] for f in one["functions"]]
    assert functions
    return letters + sum(branch["count"] for one in functions for branch in one["ranges"])


@pytest.mark.parametrize("number", range(len(ANSWERS)))
def test_an_ordinary_answer_agrees_with_markdown_it(page, number):
    assert check(page, "ours", ANSWERS[number]) == check(page, "theirs", ANSWERS[number])


def test_any_text_gives_only_allowed_nodes_and_a_stream_ends_like_the_whole_text(page):
    is_fixed = "ZMQIM_EXAMPLES" not in os.environ
    check(page, "anyText", 500 if is_fixed else 10_000, 1 if is_fixed else None)


@pytest.mark.parametrize(
    ("text", "nodes"),
    [
        ("![cat](https://a.example/c.png)", "<p><a https://a.example/c.png>cat</a></p>"),
        ("[![a](http://a.example)](http://b.example)", "<p><a http://b.example/>a</a></p>"),
        ("[a](mailto:b@c) [d](/e) [f](//g)", "<p>[a](mailto:b@c) [d](/e) [f](//g)</p>"),
        ("**注意：**这里", "<p><strong>注意：</strong>这里</p>"),
        ("a<br>b", "<p>a<br>b</p>"),
    ],
)
def test_a_chat_differs_from_markdown_it_on_purpose(page, text, nodes):
    assert check(page, "ours", text) == nodes


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("[bank.example](https://thief.example)", "bank.example (thief.example)"),
        (
            "https://bank.example@thief.example",
            "https://bank.example@thief.example (thief.example)",
        ),
        ("https://bank.example/a", "https://bank.example/a"),
        ("![](https://a.example/b.png)", "https://a.example/b.png"),
    ],
)
def test_a_link_shows_its_host(page, text, shown):
    assert check(page, "text", text) == shown


@pytest.mark.parametrize(
    ("text", "nodes"),
    [
        ("a **", "<p>a</p>"),
        ("a **b", "<p>a <strong>b</strong></p>"),
        ("a **b*", "<p>a <strong>b</strong></p>"),
        ("2*3 is", "<p>2*3 is</p>"),
        ("**a\n\nb", "<p>**a</p><p>b</p>"),
        ("run `make u", "<p>run <code>make u</code></p>"),
        ("see [docs](https://exam", "<p>see docs</p>"),
        ("see https://exam", "<p>see https://exam</p>"),
        ("steps\n-", "<p>steps</p>"),
        ("```js\nx\n``", "<pre>x</pre>"),
        ("| a | b |\n|--", "<table><thead><tr><th>a</th><th>b</th></tr></thead></table>"),
    ],
)
def test_an_unfinished_text_shows_no_half_marks(page, text, nodes):
    assert check(page, "ours", text, True) == nodes


def test_the_first_letter_decides_the_direction(page):
    assert [check(page, "direction", one) for one in ("1. **שלום** a", "- a שלום")] == [
        "rtl",
        "ltr",
    ]


def test_the_button_copies_the_code_and_stays_while_the_code_grows(page):
    copied = check(page, "copiedBeforeAndAfter", "```js\na\n\tb", "c\n```\nmore")
    assert copied == ["a\n\tb", "a\n\tbc"]


def test_the_work_is_linear_in_the_text(page):
    for text in HARD_TEXTS:
        short, long = (
            steps_of(page, "scannedAtOnce", f"{text * count}a{text[::-1] * count}")
            for count in (60, 240)
        )
        assert long <= 4.5 * short, text


@pytest.mark.parametrize(
    ("start", "part"),
    [("", "Some **text**.\n\n"), ("", "- an item\n"), ("```\n", "code\n"), ("a|b\n-|-\n", "c|d\n")],
)
def test_a_growing_stream_does_not_redo_finished_lines(page, start, part):
    short, long = (steps_of(page, "scannedAsStream", start + part * count) for count in (70, 280))
    assert long <= 4.5 * short
