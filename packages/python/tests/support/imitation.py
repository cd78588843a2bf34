"""Runs a program of the tests with Askee's stand-ins for pools, outside the sandbox."""

import pathlib
import subprocess
import sys

import askee

TESTS = pathlib.Path(__file__).parent.parent
GUEST = pathlib.Path(askee.__file__).parent / "_guest"
#: Installs the stand-ins from the folder in its first argument, and runs the program in the second one. The
#: program shares its globals, so it defines no names of its own.
LAUNCHER = """
import os, sys
sys.path.insert(0, sys.argv.pop(1))
__import__("stand_ins").install()
sys.meta_path.insert(0, sys.modules["stand_ins"]._MissingModules())
del sys.path[0], os.fork, sys.argv[0]
# As in a task, installed packages do not count as the researcher's code.
__import__("stand_ins.hooks").hooks.own_scopes = lambda: [globals()]
exec(compile(open(sys.argv[0]).read(), sys.argv[0], "exec"))
"""


def imitate(program, *arguments, env=None):
    """Returns the lines that a program in `tests` prints with the stand-ins."""
    command = [sys.executable, "-c", LAUNCHER, GUEST, TESTS / program, *arguments]
    return subprocess.check_output(command, text=True, env=env).splitlines()
