"""
Gives the calls of `joblib.Parallel` a `Worker` wherever joblib would start processes.

Without processes, joblib itself runs them in the caller's state, where their side effects would show.
"""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable, Iterable, Iterator
from types import ModuleType
from typing import Any

from . import hooks

#: A `joblib.Parallel`, which has no types.
_Parallel = Any
#: A call as `joblib.delayed` describes it: the function, its arguments and its keyword arguments.
_DelayedCall = tuple[Callable[..., object], tuple[object, ...], dict[str, object]]


def patch_joblib(module: ModuleType) -> None:
    # joblib sets `mp` to None if it cannot use `multiprocessing`.
    if not hasattr(module, "mp") or module.mp is not None:
        return

    class ProcessBackend(module.ThreadingBackend):  # type: ignore[misc, name-defined]
        """Falls back to running the calls in sequence, like its base."""

        uses_threads = supports_sharedmem = False

    module.BACKENDS.update(loky=ProcessBackend, multiprocessing=ProcessBackend)
    vars(module).update(DEFAULT_BACKEND="loky", DEFAULT_PROCESS_BACKEND="loky")
    original_init = module.Parallel.__init__
    original_call = module.Parallel.__call__

    @functools.wraps(original_init)
    def __init__(self: _Parallel, *args: object, **kwargs: object) -> None:
        original_init(self, *args, **kwargs)
        self._has_processes = isinstance(self._backend, ProcessBackend) and self.n_jobs != 1
        # A task has one CPU, so `cpu_count() - 1` must be accepted.
        self.n_jobs = self.n_jobs or 1

    @functools.wraps(original_call)
    def __call__(self: _Parallel, iterable: Iterable[_DelayedCall]) -> object:
        caller = sys._getframe(1).f_globals
        # The results of a library's own loops do not depend on n_jobs, so only the researcher's get a worker.
        if self._has_processes and any(scope is caller for scope in hooks.own_scopes()):
            iterable = _in_worker(self, iterable)
        return original_call(self, iterable)

    module.Parallel.__init__ = __init__
    module.Parallel.__call__ = __call__


def _in_worker(parallel: _Parallel, calls: Iterable[_DelayedCall]) -> Iterator[_DelayedCall]:
    """Starts a worker now, and returns calls that run the given ones in it."""
    from .pools import apply
    from .worker import Worker

    options = getattr(parallel, "_backend_kwargs", {})
    mapped_bytes = options.get("max_nbytes") if options.get("mmap_mode") == "r" else None
    worker = Worker(mapped_bytes)
    return ((worker.call, (apply, *call), {}) for call in calls)
