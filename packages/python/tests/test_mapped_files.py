"""
Tests that askee.map imitates maps of files (WSM-11).

The stand-in runs outside the sandbox here. `sandbox/test_memory_maps.py` gives it to NumPy.
"""

import mmap
import os
import tempfile
import unittest
from unittest import mock

from askee._guest.stand_ins import mapped_files
from askee._guest.stand_ins.mapped_files import CopiedMap

STEPS = """
    len(m); m.size(); m[0]; m[-1]; m[2:9:2]; m[10**6]; list(m)[:3]; m.readline(); m.tell(); m.find(b"o")
    m.find(b"o", 0); m.rfind(b"o", 0, 6); m.read(2); m.seek(-1, 1) and None; m.read(); m.read(1); m.readline()
    m.seek(1, 2); m.seek(-4, 2) and None; m.readline(); m.__setitem__(0, 65); m.__setitem__(slice(2), b"long")
    m[:3]; file.tell(); file.read()
"""


class MappedFiles(unittest.TestCase):
    def setUp(self):
        self.file = tempfile.TemporaryFile(buffering=0)  # noqa: SIM115
        self.addCleanup(self.file.close)
        self.file.write(b"x" * mmap.ALLOCATIONGRANULARITY + b"one\ntwo\nfour")

    def observe(self, kind, length, **options):
        self.file.seek(5)
        outcomes = []
        with kind(self.file.fileno(), length, **options) as mapped:
            for step in STEPS.strip().replace("\n", ";").split(";"):
                try:
                    outcomes.append((step, eval(step, {"m": mapped, "file": self.file}) or None))
                except (IndexError, TypeError, ValueError):
                    outcomes.append((step, "raises"))
        return outcomes

    def test_a_map_behaves_like_a_real_one(self):
        for access in (mmap.ACCESS_READ, mmap.ACCESS_COPY):
            for length, offset in ((0, 0), (0, mmap.ALLOCATIONGRANULARITY), (9, mmap.ALLOCATIONGRANULARITY)):
                self.assertEqual(
                    self.observe(CopiedMap, length, access=access, offset=offset),
                    self.observe(mmap.mmap, length, access=access, offset=offset),
                )

    def test_a_map_cannot_be_longer_than_its_file(self):
        length = os.fstat(self.file.fileno()).st_size + 1
        self.assertRaises(ValueError, CopiedMap, self.file.fileno(), length, access=mmap.ACCESS_READ)

    def test_a_map_that_writes_is_refused_with_advice(self):
        for options in ({}, {"access": mmap.ACCESS_WRITE}):
            self.assertRaisesRegex(OSError, "ACCESS_COPY", CopiedMap, self.file.fileno(), 0, **options)

    def test_a_lack_of_memory_lets_code_take_its_fallback(self):
        with mock.patch.object(mapped_files, "bytearray", side_effect=MemoryError, create=True):
            self.assertRaisesRegex(
                OSError, "np.fromfile", self.observe, CopiedMap, 0, access=mmap.ACCESS_READ
            )

    def test_pillow_still_reads_only_the_frame_that_it_needs(self):
        scope = {"__name__": "PIL.ImageFile", "CopiedMap": CopiedMap, "fileno": self.file.fileno()}
        self.assertRaises(OSError, eval, f"CopiedMap(fileno, 0, access={mmap.ACCESS_READ})", scope)

    def test_a_working_module_is_left_alone(self):
        mapped_files.patch_mmap(mmap)
        self.assertIsNot(mmap.mmap, CopiedMap)
