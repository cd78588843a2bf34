"""
Rebuilds the functions and other objects that `_shipping.pickler` took apart.

Unpickling a call runs the public functions here. A function is rebuilt in two steps, `make_function` and
`fill_function`, because the values that it uses may refer back to it. Their arguments arrive as plain tuples,
whose fields the classes of `wire` name.

Rebuilding also fills `sources`, for tracebacks, and `scopes` and `definitions`, from which a batch finds the
objects to restore between calls.
"""

from __future__ import annotations

import ast
import contextlib
import functools
import importlib
import importlib.util
import marshal
from collections.abc import Callable, Collection
from types import CellType, CodeType, FunctionType, MappingProxyType, ModuleType
from typing import TYPE_CHECKING, Any, cast

from . import codec
from .wire import Call, CompileOptions, Fields, FunctionArguments, FunctionState, Location, Namespace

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


def make_function(*fields: Any) -> FunctionType:
    """Creates a function from its text or its bytecode, without evaluating decorators and defaults."""
    arguments = FunctionArguments(*fields)
    location = Location(*arguments.location)
    if isinstance(arguments.recipe, bytes):
        code = unpack_code(arguments.recipe)
    else:
        code = compile_function(location, CompileOptions(*arguments.recipe), arguments.cells)
        sources.setdefault(location.filename, {}).update(enumerate(location.text.split("\n"), location.line))
    arguments.scope.setdefault("__builtins__", __builtins__)
    closure = tuple(arguments.cells[name] for name in code.co_freevars)
    return FunctionType(code, arguments.scope, closure=closure)


def unpack_code(packed: bytes) -> CodeType:
    if not packed.startswith(importlib.util.MAGIC_NUMBER):
        raise RuntimeError(
            "a function has no source text, and this runtime cannot run the bytecode of your Python. "
            "Define the function in a file"
        )
    return cast(CodeType, _from_lists(marshal.loads(packed.removeprefix(importlib.util.MAGIC_NUMBER))))


def _from_lists(constant: Any) -> Any:
    match constant:
        case tuple():
            return tuple(map(_from_lists, constant))
        case ["set", *elements]:
            return frozenset(map(_from_lists, elements))
        case ["slice", *bounds]:
            return slice(*bounds)
        case ["code", *fields]:
            return CodeType(*map(_from_lists, fields))
    return constant


def make_cell() -> CellType:
    return CellType()


def make_proxy(content: Namespace) -> MappingProxyType[str, Any]:
    return MappingProxyType(content)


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
    location: Location, options: CompileOptions, free_variables: Collection[str]
) -> CodeType:
    """
    Compiles a function inside a wrapper that never runs, and picks its code from the wrapper's constants.

    The wrapper's parameters become the function's free variables, and its class mangles private names:

        def _(free, variables):
            global Owner
            class Owner:
                def function(): ...
    """
    statement, owner = _parse(location), options.owner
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

    code = _nested_code(compile(tree, location.filename, "exec", options.flags, dont_inherit=True), _WRAPPER)
    if owner:
        code = _nested_code(code, owner)
    return _nested_code(code, name)


def _global_declaration(defined_name: str, free_variables: Collection[str]) -> str:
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


def _parse(location: Location) -> ast.stmt:
    """Parses a statement or a lambda at its original line and column."""
    lines = location.text.split("\n")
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


def patch_classes(_subclass: type, patches: list[tuple[type, Namespace]]) -> None:
    """
    Sets the members that the researcher's script has assigned to an imported class or to its bases.

    :param _subclass: the imported class. Unused, but pickle always passes the object that it is restoring
    """
    for kind, members in patches:
        for name, value in members.items():
            setattr(kind, name, value)


def make_module(name: str, submodules: list[str]) -> ModuleType:
    """Imports a module, and those of `submodules` that exist here."""
    for submodule in submodules:
        with contextlib.suppress(ImportError):
            importlib.import_module(submodule)
    return importlib.import_module(name)


def module_value(module: str, qualified_name: str) -> object:
    """Imports a module, and returns its value of a name such as `Outer.Inner`."""
    value: object = make_module(module, [])
    for name in qualified_name.split("."):
        value = getattr(value, name)
    return value


def make_cached(function: Callable[..., object], options: Namespace) -> Callable[..., object]:
    return functools.lru_cache(**options)(function)


def fill_dispatcher(
    dispatcher: functools._SingleDispatchCallable[object], registry: dict[type, Callable[..., object]]
) -> None:
    """Registers the implementations of a function of `functools.singledispatch`."""
    for kind, function in registry.items():
        dispatcher.register(kind, function)


def make_path(text: str, _digest: str = "") -> Path:
    """
    Creates a path of this platform.

    :param _digest: the digest of a `File`'s content. Unused here, but part of the pickled call, so that an
        earlier result is not reused after the file has changed
    """
    # Only a task with a path pays for this import.
    import pathlib

    return pathlib.Path(text)


def make_warning(name: str) -> type:
    """Creates a placeholder for a category of warnings whose package a task lacks."""
    return type(name, (Warning,), {})


def load_value(path: str) -> object:
    """Reads a large value that was sent as a file."""
    with open(path, "rb") as file:
        return codec.loads(file.read())


def call_all(calls: list[Call]) -> list[object]:
    """Runs one of joblib's batches as a single call."""
    return [function(*args, **kwargs) for function, args, kwargs in calls]
