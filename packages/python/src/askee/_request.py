"""Turns the options of `map` and `Executor` into the request for a campaign."""

from __future__ import annotations

import os
from dataclasses import dataclass
from typing import Any

from ._errors import AskeeError
from ._invitation import InvitedWork
from ._limits import FUEL_PER_SECOND, MAX_MEMORY_MB, MIB, Allowance, Duration, Limits, seconds_of

MAX_TASKS = 100_000
#: The limits of a default consent in earlier versions.
BASELINE = Allowance(256, 3600)
#: The limits of a default invitation.
_DEFAULT_ALLOWANCE = Allowance(2048, 8 * 3600)
_KIND_HOURS = {"ml-training": 24, "data-processing": 8, "scientific-compute": 48}
#: Without a deadline, a campaign ends after this long without progress.
_STALL_MINUTES = 7 * 24 * 60


@dataclass(frozen=True)
class CampaignOptions:
    """The options of `askee.map` that configure the campaign. `askee.map` documents them."""

    invitation: str | None = None
    purpose: str | None = None
    kind: str | None = None
    f: int = 1
    engines: str = "any"
    assurance: str = "audited"
    referee: bool = True
    referee_budget: float | None = None
    time: Duration | None = None
    memory_mb: int | None = None
    output_kb: int | None = None
    fuel: float | None = None
    wall_seconds: int | None = None
    deadline_minutes: int | None = None
    data: str | os.PathLike[str] | None = None
    control: str | os.PathLike[str] | None = None

    def __post_init__(self) -> None:
        if self.time is not None and self.wall_seconds is not None:
            raise AskeeError("askee/limit", "give time= or wall_seconds=, not both")
        if self.time is not None:
            seconds_of(self.time)

    @property
    def seconds(self) -> float | None:
        return self.wall_seconds if self.time is None else seconds_of(self.time)

    @property
    def replicas(self) -> int:
        """How many volunteers a task needs."""
        return 2 * self.f + 1 if self.assurance == "strict" else self.f + 1

    def limits(self, work: InvitedWork, memory_mb: int, default_seconds: float, default_output_kb: int) -> Limits:
        seconds = default_seconds if self.seconds is None else self.seconds
        fuel = int(seconds * FUEL_PER_SECOND if self.fuel is None else self.fuel)
        # Adaptive campaigns rely on a single volunteer only for outputs up to 1 MiB.
        default = 1024 if self.assurance == "adaptive" else default_output_kb
        return Limits(memory_mb, seconds, fuel, default if self.output_kb is None else self.output_kb, work.invited)

    def request(self, work: InvitedWork, module: str, limits: Limits, is_older_agent: bool = False) -> dict[str, Any]:
        """Builds the body of a campaign request, without its inputs."""
        request = {
            "purpose": work.purpose,
            "kind": work.kind,
            "module": module,
            "resources": limits.resources(),
            "f": self.f,
            "engines": self.engines,
            "assurance": "strict" if is_older_agent and self.assurance == "audited" else self.assurance,
            "deadlineMs": (self.deadline_minutes or (8 * 60 if is_older_agent else _STALL_MINUTES)) * 60_000,
            "minReputation": 0,
        }
        if is_older_agent:
            return request
        if not self.referee:
            request["referee"] = False
        if self.referee_budget is not None:
            request["refereeBudget"] = self.referee_budget
        # Volunteers of earlier versions take only work whose limits they allow in full, so they are asked for less.
        baseline = {
            "memoryBytes": min(limits.memory_mb, self.memory_mb or BASELINE.memory_mb) * MIB,
            "wallTimeMs": int(min(limits.seconds, self.seconds or BASELINE.seconds) * 1000),
        }
        start = "progress" if self.deadline_minutes is None else "submission"
        return {**request, "limits": "ceilings", "baseline": baseline, "deadlineFrom": start}


def default_allowance(work: InvitedWork) -> Allowance:
    """
    Returns a task's default limits on memory and CPU time.

    They are the invitation's limits, capped at the maximum that this kind of work may use.
    """
    if work.invited is None:
        return _DEFAULT_ALLOWANCE
    seconds = min(work.invited.seconds, _KIND_HOURS[work.kind] * 3600)
    return Allowance(min(work.invited.memory_mb, MAX_MEMORY_MB), seconds)
