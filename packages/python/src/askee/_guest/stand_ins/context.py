"""
Makes the locks, queues and shared values of `multiprocessing` work in a single process.

`multiprocessing.Lock`, `multiprocessing.Queue` and the like are methods of a *context*, the object that
`multiprocessing.get_context` returns. This module redirects those methods to the stand-ins in `primitives`.
In the sandbox, it also makes starting a `Process` or creating a `Pipe` raise an error that says why.
"""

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
    """Changes `multiprocessing.context`, after its import."""
    for name in _PRIMITIVES:
        setattr(module.BaseContext, name, _forward_to_primitive(name))
    # A raw value differs only in having no lock, and the stand-in needs none.
    module.BaseContext.RawValue = _forward_to_primitive("Value")
    is_sandbox = sys.platform == "wasi"
    if is_sandbox:
        # `get_context("forkserver").Pool()` must work, but `ForkServerContext._check_available` raises on
        # this platform. The base class's version of that method checks nothing.
        module.ForkServerContext._check_available = module.BaseContext._check_available
        module.BaseContext.Pipe = _refuse_process
        module.process.BaseProcess.start = _refuse_process


def _forward_to_primitive(name: str) -> Callable[..., object]:
    """Returns a method for contexts that calls `primitives.<name>`."""

    def method(context: object, *args: object, **kwargs: object) -> object:
        # This import is deferred, because many packages import `multiprocessing` without using it.
        from . import primitives

        return getattr(primitives, name)(*args, **kwargs)

    return method


def _refuse_process(*args: object, **kwargs: object) -> NoReturn:
    raise OSError("a task cannot start processes or connect them with pipes")
