"""
Sends a group of function calls, and follows it to its results.

A group is all calls of a `map`, or those that an executor has gathered. `Calls` directs these parts:

1. `preparation` packs the calls into batches.
2. `GroupCampaigns` supplies the results that earlier runs of the script have left. These come first.
3. `_Rounds`, below, sends the other calls or runs them locally, and repeats batches where needed.
4. `Sample` compares some results with a native run, before the script gets any.
5. `history` remembers what the group has cost, to size the function's later batches.
"""

import collections
import contextlib
import math
import threading
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from .._campaign import Campaign, Result
from .._errors import AskeeError
from .._guest.wire import ANSWER_FILE, CALL_RAISED, RUN_SEPARATELY
from .._shipping.shipment import Shipment
from .answers import has_answers, read_answers
from .batches import Batch, Item, choose_batch_size, make_batches, pack_separately
from .comparison.difference_label import create_error, store_difference
from .comparison.sample import Sample
from .group_campaigns import GroupCampaigns
from .history import remember
from .job import Job
from .positions import Positions
from .preparation import Prepared, apply_seed, create_shipment, identify_group, prepare, start_sample
from .progress import Progress
from .rejections import has_report, mark_checked, store_rejections, with_origins
from .runtime import Runtime, find_runtime
from .sent_files import user_files
from .tailoring import missed_package

#: Calls that were merged into few tasks are spread out again if they take this long.
_MERGED_SECONDS = 10.0
#: A batch that crashes or exceeds a limit is sent again in this many parts, at most `_MAX_SPLITS` times.
_PARTS = 8
_MAX_SPLITS = 2
#: How much of the command's last messages becomes the error of a local task.
_MAX_MESSAGE_LENGTH = 1000


class Calls:
    """
    A group of calls in progress. The constructor submits them, and raises `AskeeError` if it cannot.

    One thread reads the results, while others may call `cancel`. Ctrl-C may interrupt the reader, so work
    leaves its queue only after it has been sent.
    """

    def __init__(self, items: Sequence[Item], job: Job, progress: Progress | None = None) -> None:
        self.progress = progress
        self._job = job
        self._items = {item.index: item for item in items}
        #: The positions of the items that have no result yet.
        self._open = set(self._items)
        #: Whether the group's cost has yet to be added to the function's history, which sizes later batches.
        self._is_history_due = bool(items)
        self._has_reports = False
        self._sample: Sample | None = None
        #: The results that are being compared, stored so that an interruption loses none.
        self._unchecked: list[Result] | None = None
        #: The results that wait for the comparison's verdicts, by position.
        self._held: dict[int, Result] = {}
        self._has_stopped = False

        # These steps check the options, so they apply to an empty group too. A local job has no submitter.
        submitter = None if job.options.local else job.create_submitter()
        runtime = find_runtime(job.options.runtime)
        files = user_files(job.options.files)
        self._shipment = create_shipment(items, job.options, runtime, files)
        self._campaigns: GroupCampaigns | None = None
        if submitter is not None:
            self._campaigns = GroupCampaigns(job.continuation, submitter, runs_function=True)
        self._rounds = _Rounds(self._campaigns, runtime, self._shipment)
        if not items:
            return
        self._stop_if_different()

        prepared, batches = prepare(items, job, submitter, runtime, files, self._shipment)
        self._rounds.prepared = prepared
        unsent, packed_seed = list(self._items), self._shipment.seed
        if self._campaigns is not None and job.continuation.applies(len(items)):
            unsent = self._campaigns.join(identify_group(items, prepared.tasks))
            apply_seed(self._shipment, items, job)
        if len(unsent) == len(items) and self._shipment.seed == packed_seed:
            self._rounds.send(batches, splits=0, is_merged=prepared.is_merged)
        else:
            self._send_items(unsent)
        self._sample = start_sample(items, prepared)

    @property
    def campaigns(self) -> list[Campaign]:
        """The campaigns so far. Batches that fail add more."""
        return [] if self._campaigns is None else self._campaigns.all

    def next_results(self) -> list[Result] | None:
        """
        Waits for the next batch to finish and returns its results. Returns None after the last batch.

        The list is empty if the batch must be sent again, or must wait for the sampled calls. A batch is
        returned again if its earlier results turn out to be wrong and are corrected. This method may be
        called again after an interruption.

        :raises ResultDiffers: if a value of the job differs from the native one
        """
        self._stop_if_different()
        if self._unchecked is None:
            self._unchecked = self._receive()
        is_over = self._unchecked is None
        checked = [self._check(result) for result in self._unchecked or ()]
        if self._campaigns is not None:
            store_rejections(self._campaigns.submitter.agent, checked)
        self._held.update((result.index, result) for result in checked)
        self._unchecked = None
        self._stop_if_different()
        if not self._held:
            if is_over:
                self._finish()
            return None if is_over else []
        if self._job.options.compare == "error":
            if not is_over and self._sample is not None and self._sample.is_pending():
                return []
            self._job.comparison.wait_for_samples_before(next(iter(self._items)))
        self._review_earlier_difference()
        self._stop_if_different()
        results, self._held = list(self._held.values()), {}
        self._note_delivery(results)
        return results

    def cancel(self, reason: str) -> None:
        self._rounds.is_cancelled = True
        self.stop_comparing()
        if self._campaigns is not None:
            self._campaigns.cancel(reason)

    def stop_comparing(self) -> None:
        # The reading thread may set `_sample` to None meanwhile.
        sample = self._sample
        if sample is not None:
            sample.stop()

    def schedule(self, change: dict[str, int]) -> None:
        """Changes the priority of all campaigns, including later ones, or whether they are on hold."""
        if self._campaigns is not None:
            self._campaigns.schedule(change)

    # Sending and receiving

    def _send_items(self, positions: Iterable[int]) -> None:
        items = [self._items[position] for position in positions]
        if items and self._campaigns is not None:
            size = choose_batch_size(len(items), self._job.options, self._campaigns.submitter)
            self._rounds.send(make_batches(self._shipment, items, size), splits=0)

    def _receive(self) -> list[Result] | None:
        """Takes the next step, and returns the results that it gives. Returns None if nothing is left."""
        campaigns = self._campaigns
        if campaigns is not None and campaigns.should_resend_now():
            return self._resend_rejected(campaigns)
        if campaigns is not None and campaigns.reused:
            return campaigns.receive_reused(self._decode_reused, self.progress)
        return self._rounds.receive(self.progress)

    def _resend_rejected(self, campaigns: GroupCampaigns) -> list[Result]:
        """Sends the items whose earlier results cannot be used. After a cancellation, they fail instead."""
        positions = sorted(campaigns.rejected)
        is_cancelled = self._rounds.is_cancelled
        if not is_cancelled:
            self._send_items(positions)
        campaigns.rejected.clear()
        return _cancellations([self._items[position] for position in positions]) if is_cancelled else []

    def _decode_reused(self, task: Result, positions: Positions) -> list[Result]:
        # The results of the items without a position are dropped, so a placeholder suffices for them.
        inputs = [(-1, None) if at is None else (at, self._items[at].value) for at in positions]
        if has_answers(task):
            return with_origins(task, read_answers(task.files, inputs, self._shipment.classes))
        error = task.error or "no answer"
        return [Result(position, value, error=error, _is_own_failure=False) for position, value in inputs]

    # Checking and finishing

    def _check(self, result: Result) -> Result:
        """Returns the result, with a warning or as a failure if it cannot be trusted."""
        result = self._job.unsent_paths.check(result)
        is_rejected = result._rejection is not None
        is_comparable = self._campaigns is None or result.index not in self._campaigns.incomparable
        if self._sample is not None:
            result = self._sample.check(result, is_comparable and not is_rejected)
        return result if is_rejected else self._job.generators.check(result)

    def _review_earlier_difference(self) -> None:
        """A difference that an earlier run has found stands, unless it is accepted or a comparison agrees."""
        campaigns, comparison = self._campaigns, self._job.comparison
        if campaigns is None or not campaigns.differences or comparison.difference:
            return
        if self._job.options.compare == "error" and (comparison.skipped or not comparison.outcomes):
            comparison.difference = next(iter(campaigns.differences.values()))
            return
        store_difference(campaigns.submitter.agent, campaigns.differences, "")
        campaigns.differences.clear()

    def _stop_if_different(self) -> None:
        """:raises ResultDiffers: after it has marked the job's campaigns and cancelled the group"""
        job, campaigns = self._job, self._campaigns
        job.campaign_ids.update(campaign.id for campaign in self.campaigns)
        if not (difference := job.comparison.difference):
            return
        if not self._has_stopped and self.campaigns and campaigns is not None:
            store_difference(campaigns.submitter.agent, job.campaign_ids.copy(), difference)
        if not self._has_stopped:
            self.cancel("a result differs from the native one")
            self._has_stopped = True
        if self._sample is not None:
            # The cost of a part of the group must not size later batches.
            self._rounds.fuel = 0
            self._finish()
        raise create_error(
            difference, is_stored=campaigns is not None and job.continuation.applies(len(self._items))
        )

    def _note_delivery(self, results: list[Result]) -> None:
        """Tracks the results that the script gets. After the last one, records that for a later run."""
        self._open.difference_update(result.index for result in results)
        has_all_results = bool(results) and not self._open
        self._has_reports |= any(map(has_report, results))
        # Without reports, a later reader has nothing to judge, so the end of each campaign is early enough.
        if has_all_results and self._has_reports:
            mark_checked(self.campaigns)
        if self._campaigns is not None:
            self._campaigns.note_delivery(results, is_last=has_all_results and not self._rounds.is_cancelled)

    def _finish(self) -> None:
        if self._sample is not None:
            self._sample.finish()
            self._sample = None
        if self._is_history_due:
            self._record_history()
            self._is_history_due = False

    def _record_history(self) -> None:
        history = self._rounds.prepared.history
        ran_as_planned = len(self.campaigns) == 1
        history.record(
            calls=len(self._items),
            tasks=len(self.campaigns[0]) if self.campaigns else 0,
            # 0 stands for an unknown cost.
            fuel=self._rounds.fuel if ran_as_planned else 0,
        )
        history.outcomes |= set(self._job.comparison.outcomes.values())
        remember(self._rounds.prepared.code, history)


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


class _Rounds:
    """
    Sends a group's batches in rounds, and turns their tasks into results.

    `send` queues a round, and `receive` reads one task of the oldest round. The task either gives
    results, or its batch is set aside. When the round ends, new rounds repeat what was set aside:

    - `failed`: a batch that crashed or exceeded a limit is split, so that fewer calls fail with the guilty
      one. Calls that were expected to be short and merged into few tasks are spread out if they take long.
    - `incomplete`: to send less, packages that seem unneeded are omitted. A batch that needed an omitted
      package is sent with the whole library.
    - `separate`: a batch whose calls share state that cannot be reset gets a task for each call.

    With `local=True` there is a single round without a campaign, and `receive` runs its next batch.

    Ctrl-C may interrupt `receive`, which is then called again. So work leaves its list only after it is sent.
    """

    #: An empty group has none, and nothing to send.
    prepared: Prepared

    def __init__(self, campaigns: GroupCampaigns | None, runtime: Runtime, shipment: Shipment) -> None:
        """:param campaigns: gets the campaign of each round. None for calls that run locally"""
        #: Once it is set, batches that would be sent again or run locally fail as "cancelled" instead.
        self.is_cancelled = False
        #: The work of all tasks so far, in the sandbox's count of executed instructions.
        self.fuel = 0
        self._runtime = runtime
        self._shipment = shipment
        self._campaigns = campaigns
        self._queue: collections.deque[_Round] = collections.deque()
        self._has_missed_package = False

    def send(self, batches: list[Batch], splits: int, is_merged: bool = False) -> None:
        """Starts a round. Local batches are only queued, and run when their results are read."""
        campaigns = self._campaigns
        if campaigns is None:
            self._queue.append(_Round(batches, splits))
            return
        items = {item.index: item for batch in batches for item in batch.items}
        omitted = [] if self._has_missed_package else self.prepared.tasks.omittable_packages()

        def post(positions: list[int]) -> Campaign:
            sent = batches
            if len(positions) < len(items):
                # Another run has sent the other items meanwhile.
                size = max(len(batch.items) for batch in batches)
                sent = make_batches(self._shipment, [items[position] for position in positions], size)
            campaign = self.prepared.tasks.submit(campaigns, sent, omitted)
            self._queue.append(_Round(sent, splits, campaign, bool(omitted), is_merged))
            return campaign

        campaigns.send(list(items), post)

    def receive(self, progress: Progress | None) -> list[Result] | None:
        """
        Returns the results of the next batch, or None if no round is left.

        The list is empty if the batch was set aside, or if this step has only started new rounds.
        """
        if not self._queue:
            return None
        current = self._queue[0]
        if current.campaign is None or self._campaigns is None:
            return self._run_next_locally(current)
        current.campaign.progress = progress
        task = _wait_for_task(current, current.campaign)
        if task is None:
            return self._end_round(current, self._campaigns.submitter.plan["maxTasks"])
        return self._receive_task(current, task)

    def _run_next_locally(self, current: _Round) -> list[Result]:
        results = self._run_locally(current, current.batches[0])
        # The finished batch gives way to those of its items that must run separately.
        current.batches[:1] = pack_separately(self._shipment, current.separate)
        current.separate = []
        if not current.batches:
            self._queue.popleft()
        return results

    def _run_locally(self, current: _Round, batch: Batch) -> list[Result]:
        if self.is_cancelled:
            return _cancellations(batch.items)
        files, messages = self.prepared.tasks.run_locally(batch)
        if ANSWER_FILE not in files:
            return _failures(batch.items, messages.strip()[-_MAX_MESSAGE_LENGTH:], is_own=True)
        return self._read_results(current, batch, files)

    def _receive_task(self, current: _Round, task: Result) -> list[Result]:
        """Returns the results of a task's batch, or sets the batch aside for a later round."""
        batch = current.batches[task.index]
        self.fuel += task._fuel
        if self._needs_omitted_package(current, task):
            # Later groups in this process check the event. Later rounds of this group check the attribute.
            missed_package.set()
            self._has_missed_package = True
            current.incomplete.append(batch)
            return []
        if task.error is None or _has_reported_exception(task):
            return with_origins(task, self._read_results(current, batch, task.files))
        may_split = len(batch.items) > 1 and current.splits < _MAX_SPLITS and task._is_own_failure
        if (may_split or current.is_overdue) and not self.is_cancelled:
            current.failed.append(batch)
            return []
        return _failures(batch.items, task.error, task._is_own_failure)

    def _needs_omitted_package(self, current: _Round, task: Result) -> bool:
        omittable = self._runtime.omittable
        if not current.omits_packages or not omittable:
            return False
        return task._exit_code == omittable["exitCode"]

    def _read_results(self, current: _Round, batch: Batch, files: Mapping[str, bytes]) -> list[Result]:
        """Decodes the files that a task has made, unless the task asks to run its items separately."""
        if len(batch.items) > 1 and files.get(ANSWER_FILE) == RUN_SEPARATELY:
            current.separate += batch.items
            return []
        inputs = [(item.index, item.value) for item in batch.items]
        return read_answers(files, inputs, self._shipment.classes, self._shipment.modules.limits.advise)

    def _end_round(self, ended: _Round, max_tasks: int) -> list[Result]:
        """Sends what the round has set aside. After a cancellation, returns failures for the unsent items."""
        if self.is_cancelled:
            self._queue.popleft()
            unsent = [item for batch in (*ended.failed, *ended.incomplete) for item in batch.items]
            return _cancellations([*ended.separate, *unsent])
        self._resend_failed(ended)
        ended.failed = []
        if ended.incomplete:
            # Tasks end in any order, but a job with an idempotency key must send the same work in each run.
            self.send(sorted(ended.incomplete, key=lambda batch: batch.items[0].index), ended.splits)
            ended.incomplete = []
        while ended.separate:
            self.send(pack_separately(self._shipment, ended.separate[:max_tasks]), ended.splits)
            del ended.separate[:max_tasks]
        self._queue.popleft()
        return []

    def _resend_failed(self, ended: _Round) -> None:
        """Sends the failed batches in smaller parts. Spreading out an overdue round counts as no split."""
        parts: list[Batch] = []
        for batch in ended.failed:
            size = self.prepared.spread_size if ended.is_overdue else math.ceil(len(batch.items) / _PARTS)
            parts += make_batches(self._shipment, batch.items, size)
        if parts:
            self.send(parts, ended.splits if ended.is_overdue else ended.splits + 1)


def _has_reported_exception(task: Result) -> bool:
    """Whether the task failed only because a call raised an exception, which its answer file describes."""
    return task._exit_code == CALL_RAISED and ANSWER_FILE in task.files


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
