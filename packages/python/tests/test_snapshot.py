"""
Tests that askee.map caches a snapshot of a job's imports.

These tests cover the choice, the format and the cache. `test_sandbox` starts real tasks from snapshots.
"""

import pathlib
import random
import struct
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
        patch = mock.patch.object(
            Runtime,
            "run_locally",
            return_value=({".askee-before": bytes(PAGE), ".askee-after": b"x" * PAGE}, ""),
        )
        self.sandbox = patch.start()
        self.addCleanup(patch.stop)

    def find(self, *imports, names=(), files=None):
        return snapshot.snapshot_files(self.runtime, imports, names, files or {}).get(snapshot.SNAPSHOT_FILE)

    def test_a_snapshot_restores_any_change(self):
        for rng in map(random.Random, range(50)):
            memory = bytearray(rng.randbytes(3 * PAGE))
            after = memory + bytes(rng.randrange(4) * PAGE)
            for at in rng.sample(range(len(after) - PAGE), rng.randrange(6)):
                change = rng.choice([bytes, rng.randbytes])(rng.choice([1, PAGE]))
                after[at : at + len(change)] = change
            encoded = snapshot.encode_snapshot(bytes(memory), bytes(after))
            (pages, count), *ranges = struct.iter_unpack("<II", encoded[:PAGE])
            memory, rest = memory + bytes(pages * PAGE), encoded[PAGE:]
            for address, size in ranges[:count]:
                memory[address - 2**24 : address - 2**24 + size], rest = rest[:size], rest[size:]
            self.assertTrue(memory == after)

    def test_similar_jobs_share_a_snapshot(self):
        self.assertEqual(
            self.find("sklearn.svm.SVC", "json"), self.find("numpy.linalg", "sklearn.svm._classes")
        )
        self.assertEqual(self.find("sklearn.svm"), self.find("sklearn.tree", "scipy.stats", "pandas"))
        self.assertEqual(self.sandbox.call_count, 1)
        self.assertNotEqual(self.find("scipy.fft"), self.find("scipy.stats"))

    def test_a_private_module_of_a_library_is_preloaded(self):
        self.assertIn("scipy._lib._util", snapshot._select_modules(["scipy._lib._util"]))

    def test_libraries_that_the_job_may_configure_are_not_preloaded(self):
        for job in ({"names": ["environ"]}, {"files": {".askee/setup.py": b"os.environ['A'] = '1'"}}):
            self.assertEqual(self.find("scipy", **job), self.find())

    def test_a_module_that_replaces_one_of_the_runtime_prevents_a_snapshot(self):
        self.assertIsNone(self.find("numpy", files={".askee/statistics.py": b""}))

    def test_a_later_process_replaces_only_a_damaged_snapshot(self):
        whole = self.find().read_bytes()
        for content, runs in ((whole, 1), (whole.replace(b"x", b"y", 1), 2), (b"", 3)):
            self.find().write_bytes(content)
            snapshot._is_usable.clear()
            self.assertEqual((self.find().read_bytes() == whole, self.sandbox.call_count), (True, runs))

    def test_a_single_task_gets_a_snapshot_only_if_its_imports_were_used_before(self):
        found = [snapshot.snapshot_files(self.runtime, ["numpy"], [], {}, may_skip=True) for _ in range(3)]
        self.assertEqual(([bool(one) for one in found], self.sandbox.call_count), ([False, True, True], 1))

    def test_a_failure_is_reported_once(self):
        self.sandbox.return_value = {}, "no space left"
        with self.assertLogs("askee") as logs:
            self.assertEqual([self.find(), self.find()], [None, None])
        self.assertEqual(["no space left" in line for line in logs.output], [True])

    def test_only_a_large_snapshot_or_scikit_learn_raises_the_initial_memory(self):
        for pages, imports, expected in ((1000, [], False), (1500, [], True), (0, ["sklearn.svm"], True)):
            (self.folder / "one").write_bytes(struct.pack("<I", pages))
            options = tailoring.store_options([], imports, {snapshot.SNAPSHOT_FILE: self.folder / "one"})
            self.assertEqual("--initial-memory-mb" in options, expected)

    def test_packages_that_a_job_names_or_depends_on_are_not_omitted(self):
        table = {"likely": {"scipy": ["sklearn"], "matplotlib": ["plot"], "sympy": ["sympy"]}}
        self.assertEqual(tailoring.unlikely_packages(table, ["sklearn.svm"], ["plot"]), ["sympy"])

    def test_a_job_without_a_second_attempt_gets_what_its_modules_and_files_may_import(self):
        table = {
            "possible": {"scipy": ["sklearn"], "PIL": ["eval"], "sympy": ["sys.path"]},
            "codeFile": r"\.py$",
        }
        self.assertEqual(
            tailoring.unreachable_packages(table, ["sklearn.svm"], {"a.py": b"eval(path)"}, ["a.csv"]),
            ["sympy"],
        )
        self.assertEqual(tailoring.unreachable_packages(table, ["sys", "path"], {}, []), ["scipy", "PIL"])
        self.assertEqual(tailoring.unreachable_packages(table, [], {}, ["a.PY"]), [])

    def test_the_cache_is_bounded(self):
        for number in range(14):
            self.find(f"scipy.part{number}")
        self.assertEqual(len(list(self.folder.iterdir())), 12)
