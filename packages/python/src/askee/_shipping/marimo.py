"""
Repeats what marimo, a notebook program, does to the text of a cell before it compiles it.

A definition's *written* text fits the *loaded* code only after these changes:

- A global whose name starts with an underscore is *private* to its cell: `_rate` becomes `_cell_Hbol_rate`.
- The decorator `@app.class_definition`, which marks a class as a cell, is removed.
- A cell's indentation in the notebook's file is removed, even from the lines within a string.

Unless marimo is imported, names and definitions stay as they are.
"""

import ast
import copy
import re
import sys
from collections.abc import Collection, Iterable, Mapping
from typing import TypeVar

from .syntax import last_name

_Node = TypeVar("_Node", bound=ast.AST)

#: `_cell_Hbol` in `_cell_Hbol_rate`, where `Hbol` identifies the cell.
_CELL_PREFIX = re.compile(r"\A_cell_[^_]+(?=_)")
#: One level of indentation after a line break.
_CELL_INDENTATION = re.compile(r"(?<=\n) {1,4}")
_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)


def is_cell_file(filename: str) -> bool:
    return "__marimo__cell_" in filename


def written_name(name: str) -> str:
    """Returns a loaded name as the notebook spells it."""
    return _CELL_PREFIX.sub("", name) if "marimo" in sys.modules else name


def private_names(loaded_names: Iterable[str]) -> dict[str, str]:
    """Picks the private names, as in `{"_rate": "_cell_Hbol_rate"}`. Of two cells' `_rate`, the last wins."""
    if "marimo" not in sys.modules:
        return {}
    return {written_name(name): name for name in loaded_names if _CELL_PREFIX.match(name)}


def as_compiled(node: _Node, private: Mapping[str, str], loaded_strings: Collection[str] = ()) -> _Node:
    """
    Returns a definition as marimo has compiled it. That is `node` itself if marimo changes nothing.

    :param private: the loaded name of each private global, by its written name
    :param loaded_strings: the multi-line strings in the loaded code
    """
    if "marimo" not in sys.modules:
        return node
    has_cell_decorator = _has_cell_decorator(node)
    if not (has_cell_decorator or private or loaded_strings):
        return node
    compiled = copy.deepcopy(node)
    if isinstance(compiled, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
        compiled.name = private.get(compiled.name, compiled.name)
        if has_cell_decorator:
            del compiled.decorator_list[0]
    _rename_globals(compiled, private)
    _dedent_strings(compiled, loaded_strings)
    return node if ast.dump(compiled) == ast.dump(node) else compiled


def _has_cell_decorator(node: ast.AST) -> bool:
    """Whether the node is a class whose first decorator is `@app.class_definition`."""
    if not isinstance(node, ast.ClassDef) or not node.decorator_list:
        return False
    return last_name(node.decorator_list[0]) == "class_definition"


def _dedent_strings(definition: ast.AST, loaded_strings: Collection[str]) -> None:
    """Dedents, in place, each string that the loaded code has only in its dedented form."""
    for node in ast.walk(definition):
        if (
            isinstance(node, ast.Constant)
            and isinstance(node.value, str)
            and node.value not in loaded_strings
        ):
            dedented = _CELL_INDENTATION.sub("", node.value)
            if dedented in loaded_strings:
                node.value = dedented


def _rename_globals(node: ast.AST, private: Mapping[str, str]) -> None:
    """Gives private globals their loaded names, in place, unless a local or a class attribute hides them."""
    if isinstance(node, _FUNCTIONS):
        private = _without(private, _local_names(node))
    elif isinstance(node, ast.ClassDef):
        private = _without(private, _class_attributes(node))
    elif isinstance(node, ast.Name):
        node.id = private.get(node.id, node.id)
    elif isinstance(node, ast.Global):
        node.names = [private.get(name, name) for name in node.names]
    for child in ast.iter_child_nodes(node):
        _rename_globals(child, private)


def _without(private: Mapping[str, str], hidden: Collection[str]) -> dict[str, str]:
    return {written: loaded for written, loaded in private.items() if written not in hidden}


def _class_attributes(definition: ast.ClassDef) -> set[str]:
    """Returns the variables that the body of a class assigns outside of its methods."""
    attributes: set[str] = set()
    for statement in definition.body:
        if not isinstance(statement, _FUNCTIONS):
            attributes |= _local_names(statement)
    return attributes


def _local_names(definition: ast.AST) -> set[str]:
    """Returns the parameters and assigned variables anywhere within a node, except those declared global."""
    bound: set[str] = set()
    declared_global: set[str] = set()
    for node in ast.walk(definition):
        if isinstance(node, ast.arg):
            bound.add(node.arg)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            bound.add(node.id)
        elif isinstance(node, ast.Global):
            declared_global.update(node.names)
    return bound - declared_global
