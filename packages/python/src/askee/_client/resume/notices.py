"""Logs how a run relates to the jobs of earlier runs."""

import itertools
import logging
from collections.abc import Collection

from ..progress import count_text
from .group import Group

_LOG = logging.getLogger("askee")
#: Each round of a loop is a job, so only the first notices of a process are shown by default.
_MAX_NOTICES = 10
_notice_numbers = itertools.count()


def notify(text: str) -> None:
    level = logging.WARNING if next(_notice_numbers) < _MAX_NOTICES else logging.INFO
    _LOG.log(level, "%s", text)


def announce_continuation(job_id: str, group: Group, is_whole_job: bool) -> None:
    """Logs, for example, "Continuing job 3fa2...: 5 of the first 8 calls were sent before"."""
    total = len(group.keys)
    sent = total - len(group.unsent())
    which = "first" if 0 in group.keys else "next"
    if total == 1:
        item = "its item" if is_whole_job else f"the {which} call"
        summary = f"{item} was sent before" if sent else f"{item} is sent now"
    else:
        items = f"{total} items" if is_whole_job else f"the {which} {total} calls"
        summary = f"{sent} of {items} {'was' if sent == 1 else 'were'} sent before"
    notify(f"Continuing job {job_id[:12]}: {summary}. For a new job, pass resume=False")


def announce_reuse(job_ids: Collection[str], reused: int, declined: int) -> None:
    """
    Says what a group has got from other jobs.

    :param declined: how many items have a result there, but in a task with items that the run lacks
    """
    if reused:
        jobs = " and ".join(f"job {job_id[:12]}" for job_id in sorted(job_ids))
        notify(f"Reusing {count_text(reused, 'result')} of {jobs}. To compute all items, pass resume=False")
    if declined:
        notify(
            f"Computing {count_text(declined, 'finished item')} again, because a batch is reused only if "
            "this run has all of its items. A smaller batch_size= lets later runs reuse more"
        )
