"""Build zmqim, and compile some of its packages if ZMQIM_COMPILE=1 (ADR 0008). The name, the
requirements and the other settings of the package are in setup.cfg. Only the links for PyPI are
made here, from `url` in setup.cfg.

mypyc translates the packages that work for each message to C, and a C compiler builds them. If a
class of a module has keywords, as in `class Head(Struct, array_like=True)`, the module is not
compiled, because mypyc ignores such keywords without a warning.
"""

from __future__ import annotations

import ast
import os
import platform
import re
import runpy
import shlex
import subprocess
import sysconfig
from configparser import ConfigParser
from functools import cache
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext
from setuptools.command.build_py import build_py

GROUPS = {
    "log": (
        "replication/raft",
        "replication/state",
        "chat/segments",
        "storage/disk",
        "base/disk/free_space.py",
        "storage/disk/leveldb",
        "storage/disk/stopped",
    ),
    "chat": ("chat",),
    "machine": (
        "chat/machine",
        "chat/machine/rows",
        "chat/features/*",
        "chat/rules",
        "chat/reading",
        "chat/answers",
        "chat/views",
    ),
    "storage": (
        "storage",
        "storage/partition",
        "storage/reads",
        "storage/requests",
        "storage/segments",
        "storage/snapshots",
        "storage/outbound",
        "storage/cluster",
    ),
    "bus": ("ids.py", "bus", "bus/frames", "bus/pacing", "bus/peers", "bus/gossip"),
    "router": ("router",),
    "gateway": (
        "gateway",
        "gateway/sessions",
        "gateway/inbound",
        "gateway/budgets",
        "gateway/outbound",
        "gateway/gaps",
        "gateway/tracking",
        "gateway/presence",
        "gateway/marks",
        "gateway/requests",
        "gateway/listeners/client_protocols.py",
        "wkproto",
        "gateway/jsonrpc",
    ),
}
"""The folders and modules to compile. mypyc translates each group together, because calls within a
group are fastest. A folder stands for the modules directly in it. The groups are built at the same
time."""
LEFT_OUT = (
    "__init__.py",
    "main.py",
    "plugin.py",
    "plugin_port.py",
    "spelling.py",
    "operations.py",
    "queries.py",
    "results.py",
    "frame_errors.py",
    "tickets.py",
    "log_rules.py",
    "files/ids.py",
    "file_upkeep.py",
    "*_schemas.py",
)
"""Modules that are not compiled. A plug-in may inherit from the protocols in `plugin.py`, which
compiled protocols do not allow. In `spelling.py` mypyc treats a `Raw` as bytes. The docstrings of
`plugin_port.py` and `frame_errors.py` give the reasons for these modules. The decoders of
operations, queries and results only call msgspec. `tickets.py` imports the catalog, which imports
the same group, and mypyc cannot infer types in such a cycle. The catalog imports `files/ids.py`,
which would close another cycle. `file_upkeep.py` rarely runs. `log_rules.py` declares its flags
with a function that returns a dataclass field, which compiled code rejects as no bool. mypyc drops
the annotations of a `TypedDict`, which the schemas of events need."""
OPTIMIZATION = os.environ.get("ZMQIM_OPTIMIZATION", "1")
"""Optimization level of the C compiler. With a higher level the compiler takes twice as long, and
zmqim is not measurably faster. The build for the tests has level "g", which takes half as long."""
DIRECT_CALLS = ("-fvisibility=hidden", "-fno-plt")
"""Options of the C compiler. Without them each call goes through a table of the dynamic linker."""
FEWER_WARNINGS = ("-Wno-all",)
"""Options of the C compiler that undo the `-Wall` of Python. In the long files that mypyc writes,
GCC's search for misleading indentation takes as long as all other work."""
FEWER_PASSES = (
    "-fno-tree-ccp", "-fno-tree-fre", "-fno-tree-copy-prop", "-fno-forward-propagate", "-fno-dce",
    "-fno-compare-elim", "-fno-cprop-registers", "-fno-shrink-wrap", "-fno-split-wide-types",
    "-fno-combine-stack-adjustments", "-fno-ipa-profile", "-fno-ipa-pure-const",
    "-fno-ipa-reference", "-fdisable-rtl-combine", "-fdisable-rtl-postreload", "-fdisable-rtl-cse1",
    "-fira-algorithm=priority", "-fira-region=one", "-ftrack-macro-expansion=0",
    "--param=ggc-min-heapsize=1000000",
)  # fmt: skip
"""Options of GCC for level "g". They save a quarter of its time. The code mostly calls Python, so
it gains little from these passes."""
CODE_OR_TARGET = re.compile(
    r"(?P<code>^```.*?^```|`[^`]+`)"
    r"|(?P<before>\]\(|^\[[^]^\n]+\]: +|\b(?:href|src|srcset)=\")(?P<target>[^\s)\"]+)",
    re.DOTALL | re.MULTILINE,
)
"""Finds code in Markdown, or else the target of a link or of a picture."""
PICTURES = (".gif", ".jpeg", ".jpg", ".png", ".svg", ".webp")


class BuildWithTopologies(build_py):
    """Puts the topologies into the package. A clone may lack the link zmqim/topologies."""

    def run(self) -> None:
        """Copy the source, and then the topologies."""
        super().run()
        folder = Path(self.build_lib, "zmqim", "topologies")
        self.mkpath(str(folder))
        for file in Path("topology").glob("*.toml"):
            self.copy_file(str(file), str(folder / file.name))


class BuildWithOneHeader(build_ext):
    """Compiles Python.h only once. mypyc writes a short C file for each of some hundred modules,
    and GCC would spend three quarters of its time for these files on this header."""

    def build_extensions(self) -> None:
        """Precompile the header, and then build. If GCC cannot use the result, it ignores it."""
        short = [one for one in self.extensions if "." in one.name and not one.optional]
        if short:
            source = Path(self.build_temp, "header", "source.h")
            self.mkpath(str(source.parent))
            source.write_text("#include <Python.h>\n")
            options = [*short[0].extra_compile_args, *(f"-I{one}" for one in self.include_dirs)]
            result = source.with_name("Python.h.gch")
            compiler = self.compiler.compiler_so
            subprocess.run([*compiler, *options, source, "-o", result], check=False)
            for extension in short:
                extension.include_dirs = [str(source.parent), *extension.include_dirs]
        super().build_extensions()


def compiled() -> list[Extension]:
    """Return the extension modules that setuptools must build."""
    try:
        from mypyc.build import mypycify
    except ImportError:
        raise SystemExit(
            "ZMQIM_COMPILE=1 needs mypy in this environment: pip install mypy"
        ) from None
    groups = {
        name: [str(path) for package in packages for path in modules_of(package)]
        for name, packages in GROUPS.items()
    }
    paths = [path for paths in groups.values() for path in paths]
    extensions: list[Extension] = mypycify(
        ["--config-file=setup.cfg", *paths],
        separate=[(paths, f"zmqim_{name}") for name, paths in groups.items()],
        opt_level=OPTIMIZATION,
        debug_level="0",
    )
    for extension in extensions:
        extension.extra_compile_args = [
            *extension.extra_compile_args,
            *DIRECT_CALLS,
            *FEWER_WARNINGS,
            *(FEWER_PASSES if OPTIMIZATION == "g" and _is_gcc() else ()),
        ]
    return extensions + written_in_c()


def written_in_c() -> list[Extension]:
    """Return the modules in C for this processor. If the compiler fails, the build goes on without
    them."""
    if platform.machine() != "x86_64":
        return []
    name = "zmqim.wkproto.native_cipher"
    source = name.replace(".", "/") + ".c"
    options = ["-O3", "-std=gnu2x"]  # C23, by the name that Debian 12's GCC also knows.
    return [Extension(name, [source], libraries=["m"], extra_compile_args=options, optional=True)]


def modules_of(package: str) -> list[Path]:
    """Return the modules of a package that mypyc translates correctly. `package` can also name a
    single module."""
    place = Path("zmqim") / package
    found = [place] if place.suffix else sorted(Path().glob(f"{place}/*.py"))
    return [
        path for path in found if not any(map(path.match, LEFT_OUT)) and not _has_keywords(path)
    ]


def page_on_pypi() -> dict[str, object]:
    """Return the arguments of `setup` for the page on PyPI. The links lead to this version's tag,
    so they still work after a later version has moved a file."""
    settings = ConfigParser()
    settings.read("setup.cfg", encoding="utf-8")
    address = settings["metadata"]["url"]
    tag = "v" + runpy.run_path("zmqim/__init__.py")["__version__"]
    return {
        "long_description": for_pypi(Path("README.md").read_text(encoding="utf-8"), address, tag),
        "project_urls": {
            "Documentation": f"{address}/blob/{tag}/docs/README.md",
            "Changelog": f"{address}/blob/{tag}/CHANGELOG.md",
            "Issues": f"{address}/issues",
        },
    }


def for_pypi(readme: str, address: str, tag: str) -> str:
    """Return the README with absolute links, because PyPI has no other file of the repository.
    PyPI cannot draw a Mermaid diagram, so a link replaces the diagram."""
    page = f"{address}/blob/{tag}/README.md"
    raw = f"https://raw.githubusercontent.com{urlsplit(address).path}/{tag}/"

    def absolute(found: re.Match[str]) -> str:
        if code := found["code"]:
            return f"[See the diagram on GitHub.]({page})" if code[:10] == "```mermaid" else code
        target = found["target"]
        return found["before"] + urljoin(raw if target.endswith(PICTURES) else page, target)

    return CODE_OR_TARGET.sub(absolute, readme)


@cache
def _is_gcc() -> bool:
    compiler = shlex.split(os.environ.get("CC") or sysconfig.get_config_var("CC"))
    return b"Free Software Foundation" in subprocess.check_output([*compiler, "--version"])


def _has_keywords(path: Path) -> bool:
    nodes = ast.walk(ast.parse(path.read_text()))
    return any(isinstance(node, ast.ClassDef) and node.keywords for node in nodes)


if __name__ == "__main__":
    setup(
        cmdclass={"build_py": BuildWithTopologies, "build_ext": BuildWithOneHeader},
        ext_modules=compiled() if os.environ.get("ZMQIM_COMPILE") == "1" else [],
        options={"build_ext": {"parallel": os.cpu_count()}},
        **page_on_pypi(),
    )
