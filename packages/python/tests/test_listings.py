"""Tests that askee.map fails a call for exactly those entries that its listing lacked (WSM-12)."""

import contextlib
import os
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

from support.scripts import run_with_prelude

from askee._campaign import Result
from askee._client.sent_files import UnsentPaths

FILES = ("a.csv", "b.txt", "data/c.csv", "data/deep/d.csv", "data/notes.txt", "main.py", ".hidden/e.csv")


class Listings(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        stack.callback(os.chdir, os.getcwd())
        os.chdir(self.folder)
        for path in map(pathlib.Path, FILES):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch()

    def explain(self, listed, sent, created=(), code=()):
        with mock.patch.object(sys, "path", [str(self.folder)]):
            paths = UnsentPaths(sent)
        paths.add_code(code, [])
        return paths.explain(Result(0, None, files=dict.fromkeys(created, b""), _listed_folders=(listed,)))

    def test_a_glob_depends_only_on_its_matches(self):
        self.assertIsNone(self.explain(".//*.csv", ["a.csv"]))
        self.assertIsNone(self.explain(".//*.json", []))
        self.assertIsNone(self.explain(".//**/*.csv", ["a.csv", "data"]))
        self.assertIn("'b.txt' was not sent", self.explain(".//*.txt", ["a.csv"]))
        self.assertIn("'data/c.csv' was not sent", self.explain(".//*/*.csv", ["a.csv"]))
        self.assertIn("'data/deep/d.csv' was not sent", self.explain("/data//**/*.csv", ["data/c.csv"]))

    def test_a_plain_listing_depends_on_every_entry_but_code_and_hidden_ones(self):
        self.assertIsNone(self.explain(".", ["a.csv", "b.txt", "data/c.csv"]))
        self.assertIsNone(self.explain("data", ["data"]))
        self.assertIn("'data' was not sent", self.explain(".", ["a.csv", "b.txt"]))

    def test_an_entry_with_the_suffix_of_a_sent_one_is_named_first(self):
        pathlib.Path("z.csv").touch()
        self.assertIn("'z.csv' was not sent", self.explain(".", ["a.csv"]))

    def test_only_the_entries_that_the_call_has_created_are_exempt(self):
        self.assertIsNone(self.explain(".//*.txt", [], created=["b.txt"]))
        self.assertIn("'a.csv' was not sent", self.explain(".//*.csv", [], created=["b.txt"]))

    def test_a_module_that_lists_its_own_folder_lacks_even_the_sent_files(self):
        self.assertIn("Use the relative path 'a.csv'", self.explain("/.askee//*.csv", ["a.csv"]))

    def test_a_package_that_lists_its_own_folder_lacks_only_what_was_not_sent(self):
        self.assertIsNone(self.explain("/.askee/data//*.csv", [], code=["data/c.csv"]))
        self.assertIn(
            "'data/c.csv' was not sent", self.explain("/.askee/data//*.csv", [], code=["data/a.py"])
        )

    def test_a_withheld_entry_is_found_deep_in_a_sent_folder(self):
        pathlib.Path("data/deep/keys.csv").write_text("1")
        self.assertIn("'data/deep/keys.csv' is withheld", self.explain(".//**/*.csv", ["a.csv", "data"]))

    def test_a_file_from_elsewhere_is_named_if_a_glob_mixes_it_with_the_folders_own(self):
        os.chdir("data")
        sent = ["../a.csv", "../b.txt", "c.csv"]
        expected = f"also has 'a.csv', which is sent from {(self.folder / 'a.csv').as_posix()!r}"
        self.assertIn(expected, self.explain(".//*.csv", sent))
        self.assertIsNone(self.explain(".//b*", sent))
        self.assertIsNone(self.explain(".//c*", sent))

    def test_a_folder_beside_the_working_folder_is_found_although_a_task_has_no_parent_folder(self):
        os.chdir("data/deep")
        text = UnsentPaths([]).explain(Result(0, None, _missed_paths=("/notes.txt",)))
        self.assertRegex(text, "looked for '.*/data/notes.txt'.* was not sent")

    def test_a_pattern_leads_to_no_other_folder(self):
        os.chdir("data/deep")
        for listed in (".//../*", "d.csv//../../*", "//", "///../*"):
            self.assertIsNone(self.explain(listed, [], created=["d.csv"]), listed)


class Tasks(unittest.TestCase):
    def test_a_call_reports_a_glob_with_its_pattern(self):
        script = """
            runtime = askee._client.runtime._runtimes[None]
            object.__setattr__(runtime, "modules", runtime.modules | {"glob"})
            import glob
            for name in ("a.csv", "b.txt"):
                pathlib.Path(name).touch()
            for pattern in ("*.csv", "*.txt"):
                print(next(unchecked(lambda pattern: glob.glob(pattern), [pattern], files=["a.csv"])).error)
        """
        sent, unsent = run_with_prelude(script)
        self.assertEqual(sent, "None")
        self.assertIn("'b.txt' was not sent", unsent)

    def test_neither_a_task_nor_the_native_run_lists_askees_own_files(self):
        script = """
            def list_all(_):
                return os.listdir(), [names for _, _, names in os.walk(".")]
            results = askee.map(list_all, [0], files=["data"], local=True)
            print(*results.values(), results.comparison["compared"], *warned)
        """
        self.assertEqual(run_with_prelude(script, **{"data/a": ""}), ["(['data'], [[], ['a.py']]) 1"])

    def test_the_native_run_finds_a_sent_folder_above_the_working_folder(self):
        script = """
            os.chdir("study/notebooks")
            def read(_):
                # The fake sandbox does not work in the root folder.
                folders = ["data", "near"] if "SANDBOX" in os.environ else ["../../data", "../near"]
                return [os.path.exists(f"{folder}/a.py") for folder in folders]
            results = askee.map(read, [0], files=["../../data", "../near"], local=True)
            print(*results.values(), results.comparison["compared"], *warned)
        """
        modules = dict.fromkeys(["data/a", "study/near/a", "study/notebooks/a"], "")
        self.assertEqual(run_with_prelude(script, **modules), ["[True, True] 1"])


if __name__ == "__main__":
    unittest.main()
