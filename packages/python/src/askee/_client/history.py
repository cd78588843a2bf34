"""Remembers a function's recent rounds of calls, as in an optimizer's loop, across `map` calls and executors."""

from __future__ import annotations

import itertools
import math
import numbers
import threading
import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from .._guest.codec import is_a

#: After a longer pause, a function's next round counts as its first.
_PAUSE_SECONDS = 10.0
#: The least work for which a further task is started: about half a second.
_TASK_FUEL = 1e9
#: Tasks up to this size may consist mostly of their imports. A round with fewer tasks finds out.
_SHORT_TASK_FUEL = 4e9


@dataclass
class History:
    """Work is measured in fuel, because volunteers do not report the CPU time of every short task."""

    #: The number of `map` calls and executors that have used the function.
    jobs: int = 0
    #: Whether results were compared with the researcher's own Python (True if one differed).
    outcomes: frozenset[bool] = frozenset()
    #: The number of rounds that have ended.
    rounds: int = 0
    used_at: float = 0.0
    #: The tasks and the fuel of the last round, each divided by its number of calls.
    _last: tuple[float, float] | None = None
    #: The fuel that a task uses before its first call, once two rounds with different batches have shown it.
    _start_fuel: float | None = None
    _scales: Sequence[float] = ()

    def exceeds_range(self, values: Iterable[Any]) -> bool:
        """Whether a value is larger than all earlier ones in its place, and so may be the first to overflow."""
        scales = [_scale(value) for value in values]
        earlier = list(self._scales) if len(self._scales) == len(scales) else [-1.0] * len(scales)
        self._scales = list(map(max, earlier, scales))
        return self._scales != earlier

    def record(self, calls: int, tasks: int, fuel: int) -> None:
        """:param fuel: 0 for a round that did not run as planned"""
        self.rounds += 1
        earlier, self._last = self._last, (tasks / calls, fuel / calls) if fuel else None
        if earlier and self._last and earlier[0] != self._last[0]:
            slope = (earlier[1] - self._last[1]) / (earlier[0] - self._last[0])
            self._start_fuel = min(max(0, slope), earlier[1] / earlier[0], fuel / tasks)

    def useful_tasks(self, calls: int) -> int:
        """Returns how many tasks would each compute for longer than they take to start, if the calls are like the last ones."""
        if self._last is None:
            return calls
        tasks, fuel = (calls * one for one in self._last)
        start = self._start_fuel or 0
        useful = (fuel - tasks * start) / max(_TASK_FUEL, start)
        if self._start_fuel is None and fuel / tasks < _SHORT_TASK_FUEL:
            useful = min(useful, tasks / 2)
        return max(1, math.ceil(useful))


def largest(calls: Sequence[Any], preferred: Sequence[int]) -> int:
    """Returns the position of the call whose arguments have the largest integer or length, if possible a `preferred` one."""
    # Many calls may share one large argument.
    distinct = {id(one): one for call in calls for one in call}
    scales = {key: _scale(one, numbers.Integral, 2) for key, one in distinct.items()}
    return max(
        [*preferred, *range(len(calls))],
        key=lambda at: max([len(calls[at]), *(scales[id(one)] for one in calls[at])]),
    )


def _scale(value: Any, kind: Any = numbers.Real, depth: int = 3) -> Any:
    """Returns the largest number or length in a value. Of a large container, only the first elements count."""
    if is_a(value, "numpy", "timedelta64"):
        # NumPy registers it as an integer, but cannot compare it with a float.
        return 0
    if isinstance(value, kind):
        return abs(value) if value == value else 0  # noqa: PLR0124
    if is_a(value, "numpy", "ndarray"):
        return max(value.size, _scale(value.flat[:100].tolist(), kind, depth))
    if isinstance(value, range):
        return max(abs(value.start), abs(value.stop))
    if isinstance(value, (list, tuple, set, dict)) and depth > 0:
        parts = itertools.islice(value.values() if isinstance(value, dict) else value, 100)
        return max([len(value), *(_scale(one, kind, depth - 1) for one in parts)])
    return len(value) if isinstance(value, (str, bytes)) or is_a(value, "pandas", "DataFrame") else 0


_lock = threading.Lock()
_histories: dict[Any, History] = {}


def history_of(code: Any) -> History:
    """:param code: the result of `Shipment.identify`"""
    with _lock:
        for key in [
            key for key, one in _histories.items() if time.monotonic() - one.used_at > _PAUSE_SECONDS
        ]:
            del _histories[key]
        return _histories.setdefault(code, History(used_at=time.monotonic()))


def remember(code: Any, history: History) -> None:
    """Restarts the pause at the end of a round, which may have taken longer than the pause."""
    with _lock:
        history.used_at = time.monotonic()
        _histories[code] = history
