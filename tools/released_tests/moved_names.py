"""Points the imports of old tests at the modules that have these names today.

Internal modules may move, and one failed import would hide a whole file of tests. Imports of public
modules stay as they are, so a lost public name fails its tests.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from difflib import SequenceMatcher
from pathlib import Path
from typing import Final

PUBLIC: Final = ("zmqim.client", "zmqim.client.http", "zmqim.gateway.plugin")


def follow_moves(package: Path, folders: Iterable[Path]) -> None:
    """Rewrite each `from MODULE import NAME` in the folders whose name has moved in `package`."""
    homes = _Homes(package)
    for path in [path for folder in folders for path in folder.rglob("*.py")]:
        text = path.read_text()
        lines = text.split("\n")
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.ImportFrom) and (line := homes.rewritten(node)):
                # Empty lines keep the line numbers of the release.
                rest = (node.end_lineno or node.lineno) - node.lineno
                lines[node.lineno - 1 : node.end_lineno] = [line, *[""] * rest]
        if lines != text.split("\n"):
            path.write_text("\n".join(lines))


class _Homes:
    """The names of each module of a package."""

    def __init__(self, package: Path) -> None:
        self._package = package.name
        self._defining: dict[str, list[str]] = {}
        self._offered: set[tuple[str, str]] = set()
        for path in package.rglob("*.py"):
            parts = path.relative_to(package.parent).with_suffix("").parts
            module = ".".join(parts).removesuffix(".__init__")
            parent, _, own_name = module.rpartition(".")
            self._add(parent, own_name, is_defined=True)
            for name, is_defined in _names_in(ast.parse(path.read_text())):
                self._add(module, name, is_defined=is_defined)

    def rewritten(self, node: ast.ImportFrom) -> str:
        """Return today's form of an import, or an empty string if the import needs no change."""
        module = node.module or ""
        if module.partition(".")[0] != self._package or module in PUBLIC:
            return ""
        homes = [self._home_of(module, alias.name) for alias in node.names]
        if set(homes) == {module}:
            return ""
        both = zip(homes, node.names, strict=True)
        # A name that is gone becomes None, so that only the tests which use it fail.
        imports = [
            f"from {home} import {ast.unparse(alias)}"
            if home
            else f"{alias.asname or alias.name} = None"
            for home, alias in both
        ]
        return " " * node.col_offset + "; ".join(imports)

    def _add(self, module: str, name: str, *, is_defined: bool) -> None:
        self._offered.add((module, name))
        if is_defined:
            self._defining.setdefault(name, []).append(module)

    def _home_of(self, module: str, name: str) -> str:
        """Return the module that has the name, or an empty string. Of several modules, return the
        one with the most similar path."""
        if (module, name) in self._offered:
            return module
        return max(
            sorted(self._defining.get(name, [""])),
            key=lambda home: SequenceMatcher(None, module, home).ratio(),
        )


def _names_in(parent: ast.AST) -> Iterator[tuple[str, bool]]:
    """Yield each global name of a module, and False beside a name that the module only imports."""
    for node in ast.iter_child_nodes(parent):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            yield node.name, True
        elif isinstance(node, ast.alias):
            yield node.asname or node.name, False
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            yield node.id, True
        else:
            yield from _names_in(node)
