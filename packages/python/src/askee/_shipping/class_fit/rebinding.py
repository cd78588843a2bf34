"""
Rewrites a `class` statement that reads a variable which was assigned again after it made a class, `kind`.

A task would run the statement with the present value, as in `for Base in (dict, list): class Table(Base)`.
The class still has its bases and an enum its values, so these can take the place of the variable.
"""

from __future__ import annotations

import ast
import enum
from collections.abc import Collection, Iterator

from .statement import Statement
from .values import is_immutable, names_in


def with_loaded_values(kind: type, statement: Statement, variables: Collection[str]) -> str:
    """Returns the whole text, with loaded values for the expressions that read `variables`. No line moves."""
    replacements = dict([*_bases(kind, statement), *_enum_values(kind, statement)])
    expressions = [node for node in replacements if names_in(node).intersection(variables)]
    # The parts that `Statement` makes of `a, b = pair` have no position.
    if not all(hasattr(node, "lineno") and node.lineno == node.end_lineno for node in expressions):
        return statement.text
    lines = statement.text.encode().split(b"\n")
    for node in sorted(expressions, key=lambda node: node.col_offset, reverse=True):
        replacement = replacements[node]
        if replacement is None:
            return statement.text
        line = lines[node.lineno - 1]
        lines[node.lineno - 1] = line[: node.col_offset] + replacement.encode() + line[node.end_col_offset :]
    return b"\n".join(lines).decode()


def _bases(kind: type, statement: Statement) -> Iterator[tuple[ast.expr, str | None]]:
    """Yields each base's expression with the name under which the pickler sends that base, if it is free."""
    if len(statement.node.bases) != len(kind.__bases__):
        return
    names = [base.__name__ for base in kind.__bases__]
    used = {node.id for node in ast.walk(statement.node) if isinstance(node, ast.Name)}
    for expression, base, name in zip(statement.node.bases, kind.__bases__, names):
        is_taken = names.count(name) > 1 or (name in used and statement.scope.get(name, base) is not base)
        yield expression, name if name.isidentifier() and not is_taken else None


def _enum_values(kind: type, statement: Statement) -> Iterator[tuple[ast.expr, str | None]]:
    """Yields each member's expression with a literal for its value, if there is one."""
    members = kind.__members__ if issubclass(kind, enum.Enum) else {}
    for name, expression in statement.assigned.items():
        if name in members:
            value = members[name]._value_
            # `inf` and `nan` are no literals.
            has_literal = is_immutable(value) and not names_in(ast.parse(repr(value), mode="eval").body)
            yield expression, repr(value) if has_literal else None
