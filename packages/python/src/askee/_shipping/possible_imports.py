"""
Finds what code may import besides the names in its absolute import statements.

A name may be relative, such as `.a`. A *guess* is a name that the code may compute. A final `*` in it stands
for any rest, so `lab.models.*` covers `import_module(f"lab.models.{name}")`, and `*` covers every module.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

from .syntax import called_name, last_name

#: The functions that import the module which their first argument names.
_IMPORTERS = ("import_module", "__import__", "run_module")
#: The functions that list a package's modules, or load them on demand, as those of `lazy_loader` do.
_LISTERS = ("iter_modules", "walk_packages", "attach", "attach_stub")
#: The functions that can import any module, as a pickle does for the classes of its values.
_LOADERS = re.compile(
    r"\.exec|(?:\w*pickle|dill|joblib)\.(?:loads?|Unpickler)|pydoc\.locate|pkgutil\.resolve_name"
    r"|\w*\.(?:read_pickle|run_path|spec_from_file_location|SourceFileLoader)"
)
#: The variables by which a module refers to its own package.
_OWN_PACKAGE = frozenset(["__name__", "__package__", "__path__", "__file__"])
#: A string such as `lab.models.Net` or `lab.cli:main`, which a library may resolve.
_DOTTED_NAME = re.compile(r"\w{1,99}(?:[.:]\w{1,99}){1,20}")


def list_relative_names(tree: ast.AST) -> list[str]:
    """Returns `.a.b` for `from .a import b`, in which `b` need not be a module."""
    return [
        "." * node.level + (f"{node.module}." if node.module else "") + alias.name
        for node in ast.walk(tree)
        if isinstance(node, ast.ImportFrom) and node.level > 0
        for alias in node.names
    ]


def list_guesses(tree: ast.AST) -> list[str]:
    nodes = list(ast.walk(tree))
    # `from importlib import import_module as load` gives the function another name.
    aliases = [node.asname for node in nodes if isinstance(node, ast.alias) and node.name in _IMPORTERS]
    guesses: list[str] = []
    for node in nodes:
        if isinstance(node, ast.Call) and called_name(node) in (*_IMPORTERS, *aliases):
            guesses += _guess_imported(node)
        elif isinstance(node, ast.Call) and called_name(node) in _LISTERS:
            if _mentions_own_package(node):
                guesses.append(".*")
            elif not called_name(node).startswith("attach"):
                guesses.append("*")
        elif isinstance(node, ast.Call) and _LOADERS.fullmatch(_qualified_name(node)):
            guesses.append("*")
        elif isinstance(node, (ast.Assign, ast.AnnAssign, ast.AugAssign)):
            guesses += _guess_exported(node)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            guesses += _guess_named(node.value)
    return list(dict.fromkeys(guesses))


def _qualified_name(call: ast.Call) -> str:
    """Returns `a.f` for `a.f()`, and `.f` for `f()`."""
    owner = last_name(call.func.value) if isinstance(call.func, ast.Attribute) else ""
    return f"{owner}.{called_name(call)}"


def _guess_imported(call: ast.Call) -> Iterator[str]:
    name = call.args[0] if call.args else call
    start = _literal_start(name)
    if start.startswith(".") and not _mentions_own_package(call):
        # The name is relative to a package that another argument gives.
        others = [*call.args[1:], *(keyword.value for keyword in call.keywords)]
        package = others[0] if others else call
        is_known = isinstance(package, ast.Constant) and not start.startswith("..")
        start = _literal_start(package) + start if is_known else ""
    elif not start and _mentions_own_package(name):
        start = "."
    has_more_arguments = called_name(call) == "__import__" and len(call.args) + len(call.keywords) > 1
    if start and isinstance(name, ast.Constant):
        yield start
        # `__import__` also loads the submodules in its `fromlist`.
        if has_more_arguments:
            yield f"{start}.*"
    else:
        yield f"{start}*"


def _literal_start(node: ast.AST) -> str:
    """Returns `a.` for `f"a.{b}"`, `"a." + b`, `"a.%s" % b` and `"a.{}".format(b)`."""
    while not isinstance(node, ast.Constant):
        if isinstance(node, ast.JoinedStr) and node.values:
            node = node.values[0]
        elif isinstance(node, ast.BinOp):
            node = node.left
        elif (
            isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "format"
        ):
            node = node.func.value
        else:
            return ""
    return re.split(r"[^\w.]", node.value[:999])[0] if isinstance(node.value, str) else ""


def _mentions_own_package(node: ast.AST) -> bool:
    return any(isinstance(part, ast.Name) and part.id in _OWN_PACKAGE for part in ast.walk(node))


def _guess_exported(node: ast.Assign | ast.AnnAssign | ast.AugAssign) -> list[str]:
    """`from package import *` imports the submodules that `__all__` lists."""
    targets = node.targets if isinstance(node, ast.Assign) else [node.target]
    if "__all__" not in map(last_name, targets):
        return []
    if not isinstance(node.value, (ast.List, ast.Tuple)):
        return [".*"]
    starts = map(_literal_start, node.value.elts)
    return [f".{start or '*'}" for start in starts]


def _guess_named(text: str) -> list[str]:
    """Returns the name in a string, and that of the module which would have it as an attribute."""
    if not _DOTTED_NAME.fullmatch(text):
        return []
    name = text.partition(":")[0]
    return [name, name.rpartition(".")[0] or name]
