"""Lists what a function's job would send. It prepares the job as `Calls` does, but needs no agent."""

from collections.abc import Sequence

from .._shipping.files import size_of
from .batches import Item
from .job import Job
from .preparation import create_shipment, prepare
from .request import Options
from .runtime import find_runtime
from .sent_files import user_files

#: Stands in the list for the tasks' standard input.
INPUTS = "<inputs>"


def list_sent_files(items: Sequence[Item], options: Options) -> dict[str, int]:
    """Returns the size of each file, by its path in a task."""
    runtime = find_runtime(options.runtime)
    files = user_files(options.files)
    shipment = create_shipment(items, options, runtime, files)
    if not items:
        return {}
    prepared, batches = prepare(items, Job(options, is_whole_job=True), None, runtime, files, shipment)
    sent = prepared.tasks.shared_files({name for batch in batches for name in batch.parcel.values})
    sizes = {path: size_of(source) for path, source in sorted(sent.items())}
    return {**sizes, INPUTS: sum(len(batch.parcel.pickled) for batch in batches)}
