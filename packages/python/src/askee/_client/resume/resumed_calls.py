"""
Gives a group of function calls the results that earlier runs of the script have left.

`join` finds the earlier campaigns, and `receive` reads them one after another. An item whose earlier result
cannot be used lands in `rejected`, for `Calls` to send again. (`continued_campaign.py` does this for a
compiled program.)
"""

import collections
from collections.abc import Mapping

from ..._campaign import Result
from ..._shipping.shipment import Shipment
from ..answers import has_answers, read_answers
from ..batches import Item
from ..group_campaigns import GroupCampaigns
from ..job import Job
from ..positions import Positions
from ..progress import Progress
from ..request import Submitter
from .continuation import Group, Rejection, Reused


class ResumedCalls:
    """What a group takes over from earlier runs. Without a call of `join`, that is nothing."""

    def __init__(self, job: Job, items: Mapping[int, Item], shipment: Shipment) -> None:
        """:param items: the group's items, by position"""
        #: How a run of the script recognizes these calls. None if the job cannot be continued.
        self.group: Group | None = None
        #: The campaigns of earlier runs that are still to be read.
        self.reused: collections.deque[Reused] = collections.deque()
        #: The items of those campaigns that must be sent again, by position.
        self.rejected: dict[int, Rejection] = {}
        #: The positions of the results whose unseeded numbers a native run would not repeat.
        self.incomparable: set[int] = set()
        self._job = job
        self._items = items
        self._shipment = shipment

    def join(self, submitter: Submitter, group: Group, campaigns: GroupCampaigns) -> None:
        """Queues the campaigns in which earlier runs have sent the items, and adds them to `campaigns`."""
        job = self._job
        self.group = group
        with job.submitting:
            job.continuation.join(submitter, group)
            job.id = job.continuation.id
            # Once the lock is released, another group may make the run leave the job, and take over another.
            is_own_job = job.continuation.is_continued and not job.continuation.is_following
        self.reused += group.reused
        for reused in self.reused:
            campaigns.add(reused.campaign, reused.used_tasks)
        if is_own_job and job.options.priority is not None:
            campaigns.schedule({"priority": job.options.priority})

    def cancel(self, reason: str) -> None:
        # The reading thread may change the queue meanwhile, so it is copied.
        for reused in list(self.reused):
            reused.cancel(reason)

    def should_resend_now(self) -> bool:
        """
        Whether there are rejected items to send before the next earlier campaign is read.

        Further campaigns may reject more items, and one new campaign for all is cheaper. But rejected items
        must not wait behind a campaign that is still running.
        """
        if not self.rejected:
            return False
        if not self.reused:
            return True
        following = self.reused[0]
        return following.is_running and following.is_unread

    def receive(self, progress: Progress | None) -> list[Result]:
        """Returns the reusable results of the next task of `reused[0]`, or none when that campaign ends."""
        reused = self.reused[0]
        reused.campaign.progress = progress
        results = reused.next_results(self._decode)
        if results is None:
            self.rejected.update(self.reused.popleft().rejected)
            return []
        if not reused.has_same_seed:
            self.incomparable.update(result.index for result in results if result._draws)
        return results

    def _decode(self, task: Result, positions: Positions) -> list[Result]:
        # `Reused` drops the results of the items without a position, so a placeholder suffices for them.
        inputs = [
            (-1, None) if position is None else (position, self._items[position].value)
            for position in positions
        ]
        if has_answers(task):
            return read_answers(task.files, inputs, self._shipment.classes)
        error = task.error or "no answer"
        return [Result(position, value, error=error, _is_own_failure=False) for position, value in inputs]
