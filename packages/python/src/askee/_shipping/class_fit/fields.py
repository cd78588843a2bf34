"""
Compares the fields of a loaded class, `kind`, with those that a `class` statement writes.

It compares the names and their order for named tuples, dataclasses and classes of the `attrs` package, the
defaults for the first two, and the options of `@dataclass(...)` and `field(...)`.
"""

import annotationlib
import ast
import dataclasses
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
    if loaded is None:
        return False
    written_in_loaded_order = [name for name in loaded if name in written]
    return written_in_loaded_order != written


def _own_fields(kind: type) -> list[str] | None:
    """Returns the fields that a class has not inherited, or None if its sort of class has no fields."""
    if is_named_tuple(kind):
        return field_names(kind)
    if "__dataclass_fields__" not in vars(kind) and "__attrs_attrs__" not in vars(kind):
        return None
    return list(annotationlib.get_annotations(kind, format=annotationlib.Format.FORWARDREF))


def _compare_tuple_defaults(defaults: Mapping[str, object], statement: Statement) -> Iterator[Difference]:
    """Compares which fields of a named tuple have a default, and then the values of these defaults."""
    # A `def size` after `size: int` becomes that field's default. Only assigned defaults are compared here.
    only_defined = statement.defined - statement.assigned.keys()
    loaded_names = [name for name in defaults if name not in only_defined]
    written_names = [name for name in statement.annotated if name in statement.assigned]
    if loaded_names != written_names:
        yield Difference(Severity.CONFLICT, "defaults")
        return
    for name in loaded_names:
        expression = statement.assigned[name]
        yield from conflict_unless(statement.match(expression, defaults[name]), "defaults", expression)


def _compare_dataclass_decorator(kind: type, statement: Statement) -> Iterator[Difference]:
    """Checks that both or neither are dataclasses, and compares options such as `frozen=True`."""
    decorators = [node for node in statement.node.decorator_list if callee_name(node) == "dataclass"]
    # `dataclasses` has no public way to read a class's options.
    loaded_options = vars(kind).get("__dataclass_params__")
    if loaded_options is None:
        if decorators:
            # The statement makes a dataclass, but the loaded class is plain.
            yield Difference(Severity.CONFLICT, "decorators")
    elif decorators:
        yield from _compare_options(_keywords_of(decorators[0]), loaded_options, _CLASS_OPTIONS, statement)
    elif not _may_be_decorated_later(statement):
        # The loaded class is a dataclass, but the statement makes a plain class.
        yield Difference(Severity.CONFLICT, "decorators")


def _may_be_decorated_later(statement: Statement) -> bool:
    """Whether a task may make the class a dataclass by a later line, such as `Point = dataclass(Point)`."""
    # A task runs the lines after the statement only if it imports the whole text.
    start_of_arguments = f"({statement.node.name}"
    return statement.is_imported and start_of_arguments in statement.text


def _inherits_default(name: str, kind: type, statement: Statement) -> bool:
    """Whether a field without a written default may have found one in a base, or in a method of its name."""
    if name in statement.assigned:
        return False
    return name in statement.defined or any(name in vars(base) for base in kind.__mro__[1:])


def _compare_dataclass_field(field: dataclasses.Field[object], statement: Statement) -> Iterator[Difference]:
    keywords = _written_field_keywords(field.name, statement)
    if keywords is None or _UNPACKED in keywords:
        # The text does not show the options, as in `size: int = make_field()` or `field(**options)`.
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
    """
    Compares a field's `default`. Without one, `written` is None and `loaded` is `MISSING`.

    An added or removed default is a conflict. A changed value is only outdated: the loaded value can be sent.
    """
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
