"""Lists the campaigns of one group of calls, whether this run of the script sent them or an earlier run."""

from .._campaign import Campaign


class GroupCampaigns:
    """A group's campaigns so far, and the schedule that applies to all of them."""

    def __init__(self) -> None:
        self.all: list[Campaign] = []
        #: By campaign, the indexes of the tasks whose results were returned.
        self.suppliers: dict[Campaign, set[int]] = {}
        #: What `schedule` has changed, such as `{"priority": 5}`.
        self._scheduled: dict[str, int] = {}

    def add(self, campaign: Campaign, used_tasks: set[int]) -> None:
        """:param used_tasks: the campaign's entry in `suppliers`, which its reader goes on filling"""
        self.all.append(campaign)
        self.suppliers[campaign] = used_tasks

    def schedule(self, change: dict[str, int]) -> None:
        """Changes the priority of the campaigns, or whether they are on hold."""
        for campaign in self.all:
            campaign._schedule(change)
        self._scheduled.update(change)

    def repeat_schedule(self, campaign: Campaign) -> None:
        """Applies the earlier calls of `schedule` to a new campaign."""
        if self._scheduled:
            campaign._schedule(self._scheduled)
