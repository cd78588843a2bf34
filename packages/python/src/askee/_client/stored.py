"""Reads a job's results from the agent, without the script that sent it."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from .._agent import Agent
from .._campaign import Campaign, Result
from .._errors import AskeeError, escape_controls
from .answers import MissingClass, count_answers, has_answers, read_answers
from .positions import parse_positions
from .remote import select_socket

#: A shorter prefix of an id is probably a typo.
_MIN_PREFIX_LENGTH = 4
_MAX_LISTED = 5


class StoredResults(list[Result]):
    """A job's results, in the order of its items."""

    def values(self) -> list[Any]:
        """
        Returns the values in order.

        :raises TaskFailed: for the first item that failed
        """
        return [result.value for result in self]


def results(
    job: str,
    *,
    classes: Iterable[type] = (),
    data: str | os.PathLike[str] | None = None,
    control: str | os.PathLike[str] | None = None,
    host: str | None = None,
) -> StoredResults:
    """
    Waits for a job, and returns its results in the order of its items. Any process can call this, until the job is deleted.

    The agent does not have the items, so `input` is None. For a job of `askee run`, it is the task's name.

    :param job: the job's name, or the beginning of its id, as `askee jobs` lists them
    :param classes: your own classes whose instances the function returns. They are matched by name
    :param data: the agent's data directory, if it is not the default one
    :param host: `user@server`, to use that machine's agent over ssh. Default: `ASKEE_HOST`
    :raises AskeeError: if no job or several jobs match
    """
    agent = Agent(select_socket(host, data, control))
    parts = _find_job(agent.ask("GET", "/v1/campaigns"), job)
    known = _ClassesByName(classes)
    by_position: dict[int, Result] = {}
    by_name: dict[str, Result] = {}
    for part in parts:
        labels = part.get("job", {})
        # An agent that counts no outcomes has no names.
        given = (
            agent.ask("GET", f"/v1/campaigns/{part['id']}/names").get("names") if "outcomes" in part else None
        )
        names = {
            index: name
            for index, name in enumerate(given or map(str, range(part["tasks"])))
            if name is not None
        }
        submitted = {"id": part["id"], "kind": labels.get("format", "program"), "advice": {}}
        campaign = Campaign(agent, submitted, [b""] * part["tasks"], only=names)
        tasks = {task.index: task for task in iter(campaign.next_update, None)}
        for index, name in names.items():
            task = tasks[index]
            is_call = has_answers(task)
            positions = (
                None
                if "outputDir" in labels
                else parse_positions(name, count_answers(task.files) if is_call else 1)
            )
            if positions is None:
                is_accepted = task._exit_code in labels.get("okExit", ())
                by_name[name] = replace(task, input=name, error=None if is_accepted else task.error)
                continue
            items = [(position or 0, None) for position in positions]
            found = (
                read_answers(task.files, items, known)
                if is_call
                else [replace(task, index=at, input=None) for at, _ in items]
            )
            by_position.update(
                {position: one for position, one in zip(positions, found) if position is not None}
            )
    missing = "no result: its task failed, or it was not sent"
    ordered = [
        by_position.get(at) or Result(at, None, error=missing)
        for at in range(max(by_position, default=-1) + 1)
    ]
    return StoredResults(
        [*ordered, *(replace(one, index=at) for at, one in enumerate(by_name.values(), len(ordered)))]
    )


def _find_job(campaigns: list[Any], word: str) -> list[Any]:
    """Returns a job's campaigns, oldest first. It selects the job as `askee results` does."""
    jobs: dict[str, list[Any]] = {}
    for one in reversed(campaigns):
        jobs.setdefault(one.get("job", {}).get("id", one["id"]), []).append(one)
    found = [
        job
        for job, parts in jobs.items()
        if parts[-1].get("job", {}).get("name", parts[-1]["purpose"]) == word
    ]
    if not found and len(word) >= _MIN_PREFIX_LENGTH:
        found = [job for job, parts in jobs.items() if any(one["id"].startswith(word) for one in parts)]
    if not found:
        text = f"no job {word!r} is known here. Give a job's name, or at least {_MIN_PREFIX_LENGTH} characters of its id: askee jobs"
        raise AskeeError("compute/unknown-campaign", text)
    if len(found) > 1:
        listed = ", ".join(job[:12] for job in found[::-1][:_MAX_LISTED])
        raise AskeeError(
            "compute/ambiguous-campaign",
            f"{len(found)} jobs match {word!r}. Give an id. The newest comes first: {listed}",
        )
    return jobs[found[0]]


class _ClassesByName(Mapping[str, type]):
    """Finds a class by the last part of its key, because the rest depends on the process that sent the job."""

    def __init__(self, classes: Iterable[type]) -> None:
        self._classes = {kind.__name__: kind for kind in classes}

    def __getitem__(self, key: str) -> type:
        kind = self._classes.get(_name_in(key))
        if kind is None:
            raise MissingClass(escape_controls(_name_in(key)[:100]))
        return kind

    def get(self, key: str, default: Any = None) -> Any:
        return self._classes.get(_name_in(key), default)

    def __iter__(self) -> Iterator[str]:
        return iter(self._classes)

    def __len__(self) -> int:
        return len(self._classes)


def _name_in(key: str) -> str:
    return key.rpartition(":")[2].rpartition(".")[2]
