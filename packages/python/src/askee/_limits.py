"""The limits of one task, and advice for a task that exceeded them. This mirrors packages/jobs/src/campaign/limits.ts."""

from __future__ import annotations

import datetime
import math
import re
from dataclasses import dataclass
from typing import Any, Union

from ._errors import AskeeError

#: Text such as "1h30m", a number of seconds, or a timedelta.
Duration = Union[str, float, datetime.timedelta]

MIB = 1024 * 1024
MAX_MEMORY_MB = 4096
MAX_OUTPUT_KB = 1024 * 1024
#: The maximum that volunteers with earlier versions accept.
DEFAULT_OUTPUT_KB = 16_384
MAX_SECONDS = 48 * 3600
#: Twenty times what a fast machine uses, so that the time limit is reached first.
FUEL_PER_SECOND = 10**12

_AMOUNT = r"(\d+(?:\.\d+)?)\s*"
_DURATION = re.compile(rf"(?:{_AMOUNT}d\s*)?(?:{_AMOUNT}h\s*)?(?:{_AMOUNT}m(?:in)?\s*)?(?:{_AMOUNT}s)?", re.IGNORECASE)


@dataclass(frozen=True)
class Allowance:
    """The limits on the memory and the CPU time of one task."""

    memory_mb: int
    seconds: float


def seconds_of(time: Duration) -> float:
    seconds = 0.0
    if isinstance(time, datetime.timedelta):
        seconds = time.total_seconds()
    elif not isinstance(time, str):
        seconds = time
    elif found := _DURATION.fullmatch(time.strip()):
        seconds = sum(float(amount or 0) * unit for amount, unit in zip(found.groups(), (86_400, 3600, 60, 1)))
    if not 1 <= seconds <= MAX_SECONDS:
        raise AskeeError("askee/limit", f"time: expected 1s to 48h, such as '45s', '90m' or '1h30m'; received {time!r}")
    return seconds


def duration_text(seconds: float) -> str:
    """Formats a duration, rounded to seconds, as text such as "1h30m"."""
    minutes, rest = divmod(round(seconds), 60)
    parts = zip((*divmod(minutes, 60), rest), "hms")
    return "".join(f"{amount}{unit}" for amount, unit in parts if amount) or "0s"


@dataclass(frozen=True)
class Limits:
    memory_mb: int
    seconds: float
    fuel: int
    output_kb: int
    #: The limits in the researcher's invitation.
    invited: Allowance | None

    def resources(self) -> dict[str, Any]:
        """Returns the limits in the format of the agent's API. Raises `AskeeError` if they exceed the invitation's."""
        invited = self.invited
        if invited is not None and self.memory_mb > invited.memory_mb:
            text = f"memory_mb={self.memory_mb}, but your invitation asks volunteers for only {invited.memory_mb} MiB"
            raise AskeeError("askee/limit", f"{text}. Lower it, or invite them again with --ram-mb {self.memory_mb}")
        if invited is not None and self.seconds > invited.seconds:
            asked, allowed = duration_text(self.seconds), duration_text(invited.seconds)
            text = f"time='{asked}', but your invitation asks volunteers for only {allowed}"
            hours = math.ceil(self.seconds / 3600)
            raise AskeeError("askee/limit", f"{text}. Lower it, or invite them again with --task-hours {hours}")
        return {
            "fuel": str(self.fuel),
            "memoryBytes": self.memory_mb * MIB,
            "outputBytes": self.output_kb * 1024,
            "wallTimeMs": int(self.seconds * 1000),
        }

    def trap_text(self, trap: str, cpu_time_ms: float | None) -> str:
        """Explains a trap to the user, and names the option that avoids it."""
        if trap == "out-of-fuel":
            after = "" if cpu_time_ms is None else f" after {duration_text(cpu_time_ms / 1000)} of CPU time"
            more = f"fuel=1e{min(18, len(str(self.fuel - 1)) + 1)}"
            return f"it used all its fuel and was not done{after}: allow more with {more}, or leave fuel= out"
        if trap == "output-too-large":
            advice = f"allow more with output_kb={MAX_OUTPUT_KB}" if self.output_kb < MAX_OUTPUT_KB else "split its input"
            return f"it exceeded its output limit: {advice}"
        if trap == "stack-overflow":
            return "stack overflow: its calls were nested too deeply"
        if trap == "unreachable":
            return f"it aborted: a failed check, abort, a panic, or no memory left. Only if it ran out of memory: {self._memory_advice()}"
        return f"the program crashed ({trap})"

    def advice(self, cause: str) -> str:
        """Returns advice for the user on a task that volunteers could not compute."""
        return {
            "time": self._time_advice(),
            "memory": self._memory_advice(),
            "volunteer-time": "It needs a volunteer who allows longer tasks, or a smaller input",
            "volunteer-memory": "It needs a volunteer who allows more memory, or a smaller input",
            "module": "Check the program with askee wasm check; the volunteers may need a newer version of Askee",
        }.get(cause, "Try the program on this machine with askee run --local")

    def _memory_advice(self) -> str:
        had, more = f"It had {self.memory_mb} MiB", min(2 * self.memory_mb, MAX_MEMORY_MB)
        allowed = more if self.invited is None else self.invited.memory_mb
        if more <= self.memory_mb:
            return f"{had}, which is the maximum"
        if allowed > self.memory_mb:
            return f"{had}; to allow more: memory_mb={min(more, allowed)}"
        return f"{had}, all that your invitation asks for; to allow more, invite volunteers with --ram-mb {more}"

    def _time_advice(self) -> str:
        had, more = f"It had {duration_text(self.seconds)} of CPU time", min(max(2 * self.seconds, 60), MAX_SECONDS)
        allowed = more if self.invited is None else self.invited.seconds
        if min(more, allowed) > self.seconds:
            return f"{had}; to allow more: time='{duration_text(min(more, allowed))}'"
        return f"{had}, all that your invitation or Askee allows: split its input"
