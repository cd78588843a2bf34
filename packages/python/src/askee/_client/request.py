"""Submits work to the agent, which resolves all defaults and limits, encodes the inputs and words the advice."""

from __future__ import annotations

import base64
import contextlib
import copy
import datetime
import getpass
import hashlib
import json
import logging
import os
import re
import secrets
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any, Union

from .._agent import Agent
from .._errors import AskeeError, with_keywords
from .._inputs import listed
from .remote import select_socket

#: Text such as "1h30m", a number of seconds, or a timedelta.
Duration = Union[str, float, datetime.timedelta]

COMPARE_SECONDS = 60.0
#: How long a submission waits for the agent to come back, which is enough for an upgrade or a reboot.
_RESTART_SECONDS = 300.0
_POLL_SECONDS = 0.5
#: How long the rounds of one job reuse the agent's plan. The agent checks each submission anyway.
_PLAN_SECONDS = 5.0
_LOG = logging.getLogger("askee")
#: Shown once in a process, which may run many jobs in a loop.
_ADAPTIVE_ADVICE = {"option": "assurance", "value": "adaptive"}
_has_advised = threading.Event()


@dataclass(frozen=True)
class Options:
    """The options that `askee.map` and `Executor` share. `askee.map` documents them."""

    name: str | None = None
    priority: int | None = None
    idempotency_key: str | None = None
    resume: bool = True
    admit: str | None = None
    invitation: str | None = None
    purpose: str | None = None
    kind: str | None = None
    f: int | None = None
    engines: str | None = None
    assurance: str | None = None
    referee: bool | None = None
    referee_budget: float | None = None
    time: Duration | None = None
    memory_mb: int | None = None
    output_kb: int | None = None
    fuel: float | None = None
    wall_seconds: int | None = None
    deadline_minutes: int | None = None
    data: str | os.PathLike[str] | None = None
    control: str | os.PathLike[str] | None = None
    host: str | None = None
    files: Sequence[str | os.PathLike[str]] = ()
    modules: Sequence[Any] = ()
    runtime: str | os.PathLike[str] | None = None
    snapshot: bool = True
    local: bool = False
    batch_size: int | None = None
    progress: bool = True
    compare: str | bool = "warn"
    compare_seconds: float = COMPARE_SECONDS
    max_workers: int | None = None
    initializer: Callable[..., object] | None = None
    initargs: Sequence[Any] = ()

    def __post_init__(self) -> None:
        if isinstance(self.compare, bool):
            object.__setattr__(self, "compare", "warn" if self.compare else "off")
        if self.compare not in ("warn", "error", "off"):
            raise AskeeError(
                "askee/option", f"compare: expected 'warn', 'error' or 'off', received {self.compare!r}"
            )
        if not self.compare_seconds > 0:
            raise AskeeError(
                "askee/option", f"compare_seconds: expected more than 0, received {self.compare_seconds}"
            )
        if self.max_workers is not None and self.max_workers < 1:
            raise ValueError("max_workers must be greater than 0")
        if self.initializer is not None and not callable(self.initializer):
            raise TypeError("initializer must be a callable")
        for name in ("files", "modules"):
            object.__setattr__(self, name, listed(name, getattr(self, name)))
        if self.batch_size is not None and self.batch_size < 1:
            raise AskeeError("askee/limit", f"batch_size: expected at least 1, received {self.batch_size}")

    def limits(self) -> dict[str, Any]:
        """Returns the limits of a task that the user has set."""
        seconds = self.time.total_seconds() if isinstance(self.time, datetime.timedelta) else self.time
        fuel = None if self.fuel is None else int(self.fuel)
        limits = {
            "time": seconds,
            "wall_seconds": self.wall_seconds,
            "memory_mb": self.memory_mb,
            "output_kb": self.output_kb,
            "fuel": fuel,
        }
        return {name: value for name, value in limits.items() if value is not None}

    def for_agent(self) -> dict[str, Any]:
        queue = "name", "priority", "deadline_minutes", "admit", "invitation", "purpose", "kind"
        verification = "f", "engines", "assurance", "referee", "referee_budget"
        given = {**{name: getattr(self, name) for name in (*queue, *verification)}, **self.limits()}
        return {
            re.sub("_(.)", lambda found: found[1].upper(), name): value
            for name, value in given.items()
            if value is not None
        }

    def for_identity(self) -> tuple[Any, Any]:
        """Returns the options that make another job, and those that apply only to the items without a result."""
        limits = {**self.limits(), "deadline_minutes": self.deadline_minutes}
        unset: dict[str, Any] = dict.fromkeys([*limits, "priority"])
        terms = replace(self, **unset).for_agent()
        return sorted(terms.items()), sorted(limits.items())

    def for_command(self) -> list[str]:
        return [
            f"--{name.replace('_', '-')}={value}{'s' if name == 'time' and not isinstance(value, str) else ''}"
            for name, value in self.limits().items()
        ]


class Submitter:
    """Submits campaigns with one set of options. The constructor raises `AskeeError` if the agent refuses the options."""

    def __init__(self, options: Options) -> None:
        self.agent = Agent(select_socket(options.host, options.data, options.control))
        self._options = options.for_agent()
        status = self.agent.ask("GET", "/v1/status?peers=0")
        features = status.get("features", ())
        self.node = status.get("node")
        if options.admit is not None and "admission" not in features:
            raise AskeeError(
                "askee/older-agent", "the agent is too old for admit=: update Askee, and restart the agent"
            )
        #: What the agent resolved the options to.
        self.plan = self._post("/v1/runs/plan", self._options)
        self._is_idempotent = "idempotency" in features
        self._has_jobs = "jobs" in features
        #: Whether the agent has what a later run of the script needs to continue the job.
        self.can_continue = self._is_idempotent and self._has_jobs
        if options.idempotency_key is not None and not self._is_idempotent:
            raise AskeeError(
                "askee/older-agent",
                "the agent is too old for idempotency_key=: update Askee, and restart the agent",
            )
        self._key = secrets.token_hex() if options.idempotency_key is None else options.idempotency_key
        self._inline_bytes = 0
        self._uploaded: set[str] = set()
        self._planned_at = time.monotonic()
        self._repeated_key: str | None = None

    def for_next_round(self) -> Submitter | None:
        """Returns an independent submitter with this one's plan, or None if the plan is too old."""
        if time.monotonic() - self._planned_at > _PLAN_SECONDS:
            return None
        other = copy.copy(self)
        other._key, other._inline_bytes, other._uploaded = secrets.token_hex(), 0, set()
        return other

    def for_repeating(self, submitted: Any) -> Submitter:
        """Returns an independent submitter that stores the data of a submission again, and creates no campaign."""
        other = copy.copy(self)
        other._repeated_key, other._inline_bytes, other._uploaded = submitted["idempotencyKey"], 0, set()
        return other

    def content(self, content: bytes) -> Any:
        """Returns content as the next request refers to it. Small content is inline, which is far faster than an upload."""
        if len(content) > min(self.plan["inlineBytes"], self.plan["inlineTotalBytes"] - self._inline_bytes):
            return self.upload(content)
        self._inline_bytes += len(content)
        return {"base64": base64.b64encode(content).decode()}

    def upload(self, content: bytes) -> str:
        digest = hashlib.sha256(content).hexdigest()
        if digest not in self._uploaded:
            self.agent.read("POST", f"/v1/blocks/{digest}", content)
            self._uploaded.add(digest)
        return digest

    def submit(
        self,
        work: Any = None,
        job: str | None = None,
        names: Sequence[str | None] = (),
        record: Callable[[str], None] | None = None,
        **fields: Any,
    ) -> Any:
        """
        Submits a campaign once, even if the response is lost. An agent without idempotency keys gets one attempt.

        :param work: identifies the work, if `fields` differ between two runs of one script
        :param job: the id of the job's first campaign, whose priority and hold this one inherits
        :param names: a name for each task. A task replaces the job's earlier task with its name
        :param record: called with the idempotency key, before the request
        """
        self._inline_bytes = 0
        self._uploaded.clear()
        body = {"options": self._options, **fields}
        if self._has_jobs:
            body["job"] = {}
            with contextlib.suppress(OSError, KeyError):
                body["job"]["owner"] = getpass.getuser()
            if job is not None:
                body["job"]["id"] = job
                body["options"] = {name: value for name, value in self._options.items() if name != "priority"}
            if names:
                body["taskNames"] = names
        if self._is_idempotent:
            # The work is part of the key, so a key that is used again never returns the results of other work.
            key = (
                self._repeated_key
                or hashlib.sha256(
                    json.dumps([self._key, self._options, work or fields], sort_keys=True).encode()
                ).hexdigest()
            )
            if record is not None:
                record(key)
            submitted = self._post_across_restarts("/v1/runs", {**body, "idempotencyKey": key})
            submitted["idempotencyKey"] = key
        else:
            submitted = self._post("/v1/runs", body)
        for note in submitted.get("notes", ()):
            if _ADAPTIVE_ADVICE in note:
                if _has_advised.is_set():
                    continue
                _has_advised.set()
            _LOG.warning("%s", with_keywords(note))
        return submitted

    def _post_across_restarts(self, path: str, body: Any) -> Any:
        deadline = None
        while True:
            try:
                return self._post(path, body)
            except AskeeError as error:
                if error.code not in ("client/cut", "client/unreachable") or (
                    deadline is not None and time.monotonic() > deadline
                ):
                    raise
            if deadline is None:
                deadline = time.monotonic() + _RESTART_SECONDS
                _LOG.warning(
                    "The agent has stopped. The submission continues if you restart it within five minutes: askee agent"
                )
            time.sleep(_POLL_SECONDS)

    def _post(self, path: str, body: Any) -> Any:
        try:
            return self.agent.ask("POST", path, body)
        except AskeeError as error:
            if error.code == "control/not-found":
                raise AskeeError(
                    "askee/older-agent",
                    "the agent is older than this package: update Askee, and restart the agent",
                ) from None
            code = "wasi/input" if error.code == "job/input" else re.sub("^job/", "askee/", error.code)
            raise AskeeError(code, str(error)) from None
