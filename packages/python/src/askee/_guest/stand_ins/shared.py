"""What the pools have in common, and the names of `multiprocessing` that work or fail without a pool."""

from __future__ import annotations

import contextvars
import importlib
import sys
import threading
import time
from typing import Any, NoReturn


class Shared:
    """The base of objects that all processes share."""


class Runner:
    """Runs calls in an imitated process or thread."""

    def __init__(self, has_processes: bool, initializer: Any, initargs: Any, max_calls: int | None) -> None:
        self._has_processes, self._initializer, self._initargs, self._max_calls = (
            has_processes,
            initializer,
            initargs,
            max_calls,
        )
        self._call: Any = _stopped
        if sys.platform == "wasi":
            setattr(threading.Condition, "wait", _wait)  # noqa: B010
        self._start()

    def call(self, function: Any, *args: Any) -> Any:
        if self._calls == self._max_calls:
            self._start()
        self._calls += 1
        return self._call(function, *args)

    def stop(self) -> None:
        """Frees the worker's copies."""
        self._call, self._max_calls = _stopped, None

    def _start(self) -> None:
        self._calls = 0
        if self._has_processes:
            from .worker import Worker

            self._call = Worker().call
        else:
            self._context = contextvars.Context()
            self._call = self._call_in_thread
        if self._initializer is not None:
            self._call(_initialize, self._initializer, self._initargs)

    def _call_in_thread(self, function: Any, *args: Any) -> Any:
        """A thread has its own context variables, such as the precision of `decimal`. A call may submit another one."""
        context = self._context.copy()
        try:
            return context.run(function, *args)
        finally:
            self._context = context


def _initialize(initializer: Any, args: Any) -> None:
    initializer(*args)


def _stopped(*args: Any) -> NoReturn:
    raise ValueError("Pool not running")


def _wait(condition: Any, timeout: float | None = None) -> bool:
    """With a single thread nothing can notify the condition, and the real wait would abort the task without a message."""
    if timeout is None:
        raise RuntimeError(
            "a task runs one call after another, so this call would wait forever for another one"
        )
    time.sleep(max(timeout, 0))
    return False


def _refuse_process(*args: Any, **kwargs: Any) -> NoReturn:
    raise OSError("a task cannot start processes or connect them with pipes")


def patch_context(module: Any) -> None:
    def forward(name: str) -> Any:
        return lambda context, *args, **kwargs: getattr(
            importlib.import_module(".primitives", __package__), name
        )(*args, **kwargs)

    for name in (
        "Array",
        "BoundedSemaphore",
        "Event",
        "JoinableQueue",
        "Lock",
        "Manager",
        "Queue",
        "RLock",
        "Semaphore",
        "SimpleQueue",
        "Value",
    ):
        setattr(module.BaseContext, name, forward(name))
    module.BaseContext.RawArray, module.BaseContext.RawValue = forward("RawArray"), forward("Value")
    if sys.platform == "wasi":
        module.ForkServerContext._check_available = module.BaseContext._check_available
        module.BaseContext.Pipe = module.process.BaseProcess.start = _refuse_process
