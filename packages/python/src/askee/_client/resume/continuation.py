"""
Continues the job that an earlier run of the script has begun.

For each group of items, the caller first uses `Continuation.join` to find those that were sent before, and
then sends the others through `Continuation.submit`, which records them in the job's ledger for the next run.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import itertools
import logging
import os
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from ..._agent import Agent
from ..._shipping.files import FileState, state_of
from ..api import Submission
from ..request import Options, Submitter
from .earlier import EarlierCampaign, Reused, find_campaigns
from .fingerprint import digest_of
from .layout import Layout
from .ledger import ItemList, Ledger, LineKind, Part, SentItem, name_work, open_ledgers

__all__ = ["Continuation", "Group", "Reused", "notify_rejected"]

_LOG = logging.getLogger("askee")
#: Each round of a loop is a job, so only the first notices of a process are shown by default.
_MAX_NOTICES = 10
_notices = itertools.count()

#: Submits tasks. Before that, it calls its argument with the submission's idempotency key.
_Send = Callable[[Callable[[str], None]], Submission]
#: By the index of an earlier task, the present position of each of its items, or None for an unwanted one.
_WantedTasks = dict[int, list["int | None"]]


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

    # `Continuation.join` sets the remaining fields.

    #: The key of each item, by position. Unlike its digest, it distinguishes the item from equal ones.
    keys: dict[int, str] = field(default_factory=dict)
    #: The earlier campaigns that have some of the items, the ended ones first.
    reused: list[Reused] = field(default_factory=list)
    #: What `state_of` returned for each of the sources.
    states: dict[Path, FileState] = field(default_factory=dict)

    def unsent(self) -> list[int]:
        """Returns the positions of the items that no earlier campaign has."""
        sent: set[int | None] = set()
        for reused in self.reused:
            for positions in reused.wanted.values():
                sent.update(positions)
        return [position for position in self.digests if position not in sent]

    def has_unchanged_sources(self) -> bool:
        return all(path.exists() and state_of(path) == state for path, state in self.states.items())


class _EarlierItem(NamedTuple):
    campaign: EarlierCampaign
    task: int
    #: The index among the task's items.
    offset: int


class Continuation:
    """The link between one `map` or `Executor` and its ledger. Its methods must not run concurrently."""

    def __init__(self, options: Options, is_whole_job: bool, runs_function: bool = True) -> None:
        """
        Does not look for the job yet, because that takes its first group.

        :param is_whole_job: whether the first group has all items, as in a `map`
        :param runs_function: False for a compiled program
        """
        #: The id of the job, once it has one.
        self.id: str | None = None
        #: Whether an earlier run has begun the job.
        self.is_continued = False
        self._options = options
        self._is_whole_job = is_whole_job
        self._runs_function = runs_function
        #: Read now, because Python removes `__file__` before an executor's last calls are sent.
        self._script = _script_path()
        #: The first group determines the name of the work, the digest of the limits and the list of items.
        self._work = ""
        self._limits = ""
        self._item_list: ItemList | None = None
        self._ledger: Ledger | None = None
        self._is_ledger_broken = False
        self._is_ledger_released = False
        #: How often each item has occurred in this run.
        self._occurrences: collections.Counter[str] = collections.Counter()
        #: The items of earlier runs that no group has taken yet, by key.
        self._available: dict[str, _EarlierItem] = {}
        self._layout = Layout()

    def applies(self, submitter: Submitter) -> bool:
        return submitter.can_continue and self._options.idempotency_key is None

    def join(self, submitter: Submitter, group: Group) -> None:
        """Adds a group to the job, and finds those of its items that earlier runs have sent."""
        self._assign_keys(group)
        group.states = {path: state_of(path) for path in group.sources}
        is_first_group = not self._work
        if is_first_group:
            self._identify_work(submitter, group)
            if self._options.resume:
                self._find_earlier_job(submitter.agent, group)
        wanted = self._take_earlier_items(group)
        for earlier, tasks in wanted.items():
            self._reuse(submitter.agent, group, earlier, tasks)
        group.reused.sort(key=lambda reused: reused.is_running)
        # The first group also withdraws the items of earlier runs that it does not have.
        changed = self._layout.campaigns() if is_first_group else [earlier.id for earlier in wanted]
        self._layout.publish(submitter.agent, changed)
        if is_first_group and self.id is not None:
            self._announce(self.id, group)

    def submit(
        self, submitter: Submitter, group: Group, tasks: Sequence[Sequence[int]], send: _Send
    ) -> Submission:
        """
        Sends and records a submission, whose items replace those at the same positions.

        :param tasks: the positions of each task's items
        """
        changed = self._layout.vacate(itertools.chain.from_iterable(tasks))
        self._layout.publish(submitter.agent, changed)
        submission = send(functools.partial(self._record_part, group, tasks))
        self._append("campaign", [submission["idempotencyKey"], submission["id"]])
        self.id = self.id or submission["id"]
        self._layout.add_sent(submission["id"], tasks)
        return submission

    def finish(self) -> None:
        """Records that the script has received all results so far."""
        self._append("received")
        if self._ledger is None or self._is_ledger_released:
            return
        if self._is_whole_job and self.is_continued:
            self._is_ledger_released = True
            open_ledgers().release(self._work, self._ledger)

    def _assign_keys(self, group: Group) -> None:
        for position, digest in group.digests.items():
            item = group.context + digest
            self._occurrences[item] += 1
            group.keys[position] = digest_of(item, self._occurrences[item])

    def _identify_work(self, submitter: Submitter, group: Group) -> None:
        terms, limits = self._options.for_identity()
        digest = digest_of(
            self._script, submitter.node, terms, self._is_whole_job, group.context, group.function
        )
        self._work = name_work(digest, group.runtime)
        plan = submitter.plan
        self._limits = digest_of(limits, [plan["purpose"], plan["kind"], plan["memoryMb"]])
        if self._is_whole_job:
            keys = list(group.keys.values())
            self._item_list = ItemList(len(keys), digest_of(keys))

    def _find_earlier_job(self, agent: Agent, group: Group) -> None:
        """Continues the job that fits the first group best, if there is one."""
        keys = list(group.keys.values())
        ledger = self._claim_ledger(keys)
        if ledger is None:
            return
        if _is_stale(ledger, group):
            notify("The function reads the clock, so the results of the script's last run are not reused")
            return
        lengths = {part.listed.length for part in ledger.parts if part.listed}
        prefixes = {ItemList(length, digest_of(keys[:length])) for length in lengths}
        for earlier in find_campaigns(agent, ledger.parts, self._limits):
            self.id = self.id or earlier.job_id
            earlier.is_extended = earlier.part.listed in prefixes
            self._add_earlier_campaign(earlier)
        if self.id is None:
            # The agent has none of the job's campaigns any more.
            with contextlib.suppress(OSError):
                ledger.path.unlink()
        else:
            self._ledger = ledger
            self.is_continued = True

    def _claim_ledger(self, keys: Sequence[str]) -> Ledger | None:
        try:
            ledger = open_ledgers().claim(self._work, keys)
        except OSError as error:
            self._stop_recording(error)
            return None
        if ledger is None and open_ledgers().has_runtime_changed(self._work):
            notify(
                "Starting a new job, because Askee or its Python runtime has changed. "
                "`askee jobs` shows whether the earlier job still runs"
            )
        return ledger

    def _add_earlier_campaign(self, earlier: EarlierCampaign) -> None:
        self._layout.add_earlier(earlier)
        for task in earlier.usable_tasks:
            for offset, item in enumerate(earlier.part.tasks[task]):
                self._available[item.key] = _EarlierItem(earlier, task, offset)

    def _take_earlier_items(self, group: Group) -> dict[EarlierCampaign, _WantedTasks]:
        """Removes the group's items from the available ones, and returns the tasks that have them."""
        if self._ledger is not None and _is_stale(self._ledger, group):
            return {}
        wanted: dict[EarlierCampaign, _WantedTasks] = {}
        for position, key in group.keys.items():
            if key not in self._available:
                continue
            earlier, task, offset = self._available.pop(key)
            tasks = wanted.setdefault(earlier, {})
            if task not in tasks:
                tasks[task] = [None] * len(earlier.part.tasks[task])
            tasks[task][offset] = position
        return wanted

    def _reuse(self, agent: Agent, group: Group, earlier: EarlierCampaign, tasks: _WantedTasks) -> None:
        assigned = {}
        for task, positions in tasks.items():
            if self._layout.assign(earlier.id, task, positions):
                assigned[task] = positions
        if assigned:
            group.reused.append(Reused(agent, earlier, assigned, group.seed, self._runs_function))

    def _announce(self, job_id: str, group: Group) -> None:
        total = len(group.keys)
        sent = total - len(group.unsent())
        items = f"{total} items" if self._is_whole_job else f"the first {total} calls"
        notify(
            f"Continuing job {job_id[:12]}: {sent} of {items} were sent before. "
            "For a new job, pass resume=False"
        )

    def _record_part(self, group: Group, tasks: Sequence[Sequence[int]], idempotency_key: str) -> None:
        # If a file has changed, the tasks are not what the keys stand for.
        keys = group.keys if group.has_unchanged_sources() else dict.fromkeys(group.keys, "")
        items = [[SentItem(keys[position], position) for position in task] for task in tasks]
        self._append("part", vars(Part(idempotency_key, items, self._limits, group.seed, self._item_list)))

    def _append(self, kind: LineKind, value: object = None) -> None:
        """Writes a line to the ledger, which a new job creates on first use."""
        if self._is_ledger_broken:
            return
        try:
            self._ledger = self._ledger or open_ledgers().create(self._work)
            self._ledger.append(kind, value)
        except OSError as error:
            self._stop_recording(error)

    def _stop_recording(self, error: OSError) -> None:
        self._is_ledger_broken = True
        notify(
            "Running the script again will not continue this job, "
            f"because Askee's cache cannot be written: {error}"
        )


def _script_path() -> str:
    """Returns the current folder for a notebook, which has no file."""
    file = getattr(sys.modules.get("__main__"), "__file__", None)
    return os.path.realpath(file or ".")


def _is_stale(ledger: Ledger, group: Group) -> bool:
    """Results that depend on the clock are reused only to complete an interrupted run."""
    return group.reads_clock and ledger.is_received


def notify(text: str) -> None:
    level = logging.WARNING if next(_notices) < _MAX_NOTICES else logging.INFO
    _LOG.log(level, "%s", text)


def notify_rejected(count: int) -> None:
    notify(f"Sending {count} of those again, because of a failure or of unseeded random numbers")
