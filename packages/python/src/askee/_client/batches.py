"""
Divides function calls into batches. Each batch is pickled on its own, and becomes one task.

`choose_batch_size` decides how many calls a batch has. `make_batches` then has the job's `Shipment` pickle
them, and splits the batches that turn out too large. The shipment keeps large values out of the pickles: each
becomes a file in `shipment.values`, to which a pickle refers by name.
"""

import collections
import itertools
import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from .._errors import AskeeError
from .._guest.wire import Call
from .._shipping.files import size_of
from .._shipping.settings import Settings
from .._shipping.shipment import Parcel, Shipment
from .comparison.fork import Fork
from .positions import MAX_SCATTERED
from .request import Options, Submitter

#: A batch with more input than this is split.
_BATCH_BYTES = 16 * 1024 * 1024
#: Enough to balance the load between fast and slow volunteers. More would waste time, since each task starts
#: an interpreter.
_TASKS_PER_VOLUNTEER = 4
#: Beside batches of this many calls, the start of one more interpreter costs little.
_LARGE_BATCH = 100


@dataclass(frozen=True)
class Item:
    """One function call of a job."""

    #: Its position among the job's calls.
    index: int
    #: The call's input, as `Result.input` shows it.
    value: object
    call: Call
    #: The libraries' settings at the moment when an executor got the call. None for `map`, which reads them
    #: when it sends its calls.
    settings: Settings | None = None
    #: A copy of the process from that moment, in which the call can run natively for a comparison with the
    #: volunteers' result. Only a group's first call may have one.
    fork: Fork | None = None

    @property
    def function(self) -> Callable[..., object]:
        function, _args, _kwargs = self.call
        return function


@dataclass(frozen=True)
class Batch:
    """The calls of one task."""

    items: Sequence[Item]
    #: The pickle of the calls, and the names of the large values that it refers to.
    parcel: Parcel


def choose_batch_size(count: int, options: Options, submitter: Submitter | None) -> int:
    """
    Returns how many of `count` calls each task gets.

    The size that the options ask for is raised if it would make more tasks than are allowed.

    :param submitter: the connection to the agent, or None for calls that run locally
    :raises AskeeError: if `idempotency_key=` is given without `batch_size=`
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
    tasks = _TASKS_PER_VOLUNTEER * submitter.plan["peers"] // submitter.plan["replicas"]
    return math.ceil(count / max(_TASKS_PER_VOLUNTEER, tasks))


def make_batches(shipment: Shipment, items: Sequence[Item], size: int) -> list[Batch]:
    """Packs batches of `size` items, and splits those with too much input of their own."""
    if any(after.index != before.index + 1 for before, after in itertools.pairwise(items)):
        # With gaps, a task's name lists its items' positions, as in `0-2,9`. A name's length is limited.
        size = min(size, MAX_SCATTERED)
    batches = _pack(shipment, items, size)
    shared = shared_values(shipment, batches)
    return [part for batch in batches for part in _split(shipment, batch, shared)]


def put_first(shipment: Shipment, batches: list[Batch], urgent: Sequence[Item], may_add: bool) -> list[Batch]:
    """
    Arranges batches so that a few items are computed before the others.

    :param may_add: whether those items may leave large batches for one of their own
    """
    indexes = {item.index for item in urgent}

    def has_none(batch: Batch) -> bool:
        return indexes.isdisjoint(item.index for item in batch.items)

    if not (urgent and may_add and len(batches[0].items) >= _LARGE_BATCH):
        return sorted(batches, key=has_none)
    arranged = _pack(shipment, sorted(urgent, key=lambda item: item.index), len(urgent))
    for batch in batches:
        rest = [item for item in batch.items if item.index not in indexes]
        arranged += [batch] if has_none(batch) else _pack(shipment, rest, len(batch.items))
    return arranged


def pack_separately(shipment: Shipment, items: Sequence[Item]) -> list[Batch]:
    return _pack(shipment, items, size=1)


def shared_values(shipment: Shipment, batches: Sequence[Batch]) -> set[str]:
    """
    Returns the file names of the large values that several batches use.

    All volunteers get these values. An `askee.File` is never among them, because only the volunteers of its
    item may receive it.
    """
    uses = collections.Counter(name for batch in batches for name in batch.parcel.values)
    # An `askee.File` is stored as its path, and every other value as bytes.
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
        # The parts have equally many items, so one part may have got all the large files. It is split again.
        has_several_files = len(part.parcel.values - shared) > 1
        if has_several_files and _input_bytes(shipment, part, shared) > 2 * _BATCH_BYTES:
            parts.extend(_split(shipment, part, shared))
        else:
            parts.append(part)
    return parts


def _input_bytes(shipment: Shipment, batch: Batch, shared: set[str]) -> int:
    """Returns the size of what only this batch needs: its pickle, and its values that are not `shared`."""
    own_values = batch.parcel.values - shared
    return len(batch.parcel.pickled) + sum(size_of(shipment.values[name]) for name in own_values)
