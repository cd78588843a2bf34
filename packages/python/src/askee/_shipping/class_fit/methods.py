"""
Compares the methods of a loaded class, `kind`, with those that a `class` statement writes.

Each loaded method needs a `def` with its code and default arguments, and each `def` needs a loaded member.
"""

import ast
import enum
from collections.abc import Iterator
from types import FunctionType
from typing import Union

from ..members import mangled, member_nodes, own_methods
from ..source import compiles_to, first_line, patched_names
from ..syntax import last_name
from ..texts import may_be_rewritten, texts_of
from .statement import Difference, Severity, Statement
from .values import UNKNOWN, Match, is_literal, match_value

_MethodNode = Union[ast.FunctionDef, ast.AsyncFunctionDef]

_DESCRIPTORS = ("staticmethod", "classmethod", "property")


def compare_methods(kind: type, statement: Statement) -> Iterator[Difference]:
    """Yields the loaded methods that no `def` fits, and then the written ones that the class lacks."""
    nodes_by_name: dict[str, list[_MethodNode]] = {}
    for node in member_nodes(statement.node):
        if not isinstance(node, ast.ClassDef):
            nodes_by_name.setdefault(node.name, []).append(node)
    for name, method in own_methods(kind):
        nodes = nodes_by_name.get(method.__code__.co_name, [])
        if not any(_fits(node, method, kind, statement) for node in nodes):
            yield Difference(Severity.OUTDATED, f"method {name}", member=name)
    severity = _severity_of_missing_method(kind, statement)
    for name in nodes_by_name:
        if mangled(name, statement.node) not in vars(kind):
            yield Difference(severity, f"method {name}")


def _severity_of_missing_method(kind: type, statement: Statement) -> Severity:
    """Returns how much it matters that the statement defines a method which the loaded class lacks."""
    if not issubclass(kind, (enum.Enum, tuple)):
        # A task deletes the method after running the statement. It does not do so for enums and tuples.
        return Severity.OUTDATED
    if kind.__name__ in patched_names(statement.text):
        # A line such as `del Color.describe` explains the difference, so the statement may still be right.
        return Severity.OUTDATED
    return Severity.CONFLICT


def _fits(node: _MethodNode, method: FunctionType, kind: type, statement: Statement) -> bool:
    """Whether a `def`, with its decorators, may have made a loaded method."""
    return _defines(node, method, statement) and not _lacks_descriptor(node, kind)


def _defines(node: _MethodNode, method: FunctionType, statement: Statement) -> bool:
    """Whether a `def` yields a method's code and default arguments."""
    code = method.__code__
    if not _has_defaults(node, method):
        return False
    if compiles_to(node, code, statement.text, statement.node.name):
        return True
    # A tool such as pytest may have changed the code while compiling it. The instructions then prove nothing,
    # so a `def` counts if it starts at the method's line, in a text of the method's file.
    return (
        may_be_rewritten(code.co_filename, method.__globals__)
        and first_line(node) == code.co_firstlineno
        and statement.text in texts_of(code.co_filename, method.__globals__)
    )


def _has_defaults(node: _MethodNode, method: FunctionType) -> bool:
    """Whether a method has the default arguments that a definition writes as literals."""
    positional = method.__defaults__ or ()
    keyword_only = method.__kwdefaults__ or {}
    if len(node.args.defaults) != len(positional):
        return False
    pairs: list[tuple[ast.expr, object]] = list(zip(node.args.defaults, positional))
    for parameter, expression in zip(node.args.kwonlyargs, node.args.kw_defaults):
        if expression is not None and parameter.arg in keyword_only:
            pairs.append((expression, keyword_only[parameter.arg]))
    for expression, loaded in pairs:
        written = ast.literal_eval(expression) if is_literal(expression) else UNKNOWN
        if match_value(written, loaded) is Match.DIFFERENT:
            return False
    return True


def _lacks_descriptor(node: _MethodNode, kind: type) -> bool:
    """Whether a `def` has a decorator such as `property`, although the class has a plain function."""
    outermost = last_name(node.decorator_list[0]) if node.decorator_list else ""
    return outermost in _DESCRIPTORS and isinstance(vars(kind).get(node.name), FunctionType)
