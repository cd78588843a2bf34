"""
Implements `askee.Executor`, the interface of `concurrent.futures`.

`submit` only queues a call. A thread gathers the calls that arrive together, sends them as one group through
`Calls`, and completes their futures. Calls that arrive later get a thread of their own.
"""

import concurrent.futures
import logging
import sys
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import Future
from typing import Any, NamedTuple, TypeVar

from .._campaign import Result
from .._errors import AskeeError, ResultDiffers, TaskFailed, overturned
from .._guest.settings import is_equal
from .._shipping.settings import Settings
from .batches import Item
from .calls import Calls
from .comparison.fork import fork_process
from .interrupts import has_uncaught_interrupt, reporting_interrupts
from .job import Job
from .progress import Progress
from .request import Options

_LOG = logging.getLogger("askee")
_T = TypeVar("_T")
#: A group collects calls until none has arrived for `_QUIET_SECONDS`, but for at most `_GATHER_SECONDS`.
_QUIET_SECONDS = 0.1
_GATHER_SECONDS = 2.0
#: Replaces `_QUIET_SECONDS` once a caller waits for a result, because only other threads can then submit.
_AWAITED_QUIET_SECONDS = 0.01
#: Errors that a single call can cause. They must not fail the calls that were submitted with it.
_CALL_ERRORS = ("askee/missing-module", "askee/no-source", "askee/cannot-send", "askee/cannot-read")
_THREAD_NAME = "askee-executor"
_SHUTDOWN_REASON = "its executor was shut down"


class _Pending(NamedTuple):
    """A call that was submitted, and the future for its result."""

    item: Item
    future: Future[Any]


class _Sent(NamedTuple):
    """A group of calls that were sent together."""

    calls: Calls
    pending: list[_Pending]


class _Future(Future[_T]):
    """A future that sets `awaited` when a caller waits for a call that has not been sent."""

    def __init__(self, awaited: threading.Event, assert_valid: Callable[[], None]) -> None:
        super().__init__()
        self._awaited = awaited
        self._assert_valid = assert_valid

    @reporting_interrupts()
    def result(self, timeout: float | None = None) -> _T:
        if not (self.running() or self.done()):
            self._awaited.set()
        value = super().result(timeout)
        self._assert_valid()
        return value


class _Inbox:
    """Holds the submitted calls until a thread takes them. The executor's lock guards the attributes."""

    def __init__(self) -> None:
        self.pending: list[_Pending] = []
        #: The number of calls ever added, including those that have been taken.
        self.submitted_count = 0
        #: Whether a thread is about to take the pending calls. If not, the next call must start a thread.
        self.is_gathering = False
        #: Set when a caller waits for the result of a pending call.
        self.awaited = threading.Event()

    def add(self, call: _Pending) -> None:
        self.pending.append(call)
        self.submitted_count += 1

    def wait_until_quiet(self) -> None:
        """Pauses repeatedly, until no call has arrived during a pause or time is up. Needs no lock."""
        deadline = time.monotonic() + _GATHER_SECONDS
        count_before_pause = None
        while count_before_pause != self.submitted_count and time.monotonic() < deadline:
            count_before_pause = self.submitted_count
            # The pause ends early if a caller waits for a result, and a much shorter pause follows.
            is_awaited = self.awaited.wait(_QUIET_SECONDS)
            if is_awaited:
                time.sleep(_AWAITED_QUIET_SECONDS)

    def take_all(self) -> list[_Pending]:
        """Removes and returns the pending calls, and ends the gathering."""
        self.awaited.clear()
        taken = self.pending
        self.pending = []
        self.is_gathering = False
        return taken


class Executor(concurrent.futures.Executor):
    """
    Runs function calls on volunteers' computers.

    It takes the options of `askee.map`, such as `data=`, `f=` and `local=`. Calls that are submitted together
    are batched into one campaign. A call's arguments are serialized only when its batch is sent, so do not
    change the arguments after `submit`. Libraries' settings are those at the time of `submit`.

    If a later check overturns the result of a finished future, each future's `result` and `shutdown` raise
    `askee/overturned`.

    :param max_workers: the maximum number of tasks for the calls that are submitted together. By default all
        volunteers get work
    :param mp_context: ignored, like `max_tasks_per_child`. Both exist for code that was written for
        `ProcessPoolExecutor`
    :param initializer: called with `initargs` once in each task, before its calls
    """

    #: Dask reads this private attribute of the standard executors: it submits that many calls at once.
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
        #: Guards the attributes below, and is notified when a thread ends.
        self._changed = threading.Condition()
        self._inbox = _Inbox()
        #: The groups that have been sent and have not ended.
        self._running: set[Calls] = set()
        self._thread_count = 0
        self._is_shut_down = False
        self._is_cancelled = False
        #: The first call whose result was overturned after its future had finished.
        self._overturned: int | None = None
        #: The libraries' settings at the last `submit`. The object is replaced only when they change.
        self._settings = Settings.read()
        self._progress: Progress | None = None

    def submit(self, fn: Callable[..., _T], /, *args: Any, **kwargs: Any) -> Future[_T]:
        future: Future[_T] = _Future(self._inbox.awaited, self._assert_valid)
        with self._changed:
            if self._is_shut_down:
                raise RuntimeError("cannot schedule new futures after shutdown")
            # joblib submits further calls from a future's callback, which runs in one of this module's
            # threads. That thread lacks the caller's settings, so the last ones stay in effect.
            is_callback = threading.current_thread().name == _THREAD_NAME
            if not is_callback:
                self._update_settings()
            self._job.draw_seeds()
            starts_group = not self._inbox.is_gathering
            # To compare results, some calls also run natively in a fork: a copy of this process, with the
            # script's current state. The first call of a group carries the fork for the whole group.
            needs_fork = starts_group and not is_callback and self._job.comparison.is_due(fn)
            fork = fork_process() if needs_fork else None
            item = Item(
                index=self._inbox.submitted_count,
                value=args,
                call=(fn, args, kwargs),
                settings=self._settings,
                fork=fork,
            )
            self._inbox.add(_Pending(item, future))
            if self._progress is None:
                self._progress = Progress(0, self._job.options.progress)
            self._progress.update(added=1)
            if starts_group:
                self._start_thread(self._progress)
        return future

    def starmap(
        self, fn: Callable[..., _T], iterable: Iterable[Iterable[Any]], chunksize: int | None = None
    ) -> list[_T]:
        """Returns `fn(*args)` for each element, like `multiprocessing.Pool.starmap`. Ignores `chunksize`."""
        futures = [self.submit(fn, *args) for args in iterable]
        return [future.result() for future in futures]

    @property
    def comparison(self) -> dict[str, Any]:
        """The numbers of calls `compared` with your own Python so far and `differing`, and a `summary`."""
        return self._job.comparison.report(self._inbox.submitted_count)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Stops accepting calls. `cancel_futures` also cancels the work that volunteers have begun."""
        with self._changed:
            self._is_shut_down = True
            self._is_cancelled = self._is_cancelled or cancel_futures
            pending = list(self._inbox.pending)
            running = list(self._running)
        if cancel_futures:
            for call in pending:
                call.future.cancel()
            for calls in running:
                calls.cancel(_SHUTDOWN_REASON)
        if wait:
            with reporting_interrupts(), self._changed:
                self._changed.wait_for(lambda: self._thread_count == 0)
            self._job.continuation.conclude()
            self._conclude()
            self._assert_valid()

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        is_interrupted = isinstance(error, KeyboardInterrupt)
        self.shutdown(wait=not is_interrupted, cancel_futures=is_interrupted)

    def _assert_valid(self) -> None:
        if self._overturned is not None:
            raise overturned(self._overturned)

    def _conclude(self) -> None:
        """Shows the summary of the comparison in place of the progress bar."""
        if self._progress is not None:
            self._progress.conclude(self.comparison["summary"])

    def _update_settings(self) -> None:
        settings = Settings.read()
        if not is_equal(settings, self._settings):
            self._settings = settings

    def _start_thread(self, progress: Progress) -> None:
        self._inbox.is_gathering = True
        self._thread_count += 1
        threading.Thread(target=self._work, args=(progress,), name=_THREAD_NAME, daemon=True).start()

    def _work(self, progress: Progress) -> None:
        """Runs in a thread of its own: gathers calls, sends all of them, and then follows them."""
        gathered: list[_Pending] = []
        try:
            self._inbox.wait_until_quiet()
            with self._changed:
                gathered = self._inbox.take_all()
            wanted = [call for call in gathered if call.future.set_running_or_notify_cancel()]
            cancelled_count = len(gathered) - len(wanted)
            progress.update(done=cancelled_count)
            sent: list[_Sent] = []
            for pending in _group_by_settings(wanted):
                sent += self._send(pending, progress)
            for calls, pending in sent:
                self._follow(calls, pending, progress)
        finally:
            # The group's fork is still alive if the first call, which carries the fork, was cancelled or
            # could not be sent.
            fork = gathered[0].item.fork if gathered else None
            if fork is not None:
                fork.kill()
            with self._changed:
                self._thread_count -= 1
                if self._thread_count == 0:
                    progress.clear()
                self._changed.notify_all()

    def _send(self, pending: list[_Pending], progress: Progress) -> list[_Sent]:
        """
        Sends calls as one group, and returns the groups that were sent. The futures of unsent calls fail.

        If a single call may have caused an error, each half is tried separately, until that call fails alone.
        """
        try:
            calls = Calls([call.item for call in pending], self._job, progress)
        except Exception as error:
            may_be_one_call = isinstance(error, AskeeError) and error.code in _CALL_ERRORS
            if may_be_one_call and len(pending) > 1:
                middle = len(pending) // 2
                return self._send(pending[:middle], progress) + self._send(pending[middle:], progress)
            _fail(pending, error, progress)
            return []
        with self._changed:
            self._running.add(calls)
        return [_Sent(calls, pending)]

    def _follow(self, calls: Calls, pending: list[_Pending], progress: Progress) -> None:
        """Completes the futures of a sent group as its results arrive."""
        futures = {item.index: future for item, future in pending}
        try:
            # A `shutdown` during the sending did not find this group in `_running`, so could not cancel it.
            if self._is_cancelled:
                calls.cancel(_SHUTDOWN_REASON)
            while (results := calls.next_results()) is not None:
                for result in results:
                    self._complete(futures[result.index], result, progress)
        except Exception as error:
            _fail(pending, error, progress)
            if isinstance(error, ResultDiffers):
                for other in self._running.copy() - {calls}:
                    other.cancel("another call's result differs from the native one")
        finally:
            # Later groups wait for this one's verdicts.
            calls.stop_comparing()
            with self._changed:
                self._running.discard(calls)

    def _complete(self, future: Future[Any], result: Result, progress: Progress) -> None:
        if future.done():
            # This result corrects an earlier one, but a future cannot change.
            if self._overturned is None:
                self._overturned = result.index
                _LOG.error("%s", overturned(result.index))
            return
        progress.update(done=1)
        # Other output needs the bar's line: the script's own after the last call, or a warning below.
        is_last = progress.done == progress.total
        may_warn = bool(result._warnings or result.files)
        if is_last or may_warn:
            progress.clear()
        self._job.mention_files([result])
        try:
            # A filter may turn a warning into an exception.
            result._warn(self._job.warned)
            future.set_result(result.value)
        except (TaskFailed, Warning) as error:
            future.set_exception(error)


def _group_by_settings(pending: list[_Pending]) -> list[list[_Pending]]:
    """Divides calls where the libraries' settings have changed, because a group has one set of them."""
    groups: dict[int, list[_Pending]] = {}
    for call in pending:
        # `Executor._update_settings` keeps the same object for as long as the settings are equal.
        groups.setdefault(id(call.item.settings), []).append(call)
    return list(groups.values())


def _fail(pending: list[_Pending], error: Exception, progress: Progress) -> None:
    for call in pending:
        if not call.future.done():
            progress.update(done=1)
            progress.clear()
            call.future.set_exception(error)


def _finish_pending_calls() -> None:
    """Delays the exit until all futures are done, as `concurrent.futures` promises, except after Ctrl-C."""
    is_interactive = hasattr(sys, "ps1")
    # At an interactive prompt, an earlier Ctrl-C has ended only one statement and is not why Python exits.
    if has_uncaught_interrupt() and not is_interactive:
        return
    # A future's callback may submit further calls, and so start further threads.
    while (thread := _find_executor_thread()) is not None:
        thread.join()


def _find_executor_thread() -> threading.Thread | None:
    for thread in threading.enumerate():
        if thread.name == _THREAD_NAME and thread.is_alive():
            return thread
    return None


# The standard executors use this private hook too. The public `atexit` would not do: this must run before its
# handlers, which remove tunnels and temporary folders that pending calls still need. It is covered by
# `test_pending_calls_finish_before_the_script_exits` in tests/test_pool.py.
threading._register_atexit(_finish_pending_calls)  # type: ignore[attr-defined]
