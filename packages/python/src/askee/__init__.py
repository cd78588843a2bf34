"""Runs a Python function or a program on the computers of volunteers, once for each input, and returns the agreed results."""

from ._campaign import Campaign, Result
from ._client.executor import Executor
from ._client.pool import Pool
from ._client.record import record, verify
from ._client.record_listing import RecordListing
from ._client.results import Results
from ._client.stored import StoredResults, results
from ._client.table import read_table
from ._errors import AskeeError, RemoteError, ResultDiffers, ResultDiffersWarning, TaskFailed
from ._guest.model import Model
from ._map import dry_run, map, starmap
from ._shipping.files import File

__all__ = [
    "AskeeError",
    "Campaign",
    "Executor",
    "File",
    "Model",
    "Pool",
    "RecordListing",
    "RemoteError",
    "Result",
    "ResultDiffers",
    "ResultDiffersWarning",
    "Results",
    "StoredResults",
    "TaskFailed",
    "dry_run",
    "map",
    "read_table",
    "record",
    "results",
    "starmap",
    "verify",
]
