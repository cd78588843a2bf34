"""
Finds the entries by which a task's listing of a folder differs from the listing on this computer.

A task reports a glob with its pattern, so only the matching entries count. It cannot report what code selects
from a plain listing such as `os.listdir`, so there every entry counts.

The patterns come from volunteers. They are only matched against names, and never decide what is visited.
"""

import collections
import contextlib
import fnmatch
import functools
import itertools
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path

#: A relative path, split at its slashes.
Names = tuple[str, ...]

#: How many entries of a listed folder and its subfolders are examined.
_MAX_ENTRIES = 10_000
_CODE_SUFFIXES = (".py", ".pyc", ".ipynb")
#: The part of a pattern that stands for any number of folders.
_ANY_DEPTH = "**"


class FolderContent:
    """The data in a folder of this computer, of which a task has only a part."""

    def __init__(
        self, folder: Path, is_in_task: Callable[[Path], bool], may_enter: Callable[[Path], bool]
    ) -> None:
        """
        :param is_in_task: whether a task's listing has an entry, given its path on this computer
        :param may_enter: whether a subfolder may be listed, and may hold anything that a task lacks
        """
        self._folder = folder
        self._is_in_task = is_in_task
        self._may_enter = may_enter
        #: The entries that a task lacks, by whether those of subfolders count.
        self._lacking: dict[bool, list[Names]] = {}
        #: Most calls of a job report the same patterns.
        self._match = functools.lru_cache(self._match_lacking)

    def find_lacking(self, pattern: str) -> Iterator[Path]:
        """Yields the entries that match a glob's pattern, but that a task lacks."""
        return (self._folder.joinpath(*names) for names in self._match(pattern))

    def _match_lacking(self, pattern: str) -> list[Names]:
        parts = _split_pattern(pattern)
        is_deep = len(parts) > 1 or _ANY_DEPTH in parts
        if is_deep not in self._lacking:
            self._lacking[is_deep] = self._list_lacking(is_deep)
        return [names for names in self._lacking[is_deep] if _matches(names, parts)]

    def _list_lacking(self, is_deep: bool) -> list[Names]:
        walk = _walk(self._folder, lambda folder: is_deep and self._may_enter(folder))
        entries = sorted(itertools.islice(walk, _MAX_ENTRIES))
        lacking = [entry for entry in entries if not self._is_in_task(entry)]
        # If `a.csv` was sent, `b.csv` is more likely to be needed than `README.md`, so it comes first.
        sent_suffixes = {entry.suffix for entry in set(entries).difference(lacking)}
        lacking.sort(key=lambda entry: entry.suffix not in sent_suffixes)
        return [entry.relative_to(self._folder).parts for entry in lacking]


class MovedPaths:
    """The sent paths outside the working folder. A task has them in its own, under their base names."""

    def __init__(self, sent: Mapping[str, Path], working_folder: Path) -> None:
        self._moved = {name: path for name, path in sent.items() if not path.is_relative_to(working_folder)}
        self._others = {name: path for name, path in sent.items() if name not in self._moved}
        self._intruders: dict[str, Path | None] = {}

    def find_intruder(self, pattern: str) -> Path | None:
        """
        Returns a moved path that a glob in a task's folder finds among the working folder's own entries.

        A pattern that matches nothing else was written for the task, and gives None.
        """
        if self._moved and pattern not in self._intruders:
            parts = _split_pattern(pattern)
            moved, others = self._entries
            intruder = next((self._moved[names[0]] for names in moved if _matches(names, parts)), None)
            is_mixed = intruder is not None and any(_matches(names, parts) for names in others)
            self._intruders[pattern] = intruder if is_mixed else None
        return self._intruders.get(pattern)

    @functools.cached_property
    def _entries(self) -> tuple[list[Names], list[Names]]:
        moved, others = (
            itertools.islice(_walk_sent(sent), _MAX_ENTRIES) for sent in (self._moved, self._others)
        )
        return list(moved), list(others)


def _walk_sent(sent: Mapping[str, Path]) -> Iterator[Names]:
    """Yields the paths in a task of sent files and folders, and of what lies above and below them."""
    for name, path in sent.items():
        names = tuple(name.split("/")) if name != "." else ()
        yield from (names[: at + 1] for at in range(len(names)))
        yield from ((*names, *entry.relative_to(path).parts) for entry in _walk(path, lambda _: True))


def _walk(top: Path, may_enter: Callable[[Path], bool]) -> Iterator[Path]:
    """Yields the entries that look like data, nearest first. It follows no link."""
    folders = collections.deque([top])
    while folders:
        with contextlib.suppress(OSError), os.scandir(folders.popleft()) as listing:
            for entry in listing:
                path = Path(entry.path)
                if not _looks_like_data(path):
                    continue
                yield path
                if entry.is_dir(follow_symlinks=False) and may_enter(path):
                    folders.append(path)


def _looks_like_data(entry: Path) -> bool:
    """Whether a folder's entry is neither hidden, nor Python's own like `__pycache__`, nor code."""
    return not entry.name.startswith((".", "__")) and entry.suffix not in _CODE_SUFFIXES


def _split_pattern(pattern: str) -> list[str]:
    """Splits a pattern at its slashes. A repeated `**` matches nothing more, but would cost time."""
    parts = pattern.split("/")
    return [part for before, part in zip(["", *parts], parts) if not before == part == _ANY_DEPTH]


def _matches(names: Sequence[str], parts: Sequence[str]) -> bool:
    """Whether a path fits a pattern, both split at their slashes. It never backtracks."""
    # The numbers of leading names that the parts so far can match.
    counts = {0}
    for part in parts:
        if part == _ANY_DEPTH:
            counts = set(range(min(counts), len(names) + 1))
        else:
            counts = {at + 1 for at in counts if at < len(names) and fnmatch.fnmatch(names[at], part)}
        if not counts:
            return False
    return len(names) in counts
