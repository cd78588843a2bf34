"""Tells the user what becomes of this process's campaigns after Ctrl-C, and when the process exits."""

from __future__ import annotations

import atexit
import contextlib
import logging
import sys
from collections.abc import Iterator
from typing import Any

from .._agent import Agent
from .._errors import AskeeError

_LOG = logging.getLogger("askee")
#: The campaigns whose end this process has not seen: each with its agent, and whether it runs a function.
_unfinished: dict[str, tuple[Agent, bool]] = {}


def track(campaign: str, agent: Agent, runs_function: bool) -> None:
    _unfinished[campaign] = agent, runs_function
    # Handlers run in reverse order, and this one needs the tunnel to a remote agent.
    atexit.unregister(_leave_unfinished)
    atexit.register(_leave_unfinished)
    # A cell may be interrupted outside this package, as in `concurrent.futures.wait`.
    shell = sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None
    if shell is not None:
        shell.events.register("post_run_cell", _after_cell)


def untrack(campaign: str) -> None:
    _unfinished.pop(campaign, None)


def cancel(campaign: str, agent: Agent, reason: str) -> None:
    """Cancels a campaign, and reports that if Ctrl-C is the cause."""
    agent.ask("POST", f"/v1/campaigns/{campaign}/cancel", {"reason": reason, "outputs": "omitted"})
    untrack(campaign)
    if isinstance(sys.exc_info()[1], KeyboardInterrupt):
        _LOG.warning("Job %s was cancelled", campaign[:12])


@contextlib.contextmanager
def reporting_interrupts() -> Iterator[None]:
    """Reports the campaigns that go on if Ctrl-C interrupts the block."""
    try:
        yield
    except KeyboardInterrupt as interrupt:
        _report(interrupt)
        raise


def _after_cell(result: Any) -> None:
    if isinstance(getattr(result, "error_in_exec", None), KeyboardInterrupt):
        _report(result.error_in_exec)


def _report(interrupt: KeyboardInterrupt) -> None:
    """Reports each interrupt once, however many blocks it leaves."""
    if "_askee_reported" not in vars(interrupt):
        vars(interrupt)["_askee_reported"] = True
        for campaign, _, _, status in _list_running():
            _log_status(campaign, status)


def _log_status(campaign: str, status: str) -> None:
    name = campaign[:12]
    _LOG.warning(
        "Job %s %s unless it is cancelled: askee jobs cancel %s (with your --data or --host)",
        name,
        status,
        name,
    )


def _list_running() -> Iterator[tuple[str, Agent, bool, str]]:
    """Yields each campaign with undecided tasks: its id, its agent, whether it runs a function, and its status as text."""
    unfinished = dict(_unfinished)
    known = {}
    for agent in {agent.control: agent for agent, _ in unfinished.values()}.values():
        with contextlib.suppress(AskeeError):
            known.update({one["id"]: one for one in agent.ask("GET", "/v1/campaigns")})
    for campaign, (agent, runs_function) in unfinished.items():
        one = known.get(campaign)
        if one is None:
            yield campaign, agent, runs_function, "goes on whenever its agent runs,"
        elif one["state"] == "running" and one["accepted"] + one["undecided"] < one["tasks"]:
            yield campaign, agent, runs_function, "stays held" if one.get("held") else "goes on"


def _leave_unfinished() -> None:
    """Cancels the function calls of a script that Ctrl-C has ended, and reports other work that outlives the process."""
    is_interrupted = isinstance(getattr(sys, "last_value", None), KeyboardInterrupt)
    for campaign, agent, runs_function, status in _list_running():
        if is_interrupted and runs_function:
            with contextlib.suppress(AskeeError):
                cancel(campaign, agent, "its script was interrupted")
                _LOG.warning("Job %s was cancelled, because its script has ended", campaign[:12])
                continue
        _log_status(campaign, status)
