"""
Locates this Python's top-level modules without importing them, and converts between module names and paths.

A *site* is a folder of `sys.path`, and a *top* is the first part of a module's name.
"""

from __future__ import annotations

import importlib.util
import os
import re
import sys
import sysconfig
from dataclasses import dataclass
from importlib.machinery import ModuleSpec
from pathlib import Path

#: The suffix of an extension or a shared library, as in `a.abi3.so`, `liba.so.1.2` or `a.dll`.
LIBRARY = re.compile(r"\.(?:so(?:\.\d+)*|pyd|dylib|dll)$")
_STANDARD_FOLDERS = Path(sysconfig.get_path("stdlib")), Path(sys.base_prefix, "DLLs")


@dataclass(frozen=True)
class Module:
    """Where a module lies on this computer."""

    #: Its source or extension. None for a namespace package.
    file: Path | None
    #: The folders of a package.
    folders: tuple[Path, ...]
    #: The other entries of its `__path__`, which only an import hook understands.
    hook_entries: tuple[str, ...] = ()

    @property
    def roots(self) -> list[Path]:
        """The folders of a package, or else the module's file."""
        if self.folders or self.file is None:
            return list(self.folders)
        return [self.file]


def find_top(top: str) -> Module | None:
    """Finds a top-level module."""
    try:
        spec = importlib.util.find_spec(top)
    except (ImportError, ValueError):
        return None
    return None if spec is None else module_of(spec)


def module_of(spec: ModuleSpec) -> Module:
    """Returns where a module lies. A source file is preferred to the extension that was compiled from it."""
    entries = list(spec.submodule_search_locations or ())
    folders = tuple(Path(os.path.abspath(entry)) for entry in entries if os.path.isdir(entry))
    if not (spec.has_location and spec.origin):
        # The module has no file: it is a namespace package, for example, or built in.
        hook_entries = tuple(entry for entry in entries if not os.path.isdir(entry))
        return Module(file=None, folders=folders, hook_entries=hook_entries)
    file = Path(os.path.abspath(spec.origin))
    if entries and not folders:
        # The module is a package, but no entry of its `__path__` is a folder on disk, as in a zip archive.
        folders = (file.parent,)
    source = file.with_name(f"{file.name.partition('.')[0]}.py")
    return Module(source if source.exists() else file, folders)


def is_module(root: Path) -> bool:
    """Whether the path is a module or a regular package, rather than just a folder with that name."""
    return root.is_file() or (root / "__init__.py").is_file()


def is_installed(root: Path) -> bool:
    return "site-packages" in root.parts or "dist-packages" in root.parts


def is_in_standard_library(root: Path) -> bool:
    return not is_installed(root) and any(map(root.is_relative_to, _STANDARD_FOLDERS))


def walk(root: Path) -> list[Path]:
    """Returns the files of a package, without hidden files and bytecode."""
    entries = sorted(root.rglob("*")) if root.is_dir() else [root]
    return [entry for entry in entries if entry.is_file() and not _is_hidden(entry.relative_to(root))]


def site_of(name: str, file: Path) -> Path:
    """Returns a module's site: `/site` for `a.b` in `/site/a/b.py` or `/site/a/b/__init__.py`."""
    depth = name.count(".")
    if file.name.startswith("__init__."):
        depth += 1
    # The name may have more parts than the path has folders.
    return file.parents[min(depth, len(file.parents) - 1)]


def path_of(name: str, file: Path) -> str:
    """
    Returns the path below a site at which a module's file or folder is imported under this name.

    For `a.b`, that is `a/b/__init__.py`, `a/b` for a folder, or `a/b` with the file's suffixes.
    """
    path = name.replace(".", "/")
    if file.name.startswith("__init__."):
        return f"{path}/{file.name}"
    _stem, dot, suffixes = file.name.partition(".")
    return path if file.is_dir() else path + dot + suffixes


def is_relocated(name: str, file: Path) -> bool:
    """Whether a module's file is not where its name implies, so that only an import hook finds it."""
    return site_of(name, file) / path_of(name, file) != file


def module_name(path: str) -> str:
    """Returns `a.b` for `a/b.py`, `a/b/__init__.py` and `a/b.abi3.so`."""
    folder, _, file_name = path.rpartition("/")
    stem = file_name.partition(".")[0]
    return f"{folder}/{stem}".removesuffix("/__init__").strip("/").replace("/", ".")


def top_of(name: str) -> str:
    return name.partition(".")[0]


def top_of_path(path: str) -> str:
    """Returns `a` for `a.py` and for every file in the folder `a`."""
    return path.partition("/")[0].removesuffix(".py")


def prefixes(name: str) -> list[str]:
    """For `a.b.c`, returns `a`, `a.b` and `a.b.c`."""
    parts = name.split(".")
    return [".".join(parts[: end + 1]) for end in range(len(parts))]


def _is_hidden(path: Path) -> bool:
    return any(part.startswith(".") or part == "__pycache__" for part in path.parts)
