"""
Sends the inputs of a compiled program, and yields their results. (`calls.py` does this for a function.)

`ProgramResults` looks like one `Campaign` to the script, but may read several. It first yields the results
that earlier runs of the script have left, and then those of the inputs that this run has sent.
"""

import collections
import datetime
import os
import time
import warnings
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import cast

from .._agent import local_path
from .._campaign import Campaign, Result
from .._errors import AskeeError, escape_controls
from .._inputs import Input, read_common, read_file, read_input, same_name_error
from .._shipping.files import modification_times, order_by_time, state_of
from .group_campaigns import GroupCampaigns
from .helper import ask
from .positions import Positions
from .progress import Progress
from .rejections import mark_checked, store_rejections
from .request import Options, Submitter
from .resume.continuation import Continuation, Group
from .resume.fingerprint import digest_of
from .sent_files import UnsentPaths

#: Warnings name the script's line, whichever of this package's functions lie between.
_PACKAGE_FOLDER = str(Path(__file__).parents[1])
#: For each program, the end of the time that its tasks have.
_reserved_until: dict[str, float] = {}


class ProgramResults(Campaign):
    def __init__(
        self,
        program: str | os.PathLike[str] | bytes,
        inputs: Sequence[Input],
        words: Sequence[str],
        placeholder: str,
        options: Options,
    ) -> None:
        """Sends the inputs that no earlier run has sent. The arguments are those of `askee.map`."""
        submitter = Submitter(options)
        self._module = program if isinstance(program, bytes) else read_file(program)
        self._name = "program" if isinstance(program, bytes) else Path(program).name.removesuffix(".wasm")
        self._common = read_common(options.files)
        self._unsent_paths = UnsentPaths(options.files, options.absent, is_program=True)
        self._common_times = modification_times({Path(one).name: local_path(one) for one in options.files})
        #: A submission that is repeated must have the same inputs.
        self._date = _reserve_seconds(self._name, len(inputs))
        is_remote = options.host or os.environ.get("ASKEE_HOST")
        #: None stands for the agent's time zone.
        self._zone: str | None = os.environ.get("TZ") or (ask("zone") if is_remote else None)
        self._words = words
        self._placeholder = placeholder
        _check_count(len(inputs), submitter.plan["maxTasks"])
        # `only=()` keeps this object out of the report after Ctrl-C, which lists the real campaigns.
        super().__init__(submitter.agent, {"id": "", "kind": "program"}, inputs, only=())
        self._continuation = Continuation(options, is_whole_job=True)
        self._campaigns = GroupCampaigns(self._continuation, submitter, runs_function=False)
        #: The campaigns of this run that remain to be read, each with the positions of its inputs.
        self._sent: collections.deque[tuple[Campaign, list[int]]] = collections.deque()

        group = self._identify()
        self._send(list(range(len(inputs))) if group is None else self._campaigns.join(group))
        self.progress = Progress(len(inputs), options.progress)

    def cancel(self, reason: str = "cancelled in Python") -> None:
        """Cancels the remaining work. Results that were already accepted are kept."""
        self._campaigns.cancel(reason)

    def _schedule(self, change: dict[str, int]) -> None:
        self._campaigns.schedule(change)

    def _identify(self) -> Group | None:
        """Returns the digests by which a later run recognizes the inputs, if it can."""
        sources = [local_path(one) for one in self._inputs if not isinstance(one, (str, bytes))]
        # A pipe can be read only once.
        if not self._continuation.applies() or not all(path.is_file() for path in sources):
            return None
        # A module names each function that it imports.
        reads_times = b"_filestat_get" in self._module

        def order_of(given: Input) -> list[tuple[str, int]]:
            times = self._common_times | self._own_times(given)
            return order_by_time(times) if reads_times and len(times) > 1 else []

        digests = {
            position: digest_of(self._file_name(one), state_of(read_input(one)), *order_of(one))
            for position, one in enumerate(self._inputs)
        }
        common = [(path, state_of(content)) for path, content in self._common.items()]
        command = self._name, self._words, self._placeholder
        context = digest_of(state_of(self._module), command, common, self._zone)
        return Group(digests, context, sources=sources)

    def _file_name(self, given: Input) -> str | None:
        """Returns the name of an input's file in its task, or None if it is the standard input."""
        if not any(self._placeholder in word for word in self._words):
            return None
        return "input" if isinstance(given, (str, bytes)) else Path(given).name

    def _own_times(self, given: Input) -> dict[str, float]:
        file = self._file_name(given)
        if file is None or isinstance(given, (str, bytes)):
            return {}
        return modification_times({file: local_path(given)})

    def _send(self, positions: list[int]) -> None:
        self._campaigns.send(positions, self._post)
        self.id = cast(str, self._continuation.id)

    def _post(self, positions: list[int]) -> Campaign:
        submitter = self._campaigns.submitter
        fields, tasks = self._upload(submitter, positions)
        placed = [([position], task) for position, task in zip(positions, tasks)]
        # The times are no part of the work, which an idempotency key identifies in every process.
        work = [{**one, "date": None, "modified": None} for one in (fields, *tasks)]
        labels = {"unchecked": self._unsent_paths.describe_sender()}
        submitted = self._campaigns.submit([work, positions], {**fields, "job": labels}, placed)
        for text in submitted["warnings"]:
            warnings.warn(
                escape_controls(f"{self._name}: {text}"), skip_file_prefixes=(_PACKAGE_FOLDER,), stacklevel=2
            )
        campaign = Campaign(submitter.agent, submitted, [self._inputs[at] for at in positions])
        campaign._resend = lambda: submitter.repeat(submitted, lambda other: self._upload(other, positions))
        self._sent.append((campaign, positions))
        return campaign

    def _upload(
        self, submitter: Submitter, positions: list[int]
    ) -> tuple[dict[str, object], list[dict[str, object]]]:
        """Stores the program and the large inputs. Returns the fields and the tasks of their submission."""
        files = {path: submitter.content(content) for path, content in self._common.items()}
        tasks = [self._describe_task(submitter, self._inputs[position]) for position in positions]
        program = submitter.upload(self._module)
        times: dict[str, object] = {"date": self._date, "modified": self._common_times}
        if self._zone:
            times["zone"] = self._zone
        return {"program": program, "args": [self._name, *self._words], "files": files, **times}, tasks

    def _describe_task(self, submitter: Submitter, given: Input) -> dict[str, object]:
        content, file = submitter.content(read_input(given)), self._file_name(given)
        if file is None:
            return {"stdin": content}
        if file in self._common:
            raise same_name_error(file)
        words = [word.replace(self._placeholder, file) for word in self._words]
        return {"args": [self._name, *words], "files": {file: content}, "modified": self._own_times(given)}

    def _follow(self) -> Iterator[Result]:
        """Yields the remaining results. After an interruption, `Campaign.next_update` calls it again."""
        campaigns = self._campaigns
        while campaigns.rejected or campaigns.reused or self._sent:
            if campaigns.rejected and self._continuation.is_cancelled:
                position, _ = campaigns.rejected.popitem()
                yield Result(position, self._inputs[position], error="cancelled", _is_own_failure=False)
            elif campaigns.should_resend_now():
                self._send(sorted(campaigns.rejected))
                campaigns.rejected.clear()
            elif campaigns.reused:
                yield from self._check(campaigns.receive_reused(self._place, self.progress))
            else:
                campaign, positions = self._sent[0]
                campaign.progress = self.progress
                while (task := campaign.next_update()) is not None:
                    yield from self._check(self._place(task, [positions[task.index]]))
                self._sent.popleft()
        mark_checked(campaigns.all)

    def _check(self, results: list[Result]) -> list[Result]:
        """Rejects the results whose tasks lacked a path that this computer has."""
        checked = [self._unsent_paths.check(one, self._file_name(one.input)) for one in results]
        store_rejections(self._campaigns.submitter.agent, checked)
        return checked

    def _place(self, task: Result, positions: Positions) -> list[Result]:
        """Returns the result of a task's only input, with the index that it has in this run."""
        return [replace(task, index=at, input=self._inputs[at]) for at in positions if at is not None]


def _check_count(count: int, limit: int) -> None:
    if count == 0:
        raise AskeeError("askee/no-inputs", "there are no inputs: the program would never run")
    if count > limit:
        text = f"there are {count} inputs, but one call takes at most {limit}: call map for each part"
        raise AskeeError("askee/too-many-inputs", text)


def _reserve_seconds(program: str, count: int) -> float:
    """Returns the date of a job's first task in milliseconds, so that no round repeats a `time(NULL)`."""
    now = time.time()
    last_today = datetime.datetime.combine(datetime.date.fromtimestamp(now), datetime.time.max).timestamp()
    first = min(max(now, _reserved_until.get(program, now)), last_today)
    _reserved_until[program] = min(first + count, last_today)
    return first * 1000
