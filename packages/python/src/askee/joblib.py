"""
Importing this module registers the joblib backend `askee`, which takes the options of `askee.map`::

    with joblib.parallel_config(backend="askee", f=1):
        search.fit(X, y)
"""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

import joblib
from joblib._parallel_backends import FallbackToBackend, ParallelBackendBase, SequentialBackend

from ._executor import Executor
from ._guest import call_all

__all__ = ["AskeeBackend"]

#: What `n_jobs=-1` means. joblib hands over twice as many calls at once.
_ALL_JOBS = 10_000


class AskeeBackend(ParallelBackendBase):  # type: ignore[misc]
    default_n_jobs = -1
    supports_retrieve_callback = True

    def __init__(self, nesting_level: int | None = None, inner_max_num_threads: int | None = None, **options: Any) -> None:
        super().__init__(nesting_level=nesting_level, inner_max_num_threads=inner_max_num_threads)
        self._options = options
        self._executor = Executor(**options)

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        if n_jobs == 0:
            raise ValueError("n_jobs == 0 in Parallel has no meaning")
        return _ALL_JOBS if n_jobs is None or n_jobs < 0 else n_jobs

    def configure(self, n_jobs: int | None = 1, parallel: Any = None, prefer: str | None = None, **options: Any) -> int:
        # Such calls are short, or return live objects: the trees of a random forest, when a search refits its best model.
        if prefer == "threads":
            raise FallbackToBackend(SequentialBackend(nesting_level=self.nesting_level))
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

    def abort_everything(self, ensure_ready: bool = True) -> None:
        self._executor.shutdown(wait=False, cancel_futures=True)
        self._executor = Executor(**self._options)


joblib.register_parallel_backend("askee", AskeeBackend)
