"""
Decides whether the present run of a script may take over the job of an earlier run.

A run may change that job only after it has *covered* it, which means that the run has submitted every item of
the job that did not fail. `EarlierJob` tracks the items that remain to be covered. `repeat` removes those
that the run submits at the same positions, and `cover` all the rest at once. Items are compared by their
*keys*, which are digests.

The job's *ledger*, a file in Askee's cache, has the key of every item that was ever sent. Which of them the
job still has, and at which positions, is in the names of its tasks, which the agent keeps.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from ..._agent import Agent
from ..._campaign import Campaign, Result
from ..._errors import ignoring
from ..answers import has_answers, read_answers
from ..api import CampaignOverview, CampaignSummary
from ..positions import Positions, parse_positions
from .earlier import GONE, EarlierCampaign
from .ledger import Ledger, Part


class EarlierItem(NamedTuple):
    """Where an earlier run has sent an item."""

    campaign: EarlierCampaign
    task: int
    #: The index among the task's items.
    offset: int

    @property
    def key(self) -> str:
        return self.campaign.part.tasks[self.task][self.offset].key


class EarlierJob:
    """The campaigns of a ledger that the agent still has. No method changes them in the agent."""

    def __init__(self, agent: Agent, ledger: Ledger) -> None:
        self.campaigns = _find_campaigns(agent, ledger)
        #: The positions at which the run has repeated the job's own items.
        self.repeated: set[int] = set()
        self._agent = agent
        #: The items that the run has not had yet, by their positions in the job.
        self._remaining = {
            position: EarlierItem(earlier, task, offset)
            for earlier in self.campaigns
            for task, positions in enumerate(earlier.positions)
            for offset, position in enumerate(positions)
            if position is not None
        }

    @property
    def id(self) -> str:
        return self.campaigns[0].job_id

    @property
    def is_covered(self) -> bool:
        """Whether the run has had all items that the job must keep."""
        return not self._remaining

    def count_shared(self, keys: Iterable[str]) -> int:
        """Returns how many of the remaining items have one of these keys."""
        return len({item.key for item in self._remaining.values()}.intersection(keys))

    def has_in_place(self, keys: Mapping[int, str]) -> bool:
        """Whether the job has each of these items at the same position."""
        return all(self._has(position, key) for position, key in keys.items())

    def repeat(self, keys: Mapping[int, str]) -> None:
        """Records that the run has had those of the items that the job has at the same position."""
        for position, key in keys.items():
            if self._has(position, key):
                del self._remaining[position]
                self.repeated.add(position)

    def cover(self, keys: Iterable[str]) -> bool:
        """
        Ticks off all remaining items, if each either has one of these keys, at any position, or has failed.

        Otherwise it changes nothing and returns False.
        """
        # The empty key marks an item whose file changed while it was sent. Losing it does no harm.
        present = {"", *keys}
        missing = [item for item in self._remaining.values() if item.key not in present]
        if not self._have_failed(missing):
            return False
        self._remaining.clear()
        return True

    def mark_outdated(self, limits: str) -> None:
        """:param limits: the digest of the present run's limits"""
        for earlier in self.campaigns:
            earlier.is_outdated = earlier.part.limits != limits or bool(earlier.overview.get("lostBlocks"))

    def _has(self, position: int, key: str) -> bool:
        return position in self._remaining and self._remaining[position].key == key

    def _have_failed(self, items: Sequence[EarlierItem]) -> bool:
        """Whether each item has failed. One that is still running, or was cancelled, has not."""
        #: By campaign and task, the offsets of the items whose outcome only the task's output shows.
        answered: dict[EarlierCampaign, dict[int, list[int]]] = {}
        for earlier, index, offset in items:
            task = earlier.overview["tasks"][index]
            if task["result"]:
                answered.setdefault(earlier, {}).setdefault(index, []).append(offset)
                continue
            could_not_be_computed = task["state"] == "undecidable" and "failure" in task
            if not could_not_be_computed:
                return False
        return all(self._show_failures(earlier, offsets) for earlier, offsets in answered.items())

    def _show_failures(self, earlier: EarlierCampaign, offsets: dict[int, list[int]]) -> bool:
        """Whether the outputs show a failure at each of the offsets, which are given by task."""
        # Iterating over a `Campaign` would let Ctrl-C cancel it, and mark it as fetched, although it may be
        # another run's. So this one follows no task, and only converts the agent's lines to results.
        decoder = Campaign(self._agent, earlier.submission, [b""] * len(earlier.positions), only=())
        unchecked = dict(offsets)
        for line in self._agent.lines(f"/v1/campaigns/{earlier.id}/results"):
            if line.get("index") not in unchecked:
                continue
            task = line["index"]
            failures = _list_failures(decoder._result(line), len(earlier.positions[task]))
            if not all(failures[offset] for offset in unchecked.pop(task)):
                return False
            if not unchecked:
                return True
        return False


def _list_failures(task: Result, item_count: int) -> list[bool]:
    """Returns for each item of a task whether it has failed."""
    if task.error is None or not has_answers(task):
        return [task.error is not None] * item_count
    results = read_answers(task.files, [(offset, None) for offset in range(item_count)], {})
    return [result._exception is not None for result in results]


def _find_campaigns(agent: Agent, ledger: Ledger) -> list[EarlierCampaign]:
    """Returns the campaign of each submission in the ledger, as far as the agent has it, oldest first."""
    # A script that ended during a submission has recorded only the idempotency key.
    lacks_id = any(part.campaign is None for part in ledger.parts)
    ids_by_key = _ids_by_idempotency_key(agent) if lacks_id else {}
    found = []
    for number, part in enumerate(ledger.parts):
        campaign = part.campaign or ids_by_key.get(part.key)
        if campaign is None:
            continue
        with ignoring(*GONE):
            overview: CampaignOverview = agent.ask("GET", f"/v1/campaigns/{campaign}/overview")
            positions = _fetch_positions(agent, campaign, part)
            is_received = number < ledger.received_parts
            found.append(EarlierCampaign(campaign, part, overview, positions, is_received))
    return found


def _ids_by_idempotency_key(agent: Agent) -> dict[str | None, str]:
    campaigns: list[CampaignSummary] = agent.ask("GET", "/v1/campaigns")
    return {campaign.get("idempotencyKey"): campaign["id"] for campaign in campaigns}


def _fetch_positions(agent: Agent, campaign: str, part: Part) -> list[Positions]:
    """Returns the positions that the job gives to each task's items now."""
    names: list[str | None] | None = agent.ask("GET", f"/v1/campaigns/{campaign}/names").get("names")
    if not names:
        # The tasks of a program's first campaign have no names until the job is continued.
        return [[item.position for item in task] for task in part.tasks]
    # A task without a name that states positions has no item that the job still uses.
    return [
        parse_positions(name or "", len(task)) or [None] * len(task) for name, task in zip(names, part.tasks)
    ]
