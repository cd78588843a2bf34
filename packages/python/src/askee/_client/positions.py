"""
Task names that say which items a task has, so that the agent alone can give a job's results in order.

A task named `4` has consecutive items, from position 4 on. Any other name lists runs of positions: the task
`0-2,x3,9` has the items 0, 1 and 2, then three items that the job no longer uses, and then item 9. A run
may also descend, as in `5-3`.

The agent writes these names: see packages/jobs/src/python/positions.ts.
"""

import re
from collections.abc import Sequence

#: The position of each item of a task; None for an item that the job no longer uses.
Positions = Sequence[int | None]

#: The maximum number of items in a task whose positions are not consecutive, so that its name fits.
MAX_SCATTERED = 3000
#: Matches one run: `x3`, `9` or `0-2`.
_RUN = r"(?:x\d{1,9}|\d{1,9}(?:-\d{1,9})?)"
#: Matches a whole name: `4` or `0-2,x3,9`.
_NAME = re.compile(rf"{_RUN}(?:,{_RUN})*", re.ASCII)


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


def _parse_run(run: str) -> Positions:
    if run.startswith("x"):
        return [None] * int(run.removeprefix("x"))
    ends = [int(end) for end in run.split("-")]
    first, last = ends[0], ends[-1]
    step = 1 if first <= last else -1
    return range(first, last + step, step)
