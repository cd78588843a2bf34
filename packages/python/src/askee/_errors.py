import contextlib
import re
from collections.abc import Iterable, Iterator
from typing import Any

_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069\ud800-\udfff]")


class AskeeError(Exception):
    """An error with a code and a message. Tell errors apart by `code`, never by the message."""

    def __init__(self, code: str, message: str) -> None:
        # The message may quote a volunteer's output, a record or the agent, and tracebacks go to terminals.
        super().__init__(escape_controls(message))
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
    """The job has stopped, because a value differs from the one that your own Python computes."""


def overturned(index: int) -> AskeeError:
    return AskeeError(
        "askee/overturned",
        f"the result of item {index}, which your code has already received, came from volunteers that were caught "
        "lying. Discard what was computed from it, and run the job again",
    )


class ResultDiffersWarning(RuntimeWarning):
    """A function's result differs from the one that your own Python computes."""


@contextlib.contextmanager
def ignoring(*codes: str) -> Iterator[None]:
    """Suppresses an `AskeeError` with one of these codes."""
    try:
        yield
    except AskeeError as error:
        if error.code not in codes:
            raise


def with_keywords(phrase: Iterable[Any]) -> str:
    """Words a message that the agent or the command gives as text and options: `{"option": "memory-mb", "value": "512"}` is `memory_mb=512`."""

    def keyword(option: str, value: str = "") -> str:
        return f"{option.replace('-', '_')}={repr(value) if option in ('time', 'assurance', 'engines') and value else value}"

    text = "".join(part if isinstance(part, str) else keyword(part["option"], part.get("value", "")) for part in phrase)
    return escape_controls(text)


def escape_controls(text: str) -> str:
    return _CONTROL.sub(lambda found: f"\\u{ord(found[0]):04x}", text)
