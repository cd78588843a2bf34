"""
Continues the job that an earlier run of the script has begun.

For each group of items, the caller first uses `Continuation.join` to find those that were sent before, and
then sends the others through `Continuation.submit`, which records them in the job's ledger for the next run.

A *run* is one execution of the script, and a *ledger* is the file that lists a job's submissions. An item's
*key* identifies it across runs. The *work* is a digest of the script's path, the options and the function,
under which the ledgers are filed.

A run is in one of three states:

- It has a new job, because `search.py` has found no earlier job that fits.
- It has *taken over* an earlier job, and may change that job. For this the run must have *covered* the job,
  which means that it has had all of the job's items, except for failed ones. A `map` knows that at once.
- It *follows* an earlier job, which it only reads. An executor's calls are not known in advance, so it
  follows while it repeats the job's calls in their order. It takes the job over after the last of those
  calls, or leaves the job if another call comes.

While a run follows a job, the calls that it must send again go to an *interim* job. The interim job is merged
into the job that the run takes over, or else becomes the run's job.
"""

from __future__ import annotations

import collections
import functools
import itertools
import logging
import os
import sys
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from ..._agent import Agent
from ..._campaign import Result
from ..._errors import ignoring
from ..._shipping.files import FileState, state_of
from ..api import Submission
from ..request import Options, Submitter
from .earlier import GONE, EarlierCampaign, Rejection, Reused, is_dated
from .earlier_job import EarlierItem, EarlierJob
from .fingerprint import digest_of
from .layout import Layout
from .ledger import ItemList, Ledger, LineKind, Part, SentItem, name_work, open_ledgers
from .search import Claimed, JobSearch, Obstacle, tick_off

__all__ = ["Continuation", "Group", "Rejection", "Reused"]

_LOG = logging.getLogger("askee")
#: Each round of a loop is a job, so only the first notices of a process are shown by default.
_MAX_NOTICES = 10
_notice_numbers = itertools.count()

#: `send(record)` calls `record(idempotency_key)`, and then submits the tasks.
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
    #: What the items' unseeded random numbers derive from.
    seed: int = 0
    #: Whether the source text seems to read the clock. A task's own report takes precedence.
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


@dataclass
class _InterimJob:
    """What a run has sent while it follows an earlier job."""

    #: By campaign, the positions of each task's items.
    tasks: dict[str, Sequence[Sequence[int]]] = field(default_factory=dict)
    #: The lines that wait for the ledger of the run's job. A separate ledger would hide the followed job from
    #: a later run.
    ledger_lines: list[tuple[LineKind, object]] = field(default_factory=list)

    def positions(self) -> set[int]:
        return {position for tasks in self.tasks.values() for task in tasks for position in task}


class Continuation:
    """The link between one `map` or `Executor` and its ledger. Its methods must not run concurrently."""

    def __init__(self, options: Options, is_whole_job: bool, runs_function: bool = True) -> None:
        """
        Does not look for the job yet, because that takes its first group.

        :param is_whole_job: whether the first group has all items, as in a `map`
        :param runs_function: False for a compiled program
        """
        #: The id of the job that the run submits to, once it has one. It is never that of a followed job.
        self.id: str | None = None
        self._options = options
        self._is_whole_job = is_whole_job
        self._runs_function = runs_function
        #: Read now, because Python removes `__file__` before an executor's last calls are sent.
        self._script = _script_path()

        # `_identify_work` sets these five from the first group.
        #: What the work's digest covers besides the script's path.
        self._identity: tuple[object, ...] = ()
        self._runtime = ""
        #: The name under which this script's ledger is filed. Empty before the first group.
        self._work = ""
        #: The digest of the tasks' limits. They are no part of the work, so a later run may change them.
        self._limits = ""
        #: Identifies all items of a `map`. None for an executor.
        self._item_list: ItemList | None = None

        self._ledger: Ledger | None = None
        self._is_ledger_broken = False
        #: How often each item has occurred in this run.
        self._occurrences: collections.Counter[str] = collections.Counter()
        #: The keys of the items of the groups so far, by position.
        self._keys: dict[int, str] = {}
        #: The job that the run continues; None for a new one.
        self._earlier_job: EarlierJob | None = None
        #: The items of earlier runs that no group has taken yet, by key.
        self._available: dict[str, EarlierItem] = {}
        self._layout = Layout()
        self._interim = _InterimJob()
        #: Whether the run has received a value that depends on the date, and one that does not.
        self._has_dated_value = False
        self._has_lasting_value = False
        #: The reasons for sending items again that a notice has named.
        self._explained: set[Rejection] = set()

    @property
    def is_continued(self) -> bool:
        """Whether an earlier run has begun the job."""
        return self._earlier_job is not None

    @property
    def has_taken_over(self) -> bool:
        """Whether an earlier run has begun the job, and this one is known to have all of its items."""
        return self._earlier_job is not None and self._earlier_job.is_covered

    @property
    def _is_following(self) -> bool:
        return self.is_continued and not self.has_taken_over

    def applies(self, submitter: Submitter) -> bool:
        """Whether the job can be continued at all. A user's own idempotency key rules that out."""
        return submitter.can_continue and self._options.idempotency_key is None

    def join(self, submitter: Submitter, group: Group) -> None:
        """
        Adds a group to the job, and finds those of its items that earlier runs have sent.

        It sets the group's `keys`, `states` and `reused`, and tells the user if it has found an earlier job.
        """
        self._assign_keys(group)
        group.states = {path: state_of(path) for path in group.sources}
        job_before = self._earlier_job
        is_first_group = not self._work
        if is_first_group:
            self._identify_work(submitter, group)
            self._find_earlier_job(submitter.agent, group)
        elif job_before is not None and not job_before.is_covered:
            self._follow_or_leave(submitter.agent, job_before, group)
        self._keys.update(group.keys)
        if self._interim.ledger_lines and not self._is_following:
            self._merge_interim_job(submitter.agent)
        if self._earlier_job is None:
            return
        self._reuse_earlier_items(submitter.agent, group)
        has_found_job = self._earlier_job is not job_before
        if has_found_job:
            self._announce(self._earlier_job.id, group)

    def submit(
        self, submitter: Submitter, group: Group, tasks: Sequence[Sequence[int]], send: _Send
    ) -> Submission:
        """
        Sends and records a submission, whose items replace those at the same positions.

        :param tasks: the positions of each task's items
        """
        self._layout.vacate(itertools.chain.from_iterable(tasks))
        self._publish_layout(submitter.agent)
        submission = send(functools.partial(self._record_part, group, tasks))
        self._append("campaign", [submission["idempotencyKey"], submission["id"]])
        if self._is_following:
            self._interim.tasks[submission["id"]] = tasks
        else:
            self._layout.add(submission["id"], tasks)
        if self.id is None and self._earlier_job is not None:
            # Taking over would have set `id`, so this submission has begun the interim job.
            notify(
                f"Job {self._earlier_job.id[:12]} stays as it is until this run has repeated all its calls. "
                f"Until then, job {submission['id'][:12]} has the calls that are sent again, and no others"
            )
        self.id = self.id or submission["id"]
        return submission

    def note_results(self, group: Group, results: Iterable[Result]) -> None:
        """Notes the results that the script receives, for `finish`. Any thread may call this."""
        for result in results:
            if result.error is not None:
                continue
            if is_dated(result, group.reads_clock):
                self._has_dated_value = True
            else:
                self._has_lasting_value = True

    def finish(self) -> None:
        """Records that the script has received all results so far."""
        # A followed job may have lasting values that this run has not seen.
        is_all_dated = self._has_dated_value and not self._has_lasting_value and not self._is_following
        self._append("received", is_all_dated)

    def explain(self, rejections: Collection[Rejection]) -> None:
        """
        Says why items are sent again, unless an earlier group had the same reasons.

        For example: "Sending 3 of those again, because of a failure or of reading the clock".

        :param rejections: one for each item
        """
        reasons = set(rejections)
        new_reasons = reasons - self._explained
        if new_reasons:
            self._explained |= reasons
            causes = " or of ".join(reason.value for reason in Rejection if reason in reasons)
            notify(f"Sending {len(rejections)} of those again, because of {causes}")

    def _assign_keys(self, group: Group) -> None:
        """Numbers equal items, so that both sevens in `map(f, [7, 7])` get a key of their own."""
        for position, digest in group.digests.items():
            item = group.context + digest
            self._occurrences[item] += 1
            group.keys[position] = digest_of(item, self._occurrences[item])

    def _identify_work(self, submitter: Submitter, group: Group) -> None:
        terms, limits = self._options.for_identity()
        self._identity = (submitter.node, terms, self._is_whole_job, group.context, group.function)
        self._runtime = group.runtime
        self._work = self._name_work(self._script)
        plan = submitter.plan
        self._limits = digest_of(limits, [plan["purpose"], plan["kind"], plan["memoryMb"]])
        if self._is_whole_job:
            keys = list(group.keys.values())
            self._item_list = ItemList(len(keys), digest_of(keys))

    def _name_work(self, script: str) -> str:
        return name_work(digest_of(script, *self._identity), self._runtime)

    def _find_earlier_job(self, agent: Agent, group: Group) -> None:
        """Continues the job that fits the group best, or says why one with some of its items does not fit."""
        search = JobSearch(agent, group.keys, self._keys, group.reads_clock, self._is_whole_job)
        try:
            open_ledgers().register_script(self._script)
            if not self._options.resume:
                return
            outcome = search.claim_job(self._script, self._name_work)
            if isinstance(outcome, Claimed):
                self._continue(agent, outcome.job, outcome.ledger, group)
        except OSError as error:
            self._stop_recording(error)
            return
        if isinstance(outcome, Obstacle):
            notify(f"Starting a new job, because {outcome.reason}")

    def _continue(self, agent: Agent, job: EarlierJob, ledger: Ledger, group: Group) -> None:
        """Follows the job or takes it over, and makes its usable items available."""
        # The job may have been filed under the script's earlier path.
        ledger.move(self._work)
        job.mark_outdated(self._limits)
        self._earlier_job, self._ledger = job, ledger
        for earlier in job.campaigns:
            self._layout.add(earlier.id, earlier.positions)
        self._take_over_if_covered(agent, job)
        prefixes = _prefixes_to_compare(group, ledger)
        for earlier in job.campaigns:
            # For example, a run with [a, b, c] extends the campaign of a run with [a, b].
            earlier.is_extended = earlier.part.listed in prefixes
            for task in earlier.usable_tasks():
                for offset, item in enumerate(earlier.part.tasks[task]):
                    self._available[item.key] = EarlierItem(earlier, task, offset)

    def _take_over_if_covered(self, agent: Agent, job: EarlierJob) -> None:
        """Once the job is known to be this run's, makes it the job that the run submits to."""
        if job.is_covered:
            self.id = job.id
            # Only the items that were repeated in place keep their positions. `_reuse` assigns the others.
            self._layout.vacate_all_but(job.repeated)
            for earlier in job.campaigns:
                earlier.take_over(agent)

    def _merge_interim_job(self, agent: Agent) -> None:
        """Makes the interim campaigns parts of the run's job, where they replace the earlier items."""
        for campaign, tasks in self._interim.tasks.items():
            if self.has_taken_over:
                with ignoring(*GONE):
                    agent.ask("POST", f"/v1/campaigns/{campaign}/annotate", {"job": {"id": self.id}})
            self._layout.vacate(itertools.chain.from_iterable(tasks))
            self._layout.add(campaign, tasks)
        for kind, value in self._interim.ledger_lines:
            self._append(kind, value)
        self._interim = _InterimJob()

    def _publish_layout(self, agent: Agent) -> None:
        if not self._is_following:
            self._layout.publish(agent)

    def _follow_or_leave(self, agent: Agent, job: EarlierJob, group: Group) -> None:
        """Handles an executor's next group, while the job has calls that the run has not repeated."""
        fits = tick_off(job, group.keys, self._is_whole_job)
        if fits:
            self._take_over_if_covered(agent, job)
            return
        # The results that were reused stay in the job that the run leaves.
        reused_count = len(self._keys.keys() - self._interim.positions())
        caveat = ""
        if reused_count:
            caveat = f", which may lack the {reused_count} reused so far. For one job, pass resume=False"
        notify(
            f"The calls now differ from those of job {job.id[:12]}, which stays as it is. This run's calls "
            f"go to another job{caveat}"
        )
        self._earlier_job, self._ledger = None, None
        self._available, self._layout = {}, Layout()
        self._find_earlier_job(agent, group)

    def _reuse_earlier_items(self, agent: Agent, group: Group) -> None:
        """Fills `group.reused`, and tells the agent the positions that those items now have."""
        # The group's positions are emptied, and then filled with the items that can be reused.
        self._layout.vacate(group.keys)
        for earlier, tasks in self._take_earlier_items(group).items():
            self._reuse(agent, group, earlier, tasks)
        group.reused.sort(key=lambda reused: reused.is_running)
        self._publish_layout(agent)

    def _take_earlier_items(self, group: Group) -> dict[EarlierCampaign, _WantedTasks]:
        """Removes the group's items from the available ones, and returns the tasks that have them."""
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
        """Adds a campaign to `group.reused`, except for tasks whose names cannot hold their new positions."""
        assigned = {}
        for task, positions in tasks.items():
            if self._layout.assign(earlier.id, task, positions):
                assigned[task] = positions
        if assigned:
            reused = Reused(agent, earlier, assigned, group.seed, group.reads_clock, self._runs_function)
            group.reused.append(reused)

    def _announce(self, job_id: str, group: Group) -> None:
        """Says, for example, "Continuing job 3fa2...: 5 of the first 8 calls were sent before"."""
        total = len(group.keys)
        sent = total - len(group.unsent())
        which = "first" if len(self._keys) == total else "next"
        items = f"{total} items" if self._is_whole_job else f"the {which} {total} calls"
        notify(
            f"Continuing job {job_id[:12]}: {sent} of {items} were sent before. "
            "For a new job, pass resume=False"
        )

    def _record_part(self, group: Group, tasks: Sequence[Sequence[int]], idempotency_key: str) -> None:
        if group.has_unchanged_sources():
            keys = group.keys
        else:
            # The keys stand for a file's old content. Empty keys keep later runs from reusing the results.
            keys = dict.fromkeys(group.keys, "")
        items = [[SentItem(keys[position], position) for position in task] for task in tasks]
        self._append("part", vars(Part(idempotency_key, items, self._limits, group.seed, self._item_list)))

    def _append(self, kind: LineKind, value: object = None) -> None:
        """Writes a line to the ledger, which a new job creates on first use."""
        # A "received" line is about the followed job too. All other lines describe the interim job.
        if self._is_following and kind != "received":
            self._interim.ledger_lines.append((kind, value))
            return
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


def _prefixes_to_compare(group: Group, ledger: Ledger) -> set[ItemList]:
    """Returns the beginning of the group's items, cut to the length of each list that an earlier run had."""
    keys = list(group.keys.values())
    lengths = {part.listed.length for part in ledger.parts if part.listed}
    return {ItemList(length, digest_of(keys[:length])) for length in lengths}


def notify(text: str) -> None:
    level = logging.WARNING if next(_notice_numbers) < _MAX_NOTICES else logging.INFO
    _LOG.log(level, "%s", text)
