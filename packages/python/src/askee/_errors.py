from __future__ import annotations

from typing import Any


class AskeeError(Exception):
    """An error with a code and a message. Tell errors apart by `code`, never by the message."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code

    def __reduce__(self) -> Any:
        """Supports pickling. Subclasses of `RemoteError` cannot be imported, so they become a `RemoteError`."""
        kind = RemoteError if isinstance(self, RemoteError) else type(self)
        return kind, (self.code, str(self)), vars(self)


class TaskFailed(AskeeError):
    """The program failed on one input."""


class RemoteError(TaskFailed):
    """
    A function raised an exception on a volunteer's computer.

    This error is also an instance of that exception's class, such as `ValueError` or a class of your own.
    """

    #: The traceback text from the volunteer.
    traceback = ""


class ResultDiffers(TaskFailed):
    """With `compare="error"`: a function's result differs from the one that your own Python computes."""


class ResultDiffersWarning(RuntimeWarning):
    """A function's result differs from the one that your own Python computes."""
