"""Reads inputs of programs."""

import os
import warnings
from collections.abc import Iterable
from pathlib import Path
from typing import Any, Union

from ._agent import local_path
from ._errors import AskeeError

#: Text and bytes are the input itself; a path stands for the content of its file.
Input = Union[str, bytes, "os.PathLike[str]"]


def listed(name: str, values: Iterable[Any]) -> list[Any]:
    """Converts an option's value to a list. Rejects a single string or path, which `list` would split into characters."""
    if isinstance(values, (str, bytes, os.PathLike)):
        raise AskeeError("askee/not-a-list", f"{name}: expected a list, received a single value. Write {name}=[...]")
    return list(values)


def read_input(given: Input) -> bytes:
    if isinstance(given, bytes):
        return given
    if isinstance(given, str):
        if "\n" not in given and len(given) < 1024 and os.path.isfile(given):
            text = f"the input is the text {given!r}. For the file of that name write pathlib.Path({given!r})"
            warnings.warn(text, stacklevel=4)
        return given.encode()
    return read_file(given)


def read_file(path: str | os.PathLike[str]) -> bytes:
    try:
        return local_path(path).read_bytes()
    except OSError as error:
        raise AskeeError("askee/cannot-read", f"cannot read {os.fspath(path)}: {error.strerror}") from error


def read_common(paths: Iterable[str | os.PathLike[str]]) -> dict[str, bytes]:
    """Reads the files that all tasks share, and returns their contents by base name."""
    files: dict[str, bytes] = {}
    for path in paths:
        name = Path(path).name
        if name in files:
            raise same_name_error(name)
        files[name] = read_file(path)
    return files


def same_name_error(name: str) -> AskeeError:
    return AskeeError("wasi/input", f"two files of one run are called {name}: rename one")
