"""
Tests that askee.map sends the loaded code, whatever was defined or edited since.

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

    def test_an_enum_keeps_the_values_that_its_statement_has_computed(self):
        script = """
            cell("class Level(enum.Enum): LOW = abs(1)")
            old = Level.LOW
            cell("class Level(enum.Enum): LOW = abs(2)")
            print(attempt(lambda level: level.value, Level.LOW))
            print(attempt(lambda level: level.value, old))
            RATE = 1
            class Rate(enum.Enum): LOW = RATE; HIGH = RATE * 1e999
            RATE = 2
            print(attempt(lambda rate: rate.value, Rate.LOW))
        """
        self.assertEqual(run(script), ["[2]", "[1]", "[1]"])

    def test_a_class_keeps_the_base_and_values_of_variables_that_were_assigned_again(self):
        script = """
            kinds = []
            for Base in (dict, list):
                class Table(Base):
                    def size(self): return super().__len__()
                kinds.append(Table)
            print(attempt(lambda kind: (kind.__base__.__name__, kind().size()), *kinds))
            cell("N = 10")
            cell("class Size(enum.Enum): X = N; Y = abs(N) + 1")
            cell("N = 3")
            print(attempt(lambda size: (size.value, N), *Size))
        """
        self.assertEqual(run(script), ["[('dict', 0), ('list', 0)]", "[(10, 3), (11, 3)]"])


class UneditedClasses(unittest.TestCase):
    def test_a_reload_from_stale_bytecode_leaves_the_loaded_class(self):
        script = """
            sys.pycache_prefix, sys.dont_write_bytecode = None, False
            os.utime("model.py", (1000.1, 1000.1))
            import model
            sys.dont_write_bytecode = True
            os.utime(model.__spec__.cached, (1000.2, 1000.2))
            edit(model, "LOW = 1", "LOW = 2")
            os.utime("model.py", (1000.3, 1000.3))
            importlib.reload(model)
            print(attempt(lambda _: model.Level.LOW.value, 0))
        """
        self.assertEqual(run(script, model="import enum\nclass Level(enum.Enum): LOW = 1"), ["[1]"])

    def test_later_statements_of_a_module_are_not_taken_for_edits(self):
        model = """
            from collections import OrderedDict as Base
            class A:
                tmp = 3
                def method(self): pass
            del A.tmp, A.method
            class B:
                def __init__(self, size=1): self.size = size
            B.__init__.__defaults__ = (5,)
            class C(Base): pass
            from collections import Counter as Base
            def work(_): return hasattr(A, "tmp"), B().size, C.__base__.__name__
            # End
        """
        script = """
            import model
            edit(model, "# End", "# The end")
            print(attempt(model.work, 0))
        """
        self.assertEqual(run(script, model=model), ["[(False, 5, 'OrderedDict')]"])

    def test_unusual_statements_of_a_script_are_accepted(self):
        script = """
            @dataclasses.dataclass
            class Circle:
                area: float = dataclasses.field(init=False)
                x: int = 1
                @property
                def x(self): return self._x
                @x.setter
                def x(self, value): self._x = value
                @property
                def area(self): return 2 * self.x
                @area.setter
                def area(self, value): pass
            class Shared(enum.Enum):
                A = B = enum.auto()
                C = enum.auto()
                def helper(self): pass
            del Shared.helper
            class Doubled(enum.Enum):
                X = 1
                def __new__(cls, value):
                    member = object.__new__(cls)
                    setattr(member, "_value_", 2 * value)
                    return member
            dataclass = functools.partial(dataclasses.dataclass, frozen=True)
            def field(value): return dataclasses.field(default=value)
            @dataclass
            class Frozen:
                x: int = 5
            @dataclasses.dataclass
            class Wrapped:
                x: int = field(6)
            class Chooser:
                class Inner: tmp = 1
                def __class_getitem__(cls, key): return dict
            del Chooser.Inner.tmp
            class Chosen(Chooser[0]): pass
            print(attempt(lambda _: Circle(x=4).area, 0))
            print(attempt(lambda _: Shared.C.value, 0))
            print(attempt(lambda _: Doubled.X.value, 0))
            print(attempt(lambda _: (Frozen().x, Wrapped().x, len(Chosen())), 0))
        """
        self.assertEqual(run(script), ["[8]", "[2]", "[2]", "[(5, 6, 0)]"])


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

    def test_a_task_gets_the_loaded_classes_after_an_edit(self):
        script = """
            import model
            for old, new in [
                ("left right", "right left"),
                ("north: int; east: int", "east: int; north: int"),
                ("Fit(Base)", "Fit"),
                ("rate: int = 1", "rate: int = 2"),
                ("by=2", "by=3"),
                ("    def scaled", "    def __len__(self): return 0\\n    def scaled"),
                ("LOW = 1", "LOW = 2"),
                ("size = 1", "size = 2"),
            ]:
                edit(model, old, new)
            def work(_):
                fit = model.Fit()
                tuples = model.Pair(1, 2).left, model.Site(1, 2)
                return tuples, fit.scaled(), fit.size, bool(fit), model.Level(1)
            print(attempt(work, 0) == [work(0)])
        """
        self.assertEqual(run(script, model=self.MODEL), ["True"])

    def test_a_second_definition_that_was_appended_counts_once_it_is_loaded(self):
        script = """
            import model
            edit(model, "# End", "def rate(): return 2\\nclass Level(enum.Enum): LOW = 2")
            print(attempt(lambda _: model.rate() + model.Level.LOW.value, 0))
            importlib.reload(model)
            print(attempt(lambda _: model.rate() + model.Level.LOW.value, 0))
        """
        model = "import enum\ndef rate(): return 1\nclass Level(enum.Enum): LOW = 1\n# End"
        self.assertEqual(run(script, model=model), ["[2]", "[4]"])

    def test_objects_from_before_a_reload_keep_their_class(self):
        script = """
            import model
            site, fit, level = model.Site(1, 2), model.Fit(), model.Level.LOW
            edit(model, "north: int; east: int", "east: int; north: int")
            edit(model, "LOW = 1", "LOW = 22")
            importlib.reload(model)
            print(attempt(lambda one: (one.north, one.first()), site, model.Site(1, 2)))
            print(attempt(lambda one: one.value, level))
            level = model.Level.LOW
            edit(model, "LOW = 22", "LOW = 333")
            edit(model, "by * self.rate", "by + self.rate")
            importlib.reload(model)
            pairs = (level, fit), (model.Level.LOW, model.Fit())
            print(attempt(lambda pair: (pair[0].value, pair[1].scaled()), *pairs))
        """
        self.assertEqual(run(script, model=self.MODEL), ["[(1, 1), (2, 1)]", "[1]", "[(22, 2), (333, 3)]"])

    def test_an_alias_of_an_earlier_class_does_not_receive_the_objects_of_the_new_one(self):
        script = """
            import model
            model.Earlier = model.Site
            edit(model, "north: int; east: int", "east: int; north: int ")
            importlib.reload(model)
            print(attempt(lambda _: model.Site(north=1, east=2), 0)[0].north)
        """
        self.assertEqual(run(script, model=self.MODEL), ["1"])

    def test_a_function_is_sent_as_it_was_loaded(self):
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
        self.assertEqual(run(script, model=model, tool="def f(x): return 1"), ["[1, -1]", "[1]"])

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
