"""Finds the campaigns of a script's earlier runs at the agent, and reads the results that can be reused."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from ..._agent import Agent
from ..._campaign import Campaign, Result
from ..._errors import AskeeError, ignoring
from ..._guest.random import SHARED_DRAWS
from ..._guest.wire import CALL_RAISED
from ..api import CampaignOverview, CampaignSummary, OutputFormat, TaskOverview
from ..positions import Positions
from .ledger import Part

#: The error codes for a campaign that the agent no longer has.
GONE = ("control/not-found", "compute/unknown-campaign")

#: Returns a result for each item of a task, given their present positions.
Decoder = Callable[[Result, Positions], "list[Result]"]


@dataclass(eq=False)
class EarlierCampaign:
    """A campaign of an earlier run that the agent still has."""

    id: str
    job_id: str
    part: Part
    output_format: OutputFormat
    is_running: bool
    #: The indexes of the tasks that have a result or may get one.
    usable_tasks: list[int]
    #: Whether the present list of items begins with the list that the earlier run had.
    is_extended: bool = False


def find_campaigns(agent: Agent, parts: Sequence[Part], limits: str) -> Iterator[EarlierCampaign]:
    """
    Yields the campaign of each part that the agent still has.

    A running campaign is cancelled if it has lost data or has other limits. Its unfinished tasks are then
    not usable, and so are sent again.

    :param limits: the digest of the present run's limits
    """
    # A script that ended during a submission has recorded only the idempotency key.
    ids_by_key = _ids_by_idempotency_key(agent) if any(part.campaign is None for part in parts) else {}
    for part in parts:
        campaign = part.campaign or ids_by_key.get(part.key)
        if campaign is None:
            continue
        try:
            overview = _fetch_overview(agent, campaign)
            if overview["state"] == "running" and (part.limits != limits or overview.get("lostBlocks")):
                _cancel(agent, campaign)
                overview = _fetch_overview(agent, campaign)
        except AskeeError as error:
            if error.code not in GONE:
                raise
            continue
        labels = overview.get("job", {})
        is_running = overview["state"] == "running"
        yield EarlierCampaign(
            id=campaign,
            job_id=labels.get("id", campaign),
            part=part,
            output_format=labels.get("format", "program"),
            is_running=is_running,
            usable_tasks=[task["index"] for task in overview["tasks"] if _is_usable(task, is_running)],
        )


def _ids_by_idempotency_key(agent: Agent) -> dict[str | None, str]:
    campaigns: list[CampaignSummary] = agent.ask("GET", "/v1/campaigns")
    return {campaign.get("idempotencyKey"): campaign["id"] for campaign in campaigns}


def _fetch_overview(agent: Agent, campaign: str) -> CampaignOverview:
    overview: CampaignOverview = agent.ask("GET", f"/v1/campaigns/{campaign}/overview")
    return overview


def _cancel(agent: Agent, campaign: str) -> None:
    request = {"reason": "replaced by a later run of its script", "outputs": "omitted"}
    with ignoring("compute/over"):
        agent.ask("POST", f"/v1/campaigns/{campaign}/cancel", request)


def _is_usable(task: TaskOverview, is_campaign_running: bool) -> bool:
    if task["result"]:
        return task["result"]["trap"] is None
    return is_campaign_running and task["state"] != "undecidable"


class Reused:
    """Reads the results that a group needs from an earlier campaign."""

    def __init__(
        self,
        agent: Agent,
        earlier: EarlierCampaign,
        wanted: Mapping[int, Positions],
        seed: int,
        runs_function: bool,
    ) -> None:
        #: The present positions of the items, by the index of their task.
        self.wanted = wanted
        #: The positions of the items that must be sent again.
        self.rejected: list[int] = []
        self.is_running = earlier.is_running
        self.is_unread = True
        self.has_same_seed = earlier.part.seed == seed
        task_count = len(earlier.part.tasks)
        submitted = {"id": earlier.id, "kind": earlier.output_format, "advice": {}}
        self.campaign = Campaign(agent, submitted, [b""] * task_count, runs_function, only=wanted)
        self._agent = agent
        self._earlier = earlier
        self._runs_function = runs_function
        self._has_call_raised = False
        self._awaited_tasks = set(wanted)
        #: Whether reading stops before the campaign ends, since nothing waits for the tasks of other items.
        self._ends_early = earlier.is_running and len(wanted) < task_count

    def next_results(self, decode: Decoder) -> list[Result] | None:
        """Waits for a task, and returns those of its results that are reused. Returns None after the last."""
        self.is_unread = False
        task = self._next_task()
        if task is None:
            self._finish()
            return None
        self._awaited_tasks.discard(task.index)
        if self._runs_function and task._exit_code == CALL_RAISED:
            self._has_call_raised = True
        positions = self.wanted[task.index]
        sent_items = self._earlier.part.tasks[task.index]
        # If the job was ended after this run began, the user wants nothing more to be sent.
        is_final = self.is_running and not task._is_own_failure
        results = []
        for result, position, sent in zip(decode(task, positions), positions, sent_items):
            if position is None:
                continue
            if is_final or self._is_reusable(result, sent.position):
                results.append(result)
            else:
                self.rejected.append(position)
        return results

    def _next_task(self) -> Result | None:
        if self._ends_early and not self._awaited_tasks:
            return None
        with ignoring(*GONE):
            return self.campaign.next_update()
        return None

    def _is_reusable(self, result: Result, earlier_position: int) -> bool:
        if result.error is not None:
            return False
        if not result._draws:
            return True
        # Unseeded numbers depend on the position and on all items. A script that changes its items expects
        # new ones.
        if result.index != earlier_position:
            return False
        return self.has_same_seed or (self._earlier.is_extended and result._draws != SHARED_DRAWS)

    def _finish(self) -> None:
        """Rejects the items of the tasks that never arrived."""
        self.campaign._stop_following()
        for task in sorted(self._awaited_tasks):
            self.rejected += [position for position in self.wanted[task] if position is not None]
        self._awaited_tasks.clear()
        if self._has_call_raised:
            # Those calls are sent again or no longer wanted, so the queue must not count them as failed.
            labels = {"okExit": [CALL_RAISED]}
            with contextlib.suppress(AskeeError):
                self._agent.ask("POST", f"/v1/campaigns/{self._earlier.id}/annotate", {"job": labels})
