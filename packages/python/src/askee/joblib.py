"""
Importing this module registers the joblib backend `askee`, which takes the options of `askee.map`::

    with joblib.parallel_config(backend="askee", f=1):
        search.fit(X, y)
"""

from __future__ import annotations

import sys
import traceback
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

import joblib
from joblib._parallel_backends import FallbackToBackend, LokyBackend, ParallelBackendBase, ThreadingBackend

from ._client.executor import Executor
from ._guest.rebuild import call_all

__all__ = ["AskeeBackend"]

#: What `n_jobs=-1` means. joblib hands over twice as many calls at once.
_ALL_JOBS = 10_000
#: The parts of scikit-learn whose parallel calls return fitted estimators, which are not data.
_FITTING = tuple(
    f"sklearn.{name}"
    for name in ("calibration", "compose", "ensemble", "multiclass", "multioutput", "pipeline")
)
#: The parts that split their data into one slice for each job, and process the slices on this machine.
_SLICING = ("sklearn.metrics.pairwise", "sklearn.neighbors")


class AskeeBackend(ParallelBackendBase):  # type: ignore[misc]
    #: Not -1, so that a loop which stays on this machine takes all cores only if it asks for them.
    default_n_jobs = _ALL_JOBS
    supports_retrieve_callback = True

    def __init__(
        self, nesting_level: int | None = None, inner_max_num_threads: int | None = None, **options: Any
    ) -> None:
        super().__init__(nesting_level=nesting_level, inner_max_num_threads=inner_max_num_threads)
        self._options = options
        self._executor = Executor(**options)

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        if n_jobs == 0:
            raise ValueError("n_jobs == 0 in Parallel has no meaning")
        if _caller().startswith(_SLICING) or _is_fitting():
            return _local_jobs(n_jobs)
        return _ALL_JOBS if n_jobs is None or n_jobs < 0 else n_jobs

    def configure(
        self, n_jobs: int | None = 1, parallel: Any = None, prefer: str | None = None, **options: Any
    ) -> int:
        # Such calls are short, or return live objects: the trees of a random forest, when a search refits its best model.
        if prefer == "threads" or _caller().startswith(_SLICING) or _is_fitting():
            # An n_jobs that was meant for hundreds of volunteers must not start as many processes here.
            parallel.n_jobs = (
                _local_jobs(n_jobs) if prefer == "threads" else min(_local_jobs(n_jobs), joblib.cpu_count())
            )
            raise FallbackToBackend(
                (ThreadingBackend if prefer == "threads" else LokyBackend)(nesting_level=self.nesting_level)
            )
        self.parallel = parallel
        return self.effective_n_jobs(n_jobs)

    def submit(self, func: Any, callback: Callable[[Future[Any]], None] | None = None) -> Future[Any]:
        future = self._executor.submit(call_all, list(func.items))
        if callback is not None:
            future.add_done_callback(callback)
        return future

    #: The name of `submit` before joblib 1.5.
    apply_async = submit

    def retrieve_result_callback(self, future: Future[Any]) -> Any:
        return future.result()

    @property
    def comparison(self) -> dict[str, Any]:
        """See `Executor.comparison`."""
        return self._executor.comparison

    def terminate(self) -> None:
        self._executor._conclude()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        self._executor.shutdown(wait=False, cancel_futures=True)
        self._executor = Executor(**self._options)


def _local_jobs(n_jobs: int | None) -> int:
    """Returns the number of workers that a loop would have without this backend."""
    return 1 if n_jobs in (None, _ALL_JOBS) else int(ThreadingBackend().effective_n_jobs(n_jobs))


def _caller() -> str:
    """The name of the module that uses joblib."""
    names = (str(frame.f_globals.get("__name__", "")) for frame, _ in traceback.walk_stack(sys._getframe()))
    return next((name for name in names if not name.startswith(("askee.", "joblib.", "sklearn.utils."))), "")


def _is_fitting() -> bool:
    """Whether the caller is a search that refits its best model, or an estimator that fits its parts. joblib has no hint for this."""
    frames = [
        (frame.f_globals.get("__name__", ""), frame) for frame, _ in traceback.walk_stack(sys._getframe())
    ]
    return _caller().startswith(_FITTING) or any(
        name.startswith("sklearn.") and "refit_start_time" in frame.f_locals for name, frame in frames
    )


joblib.register_parallel_backend("askee", AskeeBackend)
