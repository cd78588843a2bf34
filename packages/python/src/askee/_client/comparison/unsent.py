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
        self._names = {path: name for name, path in sent.items()}
        self._folders_above_sent = {folder for path in sent.values() for folder in path.parents}
        self._working_folder = Path.cwd()
        self._home = Path(os.path.expanduser("~"))
        self._script_folder = Path(os.path.abspath(sys.path[0]))
        #: For each folder that was examined, an entry that was not sent, or None if it has none.
        self._unsent_entries: dict[Path, Path | None] = {}
        #: The package of each withheld file, and of each folder above one, by its path below `CODE_FOLDER`.
        self._withheld: dict[str, str] = {}

    def add_withheld(self, paths: Iterable[str]) -> None:
        """Records the files of sent packages that stay here, because they may hold a secret."""
        for path in map(PurePosixPath, paths):
            # The path of metadata begins like `name-1.0.dist-info`.
            package = path.parts[0].partition("-")[0]
            self._withheld.update({str(part): package for part in (path, *path.parents) if part.parent.name})

    def explain(self, result: Result) -> str | None:
        """
        Describes the first path that a call lacked although it exists here. Returns None if there is none.

        For example: "the function looked for 'a.csv', which exists on this computer but was not sent. Pass
        files=['a.csv']".
        """
        return self._explain_withheld(result) or self._explain_missed(result) or self._explain_listed(result)

    def _explain_withheld(self, result: Result) -> str | None:
        for missed in result._missed_paths:
            _, code_folder, path = Path(missed).as_posix().rpartition(f"{CODE_FOLDER}/")
            if code_folder and path in self._withheld:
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
                if (entry := self._unsent_entries[folder]) is not None:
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
            problem = "not at that path in a task"
            remedy = f"Use the relative path {name!r}, and name it in files="
        return f"{start} {problem}. {self._advise(path, remedy)}"

    def _advise(self, path: Path, remedy: str) -> str:
        """Returns the remedy, or a caution if following it might publish a secret or a whole project."""
        # Some file systems ignore case.
        reported, working_folder, home = (
            Path(os.path.normpath(given).lower()) for given in (path, self._working_folder, self._home)
        )
        if working_folder.is_relative_to(reported) or home.is_relative_to(reported):
            return _CAUTION
        # A project may itself be inside a hidden folder.
        is_inside = reported.is_relative_to(working_folder)
        names = (reported.relative_to(working_folder) if is_inside else reported).parts
        return _CAUTION if may_be_private(names) else remedy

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
        # An absolute path stays as it is.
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
            return [literal, self._sent[first] / rest]
        if reported.startswith("/"):
            # A task works in the root folder, so `Path("data").resolve()` is `/data` there.
            return [literal, self._working_folder / relative]
        return [literal]

    def _may_test(self, path: Path) -> bool:
        """Whether the path is outside the system, settings and networks, judged without accessing it."""
        # Any other anchor is another drive, a share or a device.
        if path.anchor not in (self._working_folder.anchor, self._home.anchor):
            return False
        is_home_setting = str(path).startswith(os.path.join(self._home, "."))
        if is_home_setting and not path.is_relative_to(self._working_folder):
            return False
        lowered = path.as_posix().lower()
        return not f"{lowered}/".startswith(_avoided_folders(self._working_folder))

    def _find_unsent_entry(self, folder: Path) -> Path | None:
        """
        Returns an entry that a task lacks, in a folder that it has only in part.

        A report does not show the pattern of a `glob`. If `a.csv` was sent, `b.csv` counts, but `b.txt` not.
        """
        if not self._is_partly_sent(folder):
            return None
        entries: list[Path] = []
        with contextlib.suppress(OSError), os.scandir(folder) as listing:
            entries = sorted(folder / entry.name for entry in itertools.islice(listing, _MAX_ENTRIES))
        sent = {entry for entry in entries if entry in self._names or entry in self._folders_above_sent}
        # Names without a suffix are mostly folders. They count only where nothing with a suffix was sent.
        suffixes = {entry.suffix for entry in sent if entry.suffix} or {""}
        for entry in entries:
            is_data = not entry.name.startswith((".", "__")) and entry.suffix not in _CODE_SUFFIXES
            if is_data and entry not in sent and (not sent or entry.suffix in suffixes):
                return entry
        return None

    def _is_partly_sent(self, folder: Path) -> bool:
        """Whether a task has the folder, as the working folder or one below it, without getting all of it."""
        is_in_task = folder == self._working_folder or folder in self._folders_above_sent
        return is_in_task and folder.is_relative_to(self._working_folder) and not self._name_in_task(folder)

    def _name_in_task(self, path: Path) -> str | None:
        """Returns a task's name for a path that the option `files` covers, and otherwise None."""
        for sent in (path, *path.parents):
            if sent in self._names:
                return (self._names[sent] / path.relative_to(sent)).as_posix()
        return None

    def _quote(self, path: Path) -> str:
        is_inside = path.is_relative_to(self._working_folder)
        return repr((path.relative_to(self._working_folder) if is_inside else path).as_posix())


def _paths_beside_item(reported: str, item: object) -> Iterator[Path]:
    """
    Yields what a task's path stands for if it is in the folder of a `File` that the item is or lists.

    For the item `File("scans/a.png")`, the task's `.askee-items/DIGEST/scans/a.json` is `scans/a.json` here.
    """
    folder, _, name = reported.lstrip("/").rpartition("/")
    # On Windows, a name could also hold a drive or further folders.
    if not folder.startswith(ITEMS_FOLDER) or not name or Path(name).name != name:
        return
    for part in item if isinstance(item, (tuple, list)) else [item]:
        if isinstance(part, File) and item_path(part.path).rpartition("/")[0] == folder:
            yield part.path.parent / name


@functools.cache
def _avoided_folders(working_folder: Path) -> tuple[str, ...]:
    """Returns lowercase prefixes for the system's and network's folders, unless they hold the working one."""
    folders = list(_FOREIGN_FOLDERS)
    with contextlib.suppress(OSError), open("/proc/self/mounts", errors="replace") as mounts:
        for _device, folder, kind, *_ in map(str.split, mounts):
            if kind.startswith(_NETWORK_TYPES):
                # The table of mounts writes a space as an octal escape.
                folders.append(folder.replace("\\040", " "))
    return tuple(f"{folder.lower()}/" for folder in folders if not working_folder.is_relative_to(folder))
