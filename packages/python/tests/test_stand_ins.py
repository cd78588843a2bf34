"""Tests the stand-ins that need no sandbox. test/platform/python runs the same scripts in it."""

import pathlib
import subprocess
import sys
import unittest

import test_pool

import askee

SCRIPT = str(pathlib.Path(__file__).with_name("pools.py"))
LAUNCHER = f"""
import os, sys
sys.path.insert(0, {str(pathlib.Path(askee.__file__).parent)!r})
__import__("_stand_ins").install()
del sys.path[0], os.fork, os, sys
exec(compile(open({SCRIPT!r}).read(), "pools.py", "exec"))
"""


class Pools(unittest.TestCase):
    def test_a_script_prints_what_it_prints_with_real_processes(self):
        real, imitated = (subprocess.check_output([sys.executable, "-B", *args, "pools", "executors"], text=True) for args in ([SCRIPT], ["-c", LAUNCHER]))
        self.assertEqual(imitated.splitlines(), real.splitlines())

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
