"""
Tests that askee.map runs calls as a process pool would.

The tests use the fake sandbox of `support/plain.py`.
"""

import textwrap
import unittest

from support.scripts import run_with_prelude as run


class Exit(unittest.TestCase):
    SCRIPT = """
        class Settings:
            scale = 2

        def scaled(x):
            return x * Settings.scale

        executor = askee.Executor(local=True)
        for x in range(3):
            executor.submit(scaled, x).add_done_callback(
                lambda future: print(future.exception() or future.result())
            )
    """

    def test_pending_calls_finish_before_the_script_exits(self):
        for ending in ("", "executor.shutdown(wait=False)"):
            self.assertEqual(sorted(run(textwrap.dedent(self.SCRIPT) + ending)), ["0", "2", "4"])


class Isolation(unittest.TestCase):
    def test_a_call_sees_no_change_that_another_made_to_arguments_or_variables(self):
        script = """
            import decimal

            SEEN = {"items": []}
            LARGE = [0] * 10_000
            count = 0

            class Counter:
                n = 0

            def step(item, default=[]):
                global count
                import lazy

                index, state = item
                for one in (state, SEEN["items"], default, lazy.SEEN):
                    one.append(1)
                count += 1
                Counter.n += 1
                before = LARGE[0]
                LARGE[0] = index
                decimal.getcontext().prec += 1
                return {
                    "argument": len(state),
                    "nested list": len(SEEN["items"]),
                    "default": len(default),
                    "module's list": len(lazy.SEEN),
                    "global": count,
                    "class attribute": Counter.n,
                    "large list": before,
                    "precision": decimal.getcontext().prec,
                }

            decimal.getcontext().prec = 50
            for seen in unchecked(step, enumerate([[]] * 5)).values():
                print(seen)
        """
        after_one_call = {
            "argument": 1,
            "nested list": 1,
            "default": 1,
            "module's list": 1,
            "global": 1,
            "class attribute": 1,
            "large list": 0,
            "precision": 51,
        }
        self.assertEqual(run(script, lazy="SEEN = []"), [str(after_one_call)] * 5)

    def test_slots_and_subclasses_of_containers_are_reset_even_if_an_import_follows_the_change(self):
        script = """
            class Slotted:
                __slots__ = ("__seen", "n")
                def __init__(self): self.__seen = []
                def step(self):
                    self.__seen.append(1)
                    self.n = getattr(self, "n", 0) + 1
                    return len(self.__seen), self.n
            class Settings(dict): pass
            SLOTTED = Slotted()
            SETTINGS = Settings(n=0)
            SEEN = []
            def step(index):
                SEEN.append(1)
                import lazy
                SETTINGS["n"] += 1
                lazy.ARRAY[0] += 1
                return len(SEEN), SETTINGS["n"], lazy.ARRAY[0], *SLOTTED.step()
            print(set(unchecked(step, range(3)).values()))
        """
        lazy = "ARRAY = __import__('array').array('i', [0])"
        # Each of the five counters shows only the call's own step.
        self.assertEqual(run(script, lazy=lazy), ["{(1, 1, 1, 1, 1)}"])

    def test_a_cache_lasts_unless_the_variables_that_were_set_with_it_are_reset(self):
        script = """
            RATES, LARGE = {}, [0] * 10_000
            @functools.cache
            def load(table):
                print("loading")
                globals().get(table, {})[0] = 5
            def rate(table):
                load(table)
                return RATES.get(0, 0) + LARGE[0]
            for table in ("RATES", "LARGE", "none"):
                results = list(unchecked(rate, [table] * 2))
                values = [result.value for result in results]
                loaded = [bool(result.stdout) for result in results]
                print(f"{table}: values {values}, loaded {loaded}")
        """
        expected = [
            "RATES: values [5, 5], loaded [True, True]",
            "LARGE: values [5, 5], loaded [True, True]",
            "none: values [0, 0], loaded [True, False]",
        ]
        self.assertEqual(run(script), expected)

    def test_items_that_use_a_global_iterator_get_a_task_each_and_a_warning(self):
        model = textwrap.dedent("""
            import itertools
            ALL = iter([1, 2]), itertools.cycle([1, 2]), (n for n in (1, 2)), open(__file__)
        """)
        script = """
            import model

            for index in (None, 0, 1, 2, 3):
                results = unchecked(
                    lambda _: (index is None or next(model.ALL[index]), os.getpid()), range(2)
                )
                values, tasks = zip(*results.values())
                has_warned = "global iterator" in str(warned)
                print(f"distinct values: {len(set(values))}, tasks: {len(set(tasks))}, warned: {has_warned}")
                warned.clear()
        """
        without_iterator, *with_iterator = run(script, model=model)
        self.assertEqual(without_iterator, "distinct values: 1, tasks: 1, warned: False")
        self.assertEqual(with_iterator, ["distinct values: 1, tasks: 2, warned: True"] * 4)

    def test_a_call_sees_the_files_of_imports_and_the_initializer_but_not_of_other_calls(self):
        script = """
            @functools.cache
            def prepare():
                os.mkdir("work")

            def append(text):
                import lazy

                prepare()
                for name in ("log", "work/log", f"out/{text}"):
                    with open(name, "a") as file:
                        file.write(text)
                return os.getpid()

            for initializer in (None, lambda: pathlib.Path("log").write_text("0")):
                results = list(unchecked(append, ["a", "b"], initializer=initializer))
                print("tasks:", len({result.value for result in results}))
                print("log:", [result.files["log"] for result in results])
                print("work/log:", [result.files["work/log"] for result in results])
                print("has out/b:", ["out/b" in result.files for result in results])
        """
        in_both = ["work/log: [b'a', b'b']", "has out/b: [False, True]"]
        without_initializer = ["tasks: 1", "log: [b'a', b'b']", *in_both]
        with_initializer = ["tasks: 2", "log: [b'0a', b'0b']", *in_both]
        self.assertEqual(
            run(script, lazy="import os\nos.mkdir('out')"), without_initializer + with_initializer
        )

    def test_random_numbers_differ_between_items_and_do_not_depend_on_batches(self):
        script = """
            rng = random.Random(1)

            def draw(_):
                import model

                __import__("tempfile").gettempdir()
                return (
                    random.random(),
                    random.Random().random(),
                    os.urandom(8),
                    rng.random(),
                    model.rng.random(),
                )

            whole = unchecked(draw, [0] * 4, batch_size=4, idempotency_key="k").values()
            parts = unchecked(draw, [0] * 4, batch_size=2, idempotency_key="k").values()
            print("same in smaller batches:", whole == parts)
            print("distinct numbers:", len({number for row in whole for number in row}))
            print("warned:", "global generator rng" in str(warned))
        """
        expected = ["same in smaller batches: True", "distinct numbers: 20", "warned: True"]
        self.assertEqual(run(script, model="import random\nrng = random.Random()"), expected)

    def test_each_round_draws_other_numbers_from_the_script_s_own_generators(self):
        script = """
            import importlib, model

            def draw(_):
                return rng.random(), model.rng.random()

            def draw_rounds():
                return [one for _ in range(3) for pair in unchecked(draw, [0] * 4).values() for one in pair]

            rng = random.Random(1)
            first = draw_rounds()
            importlib.reload(model)
            rng = random.Random(1)
            print(len(set(first)), first == draw_rounds())
        """
        self.assertEqual(run(script, model="import random\nrng = random.Random(2)"), ["24 True"])

    def test_an_item_fails_if_it_repeats_the_numbers_of_a_generator_that_it_shares(self):
        script = """
            class Model:
                def __init__(self):
                    self.rng = random.Random()

            model = Model()
            jobs = [
                (lambda rng: rng.random(), [random.Random()] * 2),
                (lambda _: model.rng.random(), [0, 1]),
                (lambda rng: rng.random(), [random.Random(1), random.Random(1)]),
                (lambda seed: model.rng.seed(seed) or model.rng.random(), [0, 1]),
            ]
            for function, items in jobs:
                print(["same numbers" in (one.error or "") for one in askee.map(function, items, local=True)])
            with askee.Executor(local=True) as executor:
                futures = [executor.submit(lambda rng: rng.random(), model.rng) for _ in range(2)]
            print(sorted("same numbers" in str(one.exception()) for one in futures))
        """
        repeated, distinct = "[False, True]", "[False, False]"
        self.assertEqual(run(script), [repeated, repeated, distinct, distinct, repeated])

    def test_a_map_advances_the_generators_of_its_items(self):
        script = """
            def draw_rounds():
                walkers = [random.Random(seed) for seed in range(2)]
                return [unchecked(lambda rng: rng.random(), walkers).values() for _ in range(3)]

            rounds = draw_rounds()
            print(len({one for values in rounds for one in values}), rounds == draw_rounds())
        """
        self.assertEqual(run(script), ["6 True"])

    def test_rounds_with_other_keys_draw_other_numbers(self):
        script = """
            rng = random.Random(1)
            rounds = [unchecked(lambda _: rng.random(), [0], idempotency_key=key).values() for key in "aba"]
            print(rounds[0] != rounds[1], rounds[0] == rounds[2])
        """
        self.assertEqual(run(script), ["True True"])

    def test_without_a_comparison_a_generator_that_several_items_receive_causes_a_warning(self):
        script = """
            separate = [random.Random(1), random.Random(2)]
            shared = [random.Random(1)] * 2
            for generators, seed in ((separate, 2), (shared, 1)):
                values = unchecked(lambda rng: rng.random(), generators).values()
                is_first_number = values[1] == random.Random(seed).random()
                print(f"first number: {is_first_number}, warnings: {len(warned)}")
        """
        self.assertEqual(run(script), ["first number: True, warnings: 0", "first number: True, warnings: 1"])

    def test_each_call_keeps_its_version_of_a_file(self):
        script = """
            results = unchecked(lambda text: pathlib.Path("out").write_text(text), ["a", "b", "c"])
            print([result.files["out"] for result in results])
        """
        self.assertEqual(run(script), ["[b'a', b'b', b'c']"])


class Session(unittest.TestCase):
    def test_modules_have_the_values_of_the_session_and_unused_ones_stay_private(self):
        model = textwrap.dedent("""
            N = 1
            KEY = None
            class Settings:
                n = 1
            def rate(): return 1
            def f(_): return N, Settings.n, rate(), globals()['KEY']
        """)
        script = """
            import model
            model.N = 7
            model.Settings.n = 8
            model.rate = lambda: 9
            model.KEY = "private"
            print(unchecked(model.f, [0]).values())
        """
        self.assertEqual(run(script, model=model), ["[(7, 8, 9, None)]"])

    def test_an_edited_module_is_refused_until_it_is_reloaded(self):
        script = """
            import importlib, model
            pathlib.Path("model.py").write_text("def f(x): return x + 1000")
            def g(x): return x + 1
            pathlib.Path(__file__).write_text(pathlib.Path(__file__).read_text().replace("x + 1", "x + 2"))
            for function in (model.f, g):
                try:
                    print(unchecked(function, [1]).values())
                except askee.AskeeError as error:
                    print(error.code)
            importlib.reload(model)
            pathlib.Path("model.py").write_text("# A comment changes nothing.\\ndef f(x): return x + 1000")
            print(unchecked(model.f, [1]).values())
        """
        self.assertEqual(run(script, model="def f(x): return x + 1"), ["askee/no-source", "[2]", "[1001]"])

    def test_an_executor_has_pool_options_and_returns_own_classes_exceptions_and_warnings(self):
        script = """
            import math, model

            class Diverged(ValueError):
                def __init__(self, step, why):
                    super().__init__(why)
                    self.step = step

            def prepare(value):
                global offset
                offset = value

            @functools.singledispatch
            def work(x, y):
                warnings.warn("slow", model.Slow)
                return model.Fit(x + y + offset + eval("math.sqrt(4)"))

            @work.register
            def _(x: str):
                raise Diverged(3, x)

            with askee.Executor(2, initializer=prepare, initargs=[10], local=True, compare=False) as executor:
                failed = executor.submit(work, "large")
                missing = executor.submit(lambda: open("missing"))
                fits = list(executor.starmap(work, [(1, 2), (3, 4)]))
            print("own class:", [type(fit) is model.Fit for fit in fits])
            print("values:", [fit.x for fit in fits])
            error = failed.exception()
            print("own exception:", isinstance(error, Diverged))
            print("its step:", error.step)
            print("its arguments:", error.args)
            print("file name of an OSError:", missing.exception().filename)
            print("warnings:", {type(warning) for warning in warned})
        """
        model = "class Slow(Warning): pass\nclass Fit:\n def __init__(self, x): self.x = x"
        expected = [
            "own class: [True, True]",
            "values: [15.0, 19.0]",
            "own exception: True",
            "its step: 3",
            "its arguments: ('large',)",
            "file name of an OSError: missing",
            "warnings: {<class 'model.Slow'>}",
        ]
        self.assertEqual(run(script, model=model), expected)

    def test_a_link_that_leaves_what_was_named_is_not_sent(self):
        script = """
            for link, target in {
                "data/up": "..",
                "data/b.py": "a.py",
                "package/key.txt": "../private.py",
                "named": "other.py",
            }.items():
                os.symlink(target, link)
            try:
                unchecked(abs, [0], files=["data"])
            except askee.AskeeError as error:
                print(error.code)
            os.remove("data/up")
            def list_files(_):
                return [path.as_posix() for path in pathlib.Path().rglob("*") if path.is_file()]
            warnings.simplefilter("ignore", askee.ResultDiffersWarning)
            (result,) = unchecked(list_files, [0], files=["data", "named"], modules=["package"], absent=["*"])
            # The package's files would be in .askee.
            paths = [path for path in result.value if not path.startswith(".askee") or "key" in path]
            print("files:", sorted(paths))
            print("warnings:", len(warned))
        """
        files = dict.fromkeys(("data/a", "package/__init__", "private", "other"), "")
        expected = ["askee/outside-link", "files: ['data/a.py', 'data/b.py', 'named']", "warnings: 1"]
        self.assertEqual(run(script, **files), expected)
