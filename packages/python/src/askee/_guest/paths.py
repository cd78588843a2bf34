"""
Decides for `observation` which paths code depends on, given what it does to them and in which order.

A file that code misses stays missed if the code then creates it: on the researcher's computer it may have
content. Only a folder that the code creates is excused, and its listing is reported instead.
"""

from __future__ import annotations

import os

#: The limit of a report, for the missed paths and for the listed folders.
MAX_PATHS = 10_000
#: Joins a listed folder and the pattern of a glob, as in `data//*.csv`. No normalized path has it inside.
PATTERN_SEPARATOR = "//"
#: Stands for the pattern of a listing that seeks only modules.
MODULE_PATTERN = ":modules"
#: The folder of a function's code, within the task's folder.
_CODE_FOLDER = ".askee"

# The original, for use after the observer has replaced it.
_lstat = os.lstat


class PathLog:
    """What some code did with paths. A relative path starts at the task's folder."""

    def __init__(self) -> None:
        #: For each path, the module whose own settings it may hold, or None. Such a path is reported only if
        #: that module is the researcher's.
        self.missed: dict[str, str | None] = {}
        #: An ordered set.
        self.listed: dict[str, None] = {}
        #: Those of the listings that have a pattern.
        self._globs: set[str] = set()
        #: Absolute paths that the code has created as folders.
        self.made_folders: set[str] = set()
        #: Absolute paths that the code has removed or tried to remove, so that no computer has them anymore.
        self.removed: set[str] = set()
        #: Absolute paths that the code has created as `touch` does. They count as missed once it reads them.
        self.touched: set[str] = set()

    def add_miss(self, path: str, owner: str | None) -> None:
        if len(self.missed) < MAX_PATHS:
            self.missed[path] = owner

    def add_listing(self, folder: str, pattern: str) -> None:
        if len(self.listed) < MAX_PATHS:
            listing = f"{folder}{PATTERN_SEPARATOR}{pattern}" if pattern else folder
            self.listed[listing] = None
            if pattern:
                self._globs.add(listing)

    def end_upward_search(self, found: str) -> None:
        """Forgets that `/.askee/.env` was missed just before `/.env` was found: both stand for one file."""
        folder, name = os.path.split(found)
        if next(reversed(self.missed), None) == os.path.join(folder, _CODE_FOLDER, name):
            self.missed.popitem()

    def has_removed(self, absolute: str) -> bool:
        """Whether the path, or a folder above it, was removed."""
        while self.removed and absolute not in self.removed:
            absolute, name = os.path.split(absolute)
            if not name:
                return False
        return bool(self.removed)

    def would_have_listed(self, path: str) -> bool:
        """Whether an earlier listing would have shown the path, had it existed."""
        parent = os.path.dirname(path) or os.curdir
        return parent in self.listed or any(_matches_glob(path, listing) for listing in self._globs)


def limit_report(missed: list[str], listed: dict[str, None]) -> tuple[list[str], list[str]]:
    """Returns the first paths of each kind. A folder that is reported as missed needs no listing."""
    first_missed = missed[:MAX_PATHS]
    reported = set(first_missed)
    existing = [one for one in listed if one.partition(PATTERN_SEPARATOR)[0] not in reported]
    return first_missed, existing[:MAX_PATHS]


def _matches_glob(path: str, listing: str) -> bool:
    folder, separator, pattern = listing.rpartition(PATTERN_SEPARATOR)
    prefix = "" if folder == os.curdir else os.path.join(folder, "")
    if not separator or not path.startswith(prefix):
        return False
    # The glob has loaded this module.
    from fnmatch import fnmatchcase

    rest = path[len(prefix) :]
    is_at_depth = "**" in pattern or rest.count(os.sep) == pattern.count(os.sep)
    return is_at_depth and fnmatchcase(rest, pattern.replace("**/", "*"))


def split_glob(root: str, pattern: str) -> tuple[str, str] | None:
    """Splits `data/a*/*.csv` into the folder `data` and the pattern `a*/*.csv`. None means no wildcard."""
    first_wildcard = min((pattern.index(sign) for sign in "*?[" if sign in pattern), default=None)
    if first_wildcard is None:
        return None
    start = pattern.rfind("/", 0, first_wildcard) + 1
    return os.path.join(root, pattern[:start]) or os.curdir, os.path.normpath(pattern[start:])


def intent_of_open(args: tuple[object, ...], options: dict[str, object]) -> str:
    """
    Classifies a call of `open` or `os.open` by what it does with an existing file.

    Returns "read", "overwrite", "touch", or "update", which creates a missing file but keeps an existing one.
    """
    how = args[1] if len(args) > 1 else options.get("flags", options.get("mode", "r"))
    if not isinstance(how, int):
        return "overwrite" if "w" in str(how) else "update" if {"a", "x"} & set(str(how)) else "read"
    if not how & os.O_CREAT:
        return "read"
    if how & os.O_TRUNC:
        return "overwrite"
    is_only_written = how & (os.O_RDWR | os.O_WRONLY) == os.O_WRONLY
    return "touch" if is_only_written and not how & (os.O_APPEND | os.O_EXCL) else "update"


def exists(path: str) -> bool:
    """Tests a path without being observed."""
    try:
        _lstat(path)
    except (OSError, ValueError):
        return False
    return True


def absolute_paths(arguments: list[object], options: dict[str, object]) -> list[str]:
    """Returns the paths among a function's arguments, unless they start at a folder's descriptor."""
    if any(name.endswith("dir_fd") and value is not None for name, value in options.items()):
        return []
    return [os.path.abspath(path) for path in map(as_text, arguments) if path]


def as_text(path: object) -> str | None:
    """Returns None for a descriptor, and for bytes."""
    text = os.fspath(path) if isinstance(path, os.PathLike) else path
    return text if isinstance(text, str) else None
