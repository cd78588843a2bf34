"""
Sends a group of function calls, and follows it to its results.

A group is all calls of a `map`, or those that an executor has gathered. `preparation` packs it into batches.
The results that an earlier run of the script has left come first. The other calls go out in a first round.
When a round ends, further rounds repeat the batches that it has set aside:

- A batch that crashed or exceeded a limit is split, so that fewer calls fail with the guilty one.
- To send less, packages that seem unneeded are omitted. A batch that needed one is sent with all of them.
- A batch whose calls share state that cannot be reset gets a task for each call.
- Calls that were expected to be short are merged into few tasks. If they take long, they are spread out.
"""

from __future__ import annotations

import collections
import contextlib
import math
import threading
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from .._campaign import Campaign, Result
from .._errors import AskeeError, ignoring
from .._guest.wire import ANSWER_FILE, CALL_RAISED, RUN_SEPARATELY
from .._shipping.files import user_files
from .answers import has_answers, read_answers
from .batches import Batch, Item, choose_batch_size, make_batches, pack_separately
from .comparison.sample import Sample
from .history import remember
from .job import Job
from .positions import Positions
from .preparation import create_shipment, identify_group, prepare, start_sample
from .progress import Progress
from .request import Submitter
from .resume.continuation import Group, Rejection, Reused
from .runtime import find_runtime
from .tailoring import missed_package

#: A batch that crashes or exceeds a limit is sent again in this many parts, at most `_MAX_SPLITS` times.
_PARTS = 8
_MAX_SPLITS = 2
#: Calls that were merged into few tasks are spread out again if they take this long.
_MERGED_SECONDS = 10.0
#: How much of the command's last messages becomes the error of a local task.
_MAX_MESSAGE_LENGTH = 1000


@dataclass
class _Round:
    """Batches of calls that are submitted together, as one campaign or for a local run."""

    batches: list[Batch]
    #: How often its batches have been split after a failure.
    splits: int
    #: None for batches that run locally.
    campaign: Campaign | None = None
    #: Whether packages were omitted from the runtime's library.
    omits_packages: bool = False
    #: Whether its calls were merged into few tasks, because the function's last calls were short.
    is_merged: bool = False
    #: Whether it was cancelled because its merged calls took long.
    is_overdue: bool = False

    #: The batches to send again in smaller parts.
    failed: list[Batch] = field(default_factory=list)
    #: The batches to send again with the whole library, because they needed an omitted package.
    incomplete: list[Batch] = field(default_factory=list)
    #: The items to send again with a task each, because they share state that cannot be reset.
    separate: list[Item] = field(default_factory=list)


class Calls:
    """
    A group of calls in progress. The constructor submits them, and raises `AskeeError` if it cannot.

    One thread reads the results, while others may call `cancel`. Ctrl-C may interrupt the reader, so work
    leaves its queue only after it has been sent.
    """

    def __init__(self, items: Sequence[Item], job: Job, progress: Progress | None = None) -> None:
        #: The campaigns so far. Batches that fail add more.
        self.campaigns: list[Campaign] = []
        self.progress = progress
        #: By campaign, the indexes of the tasks whose results were returned.
        self.suppliers: dict[Campaign, set[int]] = {}
        self._job = job
        self._items = {item.index: item for item in items}
        #: The positions of the items that have no result yet.
        self._open = set(self._items)
        self._is_cancelled = False
        #: What `schedule` has changed, which later campaigns inherit.
        self._scheduled: dict[str, int] = {}

        #: How a later run of the script recognizes these calls. None if the job cannot be continued.
        self._group: Group | None = None
        #: The campaigns of earlier runs that are still to be read.
        self._reused: collections.deque[Reused] = collections.deque()
        #: Their items that must be sent again, by position.
        self._rejected: dict[int, Rejection] = {}

        #: The rounds that are still to be read, oldest first.
        self._rounds: collections.deque[_Round] = collections.deque()
        self._has_missed_package = False
        #: The work of all tasks so far, in the sandbox's count of executed instructions.
        self._fuel = 0
        #: Whether the group's cost has yet to be added to the function's history, which sizes later batches.
        self._is_history_due = bool(items)

        self._sample: Sample | None = None
        #: The positions of the results whose unseeded numbers a native run would not repeat.
        self._incomparable: set[int] = set()
        #: The results that are being compared, stored so that an interruption loses none.
        self._unchecked: list[Result] | None = None

        # These steps check the options, so they apply to an empty group too. A local job has no submitter.
        self._submitter = None if job.options.local else job.create_submitter()
        self._runtime = find_runtime(job.options.runtime)
        files = user_files(job.options.files)
        self._shipment = create_shipment(items, job.options, self._runtime, files)
        if items:
            # An empty group lacks `_prepared`, but has nothing to send or to record either.
            self._prepared, batches = prepare(
                items, job, self._submitter, self._runtime, files, self._shipment
            )
            self._join_earlier_runs(items)
            self._send_first_round(batches)
            self._sample = start_sample(items, self._prepared)

    def next_results(self) -> list[Result] | None:
        """
        Waits for the next batch to finish and returns its results. Returns None after the last batch.

        The list is empty if the batch must be sent again. A batch is returned again if its earlier results
        turn out to be wrong and are corrected. This method may be called again after an interruption.
        """
        if self._unchecked is None:
            self._unchecked = self._receive()
        if self._unchecked is None:
            self._finish()
            return None
        results = [self._check(result) for result in self._unchecked]
        self._unchecked = None
        self._note_delivery(results)
        return results

    def cancel(self, reason: str) -> None:
        self._is_cancelled = True
        # The reading thread may change these attributes meanwhile, so they are copied.
        sample = self._sample
        if sample is not None:
            sample.stop()
        for reused in list(self._reused):
            reused.cancel(reason)
        campaigns = [sent.campaign for sent in list(self._rounds) if sent.campaign is not None]
        for campaign in campaigns:
            with ignoring("compute/over"):
                campaign.cancel(reason)

    def schedule(self, change: dict[str, int]) -> None:
        """Changes the priority of all campaigns, including later ones, or whether they are on hold."""
        for campaign in self.campaigns:
            campaign._schedule(change)
        self._scheduled.update(change)

    # Sending

    def _join_earlier_runs(self, items: Sequence[Item]) -> None:
        """Finds the campaigns in which earlier runs of the script have sent items, and queues them."""
        job = self._job
        if self._submitter is None or not job.continuation.applies(self._submitter):
            return
        self._group = identify_group(items, self._prepared.tasks)
        with job.submitting:
            job.continuation.join(self._submitter, self._group)
            job.id = job.continuation.id
            # Once the lock is released, another group may make the run leave the job, and take over another.
            has_taken_over = job.continuation.has_taken_over
        self._reused += self._group.reused
        self.campaigns += [reused.campaign for reused in self._reused]
        self.suppliers.update({reused.campaign: reused.used_tasks for reused in self._reused})
        if has_taken_over and job.options.priority is not None:
            self.schedule({"priority": job.options.priority})

    def _send_first_round(self, batches: list[Batch]) -> None:
        """Sends the prepared batches, or new ones without the items that earlier runs have sent."""
        if self._group is not None and self._reused:
            self._send_items(self._group.unsent())
        else:
            self._send(batches, splits=0)
            self._rounds[0].is_merged = self._prepared.is_merged

    def _send_items(self, positions: Iterable[int]) -> None:
        items = [self._items[position] for position in positions]
        if items:
            size = choose_batch_size(len(items), self._job.options, self._submitter)
            self._send(make_batches(self._shipment, items, size), splits=0)

    def _send(self, batches: list[Batch], splits: int) -> None:
        """Starts a round. Local batches are only queued, and run when their results are read."""
        if self._submitter is None:
            self._rounds.append(_Round(batches, splits))
            return
        tasks = self._prepared.tasks
        omitted = [] if self._has_missed_package else tasks.omittable_packages()
        campaign = tasks.submit(self._submitter, batches, omitted, self._group)
        self.campaigns.append(campaign)
        self.suppliers[campaign] = set()
        self._rounds.append(_Round(batches, splits, campaign, omits_packages=bool(omitted)))
        if self._scheduled:
            campaign._schedule(self._scheduled)

    # Receiving

    def _receive(self) -> list[Result] | None:
        """Takes the next step, and returns the results that it gives. Returns None if nothing is left."""
        if self._rejected and self._should_resend_now():
            return self._resend_rejected()
        if self._reused:
            return self._receive_reused(self._reused[0])
        if not self._rounds:
            return None
        current = self._rounds[0]
        if current.campaign is None or self._submitter is None:
            return self._run_next_locally(current)
        current.campaign.progress = self.progress
        task = _wait_for_task(current, current.campaign)
        if task is None:
            return self._end_round(current, self._submitter)
        results = self._receive_task(current, task)
        if results:
            self.suppliers[current.campaign].add(task.index)
        return results

    def _should_resend_now(self) -> bool:
        """
        Whether to send the rejected items now, instead of reading the earlier runs' campaigns first.

        Those may reject further items, and one campaign for all is cheaper. But the items must not wait
        behind a campaign that is still running.
        """
        if not self._reused:
            return True
        following = self._reused[0]
        return following.is_running and following.is_unread

    def _resend_rejected(self) -> list[Result]:
        positions = sorted(self._rejected)
        if not self._is_cancelled:
            self._job.continuation.explain(self._rejected.values())
            self._send_items(positions)
        self._rejected.clear()
        if self._is_cancelled:
            return _cancellations([self._items[position] for position in positions])
        return []

    def _receive_reused(self, reused: Reused) -> list[Result]:
        reused.campaign.progress = self.progress
        results = reused.next_results(self._decode_reused)
        if results is None:
            self._rejected.update(self._reused.popleft().rejected)
            return []
        if not reused.has_same_seed:
            self._incomparable.update(result.index for result in results if result._draws)
        return results

    def _decode_reused(self, task: Result, positions: Positions) -> list[Result]:
        # `Reused` drops the results of the items without a position, so a placeholder suffices for them.
        inputs = [
            (-1, None) if position is None else (position, self._items[position].value)
            for position in positions
        ]
        if has_answers(task):
            return read_answers(task.files, inputs, self._shipment.classes)
        error = task.error or "no answer"
        return [Result(position, value, error=error, _is_own_failure=False) for position, value in inputs]

    def _run_next_locally(self, current: _Round) -> list[Result]:
        results = self._run_locally(current, current.batches[0])
        # The finished batch gives way to those of its items that must run separately.
        current.batches[:1] = pack_separately(self._shipment, current.separate)
        current.separate = []
        if not current.batches:
            self._rounds.popleft()
        return results

    def _run_locally(self, current: _Round, batch: Batch) -> list[Result]:
        if self._is_cancelled:
            return _cancellations(batch.items)
        files, messages = self._prepared.tasks.run_locally(batch)
        if ANSWER_FILE not in files:
            return _failures(batch.items, messages.strip()[-_MAX_MESSAGE_LENGTH:], is_own=True)
        return self._read_results(current, batch, files)

    def _receive_task(self, current: _Round, task: Result) -> list[Result]:
        """Returns the results of a task's batch, or sets the batch aside for a later round."""
        batch = current.batches[task.index]
        self._fuel += task._fuel
        omittable = self._runtime.omittable
        if current.omits_packages and omittable and task._exit_code == omittable["exitCode"]:
            # The event tells later groups of this process, and the attribute this group's later rounds.
            missed_package.set()
            self._has_missed_package = True
            current.incomplete.append(batch)
            return []
        if task.error is None or (task._exit_code == CALL_RAISED and ANSWER_FILE in task.files):
            return self._read_results(current, batch, task.files)
        may_split = len(batch.items) > 1 and current.splits < _MAX_SPLITS and task._is_own_failure
        if (may_split or current.is_overdue) and not self._is_cancelled:
            current.failed.append(batch)
            return []
        return _failures(batch.items, task.error, task._is_own_failure)

    def _read_results(self, current: _Round, batch: Batch, files: Mapping[str, bytes]) -> list[Result]:
        """Decodes the files that a task has made, unless the task asks to run its items separately."""
        if len(batch.items) > 1 and files.get(ANSWER_FILE) == RUN_SEPARATELY:
            current.separate += batch.items
            return []
        inputs = [(item.index, item.value) for item in batch.items]
        return read_answers(files, inputs, self._shipment.classes, self._shipment.modules.limits.advise)

    def _end_round(self, ended: _Round, submitter: Submitter) -> list[Result]:
        """Sends what the round has set aside. After a cancellation, returns failures for the unsent items."""
        if self._is_cancelled:
            self._rounds.popleft()
            unsent = [item for batch in (*ended.failed, *ended.incomplete) for item in batch.items]
            return _cancellations([*ended.separate, *unsent])
        # Each list is emptied only after it is sent, since this method runs again after an interruption.
        self._resend_failed(ended)
        ended.failed = []
        if ended.incomplete:
            # The order is part of the work that an idempotency key stands for.
            self._send(sorted(ended.incomplete, key=lambda batch: batch.items[0].index), ended.splits)
            ended.incomplete = []
        while ended.separate:
            count = int(submitter.plan["maxTasks"])
            self._send(pack_separately(self._shipment, ended.separate[:count]), ended.splits)
            del ended.separate[:count]
        self._rounds.popleft()
        return []

    def _resend_failed(self, ended: _Round) -> None:
        """Sends the failed batches in smaller parts. Spreading out an overdue round counts as no split."""
        parts: list[Batch] = []
        for batch in ended.failed:
            size = self._prepared.spread_size if ended.is_overdue else math.ceil(len(batch.items) / _PARTS)
            parts += make_batches(self._shipment, batch.items, size)
        if not parts:
            return
        if ended.is_overdue:
            self._send(parts, ended.splits)
        else:
            self._send(parts, ended.splits + 1)

    # Checking and finishing

    def _check(self, result: Result) -> Result:
        """Returns the result, with a warning or as a failure if it cannot be trusted."""
        result = self._job.check_paths(result)
        if self._sample is not None and result.index not in self._incomparable:
            result = self._sample.check(result)
        return self._job.check_streams(result)

    def _note_delivery(self, results: list[Result]) -> None:
        """Tracks the results that the script gets. After the last one, records that for a later run."""
        self._open.difference_update(result.index for result in results)
        if self._group is None:
            return
        self._job.continuation.note_results(self._group, results)
        has_all_results = bool(results) and not self._open
        if has_all_results and not self._is_cancelled:
            with self._job.submitting:
                self._job.continuation.finish()

    def _finish(self) -> None:
        if self._sample is not None:
            self._sample.finish()
            self._sample = None
        if self._is_history_due:
            self._record_history()
            self._is_history_due = False

    def _record_history(self) -> None:
        history = self._prepared.history
        ran_as_planned = len(self.campaigns) == 1
        history.record(
            calls=len(self._items),
            tasks=len(self.campaigns[0]) if self.campaigns else 0,
            # 0 stands for an unknown cost.
            fuel=self._fuel if ran_as_planned else 0,
        )
        history.outcomes |= set(self._job.comparison.outcomes.values())
        remember(self._prepared.code, history)


def _wait_for_task(current: _Round, campaign: Campaign) -> Result | None:
    """
    Waits for the next result of a round's campaign. Returns None once the campaign has ended.

    Merged calls that take long are cancelled only during this wait, when the caller is there to resend them.
    """
    if not current.is_merged or current.is_overdue:
        return campaign.next_update()
    arrived = threading.Event()

    def cancel_if_overdue() -> None:
        while not arrived.wait(_MERGED_SECONDS):
            with contextlib.suppress(AskeeError):
                if campaign._is_computing() and not arrived.is_set():
                    current.is_overdue = True
                    campaign.cancel(
                        "its calls take longer than in the last round, and are sent again in more tasks"
                    )
                    return

    # Early releases of Python 3.12 start no thread once the script has ended.
    with contextlib.suppress(RuntimeError):
        threading.Thread(target=cancel_if_overdue, daemon=True).start()
    try:
        return campaign.next_update()
    finally:
        arrived.set()


def _cancellations(items: Sequence[Item]) -> list[Result]:
    return _failures(items, "cancelled", is_own=False)


def _failures(items: Sequence[Item], error: str, is_own: bool) -> list[Result]:
    """
    Returns a failed result for each item of a batch.

    :param is_own: whether the task itself failed, rather than its campaign ended without a result for it
    """
    if len(items) > 1:
        # It is not known which of the items is the cause.
        is_own = False
        if "cancelled" not in error:
            error += f" (one of the {len(items)} items of its batch did that; batch_size=1 finds it)"
    return [Result(item.index, item.value, error=error, _is_own_failure=is_own) for item in items]
