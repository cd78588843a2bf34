"""
Finds the decorators and hooks that may have registered a class with a library, as pandas' accessors do.

Such a registration is stored in the library, so it is not among the members that a task gets.
"""

import ast
import contextlib
import functools
import inspect
import linecache
import re
import sys
from collections.abc import Callable, Iterable, Iterator
from types import FunctionType, ModuleType

from .._errors import AskeeError
from .._guest.wire import Namespace
from .bytecode import codes_in, global_names
from .holders import find_holder
from .session import closure_of, functions_in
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


def refuse_own_registration(kind: type, is_library: Callable[[object], bool]) -> None:
    """:raises AskeeError: if an own metaclass or `__init_subclass__` has left the class in a library"""
    owners = [(base, "__init_subclass__") for base in kind.__mro__[1:]]
    owners += [(base, name) for base in inspect.getmro(type(kind)) for name in ("__new__", "__init__")]
    for owner, name in owners:
        if name not in vars(owner) or is_library(owner):
            continue
        hooks = functions_in(vars(owner)[name], {owner.__module__})
        packages = frozenset(_libraries_used_by(hooks, is_library)).difference(_SELF_CONTAINED, ["builtins"])
        if packages and (holder := _find_registry(kind, packages)):
            raise AskeeError(
                "askee/cannot-send",
                f"your {owner.__name__}.{name} has registered the class {kind.__name__} in {holder}, and "
                "does not run in a task. Move the class to a module, or register it in an initializer",
            )


@functools.lru_cache(maxsize=256)
def _find_registry(kind: type, packages: frozenset[str]) -> str | None:
    return find_holder({id(kind)}, packages)


def _libraries_used_by(
    functions: Iterable[FunctionType], is_library: Callable[[object], bool]
) -> Iterator[str]:
    """Yields the packages that functions import or name, also through the researcher's other functions."""
    pending = list(functions)
    for function in pending:
        codes = list(codes_in(function.__code__))
        values = [function.__globals__.get(name) for code in codes for name in global_names(code)]
        values += [sys.modules.get(name) for code in codes for name in code.co_names]
        for value in [*values, *closure_of(function).values()]:
            if value is not None and is_library(value):
                module = value.__name__ if isinstance(value, ModuleType) else getattr(value, "__module__", "")
                yield str(module).partition(".")[0]
            elif isinstance(value, FunctionType) and value not in pending:
                pending.append(value)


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
