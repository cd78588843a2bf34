"""
Decides whether the present run of a script may take over the job of an earlier run.

A run may change that job only after it has *covered* it, which means that the run has submitted every item of
the job that did not fail. `EarlierJob` tracks the items that remain to be covered. Items are compared by
their *keys*, which are digests. Suppose that the job has the items a, b and c, and that c has failed:

- `repeat({0: a})` removes a from the remaining items, since the job has a at position 0 too.
- `cover([b, a, d])` removes all remaining items at once, since the run lacks only the failed c.
- `cover([a, c])` changes nothing, since the job would lose b.

The job's *ledger*, a file in Askee's cache, has the key of every item that was ever sent. The names of the
job's tasks, which the agent keeps, say which items the job still has, and at which positions.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple
from urllib.parse import urlencode

from ..._agent import Agent
from ..._campaign import Campaign, Result
from ..._errors import ignoring
from ..answers import has_answers, read_answers
from ..api import CampaignOverview, CampaignSummary, TaskOverview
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

    @property
    def is_in_use(self) -> bool:
        """Whether its job had a position for it when the present run found the job."""
        return self.campaign.positions[self.task][self.offset] is not None


class EarlierJob:
    """The campaigns of a ledger that the agent still has. No method changes them in the agent."""

    def __init__(self, agent: Agent, ledger: Ledger) -> None:
        self.ledger = ledger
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
    def series(self) -> str:
        """The id of the first job that the script has sent with some of the same items."""
        labels = (earlier.overview.get("job", {}) for earlier in self.campaigns)
        return next(filter(None, (one.get("series") for one in labels)), self.id)

    @property
    def is_covered(self) -> bool:
        """Whether the run has had all items that the job must keep."""
        return not self._remaining

    def has_in_place(self, keys: Mapping[int, str]) -> bool:
        """Whether the job has each of these items at the same position."""
        return all(self._has(position, key) for position, key in keys.items())

    def repeat(self, keys: Mapping[int, str]) -> None:
        """Removes from the remaining items each one that `keys` has at the same position."""
        for position, key in keys.items():
            if self._has(position, key):
                del self._remaining[position]
                self.repeated.add(position)

    def cover(self, keys: Iterable[str]) -> bool:
        """
        Removes all remaining items, if each either has one of these keys, at any position, or has failed.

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
        """
        Marks the campaigns whose unfinished tasks must be sent again.

        :param limits: the digest of the present run's limits
        """
        for earlier in self.campaigns:
            has_other_limits = earlier.part.limits != limits
            has_lost_data = bool(earlier.overview.get("lostBlocks"))
            earlier.is_outdated = has_other_limits or has_lost_data

    def _has(self, position: int, key: str) -> bool:
        return position in self._remaining and self._remaining[position].key == key

    def _have_failed(self, items: Sequence[EarlierItem]) -> bool:
        """Whether all these items have failed. A running or cancelled item has not failed."""
        # A task without a result shows its failure in the overview. A task with a result may have both
        # failed and successful items, so its output must be read.
        needing_output: dict[EarlierCampaign, list[EarlierItem]] = {}
        for item in items:
            task = item.campaign.overview["tasks"][item.task]
            if task["result"]:
                needing_output.setdefault(item.campaign, []).append(item)
            elif not _could_not_be_computed(task):
                return False
        return all(
            self._outputs_show_failures(earlier, its_items) for earlier, its_items in needing_output.items()
        )

    def _outputs_show_failures(self, earlier: EarlierCampaign, items: Iterable[EarlierItem]) -> bool:
        """Reads the campaign's outputs from the agent, and returns whether all these items have failed."""
        unchecked_offsets: dict[int, list[int]] = {}
        for item in items:
            unchecked_offsets.setdefault(item.task, []).append(item.offset)
        # This `Campaign` serves only to convert the agent's lines to results, so it needs no real inputs.
        # Iterating over it would let Ctrl-C cancel what may be another run's job, and mark that as fetched.
        placeholder_inputs = [b""] * len(earlier.positions)
        decoder = Campaign(self._agent, earlier.submission, placeholder_inputs, only=())
        for line in self._agent.lines(f"/v1/campaigns/{earlier.id}/results"):
            if line.get("index") not in unchecked_offsets:
                continue
            task = line["index"]
            has_failed = _list_failures(decoder._result(line), len(earlier.positions[task]))
            offsets = unchecked_offsets.pop(task)
            if not all(has_failed[offset] for offset in offsets):
                return False
            if not unchecked_offsets:
                return True
        # The agent has sent no output for some task, so its items are not known to have failed.
        return False


def _could_not_be_computed(task: TaskOverview) -> bool:
    """Whether a task has ended without a result through a failure of its own, and not by a cancellation."""
    return task["state"] == "undecidable" and "failure" in task


def _list_failures(task: Result, item_count: int) -> list[bool]:
    """Returns for each item of a task whether it has failed."""
    if task.error is None:
        return [False] * item_count
    if not has_answers(task):
        # The task has failed as a whole.
        return [True] * item_count
    # Some call has raised an exception, and the answers say which.
    results = read_answers(task.files, [(offset, None) for offset in range(item_count)], {})
    return [result._exception is not None for result in results]


def _find_campaigns(agent: Agent, ledger: Ledger) -> list[EarlierCampaign]:
    """Returns the campaign of each submission in the ledger, as far as the agent has it, oldest first."""
    # A script that ended during a submission has recorded only the idempotency key.
    found = []
    for number, part in enumerate(ledger.parts):
        campaign = part.campaign or _find_by_idempotency_key(agent, part.key)
        if campaign is None:
            continue
        with ignoring(*GONE):
            overview: CampaignOverview = agent.ask("GET", f"/v1/campaigns/{campaign}/overview")
            positions = _fetch_positions(agent, campaign, part)
            # A run has received the results of the oldest `received_parts` submissions.
            is_received = number < ledger.received_parts or part.key in ledger.received_copies
            found.append(EarlierCampaign(campaign, part, overview, positions, is_received))
    return found


def _find_by_idempotency_key(agent: Agent, key: str) -> str | None:
    campaigns: list[CampaignSummary] = agent.ask("GET", f"/v1/campaigns?{urlencode({'jobsOf': key})}")
    return next((campaign["id"] for campaign in campaigns if campaign.get("idempotencyKey") == key), None)


def _fetch_positions(agent: Agent, campaign: str, part: Part) -> list[Positions]:
    """Returns the positions that the job gives to each task's items now."""
    names: list[str | None] | None = agent.ask("GET", f"/v1/campaigns/{campaign}/names").get("names")
    if not names:
        # The tasks of a program's first campaign have no names until the job is continued.
        return [[item.position for item in task] for task in part.tasks]
    return [_positions_in_name(name, len(items)) for name, items in zip(names, part.tasks)]


def _positions_in_name(name: str | None, item_count: int) -> Positions:
    """Returns the positions in a name such as `0-2,9`. With any other name, or none, all items are unused."""
    unused = [None] * item_count
    return parse_positions(name or "", item_count) or unused
