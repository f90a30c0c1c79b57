"""Reads commands and files from the manual, so that the tests run what a reader types."""

import re

from helpers.repository import ROOT


def section(page, heading=""):
    """Return the text below a heading, up to the next one. Without a heading, return the start."""
    text = (ROOT / "docs" / f"{page}.md").read_text()
    _, *parts = re.split(r"(?m)^##+ (.*)\n", f"## \n{text}")
    return dict(zip(parts[::2], parts[1::2], strict=True))[heading]


def examples(page, heading, language):
    """Return the examples of a section that have this language."""
    found = re.findall(r"(?ms)^```(\w*)\n(.*?)^```", section(page, heading))
    return [text for kind, text in found if kind == language]


def commands(page, heading=""):
    """Return the commands of a section: the lines of its `sh` examples, or else the lines with the
    prompt $ or #. Indented lines continue a command."""
    prompt, language = ("", "sh") if examples(page, heading, "sh") else ("[$#] ", "")
    text = "".join(examples(page, heading, language))
    found = re.findall(rf"(?m)^{prompt}(\S.*(?:\n {{4}}.*)*)", text)
    assert found, f"{page}.md has no commands below {heading!r}"
    return found


def table_commands(page, heading, task):
    """Return the words in backticks from the row of a table that begins with `task`."""
    (row,) = re.findall(rf"(?m)^\| {re.escape(task)}[^|]*\|(.*)", section(page, heading))
    return re.findall("`(.*?)`", row)
