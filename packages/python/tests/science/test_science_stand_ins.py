"""
Tests that askee.map imitates joblib (WSM-11).

The stand-ins run outside the sandbox here.
"""

import os
import subprocess
import sys
import unittest

from support.imitation import TESTS, imitate


class StandIns(unittest.TestCase):
    def test_joblib_isolates_the_calls_for_which_it_would_start_processes(self):
        real = subprocess.check_output([sys.executable, TESTS / "pools.py", "joblib"], text=True)
        self.assertEqual(
            imitate("pools.py", "joblib", env={**os.environ, "JOBLIB_MULTIPROCESSING": "0"}),
            real.splitlines(),
        )
