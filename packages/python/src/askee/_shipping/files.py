"""
The files that travel with a job: their paths in a task, and the checks before they are sent.

Every task gets those of the option `files=`, and a `File` goes only to the task of its item. `lay_out`
creates such files in a folder, as a task sees them.

An *alias* is a further path at which a task finds a file of `files=`, so that code which uses the file's path
on this computer still works. `absolute_aliases` and `aliases_beside_modules` choose them.
"""

import contextlib
import functools
import hashlib
import os
import re
import shutil
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path, PurePosixPath
from typing import Union

from .._agent import local_path
from .._errors import AskeeError
from .._inputs import read_file

#: Files by their path in a task: their content, or a file of this machine.
Files = Mapping[str, Union[bytes, Path]]
#: What `state_of` returns: the digest of some content, or a file's path, size and time of change.
FileState = Union[str, tuple[str, int, int]]

#: The folder of a task that has each `File` among its items.
ITEMS_FOLDER = ".askee-items"
#: A larger file gets a symbolic link instead of a copy, if it cannot get a hard link.
_MAX_COPIED_BYTES = 16 * 1024 * 1024
#: A task's input has at most 256 MiB, which include the call.
_MAX_ITEM_MIB = 255
#: A task's paths are valid UTF-8, without backslashes and control characters.
_FORBIDDEN_CHARACTERS = re.compile(r"[\\\x00-\x1f\ud800-\udfff]")
#: What surrounds the name of a file or folder in source code, as in `"data/a.csv"`.
_NAME_DELIMITERS = re.compile(r"""["'/\\]""")


class File(os.PathLike[str]):
    """
    A file as an item, or as part of one. Only the volunteers of that item's task receive it.

    The function gets a `pathlib.Path` with the same name, in a folder with the same name. Files of one
    folder arrive in one folder.
    """

    def __init__(self, path: str | os.PathLike[str]) -> None:
        self.path = local_path(path).absolute()

    def __fspath__(self) -> str:
        return str(self.path)

    def __repr__(self) -> str:
        return f"askee.File({str(self.path)!r})"


def item_path(file: Path) -> str:
    """Returns the path of a `File` in a task: `.askee-items/DIGEST/b/c.csv` for `/a/b/c.csv`."""
    folder = file.parent.resolve() if ".." in file.parts else file.parent
    digest = hashlib.sha256(os.fsencode(_abbreviate(folder))).hexdigest()[:16]
    return f"{ITEMS_FOLDER}/{digest}/{_name_in_task(folder)}/{file.name}"


def _abbreviate(folder: Path) -> str:
    """
    Returns a folder's path relative to the current or the home folder, if it is inside one of them.

    A volunteer could test guessed paths against a digest of the whole path, and a moved project would get new
    paths in its tasks.
    """
    bases = {".": Path.cwd(), "~": Path(os.path.expanduser("~"))}
    for symbol, base in bases.items():
        if folder.is_relative_to(base):
            return f"{symbol}/{folder.relative_to(base).as_posix()}"
    return str(folder)


def _name_in_task(folder: Path) -> str:
    # The `askee` command skips the folders of version control, so `.git` becomes `_git`.
    name = re.sub(r"^\.(git|hg|svn)$", r"_\1", folder.name)
    return _FORBIDDEN_CHARACTERS.sub("_", name) or "_"


def item_digest(file: Path) -> str:
    """Returns the digest of a `File`'s content. Raises `AskeeError` if the file cannot be sent."""
    if not file.is_file():
        reason = "it is not a regular file" if file.exists() else "there is no such file"
        raise AskeeError("askee/cannot-read", f"cannot read {file}: {reason}")
    if size_of(file) > _MAX_ITEM_MIB * 2**20:
        raise AskeeError(
            "askee/cannot-send",
            f"{file} has more than {_MAX_ITEM_MIB} MiB. Split it, or send it to all volunteers with files=",
        )
    return hashlib.sha256(read_file(file)).hexdigest()[:32]


def size_of(source: bytes | Path) -> int:
    return len(source) if isinstance(source, bytes) else source.stat().st_size


def state_of(source: bytes | Path) -> FileState:
    """Returns a value that changes with the content, without reading a file."""
    if isinstance(source, bytes):
        return hashlib.sha256(source).hexdigest()
    stat = source.stat()
    return str(source), stat.st_size, stat.st_mtime_ns


def modification_times(files: Files) -> dict[str, float]:
    """Returns the times that a task sees, in milliseconds since 1970. Code and Askee's files have none."""
    return {
        path: max(0, source.stat().st_mtime_ns / 1e6)
        for path, source in files.items()
        if isinstance(source, Path) and (path.startswith(ITEMS_FOLDER) or not path.startswith(".askee"))
    }


def order_by_time(times: Mapping[str, float]) -> list[tuple[str, int]]:
    """Returns each path with its rank. Keys cover these, so that touching a file rarely changes them."""
    ranks = {time: rank for rank, time in enumerate(sorted(set(times.values())))}
    return sorted((path, ranks[time]) for path, time in times.items())


def digest_content(source: bytes | Path) -> str:
    if isinstance(source, Path):
        return _digest_file(source, state_of(source))
    return hashlib.sha256(source).hexdigest()


@functools.lru_cache(maxsize=2**16)
def _digest_file(path: Path, _state: FileState) -> str:
    """The unused state is part of the cache's key, so that a changed file is read again."""
    digest = hashlib.sha256()
    with path.open("rb") as file:
        while piece := file.read(2**20):
            digest.update(piece)
    return digest.hexdigest()


def named_paths(paths: Sequence[str | os.PathLike[str]]) -> dict[str, Path]:
    """Returns the given files and folders themselves, by their names in a task."""
    return {path.relative_to(_root_of(path)).as_posix(): path for path in map(absolute_path, paths)}


def absolute_aliases(named: Mapping[str, Path], files: Files, shown: Sequence[bytes]) -> dict[str, str]:
    """
    Returns aliases such as `{"/home/me/study/data": "data"}`, as far as they tell volunteers nothing new.

    :param named: the result of `named_paths`
    :param files: the files in and among those paths
    :param shown: what volunteers can read anyway. A folder that does not occur in it stays private
    """
    roots = {_root_of(path) for path in named.values()}
    shown_roots = {root for root in roots if _occurs_in(root, shown)}
    # A task's folder is its root folder, so an alias such as `/app` would hide a sent folder `app`.
    sent_folders = {f"/{parent}" for file in files for parent in PurePosixPath(file).parents}
    taken = {"/", "/tmp", *sent_folders}
    aliases = {}
    for name, path in named.items():
        alias = path.as_posix()
        if _root_of(path) in shown_roots and alias not in taken:
            aliases[alias] = name
    return aliases


def _occurs_in(folder: Path, contents: Sequence[bytes]) -> bool:
    """Whether one of the contents has the folder's path. `/a/b` occurs in `/a/b/c`, but not in `/a/bc`."""
    spellings = b"|".join(re.escape(os.fsencode(text)) for text in (folder, folder.as_posix()))
    pattern = re.compile(rb"(?:%b)(?![\w.-])" % spellings)
    return any(map(pattern.search, contents))


def aliases_beside_modules(named: Mapping[str, Path], module_files: Files, own: Files) -> dict[str, str]:
    """
    Returns the aliases with which a module finds data beside its `__file__`, as in `{"data": "study/data"}`.

    In that example, `study/run.py` sends `study/data`, and `study/model.py` opens the `data` beside itself.
    A task has the researcher's modules in another folder, so it needs an alias `data` there.

    :param named: the result of `named_paths`
    :param module_files: the files in that other folder, which no alias may hide
    :param own: those of them that belong to the researcher's own modules
    """
    if not named or not own:
        return {}
    shown_names = _names_in(own)
    script_folder = absolute_path(sys.path[0])
    taken = {Path(".")}
    for file in map(Path, module_files):
        taken.update((file, *file.parents))

    aliases = {}
    for name, path in named.items():
        if not path.is_relative_to(script_folder):
            continue
        alias = path.relative_to(script_folder)
        # Volunteers can read an alias, so each part must be known from the file's name or from the modules.
        private_parts = set(alias.parts) - set(name.split("/")) - shown_names
        if alias not in taken and not private_parts:
            aliases[alias.as_posix()] = name
    return aliases


def _names_in(modules: Files) -> set[str]:
    """Returns the names of files and folders that the modules' paths and source texts may spell."""
    sources = [source.decode(errors="replace") for source in modules.values() if isinstance(source, bytes)]
    return {name for text in (*modules, *sources) for name in _NAME_DELIMITERS.split(text)}


def absolute_path(given: str | os.PathLike[str]) -> Path:
    return Path(os.path.abspath(local_path(given)))


def _root_of(path: Path) -> Path:
    """Returns the folder from which a path's name in a task starts: the current one, or the path's parent."""
    return Path.cwd() if path.is_relative_to(Path.cwd()) else path.parent


def stays_inside(path: Path, allowed: set[Path]) -> bool:
    """Whether a path resolves to one of the `allowed` paths, or to one below them."""
    target = Path(os.path.realpath(path))
    return not allowed.isdisjoint((target, *target.parents))


def lay_out(files: Files, folder: Path, may_link: bool) -> list[str]:
    """
    Creates the files in `folder`. Returns the paths of those that became symbolic links.

    :param may_link: whether a link to a file of this machine may take the place of a copy
    """
    for path, source in files.items():
        target = folder / path
        target.parent.mkdir(parents=True, exist_ok=True)
        # Where the file system ignores case, the target may exist already, as a link to one of the user's
        # files. Writing to it would change that file.
        target.unlink(missing_ok=True)
        if isinstance(source, bytes):
            target.write_bytes(source)
            continue
        is_linked = may_link and _try_to_link(source.resolve(), target)
        if not is_linked:
            shutil.copyfile(source, target)
            # A native run that depends on these times must see those that a task sees.
            status = source.stat()
            os.utime(target, ns=(status.st_atime_ns, status.st_mtime_ns))
    return [path for path in files if (folder / path).is_symlink()]


def _try_to_link(source: Path, target: Path) -> bool:
    """Makes a hard link, or else a symbolic link if the file is large. Returns whether either was made."""
    is_large = source.stat().st_size > _MAX_COPIED_BYTES
    with contextlib.suppress(OSError):
        os.link(source, target)
        return True
    if is_large:
        with contextlib.suppress(OSError):
            os.symlink(source, target)
            return True
    return False
