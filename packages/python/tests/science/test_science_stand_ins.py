"""
Tests that askee.map imitates Numba and joblib (WSM-11).

The stand-ins run outside the sandbox here.
"""

import os
import pathlib
import subprocess
import sys
import unittest

from support.imitation import TESTS, imitate


class StandIns(unittest.TestCase):
    def test_jitted_functions_give_the_results_of_numba(self):
        self.assertEqual(imitate("jitted.py"), pathlib.Path(TESTS, "jitted.txt").read_text().splitlines())

    def test_joblib_isolates_the_calls_for_which_it_would_start_processes(self):
        real = subprocess.check_output([sys.executable, TESTS / "pools.py", "joblib"], text=True)
        self.assertEqual(
            imitate("pools.py", "joblib", env={**os.environ, "JOBLIB_MULTIPROCESSING": "0"}),
            real.splitlines(),
        )
