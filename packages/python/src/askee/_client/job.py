"""
The state that the groups of calls of one `map` or `Executor` share, such as the options, the id and the seed.

`Job` also has the checks of results whose warnings depend on the job's other results.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Iterable
from dataclasses import replace

from .._campaign import Result
from .._errors import ResultDiffersWarning
from .._shipping.files import named_paths
from .comparison.sampling import Comparison
from .comparison.unsent import UnsentPaths
from .remote_exceptions import printable
from .request import Options, Submitter
from .resume.continuation import Continuation

_SAME_NUMBERS = (
    "several items got a copy of one random generator, and drew the same numbers. Create it in the function, "
    "with a seed for each item"
)
#: Further paths that were not sent get no warning. The summary of the comparison counts their items.
_MAX_NAMED_PATHS = 10
_MAX_SHOWN_NAME_LENGTH = 200


class Job:
    """One `map` or `Executor`. An executor's threads share it, each with its own groups of calls."""

    def __init__(self, options: Options, is_whole_job: bool = False) -> None:
        self.options = options
        #: Whether all calls are known at once, as in `map`.
        self.is_whole_job = is_whole_job
        #: Finds the campaigns of earlier runs of the script, and records new ones for later runs.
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
        #: The files and folders of the option `files`, by their names in a task.
        self.named_paths = named_paths(options.files)
        self.unsent_paths = UnsentPaths(self.named_paths)
        #: The explanations of `unsent_paths` that have become warnings.
        self._warned_paths: set[str] = set()
        self._has_mentioned_files = False

    def create_submitter(self) -> Submitter:
        """Returns a submitter for one group of calls. It skips asking the agent if the last one just did."""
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
        return _with_warning(result, UserWarning(_SAME_NUMBERS))

    def check_paths(self, result: Result) -> Result:
        """
        Adds a warning to a result whose call has missed a path that exists on this computer.

        It also records that in `comparison.unsent`, where `Sample.check` looks, so it must run before that.
        """
        explanation = self.unsent_paths.explain(result)
        if explanation is None:
            # This result may correct an earlier one.
            self.comparison.unsent.pop(result.index, None)
            return result
        self.comparison.unsent[result.index] = explanation
        if len(self._warned_paths) < _MAX_NAMED_PATHS:
            self._warned_paths.add(explanation)
        if explanation not in self._warned_paths:
            return result
        return _with_warning(result, ResultDiffersWarning(f"a result may be wrong: {explanation}"))

    def mention_files(self, results: Iterable[Result]) -> None:
        """Logs once that calls have created files. It is for results of which the caller gets only values."""
        with_files = next((result for result in results if result.files), None)
        if with_files is None or self._has_mentioned_files:
            return
        self._has_mentioned_files = True
        name = printable(repr(min(with_files.files)[:_MAX_SHOWN_NAME_LENGTH]))
        remedy = "Loop over askee.map(...), and read each result.files"
        if self.id is not None:
            remedy += f", or run: askee results {self.id[:12]} --output-dir DIR"
        logging.getLogger("askee").warning(
            "The function created files, such as %s, which are not saved on this computer. %s", name, remedy
        )


def _with_warning(result: Result, warning: Warning) -> Result:
    filename, line = "<askee>", 0
    return replace(result, _warnings=(*result._warnings, (warning, filename, line)))
