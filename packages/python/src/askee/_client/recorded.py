"""
Reads the tasks of a job's record for `askee.results`.

The `askee` command checks the record, and prints each task's output. They are decoded here like those of a
job, so nothing is unpickled and none of the record's code runs.
"""

import base64
import json
import logging
import os
from dataclasses import replace
from typing import Any, NamedTuple

from .._campaign import Result, _exit_text
from .._errors import AskeeError
from .._program import ProgramOutput, read_output
from .api import JobLabels, Problem, RecordedResults, RecordedTask
from .command import run_askee


class Record(NamedTuple):
    #: Each task's name and result, with the labels that its campaign would have.
    tasks: list[tuple[str, Result, JobLabels]]
    #: A function's items in their plain form, by position.
    items: dict[int, object]


def read_record(path: str | os.PathLike[str], job_error: AskeeError | None) -> Record:
    """
    Checks a record without replaying it, and returns its tasks.

    :param job_error: why the path is not the name of a job. It is raised if the path is no record either
    :raises AskeeError: `record/different` if the record was changed
    """
    if job_error is not None and not os.path.exists(path):
        raise _explain(job_error, path)
    try:
        printed = _run_command(os.fspath(path))
    except AskeeError as error:
        is_other_file = error.code == "record/absent"
        # Without the command, a job's output folder is far more likely than a record.
        is_other_folder = error.code == "askee/command" and _is_folder_without_header(path)
        if job_error is not None and (is_other_file or is_other_folder):
            raise _explain(job_error, path) from None
        raise
    for note in printed["record"]["notes"]:
        logging.getLogger("askee").warning("%s", note)
    # Only the jobs of `askee run` have this label, and their tasks' names are no positions.
    common: JobLabels = {} if printed["record"]["hasPositions"] else {"outputDir": ""}
    tasks = printed["tasks"]
    return Record(
        [(task["name"], _to_result(task), {**common, "okExit": task["okExit"]}) for task in tasks],
        {call["position"]: _item_of(call) for task in tasks for call in task.get("calls", ())},
    )


def _explain(job_error: AskeeError, path: str | os.PathLike[str]) -> AskeeError:
    """A reviewer who has mistyped a record's name would otherwise be told only to start an agent."""
    if not os.fspath(path).endswith(".zip"):
        return job_error
    return AskeeError(job_error.code, f"there is no record at {os.path.abspath(path)}, and {job_error}")


def _is_folder_without_header(path: str | os.PathLike[str]) -> bool:
    return os.path.isdir(path) and not os.path.exists(os.path.join(path, "record.json"))


def _run_command(path: str) -> RecordedResults:
    ended = run_askee(["results", "--json", "--for-python", "--", path], folder=None)
    try:
        printed = json.loads(ended.stdout, object_hook=_restore)
    except ValueError, RecursionError:
        raise AskeeError("askee/command", ended.stderr.strip()[-2000:]) from None
    if "error" in printed:
        problem: Problem = printed["error"]
        raise AskeeError(problem["code"], problem["message"])
    results: RecordedResults = printed
    return results


def _restore(fields: dict[str, Any]) -> object:
    """Restores NaN, the infinities and bytes, which the plain form spells as in `{"$float": "NaN"}`."""
    if fields.get("$float") in ("NaN", "Infinity", "-Infinity"):
        return float(fields["$float"])
    return base64.b64decode(fields["$base64"]) if isinstance(fields.get("$base64"), str) else fields


def _item_of(call: dict[str, Any]) -> object:
    """Returns the item, or for several arguments their tuple, as `starmap` received it."""
    args = call.get("args")
    return tuple(args) if isinstance(args, list) else call.get("item")


def _to_result(task: RecordedTask) -> Result:
    """Returns what `Campaign` gives for the task. The caller sets its index and its input."""
    result = task["result"]
    if result is None:
        return Result(0, None, error=f"no result: {task['reason']}")
    output = bytes.fromhex(result["output"])
    try:
        ending = read_output(output) if task["format"] == "program" else ProgramOutput(output, exit_code=0)
    except AskeeError as malformed:
        return Result(0, None, error=str(malformed))
    error = result["trap"] or _exit_text(ending)
    return Result(0, None, ending.stdout, ending.stderr, ending.files, error, _exit_code=ending.exit_code)


def point_to_plain_values(result: Result) -> Result:
    """Extends the error for a class that was not given, which a reviewer usually lacks."""
    if result.error is None or not result.error.startswith("its result has an instance of your class "):
        return result
    advice = "Without that class, read the plain values in the record's values.jsonl"
    return replace(result, error=f"{result.error}. {advice}")
