"""Finds the texts from which Python may have compiled some code: files, cells and the command line."""

from __future__ import annotations

import contextlib
import linecache
import os
import re
import sys
import time
from collections.abc import Iterator, Mapping

from .marimo import is_cell_file

#: The globals of the module that has defined a function or class.
Scope = dict[str, object]

#: The code that IPython times: the rest of a cell after `%%time`, and the rest of a line after `%time`.
_TIMED_CELL = r"\A\s*%%time.*\n+((?s:.*))"
_TIMED_LINE = r"%time +(.*)"
_IMPORT_TIME = time.time()
#: The versions of each file that were seen, oldest first. Older objects need them after a reload.
_versions: dict[str, dict[str, None]] = {}


def texts_of(filename: str, scope: Scope) -> Iterator[str]:
    """Yields each known version of the text with this name: the cached one, the present one, earlier ones."""
    if filename.startswith("<timed "):
        yield from _timed_texts()
        return
    cached = _cached_text(filename, scope)
    if cached:
        remember_text(filename, cached)
        yield cached
    linecache.checkcache(filename)
    remember_text(filename, _cached_text(filename, scope))
    yield from [text for text in reversed(_versions[filename]) if text and text != cached]


def texts_newest_first(filename: str, scope: Scope) -> list[str]:
    texts = list(texts_of(filename, scope))
    return [text for text in reversed(_versions[filename]) if text] if filename in _versions else texts


def remember_text(filename: str, text: str) -> None:
    versions = _versions.setdefault(filename, {})
    versions.pop(text, None)
    versions[text] = None


def cells_newest_first() -> list[str]:
    """Returns the names under which the texts of a notebook's cells or a prompt's inputs are cached."""
    names = reversed(list(linecache.cache))
    return [name for name in names if "ipykernel" in name or name.startswith("<") or is_cell_file(name)]


def file_of(scope: Mapping[str, object]) -> str | None:
    # Python removes a script's `__file__` when it ends, and an executor may send calls after that.
    path = scope.get("__file__") or getattr(scope.get("__loader__"), "path", None)
    return path if isinstance(path, str) else None


def may_be_rewritten(filename: str, scope: Scope) -> bool:
    """
    Whether Python may have compiled something other than the text.

    Import hooks such as that of pytest add code, and so do IPython's extensions. IPython names a cell by a
    digest of its text, which therefore cannot change.
    """
    if "ipykernel" in filename or filename.startswith("<ipython-input-"):
        return True
    has_plain_loader = type(scope.get("__loader__")).__name__ in ("SourceFileLoader", "NoneType")
    return filename == file_of(scope) and not has_plain_loader


def describe_mismatch(filename: str) -> str:
    """Says that a file does not fit the loaded code. It claims a change only if the file's time shows one."""
    with contextlib.suppress(OSError):
        if os.path.getmtime(filename) > _IMPORT_TIME:
            return f"{filename} has changed since it was loaded"
    return f"the text of {filename} does not match what is loaded"


def _cached_text(filename: str, scope: Scope) -> str:
    """Returns the text that Python has under this name, or an empty one."""
    if filename == "<string>" and sys.argv[:1] == ["-c"] and hasattr(sys, "orig_argv"):
        # In `sys.argv`, "-c" stands in place of the command's text.
        return sys.orig_argv[-len(sys.argv)]
    if filename == "<stdin>":
        # A script that the shell redirected from a file can be read again; a pipe cannot.
        with contextlib.suppress(OSError, AttributeError, UnicodeError):
            stdin = 0
            return os.pread(stdin, os.fstat(stdin).st_size, 0).decode()
    return "".join(linecache.getlines(filename, scope))


def _timed_texts() -> Iterator[str]:
    """Yields the code in IPython's history that ran under `%time` or `%%time`, newest first."""
    cells: list[str] = sys.modules["IPython"].get_ipython().history_manager.input_hist_raw
    for cell in reversed(cells):
        yield from re.findall(_TIMED_CELL, cell) + re.findall(_TIMED_LINE, cell)
