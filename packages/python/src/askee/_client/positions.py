"""
Task names that say which items a task has, so that the agent alone can give a job's results in order.

`4` has the items from position 4 on. Any other batch lists runs of positions, and `x3` for three answers that the job no
longer uses: `0-2,x3,9`. packages/jobs/src/python/function-results.ts reads these names too.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Optional

#: The position of each item of a task; None for an item that the job no longer uses.
Positions = Sequence[Optional[int]]

MAX_NAME_LENGTH = 32_768
#: The name of this many scattered items is never too long.
MAX_SCATTERED = 3000
_RUN = r"(?:x\d{1,9}|\d{1,9}(?:-\d{1,9})?)"
_NAME = re.compile(rf"{_RUN}(?:,{_RUN})*", re.ASCII)


def is_consecutive(positions: Positions) -> bool:
    first = positions[0]
    return first is not None and all(one == first + offset for offset, one in enumerate(positions))


def format_positions(positions: Positions) -> str | None:
    """Returns None for a task that the job no longer uses."""
    if all(one is None for one in positions):
        return None
    if is_consecutive(positions):
        return str(positions[0])
    runs: list[list[int | None]] = []
    for one in positions:
        last = runs[-1][-1] if runs else -2
        if one is last is None or (one is not None and last is not None and abs(one - last) == 1):
            runs[-1].append(one)
        else:
            runs.append([one])
    return ",".join(
        f"x{len(run)}" if run[0] is None else str(run[0]) if len(run) == 1 else f"{run[0]}-{run[-1]}"
        for run in runs
    )


def parse_positions(name: str, count: int) -> Positions | None:
    """
    Returns None for any other name.

    :param count: the number of the task's answers, which a single number does not state
    """
    if not _NAME.fullmatch(name):
        return None
    if name.isdigit():
        return range(int(name), int(name) + count)
    positions: list[int | None] = []
    for run in name.split(","):
        if run.startswith("x"):
            positions += [None] * int(run[1:])
        else:
            first, last = int(run.partition("-")[0]), int(run.rpartition("-")[2])
            positions += range(first, last + 1) if first <= last else range(first, last - 1, -1)
    return positions
