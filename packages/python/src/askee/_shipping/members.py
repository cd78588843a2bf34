"""
Finds the members of a class that were assigned or deleted after its `class` statement ran.

A task runs that statement again, or imports the class, so these changes must be sent along with it:
`changed_members` and `deleted_members` serve the first case, and `patched_members` the second. The comparison
of a class with a statement also uses `own_methods`, `member_nodes` and `mangled`. `kind` is always the class.
"""

import ast
import enum
import functools
from collections.abc import Callable, Collection, Iterator
from types import FunctionType
from typing import Union

from .source import first_line, has_source, stored_names
from .texts import texts_of

#: A `def` or `class` statement in the body of a class.
_MemberNode = Union[ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef]

DESCRIPTORS = (staticmethod, classmethod, property, functools.cached_property, functools.partialmethod)
#: Where descriptors and other wrappers hold their functions.
_WRAPPER_ATTRIBUTES = ("__func__", "func", "fget", "fset", "fdel", "fn")
#: The names under which the researcher's script or notebook runs.
_MAIN_MODULES = ("__main__", "__mp_main__")


def changed_members(
    kind: type, statement: ast.ClassDef, own: Collection[str], can_send: Callable[[object], bool]
) -> dict[str, object]:
    """
    Returns the methods and other callables of a class that running its statement again may not reproduce.

    :param own: the top-level names of the researcher's modules
    :param can_send: whether a member can be sent. A member of uncertain origin is returned only if it can
    """
    nodes_by_name: dict[str, list[_MemberNode]] = {}
    for node in member_nodes(statement):
        nodes_by_name.setdefault(mangled(node.name, statement), []).append(node)
    changed = {}
    for name, member in vars(kind).items():
        if not (callable(member) or isinstance(member, DESCRIPTORS)):
            continue
        origin = _origin_of(name, member, kind, statement, nodes_by_name.get(name, []), own)
        if origin is _Origin.ASSIGNED or (origin is _Origin.UNCERTAIN and can_send(member)):
            changed[name] = member
    return changed


class _Origin(enum.Enum):
    """Where the present value of a member comes from."""

    #: Running the statement creates it.
    STATEMENT = enum.auto()
    #: It was assigned afterwards.
    ASSIGNED = enum.auto()
    #: Either is possible.
    UNCERTAIN = enum.auto()


def _origin_of(
    name: str,
    member: object,
    kind: type,
    statement: ast.ClassDef,
    nodes: list[_MemberNode],
    own: Collection[str],
) -> _Origin:
    """
    Compares a member with the statement of its class.

    :param nodes: the definitions of this name in the statement
    :param own: the top-level names of the researcher's modules
    """
    is_decorated = any(node.decorator_list for node in nodes)
    if isinstance(member, type) and nodes:
        # This is a nested class. A decorator may have replaced it by a class with another name.
        is_original = member.__qualname__ == f"{kind.__qualname__}.{nodes[-1].name}"
        return _Origin.STATEMENT if is_original or is_decorated else _Origin.ASSIGNED

    functions = _researchers_functions(member, {*own, kind.__module__}, has_definition=bool(nodes))
    originals = [function for function in functions if _is_defined_by(function, nodes, kind)]

    if not functions:
        return _origin_of_foreign_member(name, has_plain_definition=bool(nodes) and not is_decorated)
    if len(originals) == len(functions):
        return _Origin.STATEMENT

    # The member has a function of the researcher's that no `def` of this name in the statement has created.
    if is_decorated:
        # A wrapper may come from one of the statement's decorators, or from a later assignment.
        return _Origin.UNCERTAIN
    if not originals and name in _assigned_names(statement):
        # The statement has a line such as `run = helper`, whose value may have been replaced since.
        return _Origin.UNCERTAIN
    return _Origin.ASSIGNED


def _origin_of_foreign_member(name: str, has_plain_definition: bool) -> _Origin:
    """Judges a member that has none of the researcher's code, as after `Model.score = numpy.mean`."""
    if has_plain_definition:
        # An undecorated `def score` creates a function of the researcher's, so the member was replaced.
        return _Origin.ASSIGNED
    if name.startswith("_"):
        # Metaclasses and class decorators add private helpers, and do so again in a task.
        return _Origin.STATEMENT
    return _Origin.UNCERTAIN


def _researchers_functions(member: object, own: Collection[str], has_definition: bool) -> list[FunctionType]:
    """Returns the functions in a member that the researcher has written."""
    functions = [function for function in _functions_of(member) if _is_own(function, own)]
    if has_definition:
        return functions
    # Generated methods, such as a dataclass's `__init__`, have no definition but are not assigned either.
    return [function for function in functions if not _is_generated(function)]


def deleted_members(kind: type, statement: ast.ClassDef) -> list[str]:
    """Returns the names that the statement defines and the class no longer has."""
    # Enumerations and named tuples turn the names in their bodies into members and fields of their own kind.
    if issubclass(kind, (enum.Enum, tuple)):
        return []
    kinds = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
    definitions = [node for node in statement.body if isinstance(node, kinds)]
    written_names = [node.name for node in definitions] + _assigned_names(statement)
    names = [mangled(name, statement) for name in written_names]
    return [name for name in names if name not in vars(kind)]


def patched_members(kind: type) -> dict[str, object]:
    """Returns the members of an imported class that have code from the researcher's script or notebook."""
    patched: dict[str, object] = {}
    for name, member in vars(kind).items():
        if not isinstance(member, (FunctionType, *DESCRIPTORS)):
            continue
        if any(_module_of(function) in _MAIN_MODULES for function in _functions_of(member)):
            patched[name] = member
    return patched


def own_methods(kind: type) -> list[tuple[str, FunctionType]]:
    """Returns the functions that a statement of this class has defined, with the names of their members."""
    methods = []
    for name, member in list(vars(kind).items()):
        if callable(member) or isinstance(member, DESCRIPTORS):
            methods += [
                (name, function) for function in _functions_of(member) if _is_method_of(function, kind)
            ]
    return methods


def _is_method_of(function: FunctionType, kind: type) -> bool:
    """Whether a function comes from a `def` in a statement of the class whose text is known."""
    code = function.__code__
    expected = f"{kind.__qualname__}.{code.co_name}"
    # `functools.wraps` copies `__qualname__` to a wrapper, whose code keeps its own names.
    has_name = function.__qualname__ == expected and getattr(code, "co_qualname", expected) == expected
    if not has_name or _module_of(function) != kind.__module__:
        return False
    if code.co_name == "<lambda>" or _is_generated(function):
        return False
    has_text = any(texts_of(code.co_filename, function.__globals__))
    return has_text


def member_nodes(statement: ast.AST) -> Iterator[_MemberNode]:
    """Yields the definitions in a class's body, also those inside of statements such as `if` and `try`."""
    for node in ast.iter_child_nodes(statement):
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            yield node
        elif isinstance(node, (ast.stmt, ast.excepthandler)):
            yield from member_nodes(node)


def _assigned_names(statement: ast.ClassDef) -> list[str]:
    names = []
    for node in statement.body:
        if isinstance(node, (ast.Assign, ast.AnnAssign)):
            names += stored_names(node)
    return names


def mangled(name: str, statement: ast.ClassDef) -> str:
    """Returns the name under which a class stores a member: `__size` of `Box` becomes `_Box__size`."""
    is_private = name.startswith("__") and not name.endswith("__")
    return f"_{statement.name.lstrip('_')}{name}" if is_private else name


def _functions_of(member: object, depth: int = 5) -> Iterator[FunctionType]:
    """
    Yields the plain functions in a member, looking through at most `depth` layers of wrappers.

    For a property, those are its getter, setter and deleter. For a method whose decorator uses
    `functools.wraps`, they are the decorator's wrapper and the method itself.
    """
    if isinstance(member, FunctionType):
        yield member
    if depth == 0 or member is None or isinstance(member, type):
        return
    if not isinstance(member, FunctionType):
        for attribute in _WRAPPER_ATTRIBUTES:
            yield from _functions_of(getattr(member, attribute, None), depth - 1)
    # A `staticmethod`, for example, holds one function as both `__func__` and `__wrapped__`.
    # The loop above has followed `__func__` already.
    if not hasattr(member, "__func__"):
        yield from _functions_of(getattr(member, "__wrapped__", None), depth - 1)


def _module_of(function: FunctionType) -> str:
    """Returns the module that has defined a function. A decorator may have changed its `__module__`."""
    return str(function.__globals__.get("__name__"))


def _is_own(function: FunctionType, own: Collection[str]) -> bool:
    module = _module_of(function)
    return module in _MAIN_MODULES or module in own or module.partition(".")[0] in own


def _is_generated(function: FunctionType) -> bool:
    """Whether the compiler, or a class decorator such as `dataclass`, has written the function."""
    code = function.__code__
    # Since Python 3.14, this function evaluates the annotations.
    if code.co_name == "__annotate__":
        return True
    # The text of attrs' `__init__` cannot be sent if it has a name such as `__attr_factory_a`: a task would
    # compile it within the class, which mangles that name.
    if code.co_filename.startswith("<attrs ") and any(name.startswith("__attr_") for name in code.co_names):
        return True
    # `dataclass` and attrs compile special methods, such as `__init__`, from strings.
    is_from_string = code.co_filename == "<string>" or code.co_filename.startswith("<attrs ")
    is_special_method = code.co_name.startswith("__")
    return is_from_string and is_special_method and not has_source(code, function.__globals__)


def _is_defined_by(function: FunctionType, nodes: list[_MemberNode], kind: type) -> bool:
    """Whether one of these definitions in the statement of `kind` has created the function."""
    code = function.__code__
    for node in nodes:
        # The line may be that of another notebook cell, so the names must match too.
        has_name = code.co_name == node.name and function.__qualname__ == f"{kind.__qualname__}.{node.name}"
        if has_name and code.co_firstlineno == first_line(node):
            return True
    return False
