"""
The child process that `native_run` starts or forks. It runs a batch in the researcher's own Python.

The results are compared with those of the volunteers. No sandbox protects this computer here, so audit hooks
stop a function that changes files outside of its folder, or loads a pickle.

It reports through the scratch folder, which `SCRATCH_VARIABLE` names, and which holds its working folder:

- `input`: the pickled batch, from the parent process
- `INDEX.running`: exists while a call runs, and so remains if the call ends the process
- `INDEX.answer`: a call's answer, written as soon as the call ends
- `reason`: why the process stopped early
- `NAME.done`: marks the file `NAME` as complete

A new process gets a copy of the package without the rest of `_client`, so this file imports only `_guest`.
"""

import os
import sys
import threading
from collections.abc import Callable
from typing import Any, NoReturn

from ..._guest import stand_ins, wire
from ..._guest.batch import Batch
from ..._guest.files import changed_paths
from ..._guest.isolation import SharedState
from ..._guest.replacements import replace_function, without_own_entries
from ..._guest.report import describe_exception

SCRATCH_VARIABLE = "ASKEE_SCRATCH"
#: The function that may unpickle, because it loads only the batch that this computer has pickled. It must
#: call the unpickler directly, for `_refuse_pickles` to recognize it.
_TRUSTED_LOADER = wire.load_body.__code__


def main(seed_offset: int, seconds: float) -> None:
    """
    Runs the batch, and ends the process.

    :param seed_offset: added to the seed of the calls' unseeded random numbers
    :param seconds: the time limit
    """
    _exit_after(seconds)
    scratch = _ScratchFolder(os.path.realpath(os.environ.pop(SCRATCH_VARIABLE)))
    pickled = scratch.read("input")
    # joblib and the pools must work in this process, because others would lack the audit hooks below.
    os.environ["JOBLIB_MULTIPROCESSING"] = "0"
    stand_ins.install_pools()
    wire.create_folders()
    _hide_own_entries()
    _relocate_caller()
    _protect_files(scratch)
    _refuse_pickles(scratch)
    try:
        for answer in _MarkedBatch(pickled, seed_offset, scratch).answers():
            scratch.write(f"{answer.call_index}.answer", wire.dump_answers([answer]))
    except SharedState as error:
        scratch.stop(f"the items share {error}")
    except BaseException as error:
        scratch.stop(describe_exception(error)["summary"])
    os._exit(0)


class _ScratchFolder:
    def __init__(self, path: str) -> None:
        self.path = path

    def read(self, name: str) -> bytes:
        with open(os.path.join(self.path, name), "rb") as file:
            return file.read()

    def write(self, name: str, content: bytes) -> None:
        """Writes a file, and then marks it as complete."""
        path = os.path.join(self.path, name)
        with open(path, "wb") as file:
            file.write(content)
        # A marker instead of a rename, which fails on Windows while a virus scanner reads the file.
        os.mkdir(f"{path}.done")

    def stop(self, reason: str) -> NoReturn:
        """Reports why the batch cannot go on, and ends the process."""
        self.write("reason", reason.encode(errors="replace"))
        os._exit(1)


class _MarkedBatch(Batch):
    """A batch that marks each call while it runs, so the parent sees which one ended the process."""

    def __init__(self, pickled: bytes, seed_offset: int, scratch: _ScratchFolder) -> None:
        super().__init__(pickled, seed_offset)
        self._scratch = scratch

    def _run_call(self, index: int, call: wire.Call) -> wire.Answer:
        marker = os.path.join(self._scratch.path, f"{index}.running")
        os.mkdir(marker)
        answer = super()._run_call(index, call)
        os.rmdir(marker)
        return answer


def _exit_after(seconds: float) -> None:
    """Enforces the time limit even if the parent is killed."""
    timer = threading.Timer(seconds, os._exit, [1])
    timer.daemon = True
    timer.start()


def _hide_own_entries() -> None:
    """Leaves Askee's own files out of each listing of the working folder, as a task's observer does."""
    task_folder = os.getcwd()

    def list_folder(function: Callable[..., Any], path: Any = os.curdir) -> Any:
        listing = function(path)
        folder = os.fspath(path) if isinstance(path, os.PathLike) else path
        is_task_folder = isinstance(folder, str) and os.path.abspath(folder) == task_folder
        return without_own_entries(listing, folder) if is_task_folder else listing

    for name in ("listdir", "scandir"):
        replace_function(os, name, list_folder)


def _relocate_caller() -> None:
    """Gives the calling frame its file in a task, because libraries such as `dotenv` search from there."""
    staged = os.path.abspath(".askee/askee/_guest/batch.py")
    Batch._run_call.__code__ = Batch._run_call.__code__.replace(co_filename=staged)


def _is_bytecode_cache(event: str, path: str) -> bool:
    """Whether Python itself makes this change when it caches an imported module."""
    if "__pycache__" in path.split(os.sep):
        return True
    prefix = sys.pycache_prefix
    is_below_prefix = prefix is not None and path.startswith(os.path.realpath(prefix) + os.sep)
    return is_below_prefix and (event == "os.mkdir" or ".pyc" in os.path.basename(path))


def _protect_files(scratch: _ScratchFolder) -> None:
    """Stops a function that changes absolute paths, which are harmless in the sandbox but real files here."""

    def audit(event: str, args: tuple[object, ...]) -> None:
        for path in map(os.path.realpath, changed_paths(event, args)):
            is_in_scratch = path.startswith(scratch.path + os.sep)
            if not is_in_scratch and not _is_bytecode_cache(event, path):
                scratch.stop(f"the function changes {path}, outside of its folder")

    sys.addaudithook(audit)


def _refuse_pickles(scratch: _ScratchFolder) -> None:
    """
    Stops a function that loads a pickle, before that can run any code.

    The pickle may be a result of an earlier round, and so come from an untrusted volunteer.
    """

    def audit(event: str, _args: tuple[object, ...]) -> None:
        if event != "pickle.find_class":
            return
        # The frame below an audit hook is that of the code which caused the event.
        loader = sys._getframe(1).f_code
        if loader is not _TRUSTED_LOADER:
            scratch.stop("the function loads a pickle, which is safe only in the sandbox")

    sys.addaudithook(audit)
