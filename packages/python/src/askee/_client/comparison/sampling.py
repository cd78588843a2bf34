"""
Chooses the calls of a job that are compared with the researcher's own Python, and reports on them.

A comparison costs time on this computer, so two independent schedules thin it out. Both use a factor from the
`askee` command, which is 4 in these examples:

- Within a job, each function's groups 1, 4, 16 and so on are sampled. Only an executor has several groups.
- Across jobs, a loop may call `map` with one function again and again. While the results agree and the values
  do not grow, the first group is sampled only in the jobs 1 to 3, and 4, 16 and so on.

Of a sampled group, only a few calls are compared.
"""

import collections
from collections.abc import Callable, Sequence
from typing import Any

from ..api import Sampling
from ..history import History, largest
from ..request import Options

#: This many `map` calls or executors in a row are all sampled, because they may try different inputs rather
#: than form a loop.
_SAMPLED_JOBS = 3
_MAX_REPORTED_REASONS = 3


class _GroupSchedule:
    """Counts each function's groups within one job, and knows which of them is sampled next."""

    def __init__(self) -> None:
        self._counts: collections.Counter[object] = collections.Counter()
        #: The number of each function's next group to sample, from 1.
        self._next_sampled: dict[object, int] = {}

    def is_next_due(self, function: object) -> bool:
        key = _identify(function)
        next_group = self._counts[key] + 1
        return next_group >= self._next_sampled.get(key, 1)

    def count(self, function: object) -> None:
        self._counts[_identify(function)] += 1

    def is_at_first(self, function: object) -> bool:
        return self._counts[_identify(function)] == 1

    def postpone(self, function: object, factor: int) -> None:
        """Makes the next sample wait until the function has had `factor` times as many groups as now."""
        key = _identify(function)
        self._next_sampled[key] = self._counts[key] * factor


class Comparison:
    """The time budget and the counts of one `map` or `Executor`. Each `Sample` records its verdicts here."""

    def __init__(self, options: Options) -> None:
        self.options = options
        self.seconds_left = options.compare_seconds
        #: Whether each compared item differs, by index.
        self.outcomes: dict[int, bool] = {}
        #: The difference that has stopped the job. Empty while the job goes on.
        self.difference = ""
        #: By the first index of each sample in progress, a function that waits for its verdicts.
        self.open_samples: dict[int, Callable[[], None]] = {}
        #: Why each of the other sampled items was not compared, by index.
        self.skipped: dict[int, str] = {}
        #: A sentence, with a leading space, about the first difference that may be rounding noise.
        self.doubt = ""
        #: Whether an item was compared without a copy of the script's process.
        self.lacks_state = False
        #: Why no further groups of calls are sampled. Empty while the sampling goes on.
        self._obstacle = ""
        #: Whether a group was left out because earlier jobs of its function were compared.
        self._is_repetition = False
        self._groups = _GroupSchedule()

    @property
    def has_warnings(self) -> bool:
        """Whether a result differs."""
        return any(self.outcomes.values())

    def wait_for_samples_before(self, index: int) -> None:
        """Waits for the verdicts on an executor's earlier groups. Later ones may be waiting for this one."""
        for first, wait in self.open_samples.copy().items():
            if first < index:
                wait()

    def is_due(self, function: object) -> bool:
        """Whether `select` may sample the function's next group."""
        if self.options.compare == "off" or self._obstacle:
            return False
        return self._groups.is_next_due(function)

    def select(
        self,
        function: object,
        history: History,
        has_larger_values: bool,
        arguments: Sequence[Sequence[object]],
        sampling: Sampling,
    ) -> list[int]:
        """
        Counts a group of calls, and returns the positions of those to compare.

        :param history: what the function's earlier jobs have shown. This adds the job to `history.jobs`
        :param has_larger_values: whether the group has larger values than the function's earlier groups
        :param arguments: the arguments of each call
        :param sampling: the rules of the `askee` command
        """
        # `is_due` looks at the next group, so it is asked before this one is counted.
        is_due = self.is_due(function)
        self._groups.count(function)
        if not is_due:
            return []
        if self.seconds_left <= 0:
            self._obstacle = "compare_seconds= is used up"
            return []
        factor = sampling["groupFactor"]
        self._groups.postpone(function, factor)
        # The group is due within this job. A job's first group must also be due across jobs.
        if self._groups.is_at_first(function):
            history.jobs += 1
            if not has_larger_values and self._may_skip_job(history, factor):
                self._is_repetition = True
                return []
        return _choose_calls(arguments, sampling["positions"])

    def report(self, total: int) -> dict[str, Any]:
        """Returns the public `comparison` of a job that has `total` items."""
        compared = len(self.outcomes)
        differing = sum(self.outcomes.values())
        if compared:
            summary = self._summarize(total, differing)
        else:
            summary = f"Not compared with your own Python: {self._why_none_compared()}."
        return {"compared": compared, "differing": differing, "summary": summary}

    def _may_skip_job(self, history: History, factor: int) -> bool:
        """
        The schedule across jobs: whether this job repeats earlier ones, whose results have all agreed.

        A loop is still sampled in its first jobs, and in each job whose number is a power of `factor`.
        """
        is_power = any(history.jobs == factor**exponent for exponent in range(32))
        is_scheduled = history.jobs <= _SAMPLED_JOBS or is_power
        return not is_scheduled and history.has_always_agreed()

    def _summarize(self, total: int, differing: int) -> str:
        """For example: Compared 3 of 100 items with your own Python: none differed."""
        summary = (
            f"Compared {len(self.outcomes)} of {total} items with your own Python: "
            f"{differing or 'none'} differed.{self.doubt}"
        )
        if self.lacks_state:
            summary += " That was a new process, which has only the settings that Askee sends."
        if reasons := self._reasons_for_skipping():
            summary += f" That is fewer items than planned: {reasons}."
        return summary

    def _why_none_compared(self) -> str:
        if reasons := self._reasons_for_skipping():
            return reasons
        if self._is_repetition:
            return "earlier rounds of this function, with values as large, were compared"
        if self.options.compare == "off":
            return "the comparison is switched off"
        return "no sampled item has a result"

    def _reasons_for_skipping(self) -> str:
        distinct = list(dict.fromkeys(self.skipped.values()))
        reasons = [*distinct[:_MAX_REPORTED_REASONS], self._obstacle]
        return "; ".join(reason for reason in reasons if reason)


def _choose_calls(arguments: Sequence[Sequence[object]], fractions: Sequence[float]) -> list[int]:
    """Returns the positions in a group of the calls to compare, given the arguments of each call."""
    last = len(arguments) - 1
    # Each fraction selects the nearest call: 0 the first one, and 1 the last.
    positions = [int(fraction * last + 0.5) for fraction in fractions]
    # The call with the largest value is the most likely to reach a limit of the sandbox.
    positions.append(largest(arguments, positions))
    return list(dict.fromkeys(positions))


def _identify(function: object) -> object:
    """Returns the same key for all closures of one definition, and for all callable objects of one class."""
    return getattr(function, "__code__", type(function))
