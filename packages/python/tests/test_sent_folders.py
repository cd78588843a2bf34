"""
Tests that a folder in files= is sent without its hidden and key-like files (WSM-12).

packages/jobs/test/private-files.test.ts runs the same examples through the `askee` command's code.
"""

import json
import pathlib
import tempfile
import unittest

from support.scripts import run_with_prelude

from askee._shipping.files import user_files

EXAMPLES = json.loads(pathlib.Path(__file__).with_name("private_folder.json").read_text())


class Selection(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.data, self.other = pathlib.Path(folder.name, "data"), pathlib.Path(folder.name, ".other")
        for name, text in {**EXAMPLES["withheld"], **EXAMPLES["sent"]}.items():
            for path in (self.data / name, self.other / name):
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text)

    def test_only_private_files_are_withheld_also_from_a_hidden_folder(self):
        for folder in (self.data, self.other):
            files = user_files([folder])
            self.assertEqual(set(files), {f"{folder.name}/{name}" for name in EXAMPLES["sent"]})
            self.assertEqual(len(files.withheld), len(EXAMPLES["withheld"]))

    def test_a_named_file_keeps_its_place_in_its_folder(self):
        (self.data / ".ssh/known_hosts").write_text("x")
        named = [self.data / ".env", self.other / ".env", self.data / ".ssh/config"]
        files = user_files([self.data, self.other, *named])
        self.assertLessEqual({"data/.env", ".other/.env", "data/.ssh/config"}, files.keys())
        self.assertIn(self.data / ".ssh/known_hosts", files.withheld)


class Warnings(unittest.TestCase):
    def test_a_call_that_misses_a_withheld_file_names_a_remedy_that_works(self):
        script = """
            warnings.simplefilter("always")
            os.mkdir("data")
            for name in ("a.csv", "keys.csv", ".env"):
                pathlib.Path("data", name).write_text("1")
            def attempt(function, *files):
                warned.clear()
                print(unchecked(function, [0], files=["data", *files]).values(), *warned, sep="|")
            attempt(lambda _: os.path.exists("data/.env"))
            attempt(lambda _: len(os.listdir("data")))
            attempt(lambda _: os.path.exists("data/.env"), "data/.env", "data/keys.csv")
            print(list(askee.dry_run(abs, [0], files=["data"])), *warned)
        """
        missed, listed, named, dry_run = run_with_prelude(script)
        self.assertRegex(missed, r"^\[False\]\|.*not see them: data.\.env, data.keys\.csv\. .*to files=\|")
        self.assertRegex(missed, r"may be wrong: .*'data/\.env', which is withheld.* add this path to files=")
        self.assertRegex(
            listed, r"may be wrong: the function listed 'data', but 'data/keys\.csv' is withheld"
        )
        self.assertEqual(named, "[True]")
        self.assertRegex(dry_run, r"^\['data/a\.csv', '<inputs>'\] these hidden .* data.\.env")
