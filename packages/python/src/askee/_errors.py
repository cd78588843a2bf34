from __future__ import annotations


class AskeeError(Exception):
    """An error with a code and a message. Switch on `code`, never on the text."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


class TaskFailed(AskeeError):
    """The program failed on one input."""
