"""
Compares the members and values of a loaded enum, `kind`, with those that a `class` statement writes.

It reads five underscored attributes of `enum`. `_value_`, `_ignore_` and `_generate_next_value_` are
documented. The others are not: `_member_type_` is the type that converts each value, such as `int` in an
`IntEnum`, and `__new_member__` is the `__new__` that has created the members.
"""

import ast
import contextlib
import enum
from collections.abc import Iterator
from types import FunctionType

from ..members import own_methods
from .statement import Difference, Severity, Statement, conflict_unless
from .values import IMMUTABLE_TYPES, UNKNOWN, callee_name, is_literal, match_value


def compare_enum(kind: type[enum.Enum], statement: Statement) -> Iterator[Difference]:
    """Yields one conflict if the names or their order differ, and otherwise the differences in values."""
    written = _written_members(kind, statement)
    # A nested class or a decorated function can be a member too, but `written` has only the assignments.
    loaded_names = [name for name in kind.__members__ if name not in statement.defined]
    if list(written) != loaded_names:
        yield Difference(Severity.CONFLICT, "members")
        return
    numbers = _numbers_by_auto(kind, written, statement)
    is_computed = _computes_values(kind)
    for name, expression in written.items():
        if is_computed:
            value = UNKNOWN
        elif expression in numbers:
            value = numbers[expression]
        else:
            value = statement.evaluate(expression)
        match = match_value(_stored_value(value, kind), kind.__members__[name]._value_)
        yield from conflict_unless(match, "values", expression)


def _written_members(kind: type[enum.Enum], statement: Statement) -> dict[str, ast.expr]:
    """Returns the expression of each assignment in the body that makes a member, such as `RED = 1`."""
    return {
        name: expression
        for name, expression in statement.assigned.items()
        if name in kind.__members__ or _certainly_makes_member(name, expression, statement)
    }


def _certainly_makes_member(name: str, expression: ast.expr, statement: Statement) -> bool:
    """Whether the text alone shows that an assignment makes a member. `area = property(...)` makes none."""
    is_plain_value = is_literal(expression) or callee_name(expression) == "auto"
    may_be_ignored = name.startswith("_") or "_ignore_" in statement.assigned
    return is_plain_value and not may_be_ignored


def _numbers_by_auto(
    kind: type[enum.Enum], written: dict[str, ast.expr], statement: Statement
) -> dict[ast.expr, int]:
    """
    Returns the number that each `auto()` call yields, in an enum whose members simply count 1, 2, 3.

    For any other enum the dict is empty, and the values of its `auto()` calls stay unchecked.
    """
    # `auto()` yields powers of two in a `Flag`, and names in a `StrEnum`.
    counts_by_one = kind._generate_next_value_ is enum.Enum._generate_next_value_
    # In `A = B = auto()`, two names share one call.
    calls = dict.fromkeys(written.values())
    are_all_auto = all(
        isinstance(call, ast.Call) and statement.calls(call, ("enum",), "auto") for call in calls
    )
    are_all_members_assigned = len(written) == len(kind.__members__)
    if counts_by_one and are_all_auto and are_all_members_assigned:
        return {call: number for number, call in enumerate(calls, start=1)}
    return {}


def _stored_value(value: object, kind: type[enum.Enum]) -> object:
    """Returns what an enum makes of a written value, or `UNKNOWN`. An `IntEnum` stores "1" as 1."""
    if value is UNKNOWN:
        return UNKNOWN
    if issubclass(kind, enum.Flag) and isinstance(value, int) and value < 0:
        # Some versions of Python store a negative flag as its positive bits.
        return UNKNOWN
    mixed_in_type = vars(kind)["_member_type_"]
    if mixed_in_type is object:
        return value
    if mixed_in_type in IMMUTABLE_TYPES:
        arguments = value if isinstance(value, tuple) else (value,)
        with contextlib.suppress(TypeError, ValueError):
            return mixed_in_type(*arguments)
    return UNKNOWN


def _computes_values(kind: type[enum.Enum]) -> bool:
    """Whether a constructor of the researcher's may set the values of the members."""
    creator = getattr(kind, "__new_member__", None)
    if isinstance(creator, FunctionType) and creator.__module__ != "enum":
        return True
    bases = [base for base in kind.__mro__ if base.__module__ not in ("enum", "builtins")]
    methods = [method for base in bases for _name, method in own_methods(base)]
    has_constructor = any(method.__name__ in ("__new__", "__init__") for method in methods)
    # All methods are searched, since a constructor may leave `self._value_ = ...` to another method.
    # Their constants are searched too, for `setattr(self, "_value_", ...)`.
    codes = [method.__code__ for method in methods]
    return has_constructor and any("_value_" in (*code.co_names, *code.co_consts) for code in codes)
