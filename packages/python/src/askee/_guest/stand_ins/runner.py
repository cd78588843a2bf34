"""
Runs the calls of a pool or an executor, one after another, in an imitated process or thread.

An imitated process is a `Worker`, which has its own copies of the researcher's variables. An imitated thread
shares them, and has only its own context variables.
"""

from __future__ import annotations

import contextvars
import sys
import threading
import time
from collections.abc import Callable, Iterable
from typing import Any, NoReturn, TypeVar

_Result = TypeVar("_Result")
#: A function that the researcher's code has passed, for its effects only.
Initializer = Callable[..., object]


class Runner:
    """
    The single worker of a pool or an executor. The constructor starts the process or thread.

    In the sandbox, it also replaces `threading.Condition.wait` for the rest of the task: see `_wait`.

    :param has_processes: whether to imitate a process, or else a thread
    :param initializer: called with `initargs` in each new process or thread
    :param max_calls: the number of calls after which the process or thread is replaced, or None for never
    """

    def __init__(
        self,
        has_processes: bool,
        initializer: Initializer | None,
        initargs: Iterable[object],
        max_calls: int | None,
    ) -> None:
        self._has_processes = has_processes
        self._initializer = initializer
        self._initargs = initargs
        self._max_calls = max_calls
        #: Runs a function in the present process or thread. `_start` and `stop` replace it.
        self._run_in_worker: Callable[..., Any] = _stopped
        #: The number of calls that the present process or thread has run.
        self._call_count = 0
        is_sandbox = sys.platform == "wasi"
        if is_sandbox:
            setattr(threading.Condition, "wait", _wait)  # noqa: B010
        self._start()

    def call(self, function: Callable[..., _Result], *args: object) -> _Result:
        needs_replacement = self._call_count == self._max_calls
        if needs_replacement:
            self._start()
        self._call_count += 1
        result: _Result = self._run_in_worker(function, *args)
        return result

    def stop(self) -> None:
        """Frees the process's copies of variables. Further calls raise `ValueError`."""
        self._run_in_worker = _stopped
        # Otherwise `call` would start a new process or thread once the limit is reached.
        self._max_calls = None

    def _start(self) -> None:
        """Starts a new process or thread, and runs the initializer in it."""
        self._call_count = 0
        if self._has_processes:
            from .worker import Worker

            self._run_in_worker = Worker().call
        else:
            # A thread has its own context variables, such as the precision of `decimal`.
            self._context = contextvars.Context()
            self._run_in_worker = self._call_in_thread
        if self._initializer is not None:
            self._run_in_worker(_initialize, self._initializer, self._initargs)

    def _call_in_thread(self, function: Callable[..., _Result], *args: object) -> _Result:
        # A running call may submit another call to the same pool, but Python cannot enter a context twice. So
        # each call runs in a copy of the thread's context, and the thread then keeps that copy.
        context = self._context.copy()
        try:
            return context.run(function, *args)
        finally:
            self._context = context


def _initialize(initializer: Initializer, args: Iterable[object]) -> None:
    """Calls the initializer and drops its result, which a process would otherwise copy for its parent."""
    initializer(*args)


def _stopped(*args: object) -> NoReturn:
    raise ValueError("Pool not running")


def _wait(condition: threading.Condition, timeout: float | None = None) -> bool:
    """
    Replaces `Condition.wait`.

    With a single thread nothing can notify the condition, and the real wait would abort the task without a
    message.
    """
    if timeout is None:
        raise RuntimeError(
            "a task runs one call after another, so this call would wait forever for another one"
        )
    time.sleep(max(timeout, 0))
    return False
