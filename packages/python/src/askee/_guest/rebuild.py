"""
Rebuilds the functions, classes and other objects that `_shipping.pickler` took apart.

Unpickling a call runs the functions here that are marked `pickled_as`. A function or class is rebuilt in two
steps, `make_*` and `fill_*`, because the values that it uses may refer back to it. Their arguments arrive as
plain tuples, whose fields the classes of `wire` name.

Rebuilding also fills `sources`, for tracebacks, and `scopes` and `definitions`, from which a batch finds the
objects to restore between calls.
"""

from __future__ import annotations

import ast
import contextlib
import functools
import importlib
import sys
from collections.abc import Callable, Iterator
from types import CellType, CodeType, FunctionType, ModuleType
from typing import TYPE_CHECKING, Any, cast

from .._moved import pickled_as
from . import codec
from .wire import (
    Call,
    ClassArguments,
    ClassState,
    Fields,
    FunctionArguments,
    FunctionState,
    Location,
    Namespace,
)

if TYPE_CHECKING:
    from pathlib import Path

#: The lines of the researcher's files that were sent, by file name and line number.
sources: dict[str, dict[int, str]] = {}
#: The globals of the rebuilt code, by `id`.
scopes: dict[int, Namespace] = {}
#: The rebuilt functions and classes.
definitions: list[object] = []

#: The name of the function within which a sent function is compiled.
_WRAPPER = "_"
#: The entry among a class statement's globals with the variables that its annotations name as strings.
ANNOTATION_NAMES = "<annotations>"


@pickled_as("askee._guest")
def make_function(*fields: Any) -> FunctionType:
    """Compiles a `def` or a lambda without evaluating its decorators and default arguments."""
    arguments = FunctionArguments(*fields)
    location = Location(*arguments.location)
    code = compile_function(_parse(location), location.filename, arguments.owner, arguments.free_variables)
    arguments.scope.setdefault("__builtins__", __builtins__)
    empty_cells = tuple(CellType() for _ in code.co_freevars)
    return FunctionType(code, arguments.scope, closure=empty_cells)


@pickled_as("askee._guest")
def fill_function(function: FunctionType, fields: Fields) -> None:
    """Registers a function from `make_function`, and sets its globals, its closure and its attributes."""
    state = FunctionState(*fields)
    function.__globals__.update(state.used_globals)
    scopes[id(function.__globals__)] = function.__globals__
    definitions.append(function)
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
        if name in state.closure:
            cell.cell_contents = state.closure[name]
    for name, value in state.attributes.items():
        setattr(function, name, value)


def compile_function(
    statement: ast.stmt, filename: str, owner: str | None, free_variables: list[str], flags: int = 0
) -> CodeType:
    """
    Compiles a function inside a wrapper that never runs, and picks its code from the wrapper's constants.

    The wrapper's parameters become the function's free variables, and its class mangles private names:

        def _(free, variables):
            global Owner
            class Owner:
                def function(): ...

    :param statement: a `def`, or a lambda as an expression statement
    :param owner: the name of the class in which the function was defined, if any
    :param flags: the compiler's flags for imports from `__future__`
    """
    name = getattr(statement, "name", "<lambda>")
    declaration = _global_declaration(owner or name, free_variables)
    owner_class = f"class {owner}: pass" if owner else ""
    tree = ast.parse(f"def {_WRAPPER}({', '.join(free_variables)}):\n {declaration}\n {owner_class}")
    wrapper = cast(ast.FunctionDef, tree.body[0])
    if owner:
        class_statement = cast(ast.ClassDef, wrapper.body[-1])
        class_statement.body.append(statement)
    else:
        wrapper.body.append(statement)

    code = _nested_code(compile_tree(tree, filename, flags), _WRAPPER)
    if owner:
        code = _nested_code(code, owner)
    return _nested_code(code, name)


def _global_declaration(defined_name: str, free_variables: list[str]) -> str:
    """
    Returns the wrapper's first statement, given the name of the function or class that the wrapper defines.

    Without `global fib`, a recursive `def fib` would look for `fib` in the wrapper instead of the globals.
    """
    if not defined_name.isidentifier():
        # "<lambda>" is not the name of a variable.
        return "pass"
    if defined_name in free_variables:
        # The original was local to an enclosing function too, so the name must come from the closure.
        return "pass"
    return f"global {defined_name}"


def _nested_code(parent: CodeType, name: str) -> CodeType:
    """Returns the code of the definition `name` within `parent`."""
    children = [constant for constant in parent.co_consts if isinstance(constant, CodeType)]
    for child in children:
        # A definition with type parameters, such as `def first[T]`, lies one level deeper.
        if child.co_name == f"<generic parameters of {name}>":
            return _nested_code(child, name)
    # `lambda key=lambda: 0: key()` gives two children named "<lambda>". The outer lambda is the last.
    return [child for child in children if child.co_name == name][-1]


@pickled_as("askee._guest")
def make_class(*fields: Any) -> object:
    """Creates a class by running its `class` statement."""
    arguments = ClassArguments.from_fields(fields)
    location = Location(*arguments.location)
    statement = cast(ast.ClassDef, _parse(location))
    scope = arguments.scope
    # Running `class Cell(Base)` overwrites `Cell` and `Base` in the scope, which other rebuilt code shares.
    # If the script has defined `Cell` twice, that code may need the other `Cell`, so old values are put back.
    overwritten_names = (statement.name, *arguments.used_globals)
    old_values = {name: scope[name] for name in overwritten_names if name in scope}
    scope.update(arguments.used_globals)
    code = compile_tree(ast.Module([statement], []), location.filename, arguments.flags)
    with _in_main_module(scope.pop(ANNOTATION_NAMES, {})):
        exec(code, scope)  # noqa: S102
    kind = scope[statement.name]
    scope.update(old_values)
    return kind


@contextlib.contextmanager
def _in_main_module(variables: Namespace) -> Iterator[None]:
    """`dataclasses` looks up an annotation such as `"ClassVar[int]"` in the module, not in the globals."""
    main = vars(sys.modules["__main__"])
    old_values = {name: main[name] for name in variables if name in main}
    main.update(variables)
    try:
        yield
    finally:
        for name in variables:
            del main[name]
        main.update(old_values)


@pickled_as("askee._guest")
def fill_class(kind: type, fields: Fields) -> None:
    """Registers a new class, and gives it its members from the client and the globals that they read."""
    state = ClassState(*fields)
    state.scope.update(state.used_globals)
    for path in state.deleted:
        owner, name = _locate_member(kind, path)
        if name in vars(owner):
            delattr(owner, name)
    for path, value in state.members.items():
        setattr(*_locate_member(kind, path), value)
    for name, defaults in state.defaults.items():
        method = vars(kind).get(name)
        if defaults and isinstance(method, FunctionType):
            _replace_defaults(method, defaults)
    codec.CLASS_KEYS[kind] = state.key
    for key, nested in codec.with_nested_classes({state.key: kind}).items():
        codec.CLASS_KEYS.setdefault(nested, key)
    scopes[id(state.scope)] = state.scope
    definitions.append(kind)


def _locate_member(kind: type, path: str) -> tuple[object, str]:
    """Returns `kind.Inner` and `"scale"` for the path `Inner.scale`."""
    *owners, name = path.split(".")
    # `setattr` accepts any name, so a member of the class itself may have a dot in its name.
    if not owners or not hasattr(kind, owners[0]):
        return kind, path
    return functools.reduce(getattr, owners, kind), name


def _replace_defaults(function: FunctionType, defaults: Namespace) -> None:
    """Replaces the default arguments that `defaults` names, and keeps the others."""
    code = function.__code__
    positional = function.__defaults__ or ()
    # In `def f(a, b=1, c=2)`, the defaults `(1, 2)` belong to the last two positional parameters.
    first_with_default = code.co_argcount - len(positional)
    names = code.co_varnames[first_with_default : code.co_argcount]
    function.__defaults__ = tuple(defaults.get(name, old) for name, old in zip(names, positional))
    keyword_only = function.__kwdefaults__ or {}
    function.__kwdefaults__ = {name: defaults.get(name, old) for name, old in keyword_only.items()}


def _parse(location: Location) -> ast.stmt:
    """Parses a statement or a lambda at its original line and column, and adds its text to `sources`."""
    lines = location.text.split("\n")
    sources.setdefault(location.filename, {}).update(enumerate(lines, location.line))
    tree = ast.parse(_parsable_text(location, lines), location.filename)
    # Moves the definition from line 2 to its line in the researcher's file.
    ast.increment_lineno(tree, location.line - 2)
    statement = tree.body[0]
    if isinstance(statement, ast.If):
        # This is the `if 1:` that `_parsable_text` has put around an indented definition.
        return statement.body[0]
    return statement


def _parsable_text(location: Location, lines: list[str]) -> str:
    """Returns valid Python in which the definition keeps its columns, and always starts in line 2."""
    if location.span is not None:
        # Only a lambda has a span. In parentheses, a lambda may be indented and take several lines.
        return "\n".join(["(", *_cut_to_span(lines, location.span), ")"])
    is_indented = location.text[0].isspace()
    if is_indented:
        return f"if 1:\n{location.text}"
    return f"\n{location.text}"


def _cut_to_span(lines: list[str], span: tuple[int, int]) -> list[str]:
    """
    Keeps only a lambda, at its original column: `f(lambda: 0, 1)` becomes `  lambda: 0`.

    :param span: the byte offsets of the lambda's start in the first line, and of its end in the last line
    """
    start, end = span
    cut = list(lines)
    cut[-1] = cut[-1].encode()[:end].decode()
    cut[0] = " " * start + cut[0].encode()[start:].decode()
    return cut


def compile_tree(tree: ast.Module, filename: str, flags: int = 0) -> CodeType:
    """Compiles a syntax tree, even one that is nested more deeply than the recursion limit."""

    def attempt() -> CodeType:
        code: CodeType = compile(tree, filename, "exec", flags, dont_inherit=True)
        return code

    with contextlib.suppress(RecursionError):
        return attempt()
    # Before Python 3.12, a tree can exceed the limit although its text does not.
    limit = sys.getrecursionlimit()
    sys.setrecursionlimit(4 * limit)
    try:
        return attempt()
    finally:
        sys.setrecursionlimit(limit)


@pickled_as("askee._guest")
def patch_classes(_subclass: type, patches: list[tuple[type, Namespace]]) -> None:
    """
    Sets the members that the researcher's script has assigned to an imported class or to its bases.

    :param _subclass: the imported class. Unused, but pickle always passes the object that it is restoring
    """
    for kind, members in patches:
        for name, value in members.items():
            setattr(kind, name, value)


@pickled_as("askee._guest")
def make_module(name: str, submodules: list[str]) -> ModuleType:
    """Imports a module, and those of `submodules` that exist here."""
    for submodule in submodules:
        with contextlib.suppress(ImportError):
            importlib.import_module(submodule)
    return importlib.import_module(name)


@pickled_as("askee._guest")
def module_value(module: str, qualified_name: str) -> object:
    """Imports a module, and returns its value of a name such as `Outer.Inner`."""
    value: object = make_module(module, [])
    for name in qualified_name.split("."):
        value = getattr(value, name)
    return value


@pickled_as("askee._guest")
def make_cached(function: Callable[..., object], options: Namespace) -> Callable[..., object]:
    return functools.lru_cache(**options)(function)


@pickled_as("askee._guest")
def fill_dispatcher(
    dispatcher: functools._SingleDispatchCallable[object], registry: dict[type, Callable[..., object]]
) -> None:
    """Registers the implementations of a function of `functools.singledispatch`."""
    for kind, function in registry.items():
        dispatcher.register(kind, function)


@pickled_as("askee._guest")
def make_path(text: str, _digest: str = "") -> Path:
    """
    Creates a path of this platform.

    :param _digest: the digest of a `File`'s content. Unused here, but part of the pickled call, so that an
        earlier result is not reused after the file has changed
    """
    # Only a task with a path pays for this import.
    import pathlib

    return pathlib.Path(text)


@pickled_as("askee._guest")
def make_warning(name: str) -> type:
    """Creates a placeholder for a category of warnings whose package a task lacks."""
    return type(name, (Warning,), {})


@pickled_as("askee._guest")
def load_value(path: str) -> object:
    """Reads a large value that was sent as a file."""
    with open(path, "rb") as file:
        return codec.loads(file.read())


@pickled_as("askee._guest")
def call_all(calls: list[Call]) -> list[object]:
    """Runs one of joblib's batches as a single call."""
    return [function(*args, **kwargs) for function, args, kwargs in calls]
