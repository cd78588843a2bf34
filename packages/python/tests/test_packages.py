"""
Tests that askee.map chooses the installed packages to send (WSM-11).

Each test installs small projects into a folder of its own.
"""

import importlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from askee._shipping.packages import selection
from askee._shipping.packages.imports import When, imports_of
from askee._shipping.packages.selection import Packages, Unavailable


class Selection(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.site = self.root / "site-packages"
        patch = mock.patch.object(sys, "path", [str(self.site), str(self.root / "project")])
        patch.start()
        self.addCleanup(patch.stop)

    def write(self, files):
        for name, text in files.items():
            (self.site / name).parent.mkdir(parents=True, exist_ok=True)
            (self.site / name).write_text(text)

    def install(self, project, files, *requires):
        metadata = "".join(
            [f"Name: {project}\nVersion: 1\n", *(f"Requires-Dist: {one}\n" for one in requires)]
        )
        info = {
            "METADATA": metadata,
            "RECORD": "".join(f"{name},,\n" for name in files),
            "direct_url.json": "{}",
        }
        self.write({**files, **{f"{project}-1.dist-info/{name}": text for name, text in info.items()}})

    def select(self, *names, named=()):
        importlib.invalidate_caches()
        self.packages = Packages({"os", "ctypes", "numpy"}.__contains__, {"compiled": {"known": "Use NumPy"}})
        for name in named:
            self.packages.add_named(name)
        for name in names:
            self.packages.add(name)
        return sorted(path for path in self.packages.files if "-info" not in path)

    def test_numba_is_refused_unless_its_own_switch_disables_it(self):
        self.install("numba", {"numba/__init__.py": "from . import _fast", "numba/_fast.so": ""})
        self.install("optional", {"optional.py": "try:\n    import numba\nexcept ImportError:\n    pass"})
        kernel = "from numba import njit, float64\nf = njit(float64(float64[:]), cache=True)(njit(sum))"
        self.install("kernel", {"kernel.py": kernel})
        self.assertEqual(self.select("optional"), ["optional.py"])
        self.assertRaises(Unavailable, self.select, "kernel")
        with mock.patch.dict(os.environ, NUMBA_DISABLE_JIT="1"):
            self.assertEqual(self.select("kernel"), ["kernel.py", "numba.py"])
        for path in "kernel.py", "numba.py":
            (self.root / path).write_bytes(self.packages.files[path].read_bytes())
        code = (
            "import kernel, numba.core.decorators; assert kernel.f is sum and not hasattr(numba, 'vectorize')"
        )
        subprocess.run([sys.executable, "-BSc", code], cwd=self.root, check=True)

    def test_a_project_travels_with_its_data_metadata_and_dependencies(self):
        source = "import numpy.linalg\ndef f():\n    import undeclared, pytest, large"
        self.install(
            "main",
            {"top/__init__.py": source, "top/a.csv": "", "top/tests/b.py": ""},
            "Lazy.Part>=1",
            "numpy",
            "more; extra == 'x'",
        )
        self.install("lazy_part", {"lazy.py": ""}, "main")
        self.install("numpy", {"numpy.py": "", "_numpy.py": ""})
        self.install("large", {"large.py": "#" * 2000})
        for name in ("undeclared", "more", "pytest", "neighbor"):
            self.install(name, {f"{name}.py": ""})
        with mock.patch.object(selection, "_MAX_EXTRA_BYTES", 1000):
            self.assertEqual(self.select("top"), ["lazy.py", "top/__init__.py", "top/a.csv", "undeclared.py"])
        self.assertEqual(
            [path for path in self.packages.files if path.startswith("main-")], ["main-1.dist-info/METADATA"]
        )
        self.assertEqual(self.packages.imports, {"numpy.linalg"})
        self.assertRegex(
            self.packages.summary(), r": lazy_part 1 \(1 kB\), main 1 \(1 kB\), undeclared 1 \(1 kB\)$"
        )

    def test_only_a_projects_own_files_are_sent(self):
        self.install(
            "one",
            {
                "space/one/__init__.py": "",
                "../command.py": "",
                "space/../../outside.py": "",
                "one.pth": "",
                "space/one/link": "",
            },
        )
        self.install("two", {"space/two/__init__.py": ""})
        self.write({"space/one/token.txt": "", "../secret": ""})
        (self.site / "space/one/link").unlink()
        (self.site / "space/one/link").symlink_to(self.root / "secret")
        self.assertEqual(self.select("space.one.value"), ["space/one/__init__.py"])
        self.assertRaisesRegex(Unavailable, "Install the project", self.select, "space.three")

    def test_a_project_without_a_record_is_its_folder(self):
        self.write(
            {
                "space/one/__init__.py": "import single",
                "space/one/a.txt": "",
                "space/one/.env": "",
                "space/two/__init__.py": "",
                "single.py": "",
            }
        )
        self.write(
            {
                "space.one-3.egg-info/PKG-INFO": "Name: space.one\nVersion: 3",
                "space.one-3.egg-info/top_level.txt": "space",
            }
        )
        self.assertEqual(self.select("space.one"), ["single.py", "space/one/__init__.py", "space/one/a.txt"])
        self.assertIn("space.one-3.egg-info/PKG-INFO", self.packages.files)

    def test_an_editable_project_gives_only_the_source_of_one_package_unless_it_is_named(self):
        self.install("mine", {"mine.pth": ""})
        origin = json.dumps({"url": (self.root / "project").as_uri(), "dir_info": {"editable": True}})
        self.write(
            {"mine-1.dist-info/direct_url.json": origin, "mine-1.dist-info/top_level.txt": "mine\nscripts"}
        )
        self.write(
            {f"../project/{name}": "" for name in ("mine/keys.json", "scripts/__init__.py", "settings.py")}
        )
        self.write({"../project/mine/__init__.py": "def f(): import settings"})
        self.assertEqual(self.select("mine"), ["mine/__init__.py"])
        self.assertIn("mine-1.dist-info/METADATA", self.packages.files)
        self.assertEqual(self.select(named=["mine"]), ["mine/__init__.py", "mine/keys.json"])
        self.assertRaisesRegex(Unavailable, r"modules=\['settings'\]", self.select, "settings")
        self.assertEqual(self.select("settings", named=["settings"]), ["settings.py"])

    def test_only_what_always_needs_compiled_code_is_refused(self):
        guarded = "try:\n    from ._c import f\nexcept ImportError:\n    "
        files = {
            "__init__.py": guarded + "f = None",
            "_c.abi3.so": "",
            "twin.py": "",
            "twin.so": "",
            "hard.py": guarded + "raise",
        }
        self.install("Real", {f"mixed/{name}": text for name, text in files.items()})
        self.install("user", {"user/__init__.py": "from mixed import hard"})
        self.install("loader", {"loader/__init__.py": "import ctypes", "loader/lib/libx.so.1": ""})
        self.install("terminal", {"terminal.py": "import sys"})
        self.assertEqual(self.select("mixed.twin"), ["mixed/__init__.py", "mixed/hard.py", "mixed/twin.py"])
        self.install("lazy", {"lazy.py": "def f(): import loader"}, "loader")
        self.assertEqual(self.select("lazy"), ["lazy.py"])
        self.assertIn("fails if it needs loader 1", self.packages.summary())
        reasons = {
            "user": "mixed.hard imports mixed._c, .* of Real 1",
            "loader": "libx.so.1",
            "known": "Use NumPy",
            "terminal": "standard",
        }
        for name, reason in reasons.items():
            self.assertRaisesRegex(Unavailable, reason, self.select, name)
            self.assertEqual(self.packages.files, {})

    def test_naming_a_package_lifts_the_size_limit(self):
        self.install("Large", {"big.py": "#" * 3000})
        with mock.patch.object(selection, "MAX_BYTES", 2000):
            self.assertRaisesRegex(
                Unavailable, r"Large 1 has 3 kB.* at most 2 kB.*modules=\['big'\]", self.select, "big"
            )
            for name in ("big", "Large"):
                self.assertEqual(self.select("big", named=[name]), ["big.py"])

    def test_metadata_with_a_credential_is_sent_only_if_the_package_is_named(self):
        self.install("lab", {"lab.py": ""}, "part @ git+https://token@example.org/part")
        self.install(
            "public",
            {"public.py": ""},
            "part @ git+ssh://git@example.org/part@v1",
            "other @ https://example.org/other@v1",
        )
        self.assertRaisesRegex(
            Unavailable, r"lab 1 has a URL with a password.*modules=\['lab'\]", self.select, "lab"
        )
        self.assertEqual(self.select("lab", "public", named=["lab"]), ["lab.py", "public.py"])

    def test_imports_are_sorted_by_when_they_run(self):
        source = '''"""
import text
"""
from ..up import (a as b,  # import comment
    c)
import d; import e.f as g, h
if typing.TYPE_CHECKING:
    import never
with suppress(ImportError): import i
class A:
    import j
    def f(
        self,
    ):
        import k
        import_module(".m", __package__)
try: import n
finally: pass
'''
        self.write({"s.py": source})
        expected = dict.fromkeys(("p.up.a", "p.up.c", "d", "e.f", "h", "j", "n"), When.ALWAYS)
        self.assertEqual(
            imports_of(self.site / "s.py", "p.q.s"),
            {**expected, "i": When.GUARDED, "k": When.LATER, "p.q.m": When.LATER},
        )
