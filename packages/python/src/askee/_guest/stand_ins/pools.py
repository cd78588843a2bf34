"""`multiprocessing.Pool` and `ThreadPool` with a single worker, which runs each call when it is submitted."""

from __future__ import annotations

import collections
import itertools
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from .runner import Runner
from .shared import Shared


def patch_pool(module: Any) -> None:
    vars(module).update(
        Pool=Pool,
        ThreadPool=ThreadPool,
        AsyncResult=AsyncResult,
        ApplyResult=AsyncResult,
        MapResult=AsyncResult,
    )
    vars(module).update(IMapIterator=IMapIterator, IMapUnorderedIterator=IMapIterator)


def run_chunk(function: Callable[..., Any], chunk: Iterable[Any]) -> list[Any]:
    return [function(*args) for args in chunk]


def chunks_of(items: Iterable[Any], size: int) -> Iterator[tuple[Any, ...]]:
    iterator = iter(items)
    return iter(lambda: tuple(itertools.islice(iterator, size)), ())


def apply(function: Callable[..., Any], args: Any, kwargs: Any) -> Any:
    return function(*args, **kwargs)


class AsyncResult(Shared):
    def __init__(self, value: Any = None, error: Exception | None = None) -> None:
        self._value, self._error = value, error

    def __class_getitem__(cls, item: Any) -> Any:
        return cls

    def ready(self) -> bool:
        return True

    def successful(self) -> bool:
        return self._error is None

    def wait(self, timeout: float | None = None) -> None:
        pass

    def get(self, timeout: float | None = None) -> Any:
        if self._error is not None:
            raise self._error
        return self._value

    def notify(self, callback: Any, error_callback: Any) -> AsyncResult:
        if self._error is None and callback:
            callback(self._value)
        elif self._error is not None and error_callback:
            error_callback(self._error)
        return self


class IMapIterator(Shared):
    """Runs each chunk when its results are needed, so that a loop can end early."""

    def __init__(self, chunks: Iterator[AsyncResult]) -> None:
        self._chunks = chunks
        self._finished: collections.deque[AsyncResult] = collections.deque()
        self._values: collections.deque[Any] = collections.deque()

    def __iter__(self) -> IMapIterator:
        return self

    def next(self, timeout: float | None = None) -> Any:
        if not self._values:
            self._values.extend((self._finished.popleft() if self._finished else next(self._chunks)).get())
        return self._values.popleft()

    __next__ = next

    def finish(self) -> None:
        self._finished.extend(self._chunks)


class Pool(Shared):
    _has_processes = True

    def __init__(
        self,
        processes: int | None = None,
        initializer: Any = None,
        initargs: Any = (),
        maxtasksperchild: int | None = None,
        context: Any = None,
    ) -> None:
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        # A task has one CPU, so `cpu_count() - 1` must be accepted.
        self._processes = max(processes or 1, 1)
        self._worker = Runner(self._has_processes, initializer, initargs, maxtasksperchild)
        self._is_running = True
        self._unfinished: dict[IMapIterator, None] = {}

    def __enter__(self) -> Any:
        self._check_running()
        return self

    def __exit__(self, *error: object) -> None:
        self.terminate()

    def apply(self, func: Any, args: Any = (), kwds: Any = None) -> Any:
        return self.apply_async(func, args, kwds).get()

    def apply_async(
        self, func: Any, args: Any = (), kwds: Any = None, callback: Any = None, error_callback: Any = None
    ) -> AsyncResult:
        self._check_running()
        return self._run(apply, func, args, kwds or {}).notify(callback, error_callback)

    def map(self, func: Any, iterable: Iterable[Any], chunksize: int | None = None) -> Any:
        return self.map_async(func, iterable, chunksize).get()

    def map_async(
        self,
        func: Any,
        iterable: Any,
        chunksize: int | None = None,
        callback: Any = None,
        error_callback: Any = None,
    ) -> Any:
        return self.starmap_async(func, zip(iterable), chunksize, callback, error_callback)

    def starmap(self, func: Any, iterable: Iterable[Any], chunksize: int | None = None) -> Any:
        return self.starmap_async(func, iterable, chunksize).get()

    def starmap_async(
        self,
        func: Any,
        iterable: Any,
        chunksize: int | None = None,
        callback: Any = None,
        error_callback: Any = None,
    ) -> Any:
        self._check_running()
        items = list(iterable)
        if not items:
            return AsyncResult([])
        # The calls of a chunk share one copy of the function and of common arguments, so the size is that of the real pool.
        size = chunksize or -(-len(items) // (4 * self._processes))
        results = [self._run(run_chunk, func, chunk) for chunk in chunks_of(items, size)]
        failed = next((one for one in results if not one.successful()), None)
        return (failed or AsyncResult([value for one in results for value in one.get()])).notify(
            callback, error_callback
        )

    def imap(self, func: Any, iterable: Iterable[Any], chunksize: int = 1) -> IMapIterator:
        self._check_running()
        if chunksize < 1:
            raise ValueError(f"Chunksize must be 1+, not {chunksize}")
        # The real pool reads the items at once, so later changes to a list have no effect.
        items = iterable if isinstance(iterable, (Iterator, range)) else list(iterable)

        def run() -> Iterator[AsyncResult]:
            yield from (self._run(run_chunk, func, chunk) for chunk in chunks_of(zip(items), chunksize))
            self._unfinished.pop(iterator, None)

        iterator = IMapIterator(run())
        self._unfinished[iterator] = None
        return iterator

    imap_unordered = imap

    def close(self) -> None:
        self._is_running = False

    def terminate(self) -> None:
        self._is_running = False
        self._unfinished.clear()
        self._worker.stop()

    def join(self) -> None:
        if self._is_running:
            raise ValueError("Pool is still running")
        for iterator in list(self._unfinished):
            iterator.finish()
        self._worker.stop()

    def _check_running(self) -> None:
        if not self._is_running:
            raise ValueError("Pool not running")

    def _run(self, function: Any, *args: Any) -> AsyncResult:
        try:
            return AsyncResult(self._worker.call(function, *args))
        except Exception as error:
            return AsyncResult(error=error)
        except SystemExit as error:
            raise RuntimeError("a worker of the pool has exited, so its call can never return") from error


class ThreadPool(Pool):
    _has_processes = False
