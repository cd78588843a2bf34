"""
A job's `Options`, and the `Submitter` that sends its campaigns to the agent with them.

The agent resolves all defaults and limits, encodes the inputs and words the advice. A `Submitter` first asks
it for a plan: the options as it resolves them, and the limits of a submission. The caller then passes each
input through `content` or `upload`, and ends with `submit`. Each submission has an idempotency key, by which
the agent recognizes a repeated request, so that a retry creates no second campaign.
"""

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
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, cast

from .._agent import Agent, older_agent
from .._errors import AskeeError, with_keywords
from .._inputs import listed
from .api import Joined, Phrase, Plan, Question, Submission
from .remote import select_socket

#: Text such as "1h30m", a number of seconds, or a timedelta.
Duration = str | float | datetime.timedelta
#: Stores a submission's data, and returns its fields and its tasks.
_Upload = Callable[["Submitter"], tuple[Mapping[str, object], Sequence[Mapping[str, object]]]]

COMPARE_SECONDS = 60.0
#: How long the rounds of one job reuse the agent's plan. The agent checks each submission anyway.
_PLAN_SECONDS = 5.0
_LOG = logging.getLogger("askee")
#: The part of a note by which the agent advises `assurance="adaptive"`.
_ADAPTIVE_ADVICE = {"option": "assurance", "value": "adaptive"}
#: Set once that advice is logged. A process logs it only once, because it may run many jobs in a loop.
_has_advised = threading.Event()
#: The options that the agent applies, besides the limits of a task.
_AGENT_OPTIONS = (
    "name",
    "priority",
    "deadline_minutes",
    "admit",
    "invitation",
    "purpose",
    "kind",
    "f",
    "engines",
    "assurance",
    "referee",
    "referee_budget",
)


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
    absent: Sequence[str | os.PathLike[str]] = ()
    #: Modules, or their names.
    modules: Sequence[Any] = ()
    exclude_modules: Sequence[Any] = ()
    runtime: str | os.PathLike[str] | None = None
    snapshot: bool = True
    local: bool = False
    batch_size: int | None = None
    progress: bool = True
    compare: str | bool = "error"
    compare_seconds: float = COMPARE_SECONDS
    max_workers: int | None = None
    initializer: Callable[..., object] | None = None
    initargs: Sequence[object] = ()

    def __post_init__(self) -> None:
        # The class is frozen, so normalized values are set with `object.__setattr__`.
        if isinstance(self.compare, bool):
            object.__setattr__(self, "compare", "error" if self.compare else "off")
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
        for name in ("files", "absent", "modules", "exclude_modules"):
            object.__setattr__(self, name, listed(name, getattr(self, name)))
        if self.batch_size is not None and self.batch_size < 1:
            raise AskeeError("askee/limit", f"batch_size: expected at least 1, received {self.batch_size}")

    def limits(self) -> dict[str, object]:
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
        return _without_none(limits)

    def for_agent(self) -> dict[str, object]:
        """Returns the options that the agent applies, by their names in its API."""
        options = {name: getattr(self, name) for name in _AGENT_OPTIONS}
        return _in_camel_case({**_without_none(options), **self.limits()})

    def for_command(self) -> list[str]:
        """Returns the limits as options of `askee run`, such as `["--time=90s", "--memory-mb=512"]`."""
        words = []
        for name, value in self.limits().items():
            unit = "s" if name == "time" and not isinstance(value, str) else ""
            words.append(f"--{name.replace('_', '-')}={value}{unit}")
        return words


class Submitter:
    """Submits campaigns with one set of options. The constructor raises `AskeeError` if those are refused."""

    def __init__(self, options: Options) -> None:
        self.agent = Agent(select_socket(options.host, options.data, options.control))
        self._options = options.for_agent()
        self.plan: Plan = self._post("/v1/runs/plan", self._options)
        if "peers" not in self.plan:
            raise older_agent()
        _log_notes(self.plan.get("notes", ()))
        self._planned_at = time.monotonic()
        #: The idempotency key of each submission is derived from this one.
        self._base_key = secrets.token_hex() if options.idempotency_key is None else options.idempotency_key
        #: The size of the next submission's inline content, and the digests of its uploads.
        self._inline_bytes = 0
        self._uploaded: set[str] = set()

    def for_next_round(self) -> Submitter | None:
        """Returns an independent submitter with this one's plan, or None if the plan is too old."""
        if time.monotonic() - self._planned_at > _PLAN_SECONDS:
            return None
        other = self._copy()
        other._base_key = secrets.token_hex()
        return other

    def _copy(self) -> Submitter:
        other = copy.copy(self)
        other._inline_bytes = 0
        other._uploaded = set()
        return other

    def content(self, content: bytes) -> object:
        """Returns the JSON for content in the next submission: the content if it is small, or its digest."""
        # Inline content is far faster than an upload.
        remaining_bytes = self.plan["inlineTotalBytes"] - self._inline_bytes
        if len(content) > min(self.plan["inlineBytes"], remaining_bytes):
            return self.upload(content)
        self._inline_bytes += len(content)
        return {"base64": base64.b64encode(content).decode()}

    def upload(self, content: bytes) -> str:
        """Stores content in the agent, and returns its digest."""
        digest = hashlib.sha256(content).hexdigest()
        if digest not in self._uploaded:
            self.agent.read("POST", f"/v1/blocks/{digest}", content)
            self._uploaded.add(digest)
        return digest

    def join(self, request: Mapping[str, object]) -> Joined | Question:
        response: Joined | Question = self._post("/v1/runs/join", {**request, "options": self._options})
        return response

    def submit(self, work: object, job: str | None, fields: Mapping[str, object]) -> Submission:
        """
        Submits a campaign once, even if the response is lost.

        :param work: a JSON value from which the idempotency key is derived. It must be the same in each run
            of the script
        :param job: the id of the job's first campaign, whose priority and hold this one inherits
        :param fields: the program, the tasks and the other fields of `POST /v1/runs`
        """
        # Any further content belongs to the next submission.
        self._inline_bytes = 0
        self._uploaded.clear()
        # A user may pass the same `idempotency_key=` with other work, which must not get the earlier results.
        text = json.dumps([self._base_key, self._options, work], sort_keys=True)
        key = hashlib.sha256(text.encode()).hexdigest()
        # A later campaign inherits the job's priority, which may have changed since.
        options = {name: value for name, value in self._options.items() if not job or name != "priority"}
        own_labels = cast(Mapping[str, object], fields.get("job", {}))
        labels = _without_none({**own_labels, "id": job, "owner": find_owner()})
        body = {**fields, "options": options, "job": labels, "idempotencyKey": key}
        submitted: Submission = self._post("/v1/runs", body)
        submitted["idempotencyKey"] = key
        _log_notes(submitted.get("notes", ()))
        return submitted

    def repeat(self, submitted: Submission, upload: _Upload) -> None:
        """Stores a submission's data again. The agent knows its key, and so creates no second campaign."""
        fields, tasks = upload(self._copy())
        repeated = {"options": self._options, "idempotencyKey": submitted["idempotencyKey"]}
        self._post("/v1/runs", {**fields, **repeated, "tasks": tasks})

    def _post(self, path: str, body: object) -> Any:
        """Returns the parsed response. Errors get the codes that this package documents."""
        try:
            return self.agent.ask("POST", path, body)
        except AskeeError as error:
            raise AskeeError(_documented_code(error.code), str(error)) from None


def find_owner() -> str | None:
    """Returns None if the user has no name, as in some containers."""
    with contextlib.suppress(OSError):
        return getpass.getuser()
    return None


def _documented_code(agent_code: str) -> str:
    """Translates an error code of the agent, such as `job/limit`, to this package's `askee/limit`."""
    if agent_code == "job/input":
        return "wasi/input"
    return re.sub("^job/", "askee/", agent_code)


def _without_none(options: Mapping[str, object]) -> dict[str, object]:
    return {name: value for name, value in options.items() if value is not None}


def _in_camel_case(options: Mapping[str, object]) -> dict[str, object]:
    """Turns a name such as `memory_mb` into `memoryMb`."""
    return {re.sub("_(.)", lambda match: match[1].upper(), name): value for name, value in options.items()}


def _log_notes(notes: Sequence[Phrase]) -> None:
    for note in notes:
        # A note is a sequence of texts and mentions of options.
        if _ADAPTIVE_ADVICE in note:
            if _has_advised.is_set():
                continue
            _has_advised.set()
        _LOG.warning("%s", with_keywords(note))
