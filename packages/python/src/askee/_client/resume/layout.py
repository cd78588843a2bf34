"""
Tracks which task of a job has the item at each position.

A later run may reorder, drop or resend items, so their positions change after their tasks were sent. The
changes are collected here, and `Layout.publish` sends them to the agent as the names of the tasks, such as
`0-2,x3,9` (see `positions`). The agent can then return the job's results in order without the script.
"""

from collections.abc import Container, Iterable, Sequence
from typing import NamedTuple

from ..._agent import Agent
from ..._errors import ignoring
from ..positions import MAX_NAME_LENGTH, Positions, format_positions
from .earlier import GONE


class _Slot(NamedTuple):
    """Where an item is in the job."""

    campaign: str
    task: int
    #: The index among the task's items.
    offset: int


class Layout:
    """The present position of every item in a job's campaigns."""

    def __init__(self) -> None:
        #: By campaign, the positions of each task's items. None marks an item that the job no longer uses.
        self._tasks: dict[str, list[list[int | None]]] = {}
        #: The inverse of `_tasks`: the slot of each position.
        self._slots: dict[int, _Slot] = {}
        #: The campaigns whose tasks must be renamed.
        self._changed: set[str] = set()

    def add(self, campaign: str, tasks: Sequence[Positions]) -> None:
        """Adds a campaign, with the positions that its tasks' names stand for."""
        self._tasks[campaign] = [list(positions) for positions in tasks]
        for task, positions in enumerate(tasks):
            self._record_slots(campaign, task, positions)

    def assign(self, campaign: str, task: int, positions: Positions) -> bool:
        """
        Gives new positions to some items of a task. The caller must have vacated the new positions.

        Returns False, and changes nothing, if the task's name would become too long to list its positions.

        :param positions: for each item of the task, its new position, or None to leave the item as it is.
            For example, `[None, 7]` turns `[3, None]` into `[3, 7]`
        """
        present = self._tasks[campaign][task]
        merged = [old if new is None else new for old, new in zip(present, positions)]
        name = format_positions(merged)
        if name is not None and len(name) > MAX_NAME_LENGTH:
            return False
        self._tasks[campaign][task] = merged
        self._record_slots(campaign, task, positions)
        self._changed.add(campaign)
        return True

    def vacate(self, positions: Iterable[int]) -> None:
        """Marks the items at these positions as unused."""
        for position in positions:
            if slot := self._slots.pop(position, None):
                self._tasks[slot.campaign][slot.task][slot.offset] = None
                self._changed.add(slot.campaign)

    def vacate_all_but(self, kept: Container[int]) -> None:
        self.vacate([position for position in self._slots if position not in kept])

    def publish(self, agent: Agent) -> None:
        """Renames the tasks whose items have got other positions."""
        while self._changed:
            campaign = self._changed.pop()
            names = [format_positions(positions) for positions in self._tasks[campaign]]
            # If the agent is restarting, it may keep the old names. The job goes on, but an old name may
            # claim the same position as a task of a later campaign. Readers use the later campaign's result.
            with ignoring(*GONE, "client/cut", "client/unreachable"):
                agent.ask("POST", f"/v1/campaigns/{campaign}/annotate", {"taskNames": names})

    def _record_slots(self, campaign: str, task: int, positions: Positions) -> None:
        for offset, position in enumerate(positions):
            if position is not None:
                self._slots[position] = _Slot(campaign, task, offset)
