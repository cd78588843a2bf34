"""
CMP-23 in the real sandbox, for `npm run test:platform -- python`.

The tests need the `askee` command, the extra `science` and Pillow.
"""

import importlib.metadata
import io
import pathlib
import re
import tempfile
import threading
import unittest
from unittest import mock

import joblib
import numpy as np
import pandas as pd
import sklearn
from PIL import Image
from sklearn.ensemble import HistGradientBoostingClassifier, RandomForestClassifier
from sklearn.model_selection import GridSearchCV
from sklearn.neighbors import KNeighborsClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from sklearn.svm import SVC
from sklearn.tree import DecisionTreeClassifier

import askee
import askee.joblib
from askee._client.runtime import find_runtime

LOCAL = {"local": True, "compare": "off"}
X = np.random.default_rng(0).normal(size=(60, 3))
Y = X[:, 0] > 0
VERSIONS = find_runtime(None).packages


def search():
    grid = {
        "svc": [
            SVC(C=0.1),
            RandomForestClassifier(3, random_state=0),
            HistGradientBoostingClassifier(max_iter=3),
        ]
    }
    return list(
        GridSearchCV(make_pipeline(StandardScaler(), SVC()), grid, cv=2)
        .fit(X, Y)
        .cv_results_["mean_test_score"]
    )


class Learning(unittest.TestCase):
    def test_the_extra_has_the_versions_of_the_runtime(self):
        pins = dict(
            re.findall(
                r"^(\w+)==([\d.]+)",
                "\n".join(importlib.metadata.requires("askee")).replace("-", "_"),
                re.MULTILINE,
            )
        )
        self.assertEqual(
            pins, {name: VERSIONS[name] for name in ("numpy", "scipy", "pandas", "scikit_learn")}
        )

    def test_a_newer_scikit_learn_can_search_with_a_warning(self):
        native, remedy = search(), f"pip install scikit-learn=={VERSIONS['scikit_learn']}"
        newer = mock.patch.object(sklearn, "__version__", "1.100.0")
        with (
            newer,
            joblib.parallel_config(backend="askee", **LOCAL),
            self.assertWarnsRegex(UserWarning, remedy),
        ):
            self.assertEqual(search(), native)

    def test_an_older_scikit_learn_can_search(self):
        native = search()
        with (
            mock.patch.object(sklearn, "__version__", "1.6.1"),
            joblib.parallel_config(backend="askee", **LOCAL),
        ):
            self.assertEqual(search(), native)
            self.assertWarnsRegex(UserWarning, "may fail there", askee.map, str, [SVC().fit(X, Y)], **LOCAL)

    def test_settings_reach_a_task_and_joblib_files_come_back(self):
        def observe(_):
            scaled = StandardScaler().fit_transform(pd.DataFrame({"a": [1.0, 2.0, 9.0]}))
            return str(scaled), str(np.array([1 / 3])), Image.MAX_IMAGE_PIXELS

        def save(compress):
            joblib.dump(StandardScaler().fit(X), file := io.BytesIO(), compress)
            return file.getvalue()

        before, Image.MAX_IMAGE_PIXELS = Image.MAX_IMAGE_PIXELS, 5
        self.addCleanup(setattr, Image, "MAX_IMAGE_PIXELS", before)
        with (
            sklearn.config_context(transform_output="pandas"),
            pd.option_context("display.precision", 2),
            np.printoptions(precision=3),
        ):
            self.assertEqual(askee.map(observe, [0], local=True, compare="error").values(), [observe(0)])
            with joblib.parallel_config(backend="askee", local=True, compare="error"):
                self.assertEqual(joblib.Parallel()([joblib.delayed(observe)(0)]), [observe(0)])
        models = map(askee.Model.from_bytes, askee.map(save, [0, 3, "gzip", "bz2", "xz"], **LOCAL).values())
        self.assertEqual(
            askee.map(lambda model: model.load().n_features_in_, models, **LOCAL).values(), [3] * 5
        )

    def test_a_model_comes_back_only_wrapped(self):
        bare, wrapped = askee.map(
            lambda wrap: wrap(KNeighborsClassifier(1).fit(X, Y)), [lambda one: one, askee.Model], **LOCAL
        )
        self.assertIn("askee.Model(model)", bare.error)
        self.assertEqual(wrapped.value.call("score", X, y=Y), 1)

    @unittest.skipUnless(sklearn.__version__ == VERSIONS["scikit_learn"], "needs the runtime's scikit-learn")
    def test_a_fitted_neighbors_model_is_sent_only_without_a_tree(self):
        self.assertRaisesRegex(
            askee.AskeeError, "brute", askee.map, KNeighborsClassifier().fit(X, Y).predict, [X], **LOCAL
        )
        model = KNeighborsClassifier(1, algorithm="brute").fit(X, Y)
        self.assertEqual(list(askee.map(model.predict, [X], **LOCAL).values()[0]), list(Y))

    def test_a_local_fit_has_the_threads_that_it_asks_for(self):
        original = DecisionTreeClassifier._fit

        def count_threads(n_jobs):
            threads, barrier = set(), threading.Barrier(n_jobs or 1, timeout=60)

            def fit(*args, **options):
                threads.add(threading.get_ident())
                barrier.wait()
                return original(*args, **options)

            with (
                mock.patch.object(DecisionTreeClassifier, "_fit", fit),
                joblib.parallel_config(backend="askee", **LOCAL),
            ):
                RandomForestClassifier(8, n_jobs=n_jobs).fit(X, Y)
            return len(threads)

        self.assertEqual([count_threads(4), count_threads(None)], [4, 1])

    def test_a_local_fit_has_no_more_processes_than_cores(self):
        fitting = mock.patch("askee.joblib._is_fitting", return_value=True)
        with (
            fitting,
            joblib.parallel_config(backend="askee", n_jobs=500, **LOCAL),
            joblib.Parallel() as parallel,
        ):
            self.assertEqual(parallel.n_jobs, joblib.cpu_count())

    def test_formats_are_read_or_explained(self):
        def read(path):
            return len(
                getattr(pd, f"read_{path[2:]}")(path) if path[0] == "t" else Image.open(path).tobytes()
            )

        with tempfile.TemporaryDirectory() as folder:
            paths = [
                pathlib.Path(folder, name)
                for name in ("t.csv", "i.png", "i.jpg", "i.webp", "i.tif", "t.parquet", "t.feather")
            ]
            for path in paths:
                path.write_text("a\n1\n")
            for path in paths[1:5]:
                Image.new("RGB", (2, 2)).save(path, compression="tiff_lzw")
            with self.assertWarnsRegex(UserWarning, "decodes 'i.jpg'"):
                table, image, *others = askee.map(read, [path.name for path in paths], files=paths, **LOCAL)
            with self.assertWarnsRegex(UserWarning, "Use PNG"):
                self.assertEqual(
                    askee.map(lambda path: Image.open(path).size, [askee.File(paths[2])], **LOCAL).values(),
                    [(2, 2)],
                )
        self.assertEqual((table.value, image.value), (1, 12))
        for result in others:
            self.assertIn("The runtime cannot", result.error)

    def test_a_duration_can_be_an_item(self):
        self.assertEqual(askee.map(str, [np.timedelta64(7, "D")], local=True).values(), ["7 days"])


if __name__ == "__main__":
    unittest.main()
