"""Divides function calls into batches. Each batch is pickled on its own, and becomes one task."""

from __future__ import annotations

import collections
import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from .._errors import AskeeError
from .._guest.wire import Call
from .._shipping.files import size_of
from .._shipping.settings import Settings
from .._shipping.shipment import Parcel, Shipment
from .api import Status
from .comparison.fork import Fork
from .positions import MAX_SCATTERED, is_consecutive
from .request import Options, Submitter

#: A batch with more input than this is split.
_BATCH_BYTES = 16 * 1024 * 1024
#: Enough to balance the load between fast and slow volunteers. More would waste time, since each task starts
#: an interpreter.
_TASKS_PER_VOLUNTEER = 4


@dataclass(frozen=True)
class Item:
    """One function call of a job."""

    #: Its position among the job's calls.
    index: int
    #: What `Result.input` shows.
    value: object
    call: Call
    #: The libraries' settings when an executor got the call. `map` reads them when it sends its calls.
    settings: Settings | None = None
    #: A copy of the process from that moment, for the comparison. Only a group's first call may have one.
    fork: Fork | None = None

    @property
    def function(self) -> Callable[..., object]:
        function, _args, _kwargs = self.call
        return function


@dataclass(frozen=True)
class Batch:
    items: Sequence[Item]
    parcel: Parcel


def choose_batch_size(count: int, options: Options, submitter: Submitter | None) -> int:
    """
    Returns how many of `count` calls each task gets.

    :param submitter: None for calls that run locally
    """
    if submitter is None:
        return options.batch_size or count
    size = options.batch_size or _default_batch_size(count, options, submitter)
    max_tasks = min(int(submitter.plan["maxTasks"]), options.max_workers or count)
    return max(size, math.ceil(count / max_tasks))


def _default_batch_size(count: int, options: Options, submitter: Submitter) -> int:
    """Returns the size that gives each connected volunteer a few tasks."""
    if options.idempotency_key is not None:
        raise AskeeError(
            "askee/option",
            "idempotency_key= needs batch_size=, because the default batches depend on the connected "
            "volunteers",
        )
    if count == 1:
        return 1
    status: Status = submitter.agent.ask("GET", "/v1/status")
    # Each task occupies one volunteer for each replica.
    tasks = _TASKS_PER_VOLUNTEER * len(status["peers"]) // submitter.plan["replicas"]
    return math.ceil(count / max(_TASKS_PER_VOLUNTEER, tasks))


def make_batches(shipment: Shipment, items: Sequence[Item], size: int) -> list[Batch]:
    """Packs batches of `size` items, and splits those with too much input of their own."""
    if not is_consecutive([item.index for item in items]):
        # The name of such a task lists the positions of its items, and its length is limited.
        size = min(size, MAX_SCATTERED)
    batches = _pack(shipment, items, size)
    shared = shared_values(shipment, batches)
    return [part for batch in batches for part in _split(shipment, batch, shared)]


def pack_separately(shipment: Shipment, items: Sequence[Item]) -> list[Batch]:
    return _pack(shipment, items, size=1)


def shared_values(shipment: Shipment, batches: Sequence[Batch]) -> set[str]:
    """
    Returns the file names of the large values that several batches use.

    All volunteers get these values. A `File` is never among them, because only the volunteers of its item may
    receive it. In `shipment.values`, it is a path instead of bytes.
    """
    uses = collections.Counter(name for batch in batches for name in batch.parcel.values)
    return {name for name, count in uses.items() if count > 1 and isinstance(shipment.values[name], bytes)}


def _pack(shipment: Shipment, items: Sequence[Item], size: int) -> list[Batch]:
    batches = []
    for start in range(0, len(items), size):
        part = items[start : start + size]
        batches.append(Batch(part, shipment.pack({item.index: item.call for item in part})))
    return batches


def _split(shipment: Shipment, batch: Batch, shared: set[str]) -> list[Batch]:
    """Splits a batch into parts with about `_BATCH_BYTES` of input each."""
    needed_parts = math.ceil(_input_bytes(shipment, batch, shared) / _BATCH_BYTES)
    count = min(len(batch.items), needed_parts)
    if count <= 1:
        return [batch]
    parts = []
    for part in _pack(shipment, batch.items, size=math.ceil(len(batch.items) / count)):
        # Files differ in size, so one part may have all the large ones.
        has_several_files = len(part.parcel.values - shared) > 1
        if has_several_files and _input_bytes(shipment, part, shared) > 2 * _BATCH_BYTES:
            parts.extend(_split(shipment, part, shared))
        else:
            parts.append(part)
    return parts


def _input_bytes(shipment: Shipment, batch: Batch, shared: set[str]) -> int:
    own_values = batch.parcel.values - shared
    return len(batch.parcel.pickled) + sum(size_of(shipment.values[name]) for name in own_values)
