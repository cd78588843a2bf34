"""Turns the options of `map` and `Executor` into the request for a campaign."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from ._agent import Agent
from ._errors import AskeeError
from ._inputs import listed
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
class InvitedWork:
    purpose: str
    kind: str
    #: The highest limits of the valid invitations to this work. None if there is no invitation or the agent is too old.
    invited: Allowance | None


@dataclass(frozen=True)
class Options:
    """The options that `askee.map` and `Executor` share. `askee.map` documents them."""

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
    files: Sequence[str | os.PathLike[str]] = ()
    modules: Sequence[Any] = ()
    runtime: str | os.PathLike[str] | None = None
    local: bool = False
    batch_size: int | None = None
    progress: bool = True

    def __post_init__(self) -> None:
        if self.time is not None and self.wall_seconds is not None:
            raise AskeeError("askee/limit", "give time= or wall_seconds=, not both")
        if self.time is not None:
            seconds_of(self.time)
        for name in ("files", "modules"):
            object.__setattr__(self, name, listed(name, getattr(self, name)))
        if self.batch_size is not None and self.batch_size < 1:
            raise AskeeError("askee/limit", f"batch_size: expected at least 1, received {self.batch_size}")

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


def invited_work(agent: Agent, options: Options) -> InvitedWork:
    """Determines a campaign's purpose and kind. One that is not given comes from the valid invitations, which must agree."""
    purpose, kind = options.purpose, options.kind
    valid = [one for one in agent.ask("GET", "/v1/invitations") if one["id"].startswith(options.invitation or "")]
    found = [one for one in valid if purpose in (None, one["purpose"])]
    found = [one for one in found if kind in one["kinds"]] or found
    kinds = list(dict.fromkeys(kind for one in found for kind in one["kinds"]))
    if purpose is None:
        if not found:
            text = "say what the work is for with purpose=, or invite volunteers first: askee invite create"
            raise AskeeError("askee/which-invitation", text)
        if len({one["purpose"] for one in found}) > 1:
            names = ", ".join(f"{one['id'][:8]} ({one['purpose']})" for one in found)
            raise AskeeError("askee/which-invitation", f"there are several invitations: name one with invitation=. They are {names}")
        if kind not in kinds and not (kind is None and len(kinds) == 1):
            raise AskeeError("askee/which-kind", f"the invitation asks for {', '.join(kinds)}: choose one of these with kind=")
        purpose = found[0]["purpose"]
    kind = kind or (kinds[0] if len(kinds) == 1 else "scientific-compute")
    limits = [one["limits"] for one in found if kind in one["kinds"] and "limits" in one]
    if not limits:
        return InvitedWork(purpose, kind, None)
    hours = max(one["maxDurationHours"] for one in limits)
    return InvitedWork(purpose, kind, Allowance(max(one["ramMbMax"] for one in limits), hours * 3600))


def default_allowance(work: InvitedWork) -> Allowance:
    """Returns a task's default memory and CPU time: the invitation's limits, capped at the maximum for this kind of work."""
    if work.invited is None:
        return _DEFAULT_ALLOWANCE
    seconds = min(work.invited.seconds, _KIND_HOURS[work.kind] * 3600)
    return Allowance(min(work.invited.memory_mb, MAX_MEMORY_MB), seconds)
