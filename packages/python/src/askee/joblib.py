"""
Importing this module registers the joblib backend `askee`, which takes the options of `askee.map`::

    with joblib.parallel_config(backend="askee", f=1):
        search.fit(X, y)

Each loop of `joblib.Parallel` then runs on volunteers' computers, unless it prefers threads or is one of
scikit-learn's that must stay on this machine. joblib does not say whose loop it runs, so the backend
recognizes those by the call stack.
"""

import sys
import traceback
from collections.abc import Callable
from concurrent.futures import Future
from types import FrameType
from typing import Any

import joblib

# Of these classes, joblib exports only the base. The others hand a loop back to its own backends.
from joblib._parallel_backends import FallbackToBackend, LokyBackend, ParallelBackendBase, ThreadingBackend

from ._client.executor import Executor
from ._guest.rebuild import call_all

__all__ = ["AskeeBackend"]

#: An object of joblib, which has no type annotations.
_JoblibObject = Any

#: The number of workers that this backend claims for `n_jobs=-1`. It is large, because joblib submits only
#: twice as many calls before it waits for results.
_ALL_JOBS = 10_000
#: The parts of scikit-learn whose parallel calls return fitted estimators, which are not data.
_FITTING = (
    "sklearn.calibration",
    "sklearn.compose",
    "sklearn.ensemble",
    "sklearn.multiclass",
    "sklearn.multioutput",
    "sklearn.pipeline",
)
#: The parts that split their data into `n_jobs` slices, which would be thousands with this backend.
_SLICING = ("sklearn.metrics.pairwise", "sklearn.neighbors")
#: The modules that stand between this backend and the code that uses joblib.
_INTERMEDIARIES = ("askee.", "joblib.", "sklearn.utils.")


class AskeeBackend(ParallelBackendBase):  # type: ignore[misc]
    """Runs joblib's loops on an `Executor`, except for those that must stay on this machine."""

    #: The `n_jobs` of a plain `Parallel()`. It is not -1, so that `_local_jobs` can distinguish that loop,
    #: which gets one local worker, from `Parallel(n_jobs=-1)`, which gets all cores.
    default_n_jobs = _ALL_JOBS
    supports_retrieve_callback = True

    def __init__(
        self, nesting_level: int | None = None, inner_max_num_threads: int | None = None, **options: Any
    ) -> None:
        super().__init__(nesting_level=nesting_level, inner_max_num_threads=inner_max_num_threads)
        self._options = options
        self._executor = Executor(**options)

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        """Returns the number of workers that the calling loop gets."""
        if n_jobs == 0:
            raise ValueError("n_jobs == 0 in Parallel has no meaning")
        if _must_stay_local():
            return _local_jobs(n_jobs)
        if n_jobs is None or n_jobs < 0:
            return _ALL_JOBS
        return n_jobs

    def configure(
        self,
        n_jobs: int | None = 1,
        parallel: _JoblibObject = None,
        prefer: str | None = None,
        **options: object,
    ) -> int:
        """
        Prepares the loop `parallel`, and returns its number of workers.

        :raises FallbackToBackend: for a loop that stays on this machine. joblib catches it, and configures
            the given backend instead, with the `parallel.n_jobs` that is set here
        """
        # Calls that prefer threads are short, or return live objects: the trees of a random forest, when a
        # search refits its best model.
        if prefer == "threads":
            parallel.n_jobs = _local_jobs(n_jobs)
            raise FallbackToBackend(ThreadingBackend(nesting_level=self.nesting_level))
        if _must_stay_local():
            # An n_jobs that was meant for hundreds of volunteers must not start as many processes here.
            parallel.n_jobs = min(_local_jobs(n_jobs), joblib.cpu_count())
            raise FallbackToBackend(LokyBackend(nesting_level=self.nesting_level))
        self.parallel = parallel
        return self.effective_n_jobs(n_jobs)

    def submit(
        self, func: _JoblibObject, callback: Callable[[Future[Any]], None] | None = None
    ) -> Future[Any]:
        """Submits one of joblib's batches of calls as a single call."""
        future = self._executor.submit(call_all, list(func.items))
        if callback is not None:
            future.add_done_callback(callback)
        return future

    #: The name of `submit` before joblib 1.5.
    apply_async = submit

    def retrieve_result_callback(self, future: Future[object]) -> object:
        return future.result()

    @property
    def comparison(self) -> dict[str, Any]:
        """How the sampled results compare with the researcher's own Python, as in `Executor.comparison`."""
        return self._executor.comparison

    def terminate(self) -> None:
        """Shows the comparison's summary when a loop ends. The executor stays open for the next loop."""
        self._executor._conclude()
        self._executor._assert_valid()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        """Cancels the calls of a loop that has failed. Later loops get a new executor."""
        self._executor.shutdown(wait=False, cancel_futures=True)
        self._executor = Executor(**self._options)


def _local_jobs(n_jobs: int | None) -> int:
    """Returns the number of workers that a loop would have without this backend."""
    is_unset = n_jobs in (None, AskeeBackend.default_n_jobs)
    if is_unset:
        return 1
    return int(ThreadingBackend().effective_n_jobs(n_jobs))


def _must_stay_local() -> bool:
    """Whether the calling loop is one of scikit-learn's that cannot run remotely."""
    return _find_caller().startswith(_SLICING) or _is_fitting()


def _is_fitting() -> bool:
    """Whether the calling loop fits the parts of an estimator, or is within the final fit of a search."""
    return _find_caller().startswith(_FITTING) or _is_refitting()


def _find_caller() -> str:
    """Returns the name of the module that uses joblib."""
    for module, _ in _walk_stack():
        if not module.startswith(_INTERMEDIARIES):
            return module
    return ""


def _is_refitting() -> bool:
    """Whether a search of scikit-learn is fitting its best model once more."""
    # There is no public sign of that phase, but `BaseSearchCV.fit` sets this local variable when it begins.
    # `test_a_grid_search_is_compared_and_refits_locally` in tests/sandbox runs such a fit.
    return any(
        module.startswith("sklearn.") and "refit_start_time" in frame.f_locals
        for module, frame in _walk_stack()
    )


def _walk_stack() -> list[tuple[str, FrameType]]:
    """Returns the frames of this thread from the innermost one, each with the name of its module."""
    frames = [frame for frame, _ in traceback.walk_stack(sys._getframe(1))]
    return [(str(frame.f_globals.get("__name__", "")), frame) for frame in frames]


joblib.register_parallel_backend("askee", AskeeBackend)
