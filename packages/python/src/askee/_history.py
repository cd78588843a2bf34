"""Remembers a function's recent rounds of calls, as in an optimizer's loop, across `map` calls and executors."""

from __future__ import annotations

import functools
import math
import threading
import time
from dataclasses import dataclass
from typing import Any

#: After a longer pause, a function's next round counts as its first.
_PAUSE_SECONDS = 10.0
#: About half a second of work. Starting a task costs about as much as a shorter one computes.
_TASK_FUEL = 1e9


@dataclass
class History:
    #: The number of `map` calls and executors that have used the function.
    jobs: int = 0
    #: Whether a result has differed from that of the researcher's own Python.
    has_differed: bool = False
    #: The instructions that each call of the last round took. Volunteers do not report the CPU time of every short task.
    fuel_per_call: float | None = None
    used_at: float = 0.0

    def useful_tasks(self, calls: int) -> int:
        """Returns the number of tasks that are worth starting, if the calls are as short as in the last round."""
        return calls if self.fuel_per_call is None else max(1, math.ceil(calls * self.fuel_per_call / _TASK_FUEL))


_lock = threading.Lock()
_histories: dict[Any, History] = {}


def key_of(function: Any) -> Any:
    """Identifies a function, although a library may wrap it anew for each round."""
    while isinstance(function, functools.partial):
        function = function.func
    return getattr(function, "__code__", type(function))


def history_of(function: Any) -> History:
    with _lock:
        for key in [key for key, one in _histories.items() if time.monotonic() - one.used_at > _PAUSE_SECONDS]:
            del _histories[key]
        return _histories.setdefault(key_of(function), History(used_at=time.monotonic()))


def remember(function: Any, history: History) -> None:
    """Restarts the pause at the end of a round, which may have taken longer than the pause."""
    with _lock:
        history.used_at = time.monotonic()
        _histories[key_of(function)] = history
