"""
Tests that a task sees what a script has changed in its classes and modules after their definition.

Each case has statements and an expression, whose value in the fake sandbox must equal the native one.
"""

import re
import sys
import unittest

from support.scripts import run_with_prelude

SETUP = """
import collections, dataclasses, enum, threading, typing
runtimes = plain.runtime._runtimes
known = runtimes[None].modules | {"threading", "types", "typing"}
runtimes[None] = dataclasses.replace(runtimes[None], modules=known)
checks = {}
"""
COMPARISON = """
values = unchecked(lambda check: check(), checks.values(), batch_size=99).values()
print([case for (case, check), value in zip(checks.items(), values) if value != check()], *warned)
"""
NESTED = "class A:\n class B:\n  n = 1\n  items = []\n  def f(self, n=1): return n\n class C(B): pass\n"
MODULE = """
import enum, threading, types
from math import floor
class Mode(enum.Enum): SLOW = 1; FAST = 2
class Model:
    size = 1
    class Layer:
        width = 1
        def grow(self): return 1
    def fit(self, rounds=1): return rounds
def one(): return 1
def other(): return 2
first = one
one.scale = 1
MODE = Mode.SLOW
IS_FAST = MODE is Mode.FAST
TABLE = {"a": one}
LOCK = threading.Lock()
settings = types.SimpleNamespace(db=types.SimpleNamespace(size=1, mode=MODE))
def speed_up(): settings.db.mode = Mode.FAST
try: LIMIT = 1
except OSError: LIMIT = 0
"""


class Cases(unittest.TestCase):
    def assert_native(self, *cases, **modules):
        """The variables `A`, `N` and `x` are renamed, so that all cases can share one script and one task."""
        script = SETUP
        for index, (statements, expression) in enumerate(cases):
            lines = f"{statements}\nchecks[{expression!r}, {index}] = lambda: ({expression})\n"
            script += re.sub(r"\b([ANx])\b", rf"\g<1>{index}", lines)
        self.assertEqual(run_with_prelude(script + COMPARISON, **modules), ["[]"])


class NestedClasses(Cases):
    def test_changed_members_arrive(self):
        fields = "n: int = abs(N); items: list = dataclasses.field(default_factory=list)"
        self.assert_native(
            (f"{NESTED}A.B.n = 3", "A.B.n, A.C.n"),
            (f"{NESTED}A.B.items.append(3)", "A.B.items"),
            (f"{NESTED}setattr(A.B, 'added', [3])", "A.B.added"),
            (f"{NESTED}A.B.f = lambda self: 2", "A.B().f()"),
            (f"{NESTED}A.B.f.__defaults__ = (2,)", "A.B().f()"),
            (f"{NESTED}x = A.B\ndel x.f, x.n, A.C", "hasattr(A.B, 'f'), hasattr(A.B, 'n'), hasattr(A, 'C')"),
            ("class A:\n class B:\n  class C: n = 1\nA.B.C.n = 3", "A.B.C.n"),
            ("class A:\n if True:\n  class B: n = 1\nA.B.n = 2", "A.B.n"),
            ("def x():\n class A:\n  class B: n = 1\n return A\nA = x()\nA.B.n = 2", "A.B.n"),
            ("class A:\n class B: items = list(range(2))\nA.B.items.append(3)", "A.B.items"),
            ("N = 1\nclass A:\n N = 5\n class B: n = N\nA.B.n = 5", "A.B.n"),
            ("class A:\n class B:\n  lock = threading.Lock()\n  n = 1\nA.B.n = 2", "A.B.n"),
            (f"N = 1\nclass A:\n @dataclasses.dataclass\n class B: {fields}\nN = 2", "A.B().n, A.B().items"),
        )

    def test_a_task_has_one_copy_of_each_whichever_is_sent_first(self):
        level = "class A:\n class B(enum.Enum): LOW = 1\nx = A.B.LOW"
        self.assert_native(
            (level, "A.B.LOW == x"),
            (level, "x == A.B.LOW"),
            (f"{NESTED}x = A.B()", "isinstance(x, A.B), issubclass(A.C, A.B)"),
            ("class A:\n class B:\n  class C: pass\nx = A.B.C()", "type(x) is A.B.C"),
        )


class ScriptClasses(Cases):
    def test_changes_to_methods_and_special_members_arrive(self):
        self.assert_native(
            ("N = 1\nclass A:\n @classmethod\n def f(cls, n=N): return n\nN = 2", "A.f()"),
            ("class A:\n @staticmethod\n def f(n=[]): return n\nA.f().append(1)", "A.f()"),
            ("class A:\n def f(self): pass\nA.f.n = 2", "A.f.n"),
            ("class A: __version__ = 1; _is_on = 0\nA.__version__ = A._is_on = 2", "A.__version__, A._is_on"),
            ("class A: pass\nA.__doc__ = 'new'", "A.__doc__"),
            ("@functools.cache\ndef x(): pass\nx.scale = 2", "x.scale"),
            ("class A: _pick = max\nA._pick = min", "A._pick(1, 2)"),
            ("class A(enum.Enum): LOW = 1\nA.LOW.weight = A.n = 2", "A.LOW.weight, A.n"),
            ("class A(typing.NamedTuple):\n n: int\n items = []\nA.items.append(1)", "A.items"),
            ("A = collections.namedtuple('A', 'n', defaults=[1])\nA.__new__.__defaults__ = (2,)", "A().n"),
        )

    def test_a_class_may_be_generic(self):
        self.assert_native(
            (
                "N = typing.TypeVar('N', bound='int')\nclass A(typing.Generic[N]): n: N = 1\nx = A[int]()",
                "x.n",
            ),
            ("N = typing.TypeVar('N', int, str)\nclass A(list[N]): pass", "len(N.__constraints__), len(A())"),
        )

    def test_an_annotation_in_a_string_keeps_its_meaning(self):
        statement = "@dataclasses.dataclass\nclass A:\n a: int\n b: 'typing.ClassVar[int]' = 4"
        self.assert_native((statement, "len(dataclasses.fields(A))"))

    if sys.version_info >= (3, 10):

        def test_the_markers_of_python_3_10_arrive(self):
            statement = (
                "N = dataclasses.KW_ONLY\n@dataclasses.dataclass\nclass A:\n a: int\n _: N\n b: int = 2"
            )
            self.assert_native(
                (statement, "A(1, b=3).b"),
                ("N = typing.NewType('N', int)\nx = typing.ParamSpec('x')", "N(3), x.__name__"),
            )

    def test_a_dataclass_sees_the_variables_in_its_annotations(self):
        fields = "[(field.name, field.type.__name__) for field in dataclasses.fields(A)]"
        self.assert_native(
            ("N = typing.ClassVar\n@dataclasses.dataclass\nclass A:\n a: int\n b: N[int] = 4", fields),
            ("class N: pass\n@dataclasses.dataclass\nclass A:\n a: N", fields),
        )

    if sys.version_info >= (3, 15):

        def test_the_syntax_of_python_3_15_arrives(self):
            self.assert_native(
                ("class N: n = 1\nclass A[T](N): pass", "A[int]().n"),
                ("type N = list[int]\n@dataclasses.dataclass\nclass A: a: N", "A([1]).a"),
                ("@dataclasses.dataclass\nclass A: a: N | None\nclass N(A): b: A", "A(N(None)).a.a"),
                ("class A: a: N\nclass N: b: A", "len([A(), N()])"),
                ("x = frozendict(a=1)", "x['a']"),
                ("x = sentinel('x')\ndef N(value=x): return value is x", "N()"),
                ("lazy import math as x", "x.floor(1.5)"),
                ("lazy from math import floor as x", "x(1.5)"),
                ("import rounding as x", "x.round_down(1.5)"),
                rounding="lazy import math\ndef round_down(x): return math.floor(x)",
            )

        def test_a_sentinel_can_be_an_item(self):
            script = "S = sentinel('S')\nprint(unchecked(lambda item: item is S, [S, 1, S]).values())"
            self.assertEqual(run_with_prelude(script), ["[True, False, True]"])

    def test_a_method_that_attrs_has_generated_arrives(self):
        # Like attrs, this compiles `__init__` from a registered text, with a name that a class mangles.
        library = """import linecache
def define(kind):
    text, name = "def __init__(self): self.items = __attr_factory_items()", "<attrs generated init>"
    linecache.cache[name] = (len(text), None, [text], name)
    scope = {"__name__": kind.__module__, "__attr_factory_items": list}
    exec(compile(text, name, "exec"), scope)
    kind.__init__ = scope["__init__"]
    kind.__init__.__qualname__ = f"{kind.__qualname__}.__init__"
    return kind
"""
        setup = "runtimes[None] = dataclasses.replace(runtimes[None], modules=known | {'linecache'})"
        self.assert_native((f"{setup}\nimport like\n@like.define\nclass A: pass", "A().items"), like=library)


class OwnModules(Cases):
    def test_changes_at_any_depth_and_of_any_value_arrive(self):
        self.assert_native(
            ("import m\nm.Model.Layer.width = 2", "m.Model.Layer.width"),
            ("m.Model.Layer.grow = lambda self: 2", "m.Model.Layer().grow()"),
            ("m.Model.fit.__defaults__ = (2,)", "m.Model().fit()"),
            ("del m.Model.size", "hasattr(m.Model, 'size')"),
            ("m.one.scale = 2", "m.one.scale"),
            ("m.MODE = m.Mode.FAST\nm.IS_FAST = True\nm.LIMIT = 2", "m.MODE.value, m.IS_FAST, m.LIMIT"),
            ("m.first = m.TABLE['a'] = m.other", "m.first(), m.TABLE['a']()"),
            ("import math\nm.floor = math.ceil", "m.floor(1.5)"),
            ("m.speed_up()", "m.settings.db.mode.value"),
            ("x = m.settings.db\nx.size = 4", "m.settings.db.size"),
            m=MODULE,
        )

    def test_a_sentinel_keeps_its_identity(self):
        module = """
try: from absent import S
except ImportError: S, T = object(), object()
class Options:
    __UNSET: object = object()
    UNSET = __UNSET
def is_default(value=S): return value is S
"""
        script = """
        from m import S, Options, is_default
        print(unchecked(lambda _: is_default(S), [0]).values())
        print(unchecked(is_default, [S, object()]).values())
        print(unchecked(lambda item: item is Options.UNSET, [Options.UNSET, S]).values())
        print(unchecked(lambda item: item is S, [S, Options.UNSET]).values())
        """
        self.assertEqual(run_with_prelude(script, m=module), ["[True]", *["[True, False]"] * 3])

    def test_a_sentinel_may_precede_the_code_that_needs_its_module(self):
        script = """
        from askee._shipping.modules import Modules
        from askee._shipping.shipment import Settings, Shipment
        from m import S, is_default
        shipment = Shipment(Modules(plain.runtime._runtimes[None], []), Settings.read())
        calls = {0: (bool, (S,), {}), 1: (is_default, (S,), {})}
        print(shipment.pack(calls).digest == shipment.pack(calls).digest)
        """
        module = "S = object()\ndef is_default(value): return value is S"
        self.assertEqual(run_with_prelude(script, m=module), ["True"])

    def test_a_property_s_setter_does_not_run_again(self):
        module = """
class Angle:
    @property
    def turns(self): return self._quarters
    @turns.setter
    def turns(self, value): self._quarters = 4 * value
class Slotted:
    __slots__ = ("_quarters",)
    turns = Angle.turns
a, b = Angle(), Slotted()
"""
        self.assert_native(("import m\nm.a.turns = m.b.turns = 2", "m.a.turns, m.b.turns"), m=module)

    def test_a_frozen_object_gets_its_values(self):
        module = """
class Frozen:
    def __init__(self): vars(self).update(size=1)
    def __setattr__(self, name, value): raise TypeError("frozen")
same, changed = Frozen(), Frozen()
"""
        statements = "import m\nvars(m.changed)['size'] = 2"
        self.assert_native((statements, "m.same.size, m.changed.size"), m=module)

    def test_a_wrapper_with_the_name_of_the_module_s_function_arrives(self):
        statements = "import m\nx = m.other\nm.other = functools.wraps(x)(lambda: 2 * x())"
        self.assert_native((statements, "m.other()"), m=MODULE)

    def test_an_attribute_may_be_named_by_a_string(self):
        statements = "import m\nfor x in ('IS_FAST', 'LIMIT'): setattr(m, x, 2)"
        self.assert_native((statements, "m.IS_FAST, getattr(m, 'LIMIT')"), m=MODULE)

    def test_an_edit_without_a_reload_does_not_replace_a_nested_value(self):
        edit = "x = pathlib.Path('m.py')\nx.write_text(x.read_text().replace('width = 1', 'width = 2'))"
        self.assert_native((f"import m\n{edit}", "m.Model.Layer.width"), m=MODULE)

    def test_a_change_that_cannot_be_sent_is_refused(self):
        script = f"{SETUP}import m\nm.LOCK = threading.Lock()\nunchecked(lambda _: bool(m.LOCK), [0])"
        with self.assertRaisesRegex(
            AssertionError, r"changes m\.LOCK, but its value cannot be sent.*initializer"
        ):
            run_with_prelude(script, m=MODULE)
