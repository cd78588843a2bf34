"""Batches function calls into tasks, runs them on volunteers or locally, and returns each call's result."""

from __future__ import annotations

import collections
import contextlib
import functools
import math
import threading
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from ._answers import has_answers, read_answers
from ._campaign import Campaign, Result
from ._comparison import Comparison, Sample
from ._continuation import Continuation, Group, Reused, notify_rejected
from ._errors import AskeeError
from ._files import Files, size_of, user_files
from ._fingerprint import CallDigests, digest_files, digest_of, digest_runtime
from ._fork import Fork, fork_process
from ._guest_main import ANSWER_FILE, CALL_RAISED, RUN_SEPARATELY
from ._history import history_of, remember
from ._inputs import read_input
from ._modules import Modules
from ._positions import MAX_SCATTERED, Positions, format_positions, is_consecutive
from ._progress import Progress
from ._request import Options, Submitter
from ._runtime import CODE_FOLDER, SCRIPT, find_runtime
from ._settings import Settings
from ._shipping import Call, Parcel, Shipment
from ._snapshot import snapshot_files
from ._tailoring import missed_package, store_options, unlikely_packages, unreachable_packages

#: A batch with more input than this is split.
_BATCH_BYTES = 16 * 1024 * 1024
#: Enough to balance the load between fast and slow volunteers. More would waste time, since each task starts an interpreter.
_TASKS_PER_VOLUNTEER = 4
#: A batch that crashes or exceeds a limit is sent again in this many parts, at most twice.
_PARTS, _MAX_SPLITS = 8, 2
#: Calls that were merged into few tasks, because the last round was short, are spread out again if they take this long.
_MERGED_SECONDS = 10.0


@dataclass(frozen=True)
class Item:
    index: int
    #: What `Result.input` shows.
    value: Any
    call: Call
    #: The settings, and perhaps a copy of the process, from when an executor got the call. `map` takes them when it sends its calls.
    settings: Settings | None = None
    fork: Fork | None = None


@dataclass(frozen=True)
class _Batch:
    items: Sequence[Item]
    parcel: Parcel


@dataclass
class _Round:
    """Batches of calls that are submitted together, as one campaign or for a local run."""

    batches: list[_Batch]
    splits: int
    #: None for batches that run locally.
    campaign: Campaign | None = None
    failed: list[_Batch] = field(default_factory=list)
    #: The items that are sent again with a task each, because they share state that cannot be reset.
    separate: list[Item] = field(default_factory=list)
    #: Whether its calls were merged into few tasks, and whether it was cancelled because they took long.
    is_merged: bool = False
    is_overdue: bool = False
    #: Whether packages were omitted from the library, and the batches that are sent again because they needed one.
    omits_packages: bool = False
    incomplete: list[_Batch] = field(default_factory=list)


class Job:
    """What all calls of one `map` or `Executor` share."""

    def __init__(self, options: Options, is_whole_job: bool = False) -> None:
        """:param is_whole_job: whether all calls are known at once, as in `map`"""
        self.options, self.is_whole_job = options, is_whole_job
        self.continuation = Continuation(options, is_whole_job)
        self.comparison = Comparison(options)
        #: The id of the first campaign, which stands for all of them in the queue.
        self.id: str | None = None
        #: Held while a campaign is submitted, so that only one can be the first.
        self.submitting = threading.Lock()
        #: Derived from the first calls, so that it does not depend on how later ones are grouped.
        self.seed: int | None = None
        #: The registry of the warnings that were shown.
        self.warned: dict[Any, Any] = {}
        self._streams: dict[int, int] = {}
        self._submitter: Submitter | None = None

    def create_submitter(self) -> Submitter:
        self._submitter = (self._submitter and self._submitter.for_next_round()) or Submitter(self.options)
        return self._submitter

    def check_streams(self, result: Result) -> Result:
        """Adds a warning to a result whose call drew the same random numbers as another."""
        if {self._streams.setdefault(stream, result.index) for stream in result._streams} <= {result.index}:
            return result
        text = "several items got a copy of one random generator, and drew the same numbers. Create it in the function, with a seed for each item"
        return replace(result, _warnings=(*result._warnings, (UserWarning(text), "<askee>", 0)))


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
        self._files = user_files(options.files)
        modules = Modules(self._runtime, [path.removesuffix(".py") for path in self._files if path.endswith(".py")])
        for module in options.modules:
            modules.add_package(getattr(module, "__name__", module))
        initializer = None if options.initializer is None else (options.initializer, tuple(options.initargs))
        self._shipment = Shipment(modules, (items[0].settings if items else None) or Settings.read(), initializer)
        self._rounds: collections.deque[_Round] = collections.deque()
        self._count, self._fuel = len(items), 0
        self._has_missed_package = False
        if not items:
            return
        if job.seed is None:
            job.seed = self._shipment.derive_seed([item.call for item in (items if is_whole_job else items[:1])])
        self._shipment.seed = job.seed
        self._code, variables = self._shipment.identify(items[0].call)
        self._history = history_of(self._code)
        self._size = size = self._batch_size(len(items))
        # The second `map` call is often the real job, after a short trial.
        if options.batch_size is None and not options.local and self._history.rounds > is_whole_job:
            size = max(size, math.ceil(len(items) / self._history.useful_tasks(len(items))))
        batches = self._batches(items, size)
        # A snapshot is part of the work that an idempotency key stands for, so it must not depend on earlier runs.
        self._may_skip_snapshot = len(batches) == 1 and options.idempotency_key is None
        self._names = {name for batch in batches for name in batch.parcel.names}
        arguments = [_arguments(item) for item in items]
        modules.announce()
        modules.check_types([*variables, *arguments[0]])
        modules.check_files([*map(str, self._shipment.item_files), *self._files])
        modules.check_integers(self._names)
        is_new = self._history.exceeds_range([*variables, *arguments[0], *arguments[-1]])
        sampled = job.comparison.select(items[0].call[0], self._history, is_new, arguments, self._runtime.sampling)
        self._continue(items)
        if self._group is not None and self._reused:
            self._send_items(self._group.unsent())
        else:
            self._send(batches, splits=0)
            self._rounds[0].is_merged = size > self._size
        if sampled:
            parcel = self._shipment.pack({items[at].index: items[at].call for at in sampled})
            fork = fork_process() if is_whole_job else items[0].fork
            self._sample = Sample(job.comparison, parcel, self._shared_files(parcel.values), self._shipment.classes, fork)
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
        checked = (self._sample.check(one) if self._sample and one.index not in self._incomparable else one for one in self._unchecked)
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
        files = self._shared_files(())
        context = digest_of(setup, digest_files(files), digest_runtime(self._runtime))
        sources = [*(one for one in files.values() if isinstance(one, Path)), *shipment.item_files]
        self._group = Group(calls, context, digests.of_shared(items[0].call[0]).hex(), sources, shipment.seed, shipment.modules.reads_clock)
        with job.submitting:
            job.continuation.join(self._submitter, self._group)
            job.id = job.continuation.id
        self._reused += self._group.reused
        self.campaigns += [one.campaign for one in self._reused]
        if job.continuation.is_continued and self._options.priority is not None:
            self.schedule({"priority": self._options.priority})

    def _send_items(self, positions: Iterable[int]) -> None:
        if items := [self._items[position] for position in positions]:
            self._send(self._batches(items, self._batch_size(len(items))), splits=0)

    def _receive_reused(self) -> list[Result]:
        """Sends the rejected items as soon as nothing more can be learned without waiting."""
        if self._rejected and (not self._reused or (self._reused[0].is_running and self._reused[0].is_unread)):
            positions = sorted(self._rejected)
            if not self._is_cancelled:
                notify_rejected(len(positions))
                self._send_items(positions)
            self._rejected.clear()
            return _failures([self._items[at] for at in positions], "cancelled", is_own=False) if self._is_cancelled else []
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
        return [Result(at, value, error=task.error or "no answer", _is_own_failure=False) for at, value in items]

    def _record_history(self) -> None:
        if self._count:
            self._history.record(self._count, len(self.campaigns[0]) if self.campaigns else 0, self._fuel if len(self.campaigns) == 1 else 0)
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
                        return campaign.cancel("its calls take longer than in the last round, and are sent again in more tasks")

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
            current.batches[:1], current.separate = self._pack(current.separate, 1), []
            if not current.batches:
                self._rounds.popleft()
            return results
        current.campaign.progress = self.progress
        task = self._next_update(current, current.campaign)
        if task is None:
            sizes = (self._size if current.is_overdue else math.ceil(len(one.items) / _PARTS) for one in current.failed)
            parts = [part for one, size in zip(current.failed, sizes) for part in self._batches(one.items, size)]
            if parts:
                self.is_respread |= current.is_overdue
                self._send(parts, current.splits + (not current.is_overdue))
            if self._is_cancelled:
                self._rounds.popleft()
                unsent = [*current.separate, *(item for batch in current.incomplete for item in batch.items)]
                return [Result(item.index, item.value, error="cancelled", _is_own_failure=False) for item in unsent]
            if current.incomplete:
                # The order is part of the work that an idempotency key stands for.
                self._send(sorted(current.incomplete, key=lambda one: one.items[0].index), current.splits)
                current.incomplete = []
            while current.separate and self._submitter is not None:
                count = int(self._submitter.plan["maxTasks"])
                self._send(self._pack(current.separate[:count], 1), current.splits)
                del current.separate[:count]
            self._rounds.popleft()
            return []
        batch = current.batches[task.index]
        self._fuel += task._fuel
        if current.omits_packages and self._runtime.omittable and task._exit_code == self._runtime.omittable["exitCode"]:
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
        for campaign in [*(one.campaign for one in list(self._reused)), *(one.campaign for one in list(self._rounds))]:
            try:
                if campaign is not None:
                    campaign.cancel(reason)
            except AskeeError as error:
                if error.code != "compute/over":
                    raise

    def schedule(self, change: dict[str, int]) -> None:
        for campaign in self.campaigns:
            campaign._schedule(change)
        self._scheduled.update(change)

    def _batch_size(self, count: int) -> int:
        size = self._options.batch_size
        if self._submitter is None:
            return size or count
        plan = self._submitter.plan
        if size is None and self._options.idempotency_key is not None:
            raise AskeeError("askee/option", "idempotency_key= needs batch_size=, because the default batches depend on the connected volunteers")
        if size is None and count == 1:
            return 1
        if size is None:
            peers = len(self._submitter.agent.ask("GET", "/v1/status")["peers"])
            size = math.ceil(count / max(_TASKS_PER_VOLUNTEER, _TASKS_PER_VOLUNTEER * peers // plan["replicas"]))
        return max(size, math.ceil(count / min(int(plan["maxTasks"]), self._options.max_workers or count)))

    def _pack(self, items: Sequence[Item], size: int) -> list[_Batch]:
        parts = (items[start : start + size] for start in range(0, len(items), size))
        return [_Batch(part, self._shipment.pack({item.index: item.call for item in part})) for part in parts]

    def _batches(self, items: Sequence[Item], size: int) -> list[_Batch]:
        """Packs batches of `size` items, and splits those with too much input of their own."""
        batches = self._pack(items, size if is_consecutive([item.index for item in items]) else min(size, MAX_SCATTERED))
        shared = self._shared_values(batches)
        return [part for batch in batches for part in self._split(batch, shared)]

    def _split(self, batch: _Batch, shared: set[str]) -> list[_Batch]:
        size = self._input_bytes(batch, shared)
        count = min(len(batch.items), math.ceil(size / _BATCH_BYTES))
        if count <= 1:
            return [batch]
        fitted = []
        for part in self._pack(batch.items, math.ceil(len(batch.items) / count)):
            # Files differ in size, so one part may have all the large ones.
            is_uneven = len(part.parcel.values - shared) > 1 and self._input_bytes(part, shared) > 2 * _BATCH_BYTES
            fitted += self._split(part, shared) if is_uneven else [part]
        return fitted

    def _input_bytes(self, batch: _Batch, shared: set[str]) -> int:
        return len(batch.parcel.pickled) + sum(size_of(self._shipment.values[name]) for name in batch.parcel.values - shared)

    def _shared_values(self, batches: Sequence[_Batch]) -> set[str]:
        """Returns the file names of the large values that several batches use. All volunteers get them, so no `File` is among them."""
        uses = collections.Counter(name for batch in batches for name in batch.parcel.values)
        return {name for name, count in uses.items() if count > 1 and isinstance(self._shipment.values[name], bytes)}

    def _shared_files(self, values: Iterable[str]) -> Files:
        code = {f"{CODE_FOLDER}/{path}": file for path, file in self._shipment.modules.files.items()}
        return {**self._files, **code, **{name: self._shipment.values[name] for name in sorted(values)}}

    def _sandbox_files(self, values: Iterable[str]) -> Files:
        files = self._shared_files(values)
        if not self._options.snapshot:
            return files
        return {**files, **snapshot_files(self._runtime, self._shipment.modules.imports, self._names, files, self._may_skip_snapshot)}

    def _omitted_packages(self) -> list[str]:
        table, modules = self._runtime.omittable, self._shipment.modules
        if table is None or self._has_missed_package:
            return []
        if self._options.idempotency_key is None:
            return unlikely_packages(table, modules.imports, self._names)
        # This job may have to finish without the process that would send a second attempt.
        files = [*self._files, *map(str, self._shipment.item_files)]
        return unreachable_packages(table, modules.imports | self._names, modules.files, files)

    def _send(self, batches: list[_Batch], splits: int) -> None:
        submitter, runtime = self._submitter, self._runtime
        if submitter is None:
            self._rounds.append(_Round(batches, splits))
            return
        shared = self._sandbox_files(self._shared_values(batches))
        omitted = self._omitted_packages()
        tailoring = store_options(omitted, self._shipment.modules.imports, shared) if runtime.omittable else []

        label = f"{getattr(batches[0].items[0].call[0], '__name__', 'function')}()"

        def task(submitter: Submitter, parcel: Parcel) -> dict[str, Any]:
            own = {name: submitter.content(read_input(self._shipment.values[name])) for name in sorted(parcel.values) if name not in shared}
            return {"stdin": submitter.content(parcel.pickled), "files": own}

        def send(submitter: Submitter, refresh: bool, group: Group | None = None) -> Any:
            stored = runtime.store(submitter.agent.control, submitter.plan["memoryMb"], shared, refresh, tailoring)
            program = {name: stored[name] for name in ("module", "shared")}
            tasks = [task(submitter, batch.parcel) for batch in batches]
            work = [program, [batch.parcel.digest for batch in batches]]
            positions = [[item.index for item in batch.items] for batch in batches]
            names = list(map(format_positions, positions))
            fields: dict[str, Any] = {"program": program, "label": label, "args": [*runtime.args, SCRIPT], "env": runtime.env, "tasks": tasks}
            with self._job.submitting:
                post = functools.partial(submitter.submit, work, self._job.id, names, **fields)
                response = post() if group is None else self._job.continuation.submit(submitter, group, positions, post)
                self._job.id = self._job.id or response["id"]
            return response

        def submit(refresh: bool) -> Campaign:
            response = send(submitter, refresh, self._group)
            campaign = Campaign(submitter.agent, response, [b""] * len(batches), runs_function=True)
            campaign._resend = lambda: send(submitter.for_repeating(response), refresh=True)
            return campaign

        try:
            campaign = submit(refresh=False)
        except AskeeError as error:
            # The agent may have dropped the runtime since this process stored it.
            if not error.code.startswith(("blocks/", "compute/", "control/unknown-block")):
                raise
            campaign = submit(refresh=True)
        self.campaigns.append(campaign)
        self._rounds.append(_Round(batches, splits, campaign, omits_packages=bool(omitted)))
        if self._scheduled:
            campaign._schedule(self._scheduled)

    def _run_locally(self, batch: _Batch) -> list[Result]:
        if self._is_cancelled:
            return _failures(batch.items, "cancelled", is_own=False)
        files = self._sandbox_files(batch.parcel.values)
        made, messages = self._runtime.run_locally(files, batch.parcel.pickled, [*self._options.for_command(), f"--ok-exit={CALL_RAISED}"])
        return self._results(batch, made) if ANSWER_FILE in made else _failures(batch.items, messages.strip()[-1000:])

    def _results(self, batch: _Batch, made: Any) -> list[Result]:
        if len(batch.items) > 1 and made.get(ANSWER_FILE) == RUN_SEPARATELY:
            self._rounds[0].separate += batch.items
            return []
        return read_answers(made, [(item.index, item.value) for item in batch.items], self._shipment.classes, self._shipment.modules.limits.advise)


def _arguments(item: Item) -> list[Any]:
    """Returns a call's arguments, with the elements of short tuples apart."""
    values = [*item.call[1], *item.call[2].values()]
    return [part for one in values for part in (one if isinstance(one, tuple) and len(one) < 20 else [one])]


def _failures(items: Sequence[Item], error: str, is_own: bool = True) -> list[Result]:
    shared = f" (one of the {len(items)} items of its batch did that; batch_size=1 finds it)" if len(items) > 1 else ""
    text = error if "cancelled" in error else error + shared
    return [Result(item.index, item.value, error=text, _is_own_failure=is_own and not shared) for item in items]
