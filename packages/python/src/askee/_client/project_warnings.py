"""Logs what the agent knows about the whole project: warnings about its volunteers, alarms and expiries."""

import contextlib
import logging
import time
import weakref
from collections.abc import Callable, Iterator
from typing import Any

from .._agent import Agent
from .._errors import AskeeError

_LOG = logging.getLogger("askee")
#: Anybody can issue a warning about a volunteer, so only a few are logged.
_MAX_VOLUNTEER_WARNINGS = 3
_MAX_ALARMS = 5
_MAX_EXPIRIES = 5
#: Each call of an executor can be a campaign, and three requests would be a large part of its cost.
_MIN_INTERVAL_SECONDS = 5.0

#: The expiries that this process has logged. A script with many calls would otherwise repeat them for a week.
_logged_expiries: set[tuple[str, int]] = set()


class _State:
    """What the campaigns of one `map` or executor have logged."""

    def __init__(self) -> None:
        self.issuers: set[str] = set()
        self.alarms: set[str] = set()
        #: When the agent was last asked because a campaign had ended.
        self.asked_at_end = float("-inf")


_states: weakref.WeakKeyDictionary[Agent, _State] = weakref.WeakKeyDictionary()


def log_project_warnings(agent: Agent, clear_progress: Callable[[], None], is_end: bool = False) -> None:
    """
    Logs each message once for a `map` or an executor, which has its own `agent`.

    :param is_end: whether a campaign has ended. If another one has just ended, the agent is not asked again
    """
    state = _states.setdefault(agent, _State())
    if is_end:
        now = time.monotonic()
        if now - state.asked_at_end < _MIN_INTERVAL_SECONDS:
            return
        state.asked_at_end = now
    for message in _new_messages(agent, state):
        clear_progress()
        _LOG.warning("%s", message)


def _new_messages(agent: Agent, state: _State) -> Iterator[str]:
    for warning in _ask(agent, "/v1/volunteer-warnings", {"warnings": []})["warnings"]:
        if warning["issuer"] not in state.issuers and len(state.issuers) < _MAX_VOLUNTEER_WARNINGS:
            state.issuers.add(warning["issuer"])
            yield warning["message"]
    for alarm in _ask(agent, "/v1/alarms", []):
        if alarm["id"] not in state.alarms and len(state.alarms) < _MAX_ALARMS:
            state.alarms.add(alarm["id"])
            computer = alarm["name"] or alarm["node"]
            yield f"an alarm about {computer!r} is open ({alarm['kind']}). Decide with: askee alarms"
    for expiry in _ask(agent, "/v1/expiries", [])[:_MAX_EXPIRIES]:
        if (key := (expiry["id"], expiry["at"])) not in _logged_expiries:
            _logged_expiries.add(key)
            yield expiry["message"]


def _ask(agent: Agent, path: str, default: Any) -> Any:
    # The job itself reports an agent that has stopped.
    with contextlib.suppress(AskeeError):
        return agent.ask("GET", path)
    return default
