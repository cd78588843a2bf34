"""A test case whose scripts run one after another, with the same fake agent."""

import ast
import os
import pathlib
import tempfile
import textwrap
import unittest

from .scripts import SOURCE_ROOT, read_support_module, run_python, write_modules

#: The first lines of each script. `persistent_agent.py` explains the names.
IMPORTS = """
import agent, askee, os, pathlib
from agent import run, sent
"""


class ScriptRuns(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        self.write(plain=read_support_module("plain"), agent=read_support_module("persistent_agent"))

    def write(self, **modules):
        write_modules(self.folder, modules)

    def script(self, *parts, name="main"):
        """Runs a script, and returns the value that it prints, or a list if it prints several lines."""
        source = "\n".join([IMPORTS, *map(textwrap.dedent, parts)])
        self.write(**{name: source})
        search_path = os.pathsep.join([str(SOURCE_ROOT), str(self.folder)])
        lines = run_python(self.folder, ["-u", f"{name}.py"], PYTHONPATH=search_path, ASKEE_CACHE="cache")
        values = [ast.literal_eval(line) for line in lines]
        return values[0] if len(values) == 1 else values

    def notices(self):
        """Returns what the last script has logged."""
        return (self.folder / "notices").read_text()
