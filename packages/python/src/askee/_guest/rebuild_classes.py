"""Rebuilds the classes that `_shipping.classes` took apart: first an empty class, and then its members."""

from __future__ import annotations

import contextlib
import enum
from collections.abc import Iterator
from typing import Any

from . import codec, rebuild
from .wire import Choice, ClassArguments, ClassState, Fields, Namespace


def make_class(*fields: Any) -> type:
    """Creates an empty class. Libraries' metaclasses and hooks run, but the researcher's do not."""
    arguments = ClassArguments(*fields)
    if not arguments.made:
        builder, name, bases = arguments.builder, arguments.name, arguments.bases
        body = builder.__prepare__(name, bases)
        body.update(arguments.body)
        if arguments.choices:
            _add_choices(body, arguments.choices)
        with _without_subclass_hooks(arguments.own_ancestors):
            kind = builder.__new__(arguments.metaclass, name, bases, body)
            builder.__init__(kind, name, bases, body)
        arguments.made.append(kind)
    return arguments.made[0]


@contextlib.contextmanager
def _without_subclass_hooks(classes: list[type]) -> Iterator[None]:
    name = "__init_subclass__"
    hooks = [(kind, vars(kind)[name]) for kind in classes if name in vars(kind)]
    for kind, _hook in hooks:
        type.__delattr__(kind, name)
    try:
        yield
    finally:
        for kind, hook in hooks:
            type.__setattr__(kind, name, hook)


def _add_choices(body: Namespace, choices: list[Choice]) -> None:
    """Adds an enum's members with their values, without the constructor that has computed those."""
    pending = iter(choices)

    def create(kind: Any, *_arguments: object) -> object:
        _name, value, content = next(pending)
        member = kind._member_type_.__new__(kind, *content)
        member._value_ = value
        return member

    body.update({"__new__": create, "__init__": lambda *_: None})
    for name, value, _content in choices:
        body[name] = enum.member(value)


def fill_class(kind: type, fields: Fields) -> None:
    """Registers a class from `make_class`, sets its members, and repeats its registrations with libraries."""
    state = ClassState(*fields)
    _set_members(kind, state.members)
    if kind in codec.CLASS_KEYS:
        # Pickle fills a class twice if one of its bases refers to it.
        return
    for text, variables in state.decorators:
        eval(text, variables)(kind)
        # The members already have what the decorator does to them, so it must not wrap a method twice.
        _set_members(kind, state.members)
    codec.CLASS_KEYS[kind] = state.key
    rebuild.definitions.append(kind)


def _set_members(kind: type, members: Namespace) -> None:
    for name, value in members.items():
        type.__setattr__(kind, name, value)


def make_dataclass(name: str, fields: list[Fields], options: Namespace, has_post_init: bool) -> type:
    """Creates the twin of a dataclass. Each field has its name, annotation, role and arguments."""
    # Only a task with a dataclass pays for these imports.
    import dataclasses
    import typing

    markers = {"_FIELD_CLASSVAR": typing.ClassVar, "_FIELD_INITVAR": dataclasses.InitVar}
    described = [
        (key, markers.get(role, object), dataclasses.field(**given)) for key, _, role, given in fields
    ]
    namespace = {"__post_init__": None} if has_post_init else {}
    twin: Any = dataclasses.make_dataclass(name, described, namespace=namespace, **options)
    for key, annotation, *_ in fields:
        twin.__dataclass_fields__[key].type = annotation
    return twin  # type: ignore[no-any-return]


def take_method(twin: type, name: str, kind: type, defaults: Fields, keyword_defaults: Namespace) -> object:
    """Returns a generated method of the twin, adapted to `kind`. None if this Python generates none."""
    member = vars(twin).get(name)
    function: Any = getattr(member, "__func__", member)
    if function is None:
        return None
    function.__defaults__, function.__kwdefaults__ = defaults, keyword_defaults
    if name in ("__setattr__", "__delattr__"):
        # These methods of a frozen class refer to that class.
        for cell in function.__closure__ or ():
            if isinstance(cell.cell_contents, type) and cell.cell_contents.__name__ == twin.__name__:
                cell.cell_contents = kind
    return member


def make_descriptor(kind: type, base: Any, *arguments: object) -> object:
    """Creates an instance of a subclass of `property` or the like, whose constructor may differ."""
    descriptor = base.__new__(kind, *arguments)
    base.__init__(descriptor, *arguments)
    return descriptor
