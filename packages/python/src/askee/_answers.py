"""Decodes the answers that `_guest` wrote. The answers come from untrusted volunteers."""

from __future__ import annotations

import builtins
import functools
import re
from collections.abc import Mapping, Sequence
from typing import Any

from . import _codec
from ._campaign import Result
from ._errors import RemoteError
from ._guest import ANSWER_FILE

#: The only classes that an answer can choose for its exception. Others affect control flow, exit or read files.
_EXCEPTIONS = {
    name: getattr(builtins, name)
    for name in (
        "ArithmeticError", "AssertionError", "AttributeError", "EOFError", "FileExistsError", "FileNotFoundError", "FloatingPointError",
        "ImportError", "IndexError", "KeyError", "LookupError", "MemoryError", "ModuleNotFoundError", "NameError", "NotImplementedError",
        "OSError", "OverflowError", "PermissionError", "RecursionError", "RuntimeError", "TypeError", "UnboundLocalError", "UnicodeError",
        "ValueError", "ZeroDivisionError",
    )
}
#: Control characters, which could inject terminal escape sequences.
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff]")


def read_answers(made: Mapping[str, bytes], items: Sequence[tuple[int, Any]], classes: Mapping[str, type]) -> list[Result]:
    """
    Returns one result for each item of a batch. A malformed answer fails only its own items.

    :param made: the files that the task created
    :param items: the index and the input of each item
    """
    files = {path: content for path, content in made.items() if path != ANSWER_FILE}
    try:
        answers = _codec.loads(made.get(ANSWER_FILE, b""))
        if type(answers) is dict:
            return [_result(*item, (answers, "", ""), files, classes) for item in items]
        if len(_codec.expect(answers, list)) != len(items):
            raise ValueError(f"expected {len(items)} answers")
        return [_result(*item, answer, files, classes) for item, answer in zip(items, answers)]
    except (ValueError, TypeError, KeyError, ImportError) as error:
        return [Result(*item, error=_malformed(error)) for item in items]


def _result(index: int, item: Any, answer: Any, files: Mapping[str, bytes], classes: Mapping[str, type]) -> Result:
    outcome, *printed = _codec.expect(answer, tuple)
    stdout, stderr = (_codec.expect(text, str).encode(errors="replace") for text in printed)
    result = functools.partial(Result, index, item, stdout, stderr, files)
    if type(outcome) is dict:
        summary, traceback = (_printable(outcome[name]) for name in ("summary", "traceback"))
        base = next((name for name in _codec.expect(outcome["bases"], list) if name in _EXCEPTIONS), None)
        error = _error_class(base)("task/exception", f"{summary}\n\nFor item {index}, at the volunteer:\n{traceback.rstrip()}")
        error.traceback = traceback
        return result(summary, _exception=error)
    try:
        return result(_value=(_codec.loads(_codec.expect(outcome, bytes), classes),))
    except ImportError as error:
        return result(f"its result needs {error.name}, which is not installed here")
    except _codec.Malformed as error:
        return result(_malformed(error))


@functools.cache
def _error_class(base: str | None) -> type[RemoteError]:
    if base is None:
        return RemoteError
    return type(base, (RemoteError, _EXCEPTIONS[base]), {"__module__": "askee.remote", "__str__": Exception.__str__})


def _malformed(error: Exception) -> str:
    return f"the volunteer's answer is not valid data ({_printable(str(error))})"


def _printable(text: Any) -> str:
    return _CONTROL.sub(lambda found: f"\\u{ord(found[0]):04x}", _codec.expect(text, str))
