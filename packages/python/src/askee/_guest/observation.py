"""
Observes what code takes from its surroundings: the paths that it misses, the folders that it lists, the date,
and the environment variables that it misses.

With these *findings*, the client can fail a call for a file that was not sent, and compute again what depends
on the date. A task calls `install` once, `start_setup` before its imports and initializer, `start_call`
before each call, and `finish` after the setup and after each call.

Python has no audit event for `stat` or for a clock, so `install` replaces the functions that take a path or
read a clock. The replacements also redirect *aliases*: absolute paths of the researcher's computer whose
files were sent. Compiled code that opens a file is not observed, except for SQLite.

Compiled code that reads a clock is noticed in another way. Each reading advances the sandbox's clock by one
*tick*, so a tick that no replaced function accounts for comes from such code.

Of `askee`, this module imports only `callers`, `paths`, `replacements` and `variables`, so that `script` can
install it too. It is covered by tests/test_reports.py, and the ticks by tests/sandbox/test_observation.py.
"""

from __future__ import annotations

import _datetime  # type: ignore[import-not-found]
import builtins
import gc
import io
import os
import sys
import time

from . import replacements
from .callers import (
    SEARCHERS,
    WRITERS,
    calling_frames,
    is_library,
    is_module_body,
    is_source_lookup,
    settings_owner,
)
from .paths import (
    MAX_PATHS,
    MODULE_PATTERN,
    PathLog,
    absolute_paths,
    as_text,
    exists,
    intent_of_open,
    limit_report,
    split_glob,
)
from .replacements import replace_class_method, replace_function
from .variables import watch_variables

# Importing `typing` would slow down the start of a small script.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any

    from .replacements import Function

MAX_PATH_LENGTH = 1024
#: These modules read the date only to measure durations, or for a log.
_TIMEKEEPERS = {"joblib", "logging", "scipy", "sklearn", "tqdm"}
#: These functions of `time` read a clock, but not the date.
_TIMERS = ("monotonic", "perf_counter", "process_time", "thread_time")
#: These functions of `time` read the date unless they are given a time: `gmtime()` does, `gmtime(0)` not.
_DATE_READERS = ("time", "time_ns", "asctime", "ctime", "gmtime", "localtime", "strftime")
#: The sandbox's clock advances only by sleeping, and by this much whenever any code reads it.
_TICK_NANOSECONDS = 1000

# The original, for this module's own use after `install` has replaced it.
_clock = time.monotonic_ns


class Findings(PathLog):
    """What some code did with paths and clocks."""

    def __init__(self) -> None:
        super().__init__()
        #: Each missed variable, with the module that has read it and the one that was being imported.
        self.variables: dict[tuple[str, str | None, str | None], None] = {}
        self.has_read_date = False
        #: Whether compiled code has read a clock. The tick does not show which.
        self.has_unknown_reading = False
        #: The number of loaded modules when the date was last recorded.
        self.modules_at_date = 0


class Observer:
    """Collects the findings of one call after another."""

    def __init__(self) -> None:
        #: For each absolute path that code may use, the path in the task that stands for it.
        self.aliases: dict[str, str] = {}
        #: The modules whose search for a path is not reported.
        self.searchers = set(SEARCHERS)
        #: The modules whose reading of the date is not reported.
        self.timekeepers = set(_TIMEKEEPERS)
        #: Whether the task's folder has Askee's own files, which listings must not show.
        self.has_own_entries = True
        #: For some absolute paths in the task, whether any code has accessed them.
        self.watched: dict[str, bool] = {}
        self._is_installed = False
        self._task_folder = os.curdir
        #: The findings of imports and of the setup, which run only once and so count for every later call.
        self._lasting = Findings()
        self._current = self._lasting
        #: What the clock shows if only the replaced functions have read it, in nanoseconds.
        self._expected_clock = 0
        #: How much each garbage collection advances the clock, by timing itself.
        self._collection_nanoseconds = 0

    def install(self) -> None:
        """Replaces the functions, once. A module that was imported earlier may still hold the originals."""
        if self._is_installed:
            return
        self._is_installed = True
        for name in ("access", "chdir", "listdir", "lstat", "open", "scandir", "stat"):
            replace_function(os, name, self._access_path)
        for name in ("chmod", "mkdir", "remove", "rename", "replace", "rmdir", "unlink", "utime"):
            replace_function(os, name, self._change_paths)
        replace_function(io, "open", self._access_path)
        vars(builtins)["open"] = io.open
        replacements.replace_sqlite_connect(self._connect)
        watch_variables(self._record_variable)
        # An audit hook would see the same events, but slow down many common operations.
        replace_function(sys, "audit", self._audit)
        for name in _DATE_READERS:
            replace_function(time, name, self._convert_time)
        for name in _TIMERS:
            replace_function(time, name, self._read_timer)
            replace_function(time, f"{name}_ns", self._read_timer)
        replace_function(time, "sleep", self._sleep)
        replace_class_method(_datetime.date, "today", self._read_date)
        replace_class_method(_datetime.datetime, "now", self._read_date)
        replace_class_method(_datetime.datetime, "utcnow", self._read_date)
        self._collection_nanoseconds = _measure_collection()

    def start_setup(self) -> None:
        """Forgets everything so far. What follows counts for every call."""
        self._task_folder = os.getcwd()
        self._lasting = Findings()
        self._start(self._lasting)

    def start_call(self) -> None:
        self._start(Findings())

    def finish(self, is_own: Callable[[str], bool]) -> tuple[bool | None, list[str], list[str], list[str]]:
        """
        Ends the setup or a call. Returns the fields of a `wire.Report`.

        `has_read_date` is None if compiled code has read a clock that may or may not have been the date.

        :param is_own: whether the researcher has written the module of that name
        """
        current, lasting = self._current, self._lasting
        # `_read_clock` itself costs one tick. Any further tick comes from compiled code.
        if sys.platform == "wasi" and self._read_clock() > self._expected_clock + _TICK_NANOSECONDS:
            current.has_unknown_reading = True
        # What happens until the next start is recorded here, and never reported.
        self._current = Findings()
        made_folders = lasting.made_folders | current.made_folders
        missed = [
            path
            for path, owner in (lasting.missed | current.missed).items()
            if (owner is None or is_own(owner)) and self._absolute(path) not in made_folders
        ]
        # A message names only the first paths, so those that the code still lacks come before its outputs.
        missed.sort(key=lambda path: exists(self._absolute(path)))
        variables = dict.fromkeys(
            f"{importing}={name}" if importing else name
            for name, reader, importing in lasting.variables | current.variables
            if reader is None or is_own(reader)
        )
        paths = limit_report(missed, lasting.listed | current.listed)
        return _has_read_date(lasting, current), *paths, list(variables)[:MAX_PATHS]

    def _record_variable(self, name: str, reader: str | None, importing: str | None) -> None:
        findings = self._lasting if importing else self._current
        findings.variables[name, reader, importing] = None

    def _start(self, findings: Findings) -> None:
        self._current = findings
        self._expected_clock = self._read_clock()

    def _read_clock(self) -> int:
        """Returns the clock's nanoseconds, minus the ticks of garbage collections and of `selectors`."""
        # A collection between `get_stats` and `_clock` would advance the clock without being counted.
        was_enabled = gc.isenabled()
        gc.disable()
        collections = sum(generation["collections"] for generation in gc.get_stats())
        now = _clock() - collections * self._collection_nanoseconds
        if was_enabled:
            gc.enable()
        # Importing `selectors` tries `poll`, which reads the clock once.
        return now - _TICK_NANOSECONDS if "selectors" in sys.modules else now

    def _findings_of_caller(self, ignored_modules: set[str]) -> Findings | None:
        """
        Returns where to record what the running code does, or None if a library does it for itself.

        Examples, with `sklearn` among the `ignored_modules`:

        - scikit-learn reads the date, directly or through other libraries: None.
        - scikit-learn calls the researcher's scorer, which reads the date: the current findings.
        - A library reads the date while it is imported: None.
        - A sent module reads the date while it is imported: the lasting findings.
        """
        are_inner_frames_libraries = True
        for frame in calling_frames():
            module = str(frame.f_globals.get("__name__"))
            is_ignored = module in ignored_modules or module.partition(".")[0] in ignored_modules
            # `realpath("a/b")` tests whether `a` and `a/b` are links, and succeeds even if both are missing.
            is_resolving_links = frame.f_code.co_name == "realpath"
            if are_inner_frames_libraries and (is_ignored or is_resolving_links):
                return None
            if is_module_body(frame):
                return None if is_library(frame) else self._lasting
            are_inner_frames_libraries = are_inner_frames_libraries and is_library(frame)
        return self._current

    # Paths. Each handler gets the original function, and then the arguments of its replacement's call.

    def _access_path(self, function: Function, *args: Any, **options: Any) -> Any:
        """Calls a function that reads a path, or the path's alias. Records a listing, and a missing path."""
        # The forms are `open("a")`, `open(file="a")`, `os.stat(path="a")` and `os.listdir()`.
        given = args[0] if args else options.pop("file" if "file" in options else "path", os.curdir)
        alias = self._alias_of(given)
        path = alias or given
        name = function.__name__
        is_listing = name in ("listdir", "scandir")
        if name == "open":
            self._record_opening(path, options, intent_of_open(args, options))
        try:
            result = function(path, *args[1:], **options)
        except FileNotFoundError:
            self._record(path, options, is_missing=True, ignored=WRITERS if name.endswith("stat") else ())
            if name == "open" and intent_of_open(args, options) != "read":
                # A file cannot be created because its folder is missing.
                self._record(os.path.dirname(as_text(path) or ""), options, is_missing=True)
            raise
        finally:
            # A missing folder counts as listed too, because the code may go on to create it.
            if is_listing:
                self._record(path, options, is_missing=False, ignored=["glob"])
                self._record_module_listing(as_text(path))
        text = as_text(path)
        if self.watched and (absolute := os.path.abspath(text or "/")) in self.watched:
            self.watched[absolute] = True
        if name == "access" and not result:
            self._record(path, options, is_missing=True)
        elif name == "stat" and text:
            self._current.end_upward_search(text)
            self._lasting.end_upward_search(text)
        elif is_listing and self.has_own_entries and text and os.path.abspath(text) == self._task_folder:
            return replacements.without_own_entries(result, os.fspath(given))
        if alias and name == "scandir":
            return replacements.AliasListing(result, os.fspath(given))
        return result

    def _record_module_listing(self, path: str | None) -> None:
        """Records that `pkgutil` lists a folder of sent code, which may lack a withheld module."""
        caller = next(calling_frames())
        if not path or path.startswith("/usr/") or caller.f_globals.get("__name__") != "pkgutil":
            return
        # It also lists each subfolder, but only to find `__init__.py`.
        if getattr(caller.f_locals.get("importer"), "path", None) == path:
            log = self._lasting if any(map(is_module_body, calling_frames())) else self._current
            log.add_listing(self._to_reported(path), MODULE_PATTERN)

    def _record_opening(self, path: object, options: dict[str, object], intent: str) -> None:
        """Records a miss if the code is about to create a file, and would have used an existing one."""
        logs = (self._lasting, self._current)
        if intent == "read" and not any(log.touched for log in logs):
            return
        for absolute in absolute_paths([path], options):
            if exists(absolute):
                is_missed = intent in ("read", "update") and any(absolute in log.touched for log in logs)
            else:
                reported = self._to_reported(str(as_text(path)))
                is_missed = intent == "update" or any(log.would_have_listed(reported) for log in logs)
                if intent == "touch":
                    self._log_of_caller().touched.add(absolute)
            if is_missed:
                self._record(path, options, is_missing=True, ignored=["logging"])

    def _change_paths(self, function: Function, *args: Any, **options: Any) -> Any:
        """Calls a function such as `os.rename`, with each path replaced by its alias. Records its effect."""
        arguments = [self._alias_of(argument) or argument for argument in args]
        # This comes first, because it needs the working folder, which `function` may remove.
        paths = absolute_paths(arguments[:1], options)
        if function.__name__ in ("remove", "unlink"):
            self._log_of_caller().removed.update(paths)
        result = function(*arguments, **options)
        if function.__name__ == "mkdir":
            self._log_of_caller().made_folders.update(paths)
        elif function.__name__ in ("rename", "replace"):
            self._log_of_caller().removed.update(paths)
        return result

    def _audit(self, function: Function, event: str, *args: Any) -> None:
        """Raises an audit event. Records the pattern of a glob, which stands for the glob's listings."""
        function(event, *args)
        if event == "glob.glob/2":
            pattern, is_recursive, root, descriptor = args
            pattern = os.fsdecode(pattern) if is_recursive else os.fsdecode(pattern).replace("**", "*")
            self._record_glob(os.fsdecode(root or ""), pattern, {"dir_fd": descriptor})
        elif event == "pathlib.Path.glob":
            self._record_glob(os.fspath(args[0]), os.fspath(args[1]), {})
        elif event == "shutil.rmtree":
            path = self._alias_of(args[0]) or args[0]
            self._log_of_caller().removed.update(absolute_paths([path], {}))

    def _record_glob(self, root: str, pattern: str, options: dict[str, object]) -> None:
        if parts := split_glob(root, pattern):
            folder, rest = parts
            self._record(self._alias_of(folder) or folder, options, is_missing=False, pattern=rest)

    def _connect(self, function: Function, database: object, *args: Any, **options: Any) -> Any:
        """Calls `sqlite3.connect` with the alias of its path, which may be part of a URI."""
        path = database = self._alias_of(database) or database
        if isinstance(database, str) and database.startswith("file:"):
            from urllib.parse import quote, unquote, urlsplit

            uri = urlsplit(database)
            path = unquote(uri.path)
            if alias := self._alias_of(path):
                path, database = alias, f"file:{quote(alias)}?{uri.query}"
        if path != ":memory:":
            self._record_opening(path, {}, "update")
        return function(database, *args, **options)

    def _alias_of(self, given: object) -> str | None:
        """Maps `/home/a/data/x` to `<task>/data/x` if `aliases` has `/home/a/data`. None means no alias."""
        path = as_text(given) if self.aliases else None
        if path is None:
            return None
        # The researcher's computer may run Windows.
        path = os.path.normpath(path.replace("\\", "/"))
        prefix = path
        while prefix and prefix not in self.aliases:
            prefix = prefix.rpartition("/")[0]
        if not prefix:
            return None
        return os.path.join(self._task_folder, self.aliases[prefix] + path[len(prefix) :])

    def _record(
        self,
        given: object,
        options: dict[str, object],
        is_missing: bool,
        pattern: str = "",
        ignored: Iterable[str] = (),
    ) -> None:
        """Records a missed path, or otherwise a listed folder, unless a library has used it for itself."""
        path = as_text(given)
        if not path or len(path) > MAX_PATH_LENGTH or options.get("dir_fd") is not None:
            return
        findings = self._findings_of_caller(self.searchers.union(ignored))
        if findings is None or is_source_lookup(path):
            return
        path = self._to_reported(path)
        if any(log.has_removed(self._absolute(path)) for log in (self._lasting, self._current)):
            return
        if is_missing:
            findings.add_miss(path, settings_owner(path))
        else:
            findings.add_listing(path, pattern)

    def _log_of_caller(self) -> PathLog:
        return self._findings_of_caller(set()) or PathLog()

    def _to_reported(self, path: str) -> str:
        return os.path.normpath(os.path.join(os.path.relpath(os.getcwd(), self._task_folder), path))

    def _absolute(self, reported: str) -> str:
        return os.path.normpath(os.path.join(self._task_folder, reported))

    # Clocks

    def _convert_time(self, function: Function, *args: Any) -> Any:
        """Calls a function such as `time.gmtime`, which reads the date only if it is not given a time."""
        # The time is the first argument, except in `strftime(format, time)`.
        position = 1 if function.__name__ == "strftime" else 0
        if len(args) > position and args[position] is not None:
            return function(*args)
        return self._read_date(function, *args)

    def _read_date(self, function: Function, *args: Any, **options: Any) -> Any:
        """Calls a function that reads the date, and records the reading."""
        # Walking the stack is slow, so a call's repeated reading is skipped. After a new import it is not,
        # because a reading by the imported module would count for later calls too.
        is_recorded_for_all_calls = self._lasting.has_read_date
        is_repeated = self._current.modules_at_date == len(sys.modules)
        if not (is_recorded_for_all_calls or is_repeated):
            findings = self._findings_of_caller(self.timekeepers)
            if findings is not None:
                findings.has_read_date = True
                findings.modules_at_date = len(sys.modules)
        return self._read_timer(function, *args, **options)

    def _read_timer(self, function: Function, *args: Any, **options: Any) -> Any:
        """Calls a function that reads a clock, and accounts for its tick."""
        # One replaced function may call another, as `date.today` calls `time.time`. Computing the new value
        # first, and assigning it last, counts their one tick only once.
        expected = self._expected_clock + _TICK_NANOSECONDS
        result = function(*args, **options)
        self._expected_clock = expected
        return result

    def _sleep(self, function: Function, seconds: float) -> None:
        """Sleeps, and accounts for the time that has passed and for the two readings that measure it."""
        before = self._read_clock()
        function(seconds)
        self._expected_clock += self._read_clock() - before + _TICK_NANOSECONDS


def _measure_collection() -> int:
    """Returns the nanoseconds by which a garbage collection advances this runtime's clock."""
    before = _clock()
    gc.collect(0)
    return _clock() - before - _TICK_NANOSECONDS


def _has_read_date(*findings: Findings) -> bool | None:
    """Whether the code read the date. Returns None if that is not known."""
    if any(found.has_read_date for found in findings):
        return True
    if not any(found.has_unknown_reading for found in findings):
        return False
    # Compiled code has read some clock. In NumPy and SQLite that is the date, as in `np.datetime64("today")`.
    # With SciPy, it may also be a solver that times itself.
    return None if "scipy" in sys.modules else True


observer = Observer()
