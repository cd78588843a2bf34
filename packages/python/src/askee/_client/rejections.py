"""
Passes the verdicts on a job's results from the run that has sent it to whoever fetches them later.

That run stores with the agent which results it has rejected. If it ends too early for that, a later reader
takes its place: see packages/jobs/src/results/unchecked.ts.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from .._agent import Agent
from .._campaign import Campaign, Result
from .._errors import escape_controls, ignoring


def reject(result: Result, reason: str) -> Result:
    """Turns a successful result into a failure, which has neither its value nor its output."""
    return replace(result, error=reason, stdout=b"", files={}, _value=(), _rejection=reason)


def with_origins(task: Result, calls: list[Result]) -> list[Result]:
    """Notes in the results of a task's calls where the agent has them."""
    if task._origin is None:
        return calls
    return [replace(one, _origin=task._origin._replace(call=at)) for at, one in enumerate(calls)]


def store_rejections(agent: Agent, results: Iterable[Result]) -> None:
    """Sends the verdicts that differ from those that the agent has."""
    changes: dict[str, list[Mapping[str, object]]] = {}
    for result in results:
        if (origin := result._origin) and result._rejection != origin.rejection:
            call = {} if origin.call is None else {"call": origin.call}
            change = {"task": origin.task, **call, "reason": result._rejection}
            changes.setdefault(origin.campaign, []).append(change)
    for campaign, rejections in changes.items():
        with ignoring("compute/unknown-campaign"):
            agent.ask("POST", f"/v1/campaigns/{campaign}/annotate", {"rejections": rejections})


def has_report(result: Result) -> bool:
    """Whether the call may have lacked something."""
    return bool(result._missed_paths or result._listed_folders or result._missed_variables)


def mark_checked(campaigns: Iterable[Campaign]) -> None:
    """Records that all reports of the campaigns were examined."""
    for campaign in campaigns:
        # If this fails, a later reader checks the reports again.
        labels = {"unchecked": None}
        campaign._agent.try_ask("POST", f"/v1/campaigns/{campaign.id}/annotate", {"job": labels})


def apply_stored_rejection(result: Result) -> Result:
    reason = result._origin and result._origin.rejection
    return reject(result, escape_controls(reason)) if reason else result
