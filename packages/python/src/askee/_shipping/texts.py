"""
Finds the texts from which Python may have compiled some code: files, cells and the command line.

Functions and classes are sent as source text, but a file may have been edited since it was loaded. So this
module remembers each version that it sees, and its callers test which one fits. A `filename` is a code
object's `co_filename`: a path, or a name such as `<stdin>`.
"""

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
#: When Askee was imported. A file with a later time has changed during this session.
_IMPORT_TIME = time.time()
#: The versions of each file that were seen, oldest first. After a reload, older objects need them.
#: Each inner dict is an ordered set.
_versions: dict[str, dict[str, None]] = {}


def texts_of(filename: str, scope: Scope) -> Iterator[str]:
    """
    Yields each known version of a text: the one in `linecache`, the present one, and then earlier ones.

    The versions that are read go into `_versions`. A caller that stops after the cached version leaves
    `linecache` as it is; asking for the next version refreshes `linecache` from the file.
    """
    # IPython compiles timed code under names such as `<timed exec>`.
    if filename.startswith("<timed "):
        yield from _timed_texts()
        return
    cached = _cached_text(filename, scope)
    if cached:
        remember_text(filename, cached)
        yield cached
    # This drops the cached text if the file has changed, so that the file is read again.
    linecache.checkcache(filename)
    present = _cached_text(filename, scope)
    remember_text(filename, present)
    yield from [text for text in _remembered_newest_first(filename) if text != cached]


def texts_newest_first(filename: str, scope: Scope) -> list[str]:
    """Returns each known version of a text, starting with the present one instead of the cached one."""
    # Running `texts_of` to its end records the present text as the newest version.
    texts = list(texts_of(filename, scope))
    if filename not in _versions:
        # Code under IPython's `%time` is never recorded, and `texts_of` yields it newest first already.
        return texts
    return _remembered_newest_first(filename)


def _remembered_newest_first(filename: str) -> list[str]:
    """Returns the recorded versions of a file, except the empty text, which stands for an unreadable file."""
    return [text for text in reversed(_versions[filename]) if text]


def remember_text(filename: str, text: str) -> None:
    """Records a text as the newest version of a file, even if it was seen before."""
    versions = _versions.setdefault(filename, {})
    versions.pop(text, None)
    versions[text] = None


def cells_newest_first() -> list[str]:
    """Returns the names under which the texts of a notebook's cells or a prompt's inputs are cached."""
    names = reversed(list(linecache.cache))
    return [name for name in names if "ipykernel" in name or name.startswith("<") or is_cell_file(name)]


def file_of(scope: Mapping[str, object]) -> str | None:
    """Returns the path of the module with these globals, if it has one."""
    # Python removes a script's `__file__` when it ends, and an executor may send calls after that.
    path = scope.get("__file__") or getattr(scope.get("__loader__"), "path", None)
    return path if isinstance(path, str) else None


def may_be_rewritten(filename: str, scope: Scope) -> bool:
    """
    Whether Python may have compiled something other than the text.

    Import hooks such as that of pytest add code, and so do IPython's extensions. Callers then trust a
    definition's line number alone. That is safe for a cell, since IPython names it by a digest of its text.
    """
    if "ipykernel" in filename or filename.startswith("<ipython-input-"):
        return True
    # An import hook replaces the module's loader, and rewrites only the code of that module's own file.
    loader_class = type(scope.get("__loader__")).__name__
    has_import_hook = loader_class not in ("SourceFileLoader", "NoneType")
    return filename == file_of(scope) and has_import_hook


def describe_mismatch(filename: str) -> str:
    """Says that a file does not fit the loaded code. It claims a change only if the file's time shows one."""
    if has_changed(filename):
        return f"{filename} has changed since it was loaded"
    return f"the text of {filename} does not match what is loaded"


def has_changed(filename: str) -> bool:
    """Whether a file was modified during this session."""
    with contextlib.suppress(OSError):
        return os.path.getmtime(filename) > _IMPORT_TIME
    return False


def _cached_text(filename: str, scope: Scope) -> str:
    """Returns the text that Python has under this name, or an empty one."""
    if filename == "<string>" and sys.argv[:1] == ["-c"] and hasattr(sys, "orig_argv"):
        # For `python -c TEXT a b`, `sys.argv` is `["-c", "a", "b"]`, and `orig_argv` ends in `TEXT, a, b`.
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
