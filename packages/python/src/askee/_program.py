"""Input and output formats of WASI programs, as in packages/wasi/src/input.ts and output.ts."""

from __future__ import annotations

import re
import struct
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ._errors import AskeeError

_HEAD = struct.Struct("<I8s9I")
_ENTRY = struct.Struct("<6I")
_FILE_ENTRY = 4
_EXIT, _STDOUT, _STDERR, _FILE = range(4)


@dataclass
class ProgramOutput:
    stdout: bytes = b""
    stderr: bytes = b""
    files: dict[str, bytes] = field(default_factory=dict)
    #: None if the program ended in a trap.
    exit_code: int | None = None


def describe_input(
    args: Sequence[str], stdin: bytes, files: Mapping[str, bytes], seed: bytes, env: Mapping[str, str] | None = None
) -> bytes:
    """
    Encodes the arguments, standard input, files and environment of a WASI program as a task input.

    :param args: the command line, starting with the program name
    :param files: file contents by their names in the program's folder
    :param seed: 8 bytes that seed the program's random numbers
    """
    words = b"".join(_raw(word) + b"\0" for word in args)
    if words.count(b"\0") != len(args):
        raise AskeeError("wasi/input", "expected arguments without a zero character")
    names = [_raw(name) for name in files]
    words_at = _HEAD.size + len(files) * _ENTRY.size
    variables = b"".join(_raw(f"{name}={value}\0") for name, value in (env or {}).items())
    variables_at = words_at + len(words)
    names_at = variables_at + len(variables)
    stdin_at = names_at + sum(map(len, names))
    head = _HEAD.pack(
        stdin_at, seed, len(args), words_at, len(words), len(env or {}), variables_at, len(variables), stdin_at, len(stdin), len(files)
    )
    entries = []
    name_at, content_at = names_at, stdin_at + len(stdin)
    for name, content in zip(names, files.values()):
        entries.append(_ENTRY.pack(0, name_at, len(name), _FILE_ENTRY, content_at, len(content)))
        name_at += len(name)
        content_at += len(content)
    return b"".join((head, *entries, words, variables, *names, stdin, *files.values()))


def _raw(text: str) -> bytes:
    """Encodes text as UTF-8, restoring the original bytes of a file name that was not valid UTF-8."""
    return text.encode(errors="surrogateescape")


def read_output(output: bytes) -> ProgramOutput:
    """Decodes a program's output: a sequence of (kind, length, payload) records, of which a trap may have cut the last."""
    ending = ProgramOutput()
    stdout, stderr = [], []
    at = 0
    while at + 5 <= len(output):
        kind, length = struct.unpack_from("<BI", output, at)
        content = output[at + 5 : at + 5 + length]
        is_whole = len(content) == length
        at += 5 + length
        if kind == _STDOUT:
            stdout.append(content)
        elif kind == _STDERR:
            stderr.append(content)
        elif kind == _FILE:
            if is_whole:
                path, made = _file_of(content)
                ending.files[path] = made
        elif kind == _EXIT and length == 4:
            if is_whole:
                (ending.exit_code,) = struct.unpack("<i", content)
        else:
            raise _bad_output()
    ending.stdout, ending.stderr = b"".join(stdout), b"".join(stderr)
    return ending


def _file_of(record: bytes) -> tuple[str, bytes]:
    length = int.from_bytes(record[:4], "little")
    if length > len(record) - 4:
        raise _bad_output()
    # Escaped, not replaced: two names that are not in UTF-8 must not become one.
    name = record[4 : 4 + length].decode(errors="surrogateescape")
    path = re.sub("[\0\\\\\udc80-\udcff]", lambda found: f"%{ord(found[0]) & 0xFF:02X}", name)
    if any(part in ("", ".", "..") for part in path.split("/")):
        raise _bad_output()
    return path, record[4 + length :]


def _bad_output() -> AskeeError:
    return AskeeError("wasi/output", "expected the output of a program, received something else")
