"""Tests that a folder in files= is sent without its hidden and key-like files (WSM-12)."""

import unittest

from support.scripts import run_with_prelude


class WithheldFiles(unittest.TestCase):
    def test_a_call_that_misses_a_withheld_file_names_a_remedy_that_works(self):
        script = """
            warnings.simplefilter("always")
            os.mkdir("data")
            for name in ("a.csv", "keys.csv", ".env"):
                pathlib.Path("data", name).write_text("1")
            def attempt(function, *files):
                warned.clear()
                (result,) = unchecked(function, [0], files=["data", *files])
                print(result.error or result.value, *warned, sep="|")
            attempt(lambda _: os.path.exists("data/.env"))
            attempt(lambda _: len(os.listdir("data")))
            attempt(lambda _: os.path.exists("data/.env"), "data/.env", "data/keys.csv")
            print(list(askee.dry_run(abs, [0], files=["data"])), *warned)
        """
        missed, listed, named, dry_run = run_with_prelude(script)
        self.assertRegex(missed, r"\|.*not see them: data.\.env, data.keys\.csv\. .*to files=")
        self.assertRegex(
            missed, r"^the function looked for 'data/\.env', which is withheld.* add this path to files="
        )
        self.assertRegex(listed, r"^the function listed 'data', but 'data/keys\.csv' is withheld")
        self.assertEqual(named, "True")
        self.assertRegex(dry_run, r"^\['data/a\.csv', '<inputs>'\] these hidden .* data.\.env")

    def test_a_name_is_no_pattern_and_each_refusal_has_its_code(self):
        script = """
            os.chdir("study")
            print(*askee.dry_run(abs, [0], files=["[a].py"]))
            for files in (["*.py"], ["a.py", "../a.py"]):
                try:
                    askee.dry_run(abs, [0], files=files)
                except askee.AskeeError as error:
                    print(error.code)
        """
        lines = run_with_prelude(script, **dict.fromkeys(["a", "study/a", "study/[a]"], ""))
        self.assertEqual(lines, ["[a].py <inputs>", "askee/cannot-read", "wasi/input"])
