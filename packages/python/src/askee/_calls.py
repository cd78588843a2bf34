"""Batches function calls into tasks, runs them on volunteers or locally, and returns each call's result."""

from __future__ import annotations

import collections
import hashlib
import math
import os
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ._agent import Agent, control_socket, local_path
from ._answers import read_answers
from ._campaign import Campaign, Result
from ._errors import AskeeError
from ._guest import ANSWER_FILE
from ._inputs import same_name_error, send_inputs
from ._limits import MAX_OUTPUT_KB, MIB
from ._modules import Modules
from ._program import describe_input
from ._progress import Progress
from ._request import MAX_TASKS, Options, default_allowance, invited_work
from ._runtime import CODE_FOLDER, SCRIPT, Files, find_runtime
from ._shipping import Call, Parcel, Shipment

#: A batch with more input than this is split.
_BATCH_BYTES = 16 * MIB
#: Enough to balance the load between fast and slow volunteers. More would waste time, since each task starts an interpreter.
_TASKS_PER_VOLUNTEER = 4
#: A batch that crashes or exceeds a limit is sent again in this many parts, at most twice.
_PARTS, _MAX_SPLITS = 8, 2


@dataclass(frozen=True)
class Item:
    index: int
    #: What `Result.input` shows.
    value: Any
    call: Call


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


class Calls:
    """A set of function calls in progress. The constructor submits them, and raises `AskeeError` if it cannot send them."""

    def __init__(self, items: Sequence[Item], options: Options, progress: Progress | None = None) -> None:
        #: The campaigns so far. Batches that fail add more.
        self.campaigns: list[Campaign] = []
        self.progress = progress
        self._options = options
        self._is_cancelled = False
        self._agent = None if options.local else Agent(control_socket(options.data, options.control))
        self._work = None if self._agent is None else invited_work(self._agent, options)
        self._runtime = find_runtime(options.runtime)
        self._files = _user_files(options.files)
        modules = Modules(self._runtime, [path.removesuffix(".py") for path in self._files if path.endswith(".py")])
        for module in options.modules:
            modules.add_package(getattr(module, "__name__", module))
        self._shipment = Shipment(modules)
        self._rounds: collections.deque[_Round] = collections.deque()
        if items:
            size = options.batch_size or math.ceil(len(items) / self._task_count())
            self._send(self._batches(items, max(size, math.ceil(len(items) / MAX_TASKS))), splits=0)

    def next_results(self) -> list[Result] | None:
        """
        Waits for the next batch to finish and returns its results. Returns None after the last batch.

        A batch is returned again if its earlier results turn out to be wrong and are corrected. This method
        may be called again after an interruption such as Ctrl-C.
        """
        if not self._rounds:
            return None
        current = self._rounds[0]
        if current.campaign is None:
            results = self._run_locally(current.batches[0])
            del current.batches[0]
            if not current.batches:
                self._rounds.popleft()
            return results
        current.campaign.progress = self.progress
        task = current.campaign.next_update()
        if task is None:
            parts = [part for one in current.failed for part in self._batches(one.items, math.ceil(len(one.items) / _PARTS))]
            if parts:
                self._send(parts, current.splits + 1)
            self._rounds.popleft()
            return []
        batch = current.batches[task.index]
        if task.error is None:
            return self._results(batch, task.files)
        if len(batch.items) > 1 and current.splits < _MAX_SPLITS and task._is_own_failure and not self._is_cancelled:
            current.failed.append(batch)
            return []
        return _failures(batch, task.error)

    def cancel(self, reason: str) -> None:
        self._is_cancelled = True
        for one in list(self._rounds):
            try:
                if one.campaign is not None:
                    one.campaign.cancel(reason)
            except AskeeError as error:
                if error.code != "compute/over":
                    raise

    def _task_count(self) -> int:
        if self._agent is None:
            return 1
        peers = len(self._agent.ask("GET", "/v1/status")["peers"])
        return max(_TASKS_PER_VOLUNTEER, _TASKS_PER_VOLUNTEER * peers // self._options.replicas)

    def _pack(self, items: Sequence[Item], size: int) -> list[_Batch]:
        parts = (items[start : start + size] for start in range(0, len(items), size))
        return [_Batch(part, self._shipment.pack([item.call for item in part])) for part in parts]

    def _batches(self, items: Sequence[Item], size: int) -> list[_Batch]:
        """Packs batches of `size` items, and splits those with too much input of their own."""
        batches = self._pack(items, size)
        shared = _shared_values(batches)
        fitted = []
        for batch in batches:
            own = sum(len(self._shipment.values[name]) for name in batch.parcel.values - shared)
            count = min(len(batch.items), math.ceil((own + len(batch.parcel.pickled)) / _BATCH_BYTES))
            fitted += [batch] if count <= 1 else self._pack(batch.items, math.ceil(len(batch.items) / count))
        return fitted

    def _shared_files(self, values: Iterable[str]) -> Files:
        code = {f"{CODE_FOLDER}/{path}": file for path, file in self._shipment.modules.files.items()}
        return {**self._files, **code, **{name: self._shipment.values[name] for name in sorted(values)}}

    def _send(self, batches: list[_Batch], splits: int) -> None:
        agent, work, options = self._agent, self._work, self._options
        if agent is None or work is None:
            self._rounds.append(_Round(batches, splits))
            return
        defaults = default_allowance(work)
        limits = options.limits(work, options.memory_mb or defaults.memory_mb, defaults.seconds, MAX_OUTPUT_KB)
        limits.resources()
        files = self._shared_files(_shared_values(batches))
        inputs = send_inputs(agent, (self._input(batch, files) for batch in batches), 32 * MIB)

        def submit(refresh: bool) -> str:
            stored = self._runtime.store(agent.control, limits.memory_mb, files, refresh)
            request = {**options.request(work, stored["module"], limits), "shared": stored["shared"], "inputs": inputs}
            return str(agent.ask("POST", "/v1/campaigns", request)["id"])

        try:
            campaign_id = submit(refresh=False)
        except AskeeError as error:
            # The agent may have dropped the runtime since this process stored it.
            if not error.code.startswith(("blocks/", "compute/")):
                raise
            campaign_id = submit(refresh=True)
        campaign = Campaign(agent, campaign_id, [b""] * len(batches), True, options.replicas, limits)
        self.campaigns.append(campaign)
        self._rounds.append(_Round(batches, splits, campaign))

    def _input(self, batch: _Batch, shared: Files) -> bytes:
        own = {name: self._shipment.values[name] for name in sorted(batch.parcel.values) if name not in shared}
        # Equal calls must not draw equal random numbers.
        seed = hashlib.sha256(f"{batch.items[0].index},".encode() + batch.parcel.pickled).digest()[:8]
        return describe_input([*self._runtime.args, SCRIPT], batch.parcel.pickled, own, seed, self._runtime.env)

    def _run_locally(self, batch: _Batch) -> list[Result]:
        if self._is_cancelled:
            return _failures(batch, "cancelled")
        options = self._options
        limits = {
            "--time": options.seconds and f"{options.seconds}s",
            "--memory-mb": options.memory_mb,
            "--output-kb": options.output_kb,
            "--fuel": options.fuel and int(options.fuel),
        }
        words = [word for name, value in limits.items() if value is not None for word in (name, str(value))]
        # Unpickling ignores what follows a pickle, but it seeds the random numbers.
        stdin = batch.parcel.pickled + str(batch.items[0].index).encode()
        made, messages = self._runtime.run_locally(self._shared_files(batch.parcel.values), stdin, words)
        return self._results(batch, made) if ANSWER_FILE in made else _failures(batch, messages.strip()[-1000:])

    def _results(self, batch: _Batch, made: Any) -> list[Result]:
        return read_answers(made, [(item.index, item.value) for item in batch.items], self._shipment.classes)


def _shared_values(batches: Sequence[_Batch]) -> set[str]:
    """Returns the file names of the large values that several batches use."""
    uses = collections.Counter(name for batch in batches for name in batch.parcel.values)
    return {name for name, count in uses.items() if count > 1}


def _failures(batch: _Batch, error: str) -> list[Result]:
    shared = f" (one of the {len(batch.items)} items of its batch did that; batch_size=1 finds it)" if len(batch.items) > 1 else ""
    return [Result(item.index, item.value, error=error if "cancelled" in error else error + shared) for item in batch.items]


def _user_files(paths: Sequence[str | os.PathLike[str]]) -> dict[str, Path]:
    """Returns the user's files by their names in a task: the relative path inside the current folder, else the base name."""
    files: dict[str, Path] = {}
    for given in paths:
        path = Path(os.path.abspath(local_path(given)))
        if not path.exists():
            raise AskeeError("askee/cannot-read", f"cannot read {os.fspath(given)}: there is no such file")
        for one in path.iterdir() if path == Path.cwd() else [path]:
            name = one.relative_to(Path.cwd()).as_posix() if one.is_relative_to(Path.cwd()) else one.name
            if files.setdefault(name, one) != one:
                raise same_name_error(name)
    return dict(sorted(files.items()))


class Results(Iterator[Result]):
    """
    Yields the results in input order. A result is yielded once it and all earlier results are accepted.

    After an interruption such as Ctrl-C, the volunteers keep working and iteration can be resumed. Call
    `cancel` to stop the work.
    """

    def __init__(self, items: Sequence[Item], options: Options) -> None:
        self._calls = Calls(items, options)
        self._progress = self._calls.progress = Progress(len(items), options.progress)
        self._results: list[Result | None] = [None] * len(items)
        self._given = 0

    @property
    def id(self) -> str | None:
        """The id of the campaign, for `askee campaigns`; None with `local=True`."""
        return next((campaign.id for campaign in self._calls.campaigns), None)

    @property
    def confidence(self) -> dict[str, Any] | None:
        """See `Campaign.confidence`; None with `local=True`."""
        return next((campaign.confidence for campaign in self._calls.campaigns), None)

    def __len__(self) -> int:
        """The number of items."""
        return len(self._results)

    def __repr__(self) -> str:
        return f"<askee results: {self._progress.done} of {len(self)} received>"

    def __next__(self) -> Result:
        result = self._wait(self._given)
        if result is None:
            raise StopIteration
        self._given += 1
        return result

    def values(self) -> list[Any]:
        """
        Waits for all items, and returns their values in order.

        :raises TaskFailed: for the first item that failed
        """
        self._wait(len(self))
        return [result.value for result in self._results if result is not None]

    def cancel(self, reason: str = "cancelled in Python") -> None:
        """Cancels the remaining work. Results that were already accepted are kept."""
        self._calls.cancel(reason)

    def _wait(self, index: int) -> Result | None:
        """Waits for the result at `index`. For an index past the end, waits until all results are final."""
        try:
            while index >= len(self) or self._results[index] is None:
                self._progress.update()
                results = self._calls.next_results()
                if results is None:
                    return None
                for result in results:
                    earlier = self._results[result.index]
                    if earlier is None:
                        self._results[result.index] = result
                        self._progress.update(done=1)
                    else:
                        earlier._correct(result)
            return self._results[index]
        finally:
            self._progress.clear()
