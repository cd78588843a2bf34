"""
Turns the answers that a task wrote into results.

A task leaves the file `ANSWER_FILE` among those that it created. It holds an encoded list with one `Answer`
for each call, or a single exception if the whole batch has failed. `read_answers` decodes it, and gives each
result its value or exception, its output, its warnings and its files.

The answers come from untrusted volunteers, so the type of each field is checked before it is used.
"""

import contextlib
import functools
from collections.abc import Callable, Mapping, Sequence
from typing import cast

from .._campaign import Result
from .._guest import codec
from .._guest.files import CALLS_FOLDER
from .._guest.observation import MAX_PATH_LENGTH
from .._guest.paths import MAX_PATHS
from .._guest.wire import (
    ANSWER_FILE,
    CALL_RAISED,
    RUN_SEPARATELY,
    Answer,
    ExceptionDescription,
    Report,
    WarningDescription,
)
from .remote_exceptions import printable, rebuild_exception, rebuild_warning

__all__ = ["MissingClass", "count_answers", "has_answers", "printable", "read_answers"]

#: Returns advice for an exception, given its summary and its traceback.
_Adviser = Callable[[str, str], "str | None"]


class MissingClass(ImportError):
    """An answer holds an instance of a class that the reader of a stored job has not named."""


class _CreatedFiles:
    """The files that a task created, by the call that created them."""

    def __init__(self, made: Mapping[str, bytes]) -> None:
        #: The files that belong to no single call.
        self._common: dict[str, bytes] = {}
        #: The files in each folder of `CALLS_FOLDER`, which is named after a call's index.
        self._by_folder: dict[str, dict[str, bytes]] = {}
        for path, content in made.items():
            if path.startswith(f"{CALLS_FOLDER}/") and path.count("/") > 1:
                _, folder, name = path.split("/", 2)
                self._by_folder.setdefault(folder, {})[name] = content
            elif path != ANSWER_FILE:
                self._common[path] = content

    def of_call(self, call_index: int) -> Mapping[str, bytes]:
        """:param call_index: the index with which the call was sent, perhaps in an earlier run"""
        own = self._by_folder.get(str(call_index))
        return self._common if own is None else {**self._common, **own}


def has_answers(task: Result) -> bool:
    """Whether a task has run a function's calls to their end."""
    has_ended_normally = task.error is None or task._exit_code == CALL_RAISED
    if not has_ended_normally or ANSWER_FILE not in task.files:
        return False
    # Instead of answers, the file may hold the request to send each call as a task of its own.
    return task.files[ANSWER_FILE] != RUN_SEPARATELY


def count_answers(made: Mapping[str, bytes]) -> int:
    """Returns the number of answers in a task's files, or 1 for a failure of the whole batch."""
    with contextlib.suppress(ValueError, TypeError, ImportError):
        answers = codec.expect(codec.loads(made[ANSWER_FILE]), list)
        return max(1, len(answers))
    return 1


def read_answers(
    made: Mapping[str, bytes],
    items: Sequence[tuple[int, object]],
    classes: Mapping[str, type],
    advise: _Adviser = lambda *_: None,
) -> list[Result]:
    """
    Returns one result for each item of a batch. A malformed answer fails only the items of its batch.

    :param made: the files that the task created
    :param items: the index and the input of each item
    :param classes: the researcher's classes whose instances may come back, by their keys
    :param advise: may return advice on a call's exception, which is appended to the error
    """
    files = _CreatedFiles(made)
    # The reader of a stored job has another mapping, which finds each class by its name alone.
    if isinstance(classes, dict):
        classes = codec.with_nested_classes(classes)
    try:
        answers = _decode_answers(made.get(ANSWER_FILE, b""), [index for index, _ in items])
        return [
            _to_result(index, item, answer, files.of_call(answer.call_index), classes, advise)
            for (index, item), answer in zip(items, answers)
        ]
    except (ValueError, TypeError, KeyError, ImportError) as error:
        return [Result(index, item, error=_describe_malformed(error)) for index, item in items]


def _decode_answers(content: bytes, indexes: list[int]) -> list[Answer]:
    """Returns an answer for each of the items' indexes."""
    decoded = codec.loads(content)
    # A single exception in place of the list of answers means that the whole batch has failed.
    if type(decoded) is dict:
        return [_batch_failure(cast(ExceptionDescription, decoded), index) for index in indexes]
    answers = codec.expect(decoded, list)
    if len(answers) != len(indexes):
        raise ValueError(f"expected {len(indexes)} answers")
    return [_parse_answer(fields, index) for fields, index in zip(answers, indexes)]


def _batch_failure(exception: ExceptionDescription, index: int) -> Answer:
    """Returns the answer of a call that never ran, as when the initializer raised an exception."""
    return Answer(exception, stdout="", stderr="", warnings=[], streams=[], draws=0, call_index=index)


def _parse_answer(fields: object, index: int) -> Answer:
    """Names the fields of an answer and checks their types, except for the outcome's."""
    named = dict(zip(Answer._fields, codec.expect(fields, tuple)))
    # The answers in stored jobs and records may lack these.
    named.setdefault("report", None)
    named.setdefault("draws", 0)
    named.setdefault("call_index", index)
    if len(named) < len(Answer._fields):
        raise ValueError("an answer has too few fields")
    unchecked = Answer(**named)
    warnings = codec.expect(unchecked.warnings, list)
    return Answer(
        outcome=unchecked.outcome,
        stdout=codec.expect(unchecked.stdout, str),
        stderr=codec.expect(unchecked.stderr, str),
        warnings=[WarningDescription(*codec.expect(warning, tuple)) for warning in warnings],
        streams=codec.expect(unchecked.streams, list),
        draws=codec.expect(unchecked.draws, int),
        call_index=codec.expect(unchecked.call_index, int),
        report=None if unchecked.report is None else _parse_report(unchecked.report),
    )


def _parse_report(fields: object) -> Report:
    has_read_date, missed_paths, listed_folders, *later = codec.expect(fields, tuple)
    if has_read_date is not None:
        codec.expect(has_read_date, bool)
    variables = _parse_paths(later[0]) if later else []
    return Report(has_read_date, _parse_paths(missed_paths), _parse_paths(listed_folders), variables)


def _parse_paths(field: object) -> list[str]:
    paths = [codec.expect(path, str) for path in codec.expect(field, list)[:MAX_PATHS]]
    return [path for path in paths if len(path) <= MAX_PATH_LENGTH]


def _to_result(
    index: int,
    item: object,
    answer: Answer,
    files: Mapping[str, bytes],
    classes: Mapping[str, type],
    advise: _Adviser,
) -> Result:
    report = answer.report
    make_result = functools.partial(
        Result,
        index=index,
        input=item,
        stdout=answer.stdout.encode(errors="replace"),
        stderr=answer.stderr.encode(errors="replace"),
        files=files,
        _warnings=tuple(rebuild_warning(warning, classes) for warning in answer.warnings),
        _streams=frozenset(answer.streams),
        _draws=answer.draws,
        _read_date=None if report is None else report.has_read_date,
        _missed_paths=() if report is None else tuple(report.missed_paths),
        _listed_folders=() if report is None else tuple(report.listed_folders),
        _missed_variables=() if report is None else tuple(report.missed_variables),
    )
    # The outcome is either the description of an exception, or the encoded return value.
    if type(answer.outcome) is dict:
        description = _add_advice(answer.outcome, advise)
        exception = rebuild_exception(index, description, classes)
        return make_result(error=printable(description["summary"]), _exception=exception)
    try:
        value = codec.loads(codec.expect(answer.outcome, bytes), classes)
    except MissingClass as error:
        return make_result(error=f"its result has an instance of your class {error}: pass classes=[{error}]")
    except ImportError as error:
        return make_result(error=f"its result needs {error.name}, which is not installed here")
    except codec.Malformed as error:
        return make_result(error=_describe_malformed(error))
    # `Result` holds its value in a tuple, which distinguishes a returned None from no value.
    return make_result(_value=(value,))


def _add_advice(description: ExceptionDescription, advise: _Adviser) -> ExceptionDescription:
    summary = codec.expect(description["summary"], str)
    advice = advise(summary, codec.expect(description["traceback"], str))
    if not advice:
        return description
    return {**description, "summary": f"{summary}\n{advice}"}


def _describe_malformed(error: Exception) -> str:
    return f"the volunteer's answer is not valid data ({printable(str(error))})"
