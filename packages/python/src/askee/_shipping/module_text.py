"""
Reads from a module's text which of its variables a task must compute itself.

A task has other libraries and another platform. The researcher's value of `HAS_GPU`, or of a name that a
fallback import has bound, would send it down a branch that it cannot run. This is a guess from the text.
"""

import ast
import functools
import re
from typing import NamedTuple

#: Matches the names in a statement that asks about the platform or the version of a library.
_ABOUT_PLATFORM = re.compile(r"\b(platform|version_info|__version__|find_spec|os\.name)\b")
#: Matches an expression that reads the researcher's choice, which a task cannot read.
_READS_CHOICE = re.compile(r"\b(environ|getenv|argv|args|input)\b")


class ModuleText(NamedTuple):
    #: The names that depend on the platform, or on whether an import succeeds.
    conditional: set[str]
    #: The names whose value is no literal. A flag among them usually describes the computer.
    computed: set[str]
    #: The module and the original name of each name in a `from` statement. A star is the name `*`.
    origins: dict[str, list[tuple[str, str]]]
    #: The names in `global` statements.
    set_by_functions: set[str]


@functools.lru_cache(maxsize=256)
def read_module_text(source: bytes) -> ModuleText:
    tree = ast.parse(source)
    declarations = [node for node in ast.walk(tree) if isinstance(node, ast.Global)]
    text = ModuleText(set(), set(), {}, {name for node in declarations for name in node.names})
    for statement in tree.body:
        if isinstance(statement, ast.ImportFrom):
            for alias in statement.names:
                origin = statement.module or "", alias.name
                text.origins.setdefault(alias.asname or alias.name, []).append(origin)
        elif isinstance(statement, (ast.Try, ast.With, ast.If, ast.Assign, ast.AnnAssign)):
            nodes = list(ast.walk(statement))
            words = " ".join(map(_word_of, nodes))
            if any(isinstance(node, ast.alias) for node in nodes) or _ABOUT_PLATFORM.search(words):
                text.conditional.update(_bound_names(nodes))
            elif _is_computed(nodes) and not _READS_CHOICE.search(words):
                text.computed.update(_bound_names(nodes))
    return text


def _word_of(node: ast.AST) -> str:
    """Returns `os.name` for that attribute, the name of a variable, or an empty text."""
    if isinstance(node, ast.Attribute):
        return f"{getattr(node.value, 'id', '')}.{node.attr}"
    return node.id if isinstance(node, ast.Name) else ""


def _is_computed(nodes: list[ast.AST]) -> bool:
    """Whether a statement has a call, or derives its value from another variable, as in `not HAS_GPU`."""
    return any(isinstance(getattr(node, "ctx", None), ast.Load) for node in nodes)


def _bound_names(nodes: list[ast.AST]) -> list[str]:
    names = []
    for node in nodes:
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.append(node.id)
        elif isinstance(node, (ast.alias, ast.FunctionDef, ast.ClassDef)):
            names.append(getattr(node, "asname", None) or node.name.partition(".")[0])
    return names
