"""
Two replaceable functions that tell the stand-ins about the code which they serve.

`own_scopes()` says which code is the researcher's own, and `new_seed()` supplies the seed for Numba's random
numbers. The defaults suit a script. In a function's task, `_guest.batch` assigns its own versions. So do not
import them by name, but look them up at each use, as in `hooks.new_seed()`.
"""

from __future__ import annotations

import os
import sys

# Importing `typing` would slow down the start of a task.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    #: The globals of a module.
    Scope = dict[str, Any]

#: Contains the sandbox's Python and its packages.
_RUNTIME_FOLDER = "/usr/"


def _script_scopes() -> list[Scope]:
    """Returns the globals of the script, and of the modules that are not part of a library."""
    standard_library = os.path.dirname(getattr(os, "__file__", _RUNTIME_FOLDER))
    stand_ins_folder = os.path.dirname(__file__)
    library_folders = (_RUNTIME_FOLDER, stand_ins_folder, standard_library)
    scopes = [vars(sys.modules["__main__"])]
    for module in list(sys.modules.values()):
        scope = getattr(module, "__dict__", {})
        is_source = type(scope.get("__loader__")).__name__ == "SourceFileLoader"
        if is_source and "__file__" in scope and not scope["__file__"].startswith(library_folders):
            scopes.append(scope)
    return scopes


def _random_seed() -> int:
    return int.from_bytes(os.urandom(16), "little")


#: Returns the globals of the researcher's code, of which a worker process has its own copy.
own_scopes: Callable[[], list[Scope]] = _script_scopes
#: Returns the seed of Numba's generators. Assigning a different function here makes `numba_globals` seed the
#: generators again before their next use. A batch does so before each call, to give the call its own seed.
new_seed: Callable[[], int] = _random_seed
