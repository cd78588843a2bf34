"""Tests which paths count as missed if a call creates them, or if a library reads them (WSM-12)."""

import textwrap
import unittest

from support.scripts import run_with_prelude

#: Gives the researcher `old/a.txt` and `a.txt`. `check` prints the first path in each call's error.
PRELUDE = """
import glob, logging, re, shutil, sqlite3
from pathlib import Path
runtime = askee._client.runtime._runtimes[None]
object.__setattr__(runtime, "modules", runtime.modules | {"glob", "logging", "shutil", "sqlite3"})
os.mkdir("old")
for name in ("old/a.txt", "a.txt"):
    Path(name).write_text("7")
def check(*ways, **options):
    for result in unchecked(lambda way: way() and None, ways, batch_size=len(ways), **options):
        text = result.error or "silent"
        print(re.sub(r".*'(.*?)',? (which|was not sent).*", r"\\1", text))
def write(name="a.txt", mode="w"):
    open(name, mode).close()
"""

#: Like `dotenv`, it searches upwards from the innermost caller whose source file exists.
FINDER = """
import os, sys
def find(name):
    frame = sys._getframe(1)
    while not os.path.exists(frame.f_code.co_filename):
        frame = frame.f_back
    folder = os.path.abspath(frame.f_code.co_filename)
    while folder not in (os.getcwd(), os.path.dirname(folder)):
        folder = os.path.dirname(folder)
        if os.path.isfile(os.path.relpath(os.path.join(folder, name))):
            return True
def has(name):
    return os.path.exists(name)
"""


def run(script):
    return run_with_prelude(PRELUDE + textwrap.dedent(script), **{"site-packages/finder": FINDER})


class CreatedPaths(unittest.TestCase):
    def test_a_file_counts_if_the_call_would_have_used_an_existing_one(self):
        script = """
            check(
                lambda: os.path.exists("a.txt") or write(),
                lambda: glob.glob("*.txt") or write(),
                lambda: write(mode="a"),
                lambda: write(mode="x"),
                lambda: os.close(os.open("a.txt", os.O_CREAT | os.O_RDWR)),
                lambda: Path("a.txt").touch() or Path("a.txt").read_text(),
                lambda: sqlite3.connect("a.txt").close(),
                lambda: sqlite3.connect("file:a.txt?mode=rwc", uri=True).close(),
            )
        """
        self.assertEqual(run(script), ["a.txt"] * 8)

    def test_the_content_of_a_created_folder_counts_if_the_call_lists_or_reads_it(self):
        script = """
            check(
                lambda: os.makedirs("old", exist_ok=True) or glob.glob("old/*.txt"),
                lambda: os.makedirs("old", exist_ok=True) or os.listdir("old") or write("old/a.txt"),
                lambda: list(os.walk("old")) or os.mkdir("old"),
                lambda: os.makedirs("old/new") or os.path.exists("old/a.txt"),
            )
        """
        self.assertEqual(run(script), ["old/a.txt"] * 4)

    def test_plain_outputs_are_silent(self):
        script = """
            def clear():
                shutil.rmtree("old", ignore_errors=True)
                os.mkdir("old")
                return os.listdir("old") or write("old/a.txt", "a")
            check(
                write,
                lambda: write() or Path("a.txt").read_text(),
                lambda: Path("a.txt").touch(),
                lambda: Path("a.txt").unlink(missing_ok=True) or write(mode="a"),
                lambda: write("new") or shutil.copy("new", "a.txt"),
                lambda: logging.FileHandler("a.txt").close(),
                lambda: os.path.isdir("old") or os.makedirs("old/new"),
                lambda: os.mkdir("old") or write("old/a.txt") or os.listdir("old"),
                lambda: os.mkdir("old") or glob.glob("old/*.csv") or write("old/a.txt"),
                clear,
            )
        """
        self.assertEqual(run(script), ["silent"] * 10)


class Settings(unittest.TestCase):
    def test_only_the_settings_of_the_library_itself_are_exempt(self):
        script = """
            import finder
            names = [".env", "settings.cfg", ".finderrc", "finder.toml", "setup.cfg"]
            for name in names:
                write(name)
            check(*(functools.partial(finder.has, name) for name in names))
        """
        self.assertEqual(run(script), [".env", "settings.cfg", "silent", "silent", "silent"])

    def test_an_upward_search_names_the_file_until_it_is_sent(self):
        script = """
            import finder
            write(".env")
            check(lambda: finder.find(".env"))
            check(lambda: finder.find(".env"), files=[".env"])
        """
        self.assertEqual(run(script), [".env", "silent"])

    def test_the_native_run_finds_the_sent_file_too(self):
        script = """
            import finder
            write(".env")
            results = askee.map(lambda _: finder.find(".env"), [0], files=[".env"], local=True)
            print(*results.values(), *warned)
        """
        self.assertEqual(run(script), ["True"])


class FileTimes(unittest.TestCase):
    def test_the_native_run_has_the_real_times(self):
        script = """
            os.utime("a.txt", (1234, 1234))
            def age(name):
                return 0 if "SANDBOX" in os.environ else int(os.path.getmtime(name))
            try:
                askee.map(age, ["a.txt"], files=["a.txt"], local=True).values()
            except askee.ResultDiffers as error:
                print(error)
        """
        self.assertRegex(run(script)[0], "but 1234 in your own Python")


if __name__ == "__main__":
    unittest.main()
