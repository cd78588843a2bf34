from __future__ import annotations

import concurrent.futures
import logging
import sys
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import Future
from typing import Any, TypeVar

from .._campaign import Result
from .._errors import AskeeError, TaskFailed
from .._guest.settings import is_equal
from .._shipping.settings import Settings
from .batches import Item
from .calls import Calls
from .comparison.fork import fork_process
from .interrupts import reporting_interrupts
from .job import Job
from .progress import Progress
from .request import Options

_LOG = logging.getLogger("askee")
_T = TypeVar("_T")
#: A campaign collects calls until none has arrived for `_QUIET_SECONDS`, but for at most `_GATHER_SECONDS`.
_QUIET_SECONDS, _GATHER_SECONDS = 0.1, 2.0
#: Replaces `_QUIET_SECONDS` once a caller waits for a result, because then only other threads can submit more.
_AWAITED_QUIET_SECONDS = 0.01
#: How long to wait for a stopped agent. It is longer than an upgrade or a reboot takes.
_RESTART_SECONDS = 300
#: Errors that a single call can cause. They must not fail the calls that were submitted with it.
_CALL_ERRORS = ("askee/missing-module", "askee/no-source", "askee/cannot-send", "askee/cannot-read")
_THREAD_NAME = "askee-executor"

_Pending = list[tuple[Item, "Future[Any]"]]


class _Future(Future[_T]):
    """Sets `awaited` when a caller waits for a call that has not been sent."""

    def __init__(self, awaited: threading.Event) -> None:
        super().__init__()
        self._awaited = awaited

    @reporting_interrupts()
    def result(self, timeout: float | None = None) -> _T:
        if not (self.running() or self.done()):
            self._awaited.set()
        return super().result(timeout)


class Executor(concurrent.futures.Executor):
    """
    Runs function calls on volunteers' computers.

    It takes the options of `askee.map`, such as `data=`, `f=` and `local=`. Calls that are submitted together
    are batched into one campaign. A call's arguments are serialized only when its batch is sent, so do not
    change the arguments after `submit`. Libraries' settings are those at the time of `submit`.

    :param max_workers: the maximum number of tasks for the calls that are submitted together. By default all volunteers
        get work
    :param mp_context: ignored, like `max_tasks_per_child`; both exist for code that was written for `ProcessPoolExecutor`
    :param initializer: called with `initargs` once in each task, before its calls
    """

    #: How many calls Dask submits at once.
    _max_workers = 10_000

    def __init__(
        self,
        max_workers: int | None = None,
        mp_context: object = None,
        initializer: Callable[..., object] | None = None,
        initargs: Iterable[Any] = (),
        *,
        max_tasks_per_child: int | None = None,
        **options: Any,
    ) -> None:
        if options.get("idempotency_key") is not None:
            raise AskeeError(
                "askee/option",
                "idempotency_key= is for askee.map: an executor's batches depend on the timing of its calls",
            )
        self._job = Job(
            Options(max_workers=max_workers, initializer=initializer, initargs=tuple(initargs), **options)
        )
        self._changed = threading.Condition()
        self._pending: _Pending = []
        self._awaited = threading.Event()
        self._running: set[Calls] = set()
        self._threads = 0
        self._is_gathering = False
        self._is_shut_down = False
        self._is_cancelled = False
        self._submitted = 0
        self._settings = Settings.read()
        self._progress: Progress | None = None

    def submit(self, fn: Callable[..., _T], /, *args: Any, **kwargs: Any) -> Future[_T]:
        future: Future[_T] = _Future(self._awaited)
        with self._changed:
            if self._is_shut_down:
                raise RuntimeError("cannot schedule new futures after shutdown")
            # A future's callback, as joblib has, runs in a thread that lacks the caller's settings.
            is_callback = threading.current_thread().name == _THREAD_NAME
            if not is_callback and not is_equal(settings := Settings.read(), self._settings):
                self._settings = settings
            fork = (
                fork_process()
                if not (is_callback or self._is_gathering) and self._job.comparison.is_due(fn)
                else None
            )
            self._pending.append(
                (Item(self._submitted, args, (fn, args, kwargs), self._settings, fork), future)
            )
            self._submitted += 1
            self._progress = self._progress or Progress(0, self._job.options.progress)
            self._progress.update(added=1)
            if not self._is_gathering:
                self._is_gathering = True
                self._threads += 1
                threading.Thread(
                    target=self._work, args=(self._progress,), name=_THREAD_NAME, daemon=True
                ).start()
        return future

    def starmap(
        self, fn: Callable[..., _T], iterable: Iterable[Iterable[Any]], chunksize: int | None = None
    ) -> list[_T]:
        """Returns `fn(*args)` for each element, as `multiprocessing.Pool.starmap` does. `chunksize` is ignored."""
        futures = [self.submit(fn, *args) for args in iterable]
        return [future.result() for future in futures]

    @property
    def comparison(self) -> dict[str, Any]:
        """How many calls were `compared` with your own Python so far, how many are `differing`, and a `summary`."""
        return self._job.comparison.report(self._submitted)

    def _conclude(self) -> None:
        if self._progress is not None:
            self._progress.conclude(self.comparison["summary"])

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Stops accepting calls. `cancel_futures` also cancels the work that volunteers have begun."""
        with self._changed:
            self._is_shut_down = True
            self._is_cancelled = self._is_cancelled or cancel_futures
            pending, running = list(self._pending), list(self._running)
        if cancel_futures:
            for _, future in pending:
                future.cancel()
            for calls in running:
                calls.cancel("its executor was shut down")
        if wait:
            with reporting_interrupts(), self._changed:
                self._changed.wait_for(lambda: self._threads == 0)
            self._conclude()

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        is_interrupted = isinstance(error, KeyboardInterrupt)
        self.shutdown(wait=not is_interrupted, cancel_futures=is_interrupted)

    def _work(self, progress: Progress) -> None:
        gathered: _Pending = []
        try:
            gathered = self._gather()
            started = [one for one in gathered if one[1].set_running_or_notify_cancel()]
            progress.update(done=len(gathered) - len(started))
            groups: dict[int, _Pending] = {}
            for one in started:
                groups.setdefault(id(one[0].settings), []).append(one)
            for calls, part in [one for group in groups.values() for one in self._start(group, progress)]:
                self._follow(calls, part, progress)
        finally:
            if gathered and (fork := gathered[0][0].fork):
                fork.kill()
            with self._changed:
                self._threads -= 1
                if self._threads == 0:
                    progress.clear()
                self._changed.notify_all()

    def _gather(self) -> _Pending:
        end, seen = time.monotonic() + _GATHER_SECONDS, -1
        while seen != self._submitted and time.monotonic() < end:
            seen = self._submitted
            if self._awaited.wait(_QUIET_SECONDS):
                time.sleep(_AWAITED_QUIET_SECONDS)
        with self._changed:
            self._awaited.clear()
            gathered, self._pending, self._is_gathering = self._pending, [], False
        return gathered

    def _start(self, pending: _Pending, progress: Progress) -> list[tuple[Calls, _Pending]]:
        """Submits the pending calls. A call that cannot be sent fails without affecting the others."""
        if not pending:
            return []
        try:
            calls = Calls([item for item, _ in pending], self._job, progress)
        except Exception as error:
            if len(pending) > 1 and isinstance(error, AskeeError) and error.code in _CALL_ERRORS:
                middle = len(pending) // 2
                return self._start(pending[:middle], progress) + self._start(pending[middle:], progress)
            _fail(pending, error, progress)
            return []
        with self._changed:
            self._running.add(calls)
        return [(calls, pending)]

    def _follow(self, calls: Calls, pending: _Pending, progress: Progress) -> None:
        futures = {item.index: future for item, future in pending}
        try:
            if self._is_cancelled:
                calls.cancel("its executor was shut down")
            while (results := _next_results_with_retry(calls)) is not None:
                for result in results:
                    future = futures[result.index]
                    if future.done():
                        _LOG.warning(
                            "call %d had a wrong result from volunteers that were caught lying: submit it again",
                            result.index,
                        )
                        continue
                    progress.update(done=1)
                    if progress.done == progress.total or result._warnings:
                        progress.clear()
                    try:
                        result._warn(self._job.warned)
                        future.set_result(result.value)
                    except (TaskFailed, Warning) as error:
                        future.set_exception(error)
        except Exception as error:
            _fail(pending, error, progress)
        finally:
            with self._changed:
                self._running.discard(calls)


def _next_results_with_retry(calls: Calls) -> list[Result] | None:
    """Waits for the next results. Retries while the agent restarts, because campaigns survive a restart."""
    end = None
    while True:
        try:
            return calls.next_results()
        except AskeeError as error:
            end = end or time.monotonic() + _RESTART_SECONDS
            if error.code not in ("client/cut", "client/unreachable") or time.monotonic() > end:
                raise
            if error.code == "client/cut":
                end = time.monotonic() + _RESTART_SECONDS
                _LOG.warning(
                    "The agent has stopped. The calls continue if you restart it within five minutes"
                )
            time.sleep(1)


def _fail(pending: _Pending, error: Exception, progress: Progress) -> None:
    for _, future in pending:
        if not future.done():
            progress.update(done=1)
            progress.clear()
            future.set_exception(error)


def _finish_pending_calls() -> None:
    """Delays the exit until all futures are done, as `concurrent.futures` promises, unless Ctrl-C has ended the script."""
    if isinstance(getattr(sys, "last_value", None), KeyboardInterrupt) and not hasattr(sys, "ps1"):
        return
    # A future's callback may submit further calls.
    while threads := [one for one in threading.enumerate() if one.name == _THREAD_NAME and one.is_alive()]:
        threads[0].join()


# The standard executors use this hook too. It runs before the handlers of `atexit`, which remove tunnels and temporary folders.
threading._register_atexit(_finish_pending_calls)  # type: ignore[attr-defined]
