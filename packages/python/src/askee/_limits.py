"""Applies the table in packages/jobs/src/program/python-limits.ts, which lists what does not work in a task, to functions."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any


class Limits:
    def __init__(self, table: Mapping[str, Any] | None) -> None:
        """:param table: None if the `askee` command is too old to have one"""
        self._table = table or {}
        #: An alternative to each well-known package that has compiled code.
        self.compiled: Mapping[str, str] = self._table.get("compiled", {})
        #: The package that each of these methods imports.
        self.methods: Mapping[str, str] = self._table.get("methods", {})

    def pitfalls(self, code: str) -> Iterator[tuple[str, str]]:
        """Yields the line and the advice for each pitfall in code without comments."""
        for rule in self._table.get("pitfalls", ()):
            first, *others = rule["patterns"]
            if (found := re.search(first, code)) and all(re.search(pattern, code) for pattern in others):
                line = code[code.rfind("\n", 0, found.start()) + 1 :].partition("\n")[0]
                yield line.strip()[:120], rule["advice"]

    def unreadable(self, paths: Iterable[str], imports: Iterable[str]) -> str | None:
        """Describes the first file that one of the imported modules can read here, but not in a task."""
        readers = {name.partition(".")[0] for name in imports}
        formats = [one for one in self._table.get("formats", ()) if one["reader"] in readers]
        found = ((path, one) for path in paths for one in formats if re.search(one["name"], path.lower()))
        return next((f"{one['reader']} cannot read {path!r} in a task. {one['advice']}" for path, one in found), None)

    def advise(self, error: str) -> str | None:
        """Returns advice for the summary of an exception in a task."""
        if error.startswith("FileNotFoundError"):
            return "A task has only the files that you send: askee.File(path) as its item, or files=[path] for all tasks"
        if error.startswith("ModuleNotFoundError"):
            return "modules=[name] sends a package of pure Python. One with compiled code cannot be sent"
        return next((one["advice"] for one in self._table.get("formats", ()) if re.search(one["error"], error[:1000])), None)
