"""
Chooses the earlier task that supplies each item of a run, from the run's own job or from other jobs.

Another job is never changed. The agent *copies* its campaign into the run's job, which then uses some of the
copy's tasks. So each job has all of its results, and deleting one job does not affect the other.

A job begins to use a task only if the run has all of that task's items. A task is verified and recorded as a
whole, so an item that the user has removed would otherwise appear in the job's record.
"""

import itertools
from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, field, replace

from ..._agent import Agent
from ..._errors import AskeeError
from ..api import CampaignOverview
from ..request import RESTART_ERRORS
from .earlier import EarlierCampaign
from .earlier_job import EarlierItem, EarlierJob
from .group import Group
from .ledger import open_ledgers
from .notices import notify
from .search import MAX_OTHER_JOBS

#: By the index of an earlier task, the present position of each of its items, or None for an unwanted one.
WantedTasks = dict[int, list["int | None"]]


@dataclass
class Selection:
    """The earlier items that were chosen for one group."""

    #: By position.
    items: dict[int, EarlierItem] = field(default_factory=dict)
    #: How many items were passed over, because their tasks have items that the run lacks.
    declined: int = 0


class ReusableItems:
    """The items that earlier runs have sent, and that no group of this run has taken yet."""

    def __init__(self) -> None:
        #: By key, the places where an item was sent, the preferred one first.
        self._offers: dict[str, list[EarlierItem]] = {}
        #: The campaigns of the run's job, by the key of their submission, which a copy has in common with its
        #: original. None stands for a copy that has failed.
        self._own: dict[str, EarlierCampaign | None] = {}
        #: The names of the ledgers whose jobs were added.
        self._ledgers: set[str] = set()

    def add_own_job(self, job: EarlierJob) -> None:
        """Adds the job that the run follows or has taken over. Call this before other jobs are added."""
        self._ledgers.add(job.ledger.name)
        self._own.update({earlier.part.key: earlier for earlier in job.campaigns})
        # An item stays in the task that the job uses for it.
        self._offer(sorted(_list_items(job), key=lambda item: not item.is_in_use))

    def add_other_job(self, job: EarlierJob) -> None:
        """Adds the finished items of a job that stays as it is."""
        if job.ledger.name in self._ledgers:
            return
        self._ledgers.add(job.ledger.name)
        for earlier in job.campaigns:
            earlier.is_foreign = True
        self._offer(_list_items(job))

    def find_other_jobs(self, agent: Agent, work: str, group: Group) -> None:
        """Adds the jobs that have any of the group's items that are not on offer yet."""
        missing = {key for key in group.keys.values() if key not in self._offers}
        for ledger in itertools.islice(open_ledgers().find(work, missing, self._ledgers), MAX_OTHER_JOBS):
            if ledger.has_only_stale_results():
                self._ledgers.add(ledger.name)
            elif not ledger.keys.isdisjoint(missing):
                self.add_other_job(EarlierJob(agent, ledger))
                missing = {key for key in missing if key not in self._offers}

    def take(self, keys: Mapping[int, str], run_keys: Container[str]) -> Selection:
        """
        Removes a group's items from those on offer, and chooses a task for each.

        :param run_keys: the keys of all items that the run has had, including the group's
        """
        selection = Selection()
        verdicts: dict[tuple[EarlierCampaign, int], bool] = {}

        def may_use(item: EarlierItem) -> bool:
            earlier, task, _ = item
            if (earlier, task) not in verdicts:
                is_used = not earlier.is_foreign and any(at is not None for at in earlier.positions[task])
                verdicts[earlier, task] = is_used or all(
                    sent.key in run_keys for sent in earlier.part.tasks[task]
                )
            return verdicts[earlier, task]

        for position, key in keys.items():
            offers = self._offers.pop(key, [])
            chosen = next(filter(may_use, offers), None)
            if chosen is not None:
                selection.items[position] = chosen
            elif offers:
                selection.declined += 1
        return selection

    def has_counterpart(self, earlier: EarlierCampaign) -> bool:
        """Whether the run's job has this campaign's original or a copy, or has failed to get one."""
        return earlier.part.key in self._own

    def counterpart(self, earlier: EarlierCampaign) -> EarlierCampaign | None:
        return self._own[earlier.part.key]

    def copy(self, agent: Agent, earlier: EarlierCampaign, job_id: str | None) -> EarlierCampaign | None:
        """
        Copies another job's campaign into the run's job. Returns None, and says why, if the agent refuses.

        :param job_id: None if the copy begins the run's job
        """
        copy = None
        try:
            request = {} if job_id is None else {"job": job_id}
            copy_id = agent.ask("POST", f"/v1/campaigns/{earlier.id}/copy", request)["id"]
            overview: CampaignOverview = agent.ask("GET", f"/v1/campaigns/{copy_id}/overview")
        except AskeeError as error:
            if error.code in RESTART_ERRORS:
                raise
            notify(
                f"The results of job {earlier.job_id[:12]} cannot be reused, and are computed again: {error}"
            )
        else:
            copy = EarlierCampaign(
                copy_id,
                replace(earlier.part, campaign=copy_id),
                overview,
                positions=[[None] * len(task) for task in earlier.part.tasks],
                is_received=earlier.is_received,
                is_taken_over=True,
            )
        self._own[earlier.part.key] = copy
        return copy

    def _offer(self, items: Iterable[EarlierItem]) -> None:
        for item in items:
            self._offers.setdefault(item.key, []).append(item)


def group_by_task(items: Mapping[int, EarlierItem]) -> dict[EarlierCampaign, WantedTasks]:
    """:param items: by position"""
    wanted: dict[EarlierCampaign, WantedTasks] = {}
    for position, (earlier, task, offset) in items.items():
        tasks = wanted.setdefault(earlier, {})
        if task not in tasks:
            tasks[task] = [None] * len(earlier.part.tasks[task])
        tasks[task][offset] = position
    return wanted


def _list_items(job: EarlierJob) -> list[EarlierItem]:
    """Returns the items of the job's usable tasks, with the newest campaign first."""
    return [
        EarlierItem(earlier, task, offset)
        for earlier in reversed(job.campaigns)
        for task in earlier.usable_tasks()
        for offset in range(len(earlier.part.tasks[task]))
    ]
