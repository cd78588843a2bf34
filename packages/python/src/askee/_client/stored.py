"""
Implements `askee.results`, which reads a job's results from the agent or from its record.

A task's name says where its results belong: it states the positions of its items, such as `0-2,9`. The tasks
of `askee run` have other names, and one result each.
"""

import contextlib
import logging
import os
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any
from urllib.parse import urlencode

from .._agent import Agent
from .._campaign import Campaign, Result, fetch_confidence
from .._errors import AskeeError, escape_controls, with_keywords
from .answers import MissingClass, count_answers, has_answers, read_answers
from .api import FoundCampaign, FoundJob, JobLabels
from .comparison.difference_label import create_error
from .positions import Positions, parse_positions
from .record import run_subcommand
from .recorded import point_to_plain_values, read_record
from .rejections import apply_stored_rejection, has_report, with_origins
from .remote import select_socket


class StoredResults(list[Result]):
    """A job's results, in the order of its items."""

    #: How far these results were audited, with the keys of `Campaign.confidence`. None for a record.
    confidence: dict[str, Any] | None = None

    def values(self) -> list[Any]:
        """
        Returns the values in order.

        :raises TaskFailed: for the first item that failed
        """
        return [result.value for result in self]


def results(
    job: str | os.PathLike[str],
    *,
    classes: Iterable[type] = (),
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
    host: str | None = None,
) -> StoredResults:
    """
    Waits for a job, and returns its results in the order of its items.

    Any process can call this, until the job is deleted. The agent does not have the items, so `input` is
    None. For a job of `askee run`, it is the task's name.

    If no job has that name, `job` may be the path of a record, zipped or unpacked. That needs no agent. The
    record is checked, but none of its code runs, so nothing is replayed: `verify` does that. `input` is then
    a function's item as JSON holds it, so a tuple or an array is a list.

    :param job: the job's name, or the beginning of its id, as `askee jobs` lists them. If a script has
        run with other items, so that several jobs have the name, it selects the job of the last run
    :param classes: your own classes whose instances the function returns. They are matched by name
    :param data: the agent's data directory, if it is not the default one
    :param control: the path of the agent's control socket, if it is not the default one
    :param host: `user@server`, to use that computer's agent over ssh. Default: `ASKEE_HOST`
    :raises AskeeError: if no job or several jobs match, or `record/different` if a record was changed
    :raises ResultDiffers: if a difference from a native run has stopped the job
    """
    if isinstance(job, os.PathLike):
        return _read_record(job, None, classes)
    try:
        agent = Agent(select_socket(host, data, control))
        found: FoundJob = agent.ask("GET", f"/v1/runs/find?{urlencode({'job': os.fsencode(job)})}")
    except AskeeError as error:
        if error.code == "compute/ambiguous-campaign":
            raise
        job_error = error
    else:
        return _read_job(agent, found, list(classes))
    return _read_record(job, job_error, classes)


def _read_job(agent: Agent, found: FoundJob, classes: Iterable[type]) -> StoredResults:
    for note in found["notes"]:
        logging.getLogger("askee").warning("%s", with_keywords(note))
    campaigns = found["campaigns"]
    for campaign in campaigns:
        is_used = any(name is not None for name in campaign["names"])
        if is_used and (difference := campaign["job"].get("difference")):
            raise create_error(difference, is_stored=True)
    ordered = _read_in_order(agent, found, classes)
    has_reports = any(map(has_report, ordered))
    # Only the command reads all findings of its own jobs.
    if any(one["job"].get("unchecked") and (has_reports or "outputDir" in one["job"]) for one in campaigns):
        run_subcommand("results", ["--only-check", f"--control={agent.control}"], campaigns[0]["id"])
        ordered = _read_in_order(agent, found, classes)
    # The results are worth having without their figures.
    with contextlib.suppress(AskeeError):
        ordered.confidence = fetch_confidence(agent, campaigns[0]["id"], ordered)
    return ordered


def _read_in_order(agent: Agent, found: FoundJob, classes: Iterable[type]) -> StoredResults:
    tasks = [task for campaign in found["campaigns"] for task in _read_tasks(agent, campaign)]
    places = {name: place for place, name in enumerate(found["order"])}
    # Only the tasks of `askee run` move, so a later campaign's item still replaces an earlier one.
    tasks.sort(key=lambda task: places[task[0]] if "outputDir" in task[2] else 0)
    return _collect(tasks, classes)


def _read_record(
    path: str | os.PathLike[str], job_error: AskeeError | None, classes: Iterable[type]
) -> StoredResults:
    tasks, items = read_record(path, job_error)
    ordered = _collect(tasks, classes)
    return StoredResults(
        replace(point_to_plain_values(one), input=items.get(one.index, one.input)) for one in ordered
    )


def _collect(tasks: Iterable[tuple[str, Result, JobLabels]], classes: Iterable[type]) -> StoredResults:
    """:param tasks: each task's name and result, with its campaign's labels. The oldest campaign is first"""
    known_classes = _ClassesByName(classes)
    # The results of a later campaign replace those of an earlier one.
    by_position: dict[int, Result] = {}
    by_name: dict[str, Result] = {}
    for name, task, labels in tasks:
        positions = _find_positions(name, task, labels)
        if positions is None:
            by_name[name] = apply_stored_rejection(_as_named_result(name, task, labels))
        else:
            by_position.update(_read_items(task, positions, known_classes))
    return _put_in_order(by_position, by_name.values())


def _read_tasks(agent: Agent, found: FoundCampaign) -> Iterator[tuple[str, Result, JobLabels]]:
    """Waits for a campaign, and yields the name, result and labels of each task that its job still uses."""
    names = {index: name for index, name in enumerate(found["names"]) if name is not None}
    submitted = {"id": found["id"], "kind": found["job"].get("format", "program")}
    campaign = Campaign(agent, submitted, inputs=found["names"], only=names)
    # A task's later result corrects its earlier one.
    tasks = {task.index: task for task in iter(campaign.next_update, None)}
    yield from ((name, tasks[index], found["job"]) for index, name in names.items())


def _find_positions(name: str, task: Result, labels: JobLabels) -> Positions | None:
    """Returns None for a task whose name stands for no positions, as in a job of `askee run`."""
    # Only `askee run` labels a job with a folder for its output.
    is_from_command = "outputDir" in labels
    if is_from_command:
        return None
    item_count = count_answers(task.files) if has_answers(task) else 1
    return parse_positions(name, item_count)


def _as_named_result(name: str, task: Result, labels: JobLabels) -> Result:
    """Gives a task its name as the input. An exit code that the job declares as fine is no error."""
    is_ok_exit = task._exit_code in labels.get("okExit", ())
    return replace(task, input=name, error=None if is_ok_exit else task.error)


def _read_items(task: Result, positions: Positions, classes: Mapping[str, type]) -> dict[int, Result]:
    """Returns the results of those items of a task that the job still uses, by position."""
    # An unused item has no position. It is decoded with the placeholder 0, and dropped at the end.
    indexes = [0 if position is None else position for position in positions]
    if has_answers(task):
        items_without_input = [(index, None) for index in indexes]
        decoded = with_origins(task, read_answers(task.files, items_without_input, classes))
    else:
        # The task has failed as a whole, or has run a program. Its result stands for each of its items.
        decoded = [replace(task, index=index, input=None) for index in indexes]
    return {at: apply_stored_rejection(one) for at, one in zip(positions, decoded) if at is not None}


def _put_in_order(by_position: Mapping[int, Result], named: Iterable[Result]) -> StoredResults:
    """Lists the results by position, with a failure in each gap, and then those that have only a name."""
    ordered = StoredResults()
    for position in range(max(by_position, default=-1) + 1):
        if position in by_position:
            ordered.append(by_position[position])
        else:
            ordered.append(Result(position, None, error="no result: its task failed, or it was not sent"))
    for result in named:
        ordered.append(replace(result, index=len(ordered)))
    return ordered


class _ClassesByName(Mapping[str, type]):
    """Finds a class by the last part of its key, since the rest depends on the process that sent the job."""

    def __init__(self, classes: Iterable[type]) -> None:
        self._classes = {cls.__name__: cls for cls in classes}

    def __getitem__(self, key: str) -> type:
        name = _class_name(key)
        if name not in self._classes:
            # A volunteer has chosen the name, and it appears in a message.
            raise MissingClass(escape_controls(name[:100]))
        return self._classes[name]

    def get(self, key: str, default: Any = None) -> Any:
        """Returns the default for an unknown class. The inherited method would raise `MissingClass`."""
        return self._classes.get(_class_name(key), default)

    def __iter__(self) -> Iterator[str]:
        return iter(self._classes)

    def __len__(self) -> int:
        return len(self._classes)


def _class_name(key: str) -> str:
    """Returns `Inner` for a key such as `module:Outer.Inner`."""
    _, _, qualified_name = key.rpartition(":")
    _, _, name = qualified_name.rpartition(".")
    return name
