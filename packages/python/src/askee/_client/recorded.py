"""
Reads the tasks of a job's record for `askee.results`.

The `askee` command checks the record, and prints each task's output. They are decoded here like those of a
job, so nothing is unpickled and none of the record's code runs.
"""

import base64
import logging
import os
from dataclasses import replace
from typing import Any, NamedTuple

from .._campaign import Result, decode_task
from .._errors import AskeeError, escape_controls
from .api import JobLabels, RecordedResults, RecordedTask
from .record import run_subcommand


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
        printed: RecordedResults = run_subcommand("results", ["--for-python"], os.fspath(path), _restore)
    except AskeeError as error:
        is_other_file = error.code == "record/absent"
        # Without the command, a job's output folder is far more likely than a record.
        is_other_folder = error.code == "askee/command" and _is_folder_without_header(path)
        if job_error is not None and (is_other_file or is_other_folder):
            raise _explain(job_error, path) from None
        raise
    for note in printed["record"]["notes"]:
        logging.getLogger("askee").warning("%s", escape_controls(note))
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
        return Result(0, None, error=escape_controls(f"no result: {task['reason']}"))
    decoded = decode_task(bytes.fromhex(result["output"]), task["format"] == "program", result["trap"])
    # A reviewer has none of the authors' files.
    return replace(decoded, _missed_paths=())


def point_to_plain_values(result: Result) -> Result:
    """Extends the error for a class that was not given, which a reviewer usually lacks."""
    if result.error is None or not result.error.startswith("its result has an instance of your class "):
        return result
    advice = "Without that class, read the plain values in the record's values.jsonl"
    return replace(result, error=f"{result.error}. {advice}")
