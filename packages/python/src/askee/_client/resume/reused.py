"""Reads the results that the agent has found for a group of items in the campaign of an earlier run."""

from collections.abc import Callable

from ..._agent import Agent
from ..._campaign import Campaign, Result
from ..._errors import ignoring
from ..api import Cause, ReusedCampaign
from ..positions import Positions

#: Returns a result for each item of a task, given their present positions.
Decoder = Callable[[Result, Positions], list[Result]]


class Reused:
    """Sorts the wanted items of one campaign into results for the script, and rejections."""

    def __init__(self, agent: Agent, offer: ReusedCampaign, reads_clock: bool, runs_function: bool) -> None:
        """:param reads_clock: whether the source text seems to read the clock"""
        self.offer = offer
        #: The items that must be sent again, by position.
        self.rejected: dict[int, Cause] = {}
        #: True until the first call of `next_results`.
        self.is_unread = True
        self._tasks = {task["index"]: task for task in offer["tasks"]}
        self._awaited = set(self._tasks)
        self._reads_clock = reads_clock
        inputs = [None] * offer["taskCount"]
        self.campaign = Campaign(agent, offer, inputs, runs_function, only=self._tasks)

    @property
    def positions(self) -> set[int]:
        """The positions of the wanted items."""
        return {at for task in self._tasks.values() for at in task["positions"] if at is not None}

    def next_results(self, decode: Decoder) -> list[Result] | None:
        """
        Waits for a task, returns those of its results that are reused, and adds the others to `rejected`.

        Returns None after the last task. Only then is `rejected` complete.
        """
        self.is_unread = False
        task = self._next_task()
        if task is None:
            self.campaign._stop_following()
            for index in self._awaited:
                unanswered = (at for at in self._tasks[index]["positions"] if at is not None)
                self.rejected.update(dict.fromkeys(unanswered, "failure"))
            return None
        self._awaited.discard(task.index)
        wanted = self._tasks[task.index]
        # `_is_own_failure` is False only if the campaign ended before the task had a result. If that happened
        # during this run, as after a cancellation, the script gets the errors and nothing is sent again.
        was_ended_meanwhile = self.offer["isRunning"] and not task._is_own_failure
        results = []
        for result, position in zip(decode(task, wanted["positions"]), wanted["positions"]):
            if position is None:
                continue
            if not was_ended_meanwhile and (cause := self._find_cause(result, wanted["maxDraws"])):
                self.rejected[position] = cause
            else:
                results.append(result)
        return results

    def _next_task(self) -> Result | None:
        """Returns None if no wanted task will come, also because the campaign was deleted meanwhile."""
        has_other_tasks = len(self._tasks) < len(self.campaign)
        if self.offer["isRunning"] and has_other_tasks and not self._awaited:
            return None
        with ignoring("control/not-found", "compute/unknown-campaign"):
            return self.campaign.next_update()
        return None

    def _find_cause(self, result: Result, max_draws: int) -> Cause | None:
        """Returns why the agent's terms for the task exclude a result, if they do."""
        if result.error is not None:
            return "failure"
        if not self.offer["acceptsDates"] and is_dated(result, self._reads_clock):
            return "date"
        return "draws" if result._draws > max_draws else None


def is_dated(result: Result, reads_clock: bool) -> bool:
    """Whether a result depends on the date. The source text decides only if the task's report cannot tell."""
    return reads_clock if result._read_date is None else result._read_date
