"""
Finds the paths that a call has missed although this computer has them.

The paths come from volunteers. They are only tested and listed, never opened, and never on a network.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import os
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path

from ..._campaign import Result
from ..._shipping.files import ITEMS_FOLDER, File, item_path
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
        #: An entry that was not sent, for each folder that was examined.
        self._unsent_entries: dict[Path, Path | None] = {}

    def explain(self, result: Result) -> str | None:
        """Describes the first such path of a call, with the remedy."""
        return self._explain_missed(result) or self._explain_listed(result)

    def _explain_missed(self, result: Result) -> str | None:
        for missed in result._missed_paths:
            # `lexists` does not follow a link, which may lead anywhere.
            for path in filter(os.path.lexists, self._local_paths(missed)):
                return self._describe_missed(path)
            for path in filter(os.path.lexists, _paths_beside_item(missed, result.input)):
                start = f"the function looked for {self._quote(path)}, which was not sent"
                return f"{start}. Add it to the item as an askee.File"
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
                    return f"{start} was not sent. Add what it should find there to files="
        return None

    def _describe_missed(self, path: Path) -> str:
        start = f"the function looked for {self._quote(path)}, which exists on this computer but"
        name = self._name_in_task(path)
        if name is None:
            return f"{start} was not sent. Pass files=[{self._quote(path)}]"
        return f"{start} not at that path in a task. Use the relative path {name!r}, and name it in files="

    def _local_paths(self, reported: str) -> Iterator[Path]:
        """Yields what a task's path may stand for here."""
        # A task works in the root folder, so `Path("data").resolve()` is `/data` there.
        relative = reported.lstrip("/") or "."
        first, _, rest = relative.partition("/")
        candidates = [self._working_folder / reported]
        if first == CODE_FOLDER:
            # A module has looked beside its own file.
            candidates = [self._script_folder / rest] if rest else []
        elif reported == _TASK_HOME:
            candidates = []
        elif reported.startswith(f"{_TASK_HOME}/"):
            candidates.append(self._home / rest)
        elif first in self._sent:
            candidates.append(self._sent[first] / rest)
        elif reported.startswith("/"):
            candidates.append(self._working_folder / relative)
        for candidate in candidates:
            path = Path(os.path.normpath(candidate))
            if self._may_test(path):
                yield path

    def _may_test(self, path: Path) -> bool:
        """Judges the path by its text alone."""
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
        is_in_task = folder == self._working_folder or folder in self._folders_above_sent
        if not is_in_task or not folder.is_relative_to(self._working_folder) or self._name_in_task(folder):
            return None
        entries: list[Path] = []
        with contextlib.suppress(OSError), os.scandir(folder) as listing:
            entries = sorted(folder / entry.name for entry in itertools.islice(listing, _MAX_ENTRIES))
        present = {entry for entry in entries if entry in self._names or entry in self._folders_above_sent}
        # Names without a suffix are mostly folders. They count only where nothing else was sent.
        suffixes = {entry.suffix for entry in present if entry.suffix} or {""}
        for entry in entries:
            is_data = not entry.name.startswith((".", "__")) and entry.suffix not in _CODE_SUFFIXES
            if is_data and entry not in present and (not present or entry.suffix in suffixes):
                return entry
        return None

    def _name_in_task(self, path: Path) -> str | None:
        """Returns None unless the path is in `files`, or below a folder in it."""
        for sent in (path, *path.parents):
            if sent in self._names:
                return (self._names[sent] / path.relative_to(sent)).as_posix()
        return None

    def _quote(self, path: Path) -> str:
        is_inside = path.is_relative_to(self._working_folder)
        return repr((path.relative_to(self._working_folder) if is_inside else path).as_posix())


def _paths_beside_item(reported: str, item: object) -> Iterator[Path]:
    """Yields what a task's path stands for if it is in the folder of a `File` that the item is or lists."""
    folder, _, name = reported.lstrip("/").rpartition("/")
    # On Windows, a name could also hold a drive or further folders.
    if not folder.startswith(ITEMS_FOLDER) or not name or Path(name).name != name:
        return
    for part in item if isinstance(item, (tuple, list)) else [item]:
        if isinstance(part, File) and item_path(part.path).rpartition("/")[0] == folder:
            yield part.path.parent / name


@functools.cache
def _avoided_folders(working_folder: Path) -> tuple[str, ...]:
    """Returns the folders of the system and the network as lowercase prefixes, but none above this one."""
    folders = list(_FOREIGN_FOLDERS)
    with contextlib.suppress(OSError), open("/proc/self/mounts", errors="replace") as mounts:
        for _device, folder, kind, *_ in map(str.split, mounts):
            if kind.startswith(_NETWORK_TYPES):
                folders.append(folder.replace("\\040", " "))
    return tuple(f"{folder.lower()}/" for folder in folders if not working_folder.is_relative_to(folder))
