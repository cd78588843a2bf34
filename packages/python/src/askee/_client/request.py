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
from typing import Any, Union

from .._agent import Agent, assert_supported
from .._errors import AskeeError, with_keywords
from .._inputs import listed
from .api import Phrase, Plan, Status, Submission
from .remote import select_socket

#: Text such as "1h30m", a number of seconds, or a timedelta.
Duration = Union[str, float, datetime.timedelta]
#: Names and values of options, sorted by name.
_SortedOptions = list[tuple[str, object]]

COMPARE_SECONDS = 60.0
#: The codes of the errors that occur while the agent restarts.
RESTART_ERRORS = ("client/cut", "client/unreachable")
#: How long a submission waits for the agent to come back, which is enough for an upgrade or a reboot.
_RESTART_SECONDS = 300.0
_POLL_SECONDS = 0.5
#: How long the rounds of one job reuse the agent's plan. The agent checks each submission anyway.
_PLAN_SECONDS = 5.0
_LOG = logging.getLogger("askee")
#: The part of a note by which the agent advises `assurance="adaptive"`.
_ADAPTIVE_ADVICE = {"option": "assurance", "value": "adaptive"}
#: Set once that advice is logged. A process logs it only once, because it may run many jobs in a loop.
_has_advised = threading.Event()
#: The options for the agent that define a job. With other values, a script starts another job.
_DEFINING_OPTIONS = (
    "name",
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
    #: Modules, or their names.
    modules: Sequence[Any] = ()
    exclude_modules: Sequence[Any] = ()
    runtime: str | os.PathLike[str] | None = None
    snapshot: bool = True
    local: bool = False
    batch_size: int | None = None
    progress: bool = True
    compare: str | bool = "warn"
    compare_seconds: float = COMPARE_SECONDS
    max_workers: int | None = None
    initializer: Callable[..., object] | None = None
    initargs: Sequence[object] = ()

    def __post_init__(self) -> None:
        # The class is frozen, so normalized values are set with `object.__setattr__`.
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
        for name in ("files", "modules", "exclude_modules"):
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
        options = {name: getattr(self, name) for name in (*_DEFINING_OPTIONS, "priority", "deadline_minutes")}
        return _in_camel_case({**_without_none(options), **self.limits()})

    def for_identity(self) -> tuple[_SortedOptions, _SortedOptions]:
        """
        Returns the options that define the job, and separately its limits.

        A later run of the script with other limits continues the job, and applies them to unfinished items.
        """
        defining = _in_camel_case(_without_none({name: getattr(self, name) for name in _DEFINING_OPTIONS}))
        limits = {**self.limits(), "deadline_minutes": self.deadline_minutes}
        return sorted(defining.items()), sorted(limits.items())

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
        status: Status = self.agent.ask("GET", "/v1/status?peers=0")
        assert_supported(status)
        self.node = status.get("node")
        self.plan: Plan = self._post("/v1/runs/plan", self._options)
        self._planned_at = time.monotonic()
        #: The idempotency key of each submission is derived from this one.
        self._base_key = secrets.token_hex() if options.idempotency_key is None else options.idempotency_key
        #: The key of an earlier submission, if this submitter only repeats that one.
        self._repeated_key: str | None = None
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

    def for_repeating(self, submitted: Submission) -> Submitter:
        """Returns an independent submitter that stores a submission's data again, but creates no campaign."""
        other = self._copy()
        other._repeated_key = submitted["idempotencyKey"]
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

    def submit(
        self,
        work: object = None,
        job: str | None = None,
        names: Sequence[str | None] = (),
        record: Callable[[str], None] | None = None,
        **fields: object,
    ) -> Submission:
        """
        Submits a campaign once, even if the response is lost.

        :param work: a JSON value from which the idempotency key is derived. It must be the same in each run
            of the script. By default, `fields` is used
        :param job: the id of the job's first campaign, whose priority and hold this one inherits
        :param names: a name for each task. A task replaces the job's earlier task with its name
        :param record: called with the idempotency key, before the request
        :param fields: the program, the tasks and the other fields of `POST /v1/runs`
        """
        # Any further content belongs to the next submission.
        self._inline_bytes = 0
        self._uploaded.clear()
        body = {"options": self._options, **fields, **self._job_fields(job, names)}
        key = self._idempotency_key(work or fields)
        if record is not None:
            record(key)
        submitted = self._submit_across_restarts({**body, "idempotencyKey": key})
        submitted["idempotencyKey"] = key
        _log_notes(submitted.get("notes", ()))
        return submitted

    def _job_fields(self, job: str | None, names: Sequence[str | None]) -> dict[str, object]:
        """Returns the fields of a submission that make its campaign a part of a job."""
        labels: dict[str, str] = {}
        # `getuser` raises if the user has no name, as in some containers. The job then has no owner.
        with contextlib.suppress(OSError, KeyError):
            labels["owner"] = getpass.getuser()
        fields: dict[str, object] = {"job": labels}
        if job is not None:
            labels["id"] = job
            # The campaign inherits the job's priority, which may have changed since.
            fields["options"] = {name: value for name, value in self._options.items() if name != "priority"}
        if names:
            fields["taskNames"] = names
        return fields

    def _idempotency_key(self, work: object) -> str:
        if self._repeated_key:
            # The agent knows this key, and therefore creates no second campaign.
            return self._repeated_key
        # A user may pass the same `idempotency_key=` with other work, which must not get the earlier results.
        text = json.dumps([self._base_key, self._options, work], sort_keys=True)
        return hashlib.sha256(text.encode()).hexdigest()

    def _submit_across_restarts(self, body: object) -> Submission:
        """Posts a submission. If the agent is down, retries for `_RESTART_SECONDS` from the first failure."""
        deadline: float | None = None
        while True:
            try:
                submitted: Submission = self._post("/v1/runs", body)
                return submitted
            except AskeeError as error:
                is_overdue = deadline is not None and time.monotonic() > deadline
                if error.code not in RESTART_ERRORS or is_overdue:
                    raise
            if deadline is None:
                deadline = time.monotonic() + _RESTART_SECONDS
                _LOG.warning(
                    "The agent has stopped. The submission continues if you restart it within five minutes: "
                    "askee agent"
                )
            time.sleep(_POLL_SECONDS)

    def _post(self, path: str, body: object) -> Any:
        """Returns the parsed response. Errors get the codes that this package documents."""
        try:
            return self.agent.ask("POST", path, body)
        except AskeeError as error:
            raise AskeeError(_documented_code(error.code), str(error)) from None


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
