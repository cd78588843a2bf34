"""
Sends a job's calls with their keys, by which the agent continues the job of an earlier run of the script.

The agent decides which job that is, and which results it reuses: see packages/jobs/src/continuation/runs.ts.
"""

import atexit
import collections
import contextlib
import itertools
import logging
import os
import secrets
import sys
import threading
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from ..._errors import AskeeError, with_keywords
from ..._shipping.files import state_of
from ..._shipping.seeds import Seeds
from ..api import Joined, Notice, ReusedCampaign, RunView, Submission
from ..request import Options, Submitter, find_owner
from .fingerprint import digest_of

#: Each round of a loop is a job, so only the first notices of a process are shown by default.
_MAX_NOTICES = 10
_notice_numbers = itertools.count()
_run_numbers = itertools.count()
_PROCESS_TOKEN = secrets.token_hex(8)
#: How often this process has made each `map` call. Each such replicate has a job of its own.
_map_counts: collections.Counter[str] = collections.Counter()
#: The agent considers only so many jobs with the same calls, so further replicates count as other work.
_REPLICATES_PER_WORK = 8
#: The key limit of one request. It follows from `MAX_RUN_BYTES` in packages/client/src/api/runs.ts.
_MAX_KEYS = 2_000_000


@dataclass
class Group:
    """Items that are submitted together: all of a `map`, or those that an executor has gathered."""

    #: The digest of each item, by position.
    digests: Mapping[int, str]
    #: The digest of everything else that determines their results, except for the runtime.
    context: str
    #: The digest of the first item's function, which narrows the search for the job.
    function: str = ""
    #: The digest of the runtime and of the code that Askee adds to each task.
    runtime: str = ""
    #: The files that the digests cover, which are read again whenever tasks are sent.
    sources: Collection[Path] = ()
    #: Whether the source text seems to read the clock. A task's own report takes precedence.
    reads_clock: bool = False
    #: The key of each item, by position. Unlike its digest, it distinguishes the item from equal ones.
    keys: dict[int, str] = field(default_factory=dict, init=False)
    #: From the group's last join. It identifies the submissions of other runs that the group has seen.
    seen: int = field(default=0, init=False)

    def __post_init__(self) -> None:
        self._states = {path: state_of(path) for path in self.sources}

    def has_unchanged_sources(self) -> bool:
        return all(path.exists() and state_of(path) == state for path, state in self._states.items())


class Continuation:
    """The link between one `map` or `Executor` and its job in the agent. An executor's threads share it."""

    def __init__(self, options: Options, is_whole_job: bool) -> None:
        """:param is_whole_job: whether the first group has all items, as in a `map`"""
        #: Set if the run was cancelled, so that its calls may be fewer than the script's.
        self.is_cancelled = False
        #: None for a program. If the run continues a job, the first join replaces them by that job's.
        self.seeds: Seeds | None = None
        self._options = options
        self._is_whole_job = is_whole_job
        #: Read now, because Python removes `__file__` before an executor's last calls are sent. A notebook
        #: has no file, and goes by its folder.
        self._script = os.path.realpath(getattr(sys.modules.get("__main__"), "__file__", None) or ".")
        #: Lets only one request at a time read and change the attributes below.
        self._lock = threading.Lock()
        #: The fields that each request has, which the first group determines.
        self._run: dict[str, object] = {}
        self._view = RunView(length=0)
        #: Whether other runs have sent some of the calls so far, so that each group must ask for theirs.
        self._has_earlier = False
        #: The keys of the calls so far, by position, and how often each call has occurred.
        self._keys: dict[int, str] = {}
        self._occurrences: collections.Counter[str] = collections.Counter()
        self._notice_keys: set[str] = set()
        #: Set while the job has calls of an earlier run that this executor has not made.
        self._unfinished_repetition: Submitter | None = None

    @property
    def id(self) -> str | None:
        """The id of the job, once it has one."""
        return self._view.get("job")

    def applies(self, item_count: int = 0) -> bool:
        """Whether a later run can continue these items. A user's own idempotency key rules that out."""
        if item_count > _MAX_KEYS:
            logging.getLogger("askee").warning(
                "This job has more than %s items, so a later run of the script sends all of them again",
                f"{_MAX_KEYS:,}",
            )
            return False
        return self._options.idempotency_key is None

    def add(self, submitter: Submitter, group: Group) -> list[ReusedCampaign]:
        """Gives a group its keys, and returns the campaigns that have results for it."""
        with self._lock:
            for position, digest in group.digests.items():
                # Both sevens in `map(f, [7, 7])` get a key of their own.
                item = group.context + digest
                self._occurrences[item] += 1
                group.keys[position] = digest_of(item, self._occurrences[item])
            self._keys.update(group.keys)
            if not self._run:
                self._run = self._describe_run(group)
            elif not self._has_earlier:
                return []
            joined = self._join(submitter, group.keys, self._is_whole_job, has_all=self.id is None)
            group.seen = joined["seen"]
            return joined["reused"]

    def rejoin(self, submitter: Submitter, group: Group, positions: Iterable[int]) -> list[ReusedCampaign]:
        """Like `add`, for calls whose submission was refused because another run has changed the job."""
        with self._lock:
            keys = {position: group.keys[position] for position in positions}
            joined = self._join(submitter, keys, self._is_whole_job, has_all=True)
            group.seen = joined["seen"]
            return joined["reused"]

    def submit(
        self,
        submitter: Submitter,
        group: Group | None,
        work: object,
        fields: Mapping[str, object],
        tasks: Sequence[tuple[Sequence[int], Mapping[str, object]]],
        replaces: Sequence[str],
        causes: Sequence[str],
    ) -> Submission:
        """
        Submits a campaign of the job. See `Submitter.submit` for `work` and `fields`.

        :param group: None if the job cannot be continued
        :param tasks: the positions of each task's calls, and its fields
        :param replaces: the campaigns that may have had these calls until now
        :param causes: why their earlier results were rejected
        :raises AskeeError: `askee/changed` if the calls must `rejoin` first
        """
        listed = [{**task, "positions": positions} for positions, task in tasks]
        with self._lock:
            if group is not None:
                # The keys stand for a file's old content. Later runs reuse no call with an empty key.
                keys = group.keys if group.has_unchanged_sources() else dict.fromkeys(group.keys, "")
                for task, (positions, _) in zip(listed, tasks):
                    task["keys"] = [keys[position] for position in positions]
                own = {"view": self._view, "seen": group.seen, "replaces": replaces, "causes": causes}
                fields = {**fields, "continuation": {**self._run, **own}}
            submission = submitter.submit(work, self.id, {**fields, "tasks": listed})
            self._view.setdefault("job", submission["id"])
            self._notify(submission.get("notices", ()))
        return submission

    def conclude(self) -> None:
        """
        Gives an executor a job of its own if it has made only the first calls of the job that it continued.

        Call this once all calls have ended. It does nothing if an exception or a cancellation has cut the
        run short.
        """
        # At an interactive prompt, an uncaught exception has ended only one statement.
        has_crashed = hasattr(sys, "last_value") and not hasattr(sys, "ps1")
        submitter = self._unfinished_repetition
        if submitter is None or self.is_cancelled or has_crashed or sys.exception() is not None:
            return
        # The script has its values, so an agent that has stopped meanwhile must not make it fail.
        with self._lock, contextlib.suppress(AskeeError):
            self._join(submitter, {}, is_complete=True, has_all=True)

    def _describe_run(self, group: Group) -> dict[str, object]:
        work = digest_of(find_owner(), self._is_whole_job, group.context, group.function)
        if self._is_whole_job:
            call = digest_of(work, self._options.name, list(group.keys.values()))
            work = digest_of(work, _map_counts[call] // _REPLICATES_PER_WORK)
            _map_counts[call] += self._options.resume
        return {
            # A forked process has the token too.
            "run": f"{_PROCESS_TOKEN}-{os.getpid()}/{next(_run_numbers)}",
            "script": self._script,
            "work": work,
            "runtime": group.runtime,
            "seed": str(self.seeds.job if self.seeds else 0),
            **({"scriptSeed": self.seeds.script} if self.seeds and self.seeds.script else {}),
            "resume": self._options.resume,
        }

    def _join(
        self, submitter: Submitter, keys: Mapping[int, str], is_complete: bool, has_all: bool
    ) -> Joined:
        """
        Asks the agent for the job of these calls, and answers its questions.

        :param has_all: whether the request lists the run's other calls at once
        """
        calls = [(key, position) for position, key in keys.items()]
        request = {**self._run, "view": self._view, "calls": calls, "isComplete": is_complete}
        while True:
            if has_all:
                request["earlier"] = [(key, at) for at, key in self._keys.items() if at not in keys]
            response = submitter.join(request)
            if response["type"] == "joined":
                break
            if response["type"] == "scripts":
                request["absentScripts"] = [path for path in response["paths"] if not os.path.exists(path)]
            else:
                has_all = True
        self._view = response["view"]
        self._run["seed"] = response["seed"]
        self.seeds = self.seeds and self.seeds._replace(job=int(response["seed"]))
        self._has_earlier |= response["hasEarlier"]
        self._notify(response["notices"])
        has_further_calls = self._view["length"] > max(self._keys) + 1
        self._unfinished_repetition = submitter if has_further_calls else None
        # The joblib backend, for example, never shuts its executor down.
        atexit.unregister(self.conclude)
        if has_further_calls:
            atexit.register(self.conclude)
        return response

    def _notify(self, notices: Iterable[Notice]) -> None:
        for notice in notices:
            if notice["key"] not in self._notice_keys:
                self._notice_keys.add(notice["key"])
                level = logging.WARNING if next(_notice_numbers) < _MAX_NOTICES else logging.INFO
                logging.getLogger("askee").log(level, "%s", with_keywords(notice["phrase"]))
