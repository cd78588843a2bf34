"""Without processes, joblib runs its calls in the caller's state. This gives them a worker where joblib would start processes."""

from __future__ import annotations

import functools
import sys
from typing import Any

from . import hooks


def patch_joblib(module: Any) -> None:
    if getattr(module, "mp", module) is not None:
        return

    class ProcessBackend(module.ThreadingBackend):  # type: ignore[misc]
        """Like its base, it falls back to running the calls in sequence."""

        uses_threads = supports_sharedmem = False

    module.BACKENDS.update(loky=ProcessBackend, multiprocessing=ProcessBackend)
    module.DEFAULT_BACKEND = module.DEFAULT_PROCESS_BACKEND = "loky"
    initialize, call = module.Parallel.__init__, module.Parallel.__call__

    @functools.wraps(initialize)
    def __init__(self: Any, *args: Any, **kwargs: Any) -> None:
        initialize(self, *args, **kwargs)
        self._has_processes = isinstance(self._backend, ProcessBackend) and self.n_jobs != 1
        # A task has one CPU, so `cpu_count() - 1` must be accepted.
        self.n_jobs = self.n_jobs or 1

    @functools.wraps(call)
    def __call__(self: Any, iterable: Any) -> Any:
        # The results of a library's own loops do not depend on n_jobs.
        caller = sys._getframe(1).f_globals
        if not self._has_processes or not any(scope is caller for scope in hooks.own_scopes()):
            return call(self, iterable)
        from .pools import apply
        from .worker import Worker

        options = getattr(self, "_backend_kwargs", {})
        worker = Worker(options.get("max_nbytes") if options.get("mmap_mode") == "r" else None)
        return call(self, ((worker.call, (apply, *one), {}) for one in iterable))

    module.Parallel.__init__, module.Parallel.__call__ = __init__, __call__
