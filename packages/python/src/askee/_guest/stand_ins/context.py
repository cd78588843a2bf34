"""Changes the names of `multiprocessing` that need no pool: locks and queues work, and processes fail."""

from __future__ import annotations

import sys
from collections.abc import Callable
from types import ModuleType
from typing import NoReturn

#: The methods of a context that `primitives` implements under the same name.
_PRIMITIVES = (
    "Array",
    "BoundedSemaphore",
    "Event",
    "JoinableQueue",
    "Lock",
    "Manager",
    "Queue",
    "RLock",
    "RawArray",
    "Semaphore",
    "SimpleQueue",
    "Value",
)


def patch_context(module: ModuleType) -> None:
    for name in _PRIMITIVES:
        setattr(module.BaseContext, name, _forward_to_primitive(name))
    module.BaseContext.RawValue = _forward_to_primitive("Value")
    if sys.platform == "wasi":
        # `get_context("forkserver")` would raise here. The base class's check accepts every platform.
        module.ForkServerContext._check_available = module.BaseContext._check_available
        module.BaseContext.Pipe = _refuse_process
        module.process.BaseProcess.start = _refuse_process


def _forward_to_primitive(name: str) -> Callable[..., object]:
    def method(context: object, *args: object, **kwargs: object) -> object:
        # This import is deferred, because many packages import `multiprocessing` without using it.
        from . import primitives

        return getattr(primitives, name)(*args, **kwargs)

    return method


def _refuse_process(*args: object, **kwargs: object) -> NoReturn:
    raise OSError("a task cannot start processes or connect them with pipes")
