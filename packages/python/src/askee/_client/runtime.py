"""Uses the `askee` command to download the Python runtime, store it in the agent, run it in the local sandbox, or compare results."""

from __future__ import annotations

import contextlib
import json
import os
import sys
import tempfile
import threading
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .._guest.stand_ins import ADDED_MODULES
from .._shipping.files import Files, lay_out, state_of
from .command import checked_output, run_askee

#: The folder of a task with the code that is sent. Python imports from the folder of its script.
CODE_FOLDER = ".askee"
SCRIPT = f"{CODE_FOLDER}/main.py"
_PACKAGE = Path(__file__).parent.parent
#: What Askee adds to each task of a function.
GUEST_FILES: Files = {
    SCRIPT: b"# askee: no-advice\nfrom askee._guest.main import main\n\nmain()\n",
    f"{CODE_FOLDER}/askee/__init__.py": b"from ._guest.model import Model\n",
    **{
        f"{CODE_FOLDER}/askee/{file.relative_to(_PACKAGE).as_posix()}": file
        for file in (_PACKAGE / "_moved.py", *sorted(_PACKAGE.glob("_guest/**/*.py")))
    },
}

_lock = threading.RLock()
_runtimes: dict[str | None, Runtime] = {}
#: What `askee runtime --store` printed, by its options and the state of the files.
_stored: dict[str, dict[str, Any]] = {}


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
    #: The folder that caches its snapshots; None if it cannot start from one.
    snapshots: str | None = None
    #: Which calls are compared with a native run; None if the command is too old to compare them.
    sampling: Mapping[str, Any] | None = None
    #: The table for `tailoring`; None if `store` does not accept its options.
    omittable: Mapping[str, Any] | None = None
    #: The table for `Limits`.
    limits: Mapping[str, Any] | None = None

    def has(self, module: str) -> bool:
        return (
            self.modules is None
            or module in self.modules
            or (module.startswith("_") and module in _standard_modules())
        )

    def store(
        self, control: Path, memory_mb: int, files: Files, refresh: bool = False, options: Sequence[str] = ()
    ) -> dict[str, Any]:
        """Uploads the runtime and files to the agent once. Returns the fields `module` and `shared` of a campaign request."""
        words = [
            "runtime",
            "--json",
            *self.options,
            *options,
            "--store",
            "--control",
            str(control.absolute()),
            "--memory-mb",
            str(memory_mb),
        ]
        key = repr([words, [(path, state_of(source)) for path, source in files.items()]])
        with _lock:
            if refresh or key not in _stored:
                with staged(files) as (folder, names):
                    _stored[key] = json.loads(
                        checked_output(run_askee([*words, "--files", *names], folder, relays=True))
                    )
            return _stored[key]

    def run_locally(self, files: Files, stdin: bytes, options: Sequence[str]) -> tuple[dict[str, bytes], str]:
        """Runs one task in this machine's sandbox. Returns the files that it made, and the command's messages."""
        with staged(files) as (folder, names):
            (folder.parent / "input").write_bytes(stdin)
            words = [
                "run",
                SCRIPT,
                "--local",
                "--no-compare",
                *self.options,
                *options,
                "--each",
                "../input",
                "--output-dir",
                "../out",
            ]
            ended = run_askee([*words, "--files", *names], folder)
            if (
                not (folder.parent / "out" / "input.out").exists()
                and not (folder.parent / "out" / "input.failed").exists()
            ):
                checked_output(ended)
            made = folder.parent / "out" / "input.files"
            return {
                file.relative_to(made).as_posix(): file.read_bytes()
                for file in made.rglob("*")
                if file.is_file()
            }, ended.stderr


def find_runtime(path: str | os.PathLike[str] | None) -> Runtime:
    """Returns the runtime at `path`, or the default runtime, which is downloaded on first use."""
    name = None if path is None else os.path.abspath(os.path.expanduser(path))
    with _lock:
        if name not in _runtimes:
            options = [] if name is None else ["--runtime", name]
            found = json.loads(checked_output(run_askee(["runtime", "--json", *options], None, relays=True)))
            modules = None if found["modules"] is None else frozenset([*found["modules"], *ADDED_MODULES])
            optional = (
                found.get("snapshots"),
                found.get("sampling"),
                found.get("omittable"),
                found.get("limits"),
            )
            _runtimes[name] = Runtime(
                options, found["args"], found["env"], modules, found["packages"], *optional
            )
        return _runtimes[name]


def compare_values(request: Any, doubles: bytearray) -> Any:
    """Returns the verdict of packages/jobs/src/comparison/values.ts, which defines the request."""
    with tempfile.TemporaryDirectory(prefix="askee-") as folder:
        Path(folder, "request.json").write_text(json.dumps(request, separators=(",", ":")))
        Path(folder, "doubles").write_bytes(doubles)
        return json.loads(checked_output(run_askee(["compare-values", folder], None)))


def _standard_modules() -> Any:
    return getattr(sys, "stdlib_module_names", None) or {*sys.builtin_module_names, *sys.modules}


@contextlib.contextmanager
def staged(files: Files, may_link: bool = True) -> Iterator[tuple[Path, list[str]]]:
    """Yields a temporary folder with the files as a task sees them, and the values of `--files` that send all of them."""
    with tempfile.TemporaryDirectory(prefix="askee-") as scratch:
        folder = Path(scratch, "task")
        yield folder, [".", *(f"./{link}" for link in lay_out({**files, **GUEST_FILES}, folder, may_link))]
