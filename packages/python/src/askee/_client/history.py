"""
Remembers a function's recent rounds, across `map` calls and executors.

A round is one group of calls, such as one step of an optimizer's loop. The history of a function's rounds
informs two decisions about its next one:

- How many tasks it gets. Each task must first start an interpreter, so short calls are better off in few
  tasks: `record` and `useful_tasks`.
- Whether, and in which calls, it is compared with a native run. The sandbox has lower limits, so
  large inputs deserve a comparison most: `exceeds_range` and `largest`.

Work is measured in fuel, the sandbox's count of executed instructions, because short tasks report no CPU
time. The estimates assume that all calls of a function cost the same:

    fuel of a round = tasks * fuel to start a task + calls * fuel to compute a call

Divided by the number of calls, this is a straight line whose slope is the fuel to start a task:

    fuel per call = tasks per call * fuel to start a task + fuel to compute a call

Each round gives one point on the line, so two rounds with different batch sizes give the slope.

The scale of a value is the largest number or length in it: 500 for `[3, -500]`, and 4 for `"text"`.
"""

import itertools
import math
import numbers
import threading
import time
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from .._guest.codec_base import UserValue, is_a

#: After a longer pause, a function's next round counts as its first.
_PAUSE_SECONDS = 10.0
#: The least work for which a further task is started: about half a second.
_TASK_FUEL = 1e9
#: A task with less fuel than this may spend most of it on its imports.
_SHORT_TASK_FUEL = 4e9
#: How many elements of a container `_scale` inspects.
_INSPECTED_ELEMENTS = 100


class _RoundCost(NamedTuple):
    """The cost of a round, as a point on the line in the module's docstring."""

    tasks_per_call: float
    fuel_per_call: float


@dataclass
class History:
    """Describes one function's rounds. The callers update `jobs` and `outcomes` themselves."""

    #: The number of `map` calls and executors that have used the function.
    jobs: int = 0
    #: The answers so far to "did this result differ from a native run?". Empty before any comparison.
    outcomes: frozenset[bool] = frozenset()
    #: The number of rounds that have ended.
    rounds: int = 0
    #: The `time.monotonic()` at which the history was created, or its last round ended.
    used_at: float = 0.0
    #: None before the first round, and if the cost of the last one is unknown.
    _last_cost: _RoundCost | None = None
    #: The fuel that a task uses before its first call, once two rounds with different batches have shown it.
    _start_fuel: float | None = None
    #: The largest scale so far of each value that `exceeds_range` gets.
    _scales: Sequence[float] = ()

    def has_always_agreed(self) -> bool:
        """Whether results were compared with a native run, and none of them differed."""
        was_compared = bool(self.outcomes)
        has_differed = any(self.outcomes)
        return was_compared and not has_differed

    def exceeds_range(self, values: Iterable[object]) -> bool:
        """
        Records the scales of a round's values, and returns whether one is the largest so far at its position.

        Such a value may be the first to reach a limit of the sandbox.

        :param values: the function's variables and sample arguments, in the same order in each round
        """
        scales = [_scale(value, numbers.Real, depth=3) for value in values]
        if len(self._scales) == len(scales):
            earlier = list(self._scales)
        else:
            # No earlier round matches these values. No scale is negative, so each value exceeds -1.
            earlier = [-1.0] * len(scales)
        self._scales = [max(old, new) for old, new in zip(earlier, scales)]
        has_grown = self._scales != earlier
        return has_grown

    def record(self, calls: int, tasks: int, fuel: int) -> None:
        """
        Adds a round that has ended.

        :param fuel: the total of all tasks, or 0 if it is unknown, as when batches had to be sent again
        """
        self.rounds += 1
        earlier = self._last_cost
        latest = _RoundCost(tasks / calls, fuel / calls) if fuel else None
        self._last_cost = latest
        if earlier is None or latest is None:
            return
        tasks_change = earlier.tasks_per_call - latest.tasks_per_call
        if tasks_change == 0:
            # Rounds with the same batch size give no slope.
            return
        slope = (earlier.fuel_per_call - latest.fuel_per_call) / tasks_change
        # Real calls vary in cost, so the slope may be negative, or more than a whole task has used.
        earlier_fuel_per_task = earlier.fuel_per_call / earlier.tasks_per_call
        latest_fuel_per_task = fuel / tasks
        self._start_fuel = min(max(0, slope), earlier_fuel_per_task, latest_fuel_per_task)

    def useful_tasks(self, calls: int) -> int:
        """
        Estimates among how many tasks the calls can be divided, so that each computes longer than it starts.

        Without a last round to estimate from, each call may have its own task.
        """
        if self._last_cost is None:
            return calls
        # The totals for these calls, if their batches had the same size as in the last round.
        expected_tasks = calls * self._last_cost.tasks_per_call
        expected_fuel = calls * self._last_cost.fuel_per_call
        # Until the cost of a start is measured, all fuel counts as computing.
        start_fuel = self._start_fuel or 0
        computing_fuel = expected_fuel - expected_tasks * start_fuel
        least_computing_per_task = max(_TASK_FUEL, start_fuel)
        task_count = computing_fuel / least_computing_per_task
        if self._start_fuel is None and expected_fuel / expected_tasks < _SHORT_TASK_FUEL:
            # Such short tasks may do little but start. Halving their number lets `record` measure the slope.
            task_count = min(task_count, expected_tasks / 2)
        return max(1, math.ceil(task_count))


_lock = threading.Lock()
#: The keys identify the functions' code, as `Shipment.identify` returns it.
_histories: dict[Hashable, History] = {}


def history_of(code: Hashable) -> History:
    """Returns the history of a function's code, which is new if the function has not been used recently."""
    with _lock:
        now = time.monotonic()
        expired = [key for key, history in _histories.items() if now - history.used_at > _PAUSE_SECONDS]
        for key in expired:
            del _histories[key]
        return _histories.setdefault(code, History(used_at=now))


def remember(code: Hashable, history: History) -> None:
    """Stores a history again when its round ends, because it may have expired during a long round."""
    with _lock:
        history.used_at = time.monotonic()
        _histories[code] = history


def largest(calls: Sequence[Sequence[object]], preferred: Sequence[int]) -> int:
    """
    Returns the position of the call whose arguments have the largest integer or length.

    :param calls: the arguments of each call
    :param preferred: the positions that win a tie, such as those that are compared anyway
    """
    # Many calls may share one large argument, which is measured only once.
    distinct = {id(argument): argument for arguments in calls for argument in arguments}
    scales = {key: _scale(argument, numbers.Integral, depth=2) for key, argument in distinct.items()}

    def scale_of_call(position: int) -> float:
        arguments = calls[position]
        return max([len(arguments), *(scales[id(argument)] for argument in arguments)])

    # Of several equal candidates, `max` returns the first.
    return max([*preferred, *range(len(calls))], key=scale_of_call)


def _scale(value: UserValue, number_type: type[UserValue], depth: int) -> float:
    """
    Returns the largest number or length in a user's value.

    :param number_type: `numbers.Real`, or `numbers.Integral` to ignore floats
    :param depth: how many levels of containers are searched
    """
    if is_a(value, "numpy", "timedelta64"):
        # NumPy registers it as an integer, but cannot compare it with a float.
        return 0
    if isinstance(value, number_type):
        is_nan = value != value  # noqa: PLR0124
        magnitude: float = 0 if is_nan else abs(value)
        return magnitude
    if is_a(value, "numpy", "ndarray"):
        size: int = value.size
        return max(size, _scale(value.flat[:_INSPECTED_ELEMENTS].tolist(), number_type, depth))
    if isinstance(value, range):
        return max(abs(value.start), abs(value.stop))
    if isinstance(value, (list, tuple, set, dict)) and depth > 0:
        elements = value.values() if isinstance(value, dict) else value
        inspected = itertools.islice(elements, _INSPECTED_ELEMENTS)
        return max([len(value), *(_scale(element, number_type, depth - 1) for element in inspected)])
    if isinstance(value, (str, bytes)) or is_a(value, "pandas", "DataFrame"):
        return len(value)
    return 0
