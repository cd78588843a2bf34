"""Tests that askee.map reports the paths that a call missed, and whether it read the date (WSM-12)."""

import contextlib
import os
import pathlib
import struct
import sys
import tempfile
import textwrap
import unittest
from unittest import mock

from support.scripts import run_with_prelude

from askee._campaign import Result
from askee._client.answers import read_answers
from askee._client.comparison.sample import _why_unknown
from askee._client.comparison.verdict import Outcome
from askee._client.sent_files import UnsentPaths
from askee._guest import codec, observation
from askee._guest.paths import MAX_PATHS
from askee._guest.wire import ANSWER_FILE
from askee._program import read_output
from askee._shipping.files import absolute_aliases, aliases_beside_modules

#: Lets the tasks of the fake sandbox import further standard modules.
MORE_MODULES = """
runtime = askee._client.runtime._runtimes[None]
more = {"contextlib", "genericpath", "glob", "logging", "shutil", "sqlite3"}
object.__setattr__(runtime, "modules", runtime.modules | more)
"""


def run(script, **modules):
    return run_with_prelude(MORE_MODULES + textwrap.dedent(script), **modules)


def read_answer(*later_fields):
    fields = (codec.dumps(1), "", "", [], [], 0, 0, *later_fields)
    (result,) = read_answers({ANSWER_FILE: codec.dumps([fields])}, [(0, None)], {})
    return result


class Reports(unittest.TestCase):
    def test_each_way_to_look_for_a_path_is_reported_however_the_calls_are_batched(self):
        script = """
            import contextlib, glob
            def create():
                os.makedirs("made/here")
                open("made/gone", "w").close()
                os.remove("made/gone")
            ways = [
                lambda: open("a"),
                lambda: os.path.isfile("b"),
                lambda: glob.glob("c/*.txt"),
                lambda: list(os.walk("d")),
                lambda: pathlib.Path("e").read_text(),
                lambda: os.access("../f", os.R_OK),
                lambda: os.path.realpath("g/h"),
                create,
            ]
            def attempt(way):
                with contextlib.suppress(OSError):
                    way()
            for size in (1, 8):
                setup = {"initializer": os.path.exists, "initargs": ["i"]}
                results = unchecked(attempt, ways, batch_size=size, **setup)
                print(*("+".join(result._missed_paths).replace(os.sep, "/") for result in results))
        """
        self.assertEqual(run(script), ["i+a i+b i+c i+d i+e i+../f i i"] * 2)

    def test_the_date_counts_in_a_package_and_in_an_import_but_timers_and_logs_do_not(self):
        script = """
            import ages, datetime, logging, time
            class Timed:
                clock = time.perf_counter
            ways = [
                lambda: ages.now(),
                lambda: datetime.datetime.now(),
                lambda: datetime.date.today(),
                lambda: time.strftime("%Y"),
                lambda: time.gmtime(0)[0],
                lambda: Timed().clock() + time.monotonic(),
                lambda: logging.warning("logged"),
            ]
            print(*(int(result._read_date) for result in unchecked(lambda way: way(), ways, batch_size=7)))
            def imports(_):
                import started
            print(*(int(result._read_date) for result in unchecked(imports, [0, 1], batch_size=2)))
        """
        modules = {"ages": "from time import time\ndef now(): return time()"}
        modules["started"] = "import time\nAT = time.time()"
        self.assertEqual(run(script, **modules), ["1 1 1 1 0 0 0", "1 1"])

    def test_a_named_folder_exists_although_it_is_empty_and_an_unsent_one_is_named(self):
        script = """
            os.mkdir("output")
            def save(name):
                try:
                    open(f"output/{name}", "w").close()
                except OSError:
                    return None
                return os.listdir("output")
            print(askee.map(save, ["a", "b"], files=["output"], local=True, batch_size=2).values())
            print(next(unchecked(save, ["a"])).error)
        """
        values, error = run(script)
        self.assertEqual(values, "[['a'], ['b']]")
        self.assertIn("looked for 'output', which exists on this computer but was not sent", error)

    def test_a_path_that_the_call_creates_and_removes_is_not_missed(self):
        script = """
            import shutil
            def folders():
                os.makedirs("work/t")
                os.removedirs("work/t")
            def tree():
                os.mkdir("work")
                open("work/a", "w").close()
                shutil.rmtree("work")
                os.path.exists("work")
            ways = [folders, tree, lambda: os.path.exists("work")]
            results = unchecked(lambda way: way(), ways, batch_size=3)
            print(*(list(result._missed_paths) for result in results))
        """
        self.assertEqual(run(script), ["[] [] ['work']"])

    def test_the_paths_that_a_call_creates_come_last_in_its_report(self):
        script = """
            def write(_):
                for name in map(str, range(500)):
                    if not os.path.exists(name):
                        open(name, "w").close()
                os.path.exists("data")
            print(next(unchecked(write, [0]))._missed_paths[0])
        """
        self.assertEqual(run(script), ["data"])

    def test_only_the_first_reading_of_the_date_walks_the_stack(self):
        observer = observation.Observer()
        observer.start_call()
        with mock.patch.object(observation, "calling_frames", return_value=[]) as stack:
            for _ in range(3):
                observer._read_date(float)
        self.assertEqual(stack.call_count, 1)

    def test_an_import_dates_later_calls_even_if_its_own_call_was_dated(self):
        script = """
            import time
            def imports(is_first):
                if is_first:
                    time.time()
                import started
            print(*(result._read_date for result in unchecked(imports, [True, False], batch_size=2)))
        """
        self.assertEqual(run(script, started="import time\nAT = time.time()"), ["True True"])

    def test_the_search_for_settings_counts_only_in_the_researchers_code(self):
        script = """
            import library, own
            print(*next(unchecked(lambda _: library.f() or own.f(), [0]))._missed_paths)
        """
        source = (
            "import os\ndef f(): return any(map(os.path.exists, [__name__ + '.toml', __name__ + '.csv']))"
        )
        lines = run(script, own=source, **{"site-packages/library": source})
        self.assertEqual(lines, ["library.csv own.toml own.csv"])

    def test_a_traceback_does_not_show_the_observer(self):
        script = "print(next(unchecked(lambda name: open(name), ['a']))._exception.traceback)"
        self.assertNotIn("observation", "".join(run(script)))

    def test_a_script_s_report_is_not_among_its_files(self):
        paths = (b".askee-report/date", b".askee-report/missed-61", b"empty")
        output = b"".join(struct.pack("<BII", 3, 4 + len(path), len(path)) + path for path in paths)
        self.assertEqual(read_output(output).files, {"empty": b""})

    def test_a_report_is_optional_bounded_and_checked(self):
        self.assertIsNone(read_answer()._read_date)
        long = read_answer((True, ["a" * 2000, *["b"] * 2 * MAX_PATHS], []))
        self.assertEqual((long._read_date, len(long._missed_paths)), (True, MAX_PATHS - 1))
        for malformed in ((True, [1], []), (True,), "text"):
            self.assertIn("not valid data", read_answer(malformed).error)


class Unsent(unittest.TestCase):
    def test_an_item_outside_the_sample_fails_unless_the_path_is_declared_absent(self):
        script = """
            names = ["none"] * 9
            names[2] = "data/a.py"
            for absent in ([], ["other"], ["data"], ["*/*.py"]):
                results = askee.map(lambda name: os.path.exists(name), names, local=True, absent=absent)
                print(*(f"{one.index}: {one.error}" for one in results if one.error), *warned)
        """
        unsent, other, folder, pattern = run(script, **{"data/a": ""})
        self.assertRegex(unsent, r"^2: .* was not sent. Pass files=\['data/a.py'\].* absent=$")
        self.assertEqual((other, folder, pattern), (unsent, "", ""))

    def test_a_file_beside_that_of_an_item_is_named(self):
        script = """
            (result,) = unchecked(lambda path: path.with_name("index.py").exists(), [askee.File("data/a.py")])
            print(result.error)
        """
        (warning,) = run(script, **{"data/a": "", "data/index": ""})
        self.assertRegex(warning, "'data/index.py'.*askee.File")

    def test_a_report_never_leads_to_the_advice_to_send_secrets_or_the_whole_project(self):
        secrets = (".env", "credentials.json", ".ssh/id_rsa", "id_rsa", "a/server.pem", "secrets/a.b.csv")
        with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
            for secret in map(pathlib.Path, secrets):
                secret.parent.mkdir(exist_ok=True)
                secret.touch()
            for path in (*secrets, "..", "", ".", "/", "a/..", "/tmp/."):
                text = UnsentPaths([]).explain(Result(0, None, _missed_paths=(path,)))
                self.assertNotIn("files=", text)
                self.assertRegex(text, "task reported this path.*volunteers can read")

    def test_a_secret_beside_an_item_or_in_a_listing_gets_no_such_advice_either(self):
        script = """
            os.mkdir("data")
            for name in ("a.json", "credentials.json"):
                pathlib.Path("data", name).touch()
            item = askee.File("data/a.json")
            print(next(unchecked(lambda path: path.with_name("credentials.json").exists(), [item])).error)
            print(next(unchecked(lambda name: os.listdir(name), ["data"], files=["data/a.json"])).error)
        """
        beside, listed = run(script)
        for warning in (beside, listed):
            self.assertRegex(warning, "credentials.json.*volunteers can read what is sent; if")

    def test_a_withheld_file_of_a_package_is_named_with_its_remedy(self):
        script = """
            for name in ("keys.json", "secrets.toml"):
                pathlib.Path("site-packages/tune", name).write_text("1")
            import tune
            for name in ("keys.json", "secrets.toml", "absent.toml"):
                print(next(unchecked(tune.has, [name])).error)
            print(*unchecked(tune.has, ["keys.json"], modules=["tune"]).values(), *warned, sep="\\n")
        """
        source = "import os\ndef has(name): return os.path.exists(os.path.join(__path__[0], name))"
        keys, settings, absent, named = run(script, **{"site-packages/tune/__init__": source})
        self.assertEqual((absent, named), ("None", "True"))
        self.assertRegex(keys, r"'tune/keys.json'.*modules=\['tune'\]")
        self.assertRegex(settings, r"'tune/secrets.toml'.*modules=\['tune'\]")

    def test_a_sent_file_that_was_missed_is_named_by_its_relative_path(self):
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, "a\x7f.txt")
            file.touch()
            text = UnsentPaths([folder]).explain(Result(0, None, _missed_paths=(str(file),)))
        self.assertIn(rf"Use the relative path '{file.parent.name}/a\u{{7f}}.txt'", text)


class AbsolutePaths(unittest.TestCase):
    def test_a_path_below_a_sent_folder_works(self):
        script = """
            DATA = pathlib.Path.cwd() / "data"
            def read(_):
                # The fake sandbox can see this computer's files.
                os.rename.__wrapped__(DATA, f"{DATA}-hidden")
                try:
                    (entry,) = os.scandir(DATA)
                    return entry.path == str(DATA / "a.py"), open(entry).read(), os.path.isdir(DATA)
                finally:
                    os.rename.__wrapped__(f"{DATA}-hidden", DATA)
            print(*unchecked(read, [0], files=[DATA]).values(), *warned)
        """
        self.assertEqual(run(script, **{"data/a": "content"}), ["(True, 'content', True)"])

    def test_sqlite_finds_a_folder_that_the_call_has_created(self):
        script = """
            import sqlite3
            OUT = pathlib.Path.cwd() / "data" / "o t"
            def store(database):
                os.makedirs(OUT, exist_ok=True)
                connection = sqlite3.connect(database, uri=True)
                connection.execute("create table t (a)")
                connection.close()
                return os.listdir(OUT)
            databases = [str(OUT / "a.db"), (OUT / "b.db").as_uri() + "?mode=rwc"]
            print(*unchecked(store, databases, files=["data"]).values(), *warned)
        """
        self.assertEqual(run(script, **{"data/a": ""}), ["['a.db'] ['b.db']"])

    def test_a_folder_that_the_job_does_not_show_stays_private(self):
        data = pathlib.Path(os.path.abspath("/private/study/data"))

        def aliases(shown):
            return absolute_aliases({"data": data}, {}, [os.fsencode(shown)])

        self.assertEqual(aliases(data.parent), {data.as_posix(): "data"})
        self.assertEqual(aliases(data.parent.parent), {})
        self.assertEqual(aliases(f"{data.parent}2"), {})

    def test_an_alias_hides_no_sent_folder(self):
        self.assertEqual(absolute_aliases({"app": pathlib.Path("/app")}, {"app/a": b""}, [b"/ /app"]), {})

    def test_data_beside_a_module_gets_an_alias_that_hides_no_code(self):
        folder = pathlib.Path(os.path.abspath(sys.path[0]))
        named = {name: folder / name for name in (".", "study", "study/data")}
        own = {"study/model.py": b""}
        self.assertEqual(aliases_beside_modules(named, own, own), {"study/data": "study/data"})

    def test_an_alias_beside_a_module_shows_no_new_folder_name(self):
        named = {"x.csv": pathlib.Path(os.path.abspath(sys.path[0]), "patients", "smith", "x.csv")}

        def aliases(source):
            own = {"model.py": source}
            return aliases_beside_modules(named, own, own)

        self.assertEqual(aliases(b"HERE / 'patients/smith' / name"), {"patients/smith/x.csv": "x.csv"})
        self.assertEqual(aliases(b"HERE / 'patients' / 'smithy'"), {})

    def test_volunteers_get_no_alias_beside_modules_unless_an_own_module_is_sent(self):
        script = """
            import model
            read = lambda _: os.path.exists(".askee/aliases")
            print(*unchecked(read, [0], files=["patients/x.py"]).values())
            print(*unchecked(lambda _: model and read(_), [0], files=["patients/x.py"]).values())
            os.chdir("project")
            print(*unchecked(lambda _: model and read(_), [0], files=["../patients/x.py"]).values())
        """
        modules = {"model": "", "patients/x": "", "project/a": ""}
        self.assertEqual(run(script, **modules), ["False", "True", "False"])


class CreatedFiles(unittest.TestCase):
    def test_they_are_mentioned_once_where_only_values_are_read(self):
        script = """
            import logging, sys
            logging.basicConfig(stream=sys.stdout, format="%(message)s")
            logging.getLogger("askee.advice").setLevel("ERROR")
            def save(name):
                open(name, "w").close()
            list(unchecked(save, ["loop"]))
            unchecked(save, ["a", "b"]).values()
            with askee.Executor(local=True, compare="off") as executor:
                list(executor.map(save, ["c", "d"]))
        """
        mapped, submitted = run(script)
        self.assertRegex(mapped, "created files, such as 'a'.*result.files")
        self.assertRegex(submitted, "created files, such as 'c'")


class Causes(unittest.TestCase):
    def test_the_signal_is_that_of_the_run_that_was_killed(self):
        runs = [
            Outcome("value", 1),
            Outcome("SIGKILL", "its process ended with SIGKILL"),
            Outcome("value", 1),
        ]
        reason = _why_unknown({"type": "unknown", "reason": "killed"}, Result(0, None), runs)
        self.assertEqual(reason, "its process ended with SIGKILL")


if __name__ == "__main__":
    unittest.main()
