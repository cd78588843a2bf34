"""
Replaceable functions that tell the stand-ins which code is the researcher's own, and how to fail it.

The defaults suit a script. In a function's task, `_guest.batch` assigns its own versions. So do not import
them by name, but look them up at each use, as in `hooks.own_scopes()`.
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


def _is_script_scope(scope: Scope) -> bool:
    return not str(scope.get("__file__")).startswith(_RUNTIME_FOLDER) and any(
        scope is own for own in _script_scopes()
    )


def _end_script(message: str) -> None:
    import traceback

    stack = "".join(traceback.format_stack()[:-1])
    sys.stdout.flush()
    os.write(2, f"Traceback (most recent call last):\n{stack}RuntimeError: {message}\n".encode())
    os._exit(1)


#: Whether these are the globals of the researcher's code.
is_own: Callable[[Scope], bool] = _is_script_scope
#: Fails the script or the call with a message, even if its code catches every exception.
refuse: Callable[[str], None] = _end_script
#: Returns the globals of the researcher's code, of which a worker process has its own copy.
own_scopes: Callable[[], list[Scope]] = _script_scopes
