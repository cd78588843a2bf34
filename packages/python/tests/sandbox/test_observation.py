"""
Tests what a call reports in the real sandbox, for `npm run test:platform -- python`.

They need the `askee` command, NumPy and pandas.
"""

import os
import pathlib
import tempfile
import time
import unittest

import numpy as np
import pandas as pd

import askee

LOCAL = {"local": True, "compare": "off"}


class Observation(unittest.TestCase):
    def test_compiled_code_reads_the_date_but_timers_and_garbage_collections_do_not(self):
        ways = [
            lambda: np.datetime64("today"),
            lambda: pd.Timestamp("now"),
            lambda: pd.Timestamp("3 March 2020"),
            lambda: (time.perf_counter(), time.sleep(0.5), time.monotonic()),
            lambda: len([[] for _ in range(100_000)]),
        ]
        for snapshot in (False, True):
            results = askee.map(lambda way: way(), ways, batch_size=5, snapshot=snapshot, **LOCAL)
            self.assertEqual([result._read_date for result in results], [True, True, False, False, False])

    def test_only_own_code_fails_if_it_relies_on_floating_point_errors(self):
        def careless():
            try:
                with np.errstate(divide="raise"):
                    return np.ones(1) / 0
            except Exception:
                return "fallback"

        ways = [
            careless,
            lambda: np.seterr(all="raise"),
            lambda: np.errstate(over="raise")(abs)(1),
            lambda: np.errstate(all="ignore")(np.linalg.inv)(np.eye(2)),
        ]
        results = askee.map(lambda way: way(), ways, batch_size=4, **LOCAL)
        refused = ["cannot detect floating-point" in (result.error or "") for result in results]
        self.assertEqual(refused, [True, True, True, False])
        with np.errstate(divide="raise"), self.assertRaisesRegex(askee.AskeeError, "cannot detect"):
            askee.map(np.log, [1.0], **LOCAL)

    def test_a_sent_folder_is_found_and_written_at_its_absolute_path(self):
        with tempfile.TemporaryDirectory() as folder:
            data = pathlib.Path(folder, "data")
            data.mkdir()
            (data / "a.txt").write_text("1 2")

            def use(path):
                os.makedirs(path / "out", exist_ok=True)
                (path / "out" / "b").write_text("b")
                return [(file.relative_to(path).name, np.loadtxt(file).sum()) for file in path.rglob("*.txt")]

            (result,) = askee.map(use, [data], files=[data], **LOCAL)
        self.assertEqual((result.value, result.files), ([("a.txt", 3)], {"data/out/b": b"b"}))

    def test_each_call_changes_its_own_copy_of_a_sent_file(self):
        with tempfile.TemporaryDirectory() as folder:
            log = pathlib.Path(folder, "log")
            log.write_text("0")

            def append(text):
                with open("log", "r+") as file:
                    before = file.read()
                    file.write(text)
                return before

            results = askee.map(append, ["a", "b"], files=[log], batch_size=2, **LOCAL)
            found = [(result.value, result.files) for result in results]
        self.assertEqual(found, [("0", {"log": b"0a"}), ("0", {"log": b"0b"})])

    def test_files_of_the_home_folder_come_back_without_caches(self):
        def save(name):
            import matplotlib.pyplot as plt

            plt.figure().savefig(pathlib.Path.home() / ".cache" / "figure.png")
            (pathlib.Path.home() / name).write_text(name)

        results = askee.map(save, ["a", "b"], batch_size=2, **LOCAL)
        self.assertEqual([result.files for result in results], [{"home/a": b"a"}, {"home/b": b"b"}])


if __name__ == "__main__":
    unittest.main()
