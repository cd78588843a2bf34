"""The output format of WASI programs, as in packages/wasi/src/output.ts."""

import re
import struct
from dataclasses import dataclass, field

from ._errors import AskeeError

_EXIT, _STDOUT, _STDERR, _FILE = range(4)
#: The names of its empty files are a task's findings, as in packages/wasi/src/report.ts.
_REPORT_FOLDER = ".askee-report/"
_FINDING = re.compile(r"\.askee-report/(missed|made|listed|variables|getenv)-((?:[0-9a-f]{2}){1,500})")


@dataclass
class ProgramOutput:
    stdout: bytes = b""
    stderr: bytes = b""
    files: dict[str, bytes] = field(default_factory=dict)
    #: None if the program ended in a trap.
    exit_code: int | None = None
    #: The paths that the task looked for in vain, and the folders that it listed, as ordered sets. They are untrusted.
    missed_paths: dict[str, None] = field(default_factory=dict)
    listed_folders: dict[str, None] = field(default_factory=dict)
    missed_variables: dict[str, None] = field(default_factory=dict)

    def add_finding(self, kind: str, path: str) -> None:
        variables = dict.fromkeys(("variables", "getenv"), self.missed_variables)
        paths = {"listed": self.listed_folders, **variables}.get(kind, self.missed_paths)
        if kind == "made":
            # A compiled program may test for a folder before it creates it.
            paths.pop(path, None)
        else:
            paths[path] = None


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
                if made or not path.startswith(_REPORT_FOLDER):
                    ending.files[path] = made
                elif found := _FINDING.fullmatch(path):
                    ending.add_finding(found[1], bytes.fromhex(found[2]).decode(errors="replace"))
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
