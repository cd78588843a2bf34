"""Sorts imported modules into three groups: provided by the runtime, sent to volunteers, or missing."""

from __future__ import annotations

import ast
import importlib.metadata
import importlib.util
import re
import sys
import sysconfig
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ._errors import AskeeError
from ._runtime import Runtime

_COMPILED = (".so", ".pyd", ".dylib", ".dll")
#: Installed packages that are sent without being named, because their schedulers hand over their own objects.
_AUTOMATIC = ("dask",)


class Modules:
    """The Python modules that one campaign's function calls need."""

    def __init__(self, runtime: Runtime, provided: list[str]) -> None:
        """:param provided: modules that are already among the tasks' files"""
        #: The files to send, by their path below a folder of `sys.path`.
        self.files: dict[str, Path] = {}
        self._runtime = runtime
        self._known = {"askee", "__main__", *provided}

    def is_available(self, name: str) -> bool:
        top = name.partition(".")[0]
        return top in self._known or self._runtime.has(top)

    def require(self, name: str, user: str, is_optional: bool = False) -> None:
        """
        Makes a module available to tasks. The module is sent to volunteers if the runtime lacks it.

        :param user: the name of the code that imports the module, for the error message
        :raises AskeeError: `askee/missing-module`
        """
        top = name.partition(".")[0]
        if top in self._known:
            return
        roots = _roots_of(top)
        is_local = bool(roots) and not any(map(_is_installed, roots))
        is_in_runtime = self._runtime.has(top)
        if is_local and not (is_in_runtime and (_is_compiled(roots) or not any(map(_is_module, roots)))):
            self._add_local(top, roots)
        elif is_in_runtime:
            self._known.add(top)
            self._check_version(top)
        elif top in _AUTOMATIC:
            self.add_package(top)
        elif not is_optional:
            raise _missing(top, user, roots)

    def require_imports(self, tree: ast.AST, user: str, is_optional: bool = False) -> None:
        for name, may_be_missing in _imports(tree, is_optional):
            self.require(name, user, may_be_missing)

    def add_package(self, name: str) -> None:
        """Sends a module or package with its data files, and the pure-Python distributions that it requires."""
        top = name.partition(".")[0]
        roots = _roots_of(top)
        if not roots or _is_compiled(roots, needs_all=True):
            raise _missing(top, "modules=", roots)
        self._known.add(top)
        self.files.update(_files(roots))
        if not any(map(_is_installed, roots)):
            self._add_local(top, roots)
        for distribution in _distributions(top):
            self._add_distribution(distribution)

    def _add_distribution(self, distribution: importlib.metadata.Distribution) -> None:
        """Sends a distribution's pure-Python dependencies, and its METADATA file, from which packages read their version."""
        for file in distribution.files or ():
            if file.name == "METADATA" and len(file.parts) == 2:
                self.files[file.as_posix()] = Path(file.locate())
        for requirement in distribution.requires or ():
            name = re.split(r"[^\w.-]", requirement)[0]
            try:
                files = [] if "extra" in requirement.partition(";")[2] else importlib.metadata.distribution(name).files
            except importlib.metadata.PackageNotFoundError:
                continue
            tops = {file.parts[0].removesuffix(".py") for file in files or () if file.suffix == ".py"}
            for top in sorted(tops):
                if top.isidentifier() and not self.is_available(top) and not _is_compiled(_roots_of(top), needs_all=True):
                    self.add_package(top)

    def _add_local(self, top: str, roots: list[Path]) -> None:
        if _is_compiled(roots, needs_all=True):
            raise _missing(top, "your code", roots)
        self._known.add(top)
        for path, file in _files(roots).items():
            if file.suffix != ".py":
                continue
            self.files[path] = file
            # A package may have modules, such as plots or tests, that this program never loads.
            is_loaded = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".") in (top, *sys.modules)
            try:
                tree = ast.parse(file.read_bytes())
            except SyntaxError:
                continue
            self.require_imports(tree, path, not is_loaded)

    def _check_version(self, top: str) -> None:
        """Warns if the local scikit-learn version is not the runtime's: pickled objects may then not work."""
        here, there = getattr(sys.modules.get(top), "__version__", None), self._runtime.packages.get("scikit_learn")
        if top == "sklearn" and here and there and here.split(".")[:2] != there.split(".")[:2]:
            advice = f"If its objects fail there: pip install scikit-learn=={there}"
            warnings.warn(f"volunteers have scikit-learn {there}, and you have {here}. {advice}", stacklevel=2)


def _imports(node: Any, is_optional: bool, is_root: bool = True) -> Iterator[tuple[str, bool]]:
    """Yields each imported module name, and whether the code may run without that module."""
    if isinstance(node, ast.Import):
        yield from ((alias.name, is_optional) for alias in node.names)
    elif isinstance(node, ast.ImportFrom) and node.level == 0:
        yield node.module or "", is_optional
    is_conditional = not is_root and isinstance(node, (ast.Try, ast.If, ast.FunctionDef, ast.AsyncFunctionDef))
    for child in ast.iter_child_nodes(node):
        yield from _imports(child, is_optional or is_conditional, is_root=False)


def _roots_of(top: str) -> list[Path]:
    """Returns the file of a module, or the folders of a package, without importing it."""
    try:
        spec = importlib.util.find_spec(top)
    except (ImportError, ValueError):
        return []
    if spec is None:
        return []
    locations = spec.submodule_search_locations or ([spec.origin] if spec.has_location and spec.origin else [])
    return [Path(location) for location in locations]


def _is_module(root: Path) -> bool:
    """Whether the path is a module or a regular package, rather than just a folder with that name."""
    return root.is_file() or (root / "__init__.py").is_file()


def _is_installed(root: Path) -> bool:
    libraries = (Path(sysconfig.get_path("stdlib")), Path(sys.base_prefix, "DLLs"))
    return not {"site-packages", "dist-packages"}.isdisjoint(root.parts) or any(map(root.is_relative_to, libraries))


def _files(roots: list[Path]) -> dict[str, Path]:
    found = {file.relative_to(root.parent): file for root in roots for file in (sorted(root.rglob("*")) if root.is_dir() else [root])}
    return {
        path.as_posix(): file
        for path, file in found.items()
        if file.is_file() and not any(part in ("__pycache__", "tests") or part.startswith(".") for part in path.parts[1:])
    }


def _is_compiled(roots: list[Path], needs_all: bool = False) -> bool:
    """Whether a package has compiled extensions. With `needs_all`, those that a `.py` file can replace do not count."""
    compiled = [file for file in _files(roots).values() if file.suffix in _COMPILED and "__mypyc" not in file.name]
    return any(not needs_all or not file.with_name(f"{file.name.partition('.')[0]}.py").exists() for file in compiled)


def _distributions(top: str) -> list[importlib.metadata.Distribution]:
    try:
        return [importlib.metadata.distribution(top)]
    except importlib.metadata.PackageNotFoundError:
        owners: Any = getattr(importlib.metadata, "packages_distributions", dict)()
        return [importlib.metadata.distribution(name) for name in owners.get(top, ())]


def _missing(top: str, user: str, roots: list[Path]) -> AskeeError:
    if not roots:
        advice = "and it is not installed here either"
    elif _is_compiled(roots, needs_all=True):
        advice = "and it cannot be sent along, because it has compiled code"
    else:
        advice = f"but it is pure Python: send it along with modules=[{top!r}]"
    text = f"{user} needs {top}. The volunteers' Python does not have it, {advice}. `askee runtime` lists their packages. Nothing was sent"
    return AskeeError("askee/missing-module", text)
