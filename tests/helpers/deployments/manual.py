"""Reads commands from the manual, so that the tests run what a reader types."""

import re

from helpers.repository import ROOT


def section(page, heading=""):
    """Return the text below a heading, up to the next one. Without a heading, return the start."""
    text = (ROOT / "docs" / f"{page}.md").read_text()
    _, *parts = re.split(r"(?m)^##+ (.*)\n", f"## \n{text}")
    return dict(zip(parts[::2], parts[1::2], strict=True))[heading]


def commands(page, heading=""):
    """Return the commands in the examples of a section. Each follows the prompt $ or #."""
    examples = re.findall(r"(?ms)^ *```(?:console)?\n(.*?)^ *```|^ *```\w+\n.*?^ *```", section(page, heading))
    found = re.findall(r"(?m)^ *[$#] ((?:.*\\\n)*.*)", "\n".join(examples))
    assert found, f"{page}.md has no commands below {heading!r}"
    return found
