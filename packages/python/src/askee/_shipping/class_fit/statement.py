"""
Defines the input and the output of comparing a `class` statement with a loaded class.

`Statement` reads the body without running it. A `Difference` says what differs, and how much that matters.
"""

import ast
import enum
import functools
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from ..members import mangled, member_nodes
from ..syntax import last_name
from .values import UNKNOWN, Match, callee_name, evaluate, look_up, match_value, names_in

_DECLARATIONS = (ast.Assign, ast.AnnAssign, ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.Pass)


class Severity(enum.Enum):
    """What a difference means for a task that runs the statement to get the loaded class."""

    #: The statement makes another class, so it cannot be used.
    CONFLICT = enum.auto()
    #: The statement has other methods or defaults. Sending the loaded ones with it makes up for that.
    OUTDATED = enum.auto()
    #: An assignment after the statement may explain it. Such values are sent in any case.
    ASSIGNED = enum.auto()
    #: The statement computes something, which may be the same or not.
    UNCHECKED = enum.auto()


class Difference(NamedTuple):
    """One way in which a statement differs, or may differ, from a loaded class."""

    severity: Severity
    #: What differs, such as "fields" or "method run". It completes "the class differs in its ...".
    subject: str
    #: The name of the loaded member that must be sent to make up for it.
    member: str | None = None
    #: The expression that could not be checked.
    expression: str = ""
    #: The variables whose present values have led to a conflict.
    variables: tuple[str, ...] = ()


@dataclass(frozen=True)
class Statement:
    """A `class` statement that may have made a class."""

    node: ast.ClassDef
    #: The whole file or cell that contains it.
    text: str
    #: The present values of the variables that it reads.
    scope: Mapping[str, object]
    #: Whether a task imports the whole text as a module. Those variables then have their initial values.
    #: Otherwise it runs only the statement, and is sent their present values.
    is_imported: bool = False

    @functools.cached_property
    def assigned(self) -> dict[str, ast.expr]:
        """
        The expression that the body last assigns to each name: `size = 2 * N` gives `size` with `2 * N`.

        Assignments in a branch or loop are left out, and so is a name that a later `def` or `class` takes.
        """
        assigned: dict[str, ast.expr] = {}
        for part in self.node.body:
            if isinstance(part, (ast.Assign, ast.AnnAssign)) and part.value is not None:
                targets = part.targets if isinstance(part, ast.Assign) else [part.target]
                for target in targets:
                    assigned.update(_unpack(target, part.value))
            elif isinstance(part, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
                assigned.pop(part.name, None)
        return {mangled(name, self.node): value for name, value in assigned.items()}

    @functools.cached_property
    def defined(self) -> set[str]:
        """The names of the functions and classes that the body defines."""
        return {mangled(node.name, self.node) for node in member_nodes(self.node)}

    @functools.cached_property
    def annotated(self) -> list[str]:
        """The names that the body annotates, in order."""
        targets = [part.target for part in self.node.body if isinstance(part, ast.AnnAssign) and part.simple]
        return list(dict.fromkeys(mangled(last_name(target), self.node) for target in targets))

    @functools.cached_property
    def only_declares(self) -> bool:
        """Whether the body has no branch, loop or call that could add, change or delete members."""
        return all(isinstance(part, _DECLARATIONS) or _is_docstring(part) for part in self.node.body)

    def evaluate(self, expression: ast.expr) -> object:
        """Returns the value that an expression of the body would have in a task, or `UNKNOWN`."""
        for name in names_in(expression):
            if name in self.assigned or name in self.defined:
                # The body may read its own member, and not the variable of that name in `scope`.
                return UNKNOWN
            if self.is_imported and name in self.scope:
                # An import gives the variable its initial value, but `scope` has only the present value.
                return UNKNOWN
        return evaluate(expression, self.scope)

    def calls(self, expression: ast.expr, modules: tuple[str, ...], *names: str) -> bool:
        """
        Whether a call or decorator uses a function that has one of `names` and comes from one of `modules`.

        So a researcher's own `field` does not count as that of `dataclasses`. If the function cannot be
        looked up, its written name alone decides.
        """
        callee = look_up(expression.func if isinstance(expression, ast.Call) else expression, self.scope)
        # Without the test for `__name__`, any `functools.partial` would count as a function of `functools`.
        is_original = hasattr(callee, "__name__") and getattr(callee, "__module__", None) in modules
        return callee_name(expression) in names and (callee is UNKNOWN or is_original)

    def match(self, expression: ast.expr, loaded: object) -> Match:
        """Compares the value of an expression of the body with a loaded value."""
        return match_value(self.evaluate(expression), loaded)


def conflict_unless(match: Match, subject: str, expression: ast.expr) -> list[Difference]:
    """Returns the difference, if any, for an expression that must have the loaded value."""
    if match is Match.UNKNOWN:
        return [Difference(Severity.UNCHECKED, subject, expression=ast.unparse(expression))]
    if match is Match.DIFFERENT:
        return [Difference(Severity.CONFLICT, subject, variables=tuple(sorted(names_in(expression))))]
    return []


def _unpack(target: ast.expr, value: ast.expr) -> Iterator[tuple[str, ast.expr]]:
    """Yields each name of a target with its part of the value: `a, b = pair` gives `b` with `pair[1]`."""
    if isinstance(target, ast.Name):
        yield target.id, value
    elif isinstance(target, (ast.Tuple, ast.List)):
        for index, part in enumerate(target.elts):
            if isinstance(value, ast.Tuple) and len(value.elts) == len(target.elts):
                yield from _unpack(part, value.elts[index])
            else:
                yield from _unpack(part, ast.Subscript(value, ast.Constant(index), ast.Load()))


def _is_docstring(part: ast.stmt) -> bool:
    return isinstance(part, ast.Expr) and isinstance(part.value, ast.Constant)
