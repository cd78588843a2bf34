"""Tests that a later run of a script reuses the runtime's upload (M-35)."""

import dataclasses
import json
import os
import pathlib
import subprocess
import tempfile
import unittest
from unittest import mock

from askee._client import runtime, uploads
from askee._shipping import files


class Uploads(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.runtime = runtime.Runtime([], [], {}, frozenset(), {}, str(self.folder / "cache"), build="a")
        self.data = self.folder / "data.txt"
        self.data.write_text("one")
        self.uploads = 0
        patch = mock.patch.object(runtime, "run_askee", self.upload)
        patch.start()
        self.addCleanup(patch.stop)

    def upload(self, command, *_, **__):
        self.uploads += 1
        printed = json.dumps({"module": self.uploads, "shared": None})
        return subprocess.CompletedProcess(command, 0, printed, "")

    def store(self, control="agent", memory_mb=1, refresh=False, **changes):
        """Stores the runtime as a new process does. Returns the number of the upload that it uses."""
        files._digest_file.cache_clear()
        with mock.patch.object(runtime, "_stored", {}):
            changed = dataclasses.replace(self.runtime, **changes)
            return changed.store(pathlib.Path(control), memory_mb, {"data.txt": self.data}, refresh)["module"]

    def test_a_later_process_reuses_the_upload(self):
        self.assertEqual([self.store(), self.store()], [1, 1])

    def test_a_refresh_replaces_the_record(self):
        self.assertEqual([self.store(), self.store(refresh=True), self.store()], [1, 2, 2])

    def test_another_agent_memory_limit_or_build_gets_its_own_upload(self):
        found = [self.store(), self.store(control="other"), self.store(memory_mb=2), self.store(build="b")]
        self.assertEqual(found, [1, 2, 3, 4])

    def test_a_changed_file_is_uploaded_although_its_size_and_time_are_the_same(self):
        self.store()
        before = self.data.stat()
        self.data.write_text("two")
        os.utime(self.data, ns=(before.st_atime_ns, before.st_mtime_ns))
        self.assertEqual(self.store(), 2)

    def test_nothing_is_recorded_for_a_custom_runtime_or_an_unknown_build(self):
        found = [self.store(**changes) for changes in 2 * [{"snapshots": None}, {"build": None}]]
        self.assertEqual(found, [1, 2, 3, 4])

    def test_a_damaged_record_is_ignored(self):
        self.store()
        [record] = self.folder.glob("cache/*.upload")
        record.write_text(record.read_text().replace('"module": 1', '"module": 7'))
        self.assertEqual(self.store(), 2)

    def test_old_records_are_removed(self):
        with mock.patch.object(uploads, "MAX_RECORDS", 2):
            for memory_mb in range(4):
                self.store(memory_mb=memory_mb)
        self.assertEqual(len(list(self.folder.glob("cache/*.upload"))), 2)
