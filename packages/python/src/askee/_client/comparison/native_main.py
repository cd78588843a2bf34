"""The child process that `sample` starts or forks. It runs a batch in the researcher's own Python, and writes each answer at once."""

from __future__ import annotations

import os
import sys
import threading
from typing import Any

from ..._guest import codec, stand_ins
from ..._guest.files import changed_paths
from ..._guest.main import Batch, SharedState, describe, load_parts
from ..._guest.state import copy_call


def main(seed_offset: int, seconds: float) -> None:
    # The time limit holds even if the parent is killed.
    timer = threading.Timer(seconds, os._exit, [1])
    timer.daemon = True
    timer.start()
    scratch = os.path.realpath("..")

    def write(name: str, content: bytes) -> None:
        with open(os.path.join(scratch, name), "wb") as file:
            file.write(content)
        # A marker instead of a rename, which fails on Windows while a virus scanner reads the file.
        os.mkdir(f"{file.name}.done")

    def stop(reason: str) -> None:
        write("reason", reason.encode(errors="replace"))
        os._exit(1)

    def protect_files(event: str, args: Any) -> None:
        """Stops a function that changes absolute paths, which are harmless in the sandbox but real files here."""
        for path in map(os.path.realpath, changed_paths(event, args)):
            if not path.startswith(scratch + os.sep) and "__pycache__" not in path.split(os.sep):
                stop(f"the function changes {path}, outside of its folder")

    def refuse_pickles(event: str, _: Any) -> None:
        """Stops a function before a pickle can run code, because an earlier round's volunteer may have made it."""
        if event == "pickle.find_class" and sys._getframe(1).f_code not in (
            load_parts.__code__,
            copy_call.__code__,
        ):
            stop("the function loads a pickle, which is safe only in the sandbox")

    class MarkedBatch(Batch):
        def _answer(self, index: int, call: Any) -> tuple[Any, ...]:
            """Leaves a marker if the call ends the process."""
            marker = os.path.join(scratch, f"{index}.running")
            os.mkdir(marker)
            answer = super()._answer(index, call)
            os.rmdir(marker)
            return answer

    with open(os.path.join(scratch, "input"), "rb") as file:
        pickled = file.read()
    # Worker processes would not have the hooks.
    os.environ["JOBLIB_MULTIPROCESSING"] = "0"
    stand_ins.install_pools()
    sys.addaudithook(protect_files)
    sys.addaudithook(refuse_pickles)
    try:
        for index, answer in MarkedBatch(pickled, seed_offset).answers():
            write(f"{index}.answer", codec.dumps([answer]))
    except SharedState as error:
        stop(f"the items share {error}")
    except BaseException as error:
        stop(describe(error)["summary"])
    os._exit(0)
