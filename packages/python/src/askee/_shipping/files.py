"""Lists the files that the user named, and lays files out in a folder as a task sees them."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
import warnings
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Union

from .._agent import local_path
from .._errors import AskeeError
from .._inputs import read_file, same_name_error

#: Files by their path in a task: their content, or a file of this machine.
Files = Mapping[str, Union[bytes, Path]]

#: A larger file gets a symbolic link instead of a copy, if it cannot get a hard link.
_MAX_COPIED_BYTES = 16 * 1024 * 1024
#: A task's input has at most 256 MiB, which include the call.
_MAX_ITEM_MIB = 255


class File(os.PathLike[str]):
    """
    A file as an item, or as part of one. Only the volunteers of that item's task receive it.

    The function gets a `pathlib.Path` with the same name, in a folder with the same name. Files of one folder arrive in one folder.
    """

    def __init__(self, path: str | os.PathLike[str]) -> None:
        self.path = local_path(path).absolute()

    def __fspath__(self) -> str:
        return str(self.path)

    def __repr__(self) -> str:
        return f"askee.File({str(self.path)!r})"


def item_path(file: Path) -> str:
    """Returns the path of a `File` in a task. A digest stands for everything above its folder."""
    folder = file.parent.resolve() if ".." in file.parts else file.parent
    # Hash only what distinguishes the folders: a volunteer could test guessed paths against it, and a moved project keeps its paths.
    bases = {".": Path.cwd(), "~": Path(os.path.expanduser("~"))}
    place = next(
        (
            f"{mark}/{folder.relative_to(base).as_posix()}"
            for mark, base in bases.items()
            if folder.is_relative_to(base)
        ),
        folder,
    )
    # The command skips the folders of version control, and a task's paths are in UTF-8 and have no backslash.
    name = re.sub(r"[\\\x00-\x1f\ud800-\udfff]|^\.(?=(git|hg|svn)$)", "_", folder.name) or "_"
    return f".askee-items/{hashlib.sha256(os.fsencode(place)).hexdigest()[:16]}/{name}/{file.name}"


def item_digest(file: Path) -> str:
    """Returns the digest of a `File`'s content. Raises `AskeeError` if the file cannot be sent."""
    if not file.is_file():
        raise AskeeError(
            "askee/cannot-read",
            f"cannot read {file}: {'it is not a regular file' if file.exists() else 'there is no such file'}",
        )
    if size_of(file) > _MAX_ITEM_MIB * 2**20:
        raise AskeeError(
            "askee/cannot-send",
            f"{file} has more than {_MAX_ITEM_MIB} MiB. Split it, or send it to all volunteers with files=",
        )
    return hashlib.sha256(read_file(file)).hexdigest()[:32]


def size_of(source: bytes | Path) -> int:
    return len(source) if isinstance(source, bytes) else source.stat().st_size


def state_of(source: bytes | Path) -> Any:
    """Returns a value that changes with the content, without reading a file."""
    if isinstance(source, bytes):
        return hashlib.sha256(source).hexdigest()
    stat = source.stat()
    return str(source), stat.st_size, stat.st_mtime_ns


def user_files(paths: Sequence[str | os.PathLike[str]]) -> dict[str, Path]:
    """Returns the user's files by their names in a task: the relative path inside the current folder, else the base name."""
    named = [Path(os.path.abspath(local_path(given))) for given in paths]
    allowed = {Path(os.path.realpath(path)) for path in named}
    files: dict[str, Path] = {}
    for given, path in zip(paths, named):
        if not path.exists():
            raise AskeeError("askee/cannot-read", f"cannot read {os.fspath(given)}: there is no such file")
        root = Path.cwd() if path.is_relative_to(Path.cwd()) else path.parent
        for file in _walk(path, allowed, ()):
            name = file.relative_to(root).as_posix()
            if files.setdefault(name, file) != file:
                raise same_name_error(name)
    return dict(sorted(files.items()))


def _walk(path: Path, allowed: set[Path], above: tuple[Path, ...]) -> Iterator[Path]:
    if path.is_file():
        yield path
    elif not path.is_dir():
        warnings.warn(f"{str(path)!r} is not sent: it is not a regular file", stacklevel=2)
    elif (real := path.resolve()) not in above:
        for child in path.iterdir():
            if child.name in (".git", ".hg", ".svn"):
                continue
            if child.is_symlink() and child.exists() and not stays_inside(child, allowed):
                text = f"{str(child)!r} links to {os.path.realpath(child)!r}, outside of what you named"
                raise AskeeError(
                    "askee/outside-link",
                    f"{text}. To send that too, add the link to files=. Nothing was sent",
                )
            yield from _walk(child, allowed, (*above, real))


def stays_inside(path: Path, allowed: set[Path]) -> bool:
    """Whether a path resolves to one of the `allowed` paths, or to one below them."""
    target = Path(os.path.realpath(path))
    return not allowed.isdisjoint((target, *target.parents))


def lay_out(files: Files, folder: Path, may_link: bool) -> list[str]:
    """Creates the files in `folder`. Returns the paths of those that became symbolic links."""
    for path, source in files.items():
        target = folder / path
        target.parent.mkdir(parents=True, exist_ok=True)
        # Where the file system ignores case, this could be a link to a file of the user's.
        target.unlink(missing_ok=True)
        if isinstance(source, bytes):
            target.write_bytes(source)
        elif not (may_link and _link(source.resolve(), target)):
            shutil.copyfile(source, target)
    return [path for path in files if (folder / path).is_symlink()]


def _link(source: Path, target: Path) -> bool:
    for link in (os.link, os.symlink) if source.stat().st_size > _MAX_COPIED_BYTES else (os.link,):
        try:
            link(source, target)
        except OSError:
            continue
        return True
    return False
