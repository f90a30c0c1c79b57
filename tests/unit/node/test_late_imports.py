"""Routers and storages keep no copy of their modules. So they must import all modules of zmqim at
their start, before the operator can install another build."""

from __future__ import annotations

import ast
import subprocess
import sys
from collections.abc import Iterator

import pytest
from helpers.repository import ROOT

AT_THE_START = {"_shell_of", "_identity", "_same_build"}
"""Functions of `zmqim.node.main` that run before the process serves."""
ONLY_IN_GATEWAYS = {"_cluster_status"}


def modules_of(role: str) -> set[str]:
    """Return the modules of zmqim that a process of this role has when it starts."""
    program = f"import sys, zmqim.node.main, zmqim.{role}.shell; print(*sys.modules)"
    names = subprocess.check_output([sys.executable, "-P", "-c", program], text=True).split()
    return {name for name in names if name.startswith("zmqim.")}


def imports_in_functions(module: str) -> Iterator[tuple[str, str]]:
    """Yield (function, imported module) for each import of zmqim inside a function."""
    path = ROOT.joinpath(*module.split("."))
    file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
    for function in ast.walk(ast.parse(file.read_text())):
        if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
            for node in ast.walk(function):
                if isinstance(node, ast.ImportFrom) and str(node.module).startswith("zmqim"):
                    yield function.name, str(node.module)


@pytest.mark.parametrize("role", ["router", "storage"])
def test_a_process_imports_no_module_of_zmqim_while_it_serves(role: str) -> None:
    loaded = modules_of(role)
    late = {
        (module, function, imported)
        for module in loaded
        for function, imported in imports_in_functions(module)
        if imported not in loaded and function not in AT_THE_START | ONLY_IN_GATEWAYS
    }
    assert f"zmqim.{role}.core" in loaded
    assert late == set()
