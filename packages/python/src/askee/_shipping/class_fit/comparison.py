"""
Compares a loaded class, `kind`, with a `class` statement that may have made it.

It collects the differences in bases, fields, methods, nested classes and other values. If unknown code, such
as a decorator, has taken part in making the class, the differences prove little and are marked as unchecked.
"""

import abc
import ast
import collections
import dataclasses
import enum
from collections.abc import Iterator
from typing import cast

from ..members import mangled, member_nodes
from .bases import compare_bases
from .enums import compare_enum
from .fields import compare_fields, has_lost_or_moved_fields
from .methods import compare_methods
from .statement import Difference, Severity, Statement
from .values import IMMUTABLE_TYPES, Match, is_literal

#: The class decorators that leave fields and members as they are written. The last three are those of attrs.
_PLAIN_DECORATORS = ("dataclass", "total_ordering", "unique", "final", "define", "frozen", "mutable")
_DECORATOR_MODULES = ("dataclasses", "functools", "enum", "typing", "typing_extensions", "attr._next_gen")
_PLAIN_METACLASSES = (type, abc.ABCMeta, enum.EnumMeta)


def compare_class(kind: type, statement: Statement) -> list[Difference]:
    """Returns how a statement differs from a class."""
    differences = [
        *compare_bases(kind, statement),
        *compare_fields(kind, statement),
        *compare_methods(kind, statement),
        *_compare_nested_classes(kind, statement),
    ]
    if issubclass(kind, enum.Enum):
        differences += compare_enum(kind, statement)
    else:
        differences += _compare_attributes(kind, statement)
    if _is_made_as_written(kind, statement):
        return differences
    # Other code has taken part in making the class, and may have caused the differences. Only missing or
    # reordered fields still rule out the statement.
    unchecked = [difference._replace(severity=Severity.UNCHECKED) for difference in differences]
    if has_lost_or_moved_fields(kind, statement):
        return [Difference(Severity.CONFLICT, "fields"), *unchecked]
    return unchecked


def _is_made_as_written(kind: type, statement: Statement) -> bool:
    """Whether the class's body, metaclass, decorators and bases all have a known effect on its members."""
    decorators = statement.node.decorator_list
    bases_with_hook = [base for base in kind.__mro__[1:] if "__init_subclass__" in vars(base)]
    return (
        statement.only_declares
        and type(kind) in _PLAIN_METACLASSES
        and all(statement.calls(node, _DECORATOR_MODULES, *_PLAIN_DECORATORS) for node in decorators)
        and all(base.__module__ in ("builtins", "typing") for base in bases_with_hook)
    )


def _compare_attributes(kind: type, statement: Statement) -> Iterator[Difference]:
    """Compares the attributes without an annotation, such as `size = 3`, in both directions."""
    members = vars(kind)
    # First, each written attribute should be in the loaded class, with the written value.
    for name, expression in statement.assigned.items():
        if name in statement.annotated:
            continue
        if name not in members:
            yield Difference(Severity.OUTDATED if is_literal(expression) else Severity.ASSIGNED, name)
        elif statement.match(expression, members[name]) is Match.DIFFERENT:
            if name == "__slots__":
                yield Difference(Severity.CONFLICT, "slots")
            else:
                yield _later_assignment(kind, name)
    # Second, each public constant of the loaded class should be written.
    written = {*statement.assigned, *statement.annotated, *statement.defined}
    for name, value in members.items():
        if name not in written and not name.startswith("_") and type(value) in IMMUTABLE_TYPES:
            yield _later_assignment(kind, name)


def _later_assignment(kind: type, name: str) -> Difference:
    """Returns the difference for an attribute that a line such as `Config.size = 4` may have set."""
    # `class_state.data_attributes` sends the data attributes of most classes anyway. The attribute of a
    # subclass of `tuple` is sent only if the difference names it as its `member`.
    needs_sending = issubclass(kind, tuple) and type(vars(kind)[name]) in IMMUTABLE_TYPES
    return Difference(Severity.ASSIGNED, name, member=name if needs_sending else None)


def _compare_nested_classes(kind: type, statement: Statement) -> Iterator[Difference]:
    for _name, nested, inner in nested_classes(kind, statement):
        # A statement in a branch may not be the one that has run.
        if inner.node in statement.node.body:
            for difference in compare_class(nested, inner):
                yield difference._replace(subject=f"class {inner.node.name}", member=None)


def nested_classes(kind: type, statement: Statement) -> Iterator[tuple[str, type, Statement]]:
    """Yields the name, class and statement of each nested class that was not replaced or deleted since."""
    for node in member_nodes(statement.node):
        name = mangled(node.name, statement.node)
        nested = vars(kind).get(name)
        is_original = isinstance(nested, type) and nested.__qualname__ == f"{kind.__qualname__}.{node.name}"
        if isinstance(node, ast.ClassDef) and is_original:
            scope = collections.ChainMap(dict(vars(kind)), cast("dict[str, object]", statement.scope))
            yield name, cast(type, nested), dataclasses.replace(statement, node=node, scope=scope)
