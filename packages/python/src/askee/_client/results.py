"""The iterator that `map` returns for a function. It puts the results of `Calls` in the items' order."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from .._agent import Agent
from .._campaign import Result
from .batches import Item
from .calls import Calls
from .interrupts import reporting_interrupts
from .job import Job
from .progress import Progress
from .queue import Queued
from .request import Options


class Results(Iterator[Result], Queued):
    """
    Yields the results in input order. A result is yielded once it and all earlier results are accepted.

    After an interruption such as Ctrl-C, the volunteers keep working and iteration can be resumed. Call
    `cancel` to stop the work.
    """

    def __init__(self, items: Sequence[Item], options: Options) -> None:
        self._job = Job(options, is_whole_job=True)
        self._calls = Calls(items, self._job)
        self._progress = Progress(len(items), options.progress)
        self._calls.progress = self._progress
        #: The results by position; None for those that have not arrived.
        self._results: list[Result | None] = [None] * len(items)
        self._next_index = 0

    @property
    def id(self) -> str | None:
        """The id of the job, for `askee jobs` and `askee.results`; None with `local=True`."""
        return self._job.id

    @property
    def _agent(self) -> Agent | None:
        """The agent that has the job, for `askee.record`."""
        campaigns = self._calls.campaigns
        return campaigns[0]._agent if campaigns else None

    @property
    def confidence(self) -> dict[str, Any] | None:
        """See `Campaign.confidence`. Its `summary` includes that of `comparison`. None with `local=True`."""
        campaigns = self._calls.campaigns
        if self._calls.is_respread:
            # The first campaign was cancelled in favor of the second.
            campaigns = campaigns[1:]
        if not campaigns:
            return None
        confidence = campaigns[0].confidence
        if not confidence:
            return confidence
        summary = f"{confidence['summary'].rstrip('.')}. {self.comparison['summary']}"
        return {**confidence, "summary": summary}

    @property
    def comparison(self) -> dict[str, Any]:
        """The numbers of items `compared` with your own Python so far and `differing`, and a `summary`."""
        return self._job.comparison.report(len(self))

    def __len__(self) -> int:
        """The number of items."""
        return len(self._results)

    def __repr__(self) -> str:
        received = f"{self._progress.done} of {len(self)} received"
        return f"<askee results: {received}. {self.comparison['summary']}>"

    def __next__(self) -> Result:
        result = self._wait(self._next_index)
        if result is None:
            raise StopIteration
        self._next_index += 1
        return result

    def values(self) -> list[Any]:
        """
        Waits for all items, and returns their values in order.

        :raises TaskFailed: for the first item that failed
        """
        self._wait(len(self))
        return [result.value for result in self._results if result is not None]

    def cancel(self, reason: str = "cancelled in Python") -> None:
        """Cancels the remaining work. Results that were already accepted are kept."""
        self._calls.cancel(reason)

    def _schedule(self, change: dict[str, int]) -> None:
        self._calls.schedule(change)

    @reporting_interrupts()
    def _wait(self, index: int) -> Result | None:
        """Waits for the result at `index`. Past the end, waits until all are final and returns None."""
        try:
            while index >= len(self) or self._results[index] is None:
                self._progress.update()
                results = self._calls.next_results()
                if results is None:
                    return None
                # A filter may turn a warning into an exception, so all results are stored first.
                self._store(results)
                self._issue_warnings(results)
            return self._results[index]
        finally:
            self._progress.clear()

    def _store(self, results: Sequence[Result]) -> None:
        for result in results:
            earlier = self._results[result.index]
            if earlier is None:
                self._results[result.index] = result
                self._progress.update(done=1)
            else:
                earlier._correct(result)
        if self._progress.done == len(self):
            self._progress.conclude(self.comparison["summary"])

    def _issue_warnings(self, results: Sequence[Result]) -> None:
        for result in results:
            if result._warnings:
                self._progress.clear()
                result._warn(self._job.warned)
