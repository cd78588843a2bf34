"""The iterator that `map` returns for a function. It puts the results of `Calls` in the items' order."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any

from .._agent import Agent
from .._campaign import Result, fetch_confidence
from .._errors import overturned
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

    No result is yielded before the compared ones have agreed with your own Python. If a later check overturns
    a result that was yielded, the loop raises `askee/overturned`, and `values` has the corrected one.

    After an interruption such as Ctrl-C, the volunteers keep working and iteration can be resumed. Call
    `cancel` to stop the work.
    """

    def __init__(self, items: Sequence[Item], options: Options) -> None:
        self._job = Job(options, is_whole_job=True)
        self._job.draw_seeds()
        # This sends the calls, or raises `AskeeError`.
        self._calls = Calls(items, self._job)
        self._progress = Progress(len(items), options.progress)
        self._calls.progress = self._progress
        #: The results that have arrived, by position.
        self._results: dict[int, Result] = {}
        self._item_count = len(items)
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
        """
        How far the job's results so far can be trusted. None with `local=True`.

        It has the keys of `Campaign.confidence`, and counts tasks. Its `summary` includes the comparison's.
        """
        if self._agent is None or self.id is None:
            return None
        has_warnings = self._job.comparison.has_warnings
        confidence = fetch_confidence(self._agent, self.id, self._results.values(), has_warnings)
        if confidence is None:
            return None
        sentences = [confidence["summary"], self.comparison["summary"]]
        item_count = len(self._results)
        task_count = confidence["results"]
        if 0 < task_count < item_count:
            # Some tasks have several items, so the figures are lower than the user expects.
            sentences.insert(1, f"These figures count tasks, which together have {item_count} items.")
        return {**confidence, "summary": " ".join(sentences)}

    @property
    def comparison(self) -> dict[str, Any]:
        """The numbers of items `compared` with your own Python so far and `differing`, and a `summary`."""
        return self._job.comparison.report(len(self))

    def __len__(self) -> int:
        """The number of items."""
        return self._item_count

    def __repr__(self) -> str:
        received = f"{len(self._results)} of {len(self)} received"
        return f"<askee results: {received}. {self.comparison['summary']}>"

    def __next__(self) -> Result:
        index = self._next_index
        # After the last item, no result has this index. The call then waits for the job to end, since the
        # agent may still correct a result.
        self._receive_until(lambda: index in self._results)
        if index not in self._results:
            raise StopIteration
        self._next_index += 1
        return self._results[index]

    def values(self) -> list[Any]:
        """
        Waits for all items, and returns their values in order.

        :raises TaskFailed: for the first item that failed
        """
        self._receive_until_end()
        results = [self._results[index] for index in sorted(self._results)]
        self._job.mention_files(results)
        return [result.value for result in results]

    def cancel(self, reason: str = "cancelled in Python") -> None:
        """Cancels the remaining work. Results that were already accepted are kept."""
        self._calls.cancel(reason)

    def _schedule(self, change: dict[str, int]) -> None:
        """Carries out the public methods that `Queued` adds."""
        self._calls.schedule(change)

    def _receive_until_end(self) -> None:
        self._receive_until(lambda: False)

    @reporting_interrupts()
    def _receive_until(self, is_done: Callable[[], bool]) -> None:
        """Stores arriving results, until the condition holds or the job has ended."""
        try:
            while not is_done():
                self._progress.update()
                results = self._calls.next_results()
                if results is None:
                    return
                # Under `warnings.simplefilter("error")` a warning raises, so all results are stored first.
                self._store(results)
                if used := [result.index for result in results if result.index < self._next_index]:
                    raise overturned(min(used))
                self._issue_warnings(results)
        finally:
            self._progress.clear()

    def _store(self, results: Sequence[Result]) -> None:
        for result in results:
            if result.index not in self._results:
                self._progress.update(done=1)
            # A second result for an item is a correction.
            self._results[result.index] = result
        if len(self._results) == len(self):
            self._progress.conclude(self.comparison["summary"])

    def _issue_warnings(self, results: Sequence[Result]) -> None:
        for result in results:
            if result._warnings:
                self._progress.clear()
                result._warn(self._job.warned)
