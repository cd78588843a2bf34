"""
Tests that askee.map sends the settings of the script (WSM-9).

The tests use the fake sandbox of `support/plain.py`.
"""

import ast
import textwrap
import unittest

from support.scripts import run_with_prelude as run

LIBRARY = """
N, OPTIONS, NAMES, API_KEY, HANDLE, _unit = 1, {"a": 1, "b": 1}, [], None, None, "m"
class Config:
    size = 1
config = Config()
def rate(): return 1
def set_unit(unit): _store(unit)
def _store(unit):
    global _unit
    _unit = unit
def report(_): return N, OPTIONS, NAMES, API_KEY, _unit, config.size, rate()
"""


class Settings(unittest.TestCase):
    def test_each_call_has_the_settings_from_when_it_was_submitted(self):
        script = """
            import csv, decimal, sys
            runtime = askee._client.runtime._runtimes[None]
            object.__setattr__(runtime, "modules", runtime.modules | {"csv"})
            class Strict(UserWarning): pass
            def raises(action, *args):
                try: action(*args)
                except (Warning, ArithmeticError): return True
                return False
            def observe(_):
                return {
                    "recursion limit": sys.getrecursionlimit(),
                    "limit of digits": getattr(sys, "get_int_max_str_digits", int)(),
                    "CSV field limit": csv.field_size_limit(),
                    "decimal precision": decimal.getcontext().prec,
                    "a warning raises": raises(warnings.warn, "x", Strict),
                    "an ignored warning raises": raises(warnings.warn, "spared", Strict),
                    "a float as a decimal raises": raises(decimal.Decimal, 0.5),
                }
            with askee.Executor(local=True, compare="off") as executor:
                first = executor.submit(observe, 0)
                print(observe(0))
                sys.setrecursionlimit(5000)
                getattr(sys, "set_int_max_str_digits", int)(0)
                csv.field_size_limit(10**6)
                with decimal.localcontext() as context, warnings.catch_warnings():
                    context.prec, context.traps[decimal.FloatOperation] = 5, True
                    warnings.simplefilter("error", Strict)
                    warnings.filterwarnings("ignore", "spared")
                    second = executor.submit(observe, 0)
            print(first.result())
            print(second.result())
        """
        defaults, in_first_task, in_second_task = map(ast.literal_eval, run(script))
        self.assertEqual(in_first_task, defaults)
        changed = {
            "recursion limit": 5000,
            "limit of digits": 0,
            "CSV field limit": 10**6,
            "decimal precision": 5,
            "a warning raises": True,
            "an ignored warning raises": False,
            "a float as a decimal raises": True,
        }
        self.assertEqual(in_second_task, changed)

    def test_a_changed_setting_that_a_task_cannot_apply_is_an_error(self):
        script = """
            import library as lib
            lib.options.size = 2
            (result,) = unchecked(lib.f, [0])
            print(result.error.splitlines()[-1])
        """
        library = textwrap.dedent("""
            import os, types
            options = None if "SANDBOX" in os.environ else types.SimpleNamespace()
            def f(x): return x
        """)
        (error,) = run(script, **{"site-packages/library": library})
        self.assertIn("your setting library.options.size cannot be applied in a task: AttributeError", error)

    def test_variables_of_a_library_are_sent_and_one_that_is_not_must_be_initialized(self):
        script = """
            import library as lib, prepare
            from library import OPTIONS, config
            lib.N = 2
            lib.API_KEY = "private"
            lib.HANDLE = open(__file__)
            lib.rate = lambda: 9
            OPTIONS["a"], config.size = 3, 4
            lib.set_unit("km")
            def set_key(): lib.API_KEY = None
            def set_both(): lib.API_KEY = lib.HANDLE = None
            for initializer in (None, set_key, set_both):
                try:
                    print(unchecked(lib.report, [0], modules=["library"], initializer=initializer).values())
                except askee.AskeeError as error:
                    print(error)
            print(unchecked(abs, [0])._calls._shipment.settings[1], warned)
        """
        private, unsendable, values, unused = run(
            script, prepare="import library\nlibrary.NAMES.append('x')", **{"site-packages/library": LIBRARY}
        )
        self.assertEqual([values, unused], ["[(2, {'a': 3, 'b': 1}, ['x'], None, 'km', 4, 9)]", "[] []"])
        self.assertIn("library.API_KEY may be private", private)
        self.assertIn("changes library.HANDLE, which cannot be sent", unsendable)

    def test_text_is_sent_only_if_the_code_states_it_and_it_looks_like_no_credential(self):
        script = """
            import library as lib

            # The code does not state the text of SOURCE, and the next four look like credentials.
            lib.SOURCE = "terces"[::-1]
            lib.DATABASE = "postgres://me:word@localhost"
            lib.accessToken = "word"
            lib.CREDENTIALS["site"] = "word"
            lib.SITES = [{"password": "word"}]
            lib.LABEL = f"Run {3 + 4}".upper()
            lib.LOADED.update(size=1)
            lib.DEFAULTS.update(size=1)
            def initialize():
                return lib.SOURCE, lib.DATABASE, lib.accessToken, lib.CREDENTIALS, lib.SITES, lib.LOADED
            results = unchecked(lib.f, [0], modules=["library"], initializer=initialize)
            sent = results._calls._shipment.settings[1]
            print("sent:", [path[0] for _, path, _, _ in sent])
        """
        library = textwrap.dedent("""
            CREDENTIALS, DEFAULTS, LOADED = {}, {'method': 'exact'}, {'id': 'olleh'[::-1]}
            def f(x): return x
        """)
        lines = run(script, **{"site-packages/library": library})
        self.assertEqual(lines, ["sent: ['LABEL', 'DEFAULTS']"])
