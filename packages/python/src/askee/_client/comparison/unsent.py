"""
Finds the paths that a call has missed although this computer has them.

A task has only the files that were sent. A function that tests for a file, or lists a folder, may therefore
return a wrong result without any error. So each answer reports the paths that its call looked for in vain,
and the folders that it listed. `UnsentPaths.explain` translates those into paths on this computer, and words
a warning if it finds something there that the task lacked.

The paths come from volunteers. They are only tested and listed, never opened, and never on a network. A
volunteer may also invent one, so no warning advises adding a path to the job that looks private.
"""

import contextlib
import functools
import os
import posixpath
import sys
from collections.abc import Collection, Iterable, Iterator, Mapping
from pathlib import Path, PurePosixPath

from ..._campaign import Result
from ..._guest.paths import PATTERN_SEPARATOR
from ..._shipping.files import ITEMS_FOLDER, File, item_path
from ..._shipping.packages.private_files import may_be_private
from ..runtime import CODE_FOLDER
from .listing import FolderContent, MovedPaths

#: These folders hold the system and its settings, or lead to other computers.
_FOREIGN_FOLDERS = (
    *("/bin", "/dev", "/etc", "/lib", "/proc", "/run", "/sbin", "/sys", "/usr", "/Library", "/System"),
    *("/afs", "/net", "/Network", "/Volumes"),
)
#: How the types of Linux's network file systems begin.
_NETWORK_TYPES = ("9p", "afs", "autofs", "beegfs", "ceph", "cifs", "fuse.", "gpfs", "lustre", "nfs", "smb")
#: The home folder of a task.
_TASK_HOME = "/tmp"
_WITHHELD = "is withheld because it may hold secrets. If volunteers may read it, add this path to files="
_ABSOLUTE_WORKING_FOLDER = (
    "the function looked for the folder '.' by its absolute path, which a task lacks. Use the relative path"
)
_CREATED = ". The call then created it, and cannot change a sent file. If it is an old output, move it away"
_CAUTION = "A volunteer's task reported this path. It may hold secrets, and volunteers can read what is sent"


class UnsentPaths:
    """Compares the reports of one job's calls with this computer's files."""

    def __init__(self, sent: Mapping[str, Path]) -> None:
        """:param sent: the files and folders of the option `files`, by their names in a task"""
        self._sent = sent
        self._names_by_path = {path: name for name, path in sent.items()}
        self._working_folder = Path.cwd()
        self._home = Path(os.path.expanduser("~"))
        self._script_folder = Path(os.path.abspath(sys.path[0]))
        self._moved = MovedPaths(sent, self._working_folder)
        self._folders_in_task = {folder for name in sent for folder in PurePosixPath(name).parents}
        #: What is here of each folder that a task has listed, by its paths in the task and here.
        self._contents: dict[tuple[PurePosixPath, Path], FolderContent] = {}
        #: The package of each withheld file, or subfolder with such a file, by its path below `CODE_FOLDER`.
        self._withheld: dict[str, str] = {}
        #: The hidden and key-like entries that are left out of the sent folders.
        self._withheld_entries: set[Path] = set()
        self._folders_with_withheld: set[Path] = set()

    def add_withheld(self, paths: Iterable[str]) -> None:
        """Records the files of sent packages that stay here, because they may hold a secret."""
        for path in map(PurePosixPath, paths):
            # Both `lab/keys/a.pem` and `lab-1.0.dist-info/a.pem` belong to the package `lab`.
            package = path.parts[0].partition("-")[0]
            # For `lab/keys/a.pem`, this records the file and `lab/keys`, but not the top folder `lab`.
            for file_or_folder in (path, *path.parents):
                if len(file_or_folder.parts) > 1:
                    self._withheld[str(file_or_folder)] = package

    def add_withheld_entries(self, entries: Collection[Path]) -> None:
        """Records the files and subfolders of sent folders that stay here, because they may hold a secret."""
        self._withheld_entries.update(entries)
        self._folders_with_withheld.update(folder for entry in entries for folder in entry.parents)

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
                if not os.path.lexists(path):
                    continue
                if Path(missed) == self._working_folder:
                    return _ABSOLUTE_WORKING_FOLDER
                is_created = _name_of(missed).as_posix() in result.files
                return self._describe_missed(path) + (_CREATED if is_created else "")
            for path in _paths_beside_item(missed, result.input):
                if os.path.lexists(path):
                    start = f"the function looked for {self._quote(path)}, which was not sent"
                    return f"{start}. {self._advise(path, 'Add it to the item as an askee.File')}"
        return None

    def _explain_listed(self, result: Result) -> str | None:
        if not result._listed_folders:
            return None
        # An earlier native run may have left the files here that the call has created.
        created = {path for name in map(PurePosixPath, result.files) for path in (name, *name.parents)}
        for listed in result._listed_folders:
            reported, separator, pattern = listed.rpartition(PATTERN_SEPARATOR)
            if not separator:
                reported, pattern = listed, "*"
            # A task works in the root folder, so `/data` is `data` there.
            name = PurePosixPath(reported.lstrip("/"))
            partly_sent = self._find_partly_sent(name)
            for folder in [partly_sent] if partly_sent else self._find_unsent_folders(reported):
                for entry in self._content_of(name, folder).find_lacking(pattern):
                    if _name_of(reported) / entry.relative_to(folder).as_posix() not in created:
                        return f"the function listed {self._quote(folder)}, but {self._describe_entry(entry)}"
            if not name.parts and (moved := self._moved.find_intruder(pattern)):
                return (
                    f"the function listed '.', where a task also has {moved.name!r}, which is sent from "
                    f"{self._quote(moved)}. Move it below the current folder, or narrow the search"
                )
        return None

    def _describe_entry(self, entry: Path) -> str:
        name = self._name_in_task(entry)
        if self._is_withheld(entry):
            return f"{self._quote(entry)} {_WITHHELD}"
        if name is not None:
            return f"{self._quote(entry)} is not there in a task. Use the relative path {name!r}"
        advice = self._advise(entry, "Add what it should find there to files=")
        return f"{self._quote(entry)} was not sent. {advice}"

    def _describe_missed(self, path: Path) -> str:
        start = f"the function looked for {self._quote(path)}, which exists on this computer but"
        if self._is_withheld(path):
            return f"a task reported that it looked for {self._quote(path)}, which {_WITHHELD}"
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
            # A task works in the root folder, so `Path("data").resolve()` is `/data` there. So are
            # `Path("../data").resolve()`, and a module's `Path(__file__).parent.parent / "data"`.
            folders = [self._working_folder]
            if self._may_test(Path(os.path.normpath(literal))):
                folders += [self._script_folder.parent, self._working_folder.parent]
            return [literal, *(folder / relative for folder in folders)]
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

    def _find_partly_sent(self, name: PurePosixPath) -> Path | None:
        """
        Returns the folder here that a task's folder stands for, if a task may lack some of its entries.

        With `files=["data/a.csv"]`, that is true of the working folder and of `data`.
        """
        if any(part == ".." or Path(part).name != part for part in name.parts):
            # The path leads elsewhere. On Windows, a part could also hold a drive or further folders.
            return None
        if name == PurePosixPath(CODE_FOLDER):
            # A module that was sent has listed its own folder.
            return self._script_folder
        sent = self._find_sent_name(name)
        if sent is not None:
            folder = self._sent[sent] / name.relative_to(sent)
            return folder if folder in self._folders_with_withheld else None
        return self._working_folder / name if name in self._folders_in_task or not name.parts else None

    def _find_unsent_folders(self, reported: str) -> Iterator[Path]:
        """Yields the folders here that a task's folder stands for, if the task has created it."""
        name = _name_of(reported)
        if not name.parts or name in self._folders_in_task or self._find_sent_name(name) is not None:
            return
        for folder in self._local_paths(reported):
            if self._name_in_task(folder) is not None or self._working_folder.is_relative_to(folder):
                continue
            # The researcher's packages are sent as code.
            is_code = name.parts[0] == CODE_FOLDER and any(
                self._script_folder.joinpath(*name.parts[1:2]).glob("*.py")
            )
            if not is_code and os.path.isdir(folder):
                yield folder

    def _content_of(self, name: PurePosixPath, folder: Path) -> FolderContent:
        def to_task(entry: Path) -> PurePosixPath:
            return name / entry.relative_to(folder).as_posix()

        def is_in_task(entry: Path) -> bool:
            is_sent = self._find_sent_name(to_task(entry)) is not None and not self._is_withheld(entry)
            return is_sent or to_task(entry) in self._folders_in_task

        def may_enter(entry: Path) -> bool:
            is_sent = self._find_sent_name(to_task(entry)) is not None
            return self._may_test(entry) and (not is_sent or entry in self._folders_with_withheld)

        if (name, folder) not in self._contents:
            self._contents[name, folder] = FolderContent(folder, is_in_task, may_enter)
        return self._contents[name, folder]

    def _is_withheld(self, path: Path) -> bool:
        return not self._withheld_entries.isdisjoint((path, *path.parents))

    def _find_sent_name(self, name: PurePosixPath) -> str | None:
        """Returns the name of the sent file or folder that is, or that holds, a path in a task."""
        return next((str(one) for one in (name, *name.parents) if str(one) in self._sent), None)

    def _name_in_task(self, path: Path) -> str | None:
        """Returns a task's name for a path that the option `files` covers, and otherwise None."""
        for sent in (path, *path.parents):
            if sent in self._names_by_path:
                return (self._names_by_path[sent] / path.relative_to(sent)).as_posix()
        return None

    def _quote(self, path: Path) -> str:
        is_inside = path.is_relative_to(self._working_folder)
        return repr((path.relative_to(self._working_folder) if is_inside else path).as_posix())


def _name_of(reported: str) -> PurePosixPath:
    """Returns a reported path as `Result.files` has it. A task's folder is the root, and its own parent."""
    return PurePosixPath(posixpath.normpath(f"/{reported}").lstrip("/"))


def _ignoring_case(path: Path) -> Path:
    """Returns the normalized path in lowercase, because some file systems ignore case."""
    return Path(os.path.normpath(path).lower())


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
