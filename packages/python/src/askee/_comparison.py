"""Runs a sample of the calls in the researcher's own Python while volunteers work, and compares the results."""

from __future__ import annotations

import atexit
import collections
import contextlib
import dataclasses
import os
import platform
import reprlib
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ._answers import printable, read_answers
from ._campaign import Result
from ._difference import WITHOUT_FMA, Difference, differences, likely_cause
from ._errors import ResultDiffers, ResultDiffersWarning
from ._files import Files
from ._guest_main import ANSWER_FILE
from ._request import Options
from ._runtime import CODE_FOLDER, staged
from ._shipping import Parcel

#: The child gets copies of the files, so that it cannot change the originals.
_MAX_COPIED_BYTES = 2**30
_CHILD = "import sys; sys.path[:] = sys.argv[3:]; from askee._native_main import main; main(int(sys.argv[1]), float(sys.argv[2]))"
_FMA = "rounding by fused multiply-add (FMA) in this machine's math library. Without FMA, your own Python agrees with the sandbox"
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
        self._is_out_of_time = False
        self._groups: collections.Counter[Any] = collections.Counter()

    def is_due(self, function: Any) -> bool:
        """Whether to sample a group of calls: a function's first, second, fourth, eighth group and so on."""
        key = getattr(function, "__code__", type(function))
        self._groups[key] += 1
        is_planned = self.options.compare != "off" and self._groups[key] & (self._groups[key] - 1) == 0
        self._is_out_of_time |= is_planned and self.seconds_left <= 0
        return is_planned and self.seconds_left > 0

    def report(self, total: int) -> dict[str, Any]:
        compared, differing = len(self.outcomes), sum(self.outcomes.values())
        reasons = list(dict.fromkeys(self.skipped.values()))[:3] + ["compare_seconds= is used up"] * self._is_out_of_time
        why = "; ".join(reasons)
        if compared:
            summary = f"Compared {compared} of {total} items with your own Python: {differing or 'none'} differed.{self.doubt}"
            summary += f" That is fewer items than planned: {why}." if why else ""
        else:
            default = "the comparison is switched off" if self.options.compare == "off" else "no sampled item has a result"
            summary = f"Not compared with your own Python: {why or default}."
        return {"compared": compared, "differing": differing, "summary": summary}


class Sample:
    """Some calls of a campaign. The constructor starts their native run."""

    def __init__(self, comparison: Comparison, parcel: Parcel, files: Files, classes: Mapping[str, type]) -> None:
        self._comparison, self._parcel, self._files, self._classes = comparison, parcel, files, classes
        self._runs = [_NativeRun(parcel.pickled, files, 0, comparison.seconds_left)]

    def stop(self) -> None:
        for run in self._runs:
            run.stop()

    def finish(self) -> None:
        self.stop()
        self._comparison.seconds_left -= self._runs[0].seconds

    def check(self, result: Result) -> Result:
        """Returns the result, with a warning or as a failure if it differs from the native one."""
        comparison = self._comparison
        if result.index not in self._parcel.indexes:
            return result
        try:
            difference = self._compare(result)
        except Exception as error:
            # A failure to compare must not cost the result.
            comparison.skipped[result.index] = printable(str(error))
            return result
        comparison.skipped.pop(result.index, None)
        comparison.outcomes[result.index] = difference is not None and not difference.is_doubtful
        # The error of a task that died already names the cause.
        if difference is None or not (result._value or result._exception):
            return result
        text = printable(
            f"item {result.index} ({_SHORT.repr(result.input)}): result{difference.path[:200]} is {_SHORT.repr(difference.remote)} in the "
            f"sandbox, but {_SHORT.repr(difference.native)} in your own Python."
        )
        if difference.is_doubtful:
            comparison.doubt = comparison.doubt or f" Taken for rounding noise in {text}"
            return result
        text += f" Likely cause: {_FMA if self._agrees_without_fma(result) else likely_cause(difference, self._parcel.names)}"
        if comparison.options.compare == "error" and result._value:
            return dataclasses.replace(result, error=text, _value=(), _exception=ResultDiffers("askee/result-differs", text))
        return dataclasses.replace(result, _warnings=(*result._warnings, (ResultDiffersWarning(text), "<askee>", 0)))

    def _compare(self, result: Result) -> Difference | None:
        if not result._is_own_failure:
            raise _NotComparable("a sampled item has no result")
        native = self._native(0, result.index)
        if native.error and result.error:
            raise _NotComparable("the function raises an exception")
        if _outcome(native) is None and _outcome(result) is None:
            raise _NotComparable("the function returns nothing")
        found = _clearest_difference(result, native, native)
        if found is None or found.is_doubtful:
            return found
        # The first run had the volunteers' seeds. One with other seeds shows which parts are random, or are timings.
        if len(self._runs) == 1:
            self._runs.append(_NativeRun(self._parcel.pickled, self._files, 1, self._comparison.options.compare_seconds))
        found = _clearest_difference(result, native, self._native(1, result.index))
        if found is None or found.is_doubtful:
            raise _NotComparable("the results change from run to run")
        return found

    def _agrees_without_fma(self, result: Result) -> bool:
        """Tests this cause before any other is named, because the others are guesses."""
        if (sys.platform, platform.machine()) != ("linux", "x86_64"):
            return False
        if len(self._runs) == 2:
            self._runs.append(_NativeRun(self._parcel.pickled, self._files, 0, self._comparison.options.compare_seconds, WITHOUT_FMA))
        with contextlib.suppress(Exception):
            native = self._native(2, result.index)
            return _clearest_difference(result, native, native) is None
        return False

    def _native(self, run: int, index: int) -> Result:
        (result,) = read_answers({ANSWER_FILE: self._runs[run].answer(index)}, [(index, None)], self._classes)
        if result.error and (result._exception is None or isinstance(result._exception, (ImportError, MemoryError, OSError))):
            raise _NotComparable(result.error)
        return result


def _clearest_difference(remote: Result, native: Result, again: Result) -> Difference | None:
    doubtful = None
    for found in differences(_outcome(remote), _outcome(native), _outcome(again)):
        if not found.is_doubtful:
            return found
        doubtful = doubtful or found
    return doubtful


def _outcome(result: Result) -> Any:
    return result.error or result.value


class _NotComparable(Exception):
    pass


class _NativeRun:
    """A child process that runs a batch in a temporary folder."""

    def __init__(self, pickled: bytes, files: Files, seed_offset: int, seconds: float, env: Mapping[str, str] | None = None) -> None:
        self._env = env or {}
        #: How long the run took, once it has ended.
        self.seconds = 0.0
        self._answers: dict[int, bytes] = {}
        self._reason = f"it needs more than {seconds:.3g} s here; compare_seconds= allows more"
        self._stopped = threading.Event()
        self._ended = threading.Event()
        atexit.register(self.stop)
        try:
            threading.Thread(target=self._run, args=(pickled, files, seed_offset, seconds), name="askee-compare", daemon=True).start()
        except RuntimeError:
            # Early releases of Python 3.12 start no thread once the script has ended.
            self._run(pickled, files, seed_offset, seconds)

    def answer(self, index: int) -> bytes:
        while index not in self._answers and not self._ended.wait(0.02):
            pass
        if index not in self._answers:
            raise _NotComparable(self._reason)
        return self._answers[index]

    def stop(self) -> None:
        self._stopped.set()
        self._ended.wait()

    def _run(self, pickled: bytes, files: Files, seed_offset: int, seconds: float) -> None:
        started = time.monotonic()
        try:
            if sum(file.stat().st_size for file in files.values() if isinstance(file, Path)) > _MAX_COPIED_BYTES:
                raise _NotComparable("its files are too large to copy")
            child = {f"{CODE_FOLDER}/askee/_native_main.py": Path(__file__).with_name("_native_main.py")}
            with staged({**files, **child}, may_link=False) as (folder, _), _start(folder, pickled, seed_offset, seconds, self._env) as process:
                try:
                    self._collect(process, folder.parent, started + seconds)
                finally:
                    process.kill()
                    if sys.platform != "win32":
                        # The function may have started processes of its own.
                        with contextlib.suppress(OSError):
                            os.killpg(process.pid, signal.SIGKILL)
        except (OSError, _NotComparable) as error:
            self._reason = str(error)
        finally:
            self.seconds = time.monotonic() - started
            atexit.unregister(self.stop)
            self._ended.set()

    def _collect(self, process: subprocess.Popen[bytes], scratch: Path, deadline: float) -> None:
        while not self._stopped.wait(0.02) and time.monotonic() < deadline:
            code = process.poll()
            for file in (marker.with_suffix("") for marker in scratch.glob("*.answer.done")):
                if int(file.stem) not in self._answers:
                    self._answers[int(file.stem)] = file.read_bytes()
            if code is not None:
                reason = scratch / "reason"
                raise _NotComparable(reason.read_text("utf-8") if reason.exists() else f"its process ended with code {code}")


def _start(folder: Path, pickled: bytes, seed_offset: int, seconds: float, settings: Mapping[str, str]) -> subprocess.Popen[bytes]:
    temporary = folder.with_name("tmp")
    temporary.mkdir()
    env = {**os.environ, **dict.fromkeys(("TMPDIR", "MPLCONFIGDIR"), str(temporary)), "MPLBACKEND": "agg", **settings}
    path = map(os.path.abspath, [str(folder / CODE_FOLDER), str(folder), *sys.path])
    flags = ["-S"] * sys.flags.no_site + ["-B"] * sys.dont_write_bytecode
    folder.with_name("input").write_bytes(pickled)
    with folder.with_name("input").open("rb") as stdin:
        # In a session of its own, the child survives a Ctrl-C after which the loop is resumed.
        return subprocess.Popen(
            [sys.executable, *flags, "-c", _CHILD, str(seed_offset), str(seconds), *path],
            cwd=folder,
            env=env,
            stdin=stdin,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
            creationflags=getattr(subprocess, "CREATE_NO_WINDOW", 0),
        )
