"""
Runs a library's own tests of integers in the runtime, for library-suites.ts: library-suite.py LIBRARY PLAN

/suite/LIBRARY has the library's native wheel, of which only the tests are used. The JSON file PLAN lists the
test files, and the tests to run (`only`) or to leave out (`done`). Each event is printed as a line of JSON.
"""

import importlib
import inspect
import json
import os
import re
import sys
import zlib
from importlib.machinery import ModuleSpec, PathFinder
from unittest.mock import MagicMock

library, plan_path = sys.argv[1:]
with open(plan_path) as file:
    plan = json.load(file)
ROOT = f"/suite/{library}"
#: A test is about integers if its name, parameters or source match this.
INTEGERS = re.compile(r"\bu?int(?:\d*|[cp_]|eger)s?\b|_u?int|arange|randint|\[\[?-?\d+, -?\d+[],]")
MAX_CASES_PER_FUNCTION = 2


def emit(**event):
    os.write(1, f"\x1e{json.dumps(event)}\n".encode())


class Rational(float):
    """Takes the place of a compiled type, without which some of NumPy's test files cannot be imported."""

    dtype = importlib.import_module("numpy").dtype(float)

    def __new__(cls, numerator=0, denominator=1):
        return super().__new__(cls, numerator / denominator)


class TestFinder:
    """Finds the test modules, which the runtime leaves out. Compiled helpers become mocks."""

    def find_spec(self, name, path, target=None):
        if not name.startswith(f"{library}."):
            return None
        if re.search(r"\._\w+_tests$|\._simd$", name):
            return ModuleSpec(name, self)
        return PathFinder.find_spec(name, [f"{ROOT}/{name.rpartition('.')[0].replace('.', '/')}"])

    def create_module(self, spec):
        return MagicMock(__spec__=spec, __path__=[], rational=Rational, rational2=Rational)

    def exec_module(self, module):
        pass


def source_of(function):
    try:
        return inspect.getsource(function)
    except (OSError, TypeError):
        return ""


def select(items):
    by_function = {}
    for item in items:
        is_slow = any(mark.name in ("slow", "xslow", "hypothesis", "network") for mark in item.iter_markers())
        if not is_slow and not hasattr(item.obj, "hypothesis"):
            by_function.setdefault(item.nodeid.partition("[")[0], []).append(item)
    for cases in by_function.values():
        named = [case for case in cases if INTEGERS.search(case.name)]
        if named or INTEGERS.search(source_of(cases[0].obj)):
            ranked = sorted(named or cases, key=lambda case: zlib.crc32(case.nodeid.encode()))
            # A library's checks of all its classes are one function with very many cases.
            yield from ranked[: max(MAX_CASES_PER_FUNCTION, len(ranked) // 50)]


class Plugin:
    def pytest_collection_modifyitems(self, items):
        wanted = [item for item in items if item.nodeid in plan["only"]] if "only" in plan else select(items)
        items[:] = [item for item in wanted if item.nodeid not in plan["done"]]

    def pytest_collectreport(self, report):
        if report.failed:
            emit(test=report.nodeid, outcome="failed", error=str(report.longrepr)[-300:])

    def pytest_runtest_logstart(self, nodeid):
        emit(started=nodeid)

    def pytest_runtest_makereport(self, item, call):
        if call.when == "teardown" or (call.when == "setup" and call.excinfo is None):
            call.excinfo = None
            return
        if call.excinfo is None:
            emit(test=item.nodeid, outcome="passed")
        elif call.excinfo.typename in ("Skipped", "XFailed", "SkipTest"):
            emit(test=item.nodeid, outcome="skipped")
        else:
            place = call.excinfo.traceback[-1]
            error = f"{call.excinfo.typename}: {str(call.excinfo.value)[:400]}"
            emit(test=item.nodeid, outcome="failed", error=f"{error} at {place.path}:{place.lineno + 1}")
        # Formatting a failure is slow. But after a failed setup, pytest must not call the test.
        if call.when == "call":
            call.excinfo = None


def relax_scipy():
    """The tests expect np.intp, which is int64 in their code, where a function returns the narrow type."""
    from scipy._lib import _array_api

    check = _array_api._strict_check

    def widen(value):
        return value.astype("int64") if getattr(getattr(value, "dtype", None), "char", None) == "l" else value

    _array_api._strict_check = lambda a, b, *args, **options: check(widen(a), widen(b), *args, **options)


def relax_pandas():
    """As `relax_scipy`."""
    from pandas._testing import asserters

    compare = asserters.assert_attr_equal

    def assert_attr_equal(name, left, right, obj="Attributes"):
        codes = {getattr(getattr(one, name, None), "char", None) for one in (left, right)}
        if name != "dtype" or codes != {"l", "q"}:
            compare(name, left, right, obj)

    asserters.assert_attr_equal = sys.modules["pandas._testing"].assert_attr_equal = assert_attr_equal


sys.path += ["/tools", "/usr/share/askee"]
importlib.import_module("stand_ins").install()
importlib.import_module(library)
sys.meta_path.append(TestFinder())
if library in ("pandas", "scipy") and plan["isEdited"]:
    (relax_pandas if library == "pandas" else relax_scipy)()
os.chdir(ROOT)
options = ["-q", "--tb=no", "--capture=sys", "--assert=plain", "-o", "addopts=", f"--rootdir={ROOT}"]
for plugin in ("cacheprovider", "faulthandler", "logging"):
    options += ["-p", f"no:{plugin}"]
pytest = importlib.import_module("pytest")
plan["done"] = set(plan["done"])
for path in plan["files"]:
    emit(file=path)
    pytest.main([*options, path], [Plugin()])
emit(file=None)
