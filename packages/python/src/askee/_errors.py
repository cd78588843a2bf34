from __future__ import annotations

from typing import Any


class AskeeError(Exception):
    """An error with a code and a message. Switch on `code`, never on the text."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code

    def __reduce__(self) -> Any:
        """Supports pickling. A remote exception's class cannot be imported, so it is pickled as a plain `RemoteError`."""
        kind = RemoteError if isinstance(self, RemoteError) else type(self)
        return kind, (self.code, str(self)), vars(self)


class TaskFailed(AskeeError):
    """The program failed on one input."""


class RemoteError(TaskFailed):
    """A function raised an exception on a volunteer. This error also inherits its built-in class, such as `ValueError`."""

    #: The traceback text from the volunteer.
    traceback = ""
