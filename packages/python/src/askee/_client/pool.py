"""Implements `askee.Pool`, the interface of `multiprocessing.Pool`, on top of the executor."""

import concurrent.futures
import queue
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from typing import Any, Self

from .executor import Executor
from .interrupts import reporting_interrupts

type _Function = Callable[..., Any]
type _Callback = Callable[[Any], object] | None


class AsyncResult:
    """The outcome of calls that run in the background, like `multiprocessing.pool.AsyncResult`."""

    def __init__(
        self, futures: Sequence[Future[Any]], is_list: bool, callback: _Callback, error_callback: _Callback
    ) -> None:
        self._futures = futures
        self._is_list = is_list
        self._callback, self._error_callback = callback, error_callback
        self._ready = threading.Event()
        self._lock = threading.Lock()
        #: One more than the unfinished calls, until all of them are watched.
        self._remaining = len(futures) + 1
        for future in futures:
            future.add_done_callback(self._count)
        self._count(None)

    def ready(self) -> bool:
        return self._ready.is_set()

    def successful(self) -> bool:
        if not self.ready():
            raise ValueError(f"{self!r} not ready")
        return not any(future.cancelled() or future.exception() for future in self._futures)

    @reporting_interrupts()
    def wait(self, timeout: float | None = None) -> None:
        self._ready.wait(timeout)

    def get(self, timeout: float | None = None) -> Any:
        self.wait(timeout)
        if not self.ready():
            raise _timeout_error()
        return self._read()

    def _read(self) -> Any:
        values = [future.result() for future in self._futures]
        return values if self._is_list else values[0]

    def _count(self, _future: object) -> None:
        with self._lock:
            self._remaining -= 1
            if self._remaining > 0:
                return
        try:
            value = self._read()
        except concurrent.futures.CancelledError:
            return
        except Exception as error:
            if self._error_callback is not None:
                self._error_callback(error)
        else:
            if self._callback is not None:
                self._callback(value)
        finally:
            self._ready.set()


class _Values(Iterator[Any]):
    """The iterator of `imap`. Unlike a generator, it goes on after a call's exception."""

    def __init__(self, futures: Sequence[Future[Any]], is_ordered: bool) -> None:
        self._futures = futures
        self._is_ordered = is_ordered
        self._taken = 0
        self._finished: queue.SimpleQueue[Future[Any]] = queue.SimpleQueue()
        for future in () if is_ordered else futures:
            future.add_done_callback(self._finished.put)

    @reporting_interrupts()
    def next(self, timeout: float | None = None) -> Any:
        if self._taken == len(self._futures):
            raise StopIteration
        try:
            future = self._futures[self._taken] if self._is_ordered else self._finished.get(timeout=timeout)
            future.exception(timeout)
        except queue.Empty, TimeoutError:
            raise _timeout_error() from None
        self._taken += 1
        return future.result()

    __next__ = next


class Pool:
    """
    Runs function calls on volunteers' computers, with the methods of `multiprocessing.Pool`.

    It takes the options of `askee.Executor`. Askee chooses the batches, so `chunksize` is ignored.

    :param processes: ignored, like `maxtasksperchild`, because it counts the CPUs of your own computer
    :param initializer: called with `initargs` once in each task, before its calls
    """

    def __init__(
        self,
        processes: int | None = None,
        initializer: _Function | None = None,
        initargs: Iterable[Any] = (),
        maxtasksperchild: int | None = None,
        **options: Any,
    ) -> None:
        self._executor = Executor(initializer=initializer, initargs=initargs, **options)
        self._unfinished: set[Future[Any]] = set()
        self._is_open = True

    def apply(self, func: _Function, args: Iterable[Any] = (), kwds: Mapping[str, Any] | None = None) -> Any:
        return self._submit(func, [args], kwds)[0].result()

    def apply_async(
        self,
        func: _Function,
        args: Iterable[Any] = (),
        kwds: Mapping[str, Any] | None = None,
        callback: _Callback = None,
        error_callback: _Callback = None,
    ) -> AsyncResult:
        return AsyncResult(self._submit(func, [args], kwds), False, callback, error_callback)

    def map(self, func: _Function, iterable: Iterable[Any], chunksize: int | None = None) -> list[Any]:
        return self.starmap(func, zip(iterable))

    def map_async(
        self,
        func: _Function,
        iterable: Iterable[Any],
        chunksize: int | None = None,
        callback: _Callback = None,
        error_callback: _Callback = None,
    ) -> AsyncResult:
        return self.starmap_async(func, zip(iterable), chunksize, callback, error_callback)

    def starmap(
        self, func: _Function, iterable: Iterable[Iterable[Any]], chunksize: int | None = None
    ) -> list[Any]:
        return [future.result() for future in self._submit(func, iterable)]

    def starmap_async(
        self,
        func: _Function,
        iterable: Iterable[Iterable[Any]],
        chunksize: int | None = None,
        callback: _Callback = None,
        error_callback: _Callback = None,
    ) -> AsyncResult:
        return AsyncResult(self._submit(func, iterable), True, callback, error_callback)

    def imap(self, func: _Function, iterable: Iterable[Any], chunksize: int = 1) -> _Values:
        return _Values(self._submit(func, zip(iterable)), is_ordered=True)

    def imap_unordered(self, func: _Function, iterable: Iterable[Any], chunksize: int = 1) -> _Values:
        return _Values(self._submit(func, zip(iterable)), is_ordered=False)

    def close(self) -> None:
        """Stops accepting calls."""
        self._is_open = False

    def terminate(self) -> None:
        """Cancels the unfinished calls. The end of a `with` block does this too."""
        self.close()
        self._executor.shutdown(cancel_futures=any(not future.done() for future in self._unfinished.copy()))

    def join(self) -> None:
        """Waits for all calls. It needs `close` or `terminate` first."""
        if self._is_open:
            raise ValueError("Pool is still running")
        self._executor.shutdown()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        if isinstance(error, KeyboardInterrupt):
            self._executor.__exit__(kind, error, traceback)
        else:
            self.terminate()

    def _submit(
        self, func: _Function, calls: Iterable[Iterable[Any]], kwds: Mapping[str, Any] | None = None
    ) -> list[Future[Any]]:
        if not self._is_open:
            raise ValueError("Pool not running")
        futures = [self._executor.submit(func, *args, **(kwds or {})) for args in calls]
        self._unfinished.update(futures)
        for future in futures:
            future.add_done_callback(self._unfinished.discard)
        return futures


def _timeout_error() -> Exception:
    # Most scripts never need this module, whose import takes time.
    import multiprocessing

    return multiprocessing.TimeoutError()
