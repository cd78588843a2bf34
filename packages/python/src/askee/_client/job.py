"""The state that the groups of calls of one `map` or `Executor` share."""

from __future__ import annotations

import threading
from dataclasses import replace

from .._campaign import Result
from .comparison.sampling import Comparison
from .request import Options, Submitter
from .resume.continuation import Continuation

_SAME_NUMBERS = (
    "several items got a copy of one random generator, and drew the same numbers. Create it in the function, "
    "with a seed for each item"
)


class Job:
    def __init__(self, options: Options, is_whole_job: bool = False) -> None:
        self.options = options
        #: Whether all calls are known at once, as in `map`.
        self.is_whole_job = is_whole_job
        self.continuation = Continuation(options, is_whole_job)
        self.comparison = Comparison(options)
        #: The id of the first campaign, which stands for all of them in the queue.
        self.id: str | None = None
        #: Held while a campaign is submitted, so that only one can be the first.
        self.submitting = threading.Lock()
        #: Derived from the first calls, so that it does not depend on how later ones are grouped.
        self.seed: int | None = None
        #: The registry in which the module `warnings` records the warnings that it has shown.
        self.warned: dict[object, object] = {}
        #: For each state of a random generator, the index of the first call that drew from it.
        self._first_drawer: dict[int, int] = {}
        self._submitter: Submitter | None = None

    def create_submitter(self) -> Submitter:
        """Returns a submitter for one group of calls. It reuses the last one's plan if that is recent."""
        submitter = None if self._submitter is None else self._submitter.for_next_round()
        if submitter is None:
            submitter = Submitter(self.options)
        self._submitter = submitter
        return submitter

    def check_streams(self, result: Result) -> Result:
        """Adds a warning to a result whose call drew the same random numbers as another."""
        # A stream is the state in which the call found a generator. `setdefault` claims the unused ones.
        first_drawers = [self._first_drawer.setdefault(stream, result.index) for stream in result._streams]
        if all(index == result.index for index in first_drawers):
            return result
        filename, line = "<askee>", 0
        return replace(result, _warnings=(*result._warnings, (UserWarning(_SAME_NUMBERS), filename, line)))
