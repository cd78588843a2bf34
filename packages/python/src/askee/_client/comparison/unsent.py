"""
Finds the paths that a call has missed although this computer has them.

A task has only the files that were sent. A function that tests for a file, or lists a folder, may therefore
return a wrong result without any error. So each answer reports the paths that its call looked for in vain,
and the folders that it listed. `UnsentPaths.explain` translates those into paths on this computer, and words
a warning if it finds something there that the task lacked.

The paths come from volunteers. They are only tested and listed, never opened, and never on a network. A
volunteer may also invent one, so no warning advises adding a path to the job that looks private.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import os
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path, PurePosixPath

from ..._campaign import Result
from ..._shipping.files import ITEMS_FOLDER, File, item_path
from ..._shipping.packages.private_files import may_be_private
from ..runtime import CODE_FOLDER

#: These folders hold the system and its settings, or lead to other computers.
_FOREIGN_FOLDERS = (
    *("/bin", "/dev", "/etc", "/lib", "/proc", "/run", "/sbin", "/sys", "/usr", "/Library", "/System"),
    *("/afs", "/net", "/Network", "/Volumes"),
)
#: How the types of Linux's network file systems begin.
_NETWORK_TYPES = ("9p", "afs", "autofs", "beegfs", "ceph", "cifs", "fuse.", "gpfs", "lustre", "nfs", "smb")
#: The home folder of a task.
_TASK_HOME = "/tmp"
#: How many entries of a listed folder are examined.
_MAX_ENTRIES = 10_000
_CODE_SUFFIXES = (".py", ".pyc", ".ipynb")
_CAUTION = "A volunteer's task reported this path. It may hold secrets, and volunteers can read what is sent"


class UnsentPaths:
    """Compares the reports of one job's calls with this computer's files."""

    def __init__(self, sent: Mapping[str, Path]) -> None:
        """:param sent: the files and folders of the option `files`, by their names in a task"""
        self._sent = sent
        self._names_by_path = {path: name for name, path in sent.items()}
        self._folders_above_sent = {folder for path in sent.values() for folder in path.parents}
        self._working_folder = Path.cwd()
        self._home = Path(os.path.expanduser("~"))
        self._script_folder = Path(os.path.abspath(sys.path[0]))
        #: For each folder that was examined, an entry that was not sent, or None if it has none.
        self._unsent_entries: dict[Path, Path | None] = {}
        #: The package of each withheld file, or subfolder with such a file, by its path below `CODE_FOLDER`.
        self._withheld: dict[str, str] = {}

    def add_withheld(self, paths: Iterable[str]) -> None:
        """Records the files of sent packages that stay here, because they may hold a secret."""
        for path in map(PurePosixPath, paths):
            # Both `lab/keys/a.pem` and `lab-1.0.dist-info/a.pem` belong to the package `lab`.
            package = path.parts[0].partition("-")[0]
            # For `lab/keys/a.pem`, this records the file and `lab/keys`, but not the top folder `lab`.
            for file_or_folder in (path, *path.parents):
                if len(file_or_folder.parts) > 1:
                    self._withheld[str(file_or_folder)] = package

    def explain(self, result: Result) -> str | None:
        """
        Describes the first path that a call lacked although it exists here. Returns None if there is none.

        For example: "the function looked for 'a.csv', which exists on this computer but was not sent. Pass
        files=['a.csv']".
        """
        return self._explain_withheld(result) or self._explain_missed(result) or self._explain_listed(result)

    def _explain_withheld(self, result: Result) -> str | None:
        for missed in result._missed_paths:
            _, separator, path = Path(missed).as_posix().rpartition(f"{CODE_FOLDER}/")
            is_in_code_folder = bool(separator)
            if is_in_code_folder and path in self._withheld:
                return (
                    f"a task reported that it looked for {path!r}, which is withheld because it may hold "
                    f"secrets. If volunteers may read it, pass modules=[{self._withheld[path]!r}]"
                )
        return None

    def _explain_missed(self, result: Result) -> str | None:
        for missed in result._missed_paths:
            for path in self._local_paths(missed):
                # `lexists` does not follow a link, which may lead anywhere.
                if os.path.lexists(path):
                    return self._describe_missed(path)
            for path in _paths_beside_item(missed, result.input):
                if os.path.lexists(path):
                    start = f"the function looked for {self._quote(path)}, which was not sent"
                    return f"{start}. {self._advise(path, 'Add it to the item as an askee.File')}"
        return None

    def _explain_listed(self, result: Result) -> str | None:
        if result.files:
            # The call may have looked for the files that it has created.
            return None
        for listed in result._listed_folders:
            for folder in self._local_paths(listed):
                if folder not in self._unsent_entries:
                    self._unsent_entries[folder] = self._find_unsent_entry(folder)
                entry = self._unsent_entries[folder]
                if entry is not None:
                    start = f"the function listed {self._quote(folder)}, but {self._quote(entry)}"
                    advice = self._advise(entry, "Add what it should find there to files=")
                    return f"{start} was not sent. {advice}"
        return None

    def _describe_missed(self, path: Path) -> str:
        start = f"the function looked for {self._quote(path)}, which exists on this computer but"
        name = self._name_in_task(path)
        if name is None:
            problem, remedy = "was not sent", f"Pass files=[{self._quote(path)}]"
        else:
            # With `files=["/home/ann/data"]`, a task has `data/a.csv`, but no `/home/ann/data/a.csv`.
            problem = "not at that path in a task"
            remedy = f"Use the relative path {name!r}, and name it in files="
        return f"{start} {problem}. {self._advise(path, remedy)}"

    def _advise(self, path: Path, remedy: str) -> str:
        """Returns the remedy, or a caution if following it might publish a secret or a whole project."""
        reported = _ignoring_case(path)
        working_folder = _ignoring_case(self._working_folder)
        home = _ignoring_case(self._home)
        holds_project_or_home = working_folder.is_relative_to(reported) or home.is_relative_to(reported)
        is_temporary_folder = reported == Path(_TASK_HOME)
        if holds_project_or_home or is_temporary_folder:
            return _CAUTION
        if reported.is_relative_to(working_folder):
            # Only the names within the project count: `~/.work/project/a.csv` is not private for its `.work`.
            reported = reported.relative_to(working_folder)
        return _CAUTION if may_be_private(reported.parts) else remedy

    def _local_paths(self, reported: str) -> Iterator[Path]:
        """Yields what a task's path may stand for here, without the paths that must not be touched."""
        for candidate in self._translate(reported):
            path = Path(os.path.normpath(candidate))
            if self._may_test(path):
                yield path

    def _translate(self, reported: str) -> list[Path]:
        """Returns the paths on this computer that the function may have meant by a path in its task."""
        relative = reported.lstrip("/") or "."
        first, _, rest = relative.partition("/")
        # The path as this computer reads it. If `reported` is absolute, `/` discards the working folder.
        literal = self._working_folder / reported
        if first == CODE_FOLDER:
            # A module that was sent has looked beside its own file.
            return [self._script_folder / rest] if rest else []
        if reported == _TASK_HOME:
            return []
        if reported.startswith(f"{_TASK_HOME}/"):
            # `~/data` is `/tmp/data` in a task.
            return [literal, self._home / rest]
        if first in self._sent:
            # With `files=["/home/ann/data"]`, a task's `data/a.csv` is `/home/ann/data/a.csv` here.
            return [literal, self._sent[first] / rest]
        if reported.startswith("/"):
            # A task works in the root folder, so `Path("data").resolve()` is `/data` there.
            return [literal, self._working_folder / relative]
        return [literal]

    def _may_test(self, path: Path) -> bool:
        """Whether the path is outside the system, settings and networks, judged without accessing it."""
        # On Windows, an anchor such as `D:/` or `//server/share/` names a drive, a share or a device.
        is_on_own_drive = path.anchor in (self._working_folder.anchor, self._home.anchor)
        if not is_on_own_drive:
            return False
        # Settings begin with `~/.`, as `~/.ssh` does. A project in such a folder is still examined.
        is_home_setting = str(path).startswith(os.path.join(self._home, "."))
        if is_home_setting and not path.is_relative_to(self._working_folder):
            return False
        lowered = path.as_posix().lower()
        return not f"{lowered}/".startswith(_avoided_folders(self._working_folder))

    def _find_unsent_entry(self, folder: Path) -> Path | None:
        """
        Returns the first entry that a task's listing of the folder lacks, and that the function may need.

        Returns None if there is no such entry, or if the folder is not partly sent.
        """
        if not self._is_partly_sent(folder):
            return None
        entries: list[Path] = []
        with contextlib.suppress(OSError), os.scandir(folder) as listing:
            entries = sorted(folder / entry.name for entry in itertools.islice(listing, _MAX_ENTRIES))
        sent = {entry for entry in entries if self._is_or_holds_sent_path(entry)}
        unsent = (entry for entry in entries if _looks_like_data(entry) and entry not in sent)
        if not sent:
            return next(unsent, None)
        # A report does not show the pattern of a `glob`, so the sent entries stand for the pattern: if
        # `a.csv` was sent, `b.csv` counts, but `b.txt` does not.
        suffixes = {entry.suffix for entry in sent if entry.suffix}
        if not suffixes:
            # Only names without a suffix were sent, which are mostly folders: with `run1`, `run2` counts.
            suffixes = {""}
        return next((entry for entry in unsent if entry.suffix in suffixes), None)

    def _is_or_holds_sent_path(self, path: Path) -> bool:
        return path in self._names_by_path or path in self._folders_above_sent

    def _is_partly_sent(self, folder: Path) -> bool:
        """
        Whether a task has the folder, as the working folder or a subfolder, without getting all its entries.

        With `files=["data/a.csv"]`, that is true of the working folder and of `data`.
        """
        is_in_task = folder == self._working_folder or folder in self._folders_above_sent
        if not is_in_task or not folder.is_relative_to(self._working_folder):
            return False
        is_sent_whole = self._name_in_task(folder) is not None
        return not is_sent_whole

    def _name_in_task(self, path: Path) -> str | None:
        """Returns a task's name for a path that the option `files` covers, and otherwise None."""
        for sent in (path, *path.parents):
            if sent in self._names_by_path:
                return (self._names_by_path[sent] / path.relative_to(sent)).as_posix()
        return None

    def _quote(self, path: Path) -> str:
        is_inside = path.is_relative_to(self._working_folder)
        return repr((path.relative_to(self._working_folder) if is_inside else path).as_posix())


def _ignoring_case(path: Path) -> Path:
    """Returns the normalized path in lowercase, because some file systems ignore case."""
    return Path(os.path.normpath(path).lower())


def _looks_like_data(entry: Path) -> bool:
    """Whether a folder's entry is neither hidden, nor Python's own like `__pycache__`, nor code."""
    return not entry.name.startswith((".", "__")) and entry.suffix not in _CODE_SUFFIXES


def _paths_beside_item(reported: str, item: object) -> Iterator[Path]:
    """
    Yields what a task's path stands for if it is in the folder of a `File` that the item is or lists.

    For the item `File("scans/a.png")`, the task's `.askee-items/DIGEST/scans/a.json` is `scans/a.json` here.
    """
    folder, _, name = reported.lstrip("/").rpartition("/")
    if not folder.startswith(ITEMS_FOLDER):
        return
    # On Windows, a name could also hold a drive or further folders.
    is_plain_name = name != "" and Path(name).name == name
    if not is_plain_name:
        return
    parts = item if isinstance(item, (tuple, list)) else [item]
    for part in parts:
        if isinstance(part, File) and item_path(part.path).rpartition("/")[0] == folder:
            yield part.path.parent / name


@functools.cache
def _avoided_folders(working_folder: Path) -> tuple[str, ...]:
    """
    Returns the system's and the network's folders as lowercase prefixes, such as "/etc/".

    A folder that holds the working folder is left out: a project in `/net/lab` is examined despite `/net`.
    """
    folders = list(_FOREIGN_FOLDERS)
    with contextlib.suppress(OSError), open("/proc/self/mounts", errors="replace") as mounts:
        for _device, folder, kind, *_ in map(str.split, mounts):
            if kind.startswith(_NETWORK_TYPES):
                # The table of mounts writes a space as an octal escape.
                folders.append(folder.replace("\\040", " "))
    return tuple(f"{folder.lower()}/" for folder in folders if not working_folder.is_relative_to(folder))
