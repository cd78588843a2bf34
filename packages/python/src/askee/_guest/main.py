"""The entry point of a task. It runs the batch of calls on standard input, and writes their answers."""

from __future__ import annotations

import atexit
import os
import sys

from . import codec, files, stand_ins
from .batch import Batch
from .isolation import SharedState
from .observation import observer
from .report import describe_exception
from .wire import ALIASES_FILE, ANSWER_FILE, CALL_RAISED, RUN_SEPARATELY, create_folders, dump_answers

#: The descriptors that open files can have. In the sandbox, 0 to 3 are the standard streams and root folder.
_FILE_DESCRIPTORS = range(4, 1024)


def main() -> None:
    """Writes `ANSWER_FILE`: the answers, a request to run each call separately, or the batch's exception."""
    # The path is resolved now, because the initializer may change the working folder.
    answer_path = os.path.abspath(ANSWER_FILE)
    stand_ins.install()
    create_folders()
    _install_observer()
    try:
        batch = Batch(sys.stdin.buffer.read())
        # The batch repeats calls that may have seen another call's changes. The later answer counts.
        answers = {}
        for answer in batch.answers():
            answers[answer.call_index] = answer
        content = dump_answers(answers.values())
        exit_code = CALL_RAISED if any(answer.has_raised for answer in answers.values()) else 0
    except SharedState:
        content = RUN_SEPARATELY
        exit_code = 0
    except BaseException as error:
        content = codec.dumps(describe_exception(error))
        exit_code = CALL_RAISED
    with open(answer_path, "wb") as file:
        file.write(content)
    if sys.platform == "wasi":
        _exit(exit_code)


def _install_observer() -> None:
    observer.install()
    # The module `files` tests whether each path exists before a call creates it. Those tests must not be
    # reported as paths that the call has missed.
    observer.searchers.add(files.__name__)
    if os.path.exists(ALIASES_FILE):
        with open(ALIASES_FILE, "rb") as file:
            observer.aliases = codec.expect(codec.loads(file.read()), dict)


def _exit(code: int) -> None:
    """Skips Python's shutdown if it can, because freeing every object can take longer than the calls."""
    if has_open_files():
        # Only the regular shutdown flushes the files that a call has left open.
        sys.exit(code)
    atexit._run_exitfuncs()
    os._exit(code)


def has_open_files() -> bool:
    for descriptor in _FILE_DESCRIPTORS:
        try:
            # Unlike `os.stat`, `os.fstat` is not wrapped by `observation`, so a thousand calls stay cheap.
            os.fstat(descriptor)
        except OSError:
            continue
        return True
    return False
