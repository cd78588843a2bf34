"""
Records of what `askee runtime --store` has uploaded, so that a script's later runs can reuse it.

A record has only digests and sizes. If the agent has dropped the data meanwhile, it refuses the submission,
and the client uploads again. A cache that is damaged or cannot be written costs only time.
"""

import contextlib
import hashlib
import json
from pathlib import Path

from .._shipping.files import Files, digest_content, modification_times
from .api import StoredProgram

MAX_RECORDS = 64


def record_path(folder: str, settings: object, files: Files) -> Path:
    """
    Returns the file for the record of an upload.

    :param settings: everything besides the files that determines the upload
    :param files: their content counts, because a copy or a checkout can preserve a file's size and time
    """
    digests = sorted((path, digest_content(source)) for path, source in files.items())
    return Path(folder, f"{_digest(ascii([settings, digests, modification_times(files)]))}.upload")


def read_record(path: Path) -> StoredProgram | None:
    try:
        checksum, _, text = path.read_text("ascii").partition(" ")
    except OSError, ValueError:
        return None
    if checksum != _digest(text):
        return None
    program: StoredProgram = json.loads(text)
    return program


def write_record(path: Path, program: StoredProgram) -> None:
    """Writes a record, and removes the oldest ones beyond the limit."""
    text = json.dumps({"module": program["module"], "shared": program["shared"]})
    with contextlib.suppress(OSError):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"{_digest(text)} {text}", "ascii")
        oldest_first = sorted(path.parent.glob("*.upload"), key=lambda file: file.stat().st_mtime_ns)
        for file in oldest_first[:-MAX_RECORDS]:
            file.unlink()


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:32]
