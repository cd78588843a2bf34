"""Applies the table in packages/jobs/src/python/limits.ts, which lists what does not work in a task, to functions."""

from __future__ import annotations

import functools
import logging
import re
import warnings
from collections.abc import Iterable, Iterator, Mapping
from typing import Any


def warn_without_raising(text: str) -> None:
    """Warns about code that may well be correct. Where warnings are errors, the text is logged instead."""
    try:
        warnings.warn(text, stacklevel=3)
    except UserWarning:
        _log_once(text)


@functools.cache
def _log_once(text: str) -> None:
    logging.getLogger("askee.advice").warning("%s", text)


class Limits:
    def __init__(self, table: Mapping[str, Any] | None) -> None:
        self._table = table or {}
        #: An alternative to each well-known package that has compiled code.
        self.compiled: Mapping[str, str] = self._table.get("compiled", {})
        #: The package that each of these methods of pandas imports.
        self.methods: Mapping[str, str] = self._table.get("methods", {})
        #: The calls that fail in a task, with the patterns of their errors and advice.
        self.unsupported: list[Mapping[str, Any]] = self._table.get("unsupported", [])
        #: A warning about the job that may explain any exception in a task.
        self.failure_advice: str | None = None
        #: The installed packages that are sent although the code may do without them.
        self.optional: set[str] = set()

    def pitfalls(self, code: str) -> Iterator[tuple[str, str]]:
        """Yields the line and the advice for each pitfall in code without comments."""
        for rule in self._table.get("pitfalls", ()):
            first, *others = rule["patterns"]
            if (found := re.search(first, code)) and all(re.search(pattern, code) for pattern in others):
                line = code[code.rfind("\n", 0, found.start()) + 1 :].partition("\n")[0]
                yield line.strip()[:120], rule["advice"]

    def unreadable(self, paths: Iterable[str], imports: Iterable[str]) -> str | None:
        """Describes the first file that one of the imported modules can decode here, but not in a task."""
        readers = {name.partition(".")[0] for name in imports}
        formats = [one for one in self._table.get("formats", ()) if one["reader"] in readers]
        found = ((path, one) for path in paths for one in formats if re.search(one["name"], path.lower()))
        return next((f"a task fails if {one['reader']} decodes {path!r}. {one['advice']}" for path, one in found), None)

    def advise(self, error: str, traceback: str) -> str | None:
        """Returns advice for an exception in a task, given its summary and its traceback."""
        advice = self._advise_on_error(error, traceback)
        package = next((top for top in re.findall(r"\.askee/(\w+)", traceback) if top in self.optional), None)
        if package is None:
            return advice
        exclusion = f"If your code can do without {package}, pass exclude_modules=[{package!r}]"
        return f"{advice}. {exclusion}" if advice else exclusion

    def _advise_on_error(self, error: str, traceback: str) -> str | None:
        if error.startswith("FileNotFoundError"):
            return "A task has only the files that you send: askee.File(path) as its item, or files=[path] for all tasks"
        if error.startswith("ModuleNotFoundError") and "sklearn" not in error:
            return "Askee sends the installed packages that it finds in your imports, and modules=[name] sends others. Compiled code cannot be sent"
        known = [*self._table.get("formats", ()), *self.unsupported]
        text = f"{error[:1000]}\n{traceback[-1000:]}"
        return next((one["advice"] for one in known if re.search(one["error"], text)), self.failure_advice)
