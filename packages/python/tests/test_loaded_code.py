"""
Tests that askee.map sends the text of the loaded code, whatever was defined or edited since.

The tests use the fake sandbox of `support`.
"""

import textwrap
import unittest

from support.scripts import run_with_prelude

HELPERS = """
import collections, dataclasses, enum, importlib, linecache, sys, textwrap, typing

runtimes = plain.runtime._runtimes
runtimes[None] = dataclasses.replace(runtimes[None], modules=runtimes[None].modules | {"importlib", "typing"})

def cell(text):
    name = f"<ipython-input-{len(linecache.cache)}-0>"
    text = textwrap.dedent(text)
    linecache.cache[name] = (len(text), None, text.splitlines(True), name)
    exec(compile(text, name, "exec"), globals())

def edit(module, old, new):
    file = pathlib.Path(module.__file__)
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))

def attempt(function, *items):
    try:
        return unchecked(function, items).values()
    except askee.AskeeError as error:
        return str(error).replace(os.getcwd() + os.sep, "")
"""


def run(script, **modules):
    modules = {name: textwrap.dedent(source) for name, source in modules.items()}
    return run_with_prelude(HELPERS + textwrap.dedent(script), **modules)


class RedefinedClasses(unittest.TestCase):
    def test_objects_of_each_version_arrive_and_return_with_their_own_class(self):
        script = """
            HEAD = "@dataclasses.dataclass\\nclass Site"
            VERSIONS = {
                "class Site(typing.NamedTuple): north: int; east: int": "Site(1, 2)",
                "class Site(typing.NamedTuple): east: int; north: int": "Site(1, 2)",
                "class Site(typing.NamedTuple): east: int; north: int = 3": "Site(1)",
                "Site = collections.namedtuple('Site', 'up north')": "Site(1, 2)",
                f"{HEAD}: north: int": "Site(1)",
                f"{HEAD}: north: int; east: list = dataclasses.field(default_factory=list)": "Site(1)",
                f"{HEAD}: north: int; east: list = dataclasses.field(default_factory=dict)": "Site(1)",
                f"{HEAD}(Site): up: int = 4": "Site(1)",
                "class Site(enum.Enum): A = 1; B = 2": "Site.A",
                "class Site(enum.Enum): A = 2; B = 1": "Site.A",
                "class Site(enum.Enum): B = enum.auto(); A = enum.auto()": "Site.A",
                "class Site(enum.IntEnum): A = 1; B = 2": "Site.A",
            }
            objects = []
            for statement, expression in VERSIONS.items():
                cell(statement)
                objects.append(eval(expression))

            def describe(one):
                kind = type(one)
                needs_two = isinstance(one, tuple) and not one._field_defaults
                fresh = one if needs_two else kind(1)
                return repr(one), repr(fresh), isinstance(one, int), kind is Site, one

            for one, value in zip(objects, unchecked(describe, objects, batch_size=99).values()):
                if value != describe(one) or type(value[-1]) is not type(one):
                    print(value, describe(one))
        """
        self.assertEqual(run(script), [])

    def test_statements_of_one_file_are_told_apart(self):
        script = """
            def make(is_first):
                if is_first:
                    class Level(enum.Enum): LOW = 1
                else:
                    class Level(enum.Enum): LOW = 2
                return Level.LOW
            class Box:
                @property
                def size(self): return 1
            old = Box()
            class Box:
                @property
                def size(self): return 2
            print(attempt(lambda level: level.value, make(True), make(False)))
            print(attempt(lambda box: (box.size, Box().size), old, Box()))
        """
        self.assertEqual(run(script), ["[1, 2]", "[(1, 2), (2, 2)]"])

    def test_a_class_is_refused_if_its_values_cannot_be_told_or_have_moved(self):
        script = """
            cell("class Level(enum.Enum): LOW = abs(1)")
            old = Level.LOW
            cell("class Level(enum.Enum): LOW = abs(2)")
            print(attempt(lambda level: level.value, Level.LOW))
            print(attempt(lambda level: level.value, old))
            RATE = 1
            class Rate(enum.Enum): LOW = RATE
            RATE = 2
            print(attempt(lambda rate: rate.value, Rate.LOW))
        """
        current, ambiguous, moved = run(script)
        self.assertEqual(current, "[2]")
        self.assertIn("class Level, but it was defined again", ambiguous)
        self.assertIn("differs in its values", moved)
        self.assertNotIn("has changed", moved)


class EditedModules(unittest.TestCase):
    MODEL = """
        import collections, dataclasses, enum, typing
        Pair = collections.namedtuple("Pair", "left right")
        class Site(typing.NamedTuple):
            north: int; east: int
            def first(self): return self[0]
        class Options(typing.TypedDict):
            size: int
        class Base:
            size = 1
        @dataclasses.dataclass
        class Fit(Base):
            rate: int = 1
            def scaled(self, by=2): return by * self.rate
        class Level(enum.Enum):
            LOW = 1
    """

    def test_an_edit_of_a_class_is_refused(self):
        script = """
            import model
            original = pathlib.Path("model.py").read_text()
            for old, new in [
                ("left right", "right left"),
                ("north: int; east: int", "east: int; north: int"),
                ("Fit(Base)", "Fit"),
                ("rate: int = 1", "rate: int = 2"),
                ("rate: int = 1", "rate: int = 1; size = 2"),
                ("by=2", "by=3"),
                ("    def scaled", "    def __len__(self): return 0\\n    def scaled"),
                ("LOW = 1", "LOW = 2"),
                ("size = 1", "size = 2  # A task gets the loaded value."),
            ]:
                edit(model, old, new)
                print(attempt(lambda _: model.Base.size, 0))
                pathlib.Path("model.py").write_text(original)
        """
        *refusals, accepted = run(script, model=self.MODEL)
        self.assertEqual(accepted, "[1]")
        for refusal, name in zip(refusals, ["Pair", "Site", *["Fit"] * 5, "Level"]):
            self.assertIn(f"so volunteers would run another class {name}.", refusal)

    def test_a_second_definition_that_was_appended_is_refused_until_it_is_loaded(self):
        script = """
            import model
            for addition in ("def rate(): return 2", "class Level(enum.Enum): LOW = 2"):
                edit(model, "# End", addition + "\\n# End")
                print(attempt(lambda _: model.rate() + model.Level.LOW.value, 0))
                importlib.reload(model)
                print(attempt(lambda _: model.rate() + model.Level.LOW.value, 0))
        """
        model = "import enum\ndef rate(): return 1\nclass Level(enum.Enum): LOW = 1\n# End"
        function_refusal, first, class_refusal, second = run(script, model=model)
        self.assertIn("another function rate.", function_refusal)
        self.assertIn("another class Level.", class_refusal)
        self.assertEqual((first, second), ("[3]", "[4]"))

    def test_objects_from_before_a_reload_keep_their_class_or_are_refused(self):
        script = """
            import model
            site, fit, level = model.Site(1, 2), model.Fit(), model.Level.LOW
            edit(model, "north: int; east: int", "east: int; north: int")
            edit(model, "LOW = 1", "LOW = 22")
            importlib.reload(model)
            print(attempt(lambda one: (one.north, one.first()), site, model.Site(1, 2)))
            print(attempt(lambda one: one.value, level))
            # That call has read the file, so this version is known after the next reload.
            level = model.Level.LOW
            edit(model, "LOW = 22", "LOW = 333")
            edit(model, "by * self.rate", "by + self.rate")
            importlib.reload(model)
            pairs = (level, fit), (model.Level.LOW, model.Fit())
            print(attempt(lambda pair: (pair[0].value, pair[1].scaled()), *pairs))
        """
        sites, refusal, versions = run(script, model=self.MODEL)
        self.assertEqual(sites, "[(1, 1), (2, 1)]")
        self.assertIn("class Level, but model.py has changed", refusal)
        self.assertEqual(versions, "[(22, 2), (333, 3)]")

    def test_an_alias_of_an_earlier_class_does_not_receive_the_objects_of_the_new_one(self):
        script = """
            import model
            model.Earlier = model.Site
            edit(model, "north: int; east: int", "east: int; north: int ")
            importlib.reload(model)
            print(attempt(lambda _: model.Site(north=1, east=2), 0)[0].north)
        """
        self.assertEqual(run(script, model=self.MODEL), ["1"])

    def test_a_function_gets_the_text_that_compiles_to_it(self):
        script = """
            import model
            first, second = model.make()
            edit(model, "x + 1, lambda x: x - 1", "x - 1, lambda x: x + 1")
            print(attempt(lambda function: function(0), first, second))
            scope = {"__name__": "__main__"}
            exec(compile(pathlib.Path("tool.py").read_text(), "tool.py", "exec"), scope)
            pathlib.Path("tool.py").write_text("def f(x): return 2")
            os.utime("tool.py", (0, 0))
            print(attempt(scope["f"], 0))
        """
        model = "def make(): return lambda x: x + 1, lambda x: x - 1"
        swapped, refusal = run(script, model=model, tool="def f(x): return 1")
        self.assertEqual(swapped, "[1, -1]")
        self.assertIn("the text of tool.py does not match what is loaded", refusal)

    def test_a_function_within_a_method_finds_private_attributes(self):
        script = """
            class Box:
                def __init__(self): self.__size = 3
                def getter(self): return lambda _: self.__size
            print(attempt(Box().getter(), 0))
        """
        self.assertEqual(run(script), ["[3]"])


class RelativeImports(unittest.TestCase):
    def test_functions_and_classes_of_a_package_s_main_module_import_relatively(self):
        sweep = """
            import askee, importlib
            def by_name(x):
                from .model import double
                return double(x)
            def by_call(x):
                return importlib.import_module(".model", __package__).double(x)
            class Step:
                def run(self, x):
                    from .. import shared
                    return shared.OFFSET + x
            for function in (by_name, by_call, Step().run):
                print(askee.map(function, [4], local=True, compare="off").values())
        """
        modules = {
            "study/__init__": "",
            "study/shared": "OFFSET = 1",
            "study/runs/__init__": "",
            "study/runs/model": "def double(x): return 2 * x",
            "study/runs/sweep": sweep,
        }
        script = "import runpy; runpy.run_module('study.runs.sweep', run_name='__main__', alter_sys=True)"
        self.assertEqual(run(script, **modules), ["[8]", "[8]", "[5]"])


class Marimo(unittest.TestCase):
    def test_a_cell_is_compiled_apart_from_its_file_and_with_private_names(self):
        notebook = """
            def cell():
                factor, _offset = 3, 1
                def _triple(x):
                    return factor * x + _offset
                class _Box:
                    size = _offset
                    def get(self, _x): return _triple(_x) + self.size
                work = lambda x: (_Box().get(x), '''a
                b''')
        """
        # This does to the cell what marimo does when the notebook runs as a script.
        script = """
            import ast
            sys.modules["marimo"] = type(sys)("marimo")
            tree = ast.parse(pathlib.Path("notebook.py").read_text())
            for node in ast.walk(tree):
                if isinstance(node, ast.Constant) and isinstance(node.value, str):
                    node.value = node.value.replace("    ", "")
                for field in ("id", "name"):
                    if getattr(node, field, "") in ("_offset", "_triple", "_Box"):
                        setattr(node, field, "_cell_Hbol" + getattr(node, field))
            scope = {"__name__": "__main__", "__file__": "notebook.py"}
            exec(compile(ast.Module(tree.body[0].body, []), "notebook.py", "exec"), scope)
            print(attempt(scope["work"], 2))
        """
        self.assertEqual(run(script, notebook=notebook), [str([(8, "a\nb")])])
