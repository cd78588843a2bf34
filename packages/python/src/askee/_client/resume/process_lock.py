"""
Shows other processes whether this process still lives, even if it is killed without warning.

Each process picks a random *token*, and locks the file `TOKEN.lock` until it ends. The operating system then
releases the lock. On Windows, keeping the file open serves as the lock, since an open file cannot be deleted.
"""

import atexit
import contextlib
import os
import secrets
import sys
from pathlib import Path


class ProcessLock:
    """This process's lock file, in a folder that has those of other processes too."""

    def __init__(self, folder: Path) -> None:
        """Creates and locks the file, which is deleted when Python exits."""
        self.token = secrets.token_hex(8)
        self._folder = folder
        self._pid = os.getpid()
        self._file = open(folder / f"{self.token}.lock", "wb")  # noqa: SIM115
        atexit.register(self._close)
        if sys.platform != "win32":
            import fcntl

            fcntl.lockf(self._file, fcntl.LOCK_EX)

    def probe(self, token: str) -> bool:
        """Returns whether the process with this token is alive. Deletes the lock file of a dead process."""
        if token == self.token:
            return True
        # The token was read from a file, and must not lead out of the folder.
        path = self._folder / f"{Path(token).name}.lock"
        try:
            _delete_unlocked(path)
        except FileNotFoundError:
            # The process has exited, or an earlier probe has found it dead.
            return False
        except OSError:
            # The file is still locked.
            return True
        return False

    def _close(self) -> None:
        # A forked process inherits this exit handler, and must leave its parent's file alone.
        if os.getpid() == self._pid:
            self._file.close()
            with contextlib.suppress(OSError):
                os.unlink(self._file.name)


def _delete_unlocked(path: Path) -> None:
    """Deletes a lock file. Raises `OSError` if another process still locks the file."""
    if sys.platform != "win32":
        import fcntl

        with path.open("rb") as file:
            fcntl.lockf(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    path.unlink()
