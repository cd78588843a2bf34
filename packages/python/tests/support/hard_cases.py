"""Definitions that are hard to send. Each case has statements, and an expression that must keep its value."""

import re

CASES = {
    "enum with __init__": ("class A(enum.Enum):\n E = (5.9, 6.3)\n def __init__(s, m, r): s.m = m", "A.E.m"),
    "str enum with __new__": (
        (
            "class A(str, enum.Enum):\n"
            " def __new__(c, t, v):\n"
            "  o = str.__new__(c, t); o._value_ = v; return o\n"
            " E = ('ab', 7)"
        ),
        "A.E.upper(), A.E.value",
    ),
    "enum alias": ("class A(enum.Enum): E = 1; F = 1", "list(A.__members__)"),
    "flag with a composite": (
        "class A(enum.Flag): R = 1; W = 2; RW = 3",
        "list(A.__members__), (A.R | A.W).name",
    ),
    "registry by __init_subclass__": (
        "class A:\n all = []\n def __init_subclass__(c): c.all.append(1)\nclass B(A): pass",
        "len(B.all)",
    ),
    "__init_subclass__ with a keyword": (
        "class A:\n def __init_subclass__(c, size): c.size = size\nclass B(A, size=3): pass",
        "B.size",
    ),
    "metaclass that reads the body": (
        (
            "class A(type):\n"
            " def __new__(m, n, b, d): d['twice'] = 2 * d['f'](0); return super().__new__(m, n, b, d)\n"
            "class B(metaclass=A):\n"
            " def f(s): return 4"
        ),
        "B.twice",
    ),
    "set of instances in their class": (
        (
            "class A:\n"
            " def __init__(s, v): s.v = v\n"
            " def __hash__(s): return s.v\n"
            " def __eq__(s, o): return s.v == o.v\n"
            "A.seen = {A(1)}"
        ),
        "A(1) in A.seen",
    ),
    "slots": ("class A: __slots__ = ('a',)", "hasattr(A(), '__dict__')"),
    "class annotations": ("class A: a: int; b: str", "list(A.__annotations__)"),
    "annotation of an unimported name": ("def x(a: Unknown = 1): return a", "x()"),
    "global in a local class's body": ("N = 3\ndef x():\n class Local: size = N\n return Local.size", "x()"),
    "closures that share a variable": (
        (
            "def N():\n"
            " n = 0\n"
            " def up():\n"
            "  nonlocal n; n += 1\n"
            " def get(): return n\n"
            " return lambda: (n, up(), get())[2] - n\n"
            "x = N()"
        ),
        "x()",
    ),
    "functools.cache": ("@functools.cache\ndef x(n): return n + 1", "x(1)"),
    "singledispatch": (
        "@functools.singledispatch\ndef x(a): return 0\n@x.register\ndef _(a: int): return 1",
        "x(1), x('')",
    ),
    "singledispatchmethod": (
        (
            "class A:\n"
            " @functools.singledispatchmethod\n"
            " def f(s, a): return 0\n"
            " @f.register\n"
            " def _(s, a: int): return 1"
        ),
        "A().f(1), A().f('')",
    ),
    "lazy import": ("lazy import math as x", "x.floor(1.5)"),
    "sentinel": ("x = sentinel('x')\ndef N(v=x): return v is x", "N()"),
    "type alias": ("type N = list[int]\n@dataclasses.dataclass\nclass A: a: N", "A([1]).a"),
    "dataclass": (
        (
            "@dataclasses.dataclass(frozen=True, slots=True, order=True)\n"
            "class A:\n"
            " a: int = 1\n"
            " b: list = dataclasses.field(default_factory=list)"
        ),
        (
            "dataclasses.asdict(dataclasses.replace(A(), a=2)), A() < A(2), "
            "[f.default is dataclasses.MISSING for f in dataclasses.fields(A)]"
        ),
    ),
    "named tuple": (
        "class A(typing.NamedTuple):\n a: int\n b: int = 2\n def f(s): return s.a + s.b",
        "A(1)._replace(b=5).f(), A._fields",
    ),
    "protocol and typed dict": (
        (
            "@typing.runtime_checkable\n"
            "class A(typing.Protocol):\n"
            " def upper(s): ...\n"
            "class B(typing.TypedDict): a: int"
        ),
        "isinstance('', A), isinstance(1, A), B(a=1), sorted(B.__required_keys__)",
    ),
    "abstract class": (
        (
            "class A(abc.ABC):\n"
            " @abc.abstractmethod\n"
            " def f(s): ...\n"
            "A.register(int)\n"
            "class B(A):\n"
            " def f(s): return super().f()"
        ),
        "isinstance(1, A), B().f(), sorted(A.__abstractmethods__)",
    ),
    "lock in a class": ("class A:\n class Inner:\n  lock = threading.Lock()", "A.Inner.lock.locked()"),
    "exec": ("exec('def x(): return 5 in {5, 6}, [1, 2][1:]')", "x()"),
    "module: lock": ("import locked", "locked.f()"),
    "module: registration on import": ("import registers", "registers.f()"),
    "module: patch of a library on import": ("import patches", "patches.f()"),
    "module: fallback for a compiled package": ("import fallback", "fallback.f()"),
    "module: object changed by a method": ("import holder\nholder.box.add(4)", "holder.box.total()"),
    "base that lists its subclass": (
        "class A: pass\nclass B(A): pass\nA.all = [B]",
        "B.all == A.__subclasses__()",
    ),
    "subclass of property": (
        (
            "class A(property):\n"
            " def __init__(s, f, by): super().__init__(f); s.by = by\n"
            " def __get__(s, o, k): return s.by * s.fget(k)\n"
            "class B: size = A(lambda k: 2, 3)"
        ),
        "B.size",
    ),
    "module: class changed through an alias": (
        "import shapes\nx = shapes.Shape\nx.sides = 4\nx.register(int)\nshapes.Color.RED.weight = 2",
        "shapes.kept.count(), isinstance(1, shapes.Shape), shapes.Color.RED.weight",
    ),
    "module: state of a decorator": (
        "import counted\ncounted.f()",
        "counted.f.first(), list(counted.f.__wrapped__.__annotations__)",
    ),
}
MODULES = {
    "locked": ("import threading\nL = threading.Lock()\ndef f():\n    with L: return 1\n"),
    "registers": (
        "import csv\n"
        "csv.register_dialect('mine', delimiter=';')\n"
        "def f(): return next(csv.reader(['a;b'], 'mine'))\n"
    ),
    "patches": (
        "import mimetypes\n"
        "mimetypes.add_type('x/mine', '.mine')\n"
        "def f(): return mimetypes.guess_type('a.mine')[0]\n"
    ),
    "fallback": (
        "try:\n"
        "    import msgspec._core as fast\n"
        "except ImportError:\n"
        "    fast = None\n"
        "def f(): return 1 if fast is None or True else fast\n"
    ),
    "holder": (
        "import collections\n"
        "class Box:\n"
        "    def __init__(s): s.items = collections.deque()\n"
        "    def add(s, v): s.items.append(v)\n"
        "    def total(s): return sum(s.items)\n"
        "box = Box()\n"
    ),
    "shapes": (
        "import abc, enum, threading\n"
        "class Color(enum.Enum): RED = 1\n"
        "class Shape(abc.ABC):\n"
        "    sides = 3\n"
        "    def __init__(s): s.lock = threading.Lock()\n"
        "    def count(s): return s.sides\n"
        "kept = Shape()\n"
    ),
    "counted": (
        "import functools, threading\n"
        "def count(f):\n"
        "    lock, calls = threading.Lock(), []\n"
        "    @functools.wraps(f)\n"
        "    def wrapper():\n"
        "        with lock: calls.append(1)\n"
        "    wrapper.first = lambda: calls[:1]\n"
        "    return wrapper\n"
        "@count\n"
        "def f(a: int = 0): pass\n"
    ),
}

COMPARISON = """
values = askee.map(lambda check: check(), checks.values(), local=True, compare="off", batch_size=99).values()
print([(name, value) for (name, check), value in zip(checks.items(), values) if value != check()])
"""


def build_script():
    """Returns a script that runs all cases in one task, and prints those with a wrong value."""
    script = "import abc, askee, dataclasses, enum, functools, threading, typing\nchecks = {}\n"
    for index, (name, (statements, expression)) in enumerate(CASES.items()):
        lines = f"{statements}\nchecks[{name!r}] = lambda: ({expression})\n"
        # Each case gets variables of its own.
        script += re.sub(r"\b([ABNx])\b", rf"\g<1>{index}", lines)
    return script + COMPARISON
