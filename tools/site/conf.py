"""The settings with which Sphinx builds the manual as a site: `make docs`.

The pages stay plain Markdown that reads well in the repository. The navigation comes from the
sections of docs/README.md, so the manual has one index. The internals have their own index, which
the navigation leaves out.
"""

from __future__ import annotations

import gc
import posixpath
import re
import shutil
from pathlib import Path

from docutils import nodes
from sphinx import addnodes
from sphinx.application import Sphinx

from zmqim import __version__

INDEX = "docs/README"
INTERNALS = "docs/internals/README"
DECISIONS = "docs/internals/adr/README"
COMMANDS = "docs/reference/commands"
ORPHAN = "---\norphan: true\n---\n"
"""Tells Sphinx that a page is outside of the navigation on purpose."""
MOVED = "---\norphan: true\nnosearch: true\n---\n"
"""Also hides a page from the search. The pages beside the index only lead old messages onward."""

project = "zmqim"
release = __version__
extensions = ["myst_parser"]
root_doc = "README"
include_patterns = ["*.md", "docs/**"]
exclude_patterns = [".*", "build", "dist", "tests", "zmqim*", "examples"]
myst_heading_anchors = 4
smartquotes = False
highlight_language = "none"
# Examples of JSON leave out fields with "…", which is no JSON.
suppress_warnings = ["misc.highlighting_failure"]
html_theme = "furo"
html_title = f"zmqim {release}"
html_copy_source = False
html_show_copyright = False
html_use_index = False
html_search_scorer = str(Path(__file__).with_name("ranking.js"))

# Each page copies the whole navigation. With a lower threshold, these copies survive a collection,
# and Python visits them again with all the objects that Sphinx keeps.
gc.set_threshold(2_000_000, 10, 10)


def setup(app: Sphinx) -> None:
    """Add the steps that adapt the pages to a site."""
    app.connect("source-read", add_navigation)
    app.connect("doctree-read", add_html_anchors)
    app.connect("doctree-read", index_flags)
    app.connect("build-finished", write_start_page)


def add_navigation(app: Sphinx, name: str, source: list[str]) -> None:
    """Add the tables of contents, and lead links to the folder of decisions to its page."""
    source[0] = re.sub(r"(\]\([\w./]*adr)/?\)", r"\1/README.md)", source[0])
    if name == root_doc:
        source[0] += contents(":hidden:", f"All pages <{INDEX}>", "中文 <README.zh-CN>")
        index = Path(app.srcdir, f"{INDEX}.md").read_text(encoding="utf-8")
        source[0] += contents_of_index(INDEX, index)
    elif name == INTERNALS:
        source[0] = ORPHAN + source[0] + contents_of_index(INTERNALS, source[0])
    elif name != INDEX and posixpath.dirname(name) == "docs":
        source[0] = MOVED + source[0]
    elif name == DECISIONS:
        source[0] += contents(":hidden:", ":glob:", "0*")
    elif name == COMMANDS:
        source[0] += contents(":hidden:", ":glob:", "commands/*")
    elif re.fullmatch(r"docs/reference/[\w-]+/README", name):
        pages = re.findall(r"\]\(([\w-]+)\.md\)", source[0])
        source[0] += contents(":hidden:", *dict.fromkeys(pages))


def contents_of_index(name: str, index: str) -> str:
    """Return a table of contents for each section of an index, with the pages that it links."""
    tables = ""
    for section in index.split("\n## ")[1:]:
        links = dict.fromkeys(re.findall(r"\]\(([\w./-]+)\.md\)", section))
        pages = [posixpath.normpath(f"/{posixpath.dirname(name)}/{link}") for link in links]
        tables += contents(":hidden:", f":caption: {section.splitlines()[0]}", *pages)
    return tables


def contents(*lines: str) -> str:
    """Return a table of contents with these options and pages."""
    return "\n".join(["", "```{toctree}", *lines, "```", ""])


def add_html_anchors(app: Sphinx, _tree: object) -> None:
    """Let other pages link to this page's `<a id="…"></a>`. MyST knows only the headings."""
    name = app.env.docname
    text = Path(app.env.doc2path(name)).read_text(encoding="utf-8")
    anchors = app.env.metadata[name].setdefault("myst_slugs", {})
    for anchor in re.findall(r'<a id="([\w-]+)"></a>', text):
        anchors.setdefault(anchor, (0, anchor, anchor))  # the line, the id and the title


def index_flags(app: Sphinx, tree: nodes.document) -> None:
    """Let the search find the flags in a command's tables. The search for words ignores the dashes,
    and drops words such as "all" and "from"."""
    if not app.env.docname.startswith(COMMANDS):
        return
    for row in list(tree.findall(nodes.row)):
        section = row.parent
        while not isinstance(section, nodes.section):
            section = section.parent
        for flag in re.findall(r"--[\w-]+", row[0].astext()):
            section += addnodes.index(entries=[("single", flag, section["ids"][0], "main", None)])


def write_start_page(app: Sphinx, error: Exception | None) -> None:
    """Copy the README to the name that web servers look for."""
    if error is None:
        shutil.copy(Path(app.outdir, f"{root_doc}.html"), Path(app.outdir, "index.html"))
