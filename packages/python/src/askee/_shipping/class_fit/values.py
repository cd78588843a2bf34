"""
Evaluates simple expressions without running any of the researcher's code, and compares their values.

A *written* value comes from the text of a `class` statement, and a *loaded* one from the live class.
"""

import ast
import builtins
import contextlib
import enum
import inspect
from collections.abc import Mapping
from types import ModuleType

from ..syntax import last_name

#: The value of an expression that cannot be evaluated here.
UNKNOWN = object()
IMMUTABLE_TYPES = (int, float, complex, bool, str, bytes, type(None))
#: The nodes of an expression such as `(2 * SIZE, -1)`. On immutable values, it has no side effects.
_ARITHMETIC = (ast.BinOp, ast.UnaryOp, ast.Tuple, ast.Constant, ast.Name, ast.operator, ast.unaryop, ast.Load)


class Match(enum.Enum):
    """Whether something written stands for something loaded."""

    SAME = enum.auto()
    DIFFERENT = enum.auto()
    #: The source text does not determine the value, for example when it is the module's `UNKNOWN`.
    UNKNOWN = enum.auto()

    @staticmethod
    def of(is_same: bool) -> Match:
        return Match.SAME if is_same else Match.DIFFERENT


def evaluate(expression: ast.expr, scope: Mapping[str, object]) -> object:
    """Evaluates literals, names of immutable or built-in values, and arithmetic. Else returns `UNKNOWN`."""
    if is_literal(expression):
        return ast.literal_eval(expression)
    if isinstance(expression, ast.Name) and expression.id not in scope:
        # The name can only be built in, such as `list`.
        return look_up(expression, scope)
    values = {name: scope.get(name, UNKNOWN) for name in names_in(expression)}
    # A lone variable, such as `SIZE`, counts as arithmetic too.
    is_arithmetic = all(isinstance(part, _ARITHMETIC) for part in ast.walk(expression))
    if is_arithmetic and all(map(is_immutable, values.values())):
        with contextlib.suppress(ArithmeticError, TypeError, ValueError, RecursionError):
            return eval(compile(ast.Expression(expression), "", "eval"), values)
    return UNKNOWN


def look_up(expression: ast.expr, scope: Mapping[str, object]) -> object:
    """Evaluates a name, or an attribute of a module or class. Else returns `UNKNOWN`."""
    if isinstance(expression, ast.Name):
        return scope.get(expression.id, vars(builtins).get(expression.id, UNKNOWN))
    if isinstance(expression, ast.Attribute):
        owner = look_up(expression.value, scope)
        if isinstance(owner, (ModuleType, type)):
            return vars(owner).get(expression.attr, UNKNOWN)
    return UNKNOWN


def match_value(written: object, loaded: object) -> Match:
    """Compares the result of `evaluate` with a loaded value."""
    if written is UNKNOWN:
        return Match.UNKNOWN
    if isinstance(written, type) or inspect.isbuiltin(written):
        return Match.of(written is loaded)
    if type(written) is not type(loaded):
        return Match.DIFFERENT
    if isinstance(written, tuple) and isinstance(loaded, tuple):
        return _match_tuples(written, loaded)
    if isinstance(written, (float, complex)):
        # Unlike `==`, this holds for NaN, and tells apart the two zeros.
        return Match.of(repr(written) == repr(loaded))
    if is_immutable(written):
        return Match.of(written == loaded)
    # A list, set or dict that differs may have been modified since the statement ran.
    return Match.SAME if repr(written) == repr(loaded) else Match.UNKNOWN


def _match_tuples(written: tuple[object, ...], loaded: tuple[object, ...]) -> Match:
    matches = set(map(match_value, written, loaded))
    if len(written) != len(loaded) or Match.DIFFERENT in matches:
        return Match.DIFFERENT
    return Match.UNKNOWN if Match.UNKNOWN in matches else Match.SAME


def written_tuple_fields(expression: ast.expr) -> list[str] | None:
    """Returns the fields in a call such as `namedtuple("Pair", "a b")`, and None for other expressions."""
    if not (isinstance(expression, ast.Call) and callee_name(expression) == "namedtuple"):
        return None
    is_renamed = any(keyword.arg == "rename" for keyword in expression.keywords)
    if is_renamed or len(expression.args) != 2 or not is_literal(expression.args[1]):
        return None
    fields = ast.literal_eval(expression.args[1])
    return fields.replace(",", " ").split() if isinstance(fields, str) else list(fields)


def names_in(expression: ast.expr) -> set[str]:
    return {part.id for part in ast.walk(expression) if isinstance(part, ast.Name)}


def callee_name(expression: ast.expr) -> str:
    """Returns `f` for `f`, `a.f` and `a.f()`."""
    return last_name(expression.func if isinstance(expression, ast.Call) else expression)


def is_literal(expression: ast.expr) -> bool:
    with contextlib.suppress(ValueError, TypeError, RecursionError):
        ast.literal_eval(expression)
        return True
    return False


def is_immutable(value: object) -> bool:
    if type(value) is tuple:
        return all(map(is_immutable, value))
    return type(value) in IMMUTABLE_TYPES
