"""Read definitions from Python source. It parses the files, because compiled modules have no
docstrings, and no module has those of its attributes."""

from __future__ import annotations

import ast
import importlib
import inspect
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from itertools import pairwise
from typing import Final, Literal

from tools.reference.files import ROOT

_COLUMNS: Final = 88
"""Maximum width of a signature. When reached: each parameter gets its own line."""

Function = ast.FunctionDef | ast.AsyncFunctionDef


@dataclass(frozen=True)
class Definition:
    """A class, a function or a value, in a module or in a class."""

    name: str
    module: str
    kind: Literal["class", "function", "value"]
    text: str
    signature: str = ""
    """The head of a function, the constructor of a class, or the type of a value."""
    value: str = ""
    bases: Sequence[str] = ()
    members: Sequence[Definition] = field(default_factory=list)


def docstring_of(module: str) -> str:
    """Return the docstring of a module."""
    return ast.get_docstring(_tree(module)) or ""


@cache
def definitions(module: str) -> dict[str, Definition]:
    """Return the public names that a module defines itself, in their order."""
    return {one.name: one for one in _definitions_in(_tree(module).body, module)}


def find(module: str, name: str) -> Definition | None:
    """Return the definition that a name has in a module, or None if it is not from zmqim."""
    if name in definitions(module):
        return definitions(module)[name]
    for node in _tree(module).body:
        if isinstance(node, ast.ImportFrom) and name in (one.name for one in node.names):
            origin = node.module or ""
            return find(origin, name) if origin.startswith("zmqim.") else None
    return None


def exported(module: str) -> list[Definition]:
    """Return the definitions of the names in a module's `__all__`."""
    (names,) = (
        ast.literal_eval(node.value)
        for node in _tree(module).body
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "__all__"
    )
    return [one for name in names if (one := find(module, name))]


@cache
def _tree(module: str) -> ast.Module:
    path = ROOT / module.replace(".", "/")
    file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
    return ast.parse(file.read_text(encoding="utf-8"))


def _definitions_in(body: Sequence[ast.stmt], module: str) -> Iterator[Definition]:
    for node, following in pairwise([*body, ast.Pass()]):
        if isinstance(node, ast.ClassDef):
            found = _class(node, module)
        elif isinstance(node, Function):
            found = _function(node, module)
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            found = _value(node, following, module)
        else:
            continue
        if not found.name.startswith("_"):
            yield found


def _class(node: ast.ClassDef, module: str) -> Definition:
    """Return a class. The attributes that its constructor sets count as members."""
    text, signature = ast.get_docstring(node) or "", ""
    members = list(_definitions_in(node.body, module))
    for one in node.body:
        if isinstance(one, ast.FunctionDef) and one.name == "__init__":
            text = "\n\n".join(filter(None, [text, ast.get_docstring(one)]))
            signature = _signature(node.name, one, module, "")
            types = {each.arg: _code(each.annotation) for each in _arguments(one)}
            members[:0] = [
                replace(each, signature=each.signature or types.get(each.value, ""), value="")
                for each in _definitions_in(list(filter(_is_about_self, one.body)), module)
            ]
    bases = [_code(base) for base in node.bases]
    if "with_later_fields" in map(_code, node.decorator_list):
        # A private base class has the tuple's items.
        classes = {one.name: one for one in _tree(module).body if isinstance(one, ast.ClassDef)}
        items = _class(classes[bases[0]], module)
        later = [replace(one, text=f"{one.text} It is no item of the tuple.") for one in members]
        bases, members = list(items.bases), [*items.members, *later]
    return Definition(node.name, module, "class", text, signature, bases=bases, members=members)


def _is_about_self(node: ast.stmt) -> bool:
    """Return False for a statement of a constructor that sets a local variable."""
    return isinstance(node, ast.Expr) or ast.unparse(node).startswith("self.")


def _function(node: Function, module: str) -> Definition:
    text, result = ast.get_docstring(node) or "", _code(node.returns)
    if "property" in map(_code, node.decorator_list):
        return Definition(node.name, module, "value", text, result)
    head = f"{'async ' * isinstance(node, ast.AsyncFunctionDef)}def {node.name}"
    signature = _signature(head, node, module, f" -> {result}")
    return Definition(node.name, module, "function", text, signature)


def _value(node: ast.Assign | ast.AnnAssign, following: ast.stmt, module: str) -> Definition:
    """Return the name that a statement assigns. A string that follows it is its docstring."""
    text = ""
    if isinstance(following, ast.Expr) and isinstance(following.value, ast.Constant):
        text = inspect.cleandoc(str(following.value.value))
    if isinstance(node, ast.AnnAssign):
        name, kind = _code(node.target), _code(node.annotation).removeprefix("Final")
    else:
        name, kind = _code(node.targets[0]), ""
    return Definition(name.removeprefix("self."), module, "value", text, kind, _code(node.value))


def _arguments(node: Function) -> list[ast.arg]:
    return [*node.args.posonlyargs, *node.args.args, *node.args.kwonlyargs]


def _signature(head: str, node: Function, module: str, tail: str) -> str:
    """Return a function's parameters without `self`, between `head` and `tail`."""
    given = node.args
    missing = len(_arguments(node)) - len(given.defaults) - len(given.kw_defaults)
    defaults = [*[None] * missing, *given.defaults, *given.kw_defaults]
    parts = [
        f"{one.arg}: {_code(one.annotation)}" + (f" = {_default(value, module)}" if value else "")
        for one, value in zip(_arguments(node), defaults, strict=True)
    ]
    if given.kwonlyargs:
        parts.insert(-len(given.kwonlyargs), "*")
    if given.posonlyargs:
        parts.insert(len(given.posonlyargs), "/")
    if given.kwarg:
        parts.append(f"**{given.kwarg.arg}: {_code(given.kwarg.annotation)}")
    parts = [one for one in parts if one != "self: "]
    line = f"{head}({', '.join(parts)}){tail}"
    lines = [f"{head}(", *(f"    {one}," for one in parts), f"){tail}"]
    return line if len(line) <= _COLUMNS else "\n".join(lines)


def _default(node: ast.expr, module: str) -> str:
    """Return a default. A constant that a program cannot import gives way to its value."""
    name = _code(node)
    if not name.isupper() or hasattr(importlib.import_module("zmqim.client"), name):
        return name
    return repr(getattr(importlib.import_module(module), name))


def _code(node: ast.expr | None) -> str:
    return ast.unparse(node).replace("'", '"') if node else ""
