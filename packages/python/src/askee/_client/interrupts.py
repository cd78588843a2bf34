"""
Tells the researcher which campaigns go on after Ctrl-C or the end of the script, and how to cancel them.

The agent runs a campaign whether or not this process waits for it. So each is tracked from its submission to
its end, and those that still run are logged when Ctrl-C interrupts this package or a notebook's cell, and at
exit. If Ctrl-C has ended the script, the campaigns of Python functions are cancelled instead.

Messages to the researcher call a campaign a "job", as the `askee jobs` command does.
"""

import atexit
import contextlib
import logging
import sys
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from .._agent import Agent
from .._errors import AskeeError
from .api import CampaignSummary
from .progress import find_ipython_shell

_LOG = logging.getLogger("askee")
#: How many characters of a campaign's id a message shows.
_SHORT_ID_LENGTH = 12


class _Tracked(NamedTuple):
    id: str
    agent: Agent
    #: False for a compiled program.
    runs_function: bool


#: The campaigns whose end this process has not seen, by id.
_unfinished: dict[str, _Tracked] = {}


def track(campaign: str, agent: Agent, runs_function: bool) -> None:
    """Includes the campaign with this id in the reports until `untrack`, and installs their hooks."""
    _unfinished[campaign] = _Tracked(campaign, agent, runs_function)
    # `_leave_unfinished` must run before the exit handler that removes a remote agent's tunnel (remote.py).
    # `atexit` runs the newest handler first, so `_leave_unfinished` is registered anew each time.
    atexit.unregister(_leave_unfinished)
    atexit.register(_leave_unfinished)
    # A cell may be interrupted outside this package, as in `concurrent.futures.wait`.
    shell = find_ipython_shell()
    if shell is not None:
        shell.events.register("post_run_cell", _after_cell)


def untrack(campaign: str) -> None:
    _unfinished.pop(campaign, None)


def cancel(campaign: str, agent: Agent, reason: str) -> None:
    """Cancels and untracks a campaign. Tells the researcher only if Ctrl-C has caused the cancellation."""
    is_handling_interrupt = isinstance(sys.exception(), KeyboardInterrupt)
    # After Ctrl-C, the script must end without waiting for a stopped agent.
    ask = agent.ask_once if is_handling_interrupt or has_uncaught_interrupt() else agent.ask
    ask("POST", f"/v1/campaigns/{campaign}/cancel", {"reason": reason, "outputs": "omitted"})
    untrack(campaign)
    if is_handling_interrupt:
        _LOG.warning("Job %s was cancelled", campaign[:_SHORT_ID_LENGTH])


@contextlib.contextmanager
def reporting_interrupts() -> Iterator[None]:
    """Reports the campaigns that go on if Ctrl-C interrupts the block."""
    try:
        yield
    except KeyboardInterrupt as interrupt:
        _report(interrupt)
        raise


def has_uncaught_interrupt() -> bool:
    """Whether the last exception that nothing has caught was Ctrl-C."""
    return isinstance(getattr(sys, "last_value", None), KeyboardInterrupt)


def _after_cell(result: object) -> None:
    """IPython calls this with the `ExecutionResult` of each cell."""
    error = getattr(result, "error_in_exec", None)
    if isinstance(error, KeyboardInterrupt):
        _report(error)


def _report(interrupt: KeyboardInterrupt) -> None:
    """Logs the status of each running campaign."""
    # An interrupt may pass through nested `reporting_interrupts` blocks. A mark prevents a second report.
    if "_askee_reported" in vars(interrupt):
        return
    vars(interrupt)["_askee_reported"] = True
    for campaign, status in _list_running():
        _log_status(campaign, status)


def _leave_unfinished() -> None:
    """Cancels the function calls of a script that Ctrl-C has ended, and reports all work that goes on."""
    is_interrupted = has_uncaught_interrupt()
    for campaign, status in _list_running():
        should_cancel = is_interrupted and campaign.runs_function
        if should_cancel and _try_to_cancel(campaign):
            continue
        _log_status(campaign, status)


def _try_to_cancel(campaign: _Tracked) -> bool:
    try:
        cancel(campaign.id, campaign.agent, "its script was interrupted")
    except AskeeError:
        return False
    _LOG.warning("Job %s was cancelled, because its script has ended", campaign.id[:_SHORT_ID_LENGTH])
    return True


def _log_status(campaign: _Tracked, status: str) -> None:
    """Logs a line such as "Job 1a2b goes on unless it is cancelled: askee jobs cancel 1a2b (with ...)"."""
    name = campaign.id[:_SHORT_ID_LENGTH]
    _LOG.warning(
        "Job %s %s unless it is cancelled: askee jobs cancel %s (with your --data or --host)",
        name,
        status,
        name,
    )


def _list_running() -> Iterator[tuple[_Tracked, str]]:
    """Yields each campaign that may have unfinished tasks, with the words for `_log_status`."""
    # Other threads may track and untrack campaigns meanwhile.
    campaigns = list(_unfinished.values())
    running = _fetch_running(campaign.agent for campaign in campaigns)
    for campaign in campaigns:
        summaries = running.get(campaign.agent.control)
        if summaries is None:
            # The campaign's agent has not responded, for example because it is stopped.
            yield campaign, "goes on whenever its agent runs,"
        elif (summary := summaries.get(campaign.id)) is not None and _has_unfinished_tasks(summary):
            yield campaign, "stays held" if summary.get("held") else "goes on"


def _has_unfinished_tasks(summary: CampaignSummary) -> bool:
    if summary["state"] != "running":
        return False
    # An undecided task has ended too, although without an accepted result.
    ended_count = summary["accepted"] + summary["undecided"]
    return ended_count < summary["tasks"]


def _fetch_running(agents: Iterable[Agent]) -> dict[object, dict[str, CampaignSummary]]:
    """Returns the running campaigns by id, for the socket of each agent that responds."""
    # Several `Agent` objects may stand for the same agent, which is asked only once.
    by_socket = {agent.control: agent for agent in agents}
    running: dict[object, dict[str, CampaignSummary]] = {}
    for socket, agent in by_socket.items():
        with contextlib.suppress(AskeeError):
            listed: list[CampaignSummary] = agent.ask_once("GET", "/v1/campaigns?state=running")
            running[socket] = {summary["id"]: summary for summary in listed}
    return running
