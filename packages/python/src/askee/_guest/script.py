"""
Observes a script of `askee run`, and reports the findings when it ends.

packages/jobs/src/python/launcher.ts puts this module and its imports beside the stand-ins, so it must list
them all. Each finding becomes the name of an empty file, which packages/wasi/src/report.ts removes from
the task's output.
"""

from __future__ import annotations

import atexit
import os
import sys
import time

from .observation import observer
from .paths import MAX_PATHS
from .replacements import replace_function
from .time_zone import use_zone

# Importing `typing` would slow down the start of a small script.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from .replacements import Function

_REPORT_FOLDER = "/.askee-report"
#: Has each alias and then its path in the task, all separated by NUL. An empty path marks the base name of a
#: file from another folder instead, whose use is reported.
_ALIASES_FILE = "/usr/share/askee/aliases"
#: A path in hexadecimal must fit into a file name of 1,024 bytes.
_MAX_PATH_BYTES = 500
#: These modules read the date only for the time stamp in a file's header.
_FILE_WRITERS = {"PIL", "gzip", "matplotlib", "tarfile", "zipfile"}
#: Its files are not returned.
_TEMPORARY_FOLDER = "/tmp"
_MAX_TEMPORARY_ENTRIES = 1000
#: The files that came with the task are older than this, in nanoseconds.
_START_TIME = time.time_ns()

# The originals, which neither the observer nor the script has replaced.
_mkdir, _open, _scandir = os.mkdir, os.open, os.scandir


def observe() -> None:
    if os.path.exists(_ALIASES_FILE):
        with open(_ALIASES_FILE, "rb") as file:
            paths = file.read().decode().split("\0")
        pairs = dict(zip(paths[::2], paths[1::2]))
        observer.aliases = {alias: path for alias, path in pairs.items() if path}
        observer.watched = {alias: False for alias, path in pairs.items() if not path}
    # Scripts take it as a seed. The monotonic clock starts at a random value.
    pid = 1000 + time.monotonic_ns() % 4_000_000
    vars(os).update(getpid=lambda: pid)
    observer.timekeepers |= _FILE_WRITERS
    observer.has_own_entries = False
    observer.install()
    use_zone(os.environ.get("TZ", ""))
    observer.start_setup()
    # The handler that is registered first runs last.
    atexit.register(_write_report)
    replace_function(os, "_exit", _exit)


def _exit(function: Function, *args: object, **options: object) -> None:
    _write_report()
    function(*args, **options)


def _write_report() -> None:
    # An error, such as a lack of memory or descriptors, must not appear in the script's standard error.
    try:
        names = _list_findings()
        if names:
            _mkdir(_REPORT_FOLDER)
        for name in names:
            os.close(_open(f"{_REPORT_FOLDER}/{name}", os.O_CREAT | os.O_WRONLY))
    except Exception:
        return


def _list_findings() -> list[str]:
    has_read_date, missed, listed, variables = observer.finish(_is_own)
    names = {True: ["date"], None: ["clock"], False: []}[has_read_date]
    moved = [path[1:] for path, is_used in observer.watched.items() if is_used][:MAX_PATHS]
    lists = {"missed": missed, "listed": listed, "moved": moved, "left": _find_unreturned_file()}
    lists["variables"] = list(dict.fromkeys(one.rpartition("=")[2] for one in variables))
    for kind, paths in lists.items():
        encoded = (path.encode(errors="replace") for path in paths)
        names += (f"{kind}-{path.hex()}" for path in encoded if len(path) <= _MAX_PATH_BYTES)
    return names


def _is_own(module: str) -> bool:
    """Whether the researcher has written the module. The runtime and installed packages are below `/usr`."""
    return not str(getattr(sys.modules.get(module), "__file__", "")).startswith("/usr/")


def _find_unreturned_file() -> list[str]:
    """Returns at most one file that the script has left in the temporary folder."""
    paths = [_TEMPORARY_FOLDER] if os.path.isdir(_TEMPORARY_FOLDER) else []
    budget = _MAX_TEMPORARY_ENTRIES
    while paths:
        with _scandir(paths.pop()) as entries:
            for entry in entries:
                budget -= 1
                if budget < 0:
                    return []
                # These are the settings and caches of libraries, and the files of `tempfile`.
                if entry.name.startswith((".", "tmp")):
                    continue
                if entry.is_dir(follow_symlinks=False):
                    paths.append(entry.path)
                elif entry.stat(follow_symlinks=False).st_mtime_ns > _START_TIME:
                    return [entry.path]
    return []
