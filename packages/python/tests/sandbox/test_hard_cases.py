"""
Tests the hard cases of sending code in the real sandbox, for `npm run test:platform -- python`.

They need the `askee` command.
"""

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
            printed = subprocess.check_output([sys.executable, "main.py"], cwd=folder, text=True)
        self.assertEqual(printed, "[]\n")


if __name__ == "__main__":
    unittest.main()
