"""
Compares the bases of a loaded class, `kind`, with those that a `class` statement writes.

The statement does not run. Each written base is looked up in the present variables, or else compared by name.
"""

import ast
import typing
from collections.abc import Iterator
from types import FunctionType

from ..._guest.codec import field_names
from ..bytecode import behaves_alike
from ..members import own_methods
from ..source import rebound_names
from ..syntax import last_name
from .fields import is_named_tuple
from .statement import Difference, Severity, Statement, conflict_unless
from .values import UNKNOWN, Match, look_up, names_in, written_tuple_fields

#: Python may add these to the written bases, so neither side counts them.
_IMPLICIT_BASES = (object, typing.Generic)


def compare_bases(kind: type, statement: Statement) -> Iterator[Difference]:
    """Yields a difference for each base that is another one, or that cannot be checked."""
    loaded = [base for base in kind.__bases__ if base not in _IMPLICIT_BASES]
    written = _written_bases(statement)
    if len(written) == len(loaded):
        for expression, base in zip(written, loaded):
            yield from conflict_unless(_match_base(expression, base, kind, statement), "bases", expression)
    elif any(_look_up_base(expression, statement) is UNKNOWN for expression in written):
        # An unknown expression may stand for an implicit base, or for several as in `*bases`.
        yield Difference(Severity.UNCHECKED, "bases")
    else:
        names = names_in(ast.Tuple(statement.node.bases, ast.Load()))
        yield Difference(Severity.CONFLICT, "bases", variables=tuple(sorted(names)))


def _written_bases(statement: Statement) -> list[ast.expr]:
    """Returns the expressions of the bases, with `Box` for `Box[int]`, and without `_IMPLICIT_BASES`."""
    written = []
    for base in statement.node.bases:
        expression = base
        if isinstance(base, ast.Subscript) and not _has_own_subscript(look_up(base.value, statement.scope)):
            expression = base.value
        value = _without_alias(_look_up_base(expression, statement))
        if not any(value is implicit for implicit in _IMPLICIT_BASES):
            written.append(expression)
    return written


def _without_alias(value: object) -> object:
    """Returns `list` for an alias such as `typing.List` or `list[int]`, and any other value as it is."""
    return typing.get_origin(value) or value


def _has_own_subscript(value: object) -> bool:
    """Whether `value[3]` runs code other than that of `typing`, which may return any class."""
    hook = getattr(getattr(value, "__class_getitem__", None), "__func__", None)
    return isinstance(hook, FunctionType) and hook.__module__ != "typing"


def _look_up_base(expression: ast.expr, statement: Statement) -> object:
    """Returns the value that a base's expression would have in a task, or `UNKNOWN`."""
    if statement.is_imported and names_in(expression) & rebound_names(statement.text):
        # The module binds the name more than once, so its present value may not be what the statement reads.
        return UNKNOWN
    return look_up(expression, statement.scope)


def _match_base(expression: ast.expr, base: type, kind: type, statement: Statement) -> Match:
    """Compares one base of `kind` with its expression."""
    fields = written_tuple_fields(expression)
    if fields is not None:
        # As in `class Point(namedtuple("Point", "x y"))`.
        return Match.of(fields == field_names(base))
    named = _look_up_base(expression, statement)
    if named is typing.NamedTuple or (named is UNKNOWN and last_name(expression) == "NamedTuple"):
        return Match.of(is_named_tuple(kind))
    value = _without_alias(named)
    if value is base:
        # A named tuple has the base `tuple` too, but `class Point(tuple)` does not make one.
        return Match.of(not is_named_tuple(kind))
    if last_name(expression) == base.__name__:
        return _match_namesake(expression, value, base, statement)
    return Match.DIFFERENT if isinstance(value, type) else Match.UNKNOWN


def _match_namesake(expression: ast.expr, present_value: object, base: type, statement: Statement) -> Match:
    """
    Compares a base with an expression that has the base's name, but now has another or an unknown value.

    This happens if `Base` is defined again after `class Child(Base)`, or if `model` is reloaded after
    `class Child(model.Base)`.
    """
    if statement.is_imported:
        # A task runs the whole module, and so does not use the present value.
        return Match.SAME
    if not isinstance(expression, ast.Attribute):
        # For a plain `Base`, the loaded base is sent under that name.
        return Match.SAME
    if not isinstance(present_value, type):
        # There is no class to compare, so the name decides.
        return Match.SAME
    # For `model.Base`, a task imports the new class, which must be able to replace the loaded base.
    return Match.of(_have_same_fields_and_methods(present_value, base))


def _have_same_fields_and_methods(first: type, second: type) -> bool:
    first_methods, second_methods = own_methods(first), own_methods(second)
    if field_names(first) != field_names(second) or len(first_methods) != len(second_methods):
        return False
    return all(
        name == other_name and behaves_alike(method.__code__, other.__code__)
        for (name, method), (other_name, other) in zip(first_methods, second_methods)
    )
