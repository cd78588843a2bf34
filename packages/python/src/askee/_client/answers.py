"""Decodes the answers that `_guest.main` wrote. The answers come from untrusted volunteers."""

from __future__ import annotations

import builtins
import contextlib
import functools
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from .._campaign import Result
from .._errors import RemoteError, escape_controls
from .._guest import codec
from .._guest.files import CALLS_FOLDER
from .._guest.main import ANSWER_FILE, CALL_RAISED, RUN_SEPARATELY

#: The only built-in classes that an answer can choose for its exception. Others affect control flow, exit or read files.
_EXCEPTIONS = {
    getattr(builtins, name)
    for name in (
        "ArithmeticError",
        "AssertionError",
        "AttributeError",
        "EOFError",
        "FileExistsError",
        "FileNotFoundError",
        "FloatingPointError",
        "ImportError",
        "IndexError",
        "KeyError",
        "LookupError",
        "MemoryError",
        "ModuleNotFoundError",
        "NameError",
        "NotImplementedError",
        "OSError",
        "OverflowError",
        "PermissionError",
        "RecursionError",
        "RuntimeError",
        "TypeError",
        "UnboundLocalError",
        "UnicodeError",
        "TimeoutError",
        "ValueError",
        "ZeroDivisionError",
    )
}
#: The packages whose exception and warning classes an answer can choose, if this process has loaded them.
_LIBRARIES = (
    "builtins",
    "decimal",
    "json",
    "networkx",
    "numpy",
    "pandas",
    "patsy",
    "scipy",
    "sklearn",
    "statistics",
    "statsmodels",
    "sympy",
)
#: Returns advice for an exception, given its summary and its traceback.
_Adviser = Callable[[str, str], "str | None"]


class MissingClass(ImportError):
    """An answer holds an instance of a class that the reader of a stored job has not named."""


def has_answers(task: Result) -> bool:
    """Whether a task has run a function's calls to their end."""
    return task.files.get(ANSWER_FILE, RUN_SEPARATELY) != RUN_SEPARATELY and (
        task.error is None or task._exit_code == CALL_RAISED
    )


def count_answers(made: Mapping[str, bytes]) -> int:
    """Returns 1 for a failure of the whole batch."""
    with contextlib.suppress(ValueError, TypeError, ImportError):
        return max(1, len(codec.expect(codec.loads(made[ANSWER_FILE]), list)))
    return 1


def read_answers(
    made: Mapping[str, bytes],
    items: Sequence[tuple[int, Any]],
    classes: Mapping[str, type],
    advise: _Adviser = lambda *_: None,
) -> list[Result]:
    """
    Returns one result for each item of a batch. A malformed answer fails only its own items.

    :param made: the files that the task created
    :param items: the index and the input of each item
    """
    common: dict[str, bytes] = {}
    by_call: dict[str, dict[str, bytes]] = {}
    for path, content in made.items():
        if path.startswith(f"{CALLS_FOLDER}/") and path.count("/") > 1:
            _, index, name = path.split("/", 2)
            by_call.setdefault(index, {})[name] = content
        elif path != ANSWER_FILE:
            common[path] = content

    def files_of(index: int, answer: Any) -> Mapping[str, bytes]:
        # An answer has the index with which its call was sent, except from releases up to 0.5.0.
        folder = str(codec.expect(answer[6], int) if len(codec.expect(answer, tuple)) > 6 else index)
        return {**common, **by_call[folder]} if folder in by_call else common

    try:
        answers = codec.loads(made.get(ANSWER_FILE, b""))
        if type(answers) is dict:
            answers = [(answers, "", "", [], [])] * len(items)
        if len(codec.expect(answers, list)) != len(items):
            raise ValueError(f"expected {len(items)} answers")
        return [
            _result(*item, answer, files_of(item[0], answer), classes, advise)
            for item, answer in zip(items, answers)
        ]
    except (ValueError, TypeError, KeyError, ImportError) as error:
        return [Result(*item, error=_malformed(error)) for item in items]


def _result(
    index: int,
    item: Any,
    answer: Any,
    files: Mapping[str, bytes],
    classes: Mapping[str, type],
    advise: _Adviser,
) -> Result:
    outcome, *printed, warned, streams = answer[:5]
    draws = codec.expect(answer[5], int) if len(answer) > 5 else 0
    stdout, stderr = (codec.expect(text, str).encode(errors="replace") for text in printed)
    warnings = tuple(_warning(classes, *codec.expect(one, tuple)) for one in codec.expect(warned, list))
    drawn = frozenset(codec.expect(streams, list))
    result = functools.partial(
        Result, index, item, stdout, stderr, files, _warnings=warnings, _streams=drawn, _draws=draws
    )
    if type(outcome) is dict:
        if advice := advise(codec.expect(outcome["summary"], str), codec.expect(outcome["traceback"], str)):
            outcome = {**outcome, "summary": f"{outcome['summary']}\n{advice}"}
        return result(printable(outcome["summary"]), _exception=_exception(index, outcome, classes))
    try:
        return result(_value=(codec.loads(codec.expect(outcome, bytes), classes),))
    except MissingClass as error:
        return result(f"its result has an instance of your class {error}: pass classes=[{error}]")
    except ImportError as error:
        return result(f"its result needs {error.name}, which is not installed here")
    except codec.Malformed as error:
        return result(_malformed(error))


def _known_classes(keys: Any, classes: Mapping[str, type]) -> Iterator[Any]:
    """Yields the exception classes among `keys` that an answer may choose. Nothing is imported."""
    for key in codec.expect(keys, tuple):
        module, _, name = codec.expect(key, str).partition(":")
        is_loaded = module.partition(".")[0] in _LIBRARIES and module in sys.modules
        kind = classes.get(key) or (vars(sys.modules[module]).get(name) if is_loaded else None)
        if (
            isinstance(kind, type)
            and issubclass(kind, Exception)
            and kind is not Exception
            and not hasattr(kind, "__del__")
        ):
            built_in = [
                base
                for base in kind.__mro__
                if base.__module__ == "builtins" and base not in Exception.__mro__
            ]
            if all(base in _EXCEPTIONS or issubclass(base, Warning) for base in built_in):
                yield kind


def _exception(index: int, described: dict[str, Any], classes: Mapping[str, type]) -> RemoteError:
    """Creates the exception without running its constructor."""
    summary, traceback = (printable(described[name]) for name in ("summary", "traceback"))
    text = f"{summary}\n\nFor item {index}, at the volunteer:\n{traceback.rstrip()}"
    base = next(_known_classes(described["bases"], classes), None)
    error = RemoteError("task/exception", text) if base is None else _error_class(base)(text)
    for name, encoded in codec.expect(described["attributes"], dict).items() if base is not None else ():
        with contextlib.suppress(AttributeError, ImportError):
            value = codec.loads(codec.expect(encoded, bytes), classes)
            if name in ("args", "errno", "strerror", "filename") and not isinstance(
                getattr(base, name, None), property
            ):
                object.__setattr__(error, name, codec.expect(value, tuple) if name == "args" else value)
            elif codec.may_set(type(error), name):
                vars(error)[name] = value
    vars(error)["traceback"] = traceback
    return error


def _warning(
    classes: Mapping[str, type], keys: Any, text: Any, filename: Any, line: Any
) -> tuple[Warning, str, int]:
    kind = next((one for one in _known_classes(keys, classes) if issubclass(one, Warning)), UserWarning)
    is_plain = kind.__str__ is Warning.__str__
    warning = Warning.__new__(kind, printable(text)) if is_plain else _error_class(kind)(printable(text))
    # Python prints a line of the file that a warning names, unless the name is in angle brackets.
    return warning, f"<{printable(filename).rpartition('/')[2]}>", codec.expect(line, int) % 2**31


@functools.cache
def _error_class(base: type) -> Any:
    def initialize(error: Any, text: str) -> None:
        vars(error).update(code="task/exception", _text_=text)

    members = {"__module__": "askee.remote", "__init__": initialize, "__str__": lambda error: error._text_}
    return type(base.__name__, (RemoteError, base), members)


def _malformed(error: Exception) -> str:
    return f"the volunteer's answer is not valid data ({printable(str(error))})"


def printable(text: Any) -> str:
    return escape_controls(codec.expect(text, str))
