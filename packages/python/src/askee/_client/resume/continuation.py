"""
Continues the job that an earlier run of the script has begun.

For each group of items, the caller first uses `Continuation.join` to find those that were sent before, and
then sends the others through `Continuation.submit`, which records them in the job's ledger for the next run.

A *run* is one execution of the script, and a *ledger* is the file that lists a job's submissions. An item's
*key* identifies it across runs. The *work* is a digest of the script's path, the options and the function,
under which the ledgers are filed.

A run is in one of three states:

- It has a new job, because `search.py` has found no earlier job that fits.
- It has *taken over* an earlier job, and may change that job. For this the run must have *covered* the job,
  which means that it has had all of the job's items, except for failed ones. A `map` knows that at once.
- It *follows* an earlier job, which it only reads. An executor's calls are not known in advance, so it
  follows while it repeats the job's calls in their order. It takes the job over after the last of those
  calls, or leaves the job if another call comes.

While a run follows a job, the calls that it must send again go to an *interim* job. The interim job is merged
into the job that the run takes over, or else becomes the run's job.

A run that does not follow a job also reuses the finished items of the script's other jobs (see `reuse.py`).
Jobs that began with items of one another form a *series*, whose name selects the job of the last run.
"""

import atexit
import collections
import contextlib
import functools
import os
import sys
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence

from ..._agent import Agent
from ..._campaign import Result
from ..._errors import AskeeError
from ..._shipping.files import state_of
from ..api import Submission
from ..request import Options, Submitter
from .earlier import EarlierCampaign, Rejection, Reused, is_dated
from .earlier_job import EarlierJob
from .fingerprint import digest_of
from .group import Group
from .ledger import ItemList, Part, SentItem, name_work, open_ledgers
from .notices import announce_continuation, announce_reuse, notify
from .own_job import OwnJob
from .reuse import Selection
from .search import JobSearch, Obstacle, tick_off

__all__ = ["Continuation", "Group", "Rejection", "Reused"]

#: `send(record)` calls `record(idempotency_key)`, and then submits the tasks.
_Send = Callable[[Callable[[str], None]], Submission]


class Continuation:
    """The link between one `map` or `Executor` and its ledger. Its methods must not run concurrently."""

    def __init__(self, options: Options, is_whole_job: bool, runs_function: bool = True) -> None:
        """
        Does not look for the job yet, because that takes its first group.

        :param is_whole_job: whether the first group has all items, as in a `map`
        :param runs_function: False for a compiled program
        """
        self._job = OwnJob()
        self._options = options
        self._is_whole_job = is_whole_job
        self._runs_function = runs_function
        #: Read now, because Python removes `__file__` before an executor's last calls are sent.
        self._script = _script_path()

        # `_identify_work` sets these four from the first group.
        #: What the work's digest covers besides the script's path.
        self._identity: tuple[object, ...] = ()
        self._runtime = ""
        #: The digest of the tasks' limits. They are no part of the work, so a later run may change them.
        self._limits = ""
        #: Identifies all items of a `map`. None for an executor.
        self._item_list: ItemList | None = None

        #: How often each item has occurred in this run.
        self._occurrences: collections.Counter[str] = collections.Counter()
        #: The keys of the items of the groups so far, by position and as a set.
        self._keys: dict[int, str] = {}
        self._key_set: set[str] = set()
        #: How many groups lack results, as after a cancellation.
        self._open_groups = 0
        #: The agent of the last group that has followed a job.
        self._follower: Agent | None = None
        #: Whether the run has received a value that depends on the date, and one that does not.
        self._has_dated_value = False
        self._has_lasting_value = False
        #: The reasons for sending items again that a notice has named.
        self._explained: set[Rejection] = set()
        self._has_announced_reuse = False

    @property
    def id(self) -> str | None:
        """The id of the job that the run submits to, once it has one. It is never that of a followed job."""
        return self._job.id

    @property
    def is_continued(self) -> bool:
        """Whether the run uses an earlier run's job, or copies of other jobs' results."""
        return self._job.earlier is not None or self._job.has_copies

    @property
    def is_following(self) -> bool:
        """Whether the run reads a job that may belong to a run with other items."""
        return self._job.is_following

    def applies(self) -> bool:
        """Whether the job can be continued at all. A user's own idempotency key rules that out."""
        return self._options.idempotency_key is None

    def join(self, submitter: Submitter, group: Group) -> None:
        """
        Adds a group to the job, and finds those of its items that earlier runs have sent.

        It sets the group's `keys`, `states` and `reused`, and tells the user if it has found an earlier job.
        """
        agent, job = submitter.agent, self._job
        self._assign_keys(group)
        group.states = {path: state_of(path) for path in group.sources}
        earlier_before = job.earlier
        if not job.work:
            self._identify_work(submitter, group)
            self._find_earlier_job(agent, group)
        elif earlier_before is not None and job.is_following:
            self._follow_or_leave(agent, earlier_before, group)
        self._keys.update(group.keys)
        self._open_groups += 1
        job.catch_up(agent, self._key_set)
        selection = self._reuse_earlier_items(agent, group)
        job.publish(agent)
        if job.earlier is not None and job.earlier is not earlier_before:
            announce_continuation(job.earlier.id, group, self._is_whole_job)
        self._announce_reuse(selection, group)
        if job.is_following:
            if self._follower is None:
                atexit.register(self._conclude_at_exit)
            self._follower = agent

    def submit(
        self, submitter: Submitter, group: Group, tasks: Sequence[Sequence[int]], send: _Send
    ) -> Submission:
        """
        Sends and records a submission, whose items replace those at the same positions.

        :param tasks: the positions of each task's items
        """
        job = self._job
        job.vacate([position for task in tasks for position in task])
        job.publish(submitter.agent)
        submission = send(functools.partial(self._record_part, group, tasks))
        job.append("campaign", [submission["idempotencyKey"], submission["id"]])
        if job.id is None and job.earlier is not None:
            # Taking over would have set `id`, so this submission has begun the interim job.
            notify(
                f"Job {job.earlier.id[:12]} stays as it is until this run has repeated all its calls. "
                f"Until then, job {submission['id'][:12]} has the calls that are sent again, and no others"
            )
        job.add_campaign(submitter.agent, submission["id"], tasks)
        return submission

    def conclude(self) -> None:
        """
        Gives an executor a job of its own if it has made only the first calls of the job that it follows.

        Call this once all calls have ended. It does nothing if an exception or a cancellation has
        cut the run short.
        """
        job, followed = self._job, self._job.earlier
        is_cut_short = self._open_groups > 0 or sys.exc_info()[0] is not None
        if followed is None or not job.is_following or self._follower is None or is_cut_short:
            return
        agent = self._follower
        job.leave(followed)
        # An earlier run may have ended at the same call, and left a job that fits.
        search = JobSearch(agent, self._keys, self._keys, is_whole_job=True)
        # The script has its values, so an agent that has stopped meanwhile must not make it fail.
        with contextlib.suppress(AskeeError):
            self._search(search)
            job.catch_up(agent, self._key_set)
            job.publish(agent)
        if job.id is not None:
            if job.earlier is None:
                job.append("shortened")
            self.finish()
            notify(
                f"Job {followed.id[:12]} has further calls, and stays as it is. This run is job {job.id[:12]}"
            )

    def note_results(self, group: Group, results: Iterable[Result]) -> None:
        """Notes the results that the script receives, for `finish`. Any thread may call this."""
        for result in results:
            if result.error is not None:
                continue
            if is_dated(result, group.reads_clock):
                self._has_dated_value = True
            else:
                self._has_lasting_value = True

    def finish(self) -> None:
        """Records that the script has received all results of a group."""
        self._open_groups -= 1
        # A followed job may have lasting values that this run has not seen.
        is_all_dated = self._has_dated_value and not self._has_lasting_value and not self.is_following
        self._job.append("received", is_all_dated)

    def explain(self, rejections: Collection[Rejection]) -> None:
        """
        Says why items are sent again, unless an earlier group had the same reasons.

        For example: "Sending 3 of those again, because of a failure or of reading the clock".

        :param rejections: one for each item
        """
        reasons = set(rejections)
        new_reasons = reasons - self._explained
        if new_reasons:
            self._explained |= reasons
            causes = " or of ".join(reason.value for reason in Rejection if reason in reasons)
            notify(f"Sending {len(rejections)} of those again, because of {causes}")

    def _assign_keys(self, group: Group) -> None:
        """Numbers equal items, so that both sevens in `map(f, [7, 7])` get a key of their own."""
        for position, digest in group.digests.items():
            item = group.context + digest
            self._occurrences[item] += 1
            group.keys[position] = digest_of(item, self._occurrences[item])
        self._key_set.update(group.keys.values())

    def _identify_work(self, submitter: Submitter, group: Group) -> None:
        terms, limits = self._options.for_identity()
        self._identity = (submitter.node, terms, self._is_whole_job, group.context, group.function)
        self._runtime = group.runtime
        self._job.work = self._name_work(self._script)
        plan = submitter.plan
        self._limits = digest_of(limits, [plan["purpose"], plan["kind"], plan["memoryMb"]])
        if self._is_whole_job:
            keys = list(group.keys.values())
            self._item_list = ItemList(len(keys), digest_of(keys))

    def _name_work(self, script: str) -> str:
        return name_work(digest_of(script, *self._identity), self._runtime)

    def _find_earlier_job(self, agent: Agent, group: Group) -> None:
        """Continues the job that fits the group best, or says why one with some of its items does not fit."""
        search = JobSearch(agent, group.keys, self._keys, self._is_whole_job)
        obstacle = self._search(search)
        if obstacle is not None:
            notify(f"Starting a new job, because {obstacle.reason}")

    def _search(self, search: JobSearch) -> Obstacle | None:
        """Follows the job that the search claims, if any, and makes the items of the others available."""
        job = self._job
        try:
            open_ledgers().register_script(self._script)
            if not self._options.resume:
                return None
            outcome = search.claim_job(self._script, self._name_work)
            if isinstance(outcome, EarlierJob):
                outcome.mark_outdated(self._limits)
                job.follow(search.agent, outcome)
        except OSError as error:
            job.stop_recording(error)
            return None
        if not job.is_following:
            for other in search.other_jobs:
                job.reusable.add_other_job(other)
        if not isinstance(outcome, Obstacle):
            return None
        job.series = job.series or outcome.series
        return outcome

    def _follow_or_leave(self, agent: Agent, followed: EarlierJob, group: Group) -> None:
        """Handles an executor's next group, while the job has calls that the run has not repeated."""
        fits = tick_off(followed, group.keys, self._is_whole_job)
        if fits:
            self._job.take_over_if_covered(agent, followed)
            return
        notify(
            f"The calls now differ from those of job {followed.id[:12]}, which stays as it is. This run's "
            "calls go to another job"
        )
        self._job.leave(followed)
        self._find_earlier_job(agent, group)
        if not self.is_following:
            self._job.reusable.add_other_job(followed)

    def _reuse_earlier_items(self, agent: Agent, group: Group) -> Selection:
        """Fills `group.reused`, and returns the items that were chosen for it."""
        job = self._job
        if self._options.resume and not job.is_following:
            # `_search` has reported a cache that cannot be written.
            with contextlib.suppress(OSError):
                job.reusable.find_other_jobs(agent, job.work, group)
        # The group's positions are emptied, and then filled with the items that can be reused.
        job.vacate(list(group.keys))
        selection = job.reusable.take(group.keys, self._key_set)
        placed = job.place(agent, selection.items)
        _mark_extended(placed, group.keys)
        for earlier, tasks in placed.items():
            group.reused.append(
                Reused(agent, earlier, tasks, group.seed, group.reads_clock, self._runs_function)
            )
        group.reused.sort(key=lambda reused: reused.is_running)
        return selection

    def _announce_reuse(self, selection: Selection, group: Group) -> None:
        """Logs once what other jobs supply, although each group of an executor may reuse their results."""
        unsent = set(group.unsent())
        chosen = (item.campaign for position, item in selection.items.items() if position not in unsent)
        sources = [earlier.job_id for earlier in chosen if earlier.is_foreign]
        if (sources or selection.declined) and not self._has_announced_reuse:
            self._has_announced_reuse = True
            announce_reuse(set(sources), len(sources), selection.declined)

    def _conclude_at_exit(self) -> None:
        """Covers executors that are never shut down, such as that of the joblib backend."""
        has_failed = hasattr(sys, "last_value")
        if not has_failed:
            self.conclude()

    def _record_part(self, group: Group, tasks: Sequence[Sequence[int]], idempotency_key: str) -> None:
        if group.has_unchanged_sources():
            keys = group.keys
        else:
            # The keys stand for a file's old content. Empty keys keep later runs from reusing the results.
            keys = dict.fromkeys(group.keys, "")
        items = [[SentItem(keys[position], position) for position in task] for task in tasks]
        self._job.append(
            "part", vars(Part(idempotency_key, items, self._limits, group.seed, self._item_list))
        )


def _script_path() -> str:
    """Returns the current folder for a notebook, which has no file."""
    file = getattr(sys.modules.get("__main__"), "__file__", None)
    return os.path.realpath(file or ".")


def _mark_extended(campaigns: Collection[EarlierCampaign], keys: Mapping[int, str]) -> None:
    """Marks the campaigns whose list the run extends, as a run with [a, b, c] extends that of [a, b]."""
    listed = list(keys.values())
    lengths = {earlier.part.listed.length for earlier in campaigns if earlier.part.listed}
    prefixes = {ItemList(length, digest_of(listed[:length])) for length in lengths}
    for earlier in campaigns:
        earlier.is_extended = earlier.part.listed in prefixes
