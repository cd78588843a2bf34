"""Turns batches into tasks, with their files, and submits them to the agent or runs them in the local sandbox."""

from __future__ import annotations

import functools
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from .._campaign import Campaign
from .._errors import AskeeError
from .._guest.main import CALL_RAISED
from .._inputs import read_input
from .._shipping.files import Files
from .._shipping.shipment import Parcel, Shipment
from .batches import Batch, shared_values
from .job import Job
from .positions import format_positions
from .request import Submitter
from .resume.continuation import Group
from .resume.fingerprint import digest_files, digest_of, digest_runtime
from .runtime import CODE_FOLDER, SCRIPT, Runtime
from .snapshot import snapshot_files
from .tailoring import store_options, unlikely_packages, unreachable_packages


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
    may_skip_snapshot: bool

    def shared_files(self, values: Iterable[str]) -> Files:
        """Returns the user's files, the code that is sent, and the large values with these file names."""
        code = {f"{CODE_FOLDER}/{path}": file for path, file in self.shipment.modules.files.items()}
        return {**self.files, **code, **{name: self.shipment.values[name] for name in sorted(values)}}

    def omittable_packages(self) -> list[str]:
        """Returns the packages of the runtime's library that the calls are not expected to need."""
        table, modules = self.runtime.omittable, self.shipment.modules
        if table is None:
            return []
        if self.job.options.idempotency_key is None:
            return unlikely_packages(table, modules.imports, self.names)
        # This job may have to finish without the process that would send a second attempt.
        files = [*self.files, *map(str, self.shipment.item_files)]
        return unreachable_packages(table, modules.imports | self.names, modules.files, files)

    def run_locally(self, batch: Batch) -> tuple[dict[str, bytes], str]:
        """Returns the files that the task made, and the command's messages."""
        options = [*self.job.options.for_command(), f"--ok-exit={CALL_RAISED}"]
        return self.runtime.run_locally(
            self._sandbox_files(batch.parcel.values), batch.parcel.pickled, options
        )

    def submit(
        self, submitter: Submitter, batches: Sequence[Batch], omitted: list[str], group: Group | None
    ) -> Campaign:
        """
        Submits one campaign.

        :param omitted: the packages to leave out of the library
        :param group: None if the job cannot be continued
        """
        job, runtime, shipment = self.job, self.runtime, self.shipment
        shared = self._sandbox_files(shared_values(shipment, batches))
        tailoring = store_options(omitted, shipment.modules.imports, shared) if runtime.omittable else []
        label = f"{getattr(batches[0].items[0].call[0], '__name__', 'function')}()"

        def task(submitter: Submitter, parcel: Parcel) -> dict[str, Any]:
            own = {
                name: submitter.content(read_input(shipment.values[name]))
                for name in sorted(parcel.values)
                if name not in shared
            }
            return {"stdin": submitter.content(parcel.pickled), "files": own}

        def send(submitter: Submitter, group: Group | None, refresh: bool) -> Any:
            stored = runtime.store(
                submitter.agent.control, submitter.plan["memoryMb"], shared, refresh, tailoring
            )
            program = {name: stored[name] for name in ("module", "shared")}
            tasks = [task(submitter, batch.parcel) for batch in batches]
            work = [self._identify_program(batches, omitted), [batch.parcel.digest for batch in batches]]
            positions = [[item.index for item in batch.items] for batch in batches]
            names = list(map(format_positions, positions))
            fields: dict[str, Any] = {
                "program": program,
                "label": label,
                "args": [*runtime.args, SCRIPT],
                "env": runtime.env,
                "tasks": tasks,
            }
            with job.submitting:
                post = functools.partial(submitter.submit, work, job.id, names, **fields)
                response = (
                    post() if group is None else job.continuation.submit(submitter, group, positions, post)
                )
                job.id = job.id or response["id"]
            return response

        try:
            response = send(submitter, group, refresh=False)
        except AskeeError as error:
            # The agent may have dropped the runtime since this process stored it.
            if not error.code.startswith(("blocks/", "compute/", "control/unknown-block")):
                raise
            response = send(submitter, group, refresh=True)
        campaign = Campaign(submitter.agent, response, [b""] * len(batches), runs_function=True)
        campaign._resend = lambda: send(submitter.for_repeating(response), None, refresh=True)
        return campaign

    def _identify_program(self, batches: Sequence[Batch], omitted: list[str]) -> str:
        """Returns a digest of what the tasks share. Unlike that of the stored image, it survives an update of Askee."""
        files = self.shared_files(shared_values(self.shipment, batches))
        return digest_of(digest_runtime(self.runtime, with_paths=False), omitted, digest_files(files))

    def _sandbox_files(self, values: Iterable[str]) -> Files:
        files = self.shared_files(values)
        if not self.job.options.snapshot:
            return files
        return {
            **files,
            **snapshot_files(
                self.runtime, self.shipment.modules.imports, self.names, files, self.may_skip_snapshot
            ),
        }
