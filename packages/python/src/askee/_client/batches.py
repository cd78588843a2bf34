"""Divides function calls into batches. Each batch is one task."""

from __future__ import annotations

import collections
import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from .._errors import AskeeError
from .._shipping.files import size_of
from .._shipping.settings import Settings
from .._shipping.shipment import Call, Parcel, Shipment
from .comparison.fork import Fork
from .positions import MAX_SCATTERED, is_consecutive
from .request import Options, Submitter

#: A batch with more input than this is split.
_BATCH_BYTES = 16 * 1024 * 1024
#: Enough to balance the load between fast and slow volunteers. More would waste time, since each task starts an interpreter.
_TASKS_PER_VOLUNTEER = 4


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
class Batch:
    items: Sequence[Item]
    parcel: Parcel


def choose_batch_size(count: int, options: Options, submitter: Submitter | None) -> int:
    """:param submitter: None for calls that run locally"""
    size = options.batch_size
    if submitter is None:
        return size or count
    plan = submitter.plan
    if size is None and options.idempotency_key is not None:
        raise AskeeError(
            "askee/option",
            "idempotency_key= needs batch_size=, because the default batches depend on the connected volunteers",
        )
    if size is None and count == 1:
        return 1
    if size is None:
        peers = len(submitter.agent.ask("GET", "/v1/status")["peers"])
        size = math.ceil(count / max(_TASKS_PER_VOLUNTEER, _TASKS_PER_VOLUNTEER * peers // plan["replicas"]))
    return max(size, math.ceil(count / min(int(plan["maxTasks"]), options.max_workers or count)))


def make_batches(shipment: Shipment, items: Sequence[Item], size: int) -> list[Batch]:
    """Packs batches of `size` items, and splits those with too much input of their own."""
    batches = _pack(
        shipment, items, size if is_consecutive([item.index for item in items]) else min(size, MAX_SCATTERED)
    )
    shared = shared_values(shipment, batches)
    return [part for batch in batches for part in _split(shipment, batch, shared)]


def pack_separately(shipment: Shipment, items: Sequence[Item]) -> list[Batch]:
    return _pack(shipment, items, 1)


def shared_values(shipment: Shipment, batches: Sequence[Batch]) -> set[str]:
    """Returns the file names of the large values that several batches use. All volunteers get them, so no `File` is among them."""
    uses = collections.Counter(name for batch in batches for name in batch.parcel.values)
    return {name for name, count in uses.items() if count > 1 and isinstance(shipment.values[name], bytes)}


def _pack(shipment: Shipment, items: Sequence[Item], size: int) -> list[Batch]:
    parts = (items[start : start + size] for start in range(0, len(items), size))
    return [Batch(part, shipment.pack({item.index: item.call for item in part})) for part in parts]


def _split(shipment: Shipment, batch: Batch, shared: set[str]) -> list[Batch]:
    size = _input_bytes(shipment, batch, shared)
    count = min(len(batch.items), math.ceil(size / _BATCH_BYTES))
    if count <= 1:
        return [batch]
    fitted = []
    for part in _pack(shipment, batch.items, math.ceil(len(batch.items) / count)):
        # Files differ in size, so one part may have all the large ones.
        is_uneven = (
            len(part.parcel.values - shared) > 1 and _input_bytes(shipment, part, shared) > 2 * _BATCH_BYTES
        )
        fitted += _split(shipment, part, shared) if is_uneven else [part]
    return fitted


def _input_bytes(shipment: Shipment, batch: Batch, shared: set[str]) -> int:
    return len(batch.parcel.pickled) + sum(
        size_of(shipment.values[name]) for name in batch.parcel.values - shared
    )
