"""
Gives a task one copy of each nested class, so that `isinstance` and the comparison of enums work.

The statement of `Model` also makes `Model.Kind`, which could be sent with a statement of its own too.
Whichever of the two classes is pickled first supplies the copy.
"""

from collections.abc import Iterator

from .._guest import rebuild, wire
from .class_fit import Statement, nested_classes
from .reduction import Reduction, reduce_to


class NestedClasses:
    """The classes of one pickle."""

    def __init__(self) -> None:
        #: The classes whose own statements were pickled.
        self._separate: set[type] = set()
        #: The classes that those statements make too, each with the class around it and its name there.
        self._places: dict[type, tuple[type, str]] = {}

    def __contains__(self, kind: type) -> bool:
        """Whether a statement that was pickled makes this class within another."""
        return kind in self._places

    def add(self, kind: type, statement: Statement) -> dict[str, type]:
        """
        Records a class whose statement is pickled.

        Returns the nested classes that were pickled before, and their subclasses, by their paths from `kind`.
        They must replace those that the statement makes.
        """
        self._separate.add(kind)
        return dict(self._add_below(kind, statement))

    def _add_below(self, kind: type, statement: Statement) -> Iterator[tuple[str, type]]:
        for name, nested, inner in nested_classes(kind, statement):
            family = [
                base for base in nested.__mro__ if base.__qualname__.startswith(f"{kind.__qualname__}.")
            ]
            if self._separate.isdisjoint(family):
                self._places[nested] = kind, name
                for path, earlier in self._add_below(nested, inner):
                    yield f"{name}.{path}", earlier
            else:
                yield name, nested

    def reduce(self, kind: type, key: str) -> Reduction:
        """Refers to a nested class through the class around it, whose state has its changed members."""
        state = wire.ClassState(scope={}, used_globals={}, key=key, members={}, defaults={}, deleted=[])
        return reduce_to(getattr, self._places[kind], state=tuple(state), set_state=rebuild.fill_class)
