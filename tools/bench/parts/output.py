"""Tables in Markdown that also read well in a terminal, and the frame of a chart in SVG."""

from __future__ import annotations

from html import escape

WIDTH = 760
INK = "#1f2937"


def markdown(head: list[str], rows: list[list[str]]) -> str:
    """Return a table, or nothing if it has no rows."""
    if not rows:
        return ""
    first, *widths = [max(map(len, column)) for column in zip(head, *rows, strict=True)]
    rule = ["-" * first, *[":".rjust(width, "-") for width in widths]]
    return "\n".join(
        "| " + " | ".join([title.ljust(first), *map(str.rjust, cells, widths)]) + " |"
        for title, *cells in (head, rule, *rows)
    )


def cell(value: float | None, form: str, missing: str = "") -> str:
    """Return a figure for a table."""
    return missing if value is None else format(value, form)


def svg_of(heading: str, height: int, parts: list[str]) -> str:
    """Return a chart with a heading above its parts."""
    start = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" '
        f'width="{WIDTH}" role="img" font-family="sans-serif" font-size="14" fill="{INK}">',
        f"<title>{escape(heading)}</title>",
        '<rect width="100%" height="100%" rx="8" fill="white"/>',
        f'<g font-weight="bold">{text_at(WIDTH / 2, 28, heading, "middle")}</g>',
    ]
    return "\n".join([*start, *parts, "</svg>\n"])


def text_at(x: float, y: float, text: str, anchor: str) -> str:
    """Return a text in SVG."""
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}">{escape(text)}</text>'
