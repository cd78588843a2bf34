"""
Looks among the ledgers for the earlier job that a group of items continues.

The search tries this script's own jobs, and then those that the script may have sent before it was moved. It
claims the first job that fits. `continuation.py` explains the terms, and continues the claimed job.
"""

import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from ..._agent import Agent
from .earlier_job import EarlierJob
from .generation import explain_change
from .ledger import open_ledgers

#: The search gives up after so many jobs that do not fit, since all jobs of a loop may share an item.
MAX_OTHER_JOBS = 4


class Obstacle(NamedTuple):
    """Why the run needs a new job, although the user may expect it to continue an earlier job."""

    #: The end of the notice "Starting a new job, because ...".
    reason: str
    #: The series of the earlier job, if that job has some of the run's items.
    series: str | None = None


@dataclass
class JobSearch:
    """One search for a group's job. Its methods raise `OSError` if the cache cannot be written."""

    agent: Agent
    #: The keys of the group's items, by position.
    group_keys: Mapping[int, str]
    #: The keys of the run's previous groups, by position. An executor has these after it has left a job.
    previous_keys: Mapping[int, str]
    #: Whether the group has all items, as in a `map`.
    is_whole_job: bool
    #: The search adds the jobs that have some of the items but do not fit, the best match first.
    other_jobs: list[EarlierJob] = field(default_factory=list)

    def claim_job(self, own_script: str, name_work: Callable[[str], str]) -> EarlierJob | Obstacle | None:
        """
        Claims the first job that fits. None means a new job that needs no explanation.

        :param name_work: returns the name that this run's work would have in a script with the given path
        """
        outcome = self._claim_job_of(name_work(own_script))
        if outcome is not None:
            return outcome
        for script in open_ledgers().scripts:
            work = name_work(script)
            if script == own_script or not self._has_job_with_items(work):
                continue
            was_moved = not os.path.exists(script)
            may_be_copy = os.path.basename(script) == os.path.basename(own_script)
            if was_moved:
                outcome = self._claim_job_of(work)
                if outcome is not None:
                    return outcome
            elif may_be_copy:
                return Obstacle(f"the earlier job with these items belongs to {script}, which still exists")
        return None

    def _has_job_with_items(self, work: str) -> bool:
        return any(open_ledgers().find(work, self.group_keys.values()))

    def _claim_job_of(self, work: str) -> EarlierJob | Obstacle | None:
        """Like `claim_job`, but for the ledgers of one work. It also deletes the ledgers of deleted jobs."""
        ledgers = open_ledgers()
        for ledger in ledgers.find(work, self.group_keys.values()):
            job = EarlierJob(self.agent, ledger)
            job.repeat(self.previous_keys)
            if not job.campaigns:
                # The user has deleted the job.
                ledger.path.unlink(missing_ok=True)
                continue
            if ledger.has_only_stale_results():
                reason = "the function reads the clock, and the script's last run has received its results"
                return Obstacle(reason, job.series)
            fits = tick_off(job, self.group_keys, self.is_whole_job)
            if fits:
                # The claim fails if another process was faster.
                if ledgers.claim(work, ledger):
                    return job
            else:
                self.other_jobs.append(job)
                if len(self.other_jobs) >= MAX_OTHER_JOBS:
                    break
        return self._explain_new_job(work)

    def _explain_new_job(self, work: str) -> Obstacle | None:
        """Returns None if no earlier job is worth a mention."""
        if self.other_jobs:
            job = self.other_jobs[0]
            return Obstacle(
                f"job {job.id[:12]} also has items that this run lacks, and stays as it is", job.series
            )
        if runtimes := open_ledgers().list_other_runtimes(work):
            return Obstacle(f"{explain_change(runtimes)}. `askee jobs` shows whether that job still runs")
        return None


def tick_off(job: EarlierJob, keys: Mapping[int, str], is_whole_job: bool) -> bool:
    """Marks a group's items as had by the run. Returns False instead if the job does not fit."""
    is_executor = not is_whole_job
    if is_executor and job.has_in_place(keys):
        # Later groups may repeat the rest of the job.
        job.repeat(keys)
        return True
    # Any other group must have all of the job's remaining items, except for failed ones.
    return job.cover(keys.values())
