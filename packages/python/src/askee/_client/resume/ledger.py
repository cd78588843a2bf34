"""
Remembers which items each job has, in Askee's cache, so that a later process can continue the job.

A job has one file of JSON lines, with digests but no data. The agent has the results. Without the file, a script starts a new job.
"""

from __future__ import annotations

import atexit
import collections
import contextlib
import itertools
import json
import os
import secrets
import sys
import threading
import time
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Any

#: The files of jobs that no script has used for this long are deleted. No campaign lasts longer.
_KEPT_SECONDS = 90 * 86_400
#: An item that is in more jobs than this counts only for the newest. A loop may have sent it in thousands.
_MAX_CANDIDATES = 16


@dataclass
class Part:
    """One submission of a job."""

    #: Its idempotency key, which is recorded before it is sent.
    key: str
    #: The key and the position of each item of each task.
    tasks: list[list[tuple[str, int]]]
    #: The digest of its limits.
    limits: str
    #: What its unseeded random numbers derive from.
    seed: int
    #: The length and the digest of the list of items that `map` was given. An executor has none.
    listed: tuple[int, str] | None
    #: None if its sender ended before the agent answered.
    campaign: str | None = None


class Ledger:
    """The file of one job."""

    def __init__(self, path: Path) -> None:
        self.path = path
        #: Oldest first.
        self.parts: list[Part] = []
        self.keys: set[str] = set()
        #: Whether a script has received all results.
        self.is_received = False
        #: How many of its items an earlier call of this process has used.
        self.used = 0
        self._owners: list[str] = []

    def read(self) -> Ledger:
        parts: dict[str, Part] = {}
        self._owners = []
        for line in self.path.read_bytes().split(b"\n"):
            # A kill may have cut a line short.
            with contextlib.suppress(ValueError, TypeError, KeyError):
                kind, value = json.loads(line)
                if kind == "part":
                    part = Part(**value)
                    part.tasks = [
                        [(str(key), int(position)) for key, position in task] for task in part.tasks
                    ]
                    parts[part.key], self.is_received = part, False
                elif kind == "campaign":
                    parts[value[0]].campaign = str(value[1])
                elif kind == "owner":
                    self._owners.append(str(value))
                elif kind == "received":
                    self.is_received = True
        self.parts = list(parts.values())
        self.keys = {key for part in self.parts for task in part.tasks for key, _ in task}
        return self

    def append(self, kind: str, value: Any = None) -> None:
        with open(self.path, "ab", buffering=0) as file:
            file.write(f"\n{json.dumps([kind, value], separators=(',', ':'))}\n".encode())


def name_work(digest: str, runtime: str) -> str:
    """Returns the beginning of a job's file name. The runtime's digest stands apart, so that a change of it alone can be reported."""
    return f"{digest}.{runtime}"


class Ledgers:
    """The jobs that one process can continue. A job belongs to the first process that claims it, for as long as that lives."""

    def __init__(self, folder: Path) -> None:
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        self._folder = folder
        self._lock = threading.Lock()
        #: The files that have not been read, by the digest of their work, oldest first.
        self._files: dict[str, list[Path]] = {}
        #: The unclaimed jobs that have each item, by the digest of their work, oldest first.
        self._jobs: dict[str, dict[str, dict[Ledger, None]]] = {}
        for path in sorted(folder.iterdir()):
            with contextlib.suppress(OSError):
                if time.time() - path.stat().st_mtime > _KEPT_SECONDS:
                    path.unlink()
                elif path.suffix == ".jsonl":
                    self._files.setdefault(path.name.partition("-")[0], []).append(path)
        #: The runtimes that earlier processes have used, by the digest of the rest of their work.
        self._runtimes: dict[str, set[str]] = {}
        for digest, _, runtime in (work.partition(".") for work in self._files):
            self._runtimes.setdefault(digest, set()).add(runtime)
        self._token, self._pid = secrets.token_hex(8), os.getpid()
        self._held = open(folder / f"{self._token}.lock", "wb")  # noqa: SIM115
        atexit.register(self._close)
        if sys.platform != "win32":
            import fcntl

            fcntl.lockf(self._held, fcntl.LOCK_EX)

    def create(self, work: str) -> Ledger:
        ledger = Ledger(self._folder / f"{work}-{time.time_ns():020}-{secrets.token_hex(4)}.jsonl")
        ledger.append("owner", self._token)
        return ledger

    def claim(self, work: str, keys: Collection[str]) -> Ledger | None:
        """Returns the job that has the most of these items, and of those the one with the fewest others."""
        with self._lock:
            for path in self._files.pop(work, ()):
                with contextlib.suppress(OSError):
                    self._index(work, Ledger(path).read())
            jobs = self._jobs.get(work, {})
            shared = collections.Counter(
                one for key in keys for one in itertools.islice(reversed(jobs.get(key, {})), _MAX_CANDIDATES)
            )
            for ledger in sorted(
                shared, key=lambda one: (shared[one], -len(one.keys), one.path), reverse=True
            ):
                if shared[ledger] <= ledger.used:
                    continue
                for key in ledger.keys:
                    del jobs[key][ledger]
                with contextlib.suppress(OSError):
                    if self._acquire(ledger):
                        ledger.used = sum(key in ledger.keys for key in keys)
                        return ledger
            return None

    def has_runtime_changed(self, work: str) -> bool:
        """Whether earlier processes have sent this work, but only with other runtimes. It is true at most once for each work."""
        digest, _, runtime = work.partition(".")
        return runtime not in self._runtimes.pop(digest, {runtime})

    def release(self, work: str, ledger: Ledger) -> None:
        """Offers a job to a later call that has more of its items, as when a short trial was added before the real call."""
        with self._lock:
            if ledger.used < len(ledger.keys):
                self._index(work, ledger)

    def _index(self, work: str, ledger: Ledger) -> None:
        jobs = self._jobs.setdefault(work, {})
        for key in ledger.keys:
            jobs.setdefault(key, {})[ledger] = None

    def _acquire(self, ledger: Ledger) -> bool:
        if self._owner_of(ledger) is None:
            ledger.append("owner", self._token)
        return self._owner_of(ledger) == self._token

    def _owner_of(self, ledger: Ledger) -> str | None:
        return next((one for one in ledger.read()._owners if one == self._token or self._is_alive(one)), None)

    def _is_alive(self, token: str) -> bool:
        path = self._folder / f"{Path(token).name}.lock"
        try:
            if sys.platform != "win32":
                import fcntl

                with path.open("rb") as file:
                    fcntl.lockf(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            # Windows does not delete a file that is open.
            path.unlink()
        except OSError as error:
            return not isinstance(error, FileNotFoundError)
        return False

    def _close(self) -> None:
        if os.getpid() == self._pid:
            self._held.close()
            with contextlib.suppress(OSError):
                os.unlink(self._held.name)


_lock = threading.Lock()
#: By process id, because a forked process must claim jobs for itself.
_ledgers: dict[int, Ledgers] = {}


def open_ledgers() -> Ledgers:
    """:raises OSError: if the cache cannot be written"""
    with _lock:
        if os.getpid() not in _ledgers:
            _ledgers[os.getpid()] = Ledgers(_cache_folder() / "python-jobs")
        return _ledgers[os.getpid()]


def _cache_folder() -> Path:
    """The same folder as in packages/toolchain/src/cache.ts."""
    home = Path(os.path.expanduser("~"))
    if named := os.environ.get("ASKEE_CACHE"):
        return Path(named).absolute()
    if sys.platform == "win32":
        return Path(os.environ.get("LOCALAPPDATA") or home / "AppData" / "Local", "askee-cache")
    if sys.platform == "darwin":
        return home / "Library" / "Caches" / "askee"
    return Path(os.environ.get("XDG_CACHE_HOME") or home / ".cache", "askee").absolute()
