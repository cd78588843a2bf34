"""
Provides snapshots of the interpreter's memory after a job's imports, from which tasks start faster.

packages/jobs/src/python/snapshots.ts chooses the modules, and encodes and caches the snapshots. This module
decides whether a job may use one, and runs the imports in the local sandbox.
"""

import functools
import hashlib
import logging
import re
import sys
import threading
from collections.abc import Iterable, Sequence
from pathlib import Path

from .._errors import AskeeError
from .._guest.startup import PRELOAD
from .._shipping.files import Files
from .helper import ask
from .runtime import CODE_FOLDER, GUEST_FILES, Runtime

SNAPSHOT_FILE = f"{CODE_FOLDER}/snapshot"

_lock = threading.Lock()
#: The bytes by which each snapshot that this process has used grows a task's memory.
_added_bytes: dict[bytes | Path, int] = {}
#: The reasons why a snapshot could not be provided, and the paths of those that could not be made.
_failures: set[str] = set()


def snapshot_files(
    runtime: Runtime,
    imports: Iterable[str],
    names: Iterable[str],
    files: Files,
    may_skip: bool = False,
    options: Sequence[str] = (),
) -> Files:
    """
    Returns the file that makes tasks start from a snapshot, or no files if they must start without one.

    It makes the snapshot if that is not cached. A failure to do so is logged, and not tried again.

    :param imports: the modules that the job imports
    :param names: the names that its code uses
    :param files: its other files
    :param may_skip: whether only a single task needs the snapshot. Making a snapshot costs more than one
        task's imports, so it is put off until a second job needs the same snapshot
    :param options: options of `askee run` that select the job's own module, so that no second one is
        prepared. The snapshot works with every module
    """
    if runtime.snapshots is None:
        return {}
    if any(runtime.has(module) for module in _sent_modules(files)):
        # The job sends, say, its own `random.py`. The runtime's `random` in a snapshot would hide that file.
        return {}
    # A job that sets `os.environ` before `import numpy` needs that import to run in the task. It gets a
    # snapshot without any of the slow packages.
    preloaded = [] if _may_configure_imports(names, files) else list(imports)
    code = _digest_code(repr(runtime.env))
    question = {"folder": runtime.snapshots, "code": code, "imports": preloaded, "maySkip": may_skip}
    with _lock:
        try:
            found = ask("find-snapshot", **question)
            if found["state"] == "missing" and found["path"] not in _failures:
                _make(runtime, found["modules"], found["path"], options)
                found = ask("find-snapshot", **question)
        except (OSError, AskeeError) as error:
            if str(error) not in _failures:
                _failures.add(str(error))
                logging.getLogger("askee").warning(
                    "Tasks start more slowly, because no snapshot of their imports could be made: %s", error
                )
            return {}
    if found["state"] != "cached":
        return {}
    path = Path(found["path"])
    _added_bytes[path] = found["addedBytes"]
    return {SNAPSHOT_FILE: path}


def added_memory(files: Files) -> int:
    """Returns the bytes by which the snapshot among these files, if any, grows a task's memory."""
    return _added_bytes[files[SNAPSHOT_FILE]] if SNAPSHOT_FILE in files else 0


def read_content(file: bytes | Path) -> bytes:
    return file if isinstance(file, bytes) else file.read_bytes()


def _sent_modules(files: Files) -> set[str]:
    """Returns the top-level names of the modules among a job's files."""
    prefix = f"{CODE_FOLDER}/"
    paths = [path.removeprefix(prefix) for path in files if path.startswith(prefix)]
    return {path.partition("/")[0].removesuffix(".py") for path in paths}


def _may_configure_imports(names: Iterable[str], files: Files) -> bool:
    """Whether the job may change environment variables, which a library may read when it is imported."""
    texts = [" ".join(names).encode()]
    for path, file in files.items():
        if _is_researchers_source(path, file):
            texts.append(read_content(file))
    return any(re.search(rb"\b(environ|putenv)\b", text) for text in texts)


def _is_researchers_source(path: str, file: bytes | Path) -> bool:
    """Whether a job's file is Python source that belongs to no installed package."""
    if not path.endswith(".py"):
        return False
    if path.startswith(CODE_FOLDER):
        # Here the researcher's modules are given by their content, and installed packages by their paths.
        return isinstance(file, bytes)
    return True


@functools.cache
def _digest_code(env: str) -> str:
    """Identifies what runs before a snapshot is made, apart from the modules that it preloads."""
    guest_code = [read_content(GUEST_FILES[path]) for path in sorted(GUEST_FILES)]
    return hashlib.sha256(b"".join([env.encode(), *guest_code])).hexdigest()


def _make(runtime: Runtime, modules: list[str], path: str, options: Sequence[str]) -> None:
    """If a task has `.askee-preload`, the runtime runs that, and saves its memory before and after it."""
    packages = ", ".join(name for name in modules if "." not in name) or "its standard library"
    print(
        f"Preparing a snapshot of Python with {packages}. This happens once for each set of imports.",
        file=sys.stderr,
    )
    source = PRELOAD.format(env=dict(runtime.env), folder=CODE_FOLDER, modules=modules).encode()
    try:
        with runtime.running_locally({".askee-preload": source}, b"", options) as (saved, messages):
            if not (saved / ".askee-after").exists():
                raise AskeeError("askee/runtime", messages.strip()[-1000:])
            ask("store-snapshot", path=path, saved=str(saved))
    except OSError, AskeeError:
        _failures.add(path)
        raise
