"""Sample values for the tests of the codec and of the comparison."""

import array
import collections
import datetime
import decimal
import fractions
import importlib.util
import pathlib
import types

HAS_SCIENCE = all(map(importlib.util.find_spec, ("numpy", "pandas", "scipy")))
#: Values of the standard library that a task can return.
PLAIN = [
    [None, True, -(2**200), 0.1, float("inf"), 1 + 2j, "größe \ud800", b"\0\xff", bytearray(b"a")],
    {(1, 2): {3}, "k": frozenset("a"), 4: collections.Counter("aab"), 5: collections.deque([range(1, 9, 2)])},
    (
        datetime.datetime(2020, 1, 2, 3, tzinfo=datetime.timezone.utc),
        datetime.date(2020, 1, 2),
        datetime.timedelta(1, 2),
    ),
    (decimal.Decimal("0.10"), fractions.Fraction(1, 3), pathlib.Path("a/b")),
    (
        collections.defaultdict(list, a=[1]),
        collections.deque([1], 3),
        types.SimpleNamespace(a=1),
        array.array("d", [1]),
    ),
]
