"""
Compares the fields of a loaded class, `kind`, with those that a `class` statement writes.

It compares the names and their order for named tuples, dataclasses and classes of the `attrs` package, the
defaults for the first two, and the options of `@dataclass(...)` and `field(...)`.
"""

from __future__ import annotations

import ast
import dataclasses
import sys
from collections.abc import Iterator, Mapping
from types import FunctionType

from ..._guest.codec import field_names
from ..source import compiles_to
from .statement import Difference, Severity, Statement, conflict_unless
from .values import UNKNOWN, Match, callee_name, is_literal

#: The options of `dataclass` and of `field` that are compared, with their defaults.
_CLASS_OPTIONS = {"init": True, "repr": True, "eq": True, "order": False, "frozen": False}
_FIELD_OPTIONS = {"init": True, "repr": True, "compare": True}
#: Stands among a call's keywords for `**options`, which may set any of them.
_UNPACKED = "**"


def is_named_tuple(kind: type) -> bool:
    """Whether `namedtuple` or `NamedTuple` has made this very class, and not one of its bases."""
    return issubclass(kind, tuple) and "_field_defaults" in vars(kind)


def compare_fields(kind: type, statement: Statement) -> Iterator[Difference]:
    """Yields the differences in the `@dataclass` decorator, in the fields, and in their defaults."""
    yield from _compare_dataclass_decorator(kind, statement)
    loaded = _own_fields(kind)
    if loaded is None:
        return
    if loaded != statement.annotated:
        yield Difference(Severity.CONFLICT, "fields")
    elif is_named_tuple(kind):
        yield from _compare_tuple_defaults(vars(kind)["_field_defaults"], statement)
    else:
        for name, field in vars(kind).get("__dataclass_fields__", {}).items():
            if name in loaded and not _inherits_default(name, kind, statement):
                yield from _compare_dataclass_field(field, statement)


def has_lost_or_moved_fields(kind: type, statement: Statement) -> bool:
    """Whether a class lacks written fields, or has them in another order. It may have further ones."""
    loaded = _own_fields(kind)
    written = statement.annotated
    return loaded is not None and [name for name in loaded if name in written] != written


def _own_fields(kind: type) -> list[str] | None:
    """Returns the fields that a class has not inherited, or None if its sort of class has no fields."""
    if is_named_tuple(kind):
        return field_names(kind)
    if "__dataclass_fields__" not in vars(kind) and "__attrs_attrs__" not in vars(kind):
        return None
    if sys.version_info >= (3, 14):
        import annotationlib

        return list(annotationlib.get_annotations(kind, format=annotationlib.Format.FORWARDREF))
    return list(vars(kind).get("__annotations__", ()))


def _compare_tuple_defaults(defaults: Mapping[str, object], statement: Statement) -> Iterator[Difference]:
    # A method with the name of a field is that field's default.
    names = [name for name in defaults if name in statement.assigned or name not in statement.defined]
    if names != [name for name in statement.annotated if name in statement.assigned]:
        yield Difference(Severity.CONFLICT, "defaults")
        return
    for name in names:
        expression = statement.assigned[name]
        yield from conflict_unless(statement.match(expression, defaults[name]), "defaults", expression)


def _compare_dataclass_decorator(kind: type, statement: Statement) -> Iterator[Difference]:
    """Checks that both or neither are dataclasses, and compares options such as `frozen=True`."""
    decorators = [node for node in statement.node.decorator_list if callee_name(node) == "dataclass"]
    # `dataclasses` has no public way to read a class's options.
    loaded_options = vars(kind).get("__dataclass_params__")
    if loaded_options is None:
        if decorators:
            yield Difference(Severity.CONFLICT, "decorators")
    elif decorators:
        yield from _compare_options(_keywords_of(decorators[0]), loaded_options, _CLASS_OPTIONS, statement)
    elif not _may_be_decorated_later(statement):
        yield Difference(Severity.CONFLICT, "decorators")


def _may_be_decorated_later(statement: Statement) -> bool:
    """Whether a task runs the whole text, and that may pass the class to a call, as in `dataclass(Point)`."""
    return statement.is_imported and f"({statement.node.name}" in statement.text


def _inherits_default(name: str, kind: type, statement: Statement) -> bool:
    """Whether a field without a written default may have found one in a base, or in a method of its name."""
    if name in statement.assigned:
        return False
    return name in statement.defined or any(name in vars(base) for base in kind.__mro__[1:])


def _compare_dataclass_field(field: dataclasses.Field[object], statement: Statement) -> Iterator[Difference]:
    keywords = _written_field_keywords(field.name, statement)
    if keywords is None or _UNPACKED in keywords:
        return
    yield from _compare_options(keywords, field, _FIELD_OPTIONS, statement)
    yield from _compare_factory(keywords.get("default_factory"), field.default_factory, statement)
    yield from _compare_default(keywords.get("default"), field.default, statement)


def _written_field_keywords(name: str, statement: Statement) -> dict[str, ast.expr] | None:
    """Returns a field's keywords, or None if unknown. `size: int = 3` counts as `field(default=3)`."""
    expression = statement.assigned.get(name)
    if expression is None:
        return {}
    if isinstance(expression, ast.Call) and statement.calls(expression, ("dataclasses",), "field"):
        return _keywords_of(expression)
    if statement.evaluate(expression) is UNKNOWN:
        # Its value may be a default, or a `Field` with any options.
        return None
    return {"default": expression}


def _compare_default(written: ast.expr | None, loaded: object, statement: Statement) -> list[Difference]:
    """Compares a field's `default`. Another value can be made up for, but not an added or removed one."""
    if written is None:
        return [] if loaded is dataclasses.MISSING else [Difference(Severity.CONFLICT, "defaults")]
    if loaded is dataclasses.MISSING:
        # An expression other than a literal may evaluate to `MISSING`.
        return [Difference(Severity.CONFLICT, "defaults")] if is_literal(written) else []
    if statement.match(written, loaded) is Match.DIFFERENT:
        return [Difference(Severity.OUTDATED, "defaults")]
    return []


def _compare_factory(written: ast.expr | None, loaded: object, statement: Statement) -> list[Difference]:
    """Compares a field's `default_factory`."""
    if written is None:
        return [] if loaded is dataclasses.MISSING else [Difference(Severity.CONFLICT, "defaults")]
    if loaded is dataclasses.MISSING:
        match = Match.DIFFERENT
    elif isinstance(written, ast.Lambda) and isinstance(loaded, FunctionType):
        match = Match.of(compiles_to(written, loaded.__code__, statement.text, statement.node.name))
    else:
        match = statement.match(written, loaded)
    return conflict_unless(match, "defaults", written)


def _compare_options(
    keywords: Mapping[str, ast.expr], loaded: object, defaults: Mapping[str, bool], statement: Statement
) -> Iterator[Difference]:
    """Compares the keywords of a call with the attributes of the object that has recorded them."""
    if _UNPACKED in keywords:
        return
    for option, default in defaults.items():
        expression = keywords.get(option, ast.Constant(default))
        match = statement.match(expression, getattr(loaded, option))
        yield from conflict_unless(match, f"option {option}", expression)


def _keywords_of(expression: ast.expr) -> dict[str, ast.expr]:
    """Returns the keyword arguments of a call. Unpacked ones have the key `_UNPACKED`."""
    keywords = expression.keywords if isinstance(expression, ast.Call) else []
    return {keyword.arg or _UNPACKED: keyword.value for keyword in keywords}
