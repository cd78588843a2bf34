"""
Yields the results of a compiled program whose job an earlier run of the script has begun.

`ContinuedCampaign` looks like one `Campaign` to the script, but reads several. It first yields the reusable
results of the earlier campaigns. Then it sends the inputs again whose results it had to reject, and yields
the results of all that this run has sent. (`calls.py` does this for a function.)
"""

import collections
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any, NamedTuple, cast

from ..._agent import Agent
from ..._campaign import Campaign, Result
from ..._errors import ignoring
from ..._inputs import Input
from ..confidence import sum_confidence
from ..positions import Positions
from .continuation import Continuation, Group
from .earlier import Rejection, Reused


class _Sent(NamedTuple):
    """A campaign that this run has submitted."""

    campaign: Campaign
    #: The position of each task's input in the job.
    positions: list[int]


class ContinuedCampaign(Campaign):
    """Yields the results of the earlier campaigns, and then those of the inputs that are sent now."""

    def __init__(
        self,
        agent: Agent,
        job: Continuation,
        group: Group,
        inputs: Sequence[Input],
        send: Callable[[list[int]], Campaign],
    ) -> None:
        """
        Sends the inputs that no earlier campaign has.

        :param group: all inputs, after `job.join` has found the earlier campaigns that have some of them
        :param send: submits the inputs at the given positions
        """
        # This object has no campaign of its own in the agent, so the response to a submission is made up.
        response: dict[str, object] = {"id": job.id, "kind": "program", "advice": {}}
        # `only=()` keeps this object out of the report after Ctrl-C, which lists the real campaigns.
        super().__init__(agent, response, inputs, only=())
        self._job = job
        self._send = send
        #: The campaigns that remain to be read: those of earlier runs, and those that this run has sent.
        self._reused = collections.deque(group.reused)
        self._sent: collections.deque[_Sent] = collections.deque()
        #: The positions whose earlier results cannot be reused.
        self._rejected: dict[int, Rejection] = {}
        #: By campaign, the indexes of the tasks whose results were yielded. Each set is shared with the
        #: `Reused` or `Campaign` that reads those results and fills the set.
        self._suppliers = {reused.campaign: reused.used_tasks for reused in group.reused}
        #: The changes of scheduling so far, such as the priority, which later campaigns get too.
        self._changes: dict[str, int] = {}
        self._is_cancelled = False
        if unsent := group.unsent():
            self._submit(unsent)

    @property
    def confidence(self) -> dict[str, Any] | None:
        """See `Campaign.confidence`. It covers the results that were yielded so far."""
        return sum_confidence(self._suppliers)

    def cancel(self, reason: str = "cancelled in Python") -> None:
        """Cancels the remaining work. Results that were already accepted are kept."""
        self._is_cancelled = True
        for campaign in self._open_campaigns():
            with ignoring("compute/over"):
                campaign.cancel(reason)

    def _schedule(self, change: dict[str, int]) -> None:
        self._changes.update(change)
        for campaign in self._open_campaigns():
            campaign._schedule(change)

    def _open_campaigns(self) -> list[Campaign]:
        return [reused.campaign for reused in self._reused] + [sent.campaign for sent in self._sent]

    def _follow(self) -> Iterator[Result]:
        """Yields the remaining results. After an interruption, `Campaign.next_update` calls it again."""
        # A campaign leaves its queue only after its last result, so that the next call resumes reading it.
        while self._reused:
            yield from self._follow_reused(self._reused[0])
            finished = self._reused.popleft()
            self._rejected.update(finished.rejected)
        # After `cancel`, each rejected input gets an error instead of being sent again.
        while self._is_cancelled and self._rejected:
            position, _ = self._rejected.popitem()
            yield Result(position, self._inputs[position], error="cancelled", _is_own_failure=False)
        if self._rejected:
            self._send_rejected()
        while self._sent:
            yield from self._follow_sent(self._sent[0])
            self._sent.popleft()
        self._job.finish()

    def _follow_reused(self, reused: Reused) -> Iterator[Result]:
        def decode(task: Result, positions: Positions) -> list[Result]:
            # A program's task has one input. `Reused` decodes only wanted tasks, which have a position.
            position = cast(int, positions[0])
            return [self._at_position(task, position)]

        reused.campaign.progress = self.progress
        while (results := reused.next_results(decode)) is not None:
            yield from results

    def _follow_sent(self, sent: _Sent) -> Iterator[Result]:
        sent.campaign.progress = self.progress
        while (result := sent.campaign.next_update()) is not None:
            yield self._at_position(result, sent.positions[result.index])

    def _send_rejected(self) -> None:
        self._job.explain(self._rejected.values())
        campaign = self._submit(sorted(self._rejected))
        self._rejected.clear()
        if self._changes:
            campaign._schedule(self._changes)

    def _submit(self, positions: list[int]) -> Campaign:
        campaign = self._send(positions)
        self._sent.append(_Sent(campaign, positions))
        # A campaign adds each task to `_given` when it yields the task's result.
        self._suppliers[campaign] = campaign._given
        return campaign

    def _at_position(self, result: Result, position: int) -> Result:
        """Returns the result with the index and the input that it has in this run."""
        return replace(result, index=position, input=self._inputs[position])
