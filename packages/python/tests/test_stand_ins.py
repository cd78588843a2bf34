"""
Tests that askee.map imitates pools and executors (WSM-11).

These stand-ins need no sandbox. test/platform/python runs the same scripts in it.
"""

import pathlib
import subprocess
import sys
import types
import unittest
import zipimport
from unittest import mock

import test_pool

import askee
from askee._guest.stand_ins.plotting import unpack_data

HERE = pathlib.Path(__file__).parent
LAUNCHER = f"""
import os, sys
sys.path.insert(0, {str(pathlib.Path(askee.__file__).parent / "_guest")!r})
__import__("stand_ins").install()
sys.meta_path.insert(0, sys.modules["stand_ins"]._MissingModules())
del sys.path[0], os.fork, sys.argv[0]
# As in a task, installed packages do not count as the researcher's code.
__import__("stand_ins.hooks").hooks.own_scopes = lambda: [globals()]
exec(compile(open(sys.argv[0]).read(), sys.argv[0], "exec"))
"""


def imitate(script, *args, env=None):
    return subprocess.check_output(
        [sys.executable, "-c", LAUNCHER, HERE / script, *args], text=True, env=env
    ).splitlines()


class Plotting(unittest.TestCase):
    def test_the_stub_of_an_omitted_matplotlib_gets_to_run(self):
        loader = mock.Mock(**{"get_data.side_effect": zipimport.ZipImportError("bad local file header")})
        module = types.SimpleNamespace(__loader__=loader, __path__=["matplotlib"], __file__="stub")
        unpack_data(module)
        self.assertEqual(module.__file__, "stub")


class Pools(unittest.TestCase):
    def test_a_script_prints_what_it_prints_with_real_processes(self):
        real = subprocess.check_output([sys.executable, HERE / "pools.py", "pools", "executors"], text=True)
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
            plain._runtime._runtimes[None] = plain.PlainRuntime([], [], {}, None, {})
            print(unchecked(work, [2, 3]).values())
        """
        self.assertEqual(test_pool.run(script), ["[([1, 2], []), ([1, 2, 3], [])]"])
