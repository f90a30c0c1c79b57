"""A process's copy of the modules that it has not imported yet.

To save memory, a gateway and the supervisor import some modules only when they first need them. By
then the operator may have installed another build. Modules of two builds do not fit together: an
import fails, or a compiled module calls a wrong function. So these processes copy the modules at
their start, and import a module from the copy if the installed file has changed.
"""

from __future__ import annotations

import filecmp
import os
import shutil
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import spec_from_file_location
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Final

import zmqim
from zmqim.limits import DISK_FREE_MIN_BYTES

if TYPE_CHECKING:
    from structlog.typing import FilteringBoundLogger

COMPILED_GROUPS: Final = "zmqim_*__mypyc.*.so"
"""The libraries with the code of the compiled modules. They lie beside the package."""


@contextmanager
def same_build(copy: Path, logger: FilteringBoundLogger) -> Iterator[None]:
    """Import only modules of the present build while the block runs. The folder `copy` holds the
    modules meanwhile. If the copying fails, the block runs without a copy."""
    finder = CopyFinder(Path(zmqim.__file__).parents[1], copy)
    with ExitStack() as at_the_end:
        at_the_end.callback(remove_copy, copy)
        try:
            finder.make_copy()
        except OSError as error:
            remove_copy(copy)
            logger.info("runs without a copy of its modules", reason=str(error))
        else:
            sys.meta_path.insert(0, finder)
            at_the_end.callback(sys.meta_path.remove, finder)
        yield


def remove_copy(copy: Path) -> None:
    """Remove the folder with the modules of a process, if there is such a folder."""
    shutil.rmtree(copy, ignore_errors=True)


class CopyFinder:
    """A finder for `sys.meta_path`. `installed` is the folder that contains the package."""

    def __init__(self, installed: Path, copy: Path) -> None:
        self._installed = installed
        self._copy = copy

    def make_copy(self) -> None:
        """Copy the modules that this process has not imported. Raise OSError if that fails."""
        remove_copy(self._copy)  # A power cut or a handover leaves the old copy behind.
        if shutil.disk_usage(self._copy.parent).free < 2 * DISK_FREE_MIN_BYTES:
            raise OSError("the disk is nearly full")  # The storages need the rest.
        self._copy.mkdir()
        imported = {getattr(module, "__file__", None) for module in list(sys.modules.values())}
        for file in self._module_files():
            if str(file) not in imported:
                target = self._copy / file.relative_to(self._installed)
                target.parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(file, target)

    def find_spec(
        self, name: str, _path: Sequence[str] | None, _target: ModuleType | None = None, /
    ) -> ModuleSpec | None:
        """Return the spec of a copied module, or None for any other module."""
        if not name.startswith(("zmqim.", "zmqim_")):
            return None
        folder = self._copy.joinpath(*name.split(".")[:-1])
        copied = PathFinder.find_spec(name, [str(folder)])
        if copied is None or copied.origin is None:
            return None
        file = Path(copied.origin)
        installed = self._installed / file.relative_to(self._copy)
        # Prefer the installed file: it has cached bytecode, and its disk surely allows executables.
        return spec_from_file_location(name, installed) if _are_equal(file, installed) else copied

    def _module_files(self) -> Iterator[Path]:
        yield from self._installed.glob(COMPILED_GROUPS)
        for folder, _, names in os.walk(self._installed / "zmqim"):
            yield from (Path(folder, name) for name in names if name.endswith((".py", ".so")))


def _are_equal(copied: Path, installed: Path) -> bool:
    try:
        return filecmp.cmp(copied, installed, shallow=False)
    except OSError:
        return False
