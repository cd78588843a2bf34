"""The state that the groups of calls of one `map` or `Executor` share, such as the options and the id."""

import logging
from collections.abc import Iterable

from .._campaign import Result
from .._shipping.files import named_paths
from .._shipping.seeds import draw_seeds
from .comparison.sampling import Comparison
from .generators import JobGenerators
from .remote_exceptions import printable
from .request import Options, Submitter
from .resume.continuation import Continuation
from .sent_files import UnsentPaths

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
        self.generators = JobGenerators(options, is_whole_job)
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

    def create_submitter(self) -> Submitter:
        """Returns a submitter for one group of calls. Reuses the last submitter's plan while it is recent."""
        last = self._last_submitter
        submitter = (last and last.for_next_round()) or Submitter(self.options)
        self._last_submitter = submitter
        return submitter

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
