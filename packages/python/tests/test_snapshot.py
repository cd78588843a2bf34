"""
Tests that askee.map caches a snapshot of a job's imports.

packages/jobs/test/python/snapshots.test.ts covers the format and the cache.
`test_sandbox` starts real tasks from snapshots.
"""

import contextlib
import pathlib
import tempfile
import unittest
from unittest import mock

from askee._client import snapshot, tailoring
from askee._client.runtime import Runtime

PAGE = 65_536


class Snapshots(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.runtime = Runtime([], [], {}, frozenset(["numpy", "statistics"]), {}, folder.name)
        (self.folder / ".askee-before").write_bytes(bytes(PAGE))
        (self.folder / ".askee-after").write_bytes(b"x" * PAGE)
        saved = contextlib.nullcontext((self.folder, "no space left"))
        patch = mock.patch.object(Runtime, "running_locally", return_value=saved)
        self.sandbox = patch.start()
        self.addCleanup(patch.stop)

    def find(self, *imports, names=(), files=None):
        return snapshot.snapshot_files(self.runtime, imports, names, files or {}).get(snapshot.SNAPSHOT_FILE)

    def test_libraries_that_the_job_may_configure_are_not_preloaded(self):
        for job in ({"names": ["environ"]}, {"files": {".askee/setup.py": b"os.environ['A'] = '1'"}}):
            self.assertEqual(self.find("scipy", **job), self.find())

    def test_a_module_that_replaces_one_of_the_runtime_prevents_a_snapshot(self):
        self.assertIsNone(self.find("numpy", files={".askee/statistics.py": b""}))

    def test_a_single_task_gets_a_snapshot_only_if_its_imports_were_used_before(self):
        found = [snapshot.snapshot_files(self.runtime, ["numpy"], [], {}, may_skip=True) for _ in range(3)]
        self.assertEqual(([bool(one) for one in found], self.sandbox.call_count), ([False, True, True], 1))

    def test_a_failure_is_reported_once(self):
        (self.folder / ".askee-after").unlink()
        with self.assertLogs("askee") as logs:
            self.assertEqual([self.find(), self.find()], [None, None])
        self.assertEqual(["no space left" in line for line in logs.output], [True])

    def test_only_a_large_snapshot_or_scikit_learn_raises_the_initial_memory(self):
        for pages, imports, expected in ((1000, [], False), (1500, [], True), (0, ["sklearn.svm"], True)):
            with (self.folder / ".askee-after").open("wb") as after:
                after.truncate((1 + pages) * PAGE)
            files = {snapshot.SNAPSHOT_FILE: self.find(f"scipy.part{pages}")}
            options = tailoring.store_options([], imports, files)
            self.assertEqual("--initial-memory-mb" in options, expected)

    def test_packages_that_a_job_names_or_depends_on_are_not_omitted(self):
        table = {"likely": {"scipy": ["sklearn"], "matplotlib": ["plot"], "sympy": ["sympy"]}}
        self.assertEqual(tailoring.unlikely_packages(table, ["sklearn.svm"], ["plot"]), ["sympy"])

    def test_a_job_without_a_second_attempt_gets_what_its_modules_and_files_may_import(self):
        def omits(names, modules=None, files=()):
            return {"scipy", "networkx"} & set(tailoring.unreachable_packages(names, modules or {}, files))

        self.assertEqual(omits({"sklearn.svm"}, files=["a.csv"]), {"networkx"})
        self.assertEqual(omits(set(), {"a.py": b"eval(text)"}), set())
        self.assertEqual(omits({"sys", "path"}), set())
        self.assertEqual(omits(set(), files=["a.PY"]), set())
