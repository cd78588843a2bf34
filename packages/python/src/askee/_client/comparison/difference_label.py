"""
Stores the difference that has stopped a job with the agent, as the label `difference` of its campaigns.

No reader then hands out their values, until a later run accepts the difference or no longer finds it.
"""

from collections.abc import Iterable

from ..._agent import Agent
from ..._errors import ResultDiffers, escape_controls

#: Keeps the lists of campaigns small.
_MAX_LENGTH = 1000


def store_difference(agent: Agent, campaigns: Iterable[str], difference: str) -> None:
    """An empty text removes the label."""
    labels = {"difference": difference[:_MAX_LENGTH]}
    for campaign in campaigns:
        agent.try_ask("POST", f"/v1/campaigns/{campaign}/annotate", {"job": labels})


def create_error(difference: str, is_stored: bool) -> ResultDiffers:
    remedy = 'run it again with compare="warn" or compare="off"'
    if is_stored:
        remedy += ". Its finished results are stored, and are then delivered without being computed again"
    return ResultDiffers(
        "askee/result-differs",
        f"{escape_controls(difference)}\nThe job was stopped, because its values may be wrong. "
        f"If you expect a difference, as in a chaotic simulation, {remedy}",
    )
