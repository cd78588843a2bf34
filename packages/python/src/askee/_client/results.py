"""The iterator that `map` returns."""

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
        self._progress = self._calls.progress = Progress(len(items), options.progress)
        self._results: list[Result | None] = [None] * len(items)
        self._given = 0

    @property
    def id(self) -> str | None:
        """The id of the job, for `askee jobs` and `askee.results`; None with `local=True`."""
        return self._job.id

    @property
    def _agent(self) -> Agent | None:
        return next((campaign._agent for campaign in self._calls.campaigns), None)

    @property
    def confidence(self) -> dict[str, Any] | None:
        """See `Campaign.confidence`; its `summary` includes that of `comparison`. None with `local=True`."""
        found = next(
            (campaign.confidence for campaign in self._calls.campaigns[self._calls.is_respread :]), None
        )
        return found and {**found, "summary": f"{found['summary'].rstrip('.')}. {self.comparison['summary']}"}

    @property
    def comparison(self) -> dict[str, Any]:
        """How many items were `compared` with your own Python so far, how many are `differing`, and a `summary`."""
        return self._job.comparison.report(len(self))

    def __len__(self) -> int:
        """The number of items."""
        return len(self._results)

    def __repr__(self) -> str:
        return f"<askee results: {self._progress.done} of {len(self)} received. {self.comparison['summary']}>"

    def __next__(self) -> Result:
        result = self._wait(self._given)
        if result is None:
            raise StopIteration
        self._given += 1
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
        """Waits for the result at `index`. For an index past the end, waits until all results are final."""
        try:
            while index >= len(self) or self._results[index] is None:
                self._progress.update()
                results = self._calls.next_results()
                if results is None:
                    return None
                for result in results:
                    earlier = self._results[result.index]
                    if earlier is None:
                        self._results[result.index] = result
                        self._progress.update(done=1)
                    else:
                        earlier._correct(result)
                if self._progress.done == len(self):
                    self._progress.conclude(self.comparison["summary"])
                # A filter may turn a warning into an exception, so all results are stored first.
                for result in filter(lambda one: one._warnings, results):
                    self._progress.clear()
                    result._warn(self._job.warned)
            return self._results[index]
        finally:
            self._progress.clear()
