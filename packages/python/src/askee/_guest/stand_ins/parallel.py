"""
Runs the calls of `joblib.Parallel` in an imitated process, a `Worker`, wherever joblib would start real ones.

In a task, joblib finds no processes and runs the calls in sequence, directly on the caller's variables. Their
side effects would then show, unlike on the researcher's computer. So this module registers a backend that
marks each `Parallel` that asks for processes, such as `Parallel(n_jobs=4)`. A marked `Parallel` passes each
call to a `Worker`. joblib still runs the loop.

The module reads two private attributes of a `Parallel`, `_backend` and `_backend_kwargs`, because they hold
what joblib has chosen from the arguments and from `parallel_config`.
`tests/science/test_science_stand_ins.py` compares the choice of a backend with real joblib's.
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
    """Changes `joblib.parallel` after its import, unless it can start real processes."""
    # joblib sets `mp` to None if it cannot use `multiprocessing`.
    lacks_processes = hasattr(module, "mp") and module.mp is None
    if lacks_processes:
        process_backend = _register_process_backend(module)
        _wrap_parallel(module.Parallel, process_backend)


def _register_process_backend(module: ModuleType) -> type:
    """Registers a new backend as joblib's default, and as "loky" and "multiprocessing". Returns its class."""

    class ProcessBackend(module.ThreadingBackend):  # type: ignore[misc, name-defined]
        """Marks a `Parallel` that asks for processes. Like its base, it runs the calls in sequence here."""

        uses_threads = supports_sharedmem = False

    module.BACKENDS.update(loky=ProcessBackend, multiprocessing=ProcessBackend)
    vars(module).update(DEFAULT_BACKEND="loky", DEFAULT_PROCESS_BACKEND="loky")
    return ProcessBackend


def _wrap_parallel(parallel_class: Any, process_backend: type) -> None:
    """Changes the class `Parallel`, so that an instance with this backend runs its calls in a worker."""
    original_init = parallel_class.__init__
    original_call = parallel_class.__call__

    @functools.wraps(original_init)
    def __init__(self: _Parallel, *args: object, **kwargs: object) -> None:
        original_init(self, *args, **kwargs)
        # This attribute is Askee's own. With one job, joblib never starts a process.
        self._has_processes = isinstance(self._backend, process_backend) and self.n_jobs != 1
        # joblib rejects 0 jobs, but that is what `cpu_count() - 1` gives in a task.
        self.n_jobs = self.n_jobs or 1

    @functools.wraps(original_call)
    def __call__(self: _Parallel, iterable: Iterable[_DelayedCall]) -> object:
        caller_globals = sys._getframe(1).f_globals
        # Only a `Parallel` that the researcher's code calls gets a worker. The results of a library's own
        # loops do not depend on `n_jobs`.
        if self._has_processes and _is_researchers_code(caller_globals):
            iterable = _in_worker(self, iterable)
        return original_call(self, iterable)

    parallel_class.__init__ = __init__
    parallel_class.__call__ = __call__


def _is_researchers_code(code_globals: dict[str, object]) -> bool:
    return any(scope is code_globals for scope in hooks.own_scopes())


def _in_worker(parallel: _Parallel, calls: Iterable[_DelayedCall]) -> Iterator[_DelayedCall]:
    """Starts a worker now, and returns calls that run the given ones in it."""
    from .pools import apply
    from .worker import Worker

    options = getattr(parallel, "_backend_kwargs", {})
    # joblib passes arrays above `max_nbytes` as memory maps, which are read-only in the mode "r".
    mapped_bytes = options.get("max_nbytes") if options.get("mmap_mode") == "r" else None
    worker = Worker(mapped_bytes)
    # Each `call` is `(function, args, kwargs)`, and becomes `worker.call(apply, function, args, kwargs)`.
    return ((worker.call, (apply, *call), {}) for call in calls)
