"""Finds faults of accessibility in a tab, with axe-core."""

from __future__ import annotations

from helpers.real.chromium import Page
from helpers.repository import TESTS

_LIBRARY = TESTS / "clients/node_modules/axe-core/axe.min.js"
# A text that is still fading in has too little contrast.
_FAULTS = """async (selector) => {
  for (const root of deep.roots()) for (const one of root.getAnimations()) one.cancel();
  const part = selector ? deep.querySelector(selector) : document;
  const { violations } = await axe.run(part, { resultTypes: ["violations"] });
  return violations.flatMap(({ impact, id, nodes }) =>
    nodes.map(node => `${impact} ${id} ${node.target}: ${node.failureSummary}`));
}"""


def faults_of(page: Page, selector: str = "") -> list[str]:
    """Return a line for each fault of the page, or of one part of it."""
    page.call("Page.bringToFront")  # The timers of a hidden tab are slow.
    if page.run("!window.axe"):
        page.run(f"{_LIBRARY.read_text()}; true")
    return list(page.run(f"({_FAULTS})({selector!r})"))


def serious_faults_of(page: Page) -> list[str]:
    """Return a line for each serious or critical fault of the page."""
    return [one for one in faults_of(page) if one.startswith(("serious", "critical"))]
