"""The state that the groups of calls of one `map` or `Executor` share."""

from __future__ import annotations

import threading
from dataclasses import replace
from typing import Any

from .._campaign import Result
from .comparison.sample import Comparison
from .request import Options, Submitter
from .resume.continuation import Continuation


class Job:
    def __init__(self, options: Options, is_whole_job: bool = False) -> None:
        """:param is_whole_job: whether all calls are known at once, as in `map`"""
        self.options, self.is_whole_job = options, is_whole_job
        self.continuation = Continuation(options, is_whole_job)
        self.comparison = Comparison(options)
        #: The id of the first campaign, which stands for all of them in the queue.
        self.id: str | None = None
        #: Held while a campaign is submitted, so that only one can be the first.
        self.submitting = threading.Lock()
        #: Derived from the first calls, so that it does not depend on how later ones are grouped.
        self.seed: int | None = None
        #: The registry of the warnings that were shown.
        self.warned: dict[Any, Any] = {}
        self._streams: dict[int, int] = {}
        self._submitter: Submitter | None = None

    def create_submitter(self) -> Submitter:
        self._submitter = (self._submitter and self._submitter.for_next_round()) or Submitter(self.options)
        return self._submitter

    def check_streams(self, result: Result) -> Result:
        """Adds a warning to a result whose call drew the same random numbers as another."""
        if {self._streams.setdefault(stream, result.index) for stream in result._streams} <= {result.index}:
            return result
        text = "several items got a copy of one random generator, and drew the same numbers. Create it in the function, with a seed for each item"
        return replace(result, _warnings=(*result._warnings, (UserWarning(text), "<askee>", 0)))
