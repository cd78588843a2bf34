"""
Turns batches into tasks with their files, and submits them to the agent or runs them locally.

A task gets its batch's pickled calls as standard input. The files that all tasks of a campaign need are
stored in the agent together with the runtime: the option `files`, the researcher's modules, shared large
values, and perhaps a snapshot, which spares each task its imports. Any other large value goes with its task.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from .._campaign import Campaign
from .._errors import AskeeError
from .._guest import codec
from .._guest.wire import ALIASES_FILE, CALL_RAISED
from .._inputs import read_input
from .._shipping.files import Files, absolute_aliases, aliases_beside_modules
from .._shipping.shipment import Parcel, Shipment
from .api import Submission
from .batches import Batch, shared_values
from .job import Job
from .positions import format_positions
from .request import Submitter
from .resume.continuation import Group
from .resume.fingerprint import digest_files, digest_of, digest_runtime
from .runtime import CODE_FOLDER, SCRIPT, LocalRun, Runtime
from .snapshot import snapshot_files
from .tailoring import store_options, unlikely_packages, unreachable_packages

#: The prefixes of the error codes that occur if the agent has dropped the runtime since it was stored.
_DROPPED_RUNTIME_ERRORS = ("blocks/", "compute/", "control/unknown-block")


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

    def submit(
        self, submitter: Submitter, batches: Sequence[Batch], omitted: list[str], group: Group | None
    ) -> Campaign:
        """
        Submits one campaign, with a task for each batch.

        :param omitted: the packages to leave out of the library
        :param group: how a later run of the script recognizes the calls. None if the job cannot be continued
        """
        shared = self._sandbox_files(shared_values(self.shipment, batches), batches, omitted)
        imports = self.shipment.modules.imports
        options = store_options(omitted, imports, shared) if self.runtime.omittable else []
        contents = _Contents(batches, omitted, shared, options)
        try:
            response = self._send(contents, submitter, group, refresh=False)
        except AskeeError as error:
            if not error.code.startswith(_DROPPED_RUNTIME_ERRORS):
                raise
            response = self._send(contents, submitter, group, refresh=True)

        def resend() -> None:
            """Uploads the data again. The submitter from `for_repeating` creates no second campaign."""
            self._send(contents, submitter.for_repeating(response), group=None, refresh=True)

        # `Calls` keeps the real inputs. `Campaign` needs only the number of tasks.
        placeholder_inputs = [b""] * len(batches)
        campaign = Campaign(submitter.agent, response, placeholder_inputs, runs_function=True)
        # The campaign calls `resend` if the agent reports that the data on its disk is damaged.
        campaign._resend = resend
        return campaign

    def _send(
        self, contents: _Contents, submitter: Submitter, group: Group | None, refresh: bool
    ) -> Submission:
        """
        Uploads a campaign's data, and submits the campaign. The first campaign gives the job its id.

        :param refresh: whether to upload the runtime even if this process has done so before
        """
        job, batches = self.job, contents.batches
        memory_mb = submitter.plan["memoryMb"]
        stored = self.runtime.store(
            submitter.agent.control, memory_mb, contents.shared, refresh, contents.store_options
        )
        tasks = [self._describe_task(submitter, batch.parcel, contents.shared) for batch in batches]
        # The submitter derives the campaign's idempotency key from these digests.
        work_digests = [self._identify_program(contents), [batch.parcel.digest for batch in batches]]
        positions_by_task = [[item.index for item in batch.items] for batch in batches]
        task_names = [format_positions(positions) for positions in positions_by_task]
        function_name = getattr(batches[0].items[0].function, "__name__", "function")

        def post(record: Callable[[str], None] | None = None) -> Submission:
            """Submits the campaign. The continuation passes `record`, which writes to the job's ledger."""
            return submitter.submit(
                work=work_digests,
                job=job.id,
                names=task_names,
                record=record,
                program={"module": stored["module"], "shared": stored["shared"]},
                label=f"{function_name}()",
                args=[*self.runtime.args, SCRIPT],
                env=self.runtime.env,
                tasks=tasks,
            )

        with job.submitting:
            if group is None:
                response = post()
            else:
                # The continuation calls `post`, and records the campaign for a later run of the script.
                response = job.continuation.submit(submitter, group, positions_by_task, post)
            job.id = job.id or response["id"]
        return response

    def _describe_task(self, submitter: Submitter, parcel: Parcel, shared: Files) -> dict[str, object]:
        """Returns a task as a submission lists it, and uploads its large inputs."""
        own_files = {
            name: submitter.content(read_input(self.shipment.values[name]))
            for name in sorted(parcel.values)
            if name not in shared
        }
        return {"stdin": submitter.content(parcel.pickled), "files": own_files}

    def _identify_program(self, contents: _Contents) -> str:
        """Returns a digest of what the tasks share. It stays the same when Askee is updated."""
        files = self.shared_files(shared_values(self.shipment, contents.batches))
        runtime = digest_runtime(self.runtime, with_paths=False)
        return digest_of(runtime, contents.omitted, digest_files(files))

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
