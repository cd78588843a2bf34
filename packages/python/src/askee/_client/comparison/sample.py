"""
Compares the results of sampled calls with those of the researcher's own Python.

`Sample.check` compares a volunteer's result in up to three steps, and turns a difference into a warning or
the job's failure. In each step, `judge` returns a verdict on the outcomes that it is given.

1. The task is judged against the first native run. That run is in a fork: a copy of the script's process,
   with all of its state. Without a fork, the run is in a new process, which has only what a task gets. The
   next steps follow only if the two outcomes clearly differ.
2. The task is judged against two new processes: a "plain" one with the task's seeds, and a "reseeded" one.
   What differs between the two processes is random or a timing, and is ignored.
3. If the task differed from the fork, but not from the plain process, the fork is judged against the two new
   processes. A difference then shows that the script has state which the task did not get.
"""

import contextlib
import dataclasses
import reprlib
import threading
from collections.abc import Mapping
from typing import Literal, NamedTuple

from ..._campaign import Result
from ..._errors import ResultDiffersWarning
from ..._guest.model import Model
from ..._guest.wire import ANSWER_FILE
from ..._shipping.files import Files, named_paths
from ..._shipping.shipment import Parcel
from ..answers import printable, read_answers
from ..helper import ask
from .difference import Difference, judge
from .fork import Fork
from .native_run import NativeRun, find_neighbors
from .sampling import Comparison
from .verdict import NotComparable, Outcome, Verdict

#: How a new process runs the calls: as the task did, with other seeds, or without fused multiply-add.
_Variant = Literal["plain", "reseeded", "without-fma"]

_UNSENT_CAUSE = (
    "a setting or variable in your process that Askee does not send: "
    "a new process agrees with the sandbox. Set it in an initializer"
)
_CRASH_CAUSE = "a fault in compiled code, or a call of os._exit, in your own Python"
#: These exceptions in a native run come from the computer, not from the function's logic.
_ENVIRONMENT_ERRORS = (ImportError, MemoryError, OSError)
_MAX_PATH_LENGTH = 200
_SHORT = reprlib.Repr()
_SHORT.maxstring = _SHORT.maxother = 160


class _Judgement(NamedTuple):
    verdict: Verdict
    difference: Difference
    #: The native outcomes that were obtained for the verdict.
    native_runs: list[Outcome]


class Sample:
    """Some calls of a group, which also run natively while the volunteers work."""

    def __init__(
        self,
        comparison: Comparison,
        parcel: Parcel,
        files: Files,
        classes: Mapping[str, type],
        fork: Fork | None,
    ) -> None:
        """
        Starts the first native run.

        :param comparison: receives the verdicts, for the job's summary
        :param parcel: the sampled calls, pickled as for a task
        :param files: the files that such a task would get
        :param classes: the researcher's classes whose instances may come back, by their keys
        """
        self._comparison = comparison
        self._parcel = parcel
        self._files = files
        self._classes = classes
        self._has_fork = fork is not None
        self._neighbors = find_neighbors(named_paths(comparison.options.files))
        self._first_run = NativeRun(
            parcel.pickled, files, self._neighbors, comparison.seconds_left, fork=fork
        )
        self._new_processes: dict[_Variant, NativeRun] = {} if fork else {"plain": self._first_run}
        #: For each sampled call, by its index: set once no verdict on it is outstanding.
        self._settled = {index: threading.Event() for index in parcel.indexes}
        comparison.open_samples[min(self._settled)] = self.wait

    def check(self, result: Result, is_comparable: bool = True) -> Result:
        """
        Waits for the native outcome of a sampled call, and records the verdict in the job's `Comparison`.

        Returns the result, with a warning if it differs from the native one and the job goes on.
        """
        settled = self._settled.get(result.index)
        if settled is None:
            return result
        checked = self._record_verdict(result) if is_comparable else result
        settled.set()
        return checked

    def is_pending(self) -> bool:
        """Whether a call that has a native outcome still lacks its task's. This waits for the native run."""
        return any(map(self._is_awaited, self._settled))

    def wait(self) -> None:
        """Waits until another thread has checked the calls that have a native outcome."""
        for index in filter(self._is_awaited, self._settled):
            self._settled[index].wait()

    def _is_awaited(self, index: int) -> bool:
        if self._settled[index].is_set():
            return False
        try:
            self._first_run.answer(index)
        except NotComparable:
            # A new process replaces a fork that has failed.
            return self._has_fork and not self._first_run.is_cut_short
        return True

    def _record_verdict(self, result: Result) -> Result:
        comparison = self._comparison
        try:
            verdict, difference = self._compare(result)
        except Exception as error:
            # The researcher gets the result even if the comparison fails.
            comparison.skipped[result.index] = printable(str(error))
            return result
        # A corrected result is the second for its index, and the first may have been skipped.
        comparison.skipped.pop(result.index, None)
        is_different = verdict["type"] == "different"
        comparison.outcomes[result.index] = is_different
        if verdict["type"] == "same":
            return result
        if _has_died(result):
            # The result's error already names the cause, so it needs no warning.
            return result
        description = _describe(result, difference)
        if verdict["type"] == "doubtful":
            if not comparison.doubt:
                comparison.doubt = f" Taken for rounding noise in {description}"
            return result
        return self._mark_as_different(result, description + self._explain(result, verdict))

    def stop(self) -> None:
        # Another thread may start a process meanwhile, so this iterates over a copy.
        for run in (self._first_run, *self._new_processes.values()):
            run.stop()
        self._comparison.open_samples.pop(min(self._settled), None)
        for settled in self._settled.values():
            settled.set()

    def finish(self) -> None:
        """Stops the runs, and charges the first one to the job's time budget."""
        self.stop()
        self._comparison.seconds_left -= self._first_run.elapsed_seconds

    def _compare(self, result: Result) -> tuple[Verdict, Difference]:
        """
        Returns the verdict "same", "doubtful" or "different". Notes in the `Comparison` if it lacked a fork.

        :raises NotComparable: if there is no such verdict
        """
        _require_comparable(result)
        task = _outcome_of(result)
        forked = self._outcome_in_fork(result.index)
        if forked is None:
            verdict, difference, native_runs = self._judge_without_fork(result.index, task)
        else:
            verdict, difference, native_runs = self._judge_with_fork(result.index, task, forked)
        if verdict["type"] == "unknown":
            raise NotComparable(_why_unknown(verdict, result, native_runs))
        if forked is None and verdict["type"] in ("same", "doubtful"):
            self._comparison.lacks_state = True
        return verdict, difference

    def _judge_without_fork(self, index: int, task: Outcome) -> _Judgement:
        plain = self._outcome_in_new_process(index, "plain")
        verdict, difference = judge(task, plain)
        if not _needs_reseeded_run(verdict):
            return _Judgement(verdict, difference, [plain])
        reseeded = self._outcome_in_new_process(index, "reseeded")
        return _Judgement(*judge(task, plain, reseeded), [plain, reseeded])

    def _judge_with_fork(self, index: int, task: Outcome, forked: Outcome) -> _Judgement:
        verdict, difference = judge(task, forked)
        if not _needs_reseeded_run(verdict):
            return _Judgement(verdict, difference, [forked])
        plain = self._outcome_in_new_process(index, "plain")
        reseeded = self._outcome_in_new_process(index, "reseeded")
        native_runs = [forked, plain, reseeded]
        verdict, difference = judge(task, plain, reseeded)
        if verdict["type"] == "different":
            return _Judgement(verdict, difference, native_runs)
        return _Judgement(*_judge_unsent_state(forked, plain, reseeded), native_runs)

    def _mark_as_different(self, result: Result, message: str) -> Result:
        """Stops the job, or adds a warning. A call that has failed in the sandbox has no value to doubt."""
        if self._comparison.options.compare == "error" and _has_returned(result):
            self._comparison.difference = self._comparison.difference or message
            return result
        filename, line = "<askee>", 0
        warning = (ResultDiffersWarning(message), filename, line)
        return dataclasses.replace(result, _warnings=(*result._warnings, warning))

    def _explain(self, result: Result, verdict: Verdict) -> str:
        """Returns what follows the description of a difference, with a leading space. It may be empty."""
        if verdict.get("isUnsent"):
            return f" Likely cause: {_UNSENT_CAUSE}"
        # The plain process exists, because only a verdict with a reseeded run can be "different".
        if result.index in self._new_processes["plain"].crashes:
            return f" Likely cause: {_CRASH_CAUSE}"
        is_fma = self._agrees_without_fma(result, verdict)
        if not is_fma and not _has_returned(result):
            return ""
        names, is_tiny = list(self._parcel.names), verdict.get("isTiny", False)
        return f" {ask('cause', names=names, isFma=is_fma, isTiny=is_tiny)}"

    def _agrees_without_fma(self, result: Result, verdict: Verdict) -> bool:
        if env := verdict.get("withoutFma"):
            with contextlib.suppress(Exception):
                native = self._outcome_in_new_process(result.index, "without-fma", env)
                second_verdict, _ = judge(_outcome_of(result), native)
                return second_verdict["type"] == "same"
        return False

    def _outcome_in_fork(self, index: int) -> Outcome | None:
        """
        Waits for the call's outcome in the fork.

        Returns None if there is no fork, or if the call crashed or could not run there. The caller then
        compares with a new process instead.

        :raises NotComparable: if the fork was stopped or ran out of time, so that no new process is tried
        """
        if not self._has_fork:
            return None
        try:
            answer = self._first_run.answer(index)
            if isinstance(answer, Outcome):
                # The call has crashed the fork.
                return None
            return self._decode(index, answer)
        except NotComparable:
            if self._first_run.is_cut_short:
                raise
            return None

    def _outcome_in_new_process(
        self, index: int, variant: _Variant, env: Mapping[str, str] | None = None
    ) -> Outcome:
        """Waits for the call's outcome, which may be a crash. Starts the variant's process on first use."""
        if variant not in self._new_processes:
            self._new_processes[variant] = NativeRun(
                self._parcel.pickled,
                self._files,
                self._neighbors,
                self._comparison.options.compare_seconds,
                seed_offset=1 if variant == "reseeded" else 0,
                env=env,
            )
        answer = self._new_processes[variant].answer(index)
        if isinstance(answer, Outcome):
            # The call has crashed the process.
            return answer
        return self._decode(index, answer)

    def _decode(self, index: int, answer: bytes) -> Outcome:
        """:raises NotComparable: if the answer cannot be read, or the call failed because of this computer"""
        (result,) = read_answers({ANSWER_FILE: answer}, [(index, None)], self._classes)
        if result.error:
            is_unreadable = result._exception is None
            if is_unreadable or isinstance(result._exception, _ENVIRONMENT_ERRORS):
                raise NotComparable(result.error)
        return _outcome_of(result)


def _require_comparable(result: Result) -> None:
    # The flag is false only for a failure that may not be this call's, as when the campaign ended first.
    has_own_outcome = result._is_own_failure
    if not has_own_outcome:
        raise NotComparable("a sampled item has no result")
    if not result.error and isinstance(result.value, Model):
        raise NotComparable("the function returns only a model")


def _has_returned(result: Result) -> bool:
    # The tuple holds the return value, even if that is None, and is empty after a failure.
    return bool(result._value)


def _has_died(result: Result) -> bool:
    """Whether the call ended with neither a return value nor an exception."""
    return not _has_returned(result) and not result._exception


def _needs_reseeded_run(verdict: Verdict) -> bool:
    """Whether two outcomes clearly differ. `judge` says "different" only once it has a reseeded run too."""
    return verdict["type"] == "repeat"


def _outcome_of(result: Result) -> Outcome:
    if result.error:
        return Outcome("failure", result.error)
    return Outcome("nothing" if result.value is None else "value", result.value)


def _judge_unsent_state(forked: Outcome, plain: Outcome, reseeded: Outcome) -> tuple[Verdict, Difference]:
    """
    Judges a task that differs from the fork, but not from a new process.

    If the fork differs from the new process too, the script has state that the task did not get.
    """
    verdict, difference = judge(forked, plain, reseeded)
    verdict["isUnsent"] = True
    # The new process stands for the sandbox here, and the fork for the researcher's own Python.
    return verdict, Difference(difference.path, remote=difference.native, native=difference.remote)


def _why_unknown(verdict: Verdict, result: Result, native_runs: list[Outcome]) -> str:
    # If a signal ended a run, `run.value` is a text like "its process ended with SIGSEGV".
    killed = [str(run.value) for run in native_runs if run.ending not in ("value", "nothing", "failure")]
    both_failed = "the function raises an exception" if result._exception else "the call fails on both sides"
    texts = {
        "both-failed": both_failed,
        "killed": killed[0] if killed else "its process was killed",
        "nothing": "the function returned None in the task, and in a native run with only the sent files",
        "too-large": "the result is too large",
        "varies": "the results change from run to run",
    }
    return texts.get(verdict["reason"], verdict["reason"])


def _describe(result: Result, difference: Difference) -> str:
    """For example: item 3 (40): result['n'] is 0 in the sandbox, but 4294967296 in your own Python."""
    return printable(
        f"item {result.index} ({_SHORT.repr(result.input)}): result{difference.path[:_MAX_PATH_LENGTH]} "
        f"is {_SHORT.repr(difference.remote)} in the sandbox, "
        f"but {_SHORT.repr(difference.native)} in your own Python."
    )
