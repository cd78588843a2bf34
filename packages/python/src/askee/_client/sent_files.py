"""Asks the command which files the option `files` sends, and which local paths a call has missed."""

import os
import sys
import uuid
from collections.abc import Iterable, Sequence
from pathlib import Path

from .._campaign import Result
from .._limits import warn_without_raising
from .._shipping.files import File, absolute_path, item_path
from .helper import ask


def user_files(paths: Sequence[str | os.PathLike[str]]) -> dict[str, Path]:
    """Returns the given files and the folders' files that hold no secret, by their names in a task."""
    if not paths:
        return {}
    answer = ask("files", "askee/cannot-read", **_describe_files(paths))
    for warning in answer["warnings"]:
        warn_without_raising(warning)
    return {name: Path(source) for name, source in sorted(answer["files"])}


class UnsentPaths:
    """Looks up on this computer the paths that one job's calls have missed or listed."""

    def __init__(self, paths: Sequence[str | os.PathLike[str]]) -> None:
        self._job = {**_describe_files(paths), "folder": os.path.abspath(sys.path[0])}
        self._sent: frozenset[str] = frozenset()
        self._withheld: frozenset[str] = frozenset()
        #: Names the job and its code in the command, which gets them only once.
        self._key = uuid.uuid4().hex

    def add_code(self, sent: Iterable[str], withheld: Iterable[str]) -> None:
        """Records the files of the modules and packages that a group of calls has sent and withheld."""
        code = self._sent.union(sent), self._withheld.union(withheld)
        if code != (self._sent, self._withheld):
            self._sent, self._withheld = code
            self._key = uuid.uuid4().hex

    def explain(self, result: Result) -> str | None:
        """Describes the first path that a call lacked although it exists here, and the remedy."""
        if not result._missed_paths and not result._listed_folders:
            return None
        parts = result.input if isinstance(result.input, (tuple, list)) else [result.input]
        item_files = [part.path for part in parts if isinstance(part, File)]
        question = {
            "key": self._key,
            "missed": result._missed_paths,
            "listed": result._listed_folders,
            "created": list(result.files),
            "itemFolders": [(item_path(file).rpartition("/")[0], str(file.parent)) for file in item_files],
        }
        answer = ask("paths", **question)
        if answer is None:
            job = {**self._job, "sent": list(self._sent), "withheld": list(self._withheld)}
            answer = ask("paths", job=job, **question)
        return f"the function {answer['explanation']}" if answer else None


def _describe_files(paths: Sequence[str | os.PathLike[str]]) -> dict[str, object]:
    return {"root": os.getcwd(), "named": [str(absolute_path(path)) for path in paths]}
