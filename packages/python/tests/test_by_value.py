"""
Tests that classes, functions and the state of modules arrive as they are in memory (CMP-26).

The tests use the fake sandbox of `support`. `sandbox/test_hard_cases.py` runs the hard cases in the real one.
"""

import pathlib
import subprocess
import sys
import tempfile
import textwrap
import unittest

from support import hard_cases
from support.scripts import SOURCE_ROOT, read_support_module, run_python, run_with_prelude, write_modules

PRELUDE = """
import dataclasses, sys
runtimes = plain.runtime._runtimes
runtimes[None] = dataclasses.replace(runtimes[None], modules=sys.stdlib_module_names)

def attempt(function):
    try:
        (result,) = unchecked(function, [0])
        return result.error.splitlines()[-1] if result.error else result.value
    except askee.AskeeError as error:
        return error
"""

REGISTRY = """
KINDS = {}
def register(name):
    def decorate(kind):
        KINDS[name] = kind
        plain = kind.size
        kind.size = lambda self: 2 * plain(self)
        return kind
    return decorate
def size_of(name): return KINDS[name]().size()
"""


def run(script, **modules):
    modules = {name: textwrap.dedent(source) for name, source in modules.items()}
    return run_with_prelude(PRELUDE + textwrap.dedent(script), **modules)


class Classes(unittest.TestCase):
    def test_the_hard_cases_give_their_native_values(self):
        self.assertEqual(run(hard_cases.build_script(), **hard_cases.MODULES), ["[]"])

    def test_a_member_that_cannot_be_sent_is_named(self):
        script = """
            import sqlite3
            class Study:
                class Store: connection = sqlite3.connect(":memory:")
            print(attempt(lambda _: Study.__name__))
        """
        self.assertRegex(run(script)[0], r"\(Study\.Store\.connection\)\. Move the class to a module")

    def test_a_library_s_decorator_registers_the_class_again_and_an_own_one_that_does_is_refused(self):
        script = """
            import copyreg, registry
            @registry.register("box")
            class Box:
                def size(self): return 3
            print(attempt(lambda _: (Box().size(), registry.size_of("box"))))
            def copyable(kind):
                copyreg.pickle(kind, repr)
                return kind
            @copyable
            class Tin: pass
            print(attempt(lambda _: Tin.__name__))
        """
        registered, refusal = run(script, **{"site-packages/registry": REGISTRY})
        self.assertEqual(registered, "(6, 6)")
        self.assertIn("decorator copyable seems to register the class Tin", refusal)


class Bytecode(unittest.TestCase):
    def test_code_from_the_basic_prompt_runs(self):
        lines = [
            "import askee, plain",
            "class Box: size = lambda self: 3\n",
            "def work(x):\n    import model\n    return x * Box().size() + model.N\n",
            "print(askee.map(work, [2], local=True, compare='off').values())",
        ]
        with tempfile.TemporaryDirectory() as folder:
            write_modules(folder, {"plain": read_support_module("plain"), "model": "N = 1"})
            for mode in ("-i", "-"):
                ended = subprocess.run(
                    [sys.executable, "-BS", mode],
                    input="\n".join(lines) + "\n",
                    cwd=folder,
                    env={"PYTHONPATH": str(SOURCE_ROOT), "PYTHON_HISTORY": "history"},
                    capture_output=True,
                    text=True,
                    check=False,
                )
                self.assertEqual(ended.stdout, "[7]\n", ended.stderr)

    def test_a_runtime_with_other_bytecode_gets_text_or_a_refusal(self):
        script = """
            exec("def made(x): return 1")
            runtimes[None] = dataclasses.replace(runtimes[None], bytecode="00000d0a")
            print(attempt(lambda _: 2), attempt(made), sep="\\n")
            runtimes[None] = dataclasses.replace(runtimes[None], bytecode=None)
            sys.modules["importlib.util"].MAGIC_NUMBER = b"\\0\\0\\r\\n"
            print(attempt(made))
        """
        text, refusal, failure = run(script)
        self.assertEqual(text, "2")
        self.assertIn("made has no source text, and the volunteers' Python cannot run the bytecode", refusal)
        self.assertIn("this runtime cannot run the bytecode of your Python", failure)


class Modules(unittest.TestCase):
    def test_a_task_keeps_what_describes_its_computer_and_gets_the_researcher_s_choices(self):
        model = """
            import os, pathlib, threading
            def probe(): return "SANDBOX" in os.environ
            IS_TASK = probe()
            IS_HOME = not IS_TASK
            IS_FAST = os.environ.get("FAST") == "1"
            FOLDERS = {"data": pathlib.Path(__file__).parent}
            lock, is_ready = None, False
            def prepare():
                global lock, is_ready
                lock, is_ready = threading.Lock(), True
            def work(_, file=__file__):
                is_here = file == __file__ and FOLDERS["data"] == pathlib.Path(__file__).parent
                return IS_TASK, IS_HOME, IS_FAST, is_here, lock, is_ready
        """
        script = """
            os.environ["FAST"] = "1"
            import model
            model.prepare()
            print(attempt(model.work))
        """
        self.assertEqual(run(script, model=model), ["(True, False, True, True, None, False)"])

    def test_a_renamed_function_gets_its_variables_and_a_broken_file_is_refused(self):
        model = """
            N = 1
            work = lambda _: N
            work.__qualname__ = "work"
        """
        script = """
            import model
            model.N = 2
            print(attempt(model.work))
            pathlib.Path("model.py").write_text("def")
            print(attempt(model.work))
        """
        value, refusal = run(script, model=model)
        self.assertEqual(value, "2")
        self.assertIn("volunteers would get a syntax error", refusal)

    def test_a_module_keeps_the_objects_that_it_shares_with_a_library(self):
        library = "class Options: size = 1\noptions, MISSING = Options(), object()"
        model = """
            import decimal, library
            from library import MISSING
            context, options = decimal.getcontext(), library.options
            def work(_, given=MISSING):
                return given is MISSING, options is library.options, context is decimal.getcontext()
        """
        modules = {"model": model, "site-packages/library": library}
        self.assertEqual(run("import model\nprint(attempt(model.work))", **modules), ["(True, True, True)"])


class Keys(unittest.TestCase):
    SCRIPT = """
        import askee, dataclasses, enum, helper, plain, sys, typing
        from askee._client.resume.fingerprint import CallDigests
        from askee._shipping.modules import Modules
        from askee._shipping.shipment import Settings, Shipment
        class Kind(enum.Flag): A = 1; B = 2
        @dataclasses.dataclass(frozen=True)
        class Site:
            #
            north: int = 1
            def get(self): return self.north
        class Pair(typing.NamedTuple): a: int
        exec("def made(word): return word in {'a', 'b', 'c', 'd'}")
        def work(x, by=2):
            #
            class Local: size = 4
            if x in {"p", "q", "r"}: return Kind.A
            return Site().get() * by + Local.size + made(x) + helper.scale(Pair(1).a)
        pass
        runtime = dataclasses.replace(plain.runtime._runtimes[None], modules=sys.stdlib_module_names)
        shipment = Shipment(Modules(runtime, []), Settings.read())
        call = work, (Site(3),), {}
        shipment.pack({0: call})
        print(CallDigests(shipment, [call]).of_call(call))
    """
    HELPER = "N = 3\nclass Unit: size = 1\ndef scale(x, by=1): return x * N * Unit.size * by"

    def key_after(self, old, new, hash_seed=1):
        """Each key comes from another folder."""
        main = textwrap.dedent(self.SCRIPT).replace(old, new)
        with tempfile.TemporaryDirectory() as folder:
            write_modules(
                folder, {"plain": read_support_module("plain"), "helper": self.HELPER, "main": main}
            )
            script = str(pathlib.Path(folder, "main.py"))
            return run_python(folder, [script], PYTHONPATH=str(SOURCE_ROOT), PYTHONHASHSEED=str(hash_seed))[0]

    def test_a_key_changes_only_with_what_can_change_a_result(self):
        key = self.key_after("", "")
        self.assertEqual(self.key_after("#", "\n\n# A note.\n#", hash_seed=2), key)
        used = "work(1); Kind.A | Kind.B; Site.__doc__; Site.__annotations__; __import__('copy').copy(Site())"
        self.assertEqual(self.key_after("pass", used, hash_seed=3), key)
        edits = [
            ("north: int = 1", "north: int = 2"),
            ("size = 4", "size = 5"),
            ("'d'", "'e'"),
            ("B = 2", "B = 4"),
            ("pass", "helper.N = 4"),
            ("pass", "unit = helper.Unit; unit.size = 2"),
            ("pass", "scale = helper.scale; scale.__defaults__ = (2,)"),
        ]
        self.assertEqual([edit for edit in edits if self.key_after(*edit) == key], [])
