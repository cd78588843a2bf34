"""
Finds the source text of functions, to send it: bytecode would not run on the volunteers' version of Python.

A file may have been edited since it was loaded, and may have several definitions of a name. So each candidate
is compiled and compared with the loaded code. `function_source` does this search. The comparison
(`compiles_to`, `is_outdated`) and the index of a text's definitions also serve to check classes and modules.
"""

import __future__

import ast
import collections
import contextlib
import functools
import os
import warnings
from dataclasses import dataclass
from types import CodeType
from typing import Any, NamedTuple, TypeVar, Union, cast

from .._errors import AskeeError
from .._guest import rebuild
from . import marimo
from .bytecode import behaves_alike, codes_in
from .texts import Scope, describe_mismatch, file_of, may_be_rewritten, texts_of

FunctionNode = Union[ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda]
DefinitionNode = Union[FunctionNode, ast.ClassDef]
_Node = TypeVar("_Node", bound=DefinitionNode)
#: A line and a column. Python declares both as optional, but sets them for all parsed text.
_Position = tuple[Any, Any]


@dataclass(frozen=True)
class Source:
    """The whole lines that contain a definition."""

    text: str
    #: The file's base name: volunteers need not know the researcher's folders.
    filename: str
    #: The number of the text's first line in the file.
    line: int
    node: DefinitionNode

    @property
    def span(self) -> tuple[int, int] | None:
        """The byte offsets at which a lambda starts in its first line and ends in its last, or else None."""
        if not isinstance(self.node, ast.Lambda):
            return None
        return self.node.col_offset, self.node.end_col_offset or 0


@dataclass(frozen=True)
class FunctionSource(Source):
    node: FunctionNode


class _Definitions(NamedTuple):
    """What a source text defines, by name. In each list, outer definitions come before nested ones."""

    functions: dict[str, list[FunctionNode]]
    classes: dict[str, list[ast.ClassDef]]
    #: The functions again, by name and first line. Only lambdas can share both.
    by_line: dict[tuple[str, int], list[FunctionNode]]


def function_source(code: CodeType, scope: Scope) -> FunctionSource:
    """
    Finds the source text of a function, given its code and its globals.

    :raises AskeeError: `askee/no-source`, as in "volunteers need the source text of the function fit, but
        model.py has changed since it was loaded. Load it again, and then create its objects again"
    """
    filename = code.co_filename
    has_text = False
    for text in texts_of(filename, scope):
        has_text = True
        found = _find_function(code, text, may_be_rewritten(filename, scope))
        if found is not None:
            lines, node = found
            return FunctionSource(lines, os.path.basename(filename), first_line(node), node)
    # A mismatch suggests an edit only in a real file. Under a name such as `<string>`, the text may be that
    # of `python -c`, while the code comes from `exec`.
    is_file = not filename.startswith("<")
    if has_text and is_file:
        # After a reload, an older object still has the methods of its older class.
        reason = f"{describe_mismatch(filename)}. Load it again, and then create its objects again"
    else:
        reason = (
            "Python keeps none for code from a pipe, the basic prompt or exec. "
            "Define it in a file or a notebook"
        )
    raise AskeeError(
        "askee/no-source", f"volunteers need the source text of the function {code.co_name}, but {reason}"
    )


@functools.lru_cache(maxsize=4096)
def _find_function(code: CodeType, text: str, is_rewritten: bool) -> tuple[str, FunctionNode] | None:
    """
    Returns the lines and the tree of the definition in `text` that fits the code, or None if none fits.

    :param is_rewritten: whether a tool such as pytest may have changed the code while compiling it
    """
    definitions = index_definitions(text)
    name = marimo.written_name(code.co_name)
    at_same_line = _definitions_at_line(definitions, name, code)
    # An edit above the function may have moved it to another line.
    at_any_line = definitions.functions.get(name, [])
    private_names, multiline_strings = _marimo_traces(code)
    for node in (*at_same_line, *at_any_line):
        compiled = marimo.as_compiled(node, private_names, multiline_strings)
        if compiles_to(compiled, code, text):
            return excerpt(node, compiled, text)
    # Rewritten code can only be recognized by its place.
    if is_rewritten and at_same_line:
        return excerpt(written=at_same_line[0], compiled=at_same_line[0], text=text)
    return None


def _definitions_at_line(definitions: _Definitions, name: str, code: CodeType) -> list[FunctionNode]:
    """Returns the definitions of a name that start at the code's first line, the likeliest first."""
    nodes = definitions.by_line.get((name, code.co_firstlineno), [])
    if len(nodes) <= 1:
        return nodes
    # Only lambdas share a line. In `lambda a: lambda b: a + b`, the text of both contains the instructions
    # of the inner lambda, so the inner lambda must be tried first.
    inner_first = reversed(nodes)
    return [node for node in inner_first if _may_cover(node, code)]


def _marimo_traces(code: CodeType) -> tuple[dict[str, str], set[str]]:
    """Returns what a marimo notebook may have changed in code: private names, and multi-line strings."""
    parts = list(codes_in(code))
    used_names = [name for part in parts for name in part.co_names]
    private = marimo.private_names([code.co_name, *used_names])
    constants = (value for part in parts for value in part.co_consts)
    return private, {value for value in constants if isinstance(value, str) and "\n" in value}


def excerpt(written: _Node, compiled: _Node, text: str) -> tuple[str, _Node]:
    """
    Returns the lines to send for a definition, and their tree.

    :param written: the definition as it stands in `text`
    :param compiled: the same object, or a copy with a marimo notebook's changes, whose lines are generated
    """
    start = first_line(written)
    if compiled is written:
        return "\n".join(text.split("\n")[start - 1 : written.end_lineno]), written
    lines = ast.unparse(compiled)
    # Parsing gives the tree the positions of the generated lines, which then move to the definition's line.
    statement = ast.increment_lineno(ast.parse(lines), start - 1).body[0]
    # A lambda is parsed as an expression statement.
    node = statement.value if isinstance(statement, ast.Expr) else statement
    return lines, cast(_Node, node)


def compiles_to(node: FunctionNode, code: CodeType, text: str, owner: str | None = None) -> bool:
    """
    Whether a definition in `text` yields the loaded code: as part of that text, or alone as in a notebook.

    :param owner: the name of the enclosing class, if it is known
    """
    flags = _annotations_flag(code)
    # The code objects that the whole text yields for this name and line.
    candidates = _compile_text(text, flags).get(_name_of(node), {}).get(first_line(node), [])
    if len(candidates) == 1 and behaves_alike(candidates[0], code):
        return True
    # In `f, g = lambda: 1, lambda: 2`, both lambdas are candidates. The code of `g` must not count as a match
    # for the node of `f`, so the position must fit too.
    if code in candidates and _may_cover(node, code):
        return True
    # A notebook may have compiled the definition without the rest of the text.
    alone = _compile_alone(node, owner or _class_around(code), code.co_freevars, flags)
    return alone is not None and behaves_alike(alone, code)


def _annotations_flag(code: CodeType) -> int:
    """Returns the compiler's flag for `from __future__ import annotations` if the code has it, or else 0."""
    return code.co_flags & __future__.annotations.compiler_flag


def _class_around(code: CodeType) -> str | None:
    """Returns the name of the innermost class that contains a function."""
    parts = code.co_qualname.split(".")
    # Walk outwards. In `Box.getter.<locals>.get`, `<locals>` follows each enclosing function.
    for name, following in reversed(list(zip(parts, parts[1:]))):
        if name == "<locals>" or following == "<locals>":
            continue
        # A scope such as `<genexpr>` is no class either.
        return name if name.isidentifier() else None
    return None


def has_source(code: CodeType, scope: Scope) -> bool:
    """Whether a known text of the code's file has a function of its name at its line."""
    place = code.co_name, code.co_firstlineno
    return any(place in index_definitions(text).by_line for text in texts_of(code.co_filename, scope))


def is_outdated(code: CodeType, scope: Scope, text: str) -> bool:
    """Whether the present text of a module defines a function differently from its loaded code."""
    if code.co_filename != file_of(scope):
        # The code does not come from this text.
        return False
    if may_be_rewritten(code.co_filename, scope):
        # The code may differ from the text without any edit.
        return False
    codes = _compile_text(text, _annotations_flag(code))
    if not codes:
        # The text has a syntax error, so it is not the one that was loaded.
        return True
    if code.co_name not in codes:
        # The function was deleted from the file. Reloading the module would not remove it either.
        return False
    by_line = codes[code.co_name]
    if code in by_line.get(code.co_firstlineno, []):
        return False
    # A function that has only moved to another line is still up to date.
    namesakes = (other for candidates in by_line.values() for other in candidates)
    return not any(behaves_alike(other, code) for other in namesakes)


@functools.lru_cache(maxsize=32)
def _compile_text(text: str, flags: int) -> dict[str, dict[int, list[CodeType]]]:
    """Returns all code of a text, by name and first line. An invalid text has none."""
    codes: dict[str, dict[int, list[CodeType]]] = {}
    with warnings.catch_warnings(), contextlib.suppress(SyntaxError):
        warnings.simplefilter("ignore")
        module = compile(text, "", "exec", flags | ast.PyCF_ALLOW_TOP_LEVEL_AWAIT, dont_inherit=True)
        for code in codes_in(module):
            codes.setdefault(code.co_name, {}).setdefault(code.co_firstlineno, []).append(code)
    return codes


@functools.lru_cache(maxsize=1024)
def _compile_alone(
    node: FunctionNode, owner: str | None, free_variables: tuple[str, ...], flags: int
) -> CodeType | None:
    """Compiles a definition without the text around it, as a task does. Returns None if that is invalid."""
    statement = ast.copy_location(ast.Expr(node), node) if isinstance(node, ast.Lambda) else node
    with warnings.catch_warnings(), contextlib.suppress(SyntaxError):
        warnings.simplefilter("ignore")
        return rebuild.compile_function(statement, "", owner, list(free_variables), flags)
    return None


@functools.lru_cache(maxsize=32)
def index_definitions(text: str) -> _Definitions:
    """Returns the functions and classes of a text, at any depth. An invalid text has none."""
    definitions = _Definitions(functions={}, classes={}, by_line={})
    try:
        tree = ast.parse(text)
    except SyntaxError:
        return definitions
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef):
            definitions.classes.setdefault(node.name, []).append(node)
        elif isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
            definitions.functions.setdefault(_name_of(node), []).append(node)
            definitions.by_line.setdefault((_name_of(node), first_line(node)), []).append(node)
    return definitions


def _name_of(node: FunctionNode) -> str:
    return "<lambda>" if isinstance(node, ast.Lambda) else node.name


def stored_names(statement: ast.stmt) -> list[str]:
    """Returns the variables that a statement, or any part of it, assigns."""
    names = [node for node in ast.walk(statement) if isinstance(node, ast.Name)]
    return [name.id for name in names if isinstance(name.ctx, ast.Store)]


@functools.lru_cache(maxsize=32)
def rebound_names(text: str) -> set[str]:
    """Returns the names that a valid text assigns or imports again, or assigns in a `for` statement."""
    names: list[str] = []
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.append(node.id)
        elif isinstance(node, ast.alias):
            names.append(node.asname or node.name)
        elif isinstance(node, ast.ClassDef):
            names.append(node.name)
        elif isinstance(node, ast.For):
            # A loop assigns its variables repeatedly. The walk counts them once more, as `ast.Name` nodes.
            names += stored_names(ast.Expr(node.target))
    return {name for name, count in collections.Counter(names).items() if count > 1}


@functools.lru_cache(maxsize=32)
def patched_names(text: str) -> set[str]:
    """Returns the variables from which a valid text deletes an attribute, or whose methods it modifies."""
    names: set[str] = set()
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.Attribute):
            # As in `Point.__init__.__defaults__ = (5,)`.
            modifies_member = isinstance(node.ctx, ast.Store) and isinstance(node.value, ast.Attribute)
            if modifies_member or isinstance(node.ctx, ast.Del):
                names.add(ast.unparse(node).partition(".")[0])
    return names


def first_line(node: DefinitionNode) -> int:
    """Returns the line at which a definition starts, including its decorators, as `co_firstlineno` does."""
    if isinstance(node, ast.Lambda):
        return node.lineno
    return min(part.lineno for part in (node, *node.decorator_list))


def _may_cover(node: FunctionNode, code: CodeType) -> bool:
    """Whether the definition may be the source of `code`. This tells apart several lambdas on one line."""
    if not isinstance(node, ast.Lambda):
        return True
    spans = _instruction_spans(code)
    if spans:
        body_start = (node.body.lineno, node.body.col_offset)
        body_end = (node.body.end_lineno, node.body.end_col_offset)
        return all(body_start <= start and end <= body_end for start, end in spans)
    # Without positions, only the behavior can be compared.
    alone = _compile_alone(node, _class_around(code), code.co_freevars, 0)
    return alone is not None and behaves_alike(alone, code)


def _instruction_spans(code: CodeType) -> list[tuple[_Position, _Position]]:
    """Returns where the text of each instruction starts and ends."""
    spans = []
    for line, end_line, column, end_column in code.co_positions():
        # Instructions that the compiler has added have no text.
        if end_column:
            spans.append(((line, column), (end_line, end_column)))
    return spans
