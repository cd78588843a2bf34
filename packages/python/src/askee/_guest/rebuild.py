"""Runs in the volunteer's sandbox. Unpickling calls these functions to rebuild the code that `_shipping` sent."""

from __future__ import annotations

import ast
import contextlib
import sys
import types
from typing import Any

from .._moved import pickled_as
from . import codec

#: The lines of the researcher's files that were sent, by file name and line number.
sources: dict[str, dict[int, str]] = {}
#: The globals of the rebuilt code, by `id`.
scopes: dict[int, dict[str, Any]] = {}
#: The rebuilt functions and classes.
definitions: list[Any] = []


def _parse(text: str, filename: str, line: int, span: tuple[int, int] | None = None) -> Any:
    """Parses a statement, or the expression at `span`, keeping the line and column numbers of its original file."""
    lines = text.split("\n")
    sources.setdefault(filename, {}).update(enumerate(lines, line))
    if span is None:
        wrapped = f"if 1:\n{text}" if text[0].isspace() else f"\n{text}"
    else:
        lines[-1] = lines[-1].encode()[: span[1]].decode()
        lines[0] = " " * span[0] + lines[0].encode()[span[0] :].decode()
        wrapped = "\n".join(["(", *lines, ")"])
    statement: Any = ast.increment_lineno(ast.parse(wrapped, filename), line - 2).body[0]
    return statement.body[0] if isinstance(statement, ast.If) else statement


def compile_tree(tree: ast.Module, filename: str, flags: int = 0) -> Any:
    """Compiles a syntax tree. Before Python 3.12, a tree can exceed the recursion limit although its text does not."""
    with contextlib.suppress(RecursionError):
        return compile(tree, filename, "exec", flags, dont_inherit=True)
    limit = sys.getrecursionlimit()
    sys.setrecursionlimit(4 * limit)
    try:
        return compile(tree, filename, "exec", flags, dont_inherit=True)
    finally:
        sys.setrecursionlimit(limit)


@pickled_as("askee._guest")
def make_function(
    location: tuple[Any, ...], owner: str | None, free: list[str], scope: dict[str, Any]
) -> Any:
    """
    Compiles a `def` or a lambda without evaluating its decorators and default arguments.

    `fill_function` later sets the function's globals, closure and attributes.

    :param location: the source text and its location, as the arguments of `_parse`
    :param owner: the name of the enclosing class, for mangling private names
    :param free: the names of the variables that the function takes from enclosing functions
    """
    statement = _parse(*location)
    name = getattr(statement, "name", "<lambda>")
    # Without `global`, a function would find its own name or that of its class in the wrapper.
    bound = owner or name
    declaration = f"global {bound}" if bound.isidentifier() and bound not in free else "pass"
    outer: Any = ast.parse(
        f"def _({', '.join(free)}):\n {declaration}\n {f'class {owner}: pass' if owner else ''}"
    )
    (outer.body[0].body[1] if owner else outer.body[0]).body.append(statement)
    code = compile_tree(outer, location[1])
    for wanted in ("_", *([owner] if owner else []), name):
        inner = [one for one in code.co_consts if isinstance(one, types.CodeType)]
        generic = [one for one in inner if one.co_name == f"<generic parameters of {wanted}>"]
        code = [
            one
            for one in (generic[0].co_consts if generic else inner)
            if getattr(one, "co_name", "") == wanted
        ][-1]
    scope.setdefault("__builtins__", __builtins__)
    return types.FunctionType(code, scope, closure=tuple(types.CellType() for _ in code.co_freevars))


@pickled_as("askee._guest")
def fill_function(function: Any, state: tuple[dict[str, Any], dict[str, Any], dict[str, Any]]) -> None:
    used, closure, attributes = state
    function.__globals__.update(used)
    scopes[id(function.__globals__)] = function.__globals__
    definitions.append(function)
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
        if name in closure:
            cell.cell_contents = closure[name]
    for name, value in attributes.items():
        setattr(function, name, value)


@pickled_as("askee._guest")
def make_class(
    text: str, filename: str, line: int, scope: dict[str, Any], used: dict[str, Any], flags: int
) -> Any:
    """
    Creates a class by running its `class` statement.

    :param used: the globals that the `class` statement reads. `fill_class` later adds the globals that the
        methods read
    """
    scope.update(used)
    statement = _parse(text, filename, line)
    exec(compile_tree(ast.Module([statement], []), filename, flags), scope)  # noqa: S102
    return scope[statement.name]


@pickled_as("askee._guest")
def fill_class(kind: type, state: tuple[Any, ...]) -> None:
    scope, used, key, values, defaults, deleted = state
    scope.update(used)
    for name in vars(kind).keys() & deleted:
        delattr(kind, name)
    for name, value in values.items():
        setattr(kind, name, value)
    for name, given in defaults.items():
        method = vars(kind).get(name)
        if given and isinstance(method, types.FunctionType):
            old, code = method.__defaults__ or (), method.__code__
            names = code.co_varnames[code.co_argcount - len(old) : code.co_argcount]
            method.__defaults__ = tuple(given.get(one, default) for one, default in zip(names, old))
            method.__kwdefaults__ = {
                one: given.get(one, default) for one, default in (method.__kwdefaults__ or {}).items()
            }
    codec.CLASS_KEYS[kind] = key
    scopes[id(scope)] = scope
    definitions.append(kind)


@pickled_as("askee._guest")
def patch_classes(_: type, patches: list[tuple[type, dict[str, Any]]]) -> None:
    for kind, members in patches:
        for name, value in members.items():
            setattr(kind, name, value)


@pickled_as("askee._guest")
def make_module(name: str, submodules: list[str]) -> Any:
    import importlib

    for submodule in submodules:
        with contextlib.suppress(ImportError):
            importlib.import_module(submodule)
    return importlib.import_module(name)


@pickled_as("askee._guest")
def module_value(module: str, name: str) -> Any:
    value = make_module(module, [])
    for part in name.split("."):
        value = getattr(value, part)
    return value


@pickled_as("askee._guest")
def make_cached(function: Any, options: dict[str, Any]) -> Any:
    import functools

    return functools.lru_cache(**options)(function)


@pickled_as("askee._guest")
def fill_dispatcher(dispatcher: Any, registry: dict[type, Any]) -> None:
    for kind, function in registry.items():
        dispatcher.register(kind, function)


@pickled_as("askee._guest")
def make_path(text: str, _digest: str = "") -> Any:
    """:param _digest: that of a `File`'s content, which makes calls with different contents different work"""
    import pathlib

    return pathlib.Path(text)


@pickled_as("askee._guest")
def make_warning(name: str) -> type:
    return type(name, (Warning,), {})


@pickled_as("askee._guest")
def load_value(path: str) -> Any:
    with open(path, "rb") as file:
        return codec.loads(file.read())


@pickled_as("askee._guest")
def call_all(calls: list[tuple[Any, Any, Any]]) -> list[Any]:
    return [function(*args, **kwargs) for function, args, kwargs in calls]
