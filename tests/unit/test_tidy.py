"""The source follows the rules of CONTRIBUTING.md."""

from __future__ import annotations

import ast
import re
from functools import cache
from pathlib import Path

import zmqim

PACKAGE = Path(zmqim.__file__).parent
ROOT = PACKAGE.parent
MODULES = sorted([*PACKAGE.rglob("*.py"), *(ROOT / "tools" / "simulator").rglob("*.py")])
GUARDS = (
    "gateway/plugin_calls.py",
    "gateway/uploads/serving.py",
    "http_api/serving/call.py",
    "http_api/wire/connection.py",
    "gateway/webhooks/grpc_post.py",
    "node/alerts/watcher.py",
    "node/changes/rollout_threads.py",
    "storage/partition/partition.py",
    "storage/partition/replica.py",
    "storage/reads/reader.py",
    "storage/requests/proposals.py",
)
"""These modules keep a process alive after a fault in a plug-in, an HTTP call, a gRPC answer or a
rule of the state machine. The threads of rollouts and of alerts must stay alive too. The children
that read uploads pass each error on to the gateway's log."""
LEFTOVERS = re.compile(r"\b(FIXME|TODO|XXX|HACK)\b")


@cache
def trees() -> dict[Path, ast.Module]:
    """Return each module as a syntax tree."""
    return {path: ast.parse(path.read_text()) for path in MODULES}


def place(path: Path, line: int = 1) -> str:
    return f"{path.relative_to(ROOT)}:{line}"


def test_a_module_opens_with_why_it_exists() -> None:
    assert [place(path) for path, tree in trees().items() if not ast.get_docstring(tree)] == []


def test_public_classes_and_functions_say_what_they_give() -> None:
    silent = [
        place(path, node.lineno)
        for path, tree in trees().items()
        for node in tree.body
        if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef)
        and not node.name.startswith("_")
        and not ast.get_docstring(node)
    ]
    assert silent == []


def test_nothing_is_left_over() -> None:
    assert [place(path) for path in MODULES if LEFTOVERS.search(path.read_text())] == []


def test_no_error_is_swallowed_whole() -> None:
    """A bare `except` is forbidden. So is one for Exception or BaseException that does not raise
    again, except in GUARDS."""
    swallowing = [
        place(path, node.lineno)
        for path, tree in trees().items()
        if str(path.relative_to(ROOT)).removeprefix("zmqim/") not in GUARDS
        for node in ast.walk(tree)
        if isinstance(node, ast.ExceptHandler) and _swallows(node)
    ]
    assert swallowing == []


def bounds() -> list[str]:
    """Return the names that `zmqim/limits.py` assigns."""
    return [
        target.id
        for node in trees()[PACKAGE / "limits.py"].body
        if isinstance(node, ast.Assign)
        for target in node.targets
        if isinstance(target, ast.Name)
    ]


def test_every_bound_has_a_name_of_its_own() -> None:
    """Otherwise the later value would silently replace the earlier one."""
    assert sorted(bounds()) == sorted(set(bounds()))


def test_every_bound_is_used_somewhere() -> None:
    used = {
        word
        for path in MODULES
        if path.name != "limits.py"
        for word in re.findall(r"[A-Z][A-Z0-9_]+", path.read_text())
    }
    assert set(bounds()) - used == set()


def test_pytest_finds_every_test_file_under_a_name_of_its_own() -> None:
    names = [path.name for path in (ROOT / "tests").rglob("test_*.py") if _is_ours(path)]
    assert sorted(names) == sorted(set(names))


def _is_ours(path: Path) -> bool:
    return "node_modules" not in path.parts


def _swallows(handler: ast.ExceptHandler) -> bool:
    if handler.type is None:
        return True
    names = {one.id for one in ast.walk(handler.type) if isinstance(one, ast.Name)}
    is_broad = not names.isdisjoint({"Exception", "BaseException"})
    return is_broad and not any(isinstance(one, ast.Raise) for one in ast.walk(handler))
