"""
Builds the job of the present run: its id, its ledger, its layout, and its copies from other jobs.

`continuation.py` decides which job that is, and explains the terms.
"""

import contextlib
import itertools
import time
from collections.abc import Container, Mapping, Sequence
from dataclasses import dataclass, field

from ..._agent import Agent
from ..._errors import AskeeError, ignoring
from .earlier import GONE, EarlierCampaign
from .earlier_job import EarlierItem, EarlierJob
from .layout import Layout
from .ledger import Ledger, LineKind, open_ledgers
from .notices import notify
from .reuse import ReusableItems, WantedTasks, group_by_task


@dataclass
class _Pending:
    """What a run has sent and reused while it followed a job, which its own job has yet to get."""

    #: By campaign of the interim job, the positions of each task's items.
    tasks: dict[str, Sequence[Sequence[int]]] = field(default_factory=dict)
    #: The lines that wait for the ledger of the run's job. A separate ledger would hide the followed job from
    #: a later run.
    ledger_lines: list[tuple[LineKind, object]] = field(default_factory=list)
    #: The items that followed jobs have supplied, by position.
    items: dict[int, EarlierItem] = field(default_factory=dict)


class OwnJob:
    """Changes only the run's own job, and postpones every change while the run follows an earlier one."""

    def __init__(self) -> None:
        #: The id of the job that the run submits to, once it has one. It is never that of a followed job.
        self.id: str | None = None
        #: The name under which the ledger is filed. Empty before the first group.
        self.work = ""
        #: The job that the run follows or has taken over; None for a new one.
        self.earlier: EarlierJob | None = None
        #: The series that a new job joins, so that the jobs' common name selects the last run.
        self.series: str | None = None
        self.has_copies = False
        self.reusable = ReusableItems()
        self._ledger: Ledger | None = None
        self._is_ledger_broken = False
        self._is_labelled = False
        self._layout = Layout()
        self._pending = _Pending()

    @property
    def is_following(self) -> bool:
        return self.earlier is not None and not self.earlier.is_covered

    def follow(self, agent: Agent, job: EarlierJob) -> None:
        """Makes the items of a claimed job available, and takes the job over if the run has covered it."""
        # The job may have been filed under the script's earlier path.
        job.ledger.move(self.work)
        self.earlier, self._ledger = job, job.ledger
        self.series = job.series
        for earlier in job.campaigns:
            self._layout.add(earlier.id, earlier.positions)
        self.take_over_if_covered(agent, job)
        self.reusable.add_own_job(job)

    def take_over_if_covered(self, agent: Agent, job: EarlierJob) -> None:
        """Once the job is known to be this run's, makes it the job that the run submits to."""
        if job.is_covered:
            self.id = job.id
            # Only the items that were repeated in place keep their positions. `place` assigns the others.
            self._layout.vacate_all_but(job.repeated)
            for earlier in job.campaigns:
                earlier.take_over(agent)

    def leave(self, job: EarlierJob) -> None:
        """Stops following the job. The run's own job will get copies of the results that were reused."""
        self.earlier, self._ledger = None, None
        self.reusable, self._layout = ReusableItems(), Layout()
        for earlier in job.campaigns:
            earlier.is_foreign = True

    def place(self, agent: Agent, items: Mapping[int, EarlierItem]) -> dict[EarlierCampaign, WantedTasks]:
        """
        Gives earlier items their positions in the job, and returns the job's tasks that have them.

        It omits an item that cannot be copied from its job, or whose task's name would become too long.
        """
        placed: dict[EarlierCampaign, WantedTasks] = {}
        new_keys = []
        for source, tasks in group_by_task(items).items():
            own = self._find_or_copy(agent, source) if source.is_foreign else source
            if own is None:
                continue
            for task, positions in tasks.items():
                if own is not source and not own.overview["tasks"][task]["result"]:
                    continue
                self._layout.vacate(position for position in positions if position is not None)
                if self._layout.assign(own.id, task, positions):
                    # Two other jobs may each have a copy of one campaign, and supply items of the same task.
                    before = placed.setdefault(own, {}).get(task, positions)
                    placed[own][task] = [old if new is None else new for old, new in zip(before, positions)]
                    added = (
                        EarlierItem(own, task, at) for at, new in enumerate(positions) if new is not None
                    )
                    new_keys += [item.key for item in added if not item.is_in_use]
        if self.is_following:
            self._pending.items.update(items)
        elif new_keys:
            self.append("reused", new_keys)
        return placed

    def vacate(self, positions: Sequence[int]) -> None:
        """Marks the items at these positions as unused."""
        self._layout.vacate(positions)
        for position in positions:
            self._pending.items.pop(position, None)

    def add_campaign(self, agent: Agent, campaign: str, tasks: Sequence[Sequence[int]]) -> None:
        """:param tasks: the positions of each task's items"""
        is_first = self.id is None
        self.id = self.id or campaign
        if not self.is_following:
            self._layout.add(campaign, tasks)
            self.publish(agent)
            return
        self._pending.tasks[campaign] = tasks
        if is_first:
            _label(agent, campaign, {"series": self.series})

    def catch_up(self, agent: Agent, run_keys: Container[str]) -> None:
        """
        Once the run follows no job, gives its own job all that was sent and reused meanwhile.

        :param run_keys: the keys of all items that the run has had
        """
        if self.is_following:
            return
        pending, self._pending = self._pending, _Pending()
        for campaign, tasks in pending.tasks.items():
            if self.earlier is not None:
                with ignoring(*GONE):
                    agent.ask("POST", f"/v1/campaigns/{campaign}/annotate", {"job": {"id": self.id}})
            self._layout.vacate(itertools.chain.from_iterable(tasks))
            self._layout.add(campaign, tasks)
        for kind, value in pending.ledger_lines:
            self.append(kind, value)
        foreign = {position: item for position, item in pending.items.items() if item.campaign.is_foreign}
        placed = self.place(agent, foreign)
        tasks_placed = [task for tasks in placed.values() for task in tasks.values()]
        lacking = len(foreign) - sum(position is not None for task in tasks_placed for position in task)
        if lacking:
            notify(
                f"This run's job lacks {lacking} of the results so far, which the earlier job has or still "
                "computes. For a job with all results, pass resume=False"
            )
        sent = (item for own, tasks in placed.items() for task in tasks for item in own.part.tasks[task])
        if any(item.key not in run_keys for item in sent):
            notify(
                "A reused task also has calls of the earlier job that this run has not made. For a job "
                "and a record without them, pass resume=False"
            )

    def publish(self, agent: Agent) -> None:
        """Stores the items' new positions with the agent, and marks this job as the script's last run."""
        if self.is_following:
            return
        self._layout.publish(agent)
        if self.id is not None and self.series is not None and not self._is_labelled:
            self._is_labelled = True
            _label(agent, self.id, {"series": self.series, "lastRun": time.time_ns() // 1_000_000})

    def append(self, kind: LineKind, value: object = None) -> None:
        """Writes a line to the ledger, which a new job creates on first use."""
        # A "received" line is about the followed job too. All other lines describe the interim job.
        if self.is_following and kind != "received":
            self._pending.ledger_lines.append((kind, value))
            return
        if self._is_ledger_broken:
            return
        try:
            self._ledger = self._ledger or open_ledgers().create(self.work)
            self._ledger.append(kind, value)
        except OSError as error:
            self.stop_recording(error)

    def stop_recording(self, error: OSError) -> None:
        self._is_ledger_broken = True
        notify(
            "Running the script again will not continue this job, "
            f"because Askee's cache cannot be written: {error}"
        )

    def _find_or_copy(self, agent: Agent, foreign: EarlierCampaign) -> EarlierCampaign | None:
        """Returns the job's campaign with the same tasks. None means that the agent has refused a copy."""
        if self.reusable.has_counterpart(foreign):
            return self.reusable.counterpart(foreign)
        copy = self.reusable.copy(agent, foreign, self.id)
        if copy is not None:
            self.id = self.id or copy.id
            self.has_copies = True
            self._layout.add(copy.id, copy.positions)
            self.append("copy", [vars(copy.part), copy.is_received])
        return copy


def _label(agent: Agent, campaign: str, labels: Mapping[str, object]) -> None:
    # Without these labels, only the jobs' common name is ambiguous.
    with contextlib.suppress(AskeeError):
        agent.ask("POST", f"/v1/campaigns/{campaign}/annotate", {"job": labels})
