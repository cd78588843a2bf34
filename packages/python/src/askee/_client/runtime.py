"""
The volunteers' Python, as the `askee` command provides it.

`find_runtime` has the command download and describe the runtime. `Runtime.store` uploads it to the agent, and
`Runtime.run_locally` runs one task in this machine's sandbox. Both hand the task's files to the command in a
temporary folder, to which `staged` adds Askee's own code for the sandbox.

`compare_values` asks the same command for its verdict on two results.
"""

import contextlib
import functools
import json
import os
import sys
import tempfile
import threading
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from .._guest import startup
from .._guest.stand_ins import ADDED_MODULES
from .._shipping.files import Files, FileState, lay_out, state_of
from .._shipping.modules import Withholding
from .api import LimitsTable, OmittablePackages, RuntimeDescription, Sampling, StoredProgram
from .command import checked_output, run_askee
from .helper import ask
from .uploads import read_record, record_path, write_record

#: The folder of a task with the code that is sent. Python imports from the folder of its script.
CODE_FOLDER = ".askee"
SCRIPT = f"{CODE_FOLDER}/main.py"
_PACKAGE = Path(__file__).parent.parent
_GUEST_MODULES = sorted(_PACKAGE.glob("_guest/**/*.py"))
#: What Askee adds to each task of a function.
GUEST_FILES: Files = {
    SCRIPT: startup.MAIN,
    f"{CODE_FOLDER}/askee/__init__.py": startup.PACKAGE_INIT,
    **{f"{CODE_FOLDER}/askee/{file.relative_to(_PACKAGE).as_posix()}": file for file in _GUEST_MODULES},
}

_lock = threading.RLock()
#: The runtimes that were found, by path. The default runtime has the key None.
_runtimes: dict[str | None, Runtime] = {}
#: What `askee runtime --store` printed, by its options and the state of the files.
_stored: dict[str, StoredProgram] = {}


class LocalRun(NamedTuple):
    #: The files that the task made, by path.
    files: dict[str, bytes]
    #: What the command wrote to standard error.
    messages: str


@dataclass(frozen=True)
class Runtime:
    """A Python interpreter for WASI, with its library."""

    #: The options that select it on the command line.
    options: Sequence[str]
    #: The command line of a task, before its script.
    args: Sequence[str]
    env: Mapping[str, str]
    #: Its top-level modules; None if its library is built in, so that they are not known.
    modules: frozenset[str] | None
    #: Versions, by distribution name.
    packages: Mapping[str, str]
    #: The folder that caches snapshots of its memory after imports; None if it cannot start from one.
    snapshots: str | None = None
    #: The rules for which calls are compared with a native run. By default, none is.
    sampling: Sampling = field(default_factory=lambda: Sampling(positions=[], groupFactor=2))
    #: The packages that `store` can leave out of its library; None if it cannot leave out any.
    omittable: OmittablePackages | None = None
    #: What it cannot do, for warnings about the researcher's code.
    limits: LimitsTable | None = None
    #: Identifies the command's code that prepares uploads.
    build: str | None = None
    #: The four bytes that identify the version of its bytecode, in hexadecimal; None if they are not known.
    bytecode: str | None = None
    #: This computer's time zone, as a value of the variable `TZ`.
    zone: str = "UTC"

    def has(self, module: str) -> bool:
        """Whether a task can import this top-level module."""
        if self.modules is None or module in self.modules:
            return True
        # Private modules of the standard library, such as `_struct`, may be built in without being listed.
        return module.startswith("_") and module in sys.stdlib_module_names

    def withhold(
        self, files: Mapping[str, Path], named: Collection[str], guessed: Collection[str]
    ) -> Withholding:
        """Asks which files of the chosen packages stay here. Those of `named` packages never do."""
        return _withhold(
            tuple((path, state_of(file)) for path, file in files.items()),
            frozenset(named),
            frozenset(guessed),
        )

    def store(
        self, control: Path, memory_mb: int, files: Files, refresh: bool = False, options: Sequence[str] = ()
    ) -> StoredProgram:
        """
        Uploads the runtime and the files that all tasks share to the agent.

        :param control: the agent's socket
        :param memory_mb: the memory limit of a task
        :param refresh: whether to upload them even if that was done before
        :param options: further options of `askee runtime --store`
        """
        command = ["runtime", "--json", *self.options, *options, "--store"]
        command += ["--control", str(control.absolute()), "--memory-mb", str(memory_mb)]
        file_states = [(path, state_of(source)) for path, source in files.items()]
        key = repr([command, file_states])
        with _lock:
            if refresh or key not in _stored:
                _stored[key] = self._upload(command, files, refresh)
            return _stored[key]

    def _upload(self, command: Sequence[str], files: Files, refresh: bool) -> StoredProgram:
        """Runs `command`, unless an earlier process has recorded its result."""
        record = self._find_record(command, files)
        if record and not refresh and (recorded := read_record(record)):
            return recorded
        with staged(files) as (folder, names):
            ended = run_askee([*command, "--files", *names], folder, relays=True)
        stored: StoredProgram = json.loads(checked_output(ended))
        # A file that changed meanwhile may have been uploaded in either version.
        if record and record == self._find_record(command, files):
            write_record(record, stored)
        return stored

    def _find_record(self, command: Sequence[str], files: Files) -> Path | None:
        # Only the default runtime has snapshots. Another one can change between two runs.
        if self.snapshots is None or self.build is None:
            return None
        try:
            return record_path(self.snapshots, [self.build, command], {**files, **GUEST_FILES})
        except OSError:
            # The command reports a file that cannot be read.
            return None

    def run_locally(self, files: Files, stdin: bytes, options: Sequence[str]) -> LocalRun:
        with self.running_locally(files, stdin, options) as (folder, messages):
            return LocalRun(_read_folder(folder), messages)

    @contextlib.contextmanager
    def running_locally(
        self, files: Files, stdin: bytes, options: Sequence[str]
    ) -> Iterator[tuple[Path, str]]:
        """
        Runs one task in this machine's sandbox. Yields the folder of its created files, and the messages.

        :param options: further options of `askee run`
        :raises AskeeError: if the command fails before the task has run. A task that fails raises nothing
        """
        command = ["run", SCRIPT, "--local", "--no-compare", *self.options, *options]
        command += ["--each", "../input", "--output-dir", "../out"]
        with staged(files) as (folder, names):
            # The command names its outputs after the input file: `input.out` or `input.failed`, and the
            # folder `input.files`.
            (folder.parent / "input").write_bytes(stdin)
            ended = run_askee([*command, "--files", *names], folder)
            output = folder.parent / "out"
            has_run = (output / "input.out").exists() or (output / "input.failed").exists()
            if not has_run:
                # This raises the command's own error.
                checked_output(ended)
            yield output / "input.files", ended.stderr


def find_runtime(path: str | os.PathLike[str] | None) -> Runtime:
    """Returns the runtime at `path`, or the default runtime, which is downloaded on first use."""
    absolute_path = None if path is None else os.path.abspath(os.path.expanduser(path))
    with _lock:
        if absolute_path not in _runtimes:
            _runtimes[absolute_path] = _load_runtime(absolute_path)
        return _runtimes[absolute_path]


def _load_runtime(path: str | None) -> Runtime:
    options = [] if path is None else ["--runtime", path]
    description: RuntimeDescription = ask("runtime", root=os.getcwd(), path=path)
    modules = description["modules"]
    return Runtime(
        options=options,
        args=description["args"],
        env=description["env"],
        modules=None if modules is None else frozenset([*modules, *ADDED_MODULES]),
        packages=description["packages"],
        snapshots=description.get("snapshots"),
        sampling=description["sampling"],
        omittable=description.get("omittable"),
        limits=description["limits"],
        build=description["build"],
        bytecode=description.get("bytecode"),
        zone=description["zone"],
    )


@functools.lru_cache(maxsize=64)
def _withhold(
    files: tuple[tuple[str, FileState], ...], named: frozenset[str], guessed: frozenset[str]
) -> Withholding:
    answer = ask(
        "packages",
        files=[(path, state[0]) for path, state in files],
        named=list(named),
        guessed=list(guessed),
    )
    return Withholding(frozenset(answer["withheld"]), answer["sentences"])


def compare_values(request: object, doubles: bytearray) -> object:
    """
    Runs `askee compare-values`, and returns its verdict as parsed JSON.

    :param request: the parts in which two results differ, as packages/jobs/src/comparison/values.ts defines
    :param doubles: the 64-bit floats to which the request refers
    """
    with tempfile.TemporaryDirectory(prefix="askee-") as scratch:
        Path(scratch, "request.json").write_text(json.dumps(request, separators=(",", ":")))
        Path(scratch, "doubles").write_bytes(doubles)
        return json.loads(checked_output(run_askee(["compare-values", scratch], folder=None)))


@contextlib.contextmanager
def staged(files: Files, may_link: bool = True) -> Iterator[tuple[Path, list[str]]]:
    """
    Yields a temporary folder with `files` and `GUEST_FILES`, and the values of `--files` that name them all.

    The folder's parent is temporary too, so callers may put other files beside it.

    :param may_link: whether links may stand for the files, instead of copies
    """
    with tempfile.TemporaryDirectory(prefix="askee-") as scratch:
        folder = Path(scratch, "task")
        links = lay_out({**files, **GUEST_FILES}, folder, may_link)
        # The command follows a symbolic link out of the folder only if the link itself is named.
        yield folder, [".", *(f"./{link}" for link in links)]


def _read_folder(folder: Path) -> dict[str, bytes]:
    files = [path for path in folder.rglob("*") if path.is_file()]
    return {file.relative_to(folder).as_posix(): file.read_bytes() for file in files}
