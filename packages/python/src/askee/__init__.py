"""Runs a program on the computers of volunteers, once for each input, and returns the agreed results."""

from ._campaign import Campaign, Result
from ._errors import AskeeError, TaskFailed
from ._map import map

__all__ = ["AskeeError", "Campaign", "Result", "TaskFailed", "map"]
