"""Asks the command which files the option `files` sends, and what a task has lacked."""

import os
import sys
import uuid
from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path

from .._campaign import Result
from .._guest.paths import MAX_PATHS
from .._guest.variables import ALL_VARIABLES
from .._guest.wire import FOLDERS_FILE
from .._limits import warn_without_raising
from .._shipping.files import File, absolute_path, item_path
from .helper import ask
from .rejections import reject


def user_files(paths: Sequence[str | os.PathLike[str]]) -> dict[str, Path | bytes]:
    """Returns the given files and the folders' files that hold no secret, by their names in a task."""
    if not paths:
        return {}
    answer = ask("files", "askee/cannot-read", **_describe_files(paths))
    for warning in answer["warnings"]:
        warn_without_raising(warning)
    folders = {FOLDERS_FILE: "\0".join(answer["folders"]).encode()} if answer["folders"] else {}
    return {name: Path(source) for name, source in sorted(answer["files"])} | folders


class UnsentPaths:
    """Looks up on this computer the paths and variables that one job's tasks have missed or listed."""

    def __init__(
        self,
        paths: Sequence[str | os.PathLike[str]],
        absent: Sequence[str | os.PathLike[str]] = (),
        is_program: bool = False,
    ) -> None:
        self._job = {
            **_describe_files(paths),
            "folder": os.path.abspath(sys.path[0]),
            "absent": [os.path.expanduser(pattern) for pattern in absent],
            "isProgram": is_program,
        }
        self._inode = os.stat(os.curdir).st_ino % 2**32
        self._subject = "the program" if is_program else "the function"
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

    def describe_sender(self, item_files: Iterable[Path] = ()) -> dict[str, object]:
        """Returns the label with which a later reader judges the results that this process does not read."""
        job = self._job
        tops = {path.partition("/")[0].removesuffix(".py") for path in self._sent}
        own = {top for top in tops if os.path.isdir(os.path.join(str(job["folder"]), top))}
        return {
            **{name: job[name] for name in ("root", "folder", "absent")},
            "type": "program" if job["isProgram"] else "function",
            "isFromPython": True,
            "inode": self._inode,
            "files": job["named"],
            "variables": list(os.environ),
            "modules": [name for name in sys.modules.copy() if name.partition(".")[0] in tops],
            "sent": [path for path in self._sent if path.partition("/")[0] in own],
            "withheld": list(self._withheld),
            "itemFolders": _list_folders(item_files),
        }

    def check(self, result: Result, input_name: str | None = None) -> Result:
        """
        Rejects a result whose task lacked something. If it has failed anyway, its error gets the explanation.

        :param input_name: the name under which a program has its input as a file
        """
        explanation = self.explain(result, input_name)
        if explanation is None:
            return result
        if result.error is None:
            return reject(result, explanation)
        if result._exception is not None:
            result._exception.add_note(explanation)
        return replace(result, error=f"{result.error}\n{explanation}", _rejection=explanation)

    def explain(self, result: Result, input_name: str | None = None) -> str | None:
        """Describes what a task lacked although this computer has it, and the remedy."""
        readings = (one.rpartition("=") for one in result._missed_variables if one.isascii())
        # What a module of this process has read during its import arrives in a task among its loaded values.
        names = [name for module, _, name in readings if module not in sys.modules]
        variables = [name for name in names if name in os.environ or name == ALL_VARIABLES]
        if not (result._missed_paths or result._listed_folders or variables):
            return None
        has_input_file = input_name is not None and isinstance(result.input, os.PathLike)
        parts = result.input if isinstance(result.input, (tuple, list)) else [result.input]
        item_files = [part.path for part in parts if isinstance(part, File)]
        question = {
            "key": self._key,
            "missed": result._missed_paths[:MAX_PATHS],
            "listed": result._listed_folders[:MAX_PATHS],
            "variables": variables,
            "input": os.path.abspath(result.input) if has_input_file else None,
            "own": [] if input_name is None else [input_name],
            "created": list(result.files),
            "itemFolders": _list_folders(item_files),
        }
        answer = ask("paths", **question)
        if answer is None:
            job = {**self._job, "sent": list(self._sent), "withheld": list(self._withheld)}
            answer = ask("paths", job=job, **question)
        return f"{self._subject} {answer['explanation']}" if answer else None


def _list_folders(files: Iterable[Path]) -> list[tuple[str, str]]:
    """Returns the folders of the items' files, in a task and here."""
    return list({(item_path(file).rpartition("/")[0], str(file.parent)) for file in files})


def _describe_files(paths: Sequence[str | os.PathLike[str]]) -> dict[str, object]:
    return {"root": os.getcwd(), "named": [str(absolute_path(path)) for path in paths]}
