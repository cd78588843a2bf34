"""
Turns batches into tasks with their files, and submits them to the agent or runs them locally.

A task gets its batch's pickled calls as standard input. The files that all tasks of a campaign need are
stored in the agent together with the runtime: the option `files`, the researcher's modules, shared large
values, and perhaps a snapshot, which spares each task its imports. Any other large value goes with its task.
"""

import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from .._campaign import Campaign
from .._errors import AskeeError
from .._guest import codec
from .._guest.wire import ALIASES_FILE, CALL_RAISED
from .._inputs import read_input
from .._shipping.files import (
    Files,
    absolute_aliases,
    aliases_beside_modules,
    modification_times,
    order_by_time,
)
from .._shipping.shipment import Parcel, Shipment
from .api import Submission
from .batches import Batch, shared_values
from .group_campaigns import GroupCampaigns
from .job import Job
from .request import Submitter
from .resume.fingerprint import digest_files, digest_of, digest_runtime
from .runtime import CODE_FOLDER, SCRIPT, LocalRun, Runtime
from .snapshot import snapshot_files
from .tailoring import store_options, unlikely_packages, unreachable_packages

#: The prefixes of the error codes that occur if the agent has dropped the runtime since it was stored.
_DROPPED_RUNTIME_ERRORS = ("blocks/", "compute/", "control/unknown-block")
#: 1 January 2000.
_TIMER_START_MS = 946_684_800_000


@dataclass(frozen=True)
class _Contents:
    """What one campaign consists of. It stays the same if the campaign's data must be sent again."""

    batches: Sequence[Batch]
    #: The packages that are left out of the library.
    omitted: list[str]
    #: The files that all of its tasks get.
    shared: Files
    #: The options of `askee runtime --store`.
    store_options: list[str]


@dataclass(frozen=True)
class Tasks:
    """What the tasks of one group of calls have in common."""

    job: Job
    runtime: Runtime
    shipment: Shipment
    #: The files of the option `files`.
    files: Files
    #: The names that the researcher's code uses.
    names: set[str]
    #: Whether the group is so small that making a new snapshot would cost more time than it saves.
    may_skip_snapshot: bool

    def shared_files(self, values: Iterable[str]) -> Files:
        """Returns the user's files, the code that is sent, and the large values with these file names."""
        code = {f"{CODE_FOLDER}/{path}": file for path, file in self.shipment.modules.files.items()}
        if SCRIPT in code and "main" in sys.modules:
            # Records recognize a function's task by this path.
            raise AskeeError(
                "askee/cannot-send",
                "a task cannot import your module main.py, because its own script has that name. "
                "Move what the function needs into a module with another name",
            )
        large_values = {name: self.shipment.values[name] for name in sorted(values)}
        return {**self.files, **code, **large_values}

    def omittable_packages(self) -> list[str]:
        """Returns the packages of the runtime's library that the calls are not expected to need."""
        table = self.runtime.omittable
        if table is None:
            return []
        modules = self.shipment.modules
        if self.job.options.idempotency_key is None:
            # A guess suffices: this process sends a task again if the task misses a package.
            return unlikely_packages(table, modules.imports, self.names)
        # A job with a key may have to finish without this process, so a wrong guess could not be corrected.
        files = [*self.files, *map(str, self.shipment.item_files)]
        return unreachable_packages(modules.imports | self.names, modules.files, files)

    def run_locally(self, batch: Batch) -> LocalRun:
        omitted = self.omittable_packages()
        files = self._sandbox_files(batch.parcel.values, [batch], omitted)
        options = [*self.job.options.for_command(), f"--ok-exit={CALL_RAISED}"]
        options += self._local_options(omitted, files)
        return self.runtime.run_locally(files, batch.parcel.pickled, options)

    def submit(self, campaigns: GroupCampaigns, batches: Sequence[Batch], omitted: list[str]) -> Campaign:
        """
        Submits one of the group's campaigns, with a task for each batch.

        :param omitted: the packages to leave out of the library
        """
        shared = self._sandbox_files(shared_values(self.shipment, batches), batches, omitted)
        imports = self.shipment.modules.imports
        options = store_options(omitted, imports, shared) if self.runtime.omittable else []
        contents = _Contents(batches, omitted, shared, options)
        try:
            response = self._send(contents, campaigns, refresh=False)
        except AskeeError as error:
            if not error.code.startswith(_DROPPED_RUNTIME_ERRORS):
                raise
            response = self._send(contents, campaigns, refresh=True)
        submitter = campaigns.submitter
        campaign = Campaign(submitter.agent, response, [None] * len(batches), runs_function=True)
        campaign._is_judged = True
        # The campaign calls this if the agent reports that the data on its disk is damaged.
        campaign._resend = lambda: submitter.repeat(response, lambda one: self._upload(contents, one, True))
        return campaign

    def _send(self, contents: _Contents, campaigns: GroupCampaigns, refresh: bool) -> Submission:
        fields, tasks = self._upload(contents, campaigns.submitter, refresh)
        work = [self._identify_program(contents), [batch.parcel.digest for batch in contents.batches]]
        positions = [[item.index for item in batch.items] for batch in contents.batches]
        labels = {"unchecked": self.job.unsent_paths.describe_sender(self.shipment.item_files)}
        return campaigns.submit(work, {**fields, "job": labels}, list(zip(positions, tasks)))

    def _upload(
        self, contents: _Contents, submitter: Submitter, refresh: bool
    ) -> tuple[dict[str, object], list[dict[str, object]]]:
        """
        Stores a campaign's data in the agent. Returns the fields and the tasks of its submission.

        :param refresh: whether to upload the runtime even if this process has done so before
        """
        memory_mb = submitter.plan["memoryMb"]
        stored = self.runtime.store(
            submitter.agent.control, memory_mb, contents.shared, refresh, contents.store_options
        )
        function_name = getattr(contents.batches[0].items[0].function, "__name__", "function")
        fields: dict[str, object] = {
            "program": {"module": stored["module"], "shared": stored["shared"]},
            "label": f"{function_name}()",
            "args": [*self.runtime.args, SCRIPT],
            "env": self.runtime.env,
            # Each call moves the clock forward to its own start.
            "date": _TIMER_START_MS,
        }
        return fields, [
            self._describe_task(submitter, one.parcel, contents.shared) for one in contents.batches
        ]

    def _describe_task(self, submitter: Submitter, parcel: Parcel, shared: Files) -> dict[str, object]:
        """Returns a task as a submission lists it, and uploads its large inputs."""
        own = {name: self.shipment.values[name] for name in sorted(parcel.values) if name not in shared}
        return {
            "stdin": submitter.content(parcel.pickled),
            "files": {name: submitter.content(read_input(source)) for name, source in own.items()},
            "modified": modification_times(own),
        }

    def _identify_program(self, contents: _Contents) -> str:
        """Returns a digest of what the tasks share. It stays the same when Askee is updated."""
        files = self.shared_files(shared_values(self.shipment, contents.batches))
        runtime = digest_runtime(self.runtime, with_paths=False)
        return digest_of(
            runtime, contents.omitted, digest_files(files), order_by_time(modification_times(files))
        )

    def _local_options(self, omitted: list[str], files: Files) -> list[str]:
        """Returns the options with which a local run uses the same module as volunteers."""
        if self.runtime.omittable is None:
            return []
        return store_options(omitted, self.shipment.modules.imports, files)

    def _sandbox_files(self, values: Iterable[str], batches: Sequence[Batch], omitted: list[str]) -> Files:
        """Returns `shared_files`, with the aliases of paths and a snapshot if they apply."""
        files = {**self.shared_files(values), **self._aliases_file(batches)}
        if not self.job.options.snapshot:
            return files
        imports = self.shipment.modules.imports
        options = self._local_options(omitted, files)
        snapshot = snapshot_files(self.runtime, imports, self.names, files, self.may_skip_snapshot, options)
        return {**files, **snapshot}

    def _aliases_file(self, batches: Sequence[Batch]) -> Files:
        """
        Returns the file that lists a task's path aliases, or no file if there are no aliases.

        With `files=["data"]`, a task has the folder `data`. An alias leads there from another path.
        """
        named_paths, modules = self.job.named_paths, self.shipment.modules
        # For code such as `open("/home/me/study/data/a.csv")`.
        aliases = absolute_aliases(named_paths, self.files, shown=[batch.parcel.pickled for batch in batches])
        # For code such as `Path(__file__).parent / "data"` in one of the researcher's modules.
        beside_modules = aliases_beside_modules(named_paths, modules.files, modules.own_files())
        for relative_path, name_in_task in beside_modules.items():
            aliases[f"/{CODE_FOLDER}/{relative_path}"] = name_in_task
        return {ALIASES_FILE: codec.dumps(aliases)} if aliases else {}
