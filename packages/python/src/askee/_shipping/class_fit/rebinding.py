"""
Rewrites a `class` statement whose variables have changed since it made the loaded class, `kind`.

After `for Base in (dict, list): class Table(Base)`, a task would make every `Table` with the present `Base`,
which is `list`. But the first `Table` still knows its base, so its text can become `class Table(dict)`.
Likewise, an enum still knows its values, so `LOW = limit` can become `LOW = 3`.
"""

import ast
import enum
from collections.abc import Collection, Iterator

from .statement import Statement
from .values import is_immutable, names_in


def with_loaded_values(kind: type, statement: Statement, variables: Collection[str]) -> str:
    """
    Returns the whole text, with loaded values for the expressions that read `variables`. No line moves.

    If any of these expressions cannot be replaced, the text is returned unchanged, and the conflict remains.
    """
    replacements = dict([*_bases(kind, statement), *_enum_values(kind, statement)])
    expressions = [node for node in replacements if names_in(node).intersection(variables)]
    if not all(_is_written_on_one_line(node) for node in expressions):
        return statement.text
    # Columns count bytes. Replacing from right to left keeps the columns of the remaining expressions valid.
    lines = statement.text.encode().split(b"\n")
    for node in sorted(expressions, key=lambda node: node.col_offset, reverse=True):
        replacement = replacements[node]
        if replacement is None:
            return statement.text
        line = lines[node.lineno - 1]
        lines[node.lineno - 1] = line[: node.col_offset] + replacement.encode() + line[node.end_col_offset :]
    return b"\n".join(lines).decode()


def _is_written_on_one_line(node: ast.expr) -> bool:
    # For `a, b = pair`, `Statement` invents the expressions `pair[0]` and `pair[1]`, which have no position.
    return hasattr(node, "lineno") and node.lineno == node.end_lineno


def _bases(kind: type, statement: Statement) -> Iterator[tuple[ast.expr, str | None]]:
    """
    Yields each base's expression with its replacement, or with None if it cannot be replaced.

    The replacement is the base's `__name__`, under which the pickler sends the base.
    """
    if len(statement.node.bases) != len(kind.__bases__):
        return
    base_names = [base.__name__ for base in kind.__bases__]
    used_variables = {node.id for node in ast.walk(statement.node) if isinstance(node, ast.Name)}
    for expression, base, name in zip(statement.node.bases, kind.__bases__, base_names):
        if base_names.count(name) > 1:
            # One variable cannot stand for two bases.
            yield expression, None
        elif name in used_variables and statement.scope.get(name, base) is not base:
            # The statement already reads another value under this name.
            yield expression, None
        else:
            yield expression, (name if name.isidentifier() else None)


def _enum_values(kind: type, statement: Statement) -> Iterator[tuple[ast.expr, str | None]]:
    """Yields each enum member's expression with its replacement, or with None if it cannot be replaced."""
    members = kind.__members__ if issubclass(kind, enum.Enum) else {}
    for name, expression in statement.assigned.items():
        if name in members:
            yield expression, _literal_for(members[name]._value_)


def _literal_for(value: object) -> str | None:
    """Returns the source text of an immutable value, or None if no literal stands for the value."""
    if not is_immutable(value):
        return None
    text = repr(value)
    # In `inf` or `(1, nan)`, Python would read the float as a variable.
    reads_variables = bool(names_in(ast.parse(text, mode="eval").body))
    return None if reads_variables else text
