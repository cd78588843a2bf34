"""Continues the job that an earlier run of the script has sent: decides which of its results are reused, and records what is sent."""

from __future__ import annotations

import collections
import contextlib
import itertools
import logging
import os
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..._agent import Agent
from ..._campaign import Campaign, Result
from ..._errors import AskeeError, ignoring
from ..._guest.main import CALL_RAISED
from ..._guest.random import SHARED_DRAWS
from ..._shipping.files import state_of
from ..positions import MAX_NAME_LENGTH, Positions, format_positions
from ..request import Options, Submitter
from .fingerprint import digest_of
from .ledger import Ledger, Part, name_work, open_ledgers

_LOG = logging.getLogger("askee")
#: Each round of a loop is a job, so only the first notices of a process are shown by default.
_MAX_NOTICES = 10
_notices = itertools.count()
_GONE = ("control/not-found", "compute/unknown-campaign")

#: Returns a result for each item of a task, given their present positions.
Decoder = Callable[[Result, Positions], "list[Result]"]


@dataclass
class Group:
    """Items that are submitted together: all of a `map`, or those that an executor has gathered."""

    #: The digest of each item, by position.
    digests: Mapping[int, str]
    #: The digest of everything else that determines their results, except for the runtime.
    context: str
    #: The digest of the first item's function, which narrows the search for the job.
    function: str = ""
    #: The digest of the runtime and of the code that Askee adds to each task.
    runtime: str = ""
    #: The files that the digests cover, which are read again whenever tasks are sent.
    sources: Iterable[Path] = ()
    seed: int = 0
    reads_clock: bool = False
    #: `Continuation.join` sets the remaining fields. The key of each item also distinguishes it from equal items.
    keys: dict[int, str] = field(default_factory=dict)
    reused: list[Reused] = field(default_factory=list)
    states: dict[Path, Any] = field(default_factory=dict)

    def unsent(self) -> list[int]:
        """Returns the positions of the items that no earlier campaign has."""
        sent = {
            position for one in self.reused for positions in one.wanted.values() for position in positions
        }
        return [position for position in self.digests if position not in sent]


@dataclass
class _Earlier:
    """A campaign of an earlier run that the agent still has."""

    id: str
    part: Part
    kind: str
    is_running: bool
    #: Whether the list of items has at most grown at its end since the campaign was sent.
    is_extended: bool = False


class Reused:
    """Reads the results that a group needs from an earlier campaign."""

    def __init__(
        self, agent: Agent, earlier: _Earlier, wanted: Mapping[int, Positions], seed: int, runs_function: bool
    ) -> None:
        #: The present positions of each task's items.
        self.wanted = wanted
        #: The positions of the items that must be sent again.
        self.rejected: list[int] = []
        self.is_running = earlier.is_running
        self.is_unread = True
        self.has_same_seed = earlier.part.seed == seed
        self._agent, self._earlier, self._runs_function = agent, earlier, runs_function
        self._has_raised = False
        self._awaited = set(wanted)
        count = len(earlier.part.tasks)
        submitted = {"id": earlier.id, "kind": earlier.kind, "advice": {}}
        self.campaign = Campaign(agent, submitted, [b""] * count, runs_function, only=wanted)
        #: Nothing waits for the tasks of other items.
        self._ends_early = earlier.is_running and len(wanted) < count

    def next_results(self, decode: Decoder) -> list[Result] | None:
        """Waits for a task, and returns those of its results that stand. Returns None after the last task."""
        self.is_unread = False
        task = None
        if self._awaited or not self._ends_early:
            with ignoring(*_GONE):
                task = self.campaign.next_update()
        if task is None:
            self.campaign._stop_following()
            self.rejected += [
                one for index in sorted(self._awaited) for one in self.wanted[index] if one is not None
            ]
            self._awaited.clear()
            if self._has_raised:
                # The calls that raised are sent again or no longer wanted, so the queue must not count their tasks as failed.
                with contextlib.suppress(AskeeError):
                    self._agent.ask(
                        "POST",
                        f"/v1/campaigns/{self._earlier.id}/annotate",
                        {"job": {"okExit": [CALL_RAISED]}},
                    )
            return None
        self._awaited.discard(task.index)
        self._has_raised |= self._runs_function and task._exit_code == CALL_RAISED
        positions, sent_as = (
            self.wanted[task.index],
            [position for _, position in self._earlier.part.tasks[task.index]],
        )
        # Somebody has ended the job since this run began, and wants nothing more to be sent.
        is_final = self.is_running and not task._is_own_failure
        results = []
        for result, position, before in zip(decode(task, positions), positions, sent_as):
            if position is None:
                continue
            if is_final or (result.error is None and self._may_keep_draws(result, before)):
                results.append(result)
            else:
                self.rejected.append(position)
        return results

    def _may_keep_draws(self, result: Result, before: int) -> bool:
        """Unseeded numbers depend on the position and on all items. A script that changes its items expects new ones."""
        if not result._draws:
            return True
        return result.index == before and (
            self.has_same_seed or (self._earlier.is_extended and result._draws != SHARED_DRAWS)
        )


class Continuation:
    """The link between one `map` or `Executor` and its job's ledger. Its methods must not run concurrently."""

    def __init__(self, options: Options, is_whole_job: bool, runs_function: bool = True) -> None:
        #: The id of the job, once it has one.
        self.id: str | None = None
        self._options, self._is_whole_job, self._runs_function = options, is_whole_job, runs_function
        #: Read now, because Python removes it before an executor's last calls are sent. A notebook has only its folder.
        self._script = os.path.realpath(getattr(sys.modules.get("__main__"), "__file__", None) or ".")
        self._ledger: Ledger | None = None
        self._work = self._limits = ""
        self._listed: tuple[int, str] | None = None
        #: Whether an earlier run has begun the job.
        self.is_continued = False
        self._is_broken = self._is_released = False
        self._occurrences: collections.Counter[str] = collections.Counter()
        #: The unclaimed items of earlier runs, by key: each with its campaign, its task and its place in the task.
        self._pool: dict[str, tuple[_Earlier, int, int]] = {}
        #: The positions of the items of each campaign's tasks, and where each position is among them.
        self._layouts: dict[str, list[list[int | None]]] = {}
        self._places: dict[int, tuple[str, int, int]] = {}

    def applies(self, submitter: Submitter) -> bool:
        return submitter.can_continue and self._options.idempotency_key is None

    def join(self, submitter: Submitter, group: Group) -> None:
        """Finds the items of the group that earlier runs have sent."""
        for position, digest in group.digests.items():
            key = group.context + digest
            self._occurrences[key] += 1
            group.keys[position] = digest_of(key, self._occurrences[key])
        group.states = {path: state_of(path) for path in group.sources}
        is_first = not self._work
        if is_first:
            self._open(submitter, group)
        wanted: dict[str, tuple[_Earlier, dict[int, list[int | None]]]] = {}
        is_stale = group.reads_clock and self._ledger is not None and self._ledger.is_received
        for position, key in () if is_stale else group.keys.items():
            if key in self._pool:
                earlier, task, place = self._pool.pop(key)
                tasks = wanted.setdefault(earlier.id, (earlier, {}))[1]
                if task not in tasks:
                    tasks[task] = [None] * len(earlier.part.tasks[task])
                tasks[task][place] = position
        for earlier, tasks in wanted.values():
            if kept := {
                task: positions
                for task, positions in tasks.items()
                if self._place(earlier.id, task, positions)
            }:
                group.reused.append(Reused(submitter.agent, earlier, kept, group.seed, self._runs_function))
        group.reused.sort(key=lambda one: one.is_running)
        self._rename(submitter.agent, list(self._layouts if is_first else wanted))
        if is_first and self.id is not None:
            count = len(group.keys)
            sent = f"{count - len(group.unsent())} of {f'{count} items' if self._is_whole_job else f'the first {count} calls'}"
            notify(
                f"Continuing job {self.id[:12]}: {sent} were sent before. For a new job, pass resume=False"
            )

    def submit(
        self,
        submitter: Submitter,
        group: Group,
        tasks: Sequence[Sequence[int]],
        send: Callable[[Callable[[str], None]], Any],
    ) -> Any:
        """
        Records a submission, whose items replace those at the same positions. Returns the agent's response.

        :param tasks: the positions of each task's items
        :param send: submits the tasks. It calls its argument with their idempotency key first
        """
        replaced = [
            self._places.pop(position) for task in tasks for position in task if position in self._places
        ]
        for campaign, task, place in replaced:
            self._layouts[campaign][task][place] = None
        self._rename(submitter.agent, {campaign for campaign, _, _ in replaced})

        def record(key: str) -> None:
            # If a file has changed, the tasks are not what the keys stand for.
            is_intact = all(path.exists() and state_of(path) == state for path, state in group.states.items())
            items = [
                [(group.keys[position] if is_intact else "", position) for position in task] for task in tasks
            ]
            self._append("part", vars(Part(key, items, self._limits, group.seed, self._listed)))

        response = send(record)
        self._append("campaign", [response["idempotencyKey"], response["id"]])
        self.id = self.id or response["id"]
        self._layouts[response["id"]] = [list(task) for task in tasks]
        self._places.update(
            {
                one: (response["id"], task, at)
                for task, positions in enumerate(tasks)
                for at, one in enumerate(positions)
            }
        )
        return response

    def finish(self) -> None:
        """Records that the script has received all results so far."""
        self._append("received")
        if self._is_whole_job and self.is_continued and self._ledger is not None and not self._is_released:
            self._is_released = True
            open_ledgers().release(self._work, self._ledger)

    def _open(self, submitter: Submitter, group: Group) -> None:
        terms, limits = self._options.for_identity()
        self._work = name_work(
            digest_of(self._script, submitter.node, terms, self._is_whole_job, group.context, group.function),
            group.runtime,
        )
        self._limits = digest_of(limits, [submitter.plan[name] for name in ("purpose", "kind", "memoryMb")])
        keys = list(group.keys.values())
        self._listed = (len(keys), digest_of(keys)) if self._is_whole_job else None
        try:
            ledger = open_ledgers().claim(self._work, keys) if self._options.resume else None
        except OSError as error:
            return self._give_up(error)
        if ledger is None:
            if self._options.resume and open_ledgers().has_runtime_changed(self._work):
                notify(
                    "Starting a new job, because Askee or its Python runtime has changed. `askee jobs` shows whether the earlier job still runs"
                )
            return None
        if group.reads_clock and ledger.is_received:
            return notify(
                "The function reads the clock, so the results of the script's last run are not reused"
            )
        extended = {
            count: digest_of(keys[:count])
            for count in {part.listed[0] for part in ledger.parts if part.listed}
        }
        for earlier, usable in self._inspect(submitter.agent, ledger.parts):
            listed, tasks = earlier.part.listed, earlier.part.tasks
            earlier.is_extended = listed is not None and extended[listed[0]] == listed[1]
            self._layouts[earlier.id] = [[None] * len(task) for task in tasks]
            self._pool.update(
                {key: (earlier, task, at) for task in usable for at, (key, _) in enumerate(tasks[task])}
            )
        if self.id is not None:
            self._ledger, self.is_continued = ledger, True
        else:
            with contextlib.suppress(OSError):
                ledger.path.unlink()
        return None

    def _inspect(self, agent: Agent, parts: Sequence[Part]) -> Iterable[tuple[_Earlier, list[int]]]:
        """Yields the campaigns that the agent has, each with the tasks that have a result or may get one."""
        listed = agent.ask("GET", "/v1/campaigns") if any(part.campaign is None for part in parts) else []
        ids = {one.get("idempotencyKey"): one["id"] for one in listed}
        for part in parts:
            if (campaign := part.campaign or ids.get(part.key)) is None:
                continue
            try:
                view = agent.ask("GET", f"/v1/campaigns/{campaign}/overview")
                if view["state"] == "running" and (part.limits != self._limits or view.get("lostBlocks")):
                    view = _cancel(agent, campaign)
            except AskeeError as error:
                if error.code not in _GONE:
                    raise
                continue
            labels, is_running = view.get("job", {}), view["state"] == "running"
            self.id = self.id or labels.get("id", campaign)
            usable = [
                task["index"]
                for task in view["tasks"]
                if (
                    task["result"]["trap"] is None
                    if task["result"]
                    else is_running and task["state"] != "undecidable"
                )
            ]
            yield _Earlier(campaign, part, labels.get("format", "program"), is_running), usable

    def _place(self, campaign: str, task: int, positions: Positions) -> bool:
        """Gives a task's items their positions, unless no name can hold so many scattered ones."""
        merged = [old if new is None else new for old, new in zip(self._layouts[campaign][task], positions)]
        if len(format_positions(merged) or "") > MAX_NAME_LENGTH:
            return False
        self._layouts[campaign][task] = merged
        self._places.update(
            {position: (campaign, task, at) for at, position in enumerate(positions) if position is not None}
        )
        return True

    def _rename(self, agent: Agent, campaigns: Iterable[str]) -> None:
        for campaign in campaigns:
            names = [format_positions(task) for task in self._layouts[campaign]]
            # The submission that follows waits for an agent that restarts, and its tasks take precedence anyway.
            with ignoring(*_GONE, "client/cut", "client/unreachable"):
                agent.ask("POST", f"/v1/campaigns/{campaign}/annotate", {"taskNames": names})

    def _append(self, kind: str, value: Any = None) -> None:
        try:
            if not self._is_broken:
                self._ledger = self._ledger or open_ledgers().create(self._work)
                self._ledger.append(kind, value)
        except OSError as error:
            self._give_up(error)

    def _give_up(self, error: OSError) -> None:
        self._is_broken = True
        notify(
            f"Running the script again will not continue this job, because Askee's cache cannot be written: {error}"
        )


def notify(text: str) -> None:
    _LOG.log(logging.WARNING if next(_notices) < _MAX_NOTICES else logging.INFO, "%s", text)


def notify_rejected(count: int) -> None:
    notify(f"Sending {count} of those again, because of a failure or of unseeded random numbers")


def _cancel(agent: Agent, campaign: str) -> Any:
    """Ends a campaign whose unfinished tasks are sent again. Returns its overview."""
    with ignoring("compute/over"):
        agent.ask(
            "POST",
            f"/v1/campaigns/{campaign}/cancel",
            {"reason": "replaced by a later run of its script", "outputs": "omitted"},
        )
    return agent.ask("GET", f"/v1/campaigns/{campaign}/overview")
