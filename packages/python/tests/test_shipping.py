"""
Tests that askee.map sends a function together with its dependencies.

Each test runs a researcher's script. Its tasks run in a second, isolated Python process, which stands in for
the sandbox.
"""

import textwrap
import unittest

from support.scripts import run


class Shipping(unittest.TestCase):
    def test_generated_code_may_be_nested_more_deeply_than_the_recursion_limit(self):
        terms = " + ".join(["x"] * 2000)
        script = f"""
            def total(x): return {terms}
            class Formula:
                def of(self, x): return {terms} + total(x)
            print(askee.map(Formula().of, [1], local=True, compare="off").values())
        """
        self.assertEqual(run(script), ["[4000]"])

    def test_a_module_with_the_name_of_a_tasks_script_is_refused(self):
        script = """
            import sys
            sys.path.insert(0, "lib")
            import main
            try:
                askee.map(main.double, [1], local=True, compare="off").values()
            except askee.AskeeError as error:
                print(error)
        """
        (message,) = run(script, **{"lib/main": "def double(x): return 2 * x"})
        self.assertIn("cannot import your module main.py", message)

    def test_members_that_were_assigned_or_deleted_later_behave_as_they_do_here(self):
        script = """
            import collections, dataclasses, functools, math, fractions, helper

            def doubled(function):
                @functools.wraps(function)
                def wrapper(*args):
                    return 2 * function(*args)

                return wrapper

            class Base:
                def gone(self):
                    return "base"

                def inherited(self):
                    return 1

            @functools.total_ordering
            @dataclasses.dataclass
            class Model(Base):
                size: int = 1
                flag = True

                def __lt__(self, other):
                    return self.size < other.size

                def rate(self, by=1):
                    return 1

                def alias(self):
                    return 1

                def other(self):
                    return 3

                def wrapped(self):
                    return 1

                @doubled
                def twice(self):
                    return 1

                @doubled
                def kept(self):
                    return Model().size

                def gone(self):
                    return "model"

                def __call__(self):
                    return 1

                @staticmethod
                def static(x):
                    return 1

                @property
                def value(self):
                    return 1

            Pair = collections.namedtuple("Pair", "a b")

            def rate(self, by=5):
                return by

            Model.rate = rate
            Model.alias = Model.other
            Model.wrapped = doubled(Model.wrapped)
            Model.twice = doubled(Model.twice)
            Model.__call__ = lambda self: 6
            Model.static = staticmethod(math.sqrt)
            Model.value = property(lambda self: 7)
            Model.inherited = rate
            Pair.total = rate
            helper.Imported.rate = rate
            helper.Hidden.rate = rate
            fractions.Fraction.conjugate = rate
            del Model.gone, Model.flag
            Fraction = fractions.Fraction

            def work(_):
                one = Model()
                own = (
                    one.rate(),
                    one.alias(),
                    one.wrapped(),
                    one.twice(),
                    one.kept(),
                    one.gone(),
                    one(),
                    one.static(4),
                    one.value,
                )
                return (
                    *own,
                    hasattr(one, "flag"),
                    one.inherited(),
                    one >= one,
                    Pair(1, 2).total(),
                    helper.Imported().rate(),
                    helper.use(),
                    Fraction(1).conjugate(),
                )

            print(askee.map(work, [0], local=True, compare="off").values()[0], work(0), sep="\\n")
        """
        helper = textwrap.dedent("""
            class Imported:
                def rate(self): return 1
            class Hidden:
                def rate(self): return 1
            def use(): return Hidden().rate()
        """)
        remote, native = run(script, helper=helper)
        self.assertEqual(remote, native)

    def test_a_function_is_sent_with_its_helpers_constants_classes_and_modules(self):
        script = """
            import collections, dataclasses, enum, functools, xml.dom.minidom, helper
            SCALE = 3
            Pair = collections.namedtuple("Pair", "a b")
            class Sign(enum.Enum):
                PLUS = 1
            @dataclasses.dataclass(frozen=True)
            class Point:
                x: int = SCALE
                def __scaled(self): return self.x * SCALE
                def moved(self): return Point(self.__scaled())
            @functools.lru_cache(None)
            def fib(n): return n if n < 2 else fib(n - 1) + fib(n - 2)
            def doubled(function):
                @functools.wraps(function)
                def wrapper(x): return 2 * function(x)
                return wrapper
            @doubled
            def shifted(x, by=SCALE): return x + by
            # Several lambdas share a line, so a line number does not identify them.
            calls = [lambda: Point().moved() , lambda: Pair(Sign.PLUS, fib(50)), lambda: shifted(1)]
            calls += [lambda: (lambda: helper.f())()]
            calls += [lambda: xml.dom.minidom.parseString("<a/>").firstChild.tagName, lambda: 1, lambda: 2]
            values = askee.map(lambda call: call(), calls, local=True).values()
            print("same values:", values == [call() for call in calls])
            print("own class:", type(values[1]) is Pair)
        """
        lines = run(script, helper="import other\nf = other.f", other="def f(): return 7")
        self.assertEqual(lines, ["same values: True", "own class: True"])

    def test_tasks_get_current_class_attributes_but_not_the_global_random_state(self):
        script = """
            import dataclasses
            from random import gauss, random

            K = 1

            @dataclasses.dataclass
            class Config:
                a: int = K
                b: list = dataclasses.field(default_factory=list)
                n = 1

            K = 2
            Config.n = 5

            def observe(_):
                return {"random": random(), "gauss": gauss(0, 1), "instance": Config(), "attribute": Config.n}

            first, second = askee.map(observe, [0, 0], local=True, batch_size=1).values()
            print("random differs:", first["random"] != second["random"])
            print("gauss differs:", first["gauss"] != second["gauss"])
            print("instance:", first["instance"])
            print("attribute:", first["attribute"])
        """
        expected = [
            "random differs: True",
            "gauss differs: True",
            "instance: Config(a=1, b=[])",
            "attribute: 5",
        ]
        self.assertEqual(run(script), expected)

    def test_an_exception_fails_only_its_own_item_with_a_traceback(self):
        script = """
            def invert(x):
                print("at", x)
                return 1 / x
            first, second = askee.map(invert, [0, 4], local=True)
            print(second.value, second.stdout)
            try:
                first.value
            except ZeroDivisionError as error:
                print(isinstance(error, askee.TaskFailed), *error.traceback.splitlines()[1:3], sep="\\n")
        """
        self.assertEqual(
            run(script),
            ["0.25 b'at 4\\n'", "True", '  File "main.py", line 5, in invert', "    return 1 / x"],
        )

    def test_an_installed_package_is_sent_without_being_named(self):
        script = """
            def f(x):
                import extra
                return extra.VALUE
            sys.stderr = sys.stdout
            for _ in range(2): print(askee.map(f, [1], local=True, compare="off").values())
        """
        lines = run("import sys\n" + textwrap.dedent(script), **{"site-packages/extra/__init__": "VALUE = 5"})
        self.assertEqual(
            lines,
            ["Tasks get these packages from your Python: extra (1 kB)", "[5]", "[5]"],
        )

    def test_an_executor_fails_only_the_call_that_cannot_be_sent(self):
        script = """
            import threading

            with askee.Executor(local=True) as executor:
                good = executor.submit(pow, 2, exp=3)
                bad = executor.submit(id, threading.Lock())
                print("later calls:", list(executor.map(lambda a, b: a * b, [1, 2], [3, 4])))
                print("good:", good.result())
                print("bad:", bad.exception().code)
        """
        self.assertEqual(run(script), ["later calls: [3, 8]", "good: 8", "bad: askee/cannot-send"])
