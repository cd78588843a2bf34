"""
Implements `askee.results`, which reads a job's results from the agent or from its record.

It finds the job's campaigns by their *labels*, which the client has attached to each, and reads their tasks.
A task's name says where its results belong: it states the positions of its items, such as `0-2,9`. The tasks
of `askee run` have other names, and one result each.
"""

import contextlib
import logging
import os
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from .._agent import Agent
from .._campaign import Campaign, Result, fetch_confidence
from .._errors import AskeeError, escape_controls
from .answers import MissingClass, count_answers, has_answers, read_answers
from .api import CampaignSummary, JobLabels
from .path_label import repeat_warnings
from .positions import Positions, parse_positions
from .recorded import point_to_plain_values, read_record
from .remote import select_socket

#: A shorter prefix of an id is probably a typo.
_MIN_PREFIX_LENGTH = 4
#: How many of several matching jobs an error lists.
_MAX_LISTED = 5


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
    """
    if isinstance(job, os.PathLike):
        return _read_record(job, None, classes)
    try:
        agent = Agent(select_socket(host, data, control))
        campaigns = _find_job(agent.ask("GET", "/v1/campaigns"), job)
    except AskeeError as error:
        if error.code == "compute/ambiguous-campaign":
            raise
        job_error = error
    else:
        return _read_job(agent, campaigns, classes)
    return _read_record(job, job_error, classes)


def _read_job(agent: Agent, campaigns: list[CampaignSummary], classes: Iterable[type]) -> StoredResults:
    tasks = (task for summary in campaigns for task in _read_tasks(agent, summary))
    ordered, has_warnings = _collect(tasks, classes)
    # The results are worth having without their figures.
    with contextlib.suppress(AskeeError):
        ordered.confidence = fetch_confidence(agent, campaigns[0]["id"], ordered, has_warnings)
    return ordered


def _read_record(
    path: str | os.PathLike[str], job_error: AskeeError | None, classes: Iterable[type]
) -> StoredResults:
    tasks, items = read_record(path, job_error)
    ordered, _ = _collect(tasks, classes)
    return StoredResults(
        replace(point_to_plain_values(one), input=items.get(one.index, one.input)) for one in ordered
    )


def _collect(
    tasks: Iterable[tuple[str, Result, JobLabels]], classes: Iterable[type]
) -> tuple[StoredResults, bool]:
    """
    Returns the results, and whether it has warned that they may be wrong.

    :param tasks: each task's name and result, with its campaign's labels. The oldest campaign is first
    """
    known_classes = _ClassesByName(classes)
    # The results of a later campaign replace those of an earlier one.
    by_position: dict[int, Result] = {}
    by_name: dict[str, Result] = {}
    labels_by_key: dict[int | str, JobLabels] = {}
    for name, task, labels in tasks:
        positions = _find_positions(name, task, labels)
        if positions is None:
            by_name[name] = _as_named_result(name, task, labels)
            labels_by_key[name] = labels
        else:
            items = _read_items(task, positions, known_classes)
            by_position.update(items)
            labels_by_key.update(dict.fromkeys(items, labels))
    has_warnings = repeat_warnings(
        (by_name[key] if isinstance(key, str) else by_position[key], labels)
        for key, labels in labels_by_key.items()
    )
    return _put_in_order(by_position, by_name.values()), has_warnings


def _find_job(campaigns: list[CampaignSummary], word: str) -> list[CampaignSummary]:
    """Returns the campaigns of the job that a word selects, oldest first. `askee results` selects alike."""
    jobs: dict[str, list[CampaignSummary]] = {}
    # The agent lists the newest campaign first.
    for campaign in reversed(campaigns):
        job_id = _labels_of(campaign).get("id", campaign["id"])
        jobs.setdefault(job_id, []).append(campaign)

    matches = _match_jobs(jobs, word)
    if not matches:
        raise AskeeError(
            "compute/unknown-campaign",
            f"no job {word!r} is known here. Give a job's name, or at least {_MIN_PREFIX_LENGTH} characters "
            "of its id: askee jobs",
        )
    if len(matches) > 1:
        newest = reversed(matches[-_MAX_LISTED:])
        listed = ", ".join(job_id[:12] for job_id in newest)
        raise AskeeError(
            "compute/ambiguous-campaign",
            f"{len(matches)} jobs match {word!r}. Give an id. The newest comes first: {listed}",
        )
    return jobs[matches[0]]


def _match_jobs(jobs: Mapping[str, list[CampaignSummary]], word: str) -> list[str]:
    """Returns the ids of the jobs with this name, or else of those with a campaign whose id begins so."""
    # A job goes by the name of its newest campaign.
    named = [job_id for job_id, campaigns in jobs.items() if _name_of(campaigns[-1]) == word]
    if named:
        return _prefer_latest_run(jobs, named)
    if len(word) < _MIN_PREFIX_LENGTH:
        return []
    return [
        job_id
        for job_id, campaigns in jobs.items()
        if any(campaign["id"].startswith(word) for campaign in campaigns)
    ]


def _prefer_latest_run(jobs: Mapping[str, list[CampaignSummary]], namesakes: list[str]) -> list[str]:
    """
    Reduces the jobs of one series to the one that ran last, and names the others. Keeps unrelated jobs.

    :param namesakes: the ids of the jobs that have one name, oldest first
    """

    def series_of(job_id: str) -> str:
        return next(filter(None, (_labels_of(one).get("series") for one in jobs[job_id])), job_id)

    def last_run_of(job_id: str) -> int:
        return max(_labels_of(one).get("lastRun", 0) for one in jobs[job_id])

    if len(namesakes) == 1 or len(set(map(series_of, namesakes))) > 1:
        return namesakes
    # The oldest job wins a tie, because a later one without a time has only calls that were sent again.
    latest, *older = sorted(namesakes, key=last_run_of, reverse=True)
    logging.getLogger("askee").warning(
        "%d jobs of one script have this name. Using %s, from its last run. "
        "For an earlier run, give an id: %s",
        len(namesakes),
        latest[:12],
        ", ".join(job_id[:12] for job_id in older[:_MAX_LISTED]),
    )
    return [latest]


def _labels_of(campaign: CampaignSummary) -> JobLabels:
    return campaign.get("job", {})


def _name_of(campaign: CampaignSummary) -> str:
    return _labels_of(campaign).get("name", campaign["purpose"])


def _read_tasks(agent: Agent, summary: CampaignSummary) -> Iterator[tuple[str, Result, JobLabels]]:
    """Waits for a campaign, and yields the name, result and labels of each task that its job still uses."""
    names, labels = _fetch_task_names(agent, summary), _labels_of(summary)
    submitted = {"id": summary["id"], "kind": labels.get("format", "program")}
    campaign = Campaign(agent, submitted, inputs=[None] * summary["tasks"], only=names)
    tasks: dict[int, Result] = {}
    while (task := campaign.next_update()) is not None:
        # A task's later result corrects its earlier one.
        tasks[task.index] = task
    yield from ((name, tasks[index], labels) for index, name in names.items())


def _fetch_task_names(agent: Agent, campaign: CampaignSummary) -> dict[int, str]:
    """Returns the names by the tasks' indexes. It leaves out the tasks that the job no longer uses."""
    names: list[str | None] | None = agent.ask("GET", f"/v1/campaigns/{campaign['id']}/names").get("names")
    if not names:
        # In a campaign without names, each task is named by its index.
        return {index: str(index) for index in range(campaign["tasks"])}
    return {index: name for index, name in enumerate(names) if name is not None}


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
        decoded = read_answers(task.files, items_without_input, classes)
    else:
        # The task has failed as a whole, or has run a program. Its result stands for each of its items.
        decoded = [replace(task, index=index, input=None) for index in indexes]
    return {position: result for position, result in zip(positions, decoded) if position is not None}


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
