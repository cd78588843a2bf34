"""
Stand-ins for `multiprocessing.Pool` and `ThreadPool`, since a task has no processes or threads.

Each has a single worker, a `Runner`, and runs a call as soon as it is submitted. So even the `_async` methods
return a finished result. Only `imap` defers its calls, until their results are read or the pool is joined.
Like the real pool, the methods for many items hand them to the worker in *chunks*, several calls at a time.

The public methods mean what they mean in the standard library.
"""

from __future__ import annotations

import collections
import itertools
from collections.abc import Callable, Iterable, Iterator, Mapping
from types import ModuleType
from typing import TYPE_CHECKING, TypeVar, cast

from .runner import Initializer, Runner
from .shared import Shared

if TYPE_CHECKING:
    from typing_extensions import Self

_T = TypeVar("_T")
_Function = Callable[..., object]
_Arguments = Iterable[object]
_Keywords = Mapping[str, object]
_Callback = Callable[[object], object]

#: Without a `chunksize`, the real pool divides the items into this many chunks for each process.
_CHUNKS_PER_PROCESS = 4


def patch_pool(module: ModuleType) -> None:
    """Installs the stand-ins in `multiprocessing.pool`, after its import."""
    vars(module).update(
        Pool=Pool,
        ThreadPool=ThreadPool,
        AsyncResult=AsyncResult,
        ApplyResult=AsyncResult,
        MapResult=AsyncResult,
        IMapIterator=IMapIterator,
        IMapUnorderedIterator=IMapIterator,
    )


def apply(function: Callable[..., _T], args: _Arguments, kwargs: _Keywords) -> _T:
    """Lets a call with keywords go through a worker, which takes only positional arguments."""
    return function(*args, **kwargs)


def run_chunk(function: Callable[..., _T], chunk: Iterable[_Arguments]) -> list[_T]:
    return [function(*args) for args in chunk]


def chunks_of(items: Iterable[_T], size: int) -> Iterator[tuple[_T, ...]]:
    iterator = iter(items)

    def next_chunk() -> tuple[_T, ...]:
        return tuple(itertools.islice(iterator, size))

    # With two arguments, `iter` calls `next_chunk` until it returns `()`.
    return iter(next_chunk, ())


def _as_arguments(items: Iterable[_T]) -> Iterator[tuple[_T]]:
    """Wraps each item in a tuple, as the only argument of its call."""
    return zip(items)


class AsyncResult(Shared):
    """The outcome of a call that has already finished."""

    def __init__(self, value: object = None, error: Exception | None = None) -> None:
        self._value = value
        self._error = error

    def __class_getitem__(cls, item: object) -> type[AsyncResult]:
        """Allows annotations such as `AsyncResult[int]`."""
        return cls

    def ready(self) -> bool:
        return True

    def successful(self) -> bool:
        return self._error is None

    def wait(self, timeout: float | None = None) -> None:
        pass

    def get(self, timeout: float | None = None) -> object:
        if self._error is not None:
            raise self._error
        return self._value

    def notify(self, callback: _Callback | None, error_callback: _Callback | None) -> AsyncResult:
        """Calls the callback that fits the outcome, and returns this result."""
        if self._error is None and callback:
            callback(self._value)
        elif self._error is not None and error_callback:
            error_callback(self._error)
        return self


def _values_of(chunk: AsyncResult) -> list[object]:
    """Returns the list that `run_chunk` has returned, or raises its error."""
    return cast("list[object]", chunk.get())


def _join_chunks(chunks: list[AsyncResult]) -> AsyncResult:
    """Returns the first chunk that has failed, or else one result with the values of all."""
    values = []
    for chunk in chunks:
        if not chunk.successful():
            return chunk
        values += _values_of(chunk)
    return AsyncResult(values)


class IMapIterator(Shared):
    """Runs each chunk when its results are needed, so that a loop can end early."""

    def __init__(self, chunks: Iterator[AsyncResult]) -> None:
        #: The chunks that have not run yet. Advancing this iterator runs the next chunk.
        self._chunks = chunks
        #: The chunks that `finish` has run ahead of the reader.
        self._finished: collections.deque[AsyncResult] = collections.deque()
        #: The unread values of the current chunk.
        self._values: collections.deque[object] = collections.deque()

    def __iter__(self) -> IMapIterator:
        return self

    def next(self, timeout: float | None = None) -> object:
        if not self._values:
            if self._finished:
                chunk = self._finished.popleft()
            else:
                # This runs a chunk. After the last, it raises the StopIteration that ends this iterator too.
                chunk = next(self._chunks)
            self._values.extend(_values_of(chunk))
        return self._values.popleft()

    __next__ = next

    def finish(self) -> None:
        """Runs all remaining chunks."""
        self._finished.extend(self._chunks)


class Pool(Shared):
    #: Whether the worker imitates a process, with its own variables, or else a thread.
    _has_processes = True

    def __init__(
        self,
        processes: int | None = None,
        initializer: Initializer | None = None,
        initargs: _Arguments = (),
        maxtasksperchild: int | None = None,
        context: object = None,
    ) -> None:
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        # The real pool rejects 0 processes, but that is what `cpu_count() - 1` gives in a task.
        self._processes = max(processes or 1, 1)
        self._worker = Runner(self._has_processes, initializer, initargs, maxtasksperchild)
        self._is_running = True
        #: The iterators that `join` must finish. A dict serves as an ordered set.
        self._unfinished: dict[IMapIterator, None] = {}

    def __enter__(self) -> Self:
        self._check_running()
        return self

    def __exit__(self, *error: object) -> None:
        self.terminate()

    def apply(self, func: _Function, args: _Arguments = (), kwds: _Keywords | None = None) -> object:
        return self.apply_async(func, args, kwds).get()

    def apply_async(
        self,
        func: _Function,
        args: _Arguments = (),
        kwds: _Keywords | None = None,
        callback: _Callback | None = None,
        error_callback: _Callback | None = None,
    ) -> AsyncResult:
        self._check_running()
        return self._run(apply, func, args, kwds or {}).notify(callback, error_callback)

    def map(self, func: _Function, iterable: Iterable[object], chunksize: int | None = None) -> object:
        return self.map_async(func, iterable, chunksize).get()

    def map_async(
        self,
        func: _Function,
        iterable: Iterable[object],
        chunksize: int | None = None,
        callback: _Callback | None = None,
        error_callback: _Callback | None = None,
    ) -> AsyncResult:
        return self.starmap_async(func, _as_arguments(iterable), chunksize, callback, error_callback)

    def starmap(
        self, func: _Function, iterable: Iterable[_Arguments], chunksize: int | None = None
    ) -> object:
        return self.starmap_async(func, iterable, chunksize).get()

    def starmap_async(
        self,
        func: _Function,
        iterable: Iterable[_Arguments],
        chunksize: int | None = None,
        callback: _Callback | None = None,
        error_callback: _Callback | None = None,
    ) -> AsyncResult:
        self._check_running()
        items = list(iterable)
        if not items:
            return AsyncResult([])
        size = chunksize or self._default_chunksize(len(items))
        chunks = [self._run(run_chunk, func, chunk) for chunk in chunks_of(items, size)]
        return _join_chunks(chunks).notify(callback, error_callback)

    def imap(self, func: _Function, iterable: Iterable[object], chunksize: int = 1) -> IMapIterator:
        self._check_running()
        if chunksize < 1:
            raise ValueError(f"Chunksize must be 1+, not {chunksize}")
        # The real pool reads the items at once, so later changes to a list have no effect. Iterators and
        # ranges are not copied, because they may be endless or huge.
        items = iterable if isinstance(iterable, (Iterator, range)) else list(iterable)

        def run_chunks() -> Iterator[AsyncResult]:
            for chunk in chunks_of(_as_arguments(items), chunksize):
                yield self._run(run_chunk, func, chunk)
            # All chunks have run, so `join` has nothing to finish. `iterator` is assigned below, before this
            # generator starts.
            self._unfinished.pop(iterator, None)

        iterator = IMapIterator(run_chunks())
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

    def _default_chunksize(self, item_count: int) -> int:
        """
        Returns the chunk size that the real pool would choose.

        The size can affect results, because a chunk is copied as a whole. In `pool.map(f, [row, row])`, two
        calls in one chunk get the same copy of `row`, so the second call sees the first call's changes.
        """
        size, remainder = divmod(item_count, _CHUNKS_PER_PROCESS * self._processes)
        return size + 1 if remainder else size

    def _run(self, function: _Function, *args: object) -> AsyncResult:
        """Runs a call in the worker, and returns its value or its error. Raises if the call exits."""
        try:
            return AsyncResult(self._worker.call(function, *args))
        except Exception as error:
            return AsyncResult(error=error)
        except SystemExit as error:
            raise RuntimeError("a worker of the pool has exited, so its call can never return") from error


class ThreadPool(Pool):
    _has_processes = False
