"""
Turns what a call returned, printed, warned and raised into the plain data of its `wire.Answer`.

The client does not unpickle what a volunteer sends, so an exception or a warning travels as text, with the
names of its classes. The answer's field `report` is not made here, but by `observation`.
"""

from __future__ import annotations

import contextlib
import io
import sys
import warnings
from collections.abc import Iterator
from types import TracebackType
from typing import TextIO

from . import callers, codec, rebuild
from .wire import ExceptionDescription, WarningDescription

#: The number of different warnings that are recorded for one call.
MAX_WARNINGS = 100
#: The modules that load and run the calls. A traceback starts below their frames.
_RUNNER_MODULES = (
    "askee._guest.batch",
    "askee._guest.call_generators",
    "askee._guest.call_process",
    "askee._guest.isolation",
    "askee._guest.main",
    "askee._guest.observation",
    "askee._guest.own_modules",
    "askee._guest.replacements",
    "askee._guest.report",
    "askee._guest.wire",
)


class CapturedStream:
    """Stands in for standard output or standard error."""

    def __init__(self) -> None:
        self.file = io.TextIOWrapper(io.BytesIO(), "utf-8", "backslashreplace", write_through=True)

    def text(self) -> str:
        # The call may have closed the stream.
        if self.file.closed:
            return ""
        return self.file.buffer.getvalue().decode(errors="replace")


class WarningLog:
    """The warnings of one call, in order and without repetitions."""

    def __init__(self) -> None:
        #: A dict serves as an ordered set.
        self._warnings: dict[WarningDescription, None] = {}

    @contextlib.contextmanager
    def recording(self) -> Iterator[None]:
        """Records the warnings that Python shows, and restores its filters afterwards."""
        with warnings.catch_warnings():
            warnings.showwarning = self._show
            yield

    def add_own(self, message: str) -> None:
        """Adds a warning from Askee itself, which no filter or limit suppresses."""
        warning = WarningDescription(("builtins:UserWarning",), message, filename="askee", line=0)
        self._warnings[warning] = None

    def descriptions(self) -> list[WarningDescription]:
        return list(self._warnings)

    def _show(
        self,
        message: Warning | str,
        category: type[Warning],
        filename: str,
        lineno: int,
        file: TextIO | None = None,
        line: str | None = None,
    ) -> None:
        """Replaces `warnings.showwarning`. Prints the warning without its source line, and records it."""
        sys.stderr.write(warnings.formatwarning(message, category, filename, lineno, ""))
        if len(self._warnings) < MAX_WARNINGS:
            self._warnings[WarningDescription(_class_keys(category), str(message), filename, lineno)] = None


def encode_result(value: object) -> bytes:
    """Encodes a return value, or raises a `TypeError` with advice."""
    try:
        return codec.dumps(value)
    except codec.NotData as error:
        raise TypeError(
            f"the result cannot come back from a volunteer: {error}. Return numbers, text, lists, dicts, "
            "dataclasses, arrays or data frames, and a fitted model as askee.Model(model)"
        ) from None


def describe_exception(error: BaseException) -> ExceptionDescription:
    """Returns an exception as data. Its traceback quotes the sent code, and hides the frames that ran it."""
    # Only a task with an exception pays for this import.
    import traceback

    _cache_sent_sources()
    frames = _without_runner_frames(error.__traceback__)
    _drop_observer_frames(frames)
    try:
        summary = "".join(traceback.format_exception_only(type(error), error)).strip()
        text = "".join(traceback.format_exception(type(error), error, frames))
    except Exception:
        # Formatting can fail while Python searches a frame's variables for a "Did you mean ...?" hint:
        # after `eval(formula, {}, mapping)`, the variables are a library's own mapping instead of a dict.
        summary = f"{type(error).__name__}: {error}"
        text = "".join(["Traceback (most recent call last):\n", *traceback.format_tb(frames), summary])
    attributes = _encode_attributes(error)
    return ExceptionDescription(
        bases=_class_keys(type(error)), summary=summary, traceback=text, attributes=attributes
    )


def _cache_sent_sources() -> None:
    """Lets tracebacks quote the researcher's files, of which a task has only the lines that were sent."""
    import linecache

    for filename, sent_lines in rebuild.sources.items():
        lines = [sent_lines.get(number, "") + "\n" for number in range(1, max(sent_lines) + 1)]
        # `linecache` has no public way to add lines, so this writes an entry of its cache directly.
        # An entry without a modification time is never checked against the file, which the task lacks.
        size, modified = 0, None
        linecache.cache[filename] = (size, modified, lines, filename)


def _without_runner_frames(frames: TracebackType | None) -> TracebackType | None:
    """Skips the leading frames of `_RUNNER_MODULES`. Returns None if the traceback has no other frames."""
    while frames is not None and frames.tb_frame.f_globals.get("__name__") in _RUNNER_MODULES:
        frames = frames.tb_next
    return frames


def _drop_observer_frames(frames: TracebackType | None) -> None:
    """
    Removes the frames of the module `observation` from a traceback, in place. The first frame always stays.

    `observation` wraps functions such as `open`. The traceback of a failed `open("missing.csv")` should end
    at the researcher's line, and not in the wrapper. Before Python 3.11, a wrapper cannot ensure that.
    """
    kept = frames
    while kept is not None:
        following = kept.tb_next
        if following is not None and callers.is_own_frame(following.tb_frame):
            kept.tb_next = following.tb_next
        else:
            kept = following


def _encode_attributes(error: BaseException) -> dict[str, bytes]:
    """Encodes an exception's attributes, and leaves out those that are not data."""
    values = dict(vars(error))
    if isinstance(error, OSError):
        values.update(errno=error.errno, strerror=error.strerror, filename=error.filename)
    values["args"] = error.args
    encoded = {}
    for name, value in values.items():
        with contextlib.suppress(codec.NotData):
            encoded[name] = codec.dumps(value)
    return encoded


def _class_keys(kind: type) -> tuple[str, ...]:
    """
    Names a class and then its bases, as in `("builtins:KeyError", "builtins:LookupError", ...)`.

    The client chooses the closest class that it knows. The researcher's classes are named by `CLASS_KEYS`.
    """
    return tuple(codec.CLASS_KEYS.get(base) or f"{base.__module__}:{base.__name__}" for base in kind.__mro__)
