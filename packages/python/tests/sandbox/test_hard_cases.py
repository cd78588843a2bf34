"""
Tests the hard cases of sending code in the real sandbox, for `npm run test:platform -- python`.

They need the `askee` command.
"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.append(str(pathlib.Path(__file__).parent.parent))

from support import hard_cases
from support.scripts import write_modules


class HardCases(unittest.TestCase):
    def test_they_give_their_native_values(self):
        with tempfile.TemporaryDirectory() as folder:
            write_modules(folder, {"main": hard_cases.build_script(), **hard_cases.MODULES})
            # The cases have the latest syntax, while the platform test's packages need an older Python.
            env = os.environ | {"PYTHONPATH": str(pathlib.Path(__file__).resolve().parents[2] / "src")}
            printed = subprocess.check_output(["python3", "main.py"], cwd=folder, env=env, text=True)
        self.assertEqual(printed, "[]\n")


if __name__ == "__main__":
    unittest.main()
