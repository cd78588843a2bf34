"""Follows a group of function calls to their results, and sends again the batches that need it."""

from __future__ import annotations

import collections
import contextlib
import math
import threading
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .._campaign import Campaign, Result
from .._errors import AskeeError, ignoring
from .._guest.main import ANSWER_FILE, CALL_RAISED, RUN_SEPARATELY
from .._shipping.files import user_files
from .._shipping.modules import Modules
from .._shipping.settings import Settings
from .._shipping.shipment import Shipment
from .answers import has_answers, read_answers
from .batches import Batch, Item, choose_batch_size, make_batches, pack_separately
from .comparison.fork import fork_process
from .comparison.sample import Sample
from .history import history_of, remember
from .job import Job
from .positions import Positions
from .progress import Progress
from .resume.continuation import Group, Reused, notify_rejected
from .resume.fingerprint import CallDigests, digest_files, digest_of, digest_runtime
from .runtime import find_runtime
from .tailoring import missed_package
from .tasks import Tasks

#: A batch that crashes or exceeds a limit is sent again in this many parts, at most twice.
_PARTS, _MAX_SPLITS = 8, 2
#: Calls that were merged into few tasks, because the last round was short, are spread out again if they take this long.
_MERGED_SECONDS = 10.0


@dataclass
class _Round:
    """Batches of calls that are submitted together, as one campaign or for a local run."""

    batches: list[Batch]
    splits: int
    #: None for batches that run locally.
    campaign: Campaign | None = None
    failed: list[Batch] = field(default_factory=list)
    #: The items that are sent again with a task each, because they share state that cannot be reset.
    separate: list[Item] = field(default_factory=list)
    #: Whether its calls were merged into few tasks, and whether it was cancelled because they took long.
    is_merged: bool = False
    is_overdue: bool = False
    #: Whether packages were omitted from the library, and the batches that are sent again because they needed one.
    omits_packages: bool = False
    incomplete: list[Batch] = field(default_factory=list)


class Calls:
    """A set of function calls in progress. The constructor submits them, and raises `AskeeError` if it cannot send them."""

    def __init__(self, items: Sequence[Item], job: Job, progress: Progress | None = None) -> None:
        #: The campaigns so far. Batches that fail add more.
        self.campaigns: list[Campaign] = []
        self.progress = progress
        #: Whether the second campaign has replaced the first.
        self.is_respread = False
        self._job = job
        self._options = options = job.options
        is_whole_job = job.is_whole_job
        self._items = {item.index: item for item in items}
        #: The positions of the items that have no result yet.
        self._open = set(self._items)
        #: None if the job cannot be continued.
        self._group: Group | None = None
        #: The campaigns of earlier runs that are still to be read, and the positions of their items that are sent again.
        self._reused: collections.deque[Reused] = collections.deque()
        self._rejected: set[int] = set()
        #: The positions of the results whose unseeded numbers a native run would not repeat.
        self._incomparable: set[int] = set()
        self._sample: Sample | None = None
        #: Stored so that an interruption during the comparison loses no result.
        self._unchecked: list[Result] | None = None
        self._is_cancelled = False
        #: The changes of priority and hold, which later campaigns inherit.
        self._scheduled: dict[str, int] = {}
        self._submitter = None if options.local else job.create_submitter()
        self._runtime = find_runtime(options.runtime)
        files = user_files(options.files)
        modules = Modules(self._runtime, [path.removesuffix(".py") for path in files if path.endswith(".py")])
        for module in options.modules:
            modules.add_package(getattr(module, "__name__", module))
        initializer = None if options.initializer is None else (options.initializer, tuple(options.initargs))
        self._shipment = Shipment(
            modules, (items[0].settings if items else None) or Settings.read(), initializer
        )
        self._rounds: collections.deque[_Round] = collections.deque()
        self._count, self._fuel = len(items), 0
        self._has_missed_package = False
        if not items:
            return
        if job.seed is None:
            job.seed = self._shipment.derive_seed(
                [item.call for item in (items if is_whole_job else items[:1])]
            )
        self._shipment.seed = job.seed
        self._code, variables = self._shipment.identify(items[0].call)
        self._history = history_of(self._code)
        self._size = size = choose_batch_size(len(items), self._options, self._submitter)
        # The second `map` call is often the real job, after a short trial.
        if options.batch_size is None and not options.local and self._history.rounds > is_whole_job:
            size = max(size, math.ceil(len(items) / self._history.useful_tasks(len(items))))
        batches = make_batches(self._shipment, items, size)
        # A snapshot is part of the work that an idempotency key stands for, so it must not depend on earlier runs.
        may_skip_snapshot = len(batches) == 1 and options.idempotency_key is None
        names = {name for batch in batches for name in batch.parcel.names}
        self._tasks = Tasks(job, self._runtime, self._shipment, files, names, may_skip_snapshot)
        arguments = [_arguments(item) for item in items]
        modules.announce()
        modules.check_types([*variables, *arguments[0]])
        modules.check_files([*map(str, self._shipment.item_files), *files])
        modules.check_integers(names)
        is_new = self._history.exceeds_range([*variables, *arguments[0], *arguments[-1]])
        sampled = job.comparison.select(
            items[0].call[0], self._history, is_new, arguments, self._runtime.sampling
        )
        self._continue(items)
        if self._group is not None and self._reused:
            self._send_items(self._group.unsent())
        else:
            self._send(batches, splits=0)
            self._rounds[0].is_merged = size > self._size
        if sampled:
            parcel = self._shipment.pack({items[at].index: items[at].call for at in sampled})
            fork = fork_process() if is_whole_job else items[0].fork
            self._sample = Sample(
                job.comparison, parcel, self._tasks.shared_files(parcel.values), self._shipment.classes, fork
            )
        elif items[0].fork:
            items[0].fork.kill()

    def next_results(self) -> list[Result] | None:
        """
        Waits for the next batch to finish and returns its results. Returns None after the last batch.

        A batch is returned again if its earlier results turn out to be wrong and are corrected. This method
        may be called again after an interruption such as Ctrl-C.
        """
        if self._unchecked is None:
            self._unchecked = self._receive()
        if self._unchecked is None:
            if self._sample is not None:
                self._sample.finish()
                self._sample = None
            self._record_history()
            return None
        checked = (
            self._sample.check(one) if self._sample and one.index not in self._incomparable else one
            for one in self._unchecked
        )
        results = list(map(self._job.check_streams, checked))
        self._unchecked = None
        self._open.difference_update(one.index for one in results)
        if results and not self._open and self._group is not None and not self._is_cancelled:
            with self._job.submitting:
                self._job.continuation.finish()
        return results

    def _continue(self, items: Sequence[Item]) -> None:
        """Finds the items that an earlier run of the script has sent."""
        job, shipment = self._job, self._shipment
        if self._submitter is None or not job.continuation.applies(self._submitter):
            return
        digests = CallDigests(shipment, [item.call for item in items])
        calls = {item.index: digests.of_call(item.call) for item in items}
        setup = digests.of_shared((shipment.initializer, shipment.settings))
        files = self._tasks.shared_files(())
        context = digest_of(setup, digest_files(files, shipment.modules.remakes_estimators))
        sources = [*(one for one in files.values() if isinstance(one, Path)), *shipment.item_files]
        function, runtime = digests.of_shared(items[0].call[0]).hex(), digest_runtime(self._runtime)
        self._group = Group(
            calls, context, function, runtime, sources, shipment.seed, shipment.modules.reads_clock
        )
        with job.submitting:
            job.continuation.join(self._submitter, self._group)
            job.id = job.continuation.id
        self._reused += self._group.reused
        self.campaigns += [one.campaign for one in self._reused]
        if job.continuation.is_continued and self._options.priority is not None:
            self.schedule({"priority": self._options.priority})

    def _send_items(self, positions: Iterable[int]) -> None:
        if items := [self._items[position] for position in positions]:
            size = choose_batch_size(len(items), self._options, self._submitter)
            self._send(make_batches(self._shipment, items, size), splits=0)

    def _receive_reused(self) -> list[Result]:
        """Sends the rejected items as soon as nothing more can be learned without waiting."""
        if self._rejected and (
            not self._reused or (self._reused[0].is_running and self._reused[0].is_unread)
        ):
            positions = sorted(self._rejected)
            if not self._is_cancelled:
                notify_rejected(len(positions))
                self._send_items(positions)
            self._rejected.clear()
            return (
                _failures([self._items[at] for at in positions], "cancelled", is_own=False)
                if self._is_cancelled
                else []
            )
        current = self._reused[0]
        current.campaign.progress = self.progress
        results = current.next_results(self._decode_reused)
        if results is None:
            self._rejected.update(self._reused.popleft().rejected)
            return []
        self._incomparable.update(one.index for one in results if one._draws and not current.has_same_seed)
        return results

    def _decode_reused(self, task: Result, positions: Positions) -> list[Result]:
        items = [(-1, None) if at is None else (at, self._items[at].value) for at in positions]
        if has_answers(task):
            return read_answers(task.files, items, self._shipment.classes)
        return [
            Result(at, value, error=task.error or "no answer", _is_own_failure=False) for at, value in items
        ]

    def _record_history(self) -> None:
        if self._count:
            self._history.record(
                self._count,
                len(self.campaigns[0]) if self.campaigns else 0,
                self._fuel if len(self.campaigns) == 1 else 0,
            )
            self._history.outcomes |= set(self._job.comparison.outcomes.values())
            remember(self._code, self._history)
            self._count = 0

    def _next_update(self, current: _Round, campaign: Campaign) -> Result | None:
        """Waits for a result. Cancels merged calls that take long, but only now that the caller will send them again."""
        if not current.is_merged or current.is_overdue:
            return campaign.next_update()
        arrived = threading.Event()

        def watch() -> None:
            while not arrived.wait(_MERGED_SECONDS):
                with contextlib.suppress(AskeeError):
                    if campaign._is_computing() and not arrived.is_set():
                        current.is_overdue = True
                        return campaign.cancel(
                            "its calls take longer than in the last round, and are sent again in more tasks"
                        )

        # Early releases of Python 3.12 start no thread once the script has ended.
        with contextlib.suppress(RuntimeError):
            threading.Thread(target=watch, daemon=True).start()
        try:
            return campaign.next_update()
        finally:
            arrived.set()

    def _receive(self) -> list[Result] | None:
        if self._reused or self._rejected:
            return self._receive_reused()
        if not self._rounds:
            return None
        current = self._rounds[0]
        if current.campaign is None:
            results = self._run_locally(current.batches[0])
            current.batches[:1], current.separate = pack_separately(self._shipment, current.separate), []
            if not current.batches:
                self._rounds.popleft()
            return results
        current.campaign.progress = self.progress
        task = self._next_update(current, current.campaign)
        if task is None:
            sizes = (
                self._size if current.is_overdue else math.ceil(len(one.items) / _PARTS)
                for one in current.failed
            )
            parts = [
                part
                for one, size in zip(current.failed, sizes)
                for part in make_batches(self._shipment, one.items, size)
            ]
            if parts:
                self.is_respread |= current.is_overdue
                self._send(parts, current.splits + (not current.is_overdue))
            if self._is_cancelled:
                self._rounds.popleft()
                unsent = [*current.separate, *(item for batch in current.incomplete for item in batch.items)]
                return _failures(unsent, "cancelled", is_own=False)
            if current.incomplete:
                # The order is part of the work that an idempotency key stands for.
                self._send(sorted(current.incomplete, key=lambda one: one.items[0].index), current.splits)
                current.incomplete = []
            while current.separate and self._submitter is not None:
                count = int(self._submitter.plan["maxTasks"])
                self._send(pack_separately(self._shipment, current.separate[:count]), current.splits)
                del current.separate[:count]
            self._rounds.popleft()
            return []
        batch = current.batches[task.index]
        self._fuel += task._fuel
        if (
            current.omits_packages
            and self._runtime.omittable
            and task._exit_code == self._runtime.omittable["exitCode"]
        ):
            missed_package.set()
            self._has_missed_package = True
            current.incomplete.append(batch)
            return []
        if task.error is None or (task._exit_code == CALL_RAISED and ANSWER_FILE in task.files):
            return self._results(batch, task.files)
        may_split = len(batch.items) > 1 and current.splits < _MAX_SPLITS and task._is_own_failure
        if (may_split or current.is_overdue) and not self._is_cancelled:
            current.failed.append(batch)
            return []
        return _failures(batch.items, task.error, task._is_own_failure)

    def cancel(self, reason: str) -> None:
        self._is_cancelled = True
        if sample := self._sample:
            sample.stop()
        for campaign in [
            *(one.campaign for one in list(self._reused)),
            *(one.campaign for one in list(self._rounds)),
        ]:
            if campaign is not None:
                with ignoring("compute/over"):
                    campaign.cancel(reason)

    def schedule(self, change: dict[str, int]) -> None:
        for campaign in self.campaigns:
            campaign._schedule(change)
        self._scheduled.update(change)

    def _send(self, batches: list[Batch], splits: int) -> None:
        if self._submitter is None:
            self._rounds.append(_Round(batches, splits))
            return
        omitted = [] if self._has_missed_package else self._tasks.omittable_packages()
        campaign = self._tasks.submit(self._submitter, batches, omitted, self._group)
        self.campaigns.append(campaign)
        self._rounds.append(_Round(batches, splits, campaign, omits_packages=bool(omitted)))
        if self._scheduled:
            campaign._schedule(self._scheduled)

    def _run_locally(self, batch: Batch) -> list[Result]:
        if self._is_cancelled:
            return _failures(batch.items, "cancelled", is_own=False)
        made, messages = self._tasks.run_locally(batch)
        return (
            self._results(batch, made)
            if ANSWER_FILE in made
            else _failures(batch.items, messages.strip()[-1000:])
        )

    def _results(self, batch: Batch, made: Any) -> list[Result]:
        if len(batch.items) > 1 and made.get(ANSWER_FILE) == RUN_SEPARATELY:
            self._rounds[0].separate += batch.items
            return []
        return read_answers(
            made,
            [(item.index, item.value) for item in batch.items],
            self._shipment.classes,
            self._shipment.modules.limits.advise,
        )


def _arguments(item: Item) -> list[Any]:
    """Returns a call's arguments, with the elements of short tuples apart."""
    values = [*item.call[1], *item.call[2].values()]
    return [part for one in values for part in (one if isinstance(one, tuple) and len(one) < 20 else [one])]


def _failures(items: Sequence[Item], error: str, is_own: bool = True) -> list[Result]:
    shared = (
        f" (one of the {len(items)} items of its batch did that; batch_size=1 finds it)"
        if len(items) > 1
        else ""
    )
    text = error if "cancelled" in error else error + shared
    return [
        Result(item.index, item.value, error=text, _is_own_failure=is_own and not shared) for item in items
    ]
