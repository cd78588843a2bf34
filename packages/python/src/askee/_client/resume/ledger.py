"""
Remembers which items each job has, in Askee's cache, so that a later process can continue the job.

A job's ledger is a file of JSON lines, with digests but no data. The agent has the results. Without the file,
a script starts a new job. Each line is `[kind, value]`, with one of these kinds:

- "owner": the token of a process that claims the job.
- "part": the fields of a `Part`, written before it is submitted.
- "campaign": `[key, id]`, the campaign that the agent made of the part with this key.
- "copy": `[fields, is_received]`, the `Part` of a campaign that was copied from another job, and whether a
  run of that job has received its results.
- "reused": the keys of items that the job has begun to use from its copies.
- "shortened": the job has only the first calls of a longer one.
- "received": the script has received all results so far. The value says whether all of them depend on the
  date.

`Ledger` reads and writes one such file. `Ledgers` searches their folder, and keeps two processes from
continuing the same job. The folder has three kinds of files:

- `WORK-TIME-RANDOM.jsonl` is a ledger. The *work* consists of digests of what the job computes, including
  the script's path but not the items (see `name_work`). A run searches only the ledgers of its own work.
- `DIGEST.script` has the path of a script, so that a script that was moved can compute its earlier work.
- `TOKEN.lock` is locked by the process with this random token, for as long as it lives (see `ProcessLock`).
"""

import collections
import contextlib
import hashlib
import itertools
import json
import os
import secrets
import sys
import threading
import time
from collections.abc import Collection, Container, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal, NamedTuple

from .process_lock import ProcessLock

#: The files of jobs that no script has used for this long are deleted. No campaign lasts longer.
_RETENTION_SECONDS = 90 * 86_400
#: Only so many of the newest jobs with an item are considered. A loop may have sent the item in thousands.
_MAX_CANDIDATES = 16
#: A moved script is looked for among so many of the scripts that ran last.
_MAX_SCRIPTS = 100

LineKind = Literal["owner", "part", "campaign", "copy", "reused", "shortened", "received"]


class SentItem(NamedTuple):
    #: The digest by which a later run recognizes the item. It is empty if the item must not be reused.
    key: str
    #: The item's position in the run that sent it.
    position: int


class ItemList(NamedTuple):
    """Identifies the whole list of items that `map` was given."""

    length: int
    digest: str


@dataclass
class Part:
    """One submission of a job. The names and the order of the fields are those in the file."""

    #: Its idempotency key, which is recorded before it is sent.
    key: str
    #: The items of each task.
    tasks: list[list[SentItem]]
    #: The digest of its limits.
    limits: str
    #: What its unseeded random numbers derive from.
    seed: int
    #: None for an executor.
    listed: ItemList | None
    #: None if its sender ended before the agent answered.
    campaign: str | None = None


def _parse_part(fields: Mapping[str, Any]) -> Part:
    """Restores the named tuples, which JSON has turned into lists."""
    part = Part(**fields)
    part.tasks = [[SentItem(str(key), int(position)) for key, position in task] for task in part.tasks]
    part.listed = ItemList(*part.listed) if part.listed else None
    return part


class Ledger:
    """The file of one job. The attributes have its content at the time of the last `read`."""

    def __init__(self, path: Path) -> None:
        self.path = path
        #: Oldest first.
        self.parts: list[Part] = []
        #: The keys of all items, except for those of copies that the job has never used.
        self.keys: set[str] = set()
        #: The tokens of the processes that have claimed the job, oldest first.
        self.owners: list[str] = []
        #: Whether a script has received all results.
        self.is_received = False
        #: Whether all received results depend on the date; None if that was not recorded.
        self.is_all_dated = False
        #: How many parts the job had when a run last ended with all results.
        self.received_parts = 0
        #: The keys of the copied parts whose results a run of their original job has received.
        self.received_copies: set[str] = set()
        self.is_shortened = False

    @property
    def name(self) -> str:
        """The part of the file's name that `move` keeps."""
        return self.path.name.partition("-")[2]

    def read(self) -> Ledger:
        """Updates the attributes from the file, and returns this ledger."""
        parts: dict[str, Part] = {}
        keys: set[str] = set()
        self.owners = []
        self.is_received = False
        for line in self.path.read_bytes().split(b"\n"):
            # A kill may have cut a line short.
            with contextlib.suppress(ValueError, TypeError, KeyError):
                kind, value = json.loads(line)
                if kind == "part":
                    part = _parse_part(value)
                    parts[part.key] = part
                    keys.update(item.key for task in part.tasks for item in task)
                    self.is_received = False
                elif kind == "copy":
                    fields, was_received = value
                    part = _parse_part(fields)
                    parts[part.key] = part
                    if was_received:
                        self.received_copies.add(part.key)
                    self.is_received = False
                elif kind == "reused":
                    keys.update(map(str, value))
                elif kind == "shortened":
                    self.is_shortened = True
                elif kind == "campaign":
                    key, campaign = value
                    parts[key].campaign = str(campaign)
                elif kind == "owner":
                    self.owners.append(str(value))
                    # A new owner begins a new run, so the one before it has ended.
                    self._end_run(len(parts))
                elif kind == "received":
                    self.is_received = True
                    self.is_all_dated = bool(value)
        self._end_run(len(parts))
        self.parts = list(parts.values())
        self.keys = keys
        return self

    def has_only_stale_results(self) -> bool:
        """Whether a run has received all results of the job, and each depends on the date."""
        return self.is_received and self.is_all_dated

    def append(self, kind: LineKind, value: object = None) -> None:
        line = json.dumps([kind, value], separators=(",", ":"))
        with open(self.path, "ab", buffering=0) as file:
            # The first line break ends any line that was cut short.
            file.write(f"\n{line}\n".encode())

    def move(self, work: str) -> None:
        """Files the job under another name of its work."""
        moved = self.path.with_name(f"{work}-{self.name}")
        if moved != self.path:
            self.path = self.path.replace(moved)

    def _end_run(self, part_count: int) -> None:
        """
        Counts the job's parts so far as received, if the run that ends here has received all results.

        An executor writes "received" after each group, and may send more afterwards. So a run with the lines
        part, received, part leaves `received_parts` as it was, and one with part, received sets it.
        """
        if self.is_received:
            self.received_parts = part_count


def name_work(digest: str, runtime: str) -> str:
    """
    Returns the name of a job's work, with which the name of its file begins. Jobs can share that name.

    The runtime's digest stands apart, so that a change of it alone can be reported.
    """
    return f"{digest}.{runtime}"


#: By an item's key, the ledgers that have the item, oldest first. The inner dict serves as an ordered set.
_JobsByKey = dict[str, dict[Ledger, None]]


class Ledgers:
    """
    The jobs that one process can continue.

    A job belongs to the first living process that has claimed it, by writing its token into the ledger. A
    job without such an owner is *available*.
    """

    def __init__(self, folder: Path) -> None:
        """Creates the folder, deletes its expired files, and takes this process's lock."""
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        self._folder = folder
        self._lock = threading.Lock()
        #: The files that have not been read, by their work, oldest first.
        self._unread = _list_and_prune(folder)
        #: The paths of the scripts that ran last, newest first.
        self.scripts = _read_scripts(folder)
        #: The jobs that `find` considers, by their work.
        self._unclaimed: dict[str, _JobsByKey] = {}
        #: The runtimes that earlier processes have used, by the digest of the rest of their work.
        self._runtimes: dict[str, set[str]] = {}
        for work in self._unread:
            digest, _, runtime = work.partition(".")
            self._runtimes.setdefault(digest, set()).add(runtime)
        self._registered_scripts: set[str] = set()
        self._process = ProcessLock(folder)

    def create(self, work: str) -> Ledger:
        ledger = Ledger(self._folder / f"{work}-{time.time_ns():020}-{secrets.token_hex(4)}.jsonl")
        ledger.append("owner", self._process.token)
        return ledger

    def register_script(self, script: str) -> None:
        """Writes the script's path to the folder, where later processes read it into `scripts`."""
        if script not in self._registered_scripts:
            path = os.fsencode(script)
            (self._folder / f"{hashlib.sha256(path).hexdigest()[:32]}.script").write_bytes(path)
            self._registered_scripts.add(script)

    def find(self, work: str, keys: Collection[str], skipped: Container[str] = ()) -> Iterator[Ledger]:
        """
        Yields the available jobs that have any of these items.

        The best match comes first (see `_rank_candidates`). The first search for a work reads its ledgers. A
        job that turns out to be unavailable is left out of later searches too.

        :param skipped: the names of ledgers that are neither read nor yielded
        """
        with self._lock:
            for path in self._unread.pop(work, ()):
                with contextlib.suppress(OSError):
                    self._offer(work, Ledger(path).read())
            candidates = self._rank_candidates(work, keys)
        for ledger in candidates:
            if ledger.name in skipped:
                continue
            with self._lock:
                is_available = self._is_available(ledger)
                if not is_available:
                    self._withdraw(work, ledger)
            if is_available:
                yield ledger

    def claim(self, work: str, ledger: Ledger) -> bool:
        """Takes a job for this process. Returns False if another call or process was faster."""
        with self._lock:
            self._withdraw(work, ledger)
            if not self._is_available(ledger):
                return False
            ledger.append("owner", self._process.token)
            # Another process may have appended its claim first.
            return self._owner_of(ledger) == self._process.token

    def list_other_runtimes(self, work: str) -> set[str]:
        """
        Returns the runtimes with which earlier processes have sent this work, unless its own is among them.

        Asking forgets those runtimes, so that a loop of jobs reports the change only once.
        """
        digest, _, runtime = work.partition(".")
        earlier_runtimes = self._runtimes.pop(digest, set())
        return set() if runtime in earlier_runtimes else earlier_runtimes

    def _rank_candidates(self, work: str, keys: Collection[str]) -> list[Ledger]:
        """Returns the unclaimed jobs that have any of these items, the best match first."""
        jobs_by_key = self._unclaimed.get(work, {})
        shared_counts: collections.Counter[Ledger] = collections.Counter()
        for key in keys:
            newest_first = reversed(jobs_by_key.get(key, {}))
            for ledger in itertools.islice(newest_first, _MAX_CANDIDATES):
                shared_counts[ledger] += 1

        def rank(ledger: Ledger) -> tuple[int, bool, int, Path]:
            """
            Prefers more shared items, then fewer items in all, then the later time in the file's name.

            A shortened job must not win by its size: it would attract every later run of the longer job.
            """
            return shared_counts[ledger], not ledger.is_shortened, -len(ledger.keys), ledger.path

        return sorted(shared_counts, key=rank, reverse=True)

    def _offer(self, work: str, ledger: Ledger) -> None:
        """Adds a job to those that `find` considers."""
        jobs_by_key = self._unclaimed.setdefault(work, {})
        for key in ledger.keys:
            jobs_by_key.setdefault(key, {})[ledger] = None

    def _withdraw(self, work: str, ledger: Ledger) -> None:
        """Removes a job from those that `find` considers."""
        for key in ledger.keys:
            self._unclaimed[work].get(key, {}).pop(ledger, None)

    def _is_available(self, ledger: Ledger) -> bool:
        """Reads the ledger again. A job whose file is gone or unreadable is not available."""
        try:
            return self._owner_of(ledger) is None
        except OSError:
            return False

    def _owner_of(self, ledger: Ledger) -> str | None:
        """Reads the ledger again, and returns the token of its first owner that is still alive."""
        for token in ledger.read().owners:
            if self._process.probe(token):
                return token
        return None


def _list_and_prune(folder: Path) -> dict[str, list[Path]]:
    """Deletes the expired files, and returns the remaining ledgers by their work, oldest first."""
    ledgers: dict[str, list[Path]] = {}
    for path in sorted(folder.iterdir()):
        with contextlib.suppress(OSError):
            if time.time() - path.stat().st_mtime > _RETENTION_SECONDS:
                path.unlink()
            elif path.suffix == ".jsonl":
                work = path.name.partition("-")[0]
                ledgers.setdefault(work, []).append(path)
    return ledgers


def _read_scripts(folder: Path) -> list[str]:
    """Returns the paths of the scripts that ran last, newest first."""
    # Another process may delete an expired file meanwhile.
    with contextlib.suppress(OSError):
        files = sorted(folder.glob("*.script"), key=os.path.getmtime, reverse=True)
        return [os.fsdecode(file.read_bytes()) for file in files[:_MAX_SCRIPTS]]
    return []


_lock = threading.Lock()
#: By process id, because a forked process must claim jobs for itself.
_ledgers: dict[int, Ledgers] = {}


def open_ledgers() -> Ledgers:
    """Returns this process's `Ledgers`. Raises `OSError` if the cache cannot be written."""
    with _lock:
        if os.getpid() not in _ledgers:
            _ledgers[os.getpid()] = Ledgers(_cache_folder() / "python-jobs")
        return _ledgers[os.getpid()]


def _cache_folder() -> Path:
    """Returns the same folder as packages/toolchain/src/cache.ts."""
    home = Path(os.path.expanduser("~"))
    if named := os.environ.get("ASKEE_CACHE"):
        return Path(named).absolute()
    if sys.platform == "win32":
        return Path(os.environ.get("LOCALAPPDATA") or home / "AppData" / "Local", "askee-cache")
    if sys.platform == "darwin":
        return home / "Library" / "Caches" / "askee"
    return Path(os.environ.get("XDG_CACHE_HOME") or home / ".cache", "askee").absolute()
