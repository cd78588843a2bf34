"""
The campaigns of one group of items, whether this run of the script sends them or an earlier run has.

`join` returns the items that no earlier run has sent, and `receive_reused` reads the results of the others.
An item whose earlier result cannot be used lands in `rejected`, for the caller to `send` again.
"""

import collections
from collections.abc import Callable, Iterable, Mapping, Sequence

from .._campaign import Campaign, Result
from .._errors import AskeeError, ignoring
from .api import Cause, ReusedCampaign, Submission
from .progress import Progress
from .request import Submitter
from .resume.continuation import Continuation, Group
from .resume.reused import Decoder, Reused, is_dated


class GroupCampaigns:
    """One thread sends and reads, while others may call `cancel` and `schedule`."""

    def __init__(self, continuation: Continuation, submitter: Submitter, runs_function: bool) -> None:
        self.all: list[Campaign] = []
        self.submitter = submitter
        #: The campaigns of earlier runs that are still to be read.
        self.reused: collections.deque[Reused] = collections.deque()
        #: The items of those campaigns that must be sent again, by position.
        self.rejected: dict[int, Cause] = {}
        #: The positions of the results whose unseeded numbers a native run would not repeat.
        self.incomparable: set[int] = set()
        #: By the id of a reused campaign, the difference from a native run that has stopped its job.
        self.differences: dict[str, str] = {}
        self._continuation = continuation
        self._runs_function = runs_function
        #: None if the job cannot be continued.
        self._group: Group | None = None
        #: What `schedule` has changed, such as `{"priority": 5}`, which later campaigns get too.
        self._scheduled: dict[str, int] = {}
        #: For the values that the script has received: whether each depends on the date.
        self._datedness: set[bool] = set()

    def join(self, group: Group) -> list[int]:
        """Queues the campaigns in which earlier runs have sent items. Returns the positions of the others."""
        self._group = group
        return self._queue(group, self._continuation.add(self.submitter, group), group.digests)

    def send(self, positions: list[int], post: Callable[[list[int]], Campaign]) -> None:
        """
        Sends items, except for those that turn out to have been sent by another run meanwhile.

        :param post: calls `submit` for the items at the given positions
        """
        while positions:
            try:
                campaign = post(positions)
            except AskeeError as error:
                if error.code != "askee/changed" or self._group is None:
                    raise
                offers = self._continuation.rejoin(self.submitter, self._group, positions)
                positions = self._queue(self._group, offers, positions)
            else:
                self.all.append(campaign)
                if self._scheduled:
                    campaign._schedule(self._scheduled)
                return

    def submit(
        self,
        work: object,
        fields: Mapping[str, object],
        tasks: Sequence[tuple[Sequence[int], Mapping[str, object]]],
    ) -> Submission:
        """See `Continuation.submit`."""
        replaces = [campaign.id for campaign in self.all]
        causes = sorted(
            {self.rejected[at] for positions, _ in tasks for at in positions if at in self.rejected}
        )
        return self._continuation.submit(self.submitter, self._group, work, fields, tasks, replaces, causes)

    def should_resend_now(self) -> bool:
        """
        Whether there are rejected items to send before the next earlier campaign is read.

        Further campaigns may reject more items, and one new campaign for all is cheaper. But rejected items
        must not wait behind a campaign that is still running.
        """
        if not self.rejected:
            return False
        return not self.reused or (self.reused[0].offer["isRunning"] and self.reused[0].is_unread)

    def receive_reused(self, decode: Decoder, progress: Progress | None) -> list[Result]:
        """Returns the reusable results of the next task of `reused[0]`, or none when that campaign ends."""
        reused = self.reused[0]
        reused.campaign.progress = progress
        results = reused.next_results(decode)
        if results is None:
            self.rejected.update(self.reused.popleft().rejected)
            return []
        if not reused.offer["hasSameSeed"]:
            self.incomparable.update(result.index for result in results if result._draws)
        return results

    def note_delivery(self, results: Iterable[Result], is_last: bool) -> None:
        """Once the script has all values, tells the agent if they depend on the date, so that they expire."""
        if self._group is None:
            return
        self._datedness.update(is_dated(one, self._group.reads_clock) for one in results if one.error is None)
        if is_last and True in self._datedness:
            labels = {"receivedDates": "some" if False in self._datedness else "all"}
            for campaign in self.all:
                with ignoring("compute/unknown-campaign"):
                    self.submitter.agent.ask("POST", f"/v1/campaigns/{campaign.id}/annotate", {"job": labels})

    def schedule(self, change: dict[str, int]) -> None:
        """Changes the priority of the campaigns, including later ones, or whether they are on hold."""
        for campaign in self._list_open():
            campaign._schedule(change)
        self._scheduled.update(change)

    def cancel(self, reason: str) -> None:
        self._continuation.is_cancelled = True
        for campaign in self._list_open():
            with ignoring("compute/over"):
                campaign.cancel(reason)

    def _list_open(self) -> list[Campaign]:
        return [campaign for campaign in self.all if not campaign._is_over]

    def _queue(self, group: Group, offers: Iterable[ReusedCampaign], positions: Iterable[int]) -> list[int]:
        """Queues the offered campaigns, and returns the positions that they lack."""
        supplied: set[int] = set()
        for offer in offers:
            reused = Reused(self.submitter.agent, offer, group.reads_clock, self._runs_function)
            self.reused.append(reused)
            self.all.append(reused.campaign)
            supplied |= reused.positions
            if difference := offer.get("difference"):
                self.differences[offer["id"]] = difference
        return [position for position in positions if position not in supplied]
