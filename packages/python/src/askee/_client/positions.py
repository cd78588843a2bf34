"""
Task names that say which items a task has, so that the agent alone can give a job's results in order.

A task named `4` has consecutive items, from position 4 on. Any other name lists runs of positions: the task
`0-2,x3,9` has the items 0, 1 and 2, then three items that the job no longer uses, and then item 9. A run
may also descend, as in `5-3`.

packages/jobs/src/python/positions.ts reads these names too.
"""

import re
from collections.abc import Sequence
from typing import Optional

#: The position of each item of a task; None for an item that the job no longer uses.
Positions = Sequence[Optional[int]]

MAX_NAME_LENGTH = 32_768
#: The maximum number of items in a task whose positions are not consecutive, so that its name fits.
MAX_SCATTERED = 3000
#: Matches one run: `x3`, `9` or `0-2`.
_RUN = r"(?:x\d{1,9}|\d{1,9}(?:-\d{1,9})?)"
#: Matches a whole name: `4` or `0-2,x3,9`.
_NAME = re.compile(rf"{_RUN}(?:,{_RUN})*", re.ASCII)


def is_consecutive(positions: Positions) -> bool:
    first = positions[0]
    if first is None:
        return False
    return all(position == expected for expected, position in enumerate(positions, start=first))


def format_positions(positions: Positions) -> str | None:
    """Returns the name of a task, or None for a task that the job no longer uses."""
    if all(position is None for position in positions):
        return None
    if is_consecutive(positions):
        return str(positions[0])
    runs: list[list[int | None]] = []
    for position in positions:
        if runs and _continues(runs[-1], position):
            runs[-1].append(position)
        else:
            runs.append([position])
    return ",".join(_format_run(run) for run in runs)


def parse_positions(name: str, count: int) -> Positions | None:
    """
    Returns the positions that a task's name stands for, or None if the name has another form.

    :param count: the number of the task's answers, which a single number does not state
    """
    if not _NAME.fullmatch(name):
        return None
    if name.isdigit():
        return range(int(name), int(name) + count)
    return [position for run in name.split(",") for position in _parse_run(run)]


def _continues(run: Positions, position: int | None) -> bool:
    """Whether a position extends a run, which ascends, descends or consists of unused items."""
    last = run[-1]
    if last is None or position is None:
        return last is None and position is None
    # No position occurs twice, so a run cannot change its direction.
    return abs(position - last) == 1


def _format_run(run: Positions) -> str:
    if run[0] is None:
        return f"x{len(run)}"
    if len(run) == 1:
        return str(run[0])
    return f"{run[0]}-{run[-1]}"


def _parse_run(run: str) -> Positions:
    if run.startswith("x"):
        return [None] * int(run.removeprefix("x"))
    ends = [int(end) for end in run.split("-")]
    first, last = ends[0], ends[-1]
    step = 1 if first <= last else -1
    return range(first, last + step, step)
