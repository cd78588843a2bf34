"""
A replaceable function that tells the stand-ins which code is the researcher's own.

The default suits a script. In a function's task, `_guest.batch` assigns its own version. So do not import it
by name, but look it up at each use, as in `hooks.own_scopes()`.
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


#: Returns the globals of the researcher's code, of which a worker process has its own copy.
own_scopes: Callable[[], list[Scope]] = _script_scopes
