"""Runs a Python function or a program on the computers of volunteers, once for each input, and returns the agreed results."""

from ._campaign import Campaign, Result
from ._errors import AskeeError, RemoteError, ResultDiffers, ResultDiffersWarning, TaskFailed
from ._executor import Executor
from ._files import File
from ._guest_model import Model
from ._map import map, starmap
from ._record import record, verify
from ._results import Results
from ._stored import StoredResults, results

__all__ = [
    "AskeeError",
    "Campaign",
    "Executor",
    "File",
    "Model",
    "RemoteError",
    "Result",
    "ResultDiffers",
    "ResultDiffersWarning",
    "Results",
    "StoredResults",
    "TaskFailed",
    "map",
    "record",
    "results",
    "starmap",
    "verify",
]
