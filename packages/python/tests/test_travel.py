"""
Tests that askee.map sends files, models and packages (CMP-23).

The tests use the fake sandbox of `support/plain.py`.
"""

import textwrap
import unittest

from support.scripts import run


class Travel(unittest.TestCase):
    def test_a_file_is_only_in_the_tasks_of_its_items(self):
        script = """
            import pathlib

            def read(path):
                return path.name, path.read_text(), len(list(pathlib.Path(".askee-items").rglob("data.py")))

            a, b = askee.File("a/data.py"), askee.File("b/data.py")
            results = askee.map(read, [a, b, a], local=True, batch_size=1, compare="off")
            calls = results._calls
            batches = calls._rounds._queue[0].batches
            print("shared:", askee._client.batches.shared_values(calls._shipment, batches))
            print("values:", results.values())

            (with_plain_path,) = askee.map(read, [pathlib.Path("a/data.py")], local=True, compare="off")
            print("advises File:", "askee.File(path)" in with_plain_path.error)

            try:
                askee.map(read, [askee.File("a")], local=True)
            except askee.AskeeError as error:
                print("a folder:", error.code)
        """
        expected = [
            "shared: set()",
            "values: [('data.py', '1', 1), ('data.py', '2', 1), ('data.py', '1', 1)]",
            "advises File: True",
            "a folder: askee/cannot-read",
        ]
        self.assertEqual(run(script, **{"a/data": "1", "b/data": "2"}), expected)

    def test_files_of_one_folder_arrive_in_one_folder_with_its_name(self):
        script = """
            import os, pathlib

            NAMES = "one/cats/x.py", "two/../one/cats/index.py", "two/cats/x.py"

            def describe(path):
                return path.parent.name, sorted(os.listdir(path.parent)), path.read_text()

            def describe_all(paths):
                return [describe(path) for path in paths], str(paths)

            def send():
                files = [askee.File(name) for name in NAMES]
                return askee.map(describe_all, [files], local=True, compare="off")

            def digest_of(results):
                return results._calls._rounds._queue[0].batches[0].parcel.digest

            first = send()
            digest = digest_of(first)
            [(seen, paths)] = first.values()
            print("seen:", seen)
            outer_folders = ("one", "two", pathlib.Path.cwd().name)
            print("revealed folders:", [name for name in outer_folders if name in paths])
            pathlib.Path(NAMES[2]).write_text("changed")
            print("same digest after a change:", digest_of(send()) == digest)
        """
        files = {"one/cats/x": "1", "one/cats/index": "2", "two/cats/x": "3"}
        seen = [
            ("cats", ["index.py", "x.py"], "1"),
            ("cats", ["index.py", "x.py"], "2"),
            ("cats", ["x.py"], "3"),
        ]
        expected = [f"seen: {seen}", "revealed folders: []", "same digest after a change: False"]
        self.assertEqual(run(script, **files), expected)

    def test_large_files_among_small_ones_get_a_task_each(self):
        script = """
            askee._client.batches._BATCH_BYTES = 5000
            results = askee.map(str, [askee.File(f"f{n}.py") for n in range(40)], local=True, compare="off")
            batches = results._calls._rounds._queue[0].batches
            print(max(len(one.parcel.indexes & {0, 1, 2}) for one in batches))
        """
        self.assertEqual(run(script, **{f"f{n}": "x" * (6000 if n < 3 else 1) for n in range(40)}), ["1"])

    def test_a_returned_pickle_is_not_loaded_here_even_by_the_comparison(self):
        script = """
            import fractions, os

            [model] = askee.map(
                lambda n: askee.Model(fractions.Fraction(n)), [2], local=True, compare="off"
            ).values()
            try:
                model.load()
            except PermissionError:
                print("refused")
            results = askee.map(
                lambda content: __import__("pickle").loads(content), [bytes(model)], local=True
            )
            print("values:", results.values())
            print("compared:", results.comparison["compared"])
            print("names the reason:", "loads a pickle" in results.comparison["summary"])
        """
        expected = ["refused", "values: [Fraction(2, 1)]", "compared: 0", "names the reason: True"]
        self.assertEqual(run(script), expected)

    def test_the_item_with_the_largest_integer_is_compared(self):
        script = """
            import os

            results = askee.map(
                lambda n: n % 2**32 if "SANDBOX" in os.environ else n,
                [1, 5 * 10**9, 3, 4, 5],
                local=True,
                compare="error",
            )
            try:
                results.values()
            except askee.ResultDiffers as error:
                print(str(error).partition(":")[0])
        """
        self.assertEqual(run(script), ["item 1 (5000000000)"])

    def test_an_argument_of_many_calls_is_searched_once_for_large_integers(self):
        script = """
            class Table(list):
                def __iter__(self):
                    print("searched")
                    return super().__iter__()
            table = Table([[1, 2]])
            print(askee._client.history.largest([[table, n] for n in (1, 9, 3)], [0]))
        """
        self.assertEqual(run(script), ["searched", "1"])

    def test_an_import_whose_failure_is_suppressed_is_optional(self):
        script = """
            import helper
            print(askee.map(helper.double, [2], local=True, compare="off").values())
        """
        helper = textwrap.dedent("""
            with __import__('contextlib').suppress(ImportError):
                import absent
            def double(x): return 2 * x
        """)
        self.assertEqual(run(script, helper=helper), ["[4]"])

    def test_a_package_is_refused_only_if_it_needs_compiled_code(self):
        script = """
            import pathlib, outer

            root = pathlib.Path("site-packages")
            for name in ("optional", "inner", "outer"):
                (root / f"{name}-1.dist-info").mkdir()
                (root / f"{name}-1.dist-info/RECORD").write_text(f"{name}/__init__.py,,")
                (root / f"{name}-1.dist-info/METADATA").write_text(
                    f"Name: {name}\\n" + "Requires-Dist: inner\\n" * (name == "outer")
                )
            for name in ("optional", "inner"):
                (root / name / "_fast.so").touch()
            (root / "inner/__init__.py").write_text("from . import _fast")
            for name in ("optional", "outer"):
                try:
                    print(
                        askee.map(
                            lambda name: __import__(name).__name__,
                            [name],
                            modules=[name],
                            local=True,
                            compare="off",
                        ).values()
                    )
                except askee.AskeeError as error:
                    print(str(error).split(",")[0], "inner._fast, which is compiled" in str(error))
        """
        packages = {
            "optional": "try: from . import _fast\nexcept ImportError: pass",
            "outer": "import inner",
            "inner": "",
        }
        files = {f"site-packages/{name}/__init__": text for name, text in packages.items()}
        self.assertEqual(run(script, **files), ["['optional']", "modules= needs outer True"])

    def test_a_package_is_sent_if_only_a_submodule_needs_compiled_code(self):
        script = """
            import pathlib, warnings, outer.plots

            root = pathlib.Path("site-packages")
            for name in ("inner", "outer"):
                (root / f"{name}-1.dist-info").mkdir()
                (root / f"{name}-1.dist-info/RECORD").write_text(f"{name}/__init__.py,,\\n{name}/plots.py,,")
                (root / f"{name}-1.dist-info/METADATA").write_text(
                    f"Name: {name}\\n" + "Requires-Dist: inner\\n" * (name == "outer")
                )
            (root / "inner/_fast.so").touch()
            (root / "inner/__init__.py").write_text("from . import _fast")
            try:
                askee.map(lambda _: outer.plots, [0], local=True)
            except askee.AskeeError as error:
                print(error.code)
            with warnings.catch_warnings(record=True) as seen:
                print(
                    askee.map(
                        lambda name: __import__(name).VALUE,
                        ["outer"],
                        modules=["outer"],
                        local=True,
                        compare="off",
                    ).values()
                )
            print("imports outer.plots" in str(seen[0].message))
        """
        modules = {"outer/__init__": "VALUE = 5", "outer/plots": "import inner", "inner/__init__": ""}
        self.assertEqual(
            run(script, **{f"site-packages/{name}": text for name, text in modules.items()}),
            ["askee/missing-module", "[5]", "True"],
        )
