"""
Lists the attributes that the researcher's code may change after their objects were made.

Python keeps no earlier value of an attribute. Where the source text does not show one either, these names
decide which values are sent, so that a job without such a change keeps the keys of its results.
"""

import ast
from dataclasses import dataclass, field

from .syntax import called_name, last_name

#: The methods that change a container in place.
MUTATORS = {"add", "append", "clear", "discard", "extend", "insert", "pop", "remove", "setdefault", "update"}
_CONSTRUCTORS = ("__init__", "__new__", "__post_init__")
#: `object` is that of `mock.patch.object(owner, name, value)`.
_SETTERS = ("setattr", "object")


@dataclass
class ChangedNames:
    #: Has `b` after `a.b = 1`, `a.b[0] = 1` or `a.b.append(1)`, whatever `a` is.
    names: set[str] = field(default_factory=set)
    #: Has `("Model", "size")` after `Model.size = 1` or `lab.Model.size = 1`.
    assigned: set[tuple[str, str]] = field(default_factory=set)
    #: Has `config` after `setattr(config, name, value)`, which may change any attribute.
    open_owners: set[str] = field(default_factory=set)

    def __contains__(self, name: object) -> bool:
        return bool(self.open_owners) or name in self.names

    def update(self, other: ChangedNames) -> None:
        self.names |= other.names
        self.assigned |= other.assigned
        self.open_owners |= other.open_owners

    def record(self, node: ast.AST, function: str | None) -> None:
        """Adds what a node changes. `function` is the name of the function around it."""
        if function in _CONSTRUCTORS:
            return
        if isinstance(node, ast.Call):
            self._record_call(node)
        elif isinstance(getattr(node, "ctx", None), (ast.Store, ast.Del)):
            self._record_target(node)
            if isinstance(node, ast.Attribute):
                self.assigned.add((last_name(node.value), node.attr))

    def _record_call(self, call: ast.Call) -> None:
        if called_name(call) in _SETTERS and len(call.args) == 3:
            owner, name, _value = call.args
            if isinstance(name, ast.Constant):
                self.record(ast.Attribute(owner, str(name.value), ast.Store()), function=None)
            else:
                self.open_owners.add(last_name(owner))
        elif isinstance(call.func, ast.Attribute) and call.func.attr in MUTATORS:
            self._record_target(call.func.value)

    def _record_target(self, target: ast.AST) -> None:
        while isinstance(target, ast.Subscript):
            target = target.value
        if isinstance(target, ast.Attribute):
            self.names.add(target.attr)
