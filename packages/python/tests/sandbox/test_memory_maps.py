"""
Tests that functions and scripts can map files in the real sandbox (WSM-11).

They need the `askee` command and NumPy.
"""

import mmap
import os
import pathlib
import subprocess
import tempfile
import unittest

import numpy as np

import askee

LOCAL = {"local": True, "compare": "off", "snapshot": False}
#: Its last rows start beyond the first unit of `mmap.ALLOCATIONGRANULARITY`.
GRID = np.arange(30_000.0).reshape(-1, 3)
SCRIPT = """
import numpy as np
print(np.load("grid.npy", mmap_mode="r")[-1, -1])
np.memmap("grid.npy")
"""


def use(case):
    if case == "read":
        grid = np.load("grid.npy", mmap_mode="r")
        return grid[-1].tolist(), grid.flags.writeable, grid.flags.aligned
    if case == "return":
        return np.memmap("grid.npy", np.float64, "r", offset=os.path.getsize("grid.npy") - 16)
    if case == "copy":
        grid = np.load("grid.npy", mmap_mode="c")
        grid[0] = 7
        return grid[0, 0], np.load("grid.npy", mmap_mode="r")[0, 0]
    if case == "standard library":
        with open("grid.npy", "rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as mapped:
            return mapped[1:6], bytes(mapped) == file.read()
    if case == "change":
        return np.load("grid.npy", mmap_mode="r+")
    return np.memmap("new.dat", mode="w+", shape=3)


class MemoryMaps(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        np.save("grid.npy", GRID)

    def test_a_function_reads_a_map_and_gets_advice_if_it_writes(self):
        reading = ["read", "return", "copy", "standard library"]
        *read, changed, created = askee.map(use, [*reading, "change", "create"], files=["grid.npy"], **LOCAL)
        np.testing.assert_equal([result.value for result in read], [use(case) for case in reading])
        for result in (changed, created):
            self.assertIn('Use mmap_mode="r" or "c"', result.error)

    def test_a_script_reads_a_map_and_gets_advice_if_it_writes(self):
        pathlib.Path("script.py").write_text(SCRIPT)
        command = [os.environ.get("ASKEE_COMMAND", "askee"), "run", "script.py"]
        ended = subprocess.run(
            [*command, "--local", "--files", "grid.npy", "--no-compare"],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(ended.stdout, "29999.0\n", ended.stderr)
        self.assertIn('Use mmap_mode="r" or "c"', ended.stderr)


if __name__ == "__main__":
    unittest.main()
