"""
Compares the members and values of a loaded enum, `kind`, with those that a `class` statement writes.

It reads four underscored attributes of `enum`. `_value_`, `_ignore_` and `_generate_next_value_` are
documented. `_member_type_` is not: it is the type that converts each value, such as `int` in an `IntEnum`.
"""

from __future__ import annotations

import ast
import contextlib
import enum
from collections.abc import Iterator

from ..members import member_nodes, own_methods
from .statement import Difference, Severity, Statement, conflict_unless
from .values import IMMUTABLE_TYPES, UNKNOWN, callee_name, is_literal, match_value


def compare_enum(kind: type[enum.Enum], statement: Statement) -> Iterator[Difference]:
    """Yields one conflict if the names or their order differ, and otherwise the differences in values."""
    written = _written_members(kind, statement)
    # A nested class or a decorated function can be a member too.
    defined = {node.name for node in member_nodes(statement.node)}
    if list(written) != [name for name in kind.__members__ if name not in defined]:
        yield Difference(Severity.CONFLICT, "members")
        return
    is_numbered = _is_numbered_by_auto(kind, written)
    for number, (name, expression) in enumerate(written.items(), start=1):
        value = number if is_numbered else statement.evaluate(expression)
        match = match_value(_stored_value(value, kind), kind.__members__[name]._value_)
        yield from conflict_unless(match, "values", expression)


def _written_members(kind: type[enum.Enum], statement: Statement) -> dict[str, ast.expr]:
    """Returns the assignments that have made a member, and those that certainly would."""
    members = {}
    for name, expression in statement.assigned.items():
        is_plain_value = is_literal(expression) or callee_name(expression) == "auto"
        may_be_ignored = name.startswith("_") or "_ignore_" in statement.assigned
        if name in kind.__members__ or (is_plain_value and not may_be_ignored):
            members[name] = expression
    return members


def _is_numbered_by_auto(kind: type[enum.Enum], written: dict[str, ast.expr]) -> bool:
    """Whether the values are 1, 2, 3 and so on. `auto` counts differently in a `Flag` or a `StrEnum`."""
    counts_by_one = kind._generate_next_value_ is enum.Enum._generate_next_value_
    return counts_by_one and all(callee_name(expression) == "auto" for expression in written.values())


def _stored_value(value: object, kind: type[enum.Enum]) -> object:
    """Returns what an enum makes of a written value, or `UNKNOWN`. An `IntEnum` stores "1" as 1."""
    if value is UNKNOWN or _computes_values(kind):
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
    """Whether a constructor of the researcher's sets the values of the members."""
    bases = [base for base in kind.__mro__ if base.__module__ not in ("enum", "builtins")]
    methods = [method for base in bases for _name, method in own_methods(base)]
    constructors = [method for method in methods if method.__name__ in ("__new__", "__init__")]
    return any("_value_" in constructor.__code__.co_names for constructor in constructors)
