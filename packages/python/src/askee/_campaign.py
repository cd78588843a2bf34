from __future__ import annotations

import base64
import logging
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ._agent import Agent
from ._errors import AskeeError, TaskFailed
from ._inputs import Input
from ._limits import Limits, duration_text
from ._program import Ending, read_output

_LOG = logging.getLogger("askee")
#: The interval between reports while a loop waits. It grows with the elapsed time, within these bounds.
_MIN_REPORT_SECONDS = 5.0
_MAX_REPORT_SECONDS = 600.0


@dataclass(frozen=True)
class Result:
    """The result for one input that enough volunteers agreed on."""

    #: The position of the input, from 0.
    index: int
    #: The input as it was passed to `map`.
    input: Input = field(repr=False)
    #: What the program wrote, even if it failed.
    stdout: bytes = b""
    stderr: bytes = b""
    #: The files that it created, by path.
    files: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    #: Why the run failed; None if it succeeded.
    error: str | None = None

    @property
    def output(self) -> bytes:
        """What the program wrote to standard output. :raises TaskFailed: when it failed"""
        if self.error is not None:
            raise TaskFailed("task/failed", f"input {self.index}: {self.error}")
        return self.stdout

    @property
    def text(self) -> str:
        """The output as UTF-8. :raises TaskFailed: when the program failed"""
        return self.output.decode()


class Campaign(Iterator[Result]):
    """
    Yields each result as it is accepted. After an interruption, the next loop yields the missing ones.
    The volunteers keep working meanwhile; `cancel` stops them.
    """

    def __init__(
        self, agent: Agent, id: str, inputs: Sequence[Input], is_program: bool, needed: int, limits: Limits
    ) -> None:
        self.id = id
        self._needed = needed
        self._limits = limits
        self._agent = agent
        self._inputs = inputs
        self._is_program = is_program
        self._given: set[int] = set()
        self._results: Iterator[Result] | None = None

    def __len__(self) -> int:
        """The number of inputs."""
        return len(self._inputs)

    def __repr__(self) -> str:
        return f"<askee campaign {self.id[:12]}: {len(self._given)} of {len(self)} results given>"

    def __next__(self) -> Result:
        if self._results is None:
            self._results = self._follow()
        try:
            result = next(self._results)
        except BaseException:
            self._results = None
            raise
        self._given.add(result.index)
        return result

    def cancel(self, reason: str = "cancelled in Python") -> None:
        """Ends the work of the volunteers. Accepted results stay."""
        self._agent.ask("POST", f"/v1/campaigns/{self.id}/cancel", {"reason": reason, "outputs": "omitted"})

    def _follow(self) -> Iterator[Result]:
        if len(self._given) == len(self):
            return
        done = threading.Event()
        threading.Thread(target=self._report, args=(done,), daemon=True).start()
        try:
            for line in self._agent.lines(f"/v1/campaigns/{self.id}/results"):
                if line["type"] == "over":
                    return
                if line["index"] not in self._given:
                    yield self._result(line)
        finally:
            done.set()
        raise AskeeError(
            "client/cut", "the agent went away before all results arrived: loop again to continue"
        )

    def _result(self, line: dict[str, Any]) -> Result:
        index = line["index"]
        given = self._inputs[index]
        if line["type"] == "undecidable":
            advice = f". {self._limits.advice(line['failure']['cause'])}" if "failure" in line else ""
            return Result(index, given, error=f"no result: {line['reason']}{advice}")
        inline = line["output"]
        output = (
            base64.b64decode(inline)
            if inline is not None
            else self._agent.read("GET", f"/v1/campaigns/{self.id}/outputs/{line['digest']}")
        )
        trap = line["trap"]
        try:
            ending = read_output(output) if self._is_program else Ending(output, exit_code=0)
        except AskeeError as malformed:
            # With f = 0 a single volunteer can send anything. That must not cost the other results.
            return Result(index, given, error=str(malformed))
        error = _exit_text(ending) if trap is None else self._limits.trap_text(trap, line.get("cpuTimeMs"))
        return Result(index, given, ending.stdout, ending.stderr, ending.files, error)

    def _report(self, done: threading.Event) -> None:
        """Logs progress, failures and missing volunteers until `done` is set."""
        started = time.monotonic()
        logged: set[str] = set()
        while not done.wait(min(max(_MIN_REPORT_SECONDS, (time.monotonic() - started) / 4), _MAX_REPORT_SECONDS)):
            try:
                campaigns = self._agent.ask("GET", "/v1/campaigns")
            except AskeeError:
                return
            for one in campaigns:
                if one["id"] != self.id or one["state"] != "running":
                    continue
                for text in self._status_lines(one):
                    if text not in logged:
                        logged.add(text)
                        _LOG.warning("%s", text)

    def _status_lines(self, campaign: dict[str, Any]) -> Iterator[str]:
        volunteers = campaign["volunteers"]
        if "failure" in campaign:
            failure = campaign["failure"]
            yield f"A task failed at a volunteer: {failure['message']}. {self._limits.advice(failure['cause'])}"
        if volunteers["ready"] < self._needed and campaign["accepted"] == 0:
            paused = f" {volunteers['paused']} more are paused." if volunteers.get("paused") else ""
            agreed = f"{volunteers['ready']} volunteers have agreed to {campaign['purpose']!r} so far"
            yield f"{agreed}; {self._needed} are needed.{paused} Still waiting"
            if "progress" not in campaign:
                return
        text = f"{campaign['accepted'] + campaign['undecided']} of {campaign['tasks']} tasks decided"
        if "progress" in campaign:
            text += f", longest task at {duration_text(campaign['progress']['cpuTimeMs'] / 1000)} of CPU time"
        yield text


def _exit_text(ending: Ending) -> str | None:
    if ending.exit_code == 0:
        return None
    said = ending.stderr.decode(errors="replace").strip()[-500:]
    return f"the program ended with exit code {ending.exit_code}" + (f": {said}" if said else "")
