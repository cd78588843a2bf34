"""Reads inputs, and sends them to the agent."""

from __future__ import annotations

import base64
import hashlib
import os
import warnings
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Union

from ._agent import Agent, local_path
from ._errors import AskeeError
from ._program import describe_input

#: Text and bytes are the input itself; a path stands for the content of its file.
Input = Union[str, bytes, "os.PathLike[str]"]

#: Inputs up to this size travel inside the request, which is far faster than one upload each.
_SMALL_BYTES = 16 * 1024


@dataclass(frozen=True)
class Invocation:
    """How each task's program is started."""

    program: str
    args: Sequence[str]
    placeholder: str
    files: Mapping[str, bytes]

    def describe(self, given: Input, content: bytes) -> bytes:
        is_named = any(self.placeholder in word for word in self.args)
        name = "input" if isinstance(given, (str, bytes)) else Path(given).name
        words = [self.program, *(word.replace(self.placeholder, name) for word in self.args)]
        seed = hashlib.sha256(content).digest()[:8]
        if not is_named:
            return describe_input(words, content, self.files, seed)
        if name in self.files:
            raise same_name_error(name)
        return describe_input(words, b"", {name: content, **self.files}, seed)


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
            warnings.warn(text, stacklevel=7)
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


def send_inputs(agent: Agent, contents: Iterable[bytes], inline_bytes: int) -> list[Any]:
    """Returns the inputs for a campaign request. Small ones are inline; the others are uploaded and listed by digest."""
    sent: list[Any] = []
    uploaded: set[str] = set()
    for content in contents:
        if len(content) <= min(_SMALL_BYTES, inline_bytes):
            inline_bytes -= len(content)
            sent.append({"base64": base64.b64encode(content).decode()})
            continue
        digest = hashlib.sha256(content).hexdigest()
        if digest not in uploaded:
            agent.read("POST", f"/v1/blocks/{digest}", content)
            uploaded.add(digest)
        sent.append(digest)
    return sent


def same_name_error(name: str) -> AskeeError:
    return AskeeError("wasi/input", f"two files of one run are called {name}: rename one")
