"""
Sums the verification figures of the campaigns that have supplied a job's results.

Volunteers are not trusted, so the agent's *referee* computes some tasks itself. Such an *audit* finds *lies*,
which are wrong results, and gives a *bound*, `wrongAtMost`, on how many can remain. The agent has these
figures only for whole campaigns. For a job, each campaign's are first restricted to the tasks that the job
has used, and then added up.

The summary has the wording that packages/client/src/confidence.ts gives to that of a single campaign.
"""

from collections.abc import Collection, Mapping
from typing import Any

from .._campaign import Campaign
from .api import CampaignOverview, Confidence
from .progress import count_text

_SUMMED = ("results", "audited", "lies", "recomputed", "wrongAtMost", "refereed", "refereeBudget")


def sum_confidence(
    suppliers: Mapping[Campaign, Collection[int]], has_warnings: bool = False, has_success: bool = True
) -> dict[str, Any] | None:
    """
    Returns the fields of `Confidence` for some tasks of several campaigns, or None if none has figures.

    If any campaign gives no bound, all results count as possibly wrong: `wrongAtMost` equals `results`.

    :param suppliers: by campaign, the indexes of the tasks whose results were delivered
    :param has_warnings: whether results may be wrong although no volunteer has lied
    :param has_success: whether any result is no failure. Otherwise, or with warnings, no bound is stated
    """
    parts: list[Confidence] = []
    has_figures = False
    for campaign, tasks in suppliers.items():
        overview: CampaignOverview = campaign._agent.ask("GET", f"/v1/campaigns/{campaign.id}/overview")
        figures = overview.get("confidence")
        if figures is not None:
            has_figures = True
        accepted = {index for index in tasks if overview["tasks"][index]["result"]}
        if accepted:
            parts.append(_unverified(len(accepted)) if figures is None else _restrict(figures, accepted))
    if not has_figures:
        return None
    # `_restrict` and `_unverified` leave the summary empty, except for the agent's unchanged figures.
    is_one_whole_campaign = len(parts) == 1 and bool(parts[0]["summary"])
    if is_one_whole_campaign and has_success and not has_warnings:
        return dict(parts[0])
    total = dict(parts[0]) if is_one_whole_campaign else _sum(parts)
    if not is_one_whole_campaign and not all(map(_has_bound, parts)):
        total["wrongAtMost"] = total["results"]
    if not has_success:
        conclusion = ". No result is a success"
    elif has_warnings:
        conclusion = ". An audit only repeats a task, so results may still be wrong: see the warnings"
    else:
        conclusion = f"; {_describe_bound(total)}"
    return {**total, "summary": _summarize(total, conclusion)}


def _unverified(count: int) -> Confidence:
    """Returns the figures for results of a campaign that has no referee."""
    return Confidence(
        results=count,
        audited=0,
        lies=0,
        recomputed=0,
        corrected=[],
        wrongAtMost=count,
        refereed=0,
        refereeBudget=0,
        summary="",
    )


def _restrict(figures: Confidence, tasks: Collection[int]) -> Confidence:
    """
    Returns figures for some of a campaign's tasks, assuming that the checks went to the unused tasks first.

    For example, a job uses 70 of 100 results, and 40 were audited. The 30 unused results may all be among the
    audited ones, so only 10 audits count. All wrong results may be among the 70, so `wrongAtMost` stays,
    unless it exceeds 70.
    """
    count = len(tasks)
    unused = figures["results"] - count
    if unused <= 0:
        return figures
    restricted = figures.copy()
    restricted["results"] = count
    restricted["audited"] = max(0, figures["audited"] - unused)
    restricted["recomputed"] = max(0, figures["recomputed"] - unused)
    restricted["refereed"] = max(0, figures["refereed"] - unused)
    restricted["wrongAtMost"] = min(count, figures["wrongAtMost"])
    restricted["own"] = min(count, figures.get("own", 0))
    restricted["corrected"] = [index for index in figures["corrected"] if index in tasks]
    restricted["summary"] = ""
    return restricted


def _sum(parts: Collection[Mapping[str, Any]]) -> dict[str, Any]:
    total: dict[str, Any] = {name: sum(part[name] for part in parts) for name in _SUMMED}
    total["corrected"] = [index for part in parts for index in part["corrected"]]
    if own := sum(part.get("own", 0) for part in parts):
        total["own"] = own
    if hosts := sorted({host for part in parts for host in part.get("faultyHosts", ())}):
        total["faultyHosts"] = hosts
    return total


def _has_bound(figures: Mapping[str, Any]) -> bool:
    """Whether `wrongAtMost` promises anything. "At most 80 wrong" does not, if only 80 can be wrong."""
    if figures["wrongAtMost"] < 1:
        return True
    # The results that the referee has computed itself cannot be wrong.
    possibly_wrong = figures["results"] - figures["refereed"]
    return bool(figures["wrongAtMost"] < possibly_wrong)


def _summarize(total: Mapping[str, Any], conclusion: str) -> str:
    """
    Puts the figures into words.

    For example: "20 of 100 results audited, 0 lies found, 0 results recomputed; with 95 % confidence at most
    12 wrong results can remain."
    """
    if total["results"] == 0:
        return "No result has been received."
    checks = (
        f"{total['audited']} of {count_text(total['results'], 'result')} audited, "
        f"{count_text(total['lies'], 'lie')} found, {count_text(total['recomputed'], 'result')} recomputed"
    )
    if total["corrected"]:
        checks += f", {len(total['corrected'])} corrected"
    sentences = [f"{checks}{conclusion}."]
    if total.get("own"):
        own = count_text(total["own"], "result")
        sentences.append(f"Your own computers alone, which are trusted not to cheat, computed {own}.")
    if "faultyHosts" in total:
        hosts = count_text(len(total["faultyHosts"]), "host")
        sentences.append(f"{hosts} of a cluster gave wrong results: see faultyHosts, and ask its operator.")
    return " ".join(sentences)


def _describe_bound(total: Mapping[str, Any]) -> str:
    if not _has_bound(total):
        return "too few were audited to give a bound on wrong results"
    if total["wrongAtMost"] == 0 and total["refereed"] >= total["results"]:
        return "no wrong result can remain"
    return f"with 95 % confidence at most {count_text(total['wrongAtMost'], 'wrong result')} can remain"
