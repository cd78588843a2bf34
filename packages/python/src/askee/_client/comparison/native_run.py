"""
Runs a few of a job's calls in the researcher's own Python, for a comparison with the volunteers' results.

A thread copies the task's files into a temporary folder, and starts a child process there: a new Python, or a
`Fork` that was made earlier. The child runs `native_main`, and writes these files above that folder, which
the thread polls until the child ends or the time is up:

- `INDEX.answer`: a call's answer, which is complete once `INDEX.answer.done` exists
- `INDEX.running`: exists while a call runs
- `reason`: why the child stopped early
"""

import atexit
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Union

from ..._shipping.files import Files
from ..runtime import CODE_FOLDER, staged
from .fork import Fork
from .native_main import SCRATCH_VARIABLE
from .verdict import NotComparable, Outcome

_Process = Union["subprocess.Popen[bytes]", Fork]

#: The child gets copies of the files, to protect the originals. Above this total size, no child is started.
_MAX_COPIED_BYTES = 2**30
_POLL_SECONDS = 0.02
_NESTED_FOLDER = ".askee-folder"
#: The program of a new process. Its arguments are the seed offset, the time limit and all of `sys.path`.
_CHILD_PROGRAM = (
    "import sys; sys.path[:] = sys.argv[3:]; from askee._client.comparison.native_main import main; "
    "main(int(sys.argv[1]), float(sys.argv[2]))"
)
#: What the child needs besides the files of a task.
_CHILD_FILES = {
    f"{CODE_FOLDER}/askee/_client/comparison/native_main.py": Path(__file__).with_name("native_main.py")
}


class NativeRun:
    """A child process that runs a batch in a temporary folder, and the thread that collects its answers."""

    def __init__(
        self,
        pickled: bytes,
        files: Files,
        neighbors: Mapping[Path, str],
        seconds: float,
        seed_offset: int = 0,
        env: Mapping[str, str] | None = None,
        fork: Fork | None = None,
    ) -> None:
        """
        Starts the run.

        :param pickled: the calls, as a task gets them
        :param files: the files of that task
        :param neighbors: the result of `find_neighbors`
        :param seconds: the time limit
        :param seed_offset: added to the seed of the calls' random numbers. 0 gives those of the task
        :param env: additional environment variables
        :param fork: runs the batch instead of a new process, always with the task's seeds. It is ended after
            the run
        """
        #: Whether the run was stopped, or has reached its time limit.
        self.is_cut_short = False
        #: How long the run took, once it has ended.
        self.elapsed_seconds = 0.0
        #: The outcome of the call that crashed the process, if any, by its index.
        self.crashes: dict[int, Outcome] = {}
        self._pickled = pickled
        self._files = files
        self._neighbors = neighbors
        self._max_seconds = seconds
        self._seed_offset = seed_offset
        self._env = env or {}
        self._fork = fork
        self._answers: dict[int, bytes] = {}
        #: Why a call has no answer. The time limit is the reason, unless the run ends in another way.
        self._why_unanswered = f"it needs more than {seconds:.3g} s here; compare_seconds= allows more"
        #: Asks the thread to end the child.
        self._stopped = threading.Event()
        #: Set by the thread once the child is gone, and no more answers can come.
        self._ended = threading.Event()
        atexit.register(self.stop)
        threading.Thread(target=self._run, name="askee-compare", daemon=True).start()

    def answer(self, index: int) -> bytes | Outcome:
        """
        Waits for a call. Returns its encoded answer, or its outcome if it crashed the process.

        :raises NotComparable: if the run ended with neither
        """
        while index not in self._answers and not self._ended.wait(_POLL_SECONDS):
            pass
        if index not in self._answers and index not in self.crashes:
            raise NotComparable(self._why_unanswered)
        return self._answers.get(index) or self.crashes[index]

    def stop(self) -> None:
        """Ends the child, and waits for that."""
        self._stopped.set()
        self._ended.wait()

    def _run(self) -> None:
        """Does the work of the thread."""
        started = time.monotonic()
        try:
            self._run_child(deadline=started + self._max_seconds)
        except (OSError, NotComparable) as error:
            self._why_unanswered = str(error)
        finally:
            if self._fork:
                self._fork.kill()
            self.elapsed_seconds = time.monotonic() - started
            atexit.unregister(self.stop)
            self._ended.set()

    def _run_child(self, deadline: float) -> None:
        size = sum(file.stat().st_size for file in self._files.values() if isinstance(file, Path))
        if size > _MAX_COPIED_BYTES:
            raise NotComparable("its files are too large to copy")
        with staged({**self._files, **_CHILD_FILES}, may_link=False) as (folder, _):
            scratch = folder.parent
            process = self._start(_add_neighbors(folder, self._neighbors), scratch)
            try:
                exit_code = self._collect_answers(process, scratch, deadline)
                if exit_code is None:
                    self.is_cut_short = True
                else:
                    self._record_exit(exit_code, scratch)
            finally:
                _kill(process)

    def _start(self, folder: Path, scratch: Path) -> _Process:
        """Starts the child in the task's folder. Its input and its answers lie in `scratch`."""
        temporary = scratch / "tmp"
        temporary.mkdir()
        (scratch / "input").write_bytes(self._pickled)
        env = {"TMPDIR": str(temporary), "MPLCONFIGDIR": str(temporary), "MPLBACKEND": "agg", **self._env}
        env[SCRATCH_VARIABLE] = str(scratch)
        path = [os.path.abspath(folder / CODE_FOLDER), os.path.abspath(folder)]
        if self._fork:
            self._fork.start(folder, path, env, self._max_seconds)
            return self._fork
        arguments = [str(self._seed_offset), str(self._max_seconds), *path, *map(os.path.abspath, sys.path)]
        return subprocess.Popen(
            [sys.executable, *_interpreter_flags(), "-c", _CHILD_PROGRAM, *arguments],
            cwd=folder,
            env={**os.environ, **env},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            # This shields the child from Ctrl-C, after which the researcher may go on reading results.
            start_new_session=True,
            creationflags=getattr(subprocess, "CREATE_NO_WINDOW", 0),
        )

    def _collect_answers(self, process: _Process, scratch: Path, deadline: float) -> int | None:
        """
        Reads the child's answers until it exits, and returns its exit code.

        Returns None if the run is stopped or the deadline passes first.
        """
        while not self._stopped.wait(_POLL_SECONDS) and time.monotonic() < deadline:
            # The poll comes first, so that the last answers of a child that has exited are still read.
            exit_code = process.poll()
            self._read_new_answers(scratch)
            has_exited = exit_code is not None
            # The child ends itself at the time limit, so an exit after the deadline is not a crash.
            if has_exited and time.monotonic() < deadline:
                return exit_code
        return None

    def _record_exit(self, exit_code: int, scratch: Path) -> None:
        """Records why answers are missing, if any are, and which call crashed the child."""
        reason_file = scratch / "reason"
        if reason_file.exists():
            self._why_unanswered = reason_file.read_text("utf-8")
            return
        signal_name = _signal_name(exit_code)
        cause = signal_name or f"code {exit_code}"
        self._why_unanswered = f"its process ended with {cause}"
        crash = Outcome(ending=signal_name or "failure", value=self._why_unanswered)
        # The child removes `3.running` when call 3 ends. If the marker remains, call 3 has crashed.
        self.crashes = {int(marker.stem): crash for marker in scratch.glob("*.running")}

    def _read_new_answers(self, scratch: Path) -> None:
        for marker in scratch.glob("*.answer.done"):
            # The marker `3.answer.done` belongs to the file `3.answer`, of call 3.
            file = marker.with_suffix("")
            index = int(file.stem)
            if index not in self._answers:
                self._answers[index] = file.read_bytes()


def find_neighbors(sent: Mapping[str, Path]) -> dict[Path, str]:
    """
    Returns a task's names for the sent paths such as `../data` or `../../data`, by those paths.

    A task finds them at these paths too, because it works in the root folder, which is its own parent.

    :param sent: the files and folders of the option `files`, by their names in a task
    """
    here = Path.cwd()
    return {
        Path(os.path.relpath(path)): name
        for name, path in sent.items()
        if path.parent in here.parents and not here.is_relative_to(path)
    }


def _add_neighbors(folder: Path, neighbors: Mapping[Path, str]) -> Path:
    """Moves a task's folder deep enough into its parent to give it these neighbors. Returns its new path."""
    if not neighbors:
        return folder
    depth = max(len(path.parts) for path in neighbors)
    moved = folder.parent.joinpath(*[_NESTED_FOLDER] * depth)
    os.renames(folder, moved)
    for path, name in neighbors.items():
        source, neighbor = moved / name, moved / path
        # An empty folder is not sent.
        if not source.exists():
            continue
        try:
            neighbor.symlink_to(source, target_is_directory=source.is_dir())
        except OSError:
            # On Windows, a link needs a privilege.
            (shutil.copytree if source.is_dir() else shutil.copy)(source, neighbor)
    return moved


def _interpreter_flags() -> list[str]:
    """Returns the options of this Python that the child inherits."""
    flags = []
    if sys.flags.no_site:
        flags.append("-S")
    if sys.dont_write_bytecode:
        flags.append("-B")
    return flags


def _signal_name(exit_code: int) -> str | None:
    """Returns the signal that a negative exit code stands for, or None for any other code."""
    try:
        return signal.Signals(-exit_code).name
    except ValueError:
        return None


def _kill(process: _Process) -> None:
    process.kill()
    if sys.platform != "win32":
        # The function may have started processes. They are in the child's group, since it leads a session.
        with contextlib.suppress(OSError):
            os.killpg(process.pid, signal.SIGKILL)
    process.wait()
