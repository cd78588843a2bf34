from __future__ import annotations

from typing import Any


class AskeeError(Exception):
    """An error with a code and a message. Switch on `code`, never on the text."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code

    def __reduce__(self) -> Any:
        """Pickles the class of a remote exception, which has no importable name, as its first base."""
        kind = RemoteError if isinstance(self, RemoteError) else type(self)
        return kind, (self.code, str(self)), vars(self)


class TaskFailed(AskeeError):
    """The program failed on one input."""


class RemoteError(TaskFailed):
    """A function raised an exception. It is an instance of that exception's built-in class too, such as `ValueError`."""

    #: As the volunteer printed it.
    traceback = ""
