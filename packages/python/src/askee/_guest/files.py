"""Runs in the volunteer's sandbox. Keeps a call from seeing the files that earlier calls of its batch created."""

from __future__ import annotations

import os
import sys
from typing import Any

#: Has a folder for each call of a batch, with the files that the call created.
CALLS_FOLDER = ".askee-calls"
#: The audit events that change files, with the positions of the arguments that are the changed paths.
CHANGES = {
    **dict.fromkeys(
        ("open", "os.mkdir", "os.remove", "os.rmdir", "os.truncate", "shutil.rmtree", "sqlite3.connect"), (0,)
    ),
    "os.link": (1,),
    "os.symlink": (1,),
    "os.rename": (0, 1),
}


def changed_paths(event: str, args: Any) -> list[str]:
    """Returns the paths that the operation of an audit event may create, change or remove."""
    if event not in CHANGES or (event == "open" and not args[2] & (os.O_WRONLY | os.O_RDWR | os.O_CREAT)):
        return []
    paths = [os.fsdecode(args[at]) for at in CHANGES[event] if not isinstance(args[at], int)]
    return [
        path
        for path in paths
        if path not in (os.devnull, "") and not (event == "os.mkdir" and os.path.isdir(path))
    ]


class FileTracker:
    """Tracks new files through audit events, because listing the runtime's folders after each call would be slow."""

    def __init__(self) -> None:
        #: A file that a call changed and that cannot be reset.
        self.shared: str | None = None
        self._folder = os.getcwd()
        #: The paths that imports and the initializer created. They stay for all calls.
        self._lasting: set[str] = set()
        self._created: set[str] = set()
        self._is_moving = False

    def record(self, event: str, args: Any, is_in_call: bool) -> None:
        for path in () if self._is_moving else map(os.path.abspath, changed_paths(event, args)):
            is_setup = not is_in_call or _is_importing()
            if not os.path.lexists(path):
                (self._lasting if is_setup else self._created).add(path)
            elif not is_setup and path in self._lasting and path not in self._created:
                self.shared = os.path.basename(path)

    def set_aside(self, index: int) -> bool:
        """Moves what a call created to its own folder, and removes its temporary files. Returns whether there were any."""
        own = os.path.join(self._folder, CALLS_FOLDER, str(index))
        paths, self._created = sorted(filter(os.path.lexists, self._created)), set()
        if not paths:
            return False
        self._is_moving = True
        try:
            # The call may have run before.
            _remove(own)
            for path in filter(os.path.lexists, paths):
                name = os.path.relpath(path, self._folder)
                if name.startswith((os.pardir + os.sep, "tmp/")):
                    _remove(path)
                else:
                    os.makedirs(os.path.dirname(os.path.join(own, name)), exist_ok=True)
                    os.rename(path, os.path.join(own, name))
        except OSError as error:
            self.shared = str(error.filename)
        self._is_moving = False
        return True


def _is_importing() -> bool:
    frame: Any = sys._getframe()
    while frame is not None and frame.f_code.co_name != "_find_and_load":
        frame = frame.f_back
    return frame is not None


def _remove(path: str) -> None:
    if os.path.isdir(path) and not os.path.islink(path):
        import shutil

        shutil.rmtree(path)
    elif os.path.lexists(path):
        os.remove(path)
