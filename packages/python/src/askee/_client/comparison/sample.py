"""Runs a sample of the calls in the researcher's own Python while volunteers work, and words the verdicts on their results."""

from __future__ import annotations

import atexit
import collections
import contextlib
import dataclasses
import logging
import os
import reprlib
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ..._campaign import Result
from ..._errors import AskeeError, ResultDiffers, ResultDiffersWarning
from ..._guest.main import ANSWER_FILE
from ..._guest.model import Model
from ..._shipping.files import Files
from ..._shipping.shipment import Parcel
from ..answers import printable, read_answers
from ..history import History, largest
from ..request import Options
from ..runtime import CODE_FOLDER, staged
from .difference import Difference, judge, likely_cause
from .fork import Fork

#: The child gets copies of the files, so that it cannot change the originals.
_MAX_COPIED_BYTES = 2**30
_CHILD = "import sys; sys.path[:] = sys.argv[3:]; from askee._client.comparison.native_main import main; main(int(sys.argv[1]), float(sys.argv[2]))"
_FMA = "rounding by fused multiply-add (FMA) in this machine's math library. Without FMA, your own Python agrees with the sandbox"
_UNSENT = "a setting or variable in your process that Askee does not send: a new process agrees with the sandbox. Set it in an initializer"
_NEW_PROCESS = " That was a new process, which has only the settings that Askee sends."
_TOO_OLD = "the askee command is too old for that: update Askee"
#: This many `map` calls or executors in a row are all sampled, because they may be no loop but try different inputs.
_SAMPLED_JOBS = 3
_SHORT = reprlib.Repr()
_SHORT.maxstring = _SHORT.maxother = 160


class Comparison:
    """The time budget and the counts of one `map` or `Executor`."""

    def __init__(self, options: Options) -> None:
        self.options = options
        self.seconds_left = options.compare_seconds
        #: Whether each compared item differs, by index.
        self.outcomes: dict[int, bool] = {}
        #: Why each of the other sampled items was not compared, by index.
        self.skipped: dict[int, str] = {}
        #: Describes the first difference that may be rounding noise.
        self.doubt = ""
        #: Whether an item was compared without a copy of the script's process.
        self.lacks_state = False
        #: Why groups of calls were not sampled.
        self._obstacle = ""
        self._is_repetition = False
        self._groups: collections.Counter[Any] = collections.Counter()
        self._next_group: dict[Any, int] = {}

    def is_due(self, function: Any) -> bool:
        """Whether `select` may sample the function's next group."""
        key = _key(function)
        return (
            self.options.compare != "off"
            and not self._obstacle
            and self._groups[key] + 1 >= self._next_group.get(key, 1)
        )

    def select(
        self,
        function: Any,
        history: History,
        is_new: bool,
        arguments: Sequence[Any],
        sampling: Mapping[str, Any] | None,
    ) -> list[int]:
        """
        Returns the positions of the calls of a group that the command's `sampling` selects.

        :param is_new: whether the group has larger values than the function's earlier rounds
        :param arguments: those of each call. The call with the largest value is selected too, because it is the most likely to overflow
        """
        key, is_due = _key(function), self.is_due(function)
        self._groups[key] += 1
        if not is_due:
            return []
        if sampling is None and self.options.compare == "error":
            raise AskeeError(
                "askee/older-agent", f"compare='error' cannot compare the results, because {_TOO_OLD}"
            )
        if sampling is None:
            logging.getLogger("askee").warning(
                "The results are not compared with your own Python, because %s", _TOO_OLD
            )
        if sampling is None or self.seconds_left <= 0:
            self._obstacle = "compare_seconds= is used up" if sampling else _TOO_OLD
            return []
        self._next_group[key] = self._groups[key] * sampling["groupFactor"]
        if self._groups[key] == 1:
            history.jobs += 1
            is_due = history.jobs <= _SAMPLED_JOBS or history.jobs in (
                sampling["groupFactor"] ** power for power in range(32)
            )
            if not (is_due or is_new or history.outcomes != {False} or self.options.compare == "error"):
                self._is_repetition = True
                return []
        positions = [int(at * (len(arguments) - 1) + 0.5) for at in sampling["positions"]]
        return list(dict.fromkeys([*positions, largest(arguments, positions)]))

    def report(self, total: int) -> dict[str, Any]:
        compared, differing = len(self.outcomes), sum(self.outcomes.values())
        reasons = list(dict.fromkeys(self.skipped.values()))[:3] + [self._obstacle]
        why = "; ".join(filter(None, reasons))
        if compared:
            summary = f"Compared {compared} of {total} items with your own Python: {differing or 'none'} differed.{self.doubt}"
            summary += _NEW_PROCESS if self.lacks_state else ""
            summary += f" That is fewer items than planned: {why}." if why else ""
        else:
            default = (
                "the comparison is switched off"
                if self.options.compare == "off"
                else "no sampled item has a result"
            )
            default = (
                "earlier rounds of this function, with values as large, were compared"
                if self._is_repetition
                else default
            )
            summary = f"Not compared with your own Python: {why or default}."
        return {"compared": compared, "differing": differing, "summary": summary}


def _key(function: Any) -> Any:
    return getattr(function, "__code__", type(function))


class Sample:
    """
    Some calls of a campaign. The constructor starts their native run.

    That run is in a copy of the script's process if there is one. New processes, which have only what a task gets, explain a difference.
    """

    def __init__(
        self,
        comparison: Comparison,
        parcel: Parcel,
        files: Files,
        classes: Mapping[str, type],
        fork: Fork | None,
    ) -> None:
        self._comparison, self._parcel, self._files, self._classes = comparison, parcel, files, classes
        self._first = _NativeRun(parcel.pickled, files, 0, comparison.seconds_left, fork=fork)
        self._has_fork = fork is not None
        #: The runs in new processes.
        self._runs = [] if fork else [self._first]

    def stop(self) -> None:
        for run in (self._first, *self._runs):
            run.stop()

    def finish(self) -> None:
        self.stop()
        self._comparison.seconds_left -= self._first.seconds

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
        comparison.outcomes[result.index] = verdict["type"] == "different"
        # The error of a task that died already names the cause.
        if verdict["type"] == "same" or not (result._value or result._exception):
            return result
        text = printable(
            f"item {result.index} ({_SHORT.repr(result.input)}): result{difference.path[:200]} is {_SHORT.repr(difference.remote)} in the "
            f"sandbox, but {_SHORT.repr(difference.native)} in your own Python."
        )
        if verdict["type"] == "doubtful":
            comparison.doubt = comparison.doubt or f" Taken for rounding noise in {text}"
            return result
        text += f" Likely cause: {self._cause(result, verdict, difference)}"
        if comparison.options.compare == "error" and result._value:
            return dataclasses.replace(
                result, error=text, _value=(), _exception=ResultDiffers("askee/result-differs", text)
            )
        return dataclasses.replace(
            result, _warnings=(*result._warnings, (ResultDiffersWarning(text), "<askee>", 0))
        )

    def _compare(self, result: Result) -> tuple[Any, Difference]:
        if not result._is_own_failure:
            raise _NotComparable("a sampled item has no result")
        if not result.error and isinstance(result.value, Model):
            raise _NotComparable("the function returns only a model")
        forked = self._forked(result.index)
        outcomes = [_outcome(result), forked or self._native(result.index, 0)]
        verdict, difference = judge(*outcomes)
        if forked and verdict["type"] == "repeat":
            outcomes[1] = self._native(result.index, 0)
            verdict, difference = _explain(
                outcomes[0], forked, outcomes[1], self._native(result.index, 1, seed_offset=1)
            )
        elif verdict["type"] == "repeat":
            outcomes.append(self._native(result.index, 1, seed_offset=1))
            verdict, difference = judge(*outcomes)
        self._comparison.lacks_state |= not forked and verdict["type"] in ("same", "doubtful")
        if verdict["type"] != "unknown":
            return verdict, difference
        reasons = {
            "both-failed": "the function raises an exception"
            if result._exception
            else "the call fails on both sides",
            "killed": f"its process ended with {outcomes[-1][0]}",
            "nothing": "the function returns nothing",
            "too-large": "the result is too large",
            "varies": "the results change from run to run",
        }
        raise _NotComparable(reasons.get(verdict["reason"], verdict["reason"]))

    def _cause(self, result: Result, verdict: Any, difference: Difference) -> str:
        if verdict.get("isUnsent"):
            return _UNSENT
        with contextlib.suppress(Exception):
            if (env := verdict.get("withoutFma")) and judge(
                _outcome(result), self._native(result.index, 2, env=env)
            )[0]["type"] == "same":
                return _FMA
        if result.index in self._runs[0].crashes:
            return "a fault in compiled code, or a call of os._exit, in your own Python"
        return likely_cause(difference, self._parcel.names, verdict.get("isTiny", False))

    def _forked(self, index: int) -> tuple[str, Any] | None:
        """Returns a call's outcome in the copy of the script's process, or None if a new process may do better."""
        try:
            if self._has_fork and isinstance(answer := self._first.answer(index), bytes):
                return self._decode(index, answer)
        except _NotComparable:
            if self._first.is_cut_short:
                raise
        return None

    def _native(
        self, index: int, number: int, seed_offset: int = 0, env: Mapping[str, str] | None = None
    ) -> tuple[str, Any]:
        """Returns a call's outcome in the new process with this number, which starts on first use."""
        if number == len(self._runs):
            self._runs.append(
                _NativeRun(
                    self._parcel.pickled,
                    self._files,
                    seed_offset,
                    self._comparison.options.compare_seconds,
                    env,
                )
            )
        answer = self._runs[number].answer(index)
        return answer if isinstance(answer, tuple) else self._decode(index, answer)

    def _decode(self, index: int, answer: bytes) -> tuple[str, Any]:
        (result,) = read_answers({ANSWER_FILE: answer}, [(index, None)], self._classes)
        if result.error and (
            result._exception is None or isinstance(result._exception, (ImportError, MemoryError, OSError))
        ):
            raise _NotComparable(result.error)
        return _outcome(result)


def _explain(task: tuple[str, Any], forked: tuple[str, Any], *new: tuple[str, Any]) -> tuple[Any, Difference]:
    """Judges a task that differs from the copy of the script's process. Two `new` processes with different seeds show what is random."""
    verdict, difference = judge(task, *new)
    if verdict["type"] == "different":
        return verdict, difference
    verdict, difference = judge(forked, *new)
    return {**verdict, "isUnsent": True}, Difference(difference.path, difference.native, difference.remote)


def _outcome(result: Result) -> tuple[str, Any]:
    return (
        ("failure", result.error)
        if result.error
        else ("nothing" if result.value is None else "value", result.value)
    )


class _NotComparable(Exception):
    pass


class _NativeRun:
    """A child process that runs a batch in a temporary folder."""

    def __init__(
        self,
        pickled: bytes,
        files: Files,
        seed_offset: int,
        seconds: float,
        env: Mapping[str, str] | None = None,
        fork: Fork | None = None,
    ) -> None:
        """:param fork: runs the batch instead of a new process"""
        self._env, self._fork = env or {}, fork
        #: Whether the run was stopped, or has reached its time limit.
        self.is_cut_short = False
        #: How long the run took, once it has ended.
        self.seconds = 0.0
        #: The outcome of the call that ended the process, by its index.
        self.crashes: dict[int, tuple[str, str]] = {}
        self._answers: dict[int, bytes] = {}
        self._reason = f"it needs more than {seconds:.3g} s here; compare_seconds= allows more"
        self._stopped = threading.Event()
        self._ended = threading.Event()
        atexit.register(self.stop)
        try:
            threading.Thread(
                target=self._run,
                args=(pickled, files, seed_offset, seconds),
                name="askee-compare",
                daemon=True,
            ).start()
        except RuntimeError:
            # Early releases of Python 3.12 start no thread once the script has ended.
            self._run(pickled, files, seed_offset, seconds)

    def answer(self, index: int) -> bytes | tuple[str, str]:
        while index not in self._answers and not self._ended.wait(0.02):
            pass
        if index not in self._answers and index not in self.crashes:
            raise _NotComparable(self._reason)
        return self._answers.get(index) or self.crashes[index]

    def stop(self) -> None:
        self._stopped.set()
        self._ended.wait()

    def _run(self, pickled: bytes, files: Files, seed_offset: int, seconds: float) -> None:
        started = time.monotonic()
        try:
            if (
                sum(file.stat().st_size for file in files.values() if isinstance(file, Path))
                > _MAX_COPIED_BYTES
            ):
                raise _NotComparable("its files are too large to copy")
            child = {
                f"{CODE_FOLDER}/askee/_client/comparison/native_main.py": Path(__file__).with_name(
                    "native_main.py"
                )
            }
            with staged({**files, **child}, may_link=False) as (folder, _):
                process = _start(folder, pickled, seed_offset, seconds, self._env, self._fork)
                try:
                    self._collect(process, folder.parent, started + seconds)
                    self.is_cut_short = True
                finally:
                    process.kill()
                    if sys.platform != "win32":
                        # The function may have started processes of its own.
                        with contextlib.suppress(OSError):
                            os.killpg(process.pid, signal.SIGKILL)
                    process.wait()
        except (OSError, _NotComparable) as error:
            self._reason = str(error)
        finally:
            if self._fork:
                self._fork.kill()
            self.seconds = time.monotonic() - started
            atexit.unregister(self.stop)
            self._ended.set()

    def _collect(self, process: subprocess.Popen[bytes] | Fork, scratch: Path, deadline: float) -> None:
        while not self._stopped.wait(0.02) and time.monotonic() < deadline:
            code = process.poll()
            for file in (marker.with_suffix("") for marker in scratch.glob("*.answer.done")):
                if int(file.stem) not in self._answers:
                    self._answers[int(file.stem)] = file.read_bytes()
            # After the deadline the child ends itself, which is no crash.
            if code is not None and time.monotonic() < deadline:
                if (scratch / "reason").exists():
                    raise _NotComparable((scratch / "reason").read_text("utf-8"))
                name = next((one.name for one in signal.Signals if one == -code), None)
                text = f"its process ended with {name or f'code {code}'}"
                self.crashes = {
                    int(marker.stem): (name or "failure", text) for marker in scratch.glob("*.running")
                }
                raise _NotComparable(text)


def _start(
    folder: Path,
    pickled: bytes,
    seed_offset: int,
    seconds: float,
    settings: Mapping[str, str],
    fork: Fork | None,
) -> subprocess.Popen[bytes] | Fork:
    temporary = folder.with_name("tmp")
    temporary.mkdir()
    folder.with_name("input").write_bytes(pickled)
    env = {**dict.fromkeys(("TMPDIR", "MPLCONFIGDIR"), str(temporary)), "MPLBACKEND": "agg", **settings}
    path = [os.path.abspath(one) for one in (folder / CODE_FOLDER, folder)]
    if fork:
        fork.start(folder, path, env, seconds)
        return fork
    flags = ["-S"] * sys.flags.no_site + ["-B"] * sys.dont_write_bytecode
    # In a session of its own, the child survives a Ctrl-C after which the loop is resumed.
    return subprocess.Popen(
        [
            sys.executable,
            *flags,
            "-c",
            _CHILD,
            str(seed_offset),
            str(seconds),
            *path,
            *map(os.path.abspath, sys.path),
        ],
        cwd=folder,
        env={**os.environ, **env},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
        creationflags=getattr(subprocess, "CREATE_NO_WINDOW", 0),
    )
