"""
Finds the values in and below a class that a task would get wrong, and that `class_state` does not send.

These are the members of nested classes, the attributes of methods and of an enum's members, and special
attributes. Each *patch* has a dotted path from the class, such as `Inner.scale` or `fit.__defaults__`. A
value that equals what the statement writes is no patch, so an unchanged class keeps the keys of its results.
"""

import ast
import dataclasses
import enum
from collections.abc import Callable, Collection, Iterator
from types import FunctionType

from .._guest.wire import Namespace
from .changed_names import ChangedNames
from .class_fit import Statement, compare_class, is_named_tuple, nested_classes
from .class_fit.values import UNKNOWN, Match, callee_name, look_up
from .class_state import data_attributes, defaults_of
from .members import DESCRIPTORS, changed_members, deleted_members, mangled, member_nodes
from .session import is_portable
from .syntax import last_name

_Patch = tuple[str, object]

#: The decorators that leave a method's function as its `def` has made it.
_PLAIN_DECORATORS = ("staticmethod", "classmethod")


@dataclasses.dataclass(frozen=True)
class PatchFinder:
    #: The top-level names of the researcher's modules.
    own: Collection[str]
    changed_names: ChangedNames
    can_send: Callable[[object], bool]

    def find(self, kind: type, statement: Statement) -> Namespace:
        """Returns the values to assign after the statement has run, by their paths."""
        patches = dict(_method_patches(kind, statement))
        patches.update(_special_attributes(kind, statement))
        patches.update(self._assigned_members(kind))
        patches.update(tuple_defaults(kind))
        patches.update(self._enum_attributes(kind))
        for name, nested, inner in nested_classes(kind, statement):
            # The body of a nested class does not see the members of the class around it.
            body = dataclasses.replace(inner, scope=statement.scope)
            found = {**dict(self._members_of_nested(nested, body)), **self.find(nested, body)}
            patches.update({f"{name}.{path}": value for path, value in found.items()})
        return patches

    def _members_of_nested(self, kind: type, statement: Statement) -> Iterator[_Patch]:
        """Yields what is always sent of a top-level class, unless the statement shows the same value."""
        for difference in compare_class(kind, statement):
            if difference.member is not None:
                yield difference.member, vars(kind)[difference.member]
        members = {**data_attributes(kind), **changed_members(kind, statement.node, self.own, lambda _: True)}
        for name, value in members.items():
            if self._is_needed(value, _written_default(name, statement), statement):
                yield name, value
        written = _written_methods(statement)
        for name, method in vars(kind).items():
            if isinstance(method, FunctionType) and name not in members:
                # A generated `__init__` has no `def`, and takes its defaults from the fields.
                defaults = _written_defaults(written[name]) if name in written else {}
                if any(
                    self._is_needed(value, defaults.get(key) or _written_default(key, statement), statement)
                    for key, value in defaults_of(method).items()
                ):
                    yield from _default_patches(name, method)

    def _is_needed(self, value: object, written: ast.expr | None, statement: Statement) -> bool:
        """A value that cannot be compared is sent if that is possible. A task makes its own lock, say."""
        if written is None:
            return self.can_send(value)
        if _differs(written, value, statement):
            return True
        is_same = statement.match(written, value) is Match.SAME or look_up(written, statement.scope) is value
        return not is_same and self.can_send(value)

    def _assigned_members(self, kind: type) -> Iterator[_Patch]:
        """Yields the descriptors and special attributes that a line such as `Model.__doc__ = text` sets."""
        ordinary = data_attributes(kind)
        for name, value in vars(kind).items():
            is_assigned = (kind.__name__, name) in self.changed_names.assigned
            is_fixed = issubclass(kind, (enum.Enum, tuple))
            is_covered = name in ordinary or callable(value) or isinstance(value, DESCRIPTORS)
            if is_assigned and not is_fixed and not is_covered and self.can_send(value):
                yield name, value

    def _enum_attributes(self, kind: type) -> Iterator[_Patch]:
        """Yields the attributes of an enum's members, as after `Color.RED.weight = 2`."""
        if issubclass(kind, enum.Enum):
            for name, member in kind.__members__.items():
                for attribute, value in vars(member).items():
                    if attribute in self.changed_names and not attribute.endswith("_") and is_portable(value):
                        yield f"{name}.{attribute}", value


def deleted_paths(kind: type, statement: Statement) -> list[str]:
    """Returns the paths of the members that the statement defines, at any depth, and that no longer exist."""
    paths = deleted_members(kind, statement.node)
    for name, nested, inner in nested_classes(kind, statement):
        for path in deleted_paths(nested, inner):
            # A decorator such as `dataclass` removes `items = field(...)`, and does so again in a task.
            is_field = inner.node.decorator_list and isinstance(inner.assigned.get(path), ast.Call)
            if not is_field:
                paths.append(f"{name}.{path}")
    return paths


def tuple_defaults(kind: type) -> Iterator[_Patch]:
    """Yields the defaults of a named tuple after `Point.__new__.__defaults__ = (0, 0)`."""
    if is_named_tuple(kind):
        loaded = kind.__new__.__defaults__ or ()
        if list(map(id, loaded)) != list(map(id, vars(kind)["_field_defaults"].values())):
            yield "__new__.__defaults__", loaded


def _method_patches(kind: type, statement: Statement) -> Iterator[_Patch]:
    """Yields the attributes of methods, and the changed defaults that `method_defaults` does not cover."""
    for name, node in _written_methods(statement).items():
        member = vars(kind).get(name)
        function = getattr(member, "__func__", member)
        is_plain = all(last_name(decorator) in _PLAIN_DECORATORS for decorator in node.decorator_list)
        if not is_plain or not isinstance(function, FunctionType):
            continue
        if function.__qualname__ != f"{kind.__qualname__}.{node.name}" or hasattr(function, "__wrapped__"):
            # The member was replaced, so it is sent whole.
            continue
        path = f"{name}.__func__" if isinstance(member, classmethod) else name
        for attribute, value in vars(function).items():
            if not attribute.startswith("__") and is_portable(value):
                yield f"{path}.{attribute}", value
        if function is not member or issubclass(kind, (enum.Enum, tuple)):
            loaded, written = defaults_of(function), _written_defaults(node)
            if any(_differs(written[key], loaded[key], statement) for key in loaded.keys() & written.keys()):
                yield from _default_patches(path, function)


def _special_attributes(kind: type, statement: Statement) -> Iterator[_Patch]:
    """Yields the changed values among those that `data_attributes` leaves out, such as `__version__`."""
    ordinary = data_attributes(kind)
    members = kind.__members__ if issubclass(kind, enum.Enum) else {}
    for name, value in vars(kind).items():
        is_plain = is_portable(value) or isinstance(value, (type, type(len)))
        if name in ordinary or name in members or name == "__slots__" or not is_plain:
            continue
        if name in statement.assigned:
            is_changed = _differs(statement.assigned[name], value, statement)
        else:
            is_fixed = issubclass(kind, (enum.Enum, tuple))
            is_changed = is_fixed and not name.startswith("_") and name not in statement.defined
        # An enum keeps its own form of settings such as `_ignore_`.
        if is_changed and not (members and name.startswith("_")):
            yield name, value


def _differs(written: ast.expr, loaded: object, statement: Statement) -> bool:
    """Whether an expression is known to have another value. Unlike in `match`, a modified list counts."""
    return statement.evaluate(written) is not UNKNOWN and statement.match(written, loaded) is not Match.SAME


def _default_patches(path: str, function: FunctionType) -> Iterator[_Patch]:
    yield f"{path}.__defaults__", function.__defaults__
    yield f"{path}.__kwdefaults__", function.__kwdefaults__


def _written_methods(statement: Statement) -> dict[str, ast.FunctionDef | ast.AsyncFunctionDef]:
    nodes = (node for node in member_nodes(statement.node) if not isinstance(node, ast.ClassDef))
    return {mangled(node.name, statement.node): node for node in nodes}


def _written_defaults(node: ast.FunctionDef | ast.AsyncFunctionDef) -> dict[str, ast.expr]:
    arguments = node.args
    positional = zip(reversed([*arguments.posonlyargs, *arguments.args]), reversed(arguments.defaults))
    pairs = [*positional, *zip(arguments.kwonlyargs, arguments.kw_defaults)]
    return {parameter.arg: default for parameter, default in pairs if default is not None}


def _written_default(name: str, statement: Statement) -> ast.expr | None:
    """Returns `3` for both `size = 3` and `size: int = field(default=3)`."""
    written = statement.assigned.get(name)
    if isinstance(written, ast.Call) and callee_name(written) == "field":
        return next((keyword.value for keyword in written.keywords if keyword.arg == "default"), None)
    return written
