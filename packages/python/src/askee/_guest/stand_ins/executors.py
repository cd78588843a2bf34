"""The executors of `concurrent.futures` with a single worker, which runs each call when it is submitted."""

from __future__ import annotations

import concurrent.futures
import itertools
from collections.abc import Iterable, Iterator
from concurrent.futures import BrokenExecutor, Executor, Future
from typing import Any

from .pools import apply, chunks_of, run_chunk
from .runner import Runner
from .shared import Shared

_numbers = itertools.count()


def patch_thread(module: Any) -> None:
    ThreadPoolExecutor._broken_type = module.BrokenThreadPool
    _replace(module, ThreadPoolExecutor)


def patch_process(module: Any) -> None:
    ProcessPoolExecutor._broken_type = module.BrokenProcessPool
    _replace(module, ProcessPoolExecutor)


def _replace(module: Any, executor: type) -> None:
    for owner in (module, concurrent.futures):
        setattr(owner, executor.__name__, executor)


class _Future(Future, Shared):  # type: ignore[type-arg]
    """`as_completed` yields a set of finished futures from its end. With this hash, their order does not depend on addresses."""

    def __init__(self) -> None:
        super().__init__()
        self._number = next(_numbers)

    def __hash__(self) -> int:
        return -2 - self._number


class _Executor(Executor, Shared):
    _broken_type: type[Exception] = BrokenExecutor

    def __init__(
        self,
        max_workers: int | None,
        has_processes: bool,
        initializer: Any,
        initargs: Any,
        max_calls: int | None = None,
    ) -> None:
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        # A task has one CPU, so `cpu_count() - 1` must be accepted.
        self._max_workers = max(max_workers or 1, 1)
        self._options = has_processes, initializer, initargs, max_calls
        self._worker: Runner | None = None
        self._is_shut_down = False

    def submit(self, fn: Any, /, *args: Any, **kwargs: Any) -> Future[Any]:
        if self._is_shut_down:
            raise RuntimeError("cannot schedule new futures after shutdown")
        future = _Future()
        try:
            future.set_result(self._started().call(apply, fn, args, kwargs))
        except BaseException as error:
            future.set_exception(error)
        return future

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        self._is_shut_down, self._worker = True, None

    def _started(self) -> Runner:
        try:
            self._worker = self._worker or Runner(*self._options)
        except Exception as error:
            raise self._broken_type("the initializer has failed, so the pool is not usable") from error
        return self._worker


class ThreadPoolExecutor(_Executor):
    def __init__(
        self,
        max_workers: int | None = None,
        thread_name_prefix: str = "",
        initializer: Any = None,
        initargs: Any = (),
    ) -> None:
        super().__init__(max_workers, False, initializer, initargs)


class ProcessPoolExecutor(_Executor):
    def __init__(
        self,
        max_workers: int | None = None,
        mp_context: Any = None,
        initializer: Any = None,
        initargs: Any = (),
        *,
        max_tasks_per_child: int | None = None,
    ) -> None:
        super().__init__(max_workers, True, initializer, initargs, max_tasks_per_child)

    def map(
        self,
        fn: Any,
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int = 1,
        **options: Any,
    ) -> Iterator[Any]:
        if chunksize < 1:
            raise ValueError("chunksize must be >= 1.")
        return itertools.chain.from_iterable(
            super().map(run_chunk, itertools.repeat(fn), chunks_of(zip(*iterables), chunksize), **options)
        )

    def terminate_workers(self) -> None:
        self.shutdown()

    kill_workers = terminate_workers
