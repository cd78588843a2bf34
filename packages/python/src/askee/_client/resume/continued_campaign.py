"""The results of a program whose job an earlier run of the script has begun."""

from __future__ import annotations

import collections
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from ..._agent import Agent
from ..._campaign import Campaign, Result
from ..._errors import ignoring
from ..._inputs import Input
from ..positions import Positions
from .continuation import Continuation, Group, Reused, notify_rejected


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
        """:param send: submits the inputs at these positions"""
        # Its parts report their own interruptions.
        super().__init__(agent, {"id": job.id, "kind": "program", "advice": {}}, inputs, only=())
        self._job, self._send = job, send
        self._reused = collections.deque(group.reused)
        self._sent: collections.deque[tuple[Campaign, list[int]]] = collections.deque()
        self._rejected: list[int] = []
        self._changes: dict[str, int] = {}
        self._is_cancelled = False
        if unsent := group.unsent():
            self._sent.append((send(unsent), unsent))

    def cancel(self, reason: str = "cancelled in Python") -> None:
        """Cancels the remaining work. Results that were already accepted are kept."""
        self._is_cancelled = True
        for campaign in self._parts():
            with ignoring("compute/over"):
                campaign.cancel(reason)

    def _schedule(self, change: dict[str, int]) -> None:
        self._changes.update(change)
        for campaign in self._parts():
            campaign._schedule(change)

    def _parts(self) -> list[Campaign]:
        return [*(one.campaign for one in self._reused), *(campaign for campaign, _ in self._sent)]

    def _follow(self) -> Iterator[Result]:
        while self._reused:
            yield from self._follow_reused(self._reused[0])
            self._rejected += self._reused.popleft().rejected
        while self._rejected and self._is_cancelled:
            position = self._rejected.pop()
            yield Result(position, self._inputs[position], error="cancelled", _is_own_failure=False)
        if positions := sorted(set(self._rejected)):
            notify_rejected(len(positions))
            self._sent.append((self._send(positions), positions))
            self._rejected = []
            if self._changes:
                self._sent[-1][0]._schedule(self._changes)
        while self._sent:
            campaign, positions = self._sent[0]
            campaign.progress = self.progress
            while (result := campaign.next_update()) is not None:
                yield self._moved(result, positions[result.index])
            self._sent.popleft()
        self._job.finish()

    def _follow_reused(self, reused: Reused) -> Iterator[Result]:
        def decode(task: Result, positions: Positions) -> list[Result]:
            return [self._moved(task, positions[0] or 0)]

        reused.campaign.progress = self.progress
        while (results := reused.next_results(decode)) is not None:
            yield from results

    def _moved(self, result: Result, position: int) -> Result:
        return replace(result, index=position, input=self._inputs[position])
