"""
Tests that askee.map imitates pools and executors (WSM-11).

These stand-ins need no sandbox. test/platform/python runs the same scripts in it.
"""

import subprocess
import sys
import types
import unittest
import zipimport
from unittest import mock

from support.imitation import TESTS, imitate
from support.scripts import run_with_prelude as run

from askee._guest.stand_ins.plotting import unpack_data


class Plotting(unittest.TestCase):
    def test_the_stub_of_an_omitted_matplotlib_gets_to_run(self):
        loader = mock.Mock(**{"get_data.side_effect": zipimport.ZipImportError("bad local file header")})
        module = types.SimpleNamespace(__loader__=loader, __path__=["matplotlib"], __file__="stub")
        unpack_data(module)
        self.assertEqual(module.__file__, "stub")


class Pools(unittest.TestCase):
    def test_a_script_prints_what_it_prints_with_real_processes(self):
        real = subprocess.check_output([sys.executable, TESTS / "pools.py", "pools", "executors"], text=True)
        self.assertEqual(imitate("pools.py", "pools", "executors"), real.splitlines())

    def test_a_worker_of_a_function_has_its_own_globals(self):
        script = """
            import multiprocessing
            SEEN = []
            def note(x):
                SEEN.append(x)
                return len(SEEN)
            def work(count):
                with multiprocessing.Pool(1) as pool:
                    return pool.map(note, range(count)), SEEN
            askee._client.runtime._runtimes[None] = plain.PlainRuntime([], [], {}, None, {})
            print(unchecked(work, [2, 3]).values())
        """
        self.assertEqual(run(script), ["[([1, 2], []), ([1, 2, 3], [])]"])
