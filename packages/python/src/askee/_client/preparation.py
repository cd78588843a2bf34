"""
Prepares a group of function calls for `Calls`, which sends them and follows them.

`create_shipment` and `prepare` pickle the calls in batches and check them, `identify_group` computes the
digests for resuming, and `start_sample` starts the comparison with a native run. Nothing is submitted here.
"""

import math
import os
from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import cast

from .._guest.random import SEED_PARTS, join_seeds
from .._shipping.files import Files, modification_times, order_by_time
from .._shipping.modules import Modules
from .._shipping.settings import Settings
from .._shipping.shipment import Shipment
from .batches import Batch, Item, choose_batch_size, make_batches, put_first
from .comparison.fork import fork_process
from .comparison.sample import Sample
from .history import History, history_of
from .job import Job
from .request import Options, Submitter
from .resume.continuation import Group
from .resume.fingerprint import CallDigests, digest_files, digest_of, digest_runtime
from .runtime import Runtime
from .tasks import Tasks

#: A tuple below this length, such as the item `(n, seed)`, is taken for several arguments instead of data.
_LONG_TUPLE = 20


@dataclass(frozen=True)
class Prepared:
    """What all rounds of a group of calls need. Batches are not kept here, because they can be large."""

    tasks: Tasks
    #: The batch size that spreads the calls over all volunteers.
    spread_size: int
    #: Whether the first round's batches exceed `spread_size`, because the function's last calls were short.
    is_merged: bool
    #: Identifies the function's code, and is the key of its history.
    code: Hashable
    #: What the function's earlier groups have shown about its cost and its results.
    history: History
    #: The items whose results are compared with a native run.
    sampled: list[Item]


def create_shipment(items: Sequence[Item], options: Options, runtime: Runtime, files: Files) -> Shipment:
    """
    Returns the group's shipment, which pickles calls and collects the code and the values that they need.

    It starts with the modules and the initializer that the options name, but has no calls yet.
    """
    modules_among_files = [path.removesuffix(".py") for path in files if path.endswith(".py")]
    modules = Modules(runtime, modules_among_files)
    for module in options.exclude_modules:
        modules.exclude_package(_module_name(module))
    for module in options.modules:
        modules.add_package(_module_name(module))
    initializer = None if options.initializer is None else (options.initializer, tuple(options.initargs))
    # An executor's items carry the settings from the time of `submit`. Otherwise the current settings apply.
    settings = items[0].settings if items else None
    return Shipment(modules, settings or Settings.read(), initializer)


def prepare(
    items: Sequence[Item],
    job: Job,
    submitter: Submitter | None,
    runtime: Runtime,
    files: Files,
    shipment: Shipment,
) -> tuple[Prepared, list[Batch]]:
    """
    Packs one or more items into batches, warns about likely problems, and selects the calls to compare.

    :param submitter: None for calls that run locally
    :param files: the files of the option `files`
    :param shipment: gets the job's seed, and collects what the calls need
    :raises AskeeError: if a call cannot be sent
    """
    apply_seed(shipment, items, job)
    shipment.zone = os.environ.get("TZ") or runtime.zone
    shipment.spread_start_times(items[-1].index - items[0].index + 1)
    code, variables = shipment.identify(items[0].call)
    history = history_of(code)
    shipment.generator_round = job.generators.find_round(shipment, variables)

    spread_size = choose_batch_size(len(items), job.options, submitter)
    size = spread_size
    if _may_merge(job, history):
        worthwhile_size = math.ceil(len(items) / history.useful_tasks(len(items)))
        size = max(spread_size, worthwhile_size)
    batches = make_batches(shipment, items, size)

    # A snapshot spares each task its imports, but making a snapshot for a single task costs more than it
    # saves. Skipping it makes the submitted files depend on whether an earlier run has needed it. So a
    # job with an idempotency key, which must submit the same work in each run, never skips the snapshot.
    may_skip_snapshot = len(batches) == 1 and job.options.idempotency_key is None
    names = {name for batch in batches for name in batch.parcel.names}
    tasks = Tasks(job, runtime, shipment, files, names, may_skip_snapshot)

    arguments = [_list_arguments(item) for item in items]
    # These steps need the packed batches, because pickling is what finds the modules and the items' files.
    shipment.modules.announce()
    job.generators.note_sent(shipment)
    job.unsent_paths.add_code(shipment.modules.files, shipment.modules.withheld.paths)
    shipment.modules.check_files([*map(str, shipment.item_files), *files])

    # The first and the last call stand for all, because the items of a sweep are usually in order.
    exceeds_range = history.exceeds_range([*variables, *arguments[0], *arguments[-1]])
    selected = job.comparison.select(items[0].function, history, exceeds_range, arguments, runtime.sampling)
    prepared = Prepared(
        tasks=tasks,
        spread_size=spread_size,
        is_merged=size > spread_size,
        code=code,
        history=history,
        sampled=[items[position] for position in selected],
    )
    # A job with an idempotency key must submit the same work in each run, whatever is sampled.
    if job.options.compare == "error" and job.options.idempotency_key is None:
        may_add_batch = job.options.batch_size is None and job.options.max_workers is None
        batches = put_first(shipment, batches, prepared.sampled, may_add_batch and not prepared.is_merged)
    return prepared, batches


def identify_group(items: Sequence[Item], tasks: Tasks) -> Group:
    """Returns the digests by which the items are recognized if an earlier run of the script has sent them."""
    shipment = tasks.shipment
    digests = CallDigests(shipment, [item.call for item in items])
    item_digests = {item.index: digests.of_call(item.call) for item in items}
    setup = digests.of_shared((shipment.initializer, shipment.settings, shipment.generator_round))
    files = tasks.shared_files(())
    paths = [file for file in files.values() if isinstance(file, Path)]
    return Group(
        digests=item_digests,
        context=digest_of(
            setup, digest_files(files), order_by_time(modification_times(files)), shipment.zone
        ),
        sources=[*paths, *shipment.item_files],
        function=digests.of_shared(items[0].function).hex(),
        runtime=digest_runtime(tasks.runtime),
        reads_clock=shipment.modules.reads_clock,
    )


def start_sample(items: Sequence[Item], prepared: Prepared) -> Sample | None:
    """Starts the native run of the sampled calls, if there are any."""
    job, shipment = prepared.tasks.job, prepared.tasks.shipment
    # The native run happens in a fork, a copy of this process. `Executor.submit` has attached a fork to the
    # group's first item if a comparison was due. A `map` makes its fork below.
    fork = items[0].fork
    if not prepared.sampled:
        if fork is not None:
            fork.kill()
        return None
    parcel = shipment.pack({item.index: item.call for item in prepared.sampled})
    if job.is_whole_job:
        fork = fork_process()
    files = prepared.tasks.shared_files(parcel.values)
    return Sample(job.comparison, parcel, files, shipment.classes, fork)


def _module_name(module: ModuleType | str) -> str:
    """The options `modules` and `exclude_modules` accept both a module and its name."""
    return cast(str, getattr(module, "__name__", module))


def apply_seed(shipment: Shipment, items: Sequence[Item], job: Job) -> None:
    """Gives the shipment the job's present seed."""
    seeds = job.continuation.seeds
    shipment.seed = seeds.job if seeds else 0
    if job.options.idempotency_key is not None:
        # Other work with the same key is another job.
        shipment.seed ^= join_seeds([shipment.derive_seed([item.call for item in items])] * SEED_PARTS)


def _may_merge(job: Job, history: History) -> bool:
    """Whether the function's earlier groups may decide that fewer tasks suffice."""
    if job.options.batch_size is not None or job.options.local:
        return False
    # A first `map` call is often a short trial, which says little about the real job that follows it.
    required_rounds = 2 if job.is_whole_job else 1
    return history.rounds >= required_rounds


def _list_arguments(item: Item) -> list[object]:
    """Returns the values of a call's arguments, with short tuples replaced by their elements."""
    _, args, kwargs = item.call
    arguments: list[object] = []
    for value in (*args, *kwargs.values()):
        if isinstance(value, tuple) and len(value) < _LONG_TUPLE:
            arguments.extend(value)
        else:
            arguments.append(value)
    return arguments
