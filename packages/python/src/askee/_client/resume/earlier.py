"""
Reads those results of an earlier run's campaign that can be reused.

`EarlierCampaign` is what the ledger and the agent know about such a campaign. `Reused` waits for its tasks,
and sorts the wanted items into results for the script and rejections, which its caller sends again.

A run may change a campaign only after it has *taken over* the campaign's job. Until then it *follows* the
job, which may turn out to belong to a run with other items (see `continuation.py`).
"""

import contextlib
import enum
import threading
from collections.abc import Callable, Mapping
from concurrent.futures import FIRST_COMPLETED, Future, InvalidStateError, wait
from dataclasses import dataclass

from ..._agent import Agent
from ..._campaign import Campaign, Result
from ..._errors import AskeeError, ignoring
from ..._guest.random import SHARED_DRAWS
from ..._guest.wire import CALL_RAISED
from ..api import CampaignOverview, TaskOverview
from ..interrupts import track
from ..positions import Positions
from .ledger import Part

#: The error codes for a campaign that the agent no longer has.
GONE = ("control/not-found", "compute/unknown-campaign")

#: Returns a result for each item of a task, given their present positions.
Decoder = Callable[[Result, Positions], "list[Result]"]


class Rejection(enum.Enum):
    """Why an item that was sent before is sent again. Each value follows "because of" in a notice."""

    NO_VALUE = "a failure"
    RANDOM = "unseeded random numbers"
    DATED = "reading the clock"


@dataclass(eq=False)
class EarlierCampaign:
    """A campaign of an earlier run that the agent still has."""

    id: str
    #: The ledger's record of the submission.
    part: Part
    overview: CampaignOverview
    #: The positions that the job gave to each task's items when the present run found it.
    positions: list[Positions]
    #: Whether a run has received all results of the job, including this campaign's.
    is_received: bool
    #: Whether the present list of items begins with the list that the earlier run had.
    is_extended: bool = False
    #: Whether it has lost data or has other limits, so that its unfinished tasks must be sent again.
    is_outdated: bool = False
    #: Whether it belongs to another job, so that the present run can use only a copy of its finished tasks.
    is_foreign: bool = False
    #: Whether its job is known to be the present run's. Until then, the run only reads it.
    is_taken_over: bool = False
    #: Whether a `Reused` has begun to read the campaign before the takeover.
    is_followed: bool = False
    #: Whether the present run has read a task in which a call raised an exception.
    has_call_raised: bool = False

    @property
    def job_id(self) -> str:
        return self.overview.get("job", {}).get("id", self.id)

    @property
    def is_running(self) -> bool:
        return self.overview["state"] == "running"

    @property
    def submission(self) -> dict[str, object]:
        """What a `Campaign` needs of the agent's response to the submission."""
        return {"id": self.id, "kind": self.overview.get("job", {}).get("format", "program"), "advice": {}}

    def usable_tasks(self) -> list[int]:
        """Returns the indexes of the tasks that have a result or may get one."""
        may_finish = self.is_running and not self.is_outdated and not self.is_foreign
        return [task["index"] for task in self.overview["tasks"] if _is_usable(task, may_finish)]

    def take_over(self, agent: Agent) -> None:
        """Lets the present run change the campaign, and makes the changes that had to wait until now."""
        self.is_taken_over = True
        self.excuse_exceptions(agent)
        if self.is_running and self.is_outdated:
            request = {"reason": "replaced by a later run of its script", "outputs": "omitted"}
            with ignoring("compute/over"):
                agent.ask("POST", f"/v1/campaigns/{self.id}/cancel", request)
            self.overview = agent.ask("GET", f"/v1/campaigns/{self.id}/overview")
        if self.is_running and self.is_followed:
            # `Campaign` has tracked it as one that Ctrl-C spares. From now on, Ctrl-C cancels the campaign.
            track(self.id, agent, runs_function=True)

    def excuse_exceptions(self, agent: Agent) -> None:
        """
        Tells the agent's queue not to count a task as failed because one of its calls raised an exception.

        The present run either sends such a call again, or no longer wants its result.
        """
        if self.is_taken_over and self.has_call_raised:
            with contextlib.suppress(AskeeError):
                agent.ask("POST", f"/v1/campaigns/{self.id}/annotate", {"job": {"okExit": [CALL_RAISED]}})


def is_dated(result: Result, code_reads_clock: bool) -> bool:
    """Whether a result depends on the date. The source text decides only if the task's report cannot tell."""
    return code_reads_clock if result._read_date is None else result._read_date


def _is_usable(task: TaskOverview, may_finish: bool) -> bool:
    """Whether a task has ended without a trap, or can still get a result if the campaign `may_finish`."""
    if task["result"]:
        return task["result"]["trap"] is None
    return may_finish and task["state"] != "undecidable"


class Reused:
    """Reads the results that a group needs from an earlier campaign."""

    def __init__(
        self,
        agent: Agent,
        earlier: EarlierCampaign,
        wanted: Mapping[int, Positions],
        seed: int,
        code_reads_clock: bool,
        runs_function: bool,
    ) -> None:
        """
        Prepares to read the campaign, without waiting for it.

        :param seed: what the present run's unseeded random numbers derive from
        :param code_reads_clock: whether the source text seems to read the clock
        :param runs_function: False for a compiled program
        """
        #: By the index of a task, the present position of each of its items, or None for an unwanted one.
        self.wanted = wanted
        #: The items that must be sent again, by position.
        self.rejected: dict[int, Rejection] = {}
        #: The indexes of the tasks from which a result was reused.
        self.used_tasks: set[int] = set()
        #: Whether the campaign was running when this run found it.
        self.is_running = earlier.is_running
        #: True until the first call of `next_results`.
        self.is_unread = True
        self.has_same_seed = earlier.part.seed == seed
        task_count = len(earlier.part.tasks)
        earlier.is_followed = not earlier.is_taken_over
        # Ctrl-C cancels the campaigns that are tracked as a function's.
        may_cancel = runs_function and earlier.is_taken_over
        # Reading results needs the number of inputs, but not their content.
        self.campaign = Campaign(agent, earlier.submission, [b""] * task_count, may_cancel, only=wanted)
        self._agent = agent
        self._earlier = earlier
        self._code_reads_clock = code_reads_clock
        self._runs_function = runs_function
        #: A signal without a value. `cancel` completes it to end the wait for a followed campaign.
        self._abandoned: Future[Result | None] = Future()
        self._awaited_tasks = set(wanted)
        #: Whether the campaign may go on after the last wanted task, with tasks for other items.
        self._may_outlast_wanted = earlier.is_running and len(wanted) < task_count

    def next_results(self, decode: Decoder) -> list[Result] | None:
        """
        Waits for a task, returns those of its results that are reused, and adds the others to `rejected`.

        Returns None after the last task. Only then is `rejected` complete.
        """
        self.is_unread = False
        task = self._next_task()
        if task is None:
            self._finish()
            return None
        self._awaited_tasks.discard(task.index)
        if self._runs_function and task._exit_code == CALL_RAISED:
            self._earlier.has_call_raised = True
        return self._accept_or_reject(task, decode(task, self.wanted[task.index]))

    def cancel(self, reason: str) -> None:
        """Cancels the campaign, or only ends the wait if it may be another run's. Thread-safe."""
        if self._earlier.is_taken_over:
            with ignoring("compute/over"):
                self.campaign.cancel(reason)
        elif self.is_running:
            with contextlib.suppress(InvalidStateError):
                self._abandoned.set_result(None)

    def _accept_or_reject(self, task: Result, decoded: list[Result]) -> list[Result]:
        """Returns the task's wanted results that can be reused, and adds the others to `rejected`."""
        positions = self.wanted[task.index]
        sent_items = self._earlier.part.tasks[task.index]
        # `_is_own_failure` is False only if the campaign ended before the task had a result. If that happened
        # during this run, as after a cancellation, the script gets the errors and nothing is sent again.
        was_ended_meanwhile = self.is_running and not task._is_own_failure
        results = []
        for result, position, sent in zip(decoded, positions, sent_items):
            if position is None:
                continue
            rejection = None if was_ended_meanwhile else self._find_rejection(result, sent.position)
            if rejection is None:
                results.append(result)
                self.used_tasks.add(task.index)
            else:
                self.rejected[position] = rejection
        return results

    def _next_task(self) -> Result | None:
        """Returns None if no wanted task will come, also because the agent no longer has the campaign."""
        if self._abandoned.done():
            return None
        if self._may_outlast_wanted and not self._awaited_tasks:
            return None
        with ignoring(*GONE):
            if self.is_running and not self._earlier.is_taken_over:
                return self._wait_unless_abandoned()
            return self.campaign.next_update()
        return None

    def _wait_unless_abandoned(self) -> Result | None:
        """
        Returns the campaign's next update, or None as soon as `cancel` abandons the wait.

        `next_update` blocks until a result arrives, so it runs in another thread.
        """
        update: Future[Result | None] = Future()

        def read() -> None:
            try:
                update.set_result(self.campaign.next_update())
            except Exception as error:
                update.set_exception(error)

        threading.Thread(target=read, daemon=True).start()
        wait([update, self._abandoned], return_when=FIRST_COMPLETED)
        return update.result() if update.done() else None

    def _find_rejection(self, result: Result, earlier_position: int) -> Rejection | None:
        """Returns why an item must be sent again, or None if its result can be reused."""
        if result.error is not None:
            return Rejection.NO_VALUE
        # A result that depends on the date serves only to complete an interrupted run.
        if self._earlier.is_received and is_dated(result, self._code_reads_clock):
            return Rejection.DATED
        if result._draws and not self._can_keep_draws(result, earlier_position):
            return Rejection.RANDOM
        return None

    def _can_keep_draws(self, result: Result, earlier_position: int) -> bool:
        """Whether the unseeded random numbers behind a result still serve for its item."""
        # The numbers depend on the item's position, and on the seed, which changes with the list of items.
        if result.index != earlier_position:
            return False
        if self.has_same_seed:
            return True
        # Appending items keeps the numbers that each call drew, but not the initializer's shared ones.
        return self._earlier.is_extended and result._draws != SHARED_DRAWS

    def _finish(self) -> None:
        """Stops reading, rejects the items of the tasks that never arrived, and updates the job's labels."""
        self.campaign._stop_following()
        for task in sorted(self._awaited_tasks):
            positions = [position for position in self.wanted[task] if position is not None]
            self.rejected.update(dict.fromkeys(positions, Rejection.NO_VALUE))
        self._awaited_tasks.clear()
        self._earlier.excuse_exceptions(self._agent)
