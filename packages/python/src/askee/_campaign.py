from __future__ import annotations

import base64
import logging
import os
import threading
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Union

from ._agent import Agent
from ._errors import AskeeError, TaskFailed
from ._program import Ending, read_output

#: Text and bytes are the input themselves; a path is the file there.
Input = Union[str, bytes, "os.PathLike[str]"]

_LOG = logging.getLogger("askee")
#: Who waits longer than this for a first result is told who is missing.
_TELL_AFTER_SECONDS = 5.0

_TRAPS = {
    "out-of-fuel": "it used all its fuel and was not done: allow more with fuel=",
    "output-too-large": "it exceeded its output limit: allow more with output_kb=",
    "stack-overflow": "stack overflow: its calls were nested too deeply",
    "unreachable": "it aborted: a failed check, abort, a panic, or no memory left (memory_mb=)",
}


@dataclass(frozen=True)
class Result:
    """The result for one input that enough volunteers agreed on."""

    #: Of the input, from 0 on.
    index: int
    #: As it was given to `map`.
    input: Input = field(repr=False)
    #: What the program wrote before its end, whether that was good or not.
    stdout: bytes = b""
    stderr: bytes = b""
    #: Files that it made, by their paths.
    files: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    #: Why there is no answer, in words; None when there is one.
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
    Gives each result as it is accepted. After an interruption the next loop goes on with the missing ones.
    The work goes on at the volunteers meanwhile; `cancel` ends it.
    """

    def __init__(self, agent: Agent, id: str, inputs: Sequence[Input], is_program: bool, f: int) -> None:
        self.id = id
        self._needed = 2 * f + 1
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
        hint = threading.Timer(_TELL_AFTER_SECONDS, self._tell_who_is_missing)
        hint.daemon = True
        hint.start()
        try:
            for line in self._agent.lines(f"/v1/campaigns/{self.id}/results"):
                if line["type"] == "over":
                    return
                hint.cancel()
                if line["index"] not in self._given:
                    yield self._result(line)
        finally:
            hint.cancel()
        raise AskeeError(
            "client/cut", "the agent went away before all results arrived: loop again to continue"
        )

    def _result(self, line: dict[str, Any]) -> Result:
        index = line["index"]
        given = self._inputs[index]
        if line["type"] == "undecidable":
            return Result(index, given, error=f"no result: {line['reason']}")
        inline = line["output"]
        output = (
            base64.b64decode(inline)
            if inline is not None
            else self._agent.read("GET", f"/v1/campaigns/{self.id}/outputs/{line['digest']}")
        )
        trap = line["trap"]
        try:
            ending = read_output(output) if self._is_program else Ending(output, exit_code=0)
        except AskeeError as error:
            # With f = 0 a single volunteer can say anything; the other results are none the worse for it.
            return Result(index, given, error=str(error))
        return Result(index, given, ending.stdout, ending.stderr, ending.files, _failure(trap, ending))

    def _tell_who_is_missing(self) -> None:
        try:
            campaigns = self._agent.ask("GET", "/v1/campaigns")
        except AskeeError:
            return
        for one in campaigns:
            ready = one["volunteers"]["ready"]
            if one["id"] == self.id and ready < self._needed:
                text = "%d volunteers have agreed to %r so far; %d are needed. Still waiting"
                _LOG.warning(text, ready, one["purpose"], self._needed)


def _failure(trap: str | None, ending: Ending) -> str | None:
    if trap is not None:
        return _TRAPS.get(trap, f"the program crashed ({trap})")
    if ending.exit_code == 0:
        return None
    said = ending.stderr.decode(errors="replace").strip()[-500:]
    return f"the program ended with exit code {ending.exit_code}" + (f": {said}" if said else "")
