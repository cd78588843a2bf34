"""
Tests in the real sandbox, for `npm run test:platform -- python`.

They need the `askee` command, scikit-learn, pandas and patsy.
"""

import datetime
import os
import pathlib
import sys
import tempfile
import time
import unittest
import warnings

import joblib
import numpy as np
import pandas as pd
import patsy
from sklearn.compose import make_column_transformer
from sklearn.linear_model import Ridge
from sklearn.model_selection import GridSearchCV
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

import askee
import askee.joblib

LOCAL = {"local": True, "compare_seconds": 600}
SAME_SEED = {"idempotency_key": "k"}


class Sandbox(unittest.TestCase):
    def test_a_different_value_is_flagged(self):
        with self.assertRaisesRegex(askee.ResultDiffers, "wasi"):
            askee.map(lambda _: sys.platform, [0], **LOCAL).values()

    def test_a_crash_of_the_native_run_is_flagged(self):
        with self.assertRaisesRegex(askee.ResultDiffers, "ended with code 3"):
            askee.map(lambda n: n if sys.platform == "wasi" else os._exit(n), [3], **LOCAL).values()

    def test_results_and_files_do_not_depend_on_batches(self):
        def draw(item):
            import numpy

            for folder in ("work", f"{tempfile.gettempdir()}/work"):
                pathlib.Path(folder).mkdir()
                with open(f"{folder}/out", "a") as file:
                    file.write(str(item))
            return numpy.random.rand(), numpy.random.default_rng().random(), numpy.random.RandomState().rand()

        whole, parts = (askee.map(draw, range(3), batch_size=size, **LOCAL, **SAME_SEED) for size in (3, 2))
        self.assertEqual(whole.values(), parts.values())
        self.assertEqual(np.unique(whole.values()).size, 9)
        self.assertEqual([one.files for one in whole], [{"work/out": text} for text in (b"0", b"1", b"2")])
        self.assertEqual((whole.comparison["compared"], whole.comparison["differing"]), (3, 0))

    def test_each_item_has_its_own_start_time_and_process_id(self):
        def start(item):
            found = int(time.time()), os.getpid(), int(time.time() % 1 * 1e6)
            time.sleep(item % 2 / 100)
            return found

        columns = zip(*askee.map(start, range(6), batch_size=3, local=True, compare="off").values())
        self.assertEqual([len(set(column)) for column in columns], [6, 6, 6])

    def test_a_snapshot_has_the_imports_and_changes_no_result(self):
        def draw(item):
            is_preloaded = "sympy" in sys.modules
            from sympy.core.random import random

            numbers = [random(), np.random.rand(), np.random.default_rng().random()]
            sys.unflushed = open("unflushed", "w")  # noqa: SIM115
            sys.unflushed.write("text")
            return is_preloaded, numbers, list({"a", "b", "c"})

        fast, slow = (
            next(
                askee.map(draw, [0, 1], batch_size=1, snapshot=wanted, local=True, compare="off", **SAME_SEED)
            )
            for wanted in (True, False)
        )
        self.assertEqual((fast.value[0], slow.value[0]), (True, False))
        self.assertEqual(fast.value[1:], slow.value[1:])
        self.assertEqual(fast.files, {"unflushed": b"text"})

    def test_each_item_of_a_batch_can_save_a_plot(self):
        def plot(item):
            import matplotlib.pyplot as plt

            plt.plot([0, item])
            plt.savefig("plot.png")

        for result in askee.map(plot, [1, 2], local=True, compare="off"):
            self.assertEqual((result.value, result.files["plot.png"][1:4]), (None, b"PNG"))

    def test_arrays_formulas_exceptions_and_dates(self):
        array, frame = np.zeros(300_000), pd.DataFrame({"x": [1.0]})

        def change(given):
            array[-1] += 1
            given[-1] += 1
            frame["x"] += 1
            return array.sum(), given.sum(), frame.x.sum()

        def design(formula):
            return patsy.dmatrix(formula, {"x": [4.0]})[0, 1]

        with askee.Executor(compare="error", **LOCAL) as executor:
            changed = executor.map(change, [array.copy()] * 3)
            root, misspelled = (executor.submit(design, formula) for formula in ("np.sqrt(x)", "hieght"))
            singular = executor.submit(np.linalg.inv, np.zeros((2, 2)))
            now = executor.submit(datetime.datetime.now, datetime.timezone.utc)
        self.assertEqual((list(changed), root.result()), ([(1, 1, 2)] * 3, 2))
        self.assertRaisesRegex(patsy.PatsyError, "hieght", misspelled.result)
        self.assertRaises(np.linalg.LinAlgError, singular.result)
        self.assertLess(
            abs(datetime.datetime.now(datetime.timezone.utc) - now.result()), datetime.timedelta(hours=1)
        )

    def test_a_grid_search_is_compared_and_refits_locally(self):
        x = np.random.default_rng(0).normal(size=(20, 2))
        search = GridSearchCV(
            make_pipeline(make_column_transformer((StandardScaler(), [0, 1])), Ridge()),
            {"ridge__alpha": [1.0]},
            cv=2,
        )
        with warnings.catch_warnings(), joblib.parallel_config(backend="askee", **LOCAL) as config:
            warnings.simplefilter("error", askee.ResultDiffersWarning)
            self.assertEqual(search.fit(x, x.sum(axis=1)).predict(x).shape, (20,))
        self.assertGreater(config["backend"].comparison["compared"], 0, config["backend"].comparison)


if __name__ == "__main__":
    unittest.main()
