"""
Stand-ins for `ThreadPoolExecutor` and `ProcessPoolExecutor`, since a task has no threads or processes.

Each has a single worker, a `Runner`. `submit` runs the call at once, and returns a future that has already
finished. The options that concern waiting or scheduling are accepted and ignored.
"""

from __future__ import annotations

import concurrent.futures
import itertools
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import BrokenExecutor, Executor, Future
from types import ModuleType
from typing import Any, TypeVar

from .pools import apply, chunks_of, run_chunk
from .runner import Initializer, Runner
from .shared import Shared

_Result = TypeVar("_Result")

_future_numbers = itertools.count()


def patch_thread(module: ModuleType) -> None:
    """Installs the stand-in in `concurrent.futures.thread`, after its import."""
    ThreadPoolExecutor._broken_type = module.BrokenThreadPool
    _replace(module, ThreadPoolExecutor)


def patch_process(module: ModuleType) -> None:
    """Installs the stand-in in `concurrent.futures.process`, after its import."""
    ProcessPoolExecutor._broken_type = module.BrokenProcessPool
    _replace(module, ProcessPoolExecutor)


def _replace(module: ModuleType, executor: type[Executor]) -> None:
    for owner in (module, concurrent.futures):
        setattr(owner, executor.__name__, executor)


class _Future(Future, Shared):  # type: ignore[type-arg]
    """A future whose place in `as_completed` does not depend on its address."""

    def __init__(self) -> None:
        super().__init__()
        self._number = next(_future_numbers)

    def __hash__(self) -> int:
        # `as_completed` collects the finished futures in a set, whose order follows their hashes, and yields
        # that set in reverse. Futures 0, 1, 2 get the hashes -2, -3, -4, so they come out in the order of
        # submission. (-1 is not a valid hash.)
        return -2 - self._number


class _Executor(Executor, Shared):
    """
    What both executors have in common.

    :param has_processes: whether the worker imitates a process, with its own variables, or else a thread
    :param max_calls: the number of calls after which the worker is replaced, or None to keep it
    """

    #: The error for a failed initializer. `patch_thread` and `patch_process` set the real executor's.
    _broken_type: type[Exception] = BrokenExecutor

    def __init__(
        self,
        max_workers: int | None,
        has_processes: bool,
        initializer: Initializer | None,
        initargs: Iterable[object],
        max_calls: int | None = None,
    ) -> None:
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        # The real executors reject 0 workers, but that is what `cpu_count() - 1` gives in a task.
        self._max_workers = max(max_workers or 1, 1)
        self._has_processes = has_processes
        self._initializer = initializer
        self._initargs = initargs
        self._max_calls = max_calls
        self._worker: Runner | None = None
        self._is_shut_down = False

    def submit(self, fn: Callable[..., _Result], /, *args: object, **kwargs: object) -> Future[_Result]:
        if self._is_shut_down:
            raise RuntimeError("cannot schedule new futures after shutdown")
        future = _Future()
        try:
            # The worker runs `apply(fn, args, kwargs)`, which calls `fn(*args, **kwargs)`.
            future.set_result(self._ensure_worker().call(apply, fn, args, kwargs))
        except BaseException as error:
            future.set_exception(error)
        return future

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        self._is_shut_down = True
        self._worker = None

    def _ensure_worker(self) -> Runner:
        """Starts the worker with the first call, as the real executors do."""
        if self._worker is None:
            try:
                self._worker = Runner(self._has_processes, self._initializer, self._initargs, self._max_calls)
            except Exception as error:
                raise self._broken_type("the initializer has failed, so the pool is not usable") from error
        return self._worker


class ThreadPoolExecutor(_Executor):
    def __init__(
        self,
        max_workers: int | None = None,
        thread_name_prefix: str = "",
        initializer: Initializer | None = None,
        initargs: Iterable[object] = (),
    ) -> None:
        super().__init__(max_workers, has_processes=False, initializer=initializer, initargs=initargs)


class ProcessPoolExecutor(_Executor):
    def __init__(
        self,
        max_workers: int | None = None,
        mp_context: object = None,
        initializer: Initializer | None = None,
        initargs: Iterable[object] = (),
        *,
        max_tasks_per_child: int | None = None,
    ) -> None:
        super().__init__(
            max_workers,
            has_processes=True,
            initializer=initializer,
            initargs=initargs,
            max_calls=max_tasks_per_child,
        )

    def map(
        self,
        fn: Callable[..., _Result],
        *iterables: Iterable[object],
        timeout: float | None = None,
        chunksize: int = 1,
        **options: Any,
    ) -> Iterator[_Result]:
        if chunksize < 1:
            raise ValueError("chunksize must be >= 1.")
        chunks = chunks_of(zip(*iterables), chunksize)
        # Each chunk is submitted as one call, `run_chunk(fn, chunk)`, which returns a list of results.
        results = super().map(run_chunk, itertools.repeat(fn), chunks, **options)
        return itertools.chain.from_iterable(results)

    def terminate_workers(self) -> None:
        self.shutdown()

    kill_workers = terminate_workers
