"""
Tests that askee.map sends what a task needs of a package, and reports the rest (WSM-12).

Each test installs small projects into a folder of its own.
"""

import ast
import contextlib
import importlib.util
import io
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
import warnings
import zipfile
from unittest import mock

from support.scripts import run_with_prelude

import askee
from askee._client.runtime import Runtime
from askee._shipping import modules
from askee._shipping.files import lay_out
from askee._shipping.packages.selection import Packages, Unavailable

RUNTIME = Runtime(
    options=[],
    args=[],
    env={},
    modules=frozenset(["builtins", "json", "numpy", "os", "pkgutil", "sys"]),
    packages={"numpy": "2.5.1"},
    limits={"pythonVersion": "3.15"},
)


class Projects(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.site = self.root / "site-packages"
        self.site.mkdir()
        for name, value in {"path": [str(self.site), *sys.path], "meta_path": list(sys.meta_path)}.items():
            patch = mock.patch.object(sys, name, value)
            patch.start()
            self.addCleanup(patch.stop)

    def write(self, files):
        for name, text in files.items():
            (self.site / name).parent.mkdir(parents=True, exist_ok=True)
            (self.site / name).write_text(text)
        importlib.invalidate_caches()

    def install(self, project, files, *headers):
        info = f"{project}-1.dist-info"
        metadata = "\n".join([f"Name: {project}", "Version: 1", *headers])
        record = "".join(f"{name},,\n" for name in files)
        self.write({**files, f"{info}/METADATA": metadata, f"{info}/RECORD": record})

    def send(self, code, named=(), excluded=()):
        """Returns the paths that are sent for some code, without metadata, and stores the messages."""
        self.modules = modules.Modules(RUNTIME, [])
        modules._print_once.cache_clear()
        with (
            warnings.catch_warnings(record=True) as seen,
            contextlib.redirect_stderr(io.StringIO()) as notice,
        ):
            warnings.simplefilter("always")
            for name in excluded:
                self.modules.exclude_package(name)
            for name in named:
                self.modules.add_package(name)
            self.modules.require_imports(ast.parse(code), "f")
            self.modules.announce()
        self.notice = notice.getvalue()
        self.warnings = [str(warning.message) for warning in seen]
        return sorted(path for path in self.modules.files if "-info" not in path)

    def run_in_task(self, code, files):
        """Runs code in a Python that has only these files and the standard library."""
        with tempfile.TemporaryDirectory() as folder:
            lay_out(files, pathlib.Path(folder), may_link=False)
            command = [sys.executable, "-S", "-E", "-c", code]
            return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


class PrivateFiles(Projects):
    SECRETS = (".env", ".aws/config", "credentials.json", "db_password.txt", "secrets/db.yaml", "server.key")

    def install_lab(self):
        files = {f"lab/{name}": "x" for name in ("__init__.py", *self.SECRETS)}
        self.install("lab", {**files, "lab/a.json": '{"k": "-----BEGIN PRIVATE KEY-----\\nexample"}'})

    def test_they_are_withheld_and_named(self):
        self.install_lab()
        self.write({"lab-1.dist-info/license.key": "x"})
        self.assertEqual(self.send("import lab"), ["lab/__init__.py"])
        self.assertNotIn("lab-1.dist-info/license.key", self.modules.files)
        self.assertRegex(self.notice, r"withheld: .*lab/\.env, lab/a\.json, .*modules=\['lab'\]")

    def test_harmless_files_are_sent(self):
        names = ("__init__.py", "cacert.pem", "credentials.py", "secrets.pyi", "tokens.txt", "keywords.json")
        files = {**{f"secrets_kit/{name}": "x" for name in names}, "secrets_kit/.keep": ""}
        self.install("kit", files, "Home-page: https://lab@example.org/kit")
        self.assertEqual(self.send("import secrets_kit"), sorted(files))
        self.assertNotIn("hidden", self.notice)

    def test_naming_a_package_sends_its_own_but_not_those_of_its_requirements(self):
        self.install_lab()
        self.install("study", {"study.py": "import lab"}, "Requires-Dist: lab")
        self.assertEqual(self.send("", named=["study"]), ["lab/__init__.py", "study.py"])
        self.assertIn("lab/.env", self.send("", named=["study", "lab"]))
        self.assertRegex(self.notice, r"Volunteers can read .*lab/\.env")
        self.assertNotIn("withheld", self.notice)


class Descriptions(Projects):
    def test_metadata_is_sent_without_its_description(self):
        for ending in ("\nTOKEN", "Description: a\n        \n        TOKEN\n", "\r\nTOKEN\r\n"):
            self.install("shown", {"shown.py": ""}, "License: MIT", ending)
            for named in ([], ["shown"]):
                self.send("import shown", named=named)
                sent = self.modules.files["shown-1.dist-info/METADATA"]
                self.assertEqual(sent, b"Name: shown\nVersion: 1\nLicense: MIT\n")


class OwnPackages(Projects):
    FILES = ("__init__", "models/__init__", "models/linear", "models/remote", "secrets", "stats")

    def setUp(self):
        super().setUp()
        texts = {
            "models/linear": "def fit(): from ..stats import mean",
            "models/remote": "from .. import secrets",
            "secrets": "KEY = 1",
            "stats": "MISSING = object()",
        }
        self.write({f"../own/kit/{name}.py": texts.get(name, "") for name in self.FILES})
        sys.path.append(str(self.root / "own"))

    def modules_of(self, code, named=()):
        return {path.removeprefix("kit/").removesuffix(".py") for path in self.send(code, named)}

    def test_only_the_modules_that_imports_reach_are_sent(self):
        self.assertEqual(self.modules_of("from kit import *"), {"__init__"})
        self.assertEqual(self.modules_of("from kit import secrets"), {"__init__", "secrets"})
        self.assertEqual(
            self.modules_of("import kit.models.linear"),
            {"__init__", "models/__init__", "models/linear", "stats"},
        )
        self.assertEqual(self.modules_of("", named=["kit"]), set(self.FILES))

    def test_an_editable_installation_is_no_exception(self):
        self.write({"../own/kit.egg-info/PKG-INFO": "Name: kit\nVersion: 1"})
        self.assertEqual(self.modules_of("import kit.stats"), {"__init__", "stats"})
        self.assertIn("kit.egg-info/PKG-INFO", self.modules.files)

    def test_a_computed_name_sends_what_it_may_mean_except_for_secrets(self):
        for code in ('import_module(f"kit.models.{x}")', "import_module(x)", "pickle.loads(x)"):
            self.assertEqual(self.modules_of(f"import kit; {code}"), set(self.FILES) - {"secrets"})
            self.assertRegex(self.notice, r"withheld: kit/secrets\.py")

    def test_a_package_that_lists_its_modules_gets_them(self):
        self.write({"../own/kit/models/__init__.py": "import pkgutil; pkgutil.iter_modules(__path__)"})
        self.assertLessEqual({"models/linear", "models/remote"}, self.modules_of("import kit.models"))

    def test_the_sentinel_of_a_module_that_is_not_sent_is_known(self):
        self.addCleanup(lambda: [sys.modules.pop(name) for name in ("kit", "kit.stats")])
        missing = importlib.import_module("kit.stats").MISSING
        self.assertEqual(self.modules_of("import kit"), {"__init__"})
        self.assertEqual(self.modules.sentinels[id(missing)], ("kit.stats", "MISSING"))


class Fallbacks(Projects):
    def setUp(self):
        super().setUp()
        self.install("bar", {"bar.py": "def track(items): threading.Thread().start()"})

    def test_a_package_with_a_fallback_is_sent_unless_it_is_excluded(self):
        code = "try: from bar import track\nexcept ImportError: track = iter"
        self.assertEqual((self.send(code), self.warnings), (["bar.py"], []))
        self.assertEqual((self.send(code, excluded=["bar"]), self.warnings), ([], []))

    def test_a_call_that_fails_in_an_optional_package_names_a_remedy_that_works(self):
        script = """
            def count(n):
                try:
                    from bar import track
                except ImportError:
                    track = iter
                return sum(track(range(n)))
            (result,) = unchecked(count, [3])
            print(result.error.splitlines()[-1], result._exception, sep="\\n")
            print(*unchecked(count, [3], exclude_modules=["bar"]).values())
        """
        lines = run_with_prelude(script, **{"site-packages/bar": "def track(items): raise OSError"})
        self.assertEqual(["exclude_modules=['bar']" in line for line in lines].count(True), 2)
        self.assertEqual(lines[-1], "3")

    def test_a_fallback_for_an_installed_package_that_cannot_run_causes_a_warning(self):
        self.install("fast", {"fast/__init__.py": "from . import _c", "fast/_c.so": ""})
        self.send("try: import fast, absent\nexcept ImportError: fast = None")
        (warning,) = self.warnings
        self.assertRegex(warning, r"^fast cannot run on volunteers.*may differ.*exclude_modules=\['fast'\]")

    def test_an_excluded_package_is_never_sent(self):
        self.install("user", {"user.py": "def f(): import bar"}, "Requires-Dist: bar")
        self.write({"../own/mine.py": ""})
        sys.path.append(str(self.root / "own"))
        self.assertEqual(
            self.send("import user\ndef f(): import mine", excluded=["bar", "mine"]), ["user.py"]
        )
        with self.assertRaisesRegex(askee.AskeeError, "f needs bar, which you have named in exclude_modules"):
            self.send("import bar", excluded=["bar"])


class UpgradedPackages(Projects):
    def test_a_package_that_has_changed_since_its_import_is_refused(self):
        self.install("upgraded", {"upgraded.py": "FACTOR = 2"})
        self.addCleanup(sys.modules.pop, "upgraded")
        importlib.import_module("upgraded")
        self.assertEqual((self.send("import upgraded"), self.warnings), (["upgraded.py"], []))
        self.write({"upgraded.py": "FACTOR = 3"})
        with self.assertRaisesRegex(askee.AskeeError, "upgraded have changed since it was imported"):
            self.send("import upgraded")

    def test_a_hard_link_to_a_file_of_an_old_package_is_no_change(self):
        self.install("old", {"old.py": ""})
        os.utime(self.site / "old.py", (1, 1))
        self.addCleanup(sys.modules.pop, "old")
        importlib.import_module("old")
        os.link(self.site / "old.py", self.root / "link")
        self.assertEqual((self.send("import old"), self.warnings), (["old.py"], []))


class DryRun(Projects):
    def test_it_lists_a_function_s_files_without_an_agent(self):
        self.install("lab", {"lab/__init__.py": "X = 1", "lab/.env": "x"})
        self.write({"../shared.txt": "12", "../item.txt": "123"})

        def work(_):
            import lab

            return lab.X

        items, files = [askee.File(self.root / "item.txt")], [self.root / "shared.txt"]
        patch = mock.patch("askee._client.dry_run.find_runtime", return_value=RUNTIME)
        with patch, contextlib.redirect_stderr(io.StringIO()):
            sizes = askee.dry_run(work, items, files=files, data=self.root / "no-agent")
        by_name = {path.rpartition("/")[2]: size for path, size in sizes.items()}
        self.assertEqual(set(by_name), {"METADATA", "__init__.py", "item.txt", "shared.txt", "<inputs>"})
        self.assertEqual(
            [sizes[".askee/lab/__init__.py"], sizes["shared.txt"], by_name["item.txt"]], [5, 2, 3]
        )

    def test_it_lists_a_program_s_files(self):
        self.write({"a.wasm": "1", "b": "12", "c": "123"})
        program, shared, item = (self.site / name for name in ("a.wasm", "b", "c"))
        sizes = askee.dry_run(program, [item, "text"], args=["{}"], files=[shared])
        self.assertEqual(sizes, {str(program): 1, str(shared): 2, str(item): 3, "<inputs>": 4})


class EditableFinder:
    """Finds packages as the hook of an editable installation does."""

    def __init__(self, folders):
        self.folders = folders

    def find_spec(self, name, path=None, target=None):
        if name in self.folders:
            return importlib.util.spec_from_file_location(name, self.folders[name] / "__init__.py")
        if not any(other.startswith(f"{name}.") for other in self.folders):
            return None
        namespace = importlib.machinery.ModuleSpec(name, None)
        namespace.submodule_search_locations = ["placeholder"]
        return namespace


class OwnNames(Projects):
    def install_editable(self, top, folders):
        project = self.root / "project"
        self.install(top, {})
        origin = json.dumps({"url": project.as_uri(), "dir_info": {"editable": True}})
        self.write({f"{top}-1.dist-info/direct_url.json": origin, f"{top}-1.dist-info/top_level.txt": top})
        sys.meta_path.append(EditableFinder({name: project / folder for name, folder in folders.items()}))

    def assert_arrives(self, name, expected):
        """Checks the files of both a function and a script."""
        self.assertEqual(self.send(f"import {name}"), expected)
        packages = Packages(RUNTIME.has, None)
        packages.add(name)
        self.assertEqual(sorted(path for path in packages.files if "-info" not in path), expected)
        for files in (self.modules.files, packages.files):
            self.assertEqual(self.run_in_task(f"import {name}; print({name}.X)", files).stdout, "1\n")

    def test_a_folder_with_another_name(self):
        self.write({"../project/src/__init__.py": "from .a import X", "../project/src/lazy.py": ""})
        self.write(
            {"../project/src/a.py": "X = 1\ndef f(): from . import lazy", "../project/src/table.csv": ""}
        )
        self.install_editable("model", {"model": "src"})
        self.assert_arrives("model", ["model/__init__.py", "model/a.py", "model/lazy.py"])
        self.assertIn("model/table.csv", self.send("", named=["model"]))
        packages = Packages(RUNTIME.has, None)
        packages.add_named("model")
        self.assertEqual(packages.files["model/table.csv"], self.root / "project/src/table.csv")

    def test_a_part_of_a_namespace(self):
        self.write({"../project/code/__init__.py": "X = 1", "../project/code/lazy.py": ""})
        self.install_editable("lab", {"lab.deep.stats": "code"})
        self.assert_arrives("lab.deep.stats", ["lab/deep/stats/__init__.py"])

    def test_a_part_of_a_namespace_that_has_an_installed_part(self):
        self.write({"../project/lab/stats/__init__.py": "from lab.base import X"})
        self.install("base", {"lab/base.py": "X = 1"})
        self.install_editable("lab", {"lab.stats": "lab/stats"})
        self.assert_arrives("lab.stats", ["lab/base.py", "lab/stats/__init__.py"])

    def test_a_subpackage_in_another_folder(self):
        self.write({"../project/a/__init__.py": "from .part import X", "../project/b/__init__.py": "X = 1"})
        self.install_editable("whole", {"whole": "a", "whole.part": "b"})
        self.assert_arrives("whole", ["whole/__init__.py", "whole/part/__init__.py"])

    def test_a_namespace_in_the_style_of_pkgutil(self):
        init = "__path__ = __import__('pkgutil').extend_path(__path__, __name__)"
        self.install("old", {"old/__init__.py": init})
        self.write({"../other/site-packages/old/part.py": "X = 1"})
        sys.path.append(str(self.root / "other/site-packages"))
        self.assert_arrives("old.part", ["old/__init__.py", "old/part.py"])

    def test_an_alias_and_an_archive_are_refused(self):
        self.install("tools", {"tools/__init__.py": "", "tools/_inner/__init__.py": ""})
        sys.meta_path.append(EditableFinder({"alias": self.site / "tools/_inner"}))
        with zipfile.ZipFile(self.site / "a.egg", "w") as archive:
            archive.writestr("zipped/__init__.py", "")
        sys.path.append(str(self.site / "a.egg"))
        for name, reason in {"alias": "import hook", "zipped": "archive.*pip"}.items():
            self.assertRaisesRegex(Unavailable, reason, Packages(RUNTIME.has, None).add, name)


class VersionLimits(Projects):
    def warnings_for(self, header):
        name = f"project{len(list(self.site.iterdir()))}"
        self.install(name, {f"{name}.py": ""}, header)
        self.send(f"import {name}")
        return self.warnings

    def test_a_limit_that_excludes_the_volunteers_causes_a_warning(self):
        for header, expected in {
            "Requires-Python: >=3.9, <3.14": r"Python >=3.9, <3.14 \(they have 3.15\)",
            "Requires-Dist: NumPy<2": r"NumPy <2 \(they have 2.5.1\)",
            "Requires-Dist: numpy (~=1.26)": "numpy ~=1.26",
            "Requires-Dist: numpy==2.4.*; python_version >= '3.12'": "numpy ==2.4",
        }.items():
            (warning,) = self.warnings_for(header)
            self.assertRegex(warning, expected)

    def test_other_limits_cause_none(self):
        for header in (
            "Requires-Python: >=3.9,!=3.10.*,<4",
            "Requires-Dist: numpy~=2.1,>=2.5.1rc1,==2.*",
            "Requires-Dist: numpy<2; python_version < '3.12'",
            "Requires-Dist: numpy<2; extra == 'old'",
            "Requires-Dist: numpy<2; sys_platform == 'win32'",
        ):
            self.assertEqual(self.warnings_for(header), [], header)


class UnusedImports(Projects):
    def setUp(self):
        super().setUp()
        self.install("fast", {"fast/__init__.py": "from ._io import read", "fast/_io.so": ""})

    def test_only_a_task_that_uses_the_import_fails(self):
        source = """import os, fast as quick
from fast import (
    read,
)
def angle(x): return os.sep and 90 - x
def load():
    try: return quick.read()
    except: return "wrong"
def is_read(x): return x == read
"""
        self.install("sunny", {"sunny.py": source})
        self.send("import sunny")
        self.assertIn("A task fails if it needs fast 1", self.notice)
        code = (
            "from sunny import *; print(angle(30), angle.__code__.co_firstlineno, 'fast' in os.sys.modules)"
        )
        self.assertEqual(self.run_in_task(code, self.modules.files).stdout, "60 5 False\n")
        for call in ("load()", "is_read(1)"):
            ended = self.run_in_task(f"import sunny; print(sunny.{call})", self.modules.files)
            self.assertEqual((ended.returncode, ended.stdout), (1, ""))
            self.assertRegex(ended.stderr, "sunny needs fast, .* fast._io, which is compiled code of fast 1")

    def test_a_package_that_needs_the_import_in_order_to_load_is_refused(self):
        sources = (
            "import fast\nclass A(fast.Base): pass",
            "import fast\ndef f(read=fast.read): return fast",
            "from fast import *",
            "import fast",
        )
        for number, source in enumerate(sources):
            self.install(f"user{number}", {f"user{number}.py": source})
            self.assertRaisesRegex(askee.AskeeError, "compiled code", self.send, f"import user{number}")
