"""
Passes the warnings about unsent paths from the run that has sent a job to whoever fetches its results later.

Only that run knows its folder and its `files`, so it stores its findings in the label `unsentPaths` of the
job's campaigns. If it ended too early for that, a later reader can only list the paths that tasks missed.
`askee results` does the same, in apps/cli/src/commands/jobs/job-warnings.ts.
"""

import logging
import warnings
from collections.abc import Iterable

from .._campaign import Campaign, Result
from .._errors import ResultDiffersWarning, escape_controls
from .api import JobLabels

#: The agent accepts no more warnings in the label.
_MAX_LISTED = 10


def store_warnings(campaigns: Iterable[Campaign], explanations: Iterable[str]) -> None:
    """Records that the campaigns' paths were looked up. No explanation means that no task lacked one."""
    labels = {"unsentPaths": list(dict.fromkeys(explanations))[:_MAX_LISTED]}
    for campaign in campaigns:
        # Without the label, a later reader says that the paths were not checked.
        campaign._agent.try_ask("POST", f"/v1/campaigns/{campaign.id}/annotate", {"job": labels})


def repeat_warnings(results: Iterable[tuple[Result, JobLabels]]) -> bool:
    """Warns about the paths that these results' tasks may have lacked. Returns whether there were any."""
    explanations: dict[str, None] = {}
    unchecked: dict[str, None] = {}
    for result, labels in results:
        if "unsentPaths" in labels:
            explanations.update(dict.fromkeys(labels["unsentPaths"]))
        else:
            unchecked.update(dict.fromkeys(result._missed_paths))
    if unchecked:
        more = len(unchecked) - _MAX_LISTED
        logging.getLogger("askee").warning(
            "Tasks looked in vain for %s%s. Whether you have such a file and did not send it was not "
            "checked. To check that, repeat the command or script that sent the job",
            ", ".join(map(repr, list(unchecked)[:_MAX_LISTED])),
            f" and {more} more" if more > 0 else "",
        )
    for explanation in list(explanations)[:_MAX_LISTED]:
        warning = ResultDiffersWarning(f"a result may be wrong: {escape_controls(explanation)}")
        # Without a registry, the warning appears for each fetch.
        warnings.warn_explicit(warning, ResultDiffersWarning, "<askee>", 0, "__main__")
    return bool(explanations or unchecked)
