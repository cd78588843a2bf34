"""
Compares the results of sampled calls with those of the researcher's own Python.

`Sample.check` is where a volunteer's result is compared. It obtains the native outcomes, passes them to
`difference.judge`, and turns a difference into a warning or a failure.
"""

from __future__ import annotations

import contextlib
import dataclasses
import reprlib
from collections.abc import Mapping
from typing import Literal

from ..._campaign import Result
from ..._errors import ResultDiffers, ResultDiffersWarning
from ..._guest.model import Model
from ..._guest.wire import ANSWER_FILE
from ..._shipping.files import Files
from ..._shipping.shipment import Parcel
from ..answers import printable, read_answers
from .causes import likely_cause, suggest_checks
from .difference import Difference, judge
from .fork import Fork
from .native_run import NativeRun
from .sampling import Comparison
from .verdict import NotComparable, Outcome, Verdict

#: How a new process runs the calls: as the task did, with other seeds, or without fused multiply-add.
_Variant = Literal["plain", "reseeded", "without-fma"]

_FMA_CAUSE = (
    "rounding by fused multiply-add (FMA) in this machine's math library. "
    "Without FMA, your own Python agrees with the sandbox"
)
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


class Sample:
    """
    Some calls of a campaign, which also run natively while the volunteers work.

    The constructor starts the first run, in a copy of the script's process if there is one. New processes,
    which have only what a task gets, explain a difference.
    """

    def __init__(
        self,
        comparison: Comparison,
        parcel: Parcel,
        files: Files,
        classes: Mapping[str, type],
        fork: Fork | None,
    ) -> None:
        self._comparison = comparison
        self._parcel = parcel
        self._files = files
        self._classes = classes
        self._has_fork = fork is not None
        self._first_run = NativeRun(parcel.pickled, files, comparison.seconds_left, fork=fork)
        self._new_processes: dict[_Variant, NativeRun] = {} if fork else {"plain": self._first_run}

    def check(self, result: Result) -> Result:
        """Returns the result, with a warning or as a failure if it differs from the native one."""
        comparison = self._comparison
        if result.index not in self._parcel.indexes:
            return result
        try:
            verdict, difference = self._compare(result)
        except Exception as error:
            # A failure to compare must not cost the result.
            comparison.skipped[result.index] = printable(str(error))
            return result
        comparison.skipped.pop(result.index, None)
        if result.index in comparison.unsent and verdict["type"] != "different":
            # The native run has only the files that were sent, so it repeats the mistake.
            return result
        comparison.outcomes[result.index] = verdict["type"] == "different"
        # The error of a task that died already names the cause.
        has_died = not (result._value or result._exception)
        if verdict["type"] == "same" or has_died:
            return result
        text = _describe(result, difference)
        if verdict["type"] == "doubtful":
            comparison.doubt = comparison.doubt or f" Taken for rounding noise in {text}"
            return result
        cause = self._find_cause(result, verdict, difference)
        if cause is not None:
            text += f" Likely cause: {cause}"
        elif result._value:
            text += f" {suggest_checks(difference, self._parcel.names, verdict.get('isTiny', False))}"
        if comparison.options.compare == "error" and result._value:
            failure = ResultDiffers("askee/result-differs", text)
            return dataclasses.replace(result, error=text, _value=(), _exception=failure)
        warning = (ResultDiffersWarning(text), "<askee>", 0)
        return dataclasses.replace(result, _warnings=(*result._warnings, warning))

    def stop(self) -> None:
        # Another thread may start a process meanwhile, so this iterates over a copy.
        for run in (self._first_run, *self._new_processes.values()):
            run.stop()

    def finish(self) -> None:
        """Stops the runs, and charges the first one to the job's time budget."""
        self.stop()
        self._comparison.seconds_left -= self._first_run.elapsed_seconds

    def _compare(self, result: Result) -> tuple[Verdict, Difference]:
        """Returns the verdict "same", "doubtful" or "different", or raises `NotComparable`."""
        if not result._is_own_failure:
            raise NotComparable("a sampled item has no result")
        if not result.error and isinstance(result.value, Model):
            raise NotComparable("the function returns only a model")
        task = _outcome_of(result)
        forked = self._outcome_in_fork(result.index)
        native = forked or self._outcome_in_new_process(result.index, "plain")
        verdict, difference = judge(task, native)
        native_runs = [native]
        if verdict["type"] == "repeat":
            plain = self._outcome_in_new_process(result.index, "plain") if forked else native
            reseeded = self._outcome_in_new_process(result.index, "reseeded")
            verdict, difference = judge(task, plain, reseeded)
            if forked and verdict["type"] != "different":
                verdict, difference = _judge_unsent_state(forked, plain, reseeded)
            native_runs += [plain, reseeded]
        if verdict["type"] == "unknown":
            raise NotComparable(_why_unknown(verdict, result, native_runs))
        if not forked and verdict["type"] in ("same", "doubtful"):
            self._comparison.lacks_state = True
        return verdict, difference

    def _find_cause(self, result: Result, verdict: Verdict, difference: Difference) -> str | None:
        if result.index in self._comparison.unsent:
            return self._comparison.unsent[result.index]
        if verdict.get("isUnsent"):
            return _UNSENT_CAUSE
        if self._agrees_without_fma(result, verdict):
            return _FMA_CAUSE
        if result.index in self._new_processes["plain"].crashes:
            return _CRASH_CAUSE
        return likely_cause(difference)

    def _agrees_without_fma(self, result: Result, verdict: Verdict) -> bool:
        if env := verdict.get("withoutFma"):
            with contextlib.suppress(Exception):
                native = self._outcome_in_new_process(result.index, "without-fma", env)
                second_verdict, _ = judge(_outcome_of(result), native)
                return second_verdict["type"] == "same"
        return False

    def _outcome_in_fork(self, index: int) -> Outcome | None:
        """Returns None if there is no copy of the script's process, or if a new process may do better."""
        if not self._has_fork:
            return None
        try:
            answer = self._first_run.answer(index)
            return self._decode(index, answer) if isinstance(answer, bytes) else None
        except NotComparable:
            if self._first_run.is_cut_short:
                raise
            return None

    def _outcome_in_new_process(
        self, index: int, variant: _Variant, env: Mapping[str, str] | None = None
    ) -> Outcome:
        """Starts the variant's process on first use."""
        if variant not in self._new_processes:
            self._new_processes[variant] = NativeRun(
                self._parcel.pickled,
                self._files,
                self._comparison.options.compare_seconds,
                seed_offset=1 if variant == "reseeded" else 0,
                env=env,
            )
        answer = self._new_processes[variant].answer(index)
        return self._decode(index, answer) if isinstance(answer, bytes) else answer

    def _decode(self, index: int, answer: bytes) -> Outcome:
        (result,) = read_answers({ANSWER_FILE: answer}, [(index, None)], self._classes)
        if result.error and (result._exception is None or isinstance(result._exception, _ENVIRONMENT_ERRORS)):
            raise NotComparable(result.error)
        return _outcome_of(result)


def _outcome_of(result: Result) -> Outcome:
    if result.error:
        return Outcome("failure", result.error)
    return Outcome("nothing" if result.value is None else "value", result.value)


def _judge_unsent_state(forked: Outcome, plain: Outcome, reseeded: Outcome) -> tuple[Verdict, Difference]:
    """
    Judges a task that differs from the copy of the script's process, but not from a new process.

    If the copy differs from the new process too, the script has state that the task did not get.
    """
    verdict, difference = judge(forked, plain, reseeded)
    verdict["isUnsent"] = True
    # The new process stands for the sandbox here, and the copy for the researcher's own Python.
    return verdict, Difference(difference.path, remote=difference.native, native=difference.remote)


def _why_unknown(verdict: Verdict, result: Result, native_runs: list[Outcome]) -> str:
    # The value of a run that a signal has ended is the description of that.
    killed = [str(run.value) for run in native_runs if run.ending not in ("value", "nothing", "failure")]
    both_failed = "the function raises an exception" if result._exception else "the call fails on both sides"
    texts = {
        "both-failed": both_failed,
        "killed": killed[0] if killed else "its process was killed",
        "nothing": "the function returns nothing",
        "too-large": "the result is too large",
        "varies": "the results change from run to run",
    }
    return texts.get(verdict["reason"], verdict["reason"])


def _describe(result: Result, difference: Difference) -> str:
    return printable(
        f"item {result.index} ({_SHORT.repr(result.input)}): result{difference.path[:_MAX_PATH_LENGTH]} "
        f"is {_SHORT.repr(difference.remote)} in the sandbox, "
        f"but {_SHORT.repr(difference.native)} in your own Python."
    )
