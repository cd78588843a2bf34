"""
Tests that askee.map compares results with the researcher's own Python.

The stand-in for the sandbox has the variable SANDBOX.
"""

import io
import pickle
import platform
import sys
import textwrap
import unittest
from unittest import mock

from support.scripts import run_with_prelude as run
from support.values import HAS_SCIENCE, PLAIN

from askee import Model
from askee._client.comparison.difference import judge
from askee._guest import codec
from askee._guest.settings import apply_state, read_changes


def place(remote, native, again=None):
    """Returns the path of the difference, or None."""
    values = codec.loads(codec.dumps((remote, native, native if again is None else again)))
    verdict, difference = judge(*(("value", one) for one in values))
    return difference.path if verdict["type"] == "different" else None


class Differences(unittest.TestCase):
    """The thresholds have their tests in packages/jobs."""

    def test_only_differences_beyond_rounding_count(self):
        self.assertIsNone(
            place(
                [PLAIN, 0.1 + 0.2, float("nan"), 1e-17, "x 0.30000000001"],
                [PLAIN, 0.3, float("nan"), 0.0, "x 0.3"],
            )
        )
        for remote, native in (
            (10**12 + 1, 10**12),
            (1.001j, 1j),
            ([], [1]),
            (None, 0.0),
            ("x 0.4", "x 0.3"),
        ):
            self.assertEqual(place({"a": [remote]}, {"a": [native]}), "['a'][0]")

    def test_parts_that_change_in_a_repetition_are_ignored(self):
        self.assertEqual(place([1, 1.0, "a", [], 1], [2, 2.0, "b", [1], 2], [3, 3.0, "c", [1, 1], 2]), "[4]")

    @unittest.skipUnless(HAS_SCIENCE, "needs NumPy, pandas and SciPy")
    def test_tiny_elements_count_and_the_noise_of_linear_algebra_does_not(self):
        import numpy as np

        self.assertEqual(place(np.array([[0.5, 1e-50]]), np.array([[0.5, 1e-30]])), "[0, 1]")
        self.assertEqual(place(np.array([2e30, 5.0]), np.array([2e30, 6.0])), "[1]")
        self.assertEqual(place(*np.array([[1, 1], [2, 2], [3, 2]])), "[1]")

        def noise(seed):
            q = np.linalg.qr(np.random.default_rng(seed).normal(size=(50, 50)))[0]
            residual, single = q.T @ q - np.eye(50), q.astype(np.float32)
            return (
                q.T @ q,
                1e9 * q.T @ q,
                single.T @ single,
                residual,
                abs(residual),
                np.linalg.norm(residual),
            )

        self.assertIsNone(place(noise(1), noise(2)))

    @unittest.skipUnless(HAS_SCIENCE, "needs NumPy, pandas and SciPy")
    def test_arrays_and_frames_are_compared_by_value(self):
        import numpy as np
        import pandas as pd
        import scipy.sparse

        def values(integer, x):
            frame = pd.DataFrame(
                {
                    "x": [np.nan, x],
                    "text": ["a", None],
                    "n": pd.array([1, None]),
                    "day": pd.to_datetime(["2020", None]),
                }
            )
            return [
                {integer(1): np.arange(3, dtype=integer)},
                np.array([[0, x]]),
                frame,
                scipy.sparse.eye_array(2) * x,
                np.array(x),
            ]

        self.assertIsNone(place(values(np.int32, 1 + 1e-12), values(np.int64, 1.0)))
        self.assertEqual(
            list(map(place, values(np.int32, 2.0), values(np.int64, 1.0))),
            [None, "[0, 1]", "['x'][1]", ".data[0]", ""],
        )


@unittest.skipUnless(HAS_SCIENCE, "needs NumPy, pandas, SciPy and scikit-learn")
class Libraries(unittest.TestCase):
    def test_the_settings_of_with_blocks_are_read_and_can_be_applied(self):
        import numpy as np
        import pandas as pd
        import scipy.special
        import sklearn

        def observe():
            return (
                sklearn.get_config()["transform_output"],
                str(pd.Series([1 / 3])),
                str(np.array([1 / 3])),
                np.geterr(),
                scipy.special.geterr(),
            )

        def within(output, digits, error, action):
            blocks = (
                sklearn.config_context(transform_output=output),
                pd.option_context("display.precision", digits),
            )
            with (
                blocks[0],
                blocks[1],
                np.printoptions(precision=digits),
                np.errstate(under=error),
                scipy.special.errstate(domain=error),
            ):
                return action()

        self.assertEqual(read_changes().keys() - {"pandas"}, set())
        changes, expected = within("pandas", 2, "raise", lambda: (read_changes(), observe()))
        self.assertEqual(
            within("default", 6, "ignore", lambda: apply_state(changes, []) or observe()), expected
        )
        with self.assertRaisesRegex(RuntimeError, r"removed=1 \(pandas\) cannot be applied in a task"):
            apply_state({"pandas": {"removed": 1}}, [])

    def test_a_model_is_read_from_a_pickle_or_any_file_of_joblib(self):
        import joblib
        import numpy as np

        contents = [pickle.dumps(np.arange(3), protocol) for protocol in (0, 5)]
        for compress in (0, 3, "gzip", "bz2", "xz", "lzma"):
            joblib.dump(np.arange(3), file := io.BytesIO(), compress)
            contents.append(file.getvalue())
        with mock.patch("askee._guest.model.sys", platform="wasi"):
            self.assertEqual([Model.from_bytes(one).load().sum() for one in contents], [3] * 8)


@unittest.skipUnless(sys.platform == "linux", "only Linux has a copy of the process")
class ScriptState(unittest.TestCase):
    def test_a_setting_that_is_not_sent_is_a_difference_or_else_the_summary_has_a_reservation(self):
        script = """
            import library, threading, time

            options = {"local": True, "modules": ["library"]}
            library.scale(2)
            results, executor = askee.map(library.f, [3], **options), askee.Executor(**options)
            library.scale(1)
            try:
                next(results)
            except askee.ResultDiffers as error:
                print(str(error).splitlines()[0])
            library.scale(5)
            future = executor.submit(library.f, 3)
            library.scale(1)
            print(str(future.exception()).splitlines()[0])
            executor.shutdown()
            lock = threading.Lock()
            lock.acquire()
            threading.Thread(target=lambda: lock.acquire(), daemon=True).start()
            while not any(
                frame.f_code.co_name == "<lambda>" for frame in __import__("sys")._current_frames().values()
            ):
                time.sleep(0.001)
            results = askee.map(library.f, [3], **options)
            print(results.values(), results.comparison["summary"])
        """
        library = "def scale(n): f.n = n\ndef f(x): return x * vars(f).get('n', 1)"
        mapped, submitted, threaded = run(script, **{"site-packages/library": library})
        self.assertRegex(mapped, "is 3 in the sandbox, but 6 in your own Python.*does not send")
        self.assertRegex(submitted, "is 3 in the sandbox, but 15 in your own Python.*does not send")
        self.assertRegex(threaded, r"\[3\] .*none differed. That was a new process")

    def test_the_copy_leaves_the_files_and_the_logs_of_the_script_alone_and_ends(self):
        model = textwrap.dedent("""
            data = open('table.py', 'rb', 0)
            log = open('log', 'wb', 0)
            def f(n): return data.read(n), log.write(b'call')
        """)
        script = """
            import model
            results = askee.map(model.f, [4], local=True, files=["table.py"])
            print("values:", results.values())
            print(results.comparison["summary"])
            print("position in the file:", model.data.tell())
            print("size of the log:", os.path.getsize("log"))
            with askee.Executor(local=True) as executor:
                executor.submit(lambda: __import__("missing"), (n for n in ()))
            # This child lives as long as the script.
            askee._client.helper._stop()
            try:
                os.waitpid(-1, os.WNOHANG)
            except ChildProcessError:
                print("no child")
        """
        expected = [
            "values: [(b'data', 4)]",
            "Compared 1 of 1 items with your own Python: none differed.",
            "position in the file: 0",
            "size of the log: 0",
            "no child",
        ]
        self.assertEqual(run(script, model=model, table="data"), expected)

    def test_the_comparison_leaves_the_shared_memory_of_the_script_alone(self):
        model = textwrap.dedent("""
            import mmap
            shared = mmap.mmap(-1, 1)
            def f(n):
                shared[0] = n
                return n
        """)
        script = """
            import model
            runtime = askee._client.runtime._runtimes[None]
            object.__setattr__(runtime, "modules", runtime.modules | {"mmap"})
            results = askee.map(model.f, [4], local=True)
            print("values:", results.values())
            print("compared:", results.comparison["compared"])
            print("shared byte:", model.shared[0])
        """
        self.assertEqual(run(script, model=model), ["values: [4]", "compared: 1", "shared byte: 0"])


class NativeRun(unittest.TestCase):
    def test_a_difference_is_reported_with_the_item_and_both_values(self):
        script = """
            def total(n):
                return {
                    "pid": os.getpid() * (n > 9),
                    "sum": sum(range(n)) % 2 ** (32 if "SANDBOX" in os.environ else 64),
                }

            results = askee.map(total, [1, 2, 3, 4, 10**5], local=True, compare="warn")
            print(len(results.values()), results.comparison["summary"], *warned, sep="\\n")
            with askee.Executor(local=True) as executor:
                print(type(executor.submit(total, 10**5).exception()).__name__)
        """
        count, summary, warning, error = run(script)
        self.assertEqual(
            [count, summary.partition(" That was")[0], error],
            ["5", "Compared 3 of 5 items with your own Python: 1 differed.", "ResultDiffers"],
        )
        self.assertRegex(warning, r"item 4 \(100000\): result\['sum'\] is 704982704 .* 4999950000 .*known")

    def test_none_differs_from_a_value_and_is_not_compared_with_none(self):
        script = """
            for function in (lambda n: None if "SANDBOX" in os.environ else "4", lambda n: None):
                results = askee.map(function, [1], local=True, compare="warn")
                print(results.values(), results.comparison["summary"])
        """
        different, alike = run(script)
        self.assertIn("1 differed", different)
        self.assertRegex(alike, "Not compared.*None in the task, and in a native run with only the sent")

    def test_a_task_that_dies_only_in_the_sandbox_is_a_difference(self):
        script = """
            results = askee.map(lambda n: os._exit(0) if "SANDBOX" in os.environ else n, [1], local=True)
            print([result.error is None for result in results], results.comparison["summary"])
        """
        self.assertEqual(run(script), ["[False] Compared 1 of 1 items with your own Python: 1 differed."])

    def test_a_call_that_crashes_only_natively_is_a_difference(self):
        script = """
            for crash in (lambda: os._exit(0), lambda: os.kill(os.getpid(), 11)):
                results = askee.map(
                    lambda n: n if "SANDBOX" in os.environ or n < 3 else crash(),
                    [1, 2, 3],
                    local=True,
                    compare="warn",
                )
                print(results.values(), warned[-1], results.comparison["summary"])
        """
        for line, ending in zip(run(script), ("code 0", "SIGSEGV")):
            self.assertRegex(
                line, rf"1, 2, 3. item 2 .* is 3 .*ended with {ending}.*Compared 2 of 3 .* 1 differed"
            )

    def test_a_kill_a_crash_before_the_calls_and_a_crash_on_both_sides_are_not_compared(self):
        script = """
            def send(number):
                return "SANDBOX" in os.environ or os.kill(os.getpid(), number)

            for function, item, initializer in (
                (send, 9, None),
                (abs, 1, lambda: send(11)),
                (lambda n: os._exit(n), 0, None),
            ):
                results = askee.map(function, [item], local=True, initializer=initializer)
                print(len(list(results)), results.comparison["summary"])
        """
        self.assertRegex(
            "\n".join(run(script)),
            r"Not compared.*SIGKILL.*\n.*Not compared.*SIGSEGV.*\n.*Not compared.*both sides",
        )

    @unittest.skipUnless(
        (sys.platform, platform.machine()) == ("linux", "x86_64"), "needs glibc's switch for FMA"
    )
    def test_fused_multiply_add_is_named_if_the_native_run_agrees_without_it(self):
        script = """
            askee.map(
                lambda _: "SANDBOX" in os.environ or "-FMA" in os.environ.get("GLIBC_TUNABLES", ""),
                [0],
                local=True,
                compare="warn",
            ).values()
            print(*warned)
        """
        self.assertIn("Likely cause: rounding by fused multiply-add", run(script)[0])

    def test_the_summary_names_doubtful_values_and_why_items_were_left_out(self):
        script = """
            results = askee.map(
                lambda n: (3e-15 if "SANDBOX" in os.environ else 4e-15) / n, [1, 0], local=True
            )
            print(len(list(results)), warned, results.comparison["summary"])
        """
        self.assertRegex(
            run(script)[0],
            r"2 \[\] Compared 1 of 2 .*noise.*3e-15.*4e-15.*than planned: the function raises an exception",
        )

    def test_unseeded_random_numbers_are_compared_without_a_false_alarm(self):
        script = """
            results = askee.map(
                lambda _: [random.Random().random() < 0.5 for _ in range(50)], range(3), local=True
            )
            print("values:", len(results.values()))
            print("compared:", results.comparison["compared"])
            print("warnings:", warned)
        """
        self.assertEqual(run(script), ["values: 3", "compared: 3", "warnings: []"])

    def test_the_native_run_changes_no_database_and_leaves_no_process(self):
        script = """
            import select
            os.mkfifo("pipe")
            pipe = os.open("pipe", os.O_RDONLY | os.O_NONBLOCK)
            def work(folder):
                if "SANDBOX" not in os.environ:
                    os.system(f"exec >'{folder}/pipe'; sleep 60 &")
                    __import__("sqlite3").connect(f"{folder}/data.db").execute("create table t (x)")
            askee.map(work, [os.getcwd()], local=True).values()
            select.select([pipe], [], [], 10)
            print("has a database:", os.path.exists("data.db"))
            # Reading returns nothing, instead of raising, only if no process has the pipe open.
            print("read from the pipe:", os.read(pipe, 1))
        """
        self.assertEqual(run(script), ["has a database: False", "read from the pipe: b''"])

    def test_the_native_run_has_a_time_limit_and_changes_no_file_of_the_researcher(self):
        script = """
            def endless(_):
                while "SANDBOX" not in os.environ:
                    pass

            def overwrite(path):
                for one in () if "SANDBOX" in os.environ else ("data.py", path):
                    pathlib.Path(one).write_text("lost")

            for function, seconds in ((endless, 0.2), (overwrite, 60)):
                results = askee.map(
                    function,
                    [os.path.abspath("data.py")],
                    local=True,
                    files=["data.py"],
                    compare_seconds=seconds,
                )
                print(results.values(), pathlib.Path("data.py").read_text(), results.comparison["summary"])
        """
        self.assertRegex(
            "\n".join(run(script, data="kept")),
            r"Not compared.*more than 0.2 s.*\n\[None\] kept .*outside of its folder",
        )
