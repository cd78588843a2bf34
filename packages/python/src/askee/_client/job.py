"""
The state that the groups of calls of one `map` or `Executor` share, such as the options, the id and the seed.

`Job` also has the checks of results whose warnings depend on the job's other results.
"""

import logging
from collections.abc import Iterable
from dataclasses import replace

from .._campaign import Result
from .._guest.random import is_generator, is_global_generator
from .._shipping.files import named_paths
from .._shipping.seeds import count_round, draw_seeds
from .._shipping.shipment import Shipment
from .comparison.sampling import Comparison
from .rejections import reject
from .remote_exceptions import printable
from .request import Options, Submitter
from .resume.continuation import Continuation
from .resume.fingerprint import digest_of
from .sent_files import UnsentPaths

_SAME_NUMBERS = (
    "several items got a copy of one random generator, and drew the same numbers. Create it in the function, "
    "with a seed for each item"
)
_MAX_SHOWN_NAME_LENGTH = 200


class Job:
    """One `map` or `Executor`. An executor's threads share it, each with its own groups of calls."""

    def __init__(self, options: Options, is_whole_job: bool = False) -> None:
        self.options = options
        #: Whether all calls are known at once, as in `map`.
        self.is_whole_job = is_whole_job
        #: Sends the calls with their keys, so that the agent can continue the job.
        self.continuation = Continuation(options, is_whole_job)
        self.comparison = Comparison(options)
        #: The campaigns of all groups so far, which a difference puts in doubt.
        self.campaign_ids: set[str] = set()
        #: The registry in which the module `warnings` records the warnings that it has shown.
        self.warned: dict[object, object] = {}
        #: For each state of a random generator, the index of the first call that drew from it.
        self._first_drawer: dict[int, int] = {}
        #: For each generator in a variable, how many earlier jobs have used it.
        self._rounds: dict[object, int] = {}
        self._last_submitter: Submitter | None = None
        #: The files and folders of the option `files`, by their names in a task.
        self.named_paths = named_paths(options.files)
        self.unsent_paths = UnsentPaths(options.files, options.absent)
        self._has_mentioned_files = False

    @property
    def id(self) -> str | None:
        """The id of the first campaign, which stands for all of them in the queue."""
        return self.continuation.id

    def draw_seeds(self) -> None:
        """Gives the job its seeds, once. The submitting thread calls it, before it draws further numbers."""
        if self.continuation.seeds is None:
            self.continuation.seeds = draw_seeds(self.options.idempotency_key)

    def find_generator_round(self, shipment: Shipment, variables: Iterable[object]) -> int:
        """
        Returns the `generator_round` of a `wire.Envelope`.

        :param variables: the values of the variables that the calls' code uses
        """
        if self.options.idempotency_key is not None:
            return 0
        scopes = [vars(loaded.module) for _, loaded in sorted(shipment.modules.loaded.items())]
        rounds = []
        for value in (*variables, *(value for scope in scopes for value in list(scope.values()))):
            if is_generator(value) and not is_global_generator(value):
                if value not in self._rounds:
                    self._rounds[value] = count_round(value, is_sent=id(value) in shipment.generators)
                rounds.append(self._rounds[value])
        return int(digest_of(rounds)[:16], 16) if any(rounds) else 0

    def create_submitter(self) -> Submitter:
        """Returns a submitter for one group of calls. Reuses the last submitter's plan while it is recent."""
        last = self._last_submitter
        submitter = (last and last.for_next_round()) or Submitter(self.options)
        self._last_submitter = submitter
        return submitter

    def check_streams(self, result: Result, shipment: Shipment) -> Result:
        """
        Rejects a result whose call drew the same random numbers as another call, unlike in a loop.

        For example, each item is a tuple `(n, rng)` with the same `rng`, of which each task gets a copy.
        A process pool copies it too, so an executor's result gets only a warning.
        """
        repeats_other_call = False
        # Each "stream" is the fingerprint of a generator's state, as the call found the generator.
        for state in result._streams:
            first_drawer = self._first_drawer.setdefault(state, result.index)
            if first_drawer != result.index:
                repeats_other_call = True
        if not repeats_other_call or result.error is not None:
            return result
        if self.is_whole_job and self.options.compare == "error" and not shipment.has_equal_generators:
            return reject(result, _SAME_NUMBERS)
        return _with_warning(result, UserWarning(_SAME_NUMBERS))

    def mention_files(self, results: Iterable[Result]) -> None:
        """Logs once that calls have created files, for users who get plain values, as from a future."""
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
