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

            SEEN, LARGE, count = {"items": []}, [0] * 10_000, 0

            class Counter:
                n = 0

            def step(item, default=[]):
                global count
                import lazy

                index, state = item
                for one in (state, SEEN["items"], default, lazy.SEEN):
                    one.append(1)
                count, Counter.n = count + 1, Counter.n + 1
                before, LARGE[0] = LARGE[0], index
                decimal.getcontext().prec += 1
                return (
                    *map(len, (state, SEEN["items"], default, lazy.SEEN)),
                    count,
                    Counter.n,
                    before,
                    decimal.getcontext().prec,
                )

            decimal.getcontext().prec = 50
            print(set(unchecked(step, enumerate([[]] * 5)).values()))
        """
        self.assertEqual(run(script, lazy="SEEN = []"), ["{(1, 1, 1, 1, 1, 1, 0, 51)}"])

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
            SLOTTED, SETTINGS, SEEN = Slotted(), Settings(n=0), []
            def step(index):
                SEEN.append(1)
                import lazy
                SETTINGS["n"] += 1
                lazy.ARRAY[0] += 1
                return len(SEEN), SETTINGS["n"], lazy.ARRAY[0], *SLOTTED.step()
            print(set(unchecked(step, range(3)).values()))
        """
        self.assertEqual(
            run(script, lazy="ARRAY = __import__('array').array('i', [0])"), ["{(1, 1, 1, 1, 1)}"]
        )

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
                print([(one.value, bool(one.stdout)) for one in unchecked(rate, [table] * 2)])
        """
        self.assertEqual(run(script), ["[(5, True), (5, True)]"] * 2 + ["[(0, True), (0, False)]"])

    def test_items_that_use_a_global_iterator_get_a_task_each_and_a_warning(self):
        model = textwrap.dedent("""
            import itertools
            ALL = iter([1, 2]), itertools.cycle([1, 2]), (n for n in (1, 2)), open(__file__)
        """)
        script = """
            import model

            for at in (None, 0, 1, 2, 3):
                values, tasks = zip(
                    *unchecked(lambda _: (at is None or next(model.ALL[at]), os.getpid()), range(2)).values()
                )
                print(len(set(values)), len(set(tasks)), "global iterator" in str(warned))
                warned.clear()
        """
        self.assertEqual(run(script, model=model), ["1 1 False"] + ["1 2 True"] * 4)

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
                print(
                    len({one.value for one in results}),
                    [(one.files["log"], one.files["work/log"], "out/b" in one.files) for one in results],
                )
        """
        expected = [
            "1 [(b'a', b'a', False), (b'b', b'b', True)]",
            "2 [(b'0a', b'a', False), (b'0b', b'b', True)]",
        ]
        self.assertEqual(run(script, lazy="import os\nos.mkdir('out')"), expected)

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

            whole, parts = (unchecked(draw, [0] * 4, batch_size=size).values() for size in (4, 2))
            print(
                whole == parts,
                len({one for row in whole for one in row}),
                "global generator rng" in str(warned),
            )
        """
        self.assertEqual(run(script, model="import random\nrng = random.Random()"), ["True 20 True"])

    def test_a_generator_that_several_items_receive_causes_a_warning(self):
        script = """
            for generators in ([random.Random(1), random.Random(2)], [random.Random(1)] * 2):
                print(
                    unchecked(lambda rng: rng.random(), generators).values()[1] == generators[1].random(),
                    len(warned),
                )
        """
        self.assertEqual(run(script), ["True 0", "True 1"])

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
            model.N, model.Settings.n, model.rate, model.KEY = 7, 8, lambda: 9, "private"
            print(unchecked(model.f, [0]).values())
        """
        self.assertEqual(run(script, model=model), ["[(7, 8, 9, None)]"])

    def test_edited_code_is_refused_until_it_is_reloaded(self):
        script = """
            import importlib, model
            pathlib.Path("model.py").write_text("def f(x): return x + 1000")
            def g(x): return x + 1
            pathlib.Path(__file__).write_text(pathlib.Path(__file__).read_text().replace("x + 1", "x + 2"))
            for function in (model.f, g):
                try:
                    unchecked(function, [1])
                except askee.AskeeError as error:
                    print(error.code)
            importlib.reload(model)
            pathlib.Path("model.py").write_text("# A comment changes nothing.\\ndef f(x): return x + 1000")
            print(unchecked(model.f, [1]).values())
        """
        self.assertEqual(
            run(script, model="def f(x): return x + 1"), ["askee/no-source", "askee/no-source", "[1001]"]
        )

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
                failed, missing = executor.submit(work, "large"), executor.submit(lambda: open("missing"))
                print([(type(fit) is model.Fit, fit.x) for fit in executor.starmap(work, [(1, 2), (3, 4)])])
            error = failed.exception()
            print(
                isinstance(error, Diverged),
                error.step,
                error.args,
                missing.exception().filename,
                {type(one) for one in warned},
            )
        """
        model = "class Slow(Warning): pass\nclass Fit:\n def __init__(self, x): self.x = x"
        self.assertEqual(
            run(script, model=model),
            ["[(True, 15.0), (True, 19.0)]", "True 3 ('large',) missing {<class 'model.Slow'>}"],
        )

    def test_local_time_causes_a_warning_outside_utc(self):
        script = """
            import datetime, time

            os.environ["TZ"] = "JST-9"
            time.tzset()
            for function in (
                lambda _: datetime.datetime.now(datetime.timezone.utc),
                lambda _: datetime.datetime.now(),
            ):
                unchecked(function, [0])
                print("time zone" in str(warned))
        """
        self.assertEqual(run(script), ["False", "True"])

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
            (result,) = unchecked(abs, [0], files=["data", "named"], modules=["package"])
            print(
                sorted(path for path in result.files if not path.startswith(".askee") or "key" in path),
                len(warned),
            )
        """
        files = dict.fromkeys(("data/a", "package/__init__", "private", "other"), "")
        self.assertEqual(
            run(script, **files), ["askee/outside-link", "['data/a.py', 'data/b.py', 'named'] 1"]
        )
