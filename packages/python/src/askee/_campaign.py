import base64
import logging
import threading
import time
import warnings
import weakref
from collections.abc import Callable, Collection, Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from ._agent import Agent
from ._client import interrupts as _interrupts
from ._client.api import Report
from ._client.progress import Progress
from ._client.queue import Queued
from ._errors import AskeeError, TaskFailed, escape_controls, ignoring, overturned, with_keywords
from ._program import ProgramOutput, read_output

_LOG = logging.getLogger("askee")
#: The interval between reports while a loop waits. It grows with the elapsed time, within these bounds.
_MIN_REPORT_SECONDS = 5.0
_MAX_REPORT_SECONDS = 600.0
#: Anybody can issue warnings about volunteers, so a process logs only so many notices about the project.
_MAX_PROJECT_NOTICES = 20
#: The keys of those notices. A script with many jobs would otherwise repeat an expiry for a week.
_project_notices: set[str] = set()
#: When each agent was last asked for a report because a campaign had ended. Each call of an executor can be one.
_last_final_report: weakref.WeakKeyDictionary[Agent, float] = weakref.WeakKeyDictionary()


class Origin(NamedTuple):
    """Where the agent has a result."""

    campaign: str
    task: int
    #: The reasons for which the task's calls were rejected when it was read. None stands for the whole task.
    rejections: Mapping[int | None, str]
    #: The place of a function's call in its task.
    call: int | None = None

    @property
    def rejection(self) -> str | None:
        return self.rejections.get(self.call, self.rejections.get(None))


@dataclass(frozen=True)
class Result:
    """The outcome for one input: the output that enough volunteers agreed on, or an error."""

    #: The position of the input, from 0.
    index: int
    #: The input as it was passed to `map`.
    input: Any = field(repr=False)
    #: What the program wrote, even if it failed.
    stdout: bytes = b""
    stderr: bytes = b""
    #: The files that it created, by path.
    files: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    #: Why the run failed; None if it succeeded.
    error: str | None = None
    #: A function's return value, as the only element.
    _value: tuple[Any, ...] = field(default=(), repr=False, compare=False)
    _exception: TaskFailed | None = field(default=None, repr=False, compare=False)
    #: Whether the task itself failed, rather than the campaign ended before it had a result.
    _is_own_failure: bool = field(default=True, repr=False, compare=False)
    #: Each warning with its file and line.
    _warnings: tuple[tuple[Warning, str, int], ...] = field(default=(), repr=False, compare=False)
    #: Identifies the states of the random generators that the call received and drew from.
    _streams: frozenset[int] = field(default=frozenset(), repr=False, compare=False)
    #: `OWN_DRAWS` or `SHARED_DRAWS` if the result depends on unseeded random numbers.
    _draws: int = field(default=0, repr=False, compare=False)
    #: Whether the task read the date. None if its report cannot tell, or if it has none.
    _read_date: bool | None = field(default=None, repr=False, compare=False)
    #: The paths that the call looked for in vain, and the folders that it listed. They are untrusted.
    _missed_paths: tuple[str, ...] = field(default=(), repr=False, compare=False)
    _listed_folders: tuple[str, ...] = field(default=(), repr=False, compare=False)
    #: The environment variables that the researcher's code looked for in vain. They are untrusted too.
    _missed_variables: tuple[str, ...] = field(default=(), repr=False, compare=False)
    #: Describes what the task lacked although this computer has it.
    _rejection: str | None = field(default=None, repr=False, compare=False)
    _origin: Origin | None = field(default=None, repr=False, compare=False)
    _exit_code: int | None = field(default=None, repr=False, compare=False)
    _fuel: int = field(default=0, repr=False, compare=False)

    def __repr__(self) -> str:
        if self._value:
            return f"Result(index={self.index}, value={self._value[0]!r})"
        return f"Result(index={self.index}, stdout={self.stdout!r}, stderr={self.stderr!r}, error={self.error!r})"

    @property
    def value(self) -> Any:
        """
        The function's return value, or a program's `output`.

        :raises TaskFailed: if the function or the program failed
        """
        return self._value[0] if self._value else self.output

    def _warn(self, registry: dict[Any, Any]) -> None:
        """Issues the call's warnings. `registry` records those that were shown, so that the default filter shows each once."""
        for warning, filename, line in self._warnings:
            warnings.warn_explicit(warning, type(warning), filename, line, "__main__", registry)

    @property
    def output(self) -> bytes:
        """
        What the program wrote to standard output.

        :raises TaskFailed: if the program failed
        """
        if self.error is not None:
            raise self._exception or TaskFailed("task/failed", f"input {self.index}: {self.error}")
        return self.stdout

    @property
    def text(self) -> str:
        """
        The output, decoded as UTF-8.

        :raises TaskFailed: when the program failed
        """
        return self.output.decode()


class Campaign(Iterator[Result], Queued):
    """
    Yields each result as it is accepted.

    After an interruption such as Ctrl-C, the volunteers keep working, and iterating again yields the
    remaining results. Call `cancel` to stop the work.
    """

    def __init__(
        self, agent: Agent, submitted: Mapping[str, Any], inputs: Sequence[Any], runs_function: bool = False, only: Container[int] | None = None
    ) -> None:
        """
        :param submitted: the agent's response to the submission
        :param only: the tasks whose results are read. Default: all
        """
        self._only = only
        self.id: str = submitted["id"]
        self._advice = {cause: with_keywords(one) for cause, one in submitted.get("advicePhrases", {}).items()}
        self._agent = agent
        self._inputs = inputs
        self._is_program = submitted["kind"] == "program"
        #: Counts the results that the iterator gives, and is redrawn while it waits.
        self.progress: Progress | None = None
        #: Sends the program and the inputs again, if they are damaged on the agent's disk.
        self._resend: Callable[[], object] | None = None
        #: Whether the reader judges each task's report before it takes the next result.
        self._is_judged = False
        self._lost_blocks: list[str] = []
        self._given: set[int] = set()
        self._corrected: set[tuple[int, str | None]] = set()
        self._is_over = False
        self._results: Iterator[Result] | None = None
        if only is None or only:
            _interrupts.track(self.id, agent, runs_function)

    @property
    def confidence(self) -> dict[str, Any] | None:
        """How thoroughly the results have been verified, with a one-sentence `summary`."""
        return fetch_confidence(self._agent, self.id)

    def __len__(self) -> int:
        """The number of inputs."""
        return len(self._inputs)

    def __repr__(self) -> str:
        return f"<askee job {self.id[:12]}: {len(self._given)} of {len(self)} results given>"

    @_interrupts.reporting_interrupts()
    def __next__(self) -> Result:
        try:
            given = len(self._given)
            result = self.next_update()
            if result is None:
                raise StopIteration
            if len(self._given) == given:
                raise overturned(result.index)
            if self.progress is not None:
                self.progress.update(done=1)
            return result
        finally:
            self._clear_progress()

    def next_update(self) -> Result | None:
        """Waits for the next result, which may correct an earlier one. Returns None once the campaign has ended."""
        if self._results is None:
            self._results = self._follow()
        try:
            result = next(self._results, None)
        except BaseException:
            self._results = None
            raise
        if result is not None:
            self._given.add(result.index)
        return result

    def cancel(self, reason: str = "cancelled in Python") -> None:
        """Cancels the remaining work. Results that were already accepted are kept."""
        _interrupts.cancel(self.id, self._agent, reason)

    def _stop_following(self) -> None:
        """Dropping the generator closes its connection, and ends its reports."""
        self._results = None

    def _is_computing(self) -> bool:
        """Whether a volunteer has reported progress on an unfinished task, and the campaign is not held."""
        report = self._fetch_report(0)
        return report is not None and report["isComputing"]

    def _schedule(self, change: dict[str, int]) -> None:
        with ignoring("compute/over"):
            self._agent.ask("POST", f"/v1/campaigns/{self.id}/schedule", change)

    def _follow(self) -> Iterator[Result]:
        if self._is_over:
            return
        done = threading.Event()
        threading.Thread(target=self._report, args=(done,), daemon=True).start()
        try:
            # After a restart of the agent, the lines begin anew.
            for line in self._agent.follow(f"/v1/campaigns/{self.id}/results"):
                if line["type"] == "over":
                    return self._end()
                if self._only is not None and line["index"] not in self._only:
                    continue
                version = line["index"], line.get("digest")
                is_correction = (line.get("corrected") or line.get("withdrawn")) and version not in self._corrected
                if line["index"] not in self._given or is_correction:
                    result = self._result(line)
                    if is_correction:
                        self._corrected.add(version)
                    yield result
        finally:
            done.set()

    def _end(self) -> None:
        self._is_over = True
        self._resend = None
        _interrupts.untrack(self.id)
        # Without the mark, the agent only keeps the results longer.
        labels = {"job": {"unchecked": None}} if self._is_judged else {}
        self._agent.try_ask("POST", f"/v1/campaigns/{self.id}/annotate", {"fetched": True, **labels})
        now = time.monotonic()
        if now - _last_final_report.get(self._agent, -_MIN_REPORT_SECONDS) >= _MIN_REPORT_SECONDS:
            _last_final_report[self._agent] = now
            if report := self._fetch_report(0):
                self._log_project_notices(report)

    def _result(self, line: dict[str, Any]) -> Result:
        index = line["index"]
        given = self._inputs[index]
        if line["type"] == "undecidable":
            advice = f". {self._advise(line['failure'])}" if "failure" in line else ""
            return Result(index, given, error=escape_controls(f"no result: {line['reason']}{advice}"), _is_own_failure="failure" in line)
        if line["output"] is None:
            output = self._agent.read("GET", f"/v1/campaigns/{self.id}/outputs/{line['digest']}")
        else:
            output = base64.b64decode(line["output"])
        trap = self._advice.get(line["trap"], line["trap"])
        origin = Origin(self.id, index, {one.get("call"): one["reason"] for one in line.get("rejections", ())})
        task = decode_task(output, self._is_program, trap)
        return replace(task, index=index, input=given, _fuel=int(line.get("fuel", 0)), _origin=origin)

    def _advise(self, failure: Mapping[str, str]) -> str:
        return str(self._advice.get(failure["code"], self._advice.get(failure["cause"], "")))

    def _report(self, done: threading.Event) -> None:
        """Until `done` is set, logs the campaign's progress, its failures and what it waits for."""
        started = time.monotonic()
        logged: set[str] = set()
        due = started + _MIN_REPORT_SECONDS
        answers, answered = 0, started
        while not done.wait(1):
            if self.progress is not None:
                self.progress.update()
            now = time.monotonic()
            if now < due:
                continue
            due = now + min(max(_MIN_REPORT_SECONDS, (now - started) / 4), _MAX_REPORT_SECONDS)
            if (report := self._fetch_report(now - answered, answers)) is None:
                continue
            if report["answers"] > answers:
                answers, answered = report["answers"], now
            self._log_project_notices(report)
            self._repair(report["lostBlocks"])
            for key, text in self._list_messages(report):
                if key not in logged:
                    logged.add(key)
                    self._log(text)

    def _fetch_report(self, idle_seconds: float, answers: int = 0) -> Report | None:
        """Returns None if the agent has stopped, which the wait for the results reports."""
        query = f"idleMs={round(idle_seconds * 1000)}&answers={answers}"
        report: Report | None = self._agent.try_ask("GET", f"/v1/runs/{self.id}/report?{query}")
        return report

    def _list_messages(self, report: Report) -> Iterator[tuple[str, str]]:
        """Yields each message with a key, which changes only with its causes."""
        yield from ((notice["key"], with_keywords(notice["phrase"])) for notice in report["notices"])
        if failure := report.get("failure"):
            text = escape_controls(f"A task failed at a volunteer: {failure['message']}. {self._advise(failure)}")
            yield text, text
        if "progress" in report and not (self.progress is not None and self.progress.is_shown):
            yield report["progress"], report["progress"]

    def _log_project_notices(self, report: Report) -> None:
        for notice in report["projectNotices"]:
            if notice["key"] not in _project_notices and len(_project_notices) < _MAX_PROJECT_NOTICES:
                _project_notices.add(notice["key"])
                self._log(with_keywords(notice["phrase"]))

    def _log(self, text: str) -> None:
        self._clear_progress()
        _LOG.warning("%s", text)

    def _clear_progress(self) -> None:
        if self.progress is not None:
            self.progress.clear()

    def _repair(self, lost_blocks: list[str]) -> None:
        is_new, self._lost_blocks = lost_blocks != self._lost_blocks, lost_blocks
        resend = self._resend
        if not (lost_blocks and is_new and resend):
            return
        _LOG.warning("Data of job %s was damaged on the agent's disk, and is sent again", self.id[:12])
        try:
            resend()
        except (AskeeError, OSError) as error:
            # The attempt has found another damaged block, which the next one replaces.
            if isinstance(error, AskeeError) and error.code == "control/unknown-block":
                self._lost_blocks = []
                return
            _LOG.warning("The damaged data could not be sent again: %s", error)


def fetch_confidence(agent: Agent, job: str, results: Collection[Result] = (), has_warnings: bool = False) -> dict[str, Any] | None:
    """
    Returns the agent's figures for a whole job. They state no bound on wrong results if that would mislead.

    :param results: those that the script has received
    :param has_warnings: whether results may be wrong although no volunteer has lied
    """
    has_only_failures = bool(results) and all(result.error is not None for result in results)
    query = "?doubt=no-success" if has_only_failures else "?doubt=warnings" if has_warnings else ""
    confidence: dict[str, Any] | None = agent.ask("GET", f"/v1/runs/{job}/confidence{query}")["confidence"]
    return confidence


def decode_task(output: bytes, is_program: bool, trap: str | None) -> Result:
    """Returns the result of a task with this output. The caller sets its index and its input."""
    try:
        ending = read_output(output) if is_program else ProgramOutput(output, exit_code=0)
    except AskeeError as malformed:
        # With f = 0 a single volunteer can send anything. That must not cost the other results.
        return Result(0, None, error=str(malformed))
    error = _exit_text(ending) if trap is None else escape_controls(trap)
    result = Result(0, None, ending.stdout, ending.stderr, ending.files, error, _exit_code=ending.exit_code)
    return replace(result, _missed_paths=tuple(ending.missed_paths), _listed_folders=tuple(ending.listed_folders), _missed_variables=tuple(ending.missed_variables),)


def _exit_text(ending: ProgramOutput) -> str | None:
    if ending.exit_code == 0:
        return None
    stderr = escape_controls(ending.stderr.decode(errors="replace").strip()[-500:])
    return f"the program ended with exit code {ending.exit_code}" + (f": {stderr}" if stderr else "")
