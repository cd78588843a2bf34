"""Chooses the calls of a job that are compared with the researcher's own Python, and reports on them."""

from __future__ import annotations

import collections
import logging
from collections.abc import Sequence
from typing import Any

from ..._errors import AskeeError
from ..api import Sampling
from ..history import History, largest
from ..request import Options

#: This many `map` calls or executors in a row are all sampled, because they may try different inputs rather
#: than form a loop.
_SAMPLED_JOBS = 3
_MAX_REPORTED_REASONS = 3
_TOO_OLD = "the askee command is too old for that: update Askee"


class Comparison:
    """The time budget and the counts of one `map` or `Executor`. Each `Sample` records its verdicts here."""

    def __init__(self, options: Options) -> None:
        self.options = options
        self.seconds_left = options.compare_seconds
        #: Whether each compared item differs, by index.
        self.outcomes: dict[int, bool] = {}
        #: Why each of the other sampled items was not compared, by index.
        self.skipped: dict[int, str] = {}
        #: What each item has missed although this computer has it, by index. Every item is checked for that.
        self.unsent: dict[int, str] = {}
        #: Describes the first difference that may be rounding noise.
        self.doubt = ""
        #: Whether an item was compared without a copy of the script's process.
        self.lacks_state = False
        #: Why no further groups of calls are sampled.
        self._obstacle = ""
        #: Whether a group was left out because earlier jobs of its function were compared.
        self._is_repetition = False
        #: The number of groups that each function has had.
        self._groups: collections.Counter[object] = collections.Counter()
        #: The number of each function's next group to sample, from 1.
        self._next_group: dict[object, int] = {}

    def is_due(self, function: object) -> bool:
        """Whether `select` may sample the function's next group."""
        if self.options.compare == "off" or self._obstacle:
            return False
        key = _identify(function)
        return self._groups[key] + 1 >= self._next_group.get(key, 1)

    def select(
        self,
        function: object,
        history: History,
        has_larger_values: bool,
        arguments: Sequence[Sequence[object]],
        sampling: Sampling | None,
    ) -> list[int]:
        """
        Counts a group of calls, and returns the positions of those to compare.

        :param has_larger_values: whether the group has larger values than the function's earlier rounds
        :param arguments: those of each call
        :param sampling: the rules of the `askee` command, or None if it is too old to have them
        """
        key = _identify(function)
        is_due = self.is_due(function)
        self._groups[key] += 1
        if not is_due:
            return []
        if sampling is None:
            self._report_old_command()
            return []
        if self.seconds_left <= 0:
            self._obstacle = "compare_seconds= is used up"
            return []
        factor = sampling["groupFactor"]
        # The gaps between sampled groups grow: with a factor of 4, those are the groups 1, 4, 16 and so on.
        self._next_group[key] = self._groups[key] * factor
        is_first_group = self._groups[key] == 1
        if is_first_group:
            history.jobs += 1
            if not has_larger_values and self._may_skip_job(history, factor):
                self._is_repetition = True
                return []
        last = len(arguments) - 1
        # Each fraction selects the nearest call: 0 the first one, and 1 the last.
        positions = [int(fraction * last + 0.5) for fraction in sampling["positions"]]
        # The call with the largest value is the most likely to overflow.
        positions.append(largest(arguments, positions))
        return list(dict.fromkeys(positions))

    def report(self, total: int) -> dict[str, Any]:
        """Returns the public `comparison` of a job that has `total` items."""
        compared = len(self.outcomes)
        differing = sum(self.outcomes.values())
        if self.unsent:
            summary = self._summarize_unsent(total, differing)
        elif compared:
            summary = self._summarize(total, differing)
        else:
            summary = f"Not compared with your own Python: {self._why_none_compared()}."
        return {"compared": compared, "differing": differing, "summary": summary}

    def _report_old_command(self) -> None:
        if self.options.compare == "error":
            raise AskeeError(
                "askee/older-agent", f"compare='error' cannot compare the results, because {_TOO_OLD}"
            )
        logging.getLogger("askee").warning(
            "The results are not compared with your own Python, because %s", _TOO_OLD
        )
        self._obstacle = _TOO_OLD

    def _may_skip_job(self, history: History, factor: int) -> bool:
        """
        Whether the job needs no sample, because it is a round of a loop whose results have agreed so far.

        Such a loop is still sampled in its first jobs, and in each job whose number is a power of `factor`.
        """
        is_power = any(history.jobs == factor**exponent for exponent in range(32))
        if history.jobs <= _SAMPLED_JOBS or is_power or self.options.compare == "error":
            return False
        return history.has_always_agreed()

    def _summarize(self, total: int, differing: int) -> str:
        summary = (
            f"Compared {len(self.outcomes)} of {total} items with your own Python: "
            f"{differing or 'none'} differed.{self.doubt}"
        )
        if self.lacks_state:
            summary += " That was a new process, which has only the settings that Askee sends."
        if reasons := self._reasons_for_skipping():
            summary += f" That is fewer items than planned: {reasons}."
        return summary

    def _summarize_unsent(self, total: int, differing: int) -> str:
        # Another thread may add an item meanwhile.
        index, explanation = min(self.unsent.copy().items())
        summary = f"{len(self.unsent)} of {total} results may be wrong. For item {index}, {explanation}."
        return f"{summary} {differing} differed from your own Python." if differing else summary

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


def _identify(function: object) -> object:
    """Returns the same key for all closures of one definition, and for all callable objects of one class."""
    return getattr(function, "__code__", type(function))
