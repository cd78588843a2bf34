"""Sets the clock and the process id that a call sees in the sandbox, because both are common seeds."""

from __future__ import annotations

import os
import sys
import time

from .own_modules import OwnModules
from .random import Entropy

#: The process id of the call with index 0.
_FIRST_PID = 1000


def advance_clock(seconds: float, nanoseconds: int = 0) -> None:
    """
    Moves the clock forward to `seconds` since the epoch, unless it is already later.

    The sandbox's clock starts in the year 2000. Sleeping advances it, and takes no real time.

    :param nanoseconds: from 0 to 999. It becomes the last three digits of `time.time_ns()`. Running code does
        not change those, because it advances the clock by whole microseconds
    """
    time.sleep(max(0, seconds - time.time()))
    missing_nanoseconds = (nanoseconds - time.time_ns()) % 1000
    time.sleep(missing_nanoseconds / 1e9)


def replace_getpid(index: int, entropy: Entropy, modules: OwnModules) -> None:
    """
    Replaces `os.getpid`, so that the call at `index` has its own process id.

    If the researcher's code reads the id, `entropy` records that the call has used an unseeded random number.
    """

    def getpid() -> int:
        calling_module = sys._getframe(1).f_globals.get("__name__")
        is_researchers_code = calling_module == "__main__" or calling_module in modules.imported_names()
        # Libraries such as `logging` read the id too, but do not use it as a seed.
        if is_researchers_code:
            entropy.has_drawn = True
        return _FIRST_PID + index

    vars(os).update(getpid=getpid)
