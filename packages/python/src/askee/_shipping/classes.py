"""
Serializes a class as it is now: its bases and its members. `_guest.rebuild_classes` puts it together.

No `class` statement runs in a task. The researcher's metaclasses, hooks and decorators have already done
their work, whose outcome arrives among the members.
"""

import abc
import annotationlib
import collections
import enum
import functools
import inspect
import re
import threading
import typing
from collections.abc import Callable, Iterator
from types import FunctionType, MemberDescriptorType
from typing import Any

from .._guest import rebuild_classes, wire
from .._guest.codec import field_names
from .._guest.wire import Namespace
from .class_decorators import library_decorators, refuse_own_registration
from .reduction import Computed, Reduction, reduce_to

#: The members that Python creates or caches in any class.
_AUTOMATIC = {
    *("__dict__", "__weakref__", "__firstlineno__", "__static_attributes__", "__slotnames__"),
    *("__annotate__", "__annotate_func__", "__annotations_cache__", "__classdictcell__"),
    *("__signature__", "__new_member__", "_abc_impl"),
}
#: Matches an enum's own records, such as `_member_map_`, but not the hooks that a class may define.
_ENUM_TABLE = re.compile(r"(?!_missing_|_boundary_|_repr_)_[^_].*_")
#: The members that a task needs while it creates the class.
_NEEDED_TO_CREATE = ("__module__", "__slots__", "__orig_bases__", "__type_params__")
#: The members that unpickling an instance calls. They are set first, because another member may hold one.
_NEEDED_TO_UNPICKLE = ("__new__", "__hash__", "__eq__", "__setstate__", "__setattr__")
_GENERATED_TABLES = ("__dataclass_fields__", "__dataclass_params__", "_fields")
#: The arguments of `dataclasses.field`.
_FIELD_OPTIONS = ("default", "default_factory", "init", "repr", "hash", "compare", "metadata", "kw_only")
#: A lock cannot be pickled, and a task has one thread, so it gets a new one.
_LOCK_FACTORIES: dict[type, Callable[[], object]] = {
    type(threading.Lock()): threading.Lock,
    type(threading.RLock()): threading.RLock,
}


def members_of(kind: type) -> Namespace:
    """Returns the members of a class, without those that Python creates or caches by itself."""
    return {name: value for name, value in vars(kind).items() if not _is_automatic(kind, name, value)}


def _is_automatic(kind: type, name: str, value: Any) -> bool:
    if type(value) is MemberDescriptorType and value.__objclass__ is kind:
        # `__slots__` creates these.
        return True
    if isinstance(kind, enum.EnumType) and (name in kind.__members__ or _ENUM_TABLE.fullmatch(name)):
        return True
    if name == "__doc__" and "__dataclass_fields__" in vars(kind):
        # A dataclass writes its signature there when it is first read, perhaps with an object's address.
        return not isinstance(value, str) or value.startswith(f"{kind.__name__}(")
    return name in _AUTOMATIC


def choice_attributes(kind: type) -> Iterator[tuple[str, str, object]]:
    """Yields `("RED", "weight", 2)` if an enum has `RED.weight = 2`. Its members are called choices here."""
    for name, choice in vars(kind).get("_member_map_", {}).items():
        for attribute, value in vars(choice).items():
            if not re.fullmatch("_.*_", attribute):
                yield name, attribute, value


def registered_subclasses(kind: type) -> list[type]:
    """Returns the classes that were passed to the `register` of an abstract class."""
    if not isinstance(kind, abc.ABCMeta):
        return []
    references, *_caches = abc._get_dump(kind)  # type: ignore[attr-defined]
    return sorted(filter(None, (reference() for reference in references)), key=repr)


def reduce_class(kind: Any, key: str, made: list[type], is_library: Callable[[object], bool]) -> Reduction:
    """
    Returns how to rebuild a class.

    :param key: the name under which its instances come back
    :param made: see `wire.ClassArguments`
    :param is_library: whether a class, function or module is not the researcher's
    """
    refuse_own_registration(kind, is_library)
    members = {name: _replace_member(value) for name, value in members_of(kind).items()}
    members.update(_generated_members(kind))
    if annotations := annotationlib.get_annotations(kind, format=annotationlib.Format.FORWARDREF):
        members["__annotations__"] = annotations
    bases = () if typing.is_typeddict(kind) else kind.__bases__
    arguments = wire.ClassArguments(
        heading=(_heading(kind, bases, annotations), "<class>", 0),
        made=made,
        metaclass=type(kind),
        builder=next(filter(is_library, type(kind).__mro__)),
        name=kind.__name__,
        bases=bases,
        own_ancestors=[ancestor for ancestor in kind.__mro__[1:] if not is_library(ancestor)],
        body=_initial_body(kind, members, is_library),
        choices=_choices(kind),
    )
    state = wire.ClassState(
        preparations=list(_preparations(kind, members)),
        key=key,
        members=members,
        decorators=library_decorators(kind, is_library),
    )
    return reduce_to(
        rebuild_classes.make_class, tuple(arguments), state=tuple(state), set_state=rebuild_classes.fill_class
    )


def _replace_member(value: object) -> object:
    return Computed(_LOCK_FACTORIES[type(value)]) if type(value) in _LOCK_FACTORIES else value


def _heading(kind: type, bases: tuple[type, ...], annotations: Namespace) -> str:
    """Returns the line that a record shows above the methods: `class Point(Base): ...  # x, y`."""
    names = field_names(kind) or list(vars(kind).get("_member_map_", annotations))
    listed_bases = ", ".join(base.__name__ for base in bases if base is not object)
    heading = f"class {kind.__name__}({listed_bases}): ..." if listed_bases else f"class {kind.__name__}: ..."
    return f"{heading}  # {', '.join(names)}" if names else heading


def _initial_body(kind: type, members: Namespace, is_library: Callable[[object], bool]) -> Namespace:
    """
    Returns the members to create the class with.

    A library's metaclass may read any member, such as `yaml_tag`. It gets those that cannot need the class.
    """
    body = {"__qualname__": kind.__qualname__}
    for name, value in members.items():
        is_plain = type(value) in (str, int, float) or (isinstance(value, type) and is_library(value))
        # In the body of an enum, a plain value would become a choice.
        if name in _NEEDED_TO_CREATE or (is_plain and not isinstance(kind, enum.EnumType)):
            body[name] = value
    return body


def _choices(kind: Any) -> list[wire.Choice]:
    if not isinstance(kind, enum.EnumType):
        return []
    content_of = getattr(kind._member_type_, "__getnewargs__", lambda _: ())  # type: ignore[attr-defined]
    choices: dict[str, enum.Enum] = dict(kind.__members__)
    return [(name, choice._value_, content_of(choice)) for name, choice in choices.items()]


def _preparations(kind: Any, members: Namespace) -> Iterator[Computed]:
    """Yields the calls that a task makes before it unpickles the members."""
    for name in _NEEDED_TO_UNPICKLE:
        if name in members:
            yield Computed(type.__setattr__, kind, name, members[name])
    for name, attribute, value in choice_attributes(kind):
        yield Computed(object.__setattr__, kind[name], attribute, value)
    for subclass in registered_subclasses(kind):
        yield Computed(abc.ABCMeta.register, kind, subclass)


def _generated_members(kind: type) -> Iterator[tuple[str, Computed]]:
    """
    Yields the members that `dataclass` or `namedtuple` has written, which have no source text.

    A task generates them in its own Python, for a *twin* of the class with the same fields.
    """
    twin = _twin_of(kind)
    if twin is None:
        return
    for name, member in members_of(kind).items():
        if name in _GENERATED_TABLES:
            yield name, Computed(getattr, twin, name)
        elif function := _generated_function(member):
            defaults = function.__defaults__, function.__kwdefaults__
            yield name, Computed(rebuild_classes.take_method, twin, name, kind, *defaults)


def _generated_function(member: Any) -> FunctionType | None:
    function = member.__func__ if type(member) in (classmethod, staticmethod) else member
    if not isinstance(function, FunctionType):
        return None
    if function.__globals__.get("__name__") == "reprlib":
        # `dataclass` wraps its `__repr__` against recursion.
        function = inspect.unwrap(function)
    module = str(function.__globals__.get("__name__"))
    is_from_dataclass = module == "dataclasses" or function.__code__.co_qualname.startswith("__create_fn__.")
    is_from_namedtuple = module == "collections" or module.startswith("namedtuple_")
    return function if is_from_dataclass or is_from_namedtuple else None


def _twin_of(kind: Any) -> Computed | None:
    if issubclass(kind, tuple) and "_field_defaults" in vars(kind):
        return Computed(functools.partial(collections.namedtuple, rename=True), kind.__name__, kind._fields)
    if "__dataclass_params__" not in vars(kind):
        return None
    parameters = kind.__dataclass_params__
    options = {name: getattr(parameters, name) for name in parameters.__slots__}
    fields = [
        (name, field.type, field._field_type.name, _options_of(field))
        for name, field in kind.__dataclass_fields__.items()
    ]
    constructor = _generated_function(vars(kind).get("__init__"))
    has_post_init = constructor is not None and "__post_init__" in constructor.__code__.co_names
    return Computed(rebuild_classes.make_dataclass, kind.__name__, fields, options, has_post_init)


def _options_of(field: Any) -> Namespace:
    options = {name: getattr(field, name) for name in _FIELD_OPTIONS}
    # A custom runtime may be too old for `doc`.
    return {**options, "doc": field.doc} if field.doc else options
