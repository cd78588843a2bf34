"""Runs a researcher's script in a process of its own, with the fake sandbox of `plain.py`."""

import os
import pathlib
import subprocess
import sys
import tempfile
import textwrap

import askee

#: The folder from which a script imports `askee`.
SOURCE_ROOT = pathlib.Path(askee.__file__).parent.parent

#: Gives a script common imports, the list `warned` of its warnings, and `unchecked`, which maps locally
#: without a comparison.
PRELUDE = """
import functools, os, pathlib, random, warnings
warned = []
warnings.showwarning = lambda message, *_: warned.append(message)
unchecked = functools.partial(askee.map, local=True, compare="off")
"""


def read_support_module(name):
    """Returns the source of a module in this folder."""
    return pathlib.Path(__file__).with_name(f"{name}.py").read_text()


def write_modules(folder, modules):
    """Writes each source to a file, whose path is its key with the suffix `.py`."""
    for name, source in modules.items():
        path = pathlib.Path(folder, f"{name}.py")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(source)


def run_python(folder, arguments, **variables):
    """Runs Python without installed packages, expects it to succeed, and returns the lines that it prints."""
    process = subprocess.run(
        [sys.executable, "-BS", *arguments],
        cwd=folder,
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.returncode == 0, process.stderr
    return process.stdout.splitlines()


def run(script, **modules):
    """
    Runs a script in a new folder, after `import askee, plain`, and returns the lines that it prints.

    :param modules: the sources of other modules, by path. Those in `site-packages/` count as installed.
    """
    main = "import askee, plain\n" + textwrap.dedent(script)
    search_path = os.pathsep.join([str(SOURCE_ROOT), "site-packages"])
    with tempfile.TemporaryDirectory() as folder:
        write_modules(folder, {"plain": read_support_module("plain"), "main": main, **modules})
        return run_python(folder, ["main.py"], PYTHONPATH=search_path)


def run_with_prelude(script, **modules):
    """Runs a script as `run` does, after `PRELUDE`."""
    return run(PRELUDE + textwrap.dedent(script), **modules)
