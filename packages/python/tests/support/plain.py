"""
A fake sandbox, which runs each task in a second, isolated process of this Python.

A script imports its copy as `plain`, which makes it the default runtime. Code can tell that it runs in a task
by the environment variable SANDBOX.
"""

import pathlib
import subprocess
import sys

import askee
from askee._client import runtime

#: The top-level modules that a task may import.
MODULES = """
    builtins collections copyreg dataclasses datetime decimal enum fractions functools itertools math operator
    os pathlib random sys time uuid warnings xml abc annotationlib reprlib threading types typing
"""


class PlainRuntime(runtime.Runtime):
    def run_locally(self, files, stdin, options):
        with runtime.staged(files) as (folder, _):
            link_bytecode(folder)
            given = read_files(folder)
            command = [sys.executable, "-BSE", runtime.SCRIPT]
            subprocess.run(command, cwd=folder, input=stdin, env={"SANDBOX": "1"}, check=True)
            made = {path: content for path, content in read_files(folder).items() if path not in given}
            return made, "no answer"


def link_bytecode(folder):
    """Lets a task use the package's bytecode, since compiling it would take half of the task's time."""
    original = pathlib.Path(askee.__file__).parent
    staged = folder / ".askee/askee"
    for package in (".", "_guest", "_guest/stand_ins"):
        (staged / package / "__pycache__").symlink_to(original / package / "__pycache__")


def read_files(folder):
    files = [path for path in folder.rglob("*") if path.is_file()]
    return {file.relative_to(folder).as_posix(): file.read_bytes() for file in files}


runtime._runtimes[None] = PlainRuntime(
    options=[],
    args=[],
    env={},
    modules=frozenset(MODULES.split()),
    packages={},
    sampling={"positions": [0, 1, 0.5], "groupFactor": 2},
)
