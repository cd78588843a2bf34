"""
Finds the decorators that may have registered a class with a library, as pandas' accessors do.

Such a registration is stored in the library, so it is not among the members that a task gets.
"""

import ast
import contextlib
import functools
import linecache
import re
import sys
from collections.abc import Callable
from types import FunctionType, ModuleType

from .._errors import AskeeError
from .._guest.wire import Namespace
from .bytecode import codes_in, global_names
from .session import functions_in
from .source import definitions_in, first_line, text_of

#: The decorators of these packages change only the class itself.
_SELF_CONTAINED = ("attr", "attrs", "dataclasses", "enum", "functools", "marimo", "typing", "warnings")
#: Matches the name of a library's function that registers a class.
_REGISTERS = re.compile(r"register|^add_(constructor|representer)$|^pickle$")


def library_decorators(kind: type, is_library: Callable[[object], bool]) -> list[tuple[str, Namespace]]:
    """
    Returns the text and the variables of each decorator that a task must apply again, the innermost first.

    :raises AskeeError: `askee/cannot-send` if a decorator of the researcher's makes a registration
    """
    expressions, scope = _written_decorators(kind)
    found = []
    for expression in reversed(expressions):
        decorator = _resolve(expression.func if isinstance(expression, ast.Call) else expression, scope)
        package = str(getattr(decorator, "__module__", "")).partition(".")[0]
        if decorator is None or package in _SELF_CONTAINED:
            continue
        if is_library(decorator):
            names = [node.id for node in ast.walk(expression) if isinstance(node, ast.Name)]
            found.append((ast.unparse(expression), {name: scope[name] for name in names if name in scope}))
        elif isinstance(decorator, FunctionType) and _registers_with_library(decorator, is_library):
            # Running it again would repeat its other effects, which arrive as values.
            raise AskeeError(
                "askee/cannot-send",
                f"your decorator {decorator.__name__} seems to register the class {kind.__name__} with a "
                "library, and does not run in a task. Move the class to a module, or register it in an "
                "initializer",
            )
    return found


def _written_decorators(kind: type) -> tuple[list[ast.expr], Namespace]:
    """Returns the decorators of a class's statement, and their globals. Without a text, there are none."""
    places = [(text_of(method), method.__globals__) for method in functions_in(kind, {kind.__module__})]
    scope = getattr(sys.modules.get(kind.__module__), "__dict__", {})
    places.append(("".join(linecache.getlines(scope.get("__file__") or "")), scope))
    for text, variables in places:
        for node in definitions_in(text).get(kind.__name__, []):
            if isinstance(node, ast.ClassDef) and first_line(node) == vars(kind).get("__firstlineno__"):
                return node.decorator_list, variables
    return [], {}


def _resolve(expression: ast.expr, scope: Namespace) -> object:
    """Returns the value of a global name with attributes, such as `pd.api.register`, or else None."""
    root, *attributes = ast.unparse(expression).split(".")
    with contextlib.suppress(KeyError, AttributeError):
        return functools.reduce(getattr, attributes, scope[root])
    return None


def _registers_with_library(decorator: FunctionType, is_library: Callable[[object], bool]) -> bool:
    """Whether a function names a library's function such as `copyreg.pickle` or `register_scale`."""
    codes = list(codes_in(decorator.__code__))
    suspects = {name for code in codes for name in code.co_names if _REGISTERS.search(name)}
    for name in (name for code in codes for name in global_names(code)):
        value = decorator.__globals__.get(name)
        is_suspect = name in suspects or (isinstance(value, ModuleType) and bool(suspects))
        if is_suspect and (callable(value) or isinstance(value, ModuleType)) and is_library(value):
            return True
    return False
