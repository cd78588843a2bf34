"""
Asks the `askee` command about this computer: which files are sent, missed or private, and what is cached.

One process answers all questions, so that only the first costs a start. packages/jobs/src/python/helper.ts
defines them. Each question and each reply is a line of JSON.
"""

import atexit
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import threading
from typing import IO, Any, cast

from .._errors import AskeeError
from .command import check_version, start_askee


class _Helper:
    def __init__(self) -> None:
        self._messages = tempfile.TemporaryFile()  # noqa: SIM115
        self.process = start_askee(["python-helper"], None, subprocess.PIPE, subprocess.PIPE, self._messages)
        self._questions = cast(IO[bytes], self.process.stdin)
        self._replies = cast(IO[bytes], self.process.stdout)

    def exchange(self, question: object) -> dict[str, Any]:
        """Returns the reply that has the answer or the error, and prints the texts that precede it."""
        # If the process has ended, its messages below give the cause.
        with contextlib.suppress(OSError):
            self._questions.write(f"{json.dumps(question)}\n".encode())
            self._questions.flush()
        for line in self._replies:
            reply: dict[str, Any] = json.loads(line)
            if "text" not in reply:
                return reply
            sys.stderr.write(reply["text"])
        self._messages.seek(0)
        messages = self._messages.read().decode(errors="replace").strip()
        check_version(messages)
        raise AskeeError("askee/runtime", messages[-2000:] or "the askee command ended without an answer")

    def stop(self) -> None:
        self.process.terminate()
        with contextlib.suppress(OSError), self._messages, self.process:
            pass

    def disown(self) -> None:
        """In a forked child, closes its end of the pipe, so that the process ends with the parent."""
        # Only the raw file can be closed without a lock, which another thread may have held at the fork.
        cast(Any, self._questions).raw.close()
        self._messages.close()
        self.process.poll()


_lock = threading.Lock()
_helper: _Helper | None = None


def ask(kind: str, error_code: str = "askee/runtime", /, **fields: object) -> Any:
    """
    Returns the answer to a question.

    :param error_code: the code of the `AskeeError` if the question fails, unless the reply has another
    """
    global _helper
    with _lock:
        if _helper is not None and _helper.process.poll() is not None:
            _stop()
        _helper = _helper or _Helper()
        try:
            reply = _helper.exchange({"type": kind, **fields})
        except BaseException:
            # The next question must not get this one's reply.
            _stop()
            raise
    if "error" in reply:
        raise AskeeError(reply.get("code", error_code), reply["error"])
    return reply["answer"]


@atexit.register
def _stop() -> None:
    global _helper
    stopped, _helper = _helper, None
    if stopped is not None:
        stopped.stop()


def _forget_after_fork() -> None:
    global _helper, _lock
    if _helper is not None:
        _helper.disown()
    _helper, _lock = None, threading.Lock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forget_after_fork)
