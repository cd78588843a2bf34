"""
Saves the content of one mutable object, so that `state.Snapshot` can undo a call's changes to it.

`save` chooses the subclass of `Saved` for an object's type. Saving is shallow: of a list of lists, it records
only which lists are in it. The caller saves each inner list by itself.
"""

from __future__ import annotations

import abc
import collections
import enum
import functools
import operator
import sys
import types
from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

from .codec import CLASS_KEYS
from .codec_base import UserValue, is_a
from .random import RandomGenerator, fingerprint, get_state, is_generator, is_global_generator, set_state

#: The containers that can be saved. A library's subclass of one is not saved.
DICTS = {dict, collections.defaultdict, collections.OrderedDict, collections.Counter}
COLLECTIONS = {list, set, collections.deque}
#: One of the `DICTS` or `COLLECTIONS`, which have no common interface.
_ContainerType = Any

#: Stands for the content of a closure's cell or an instance's slot that has no value.
_EMPTY = object()

# `Saved.size` estimates the cost of `has_changed`, so that `state.Snapshot` can pick the objects that are
# cheap enough to check after every call. One unit is the cost of comparing one element of a list.
#: An array costs one unit for this many elements.
_ARRAY_ELEMENTS_PER_UNIT = 100
#: The units that a random generator costs.
_GENERATOR_SIZE = 100
#: The units that a data frame costs in addition to its elements.
_FRAME_OVERHEAD = 500
#: Arrays are compared in chunks of this many elements, so that no further full copy is needed.
_CHUNK_LENGTH = 1 << 16


class Saved(abc.ABC):
    """An object and its earlier content. There may be millions, so all subclasses use slots."""

    __slots__ = ("size", "value")

    value: UserValue
    #: The approximate cost of `has_changed`, in the units defined above. It is not a number of bytes.
    size: int

    @abc.abstractmethod
    def has_changed(self) -> bool:
        """Whether the object's content differs from the saved one."""

    @abc.abstractmethod
    def write_back(self) -> None:
        """Replaces the object's content with the saved one, in place."""

    def restore(self) -> bool:
        """Undoes the object's changes, and returns whether there were any."""
        if not self.has_changed():
            return False
        self.write_back()
        return True


def save(value: UserValue) -> Saved | None:
    """
    Saves an object's content.

    Returns None if there is nothing to save, as for a tuple, or no way to save it, as for an open file.
    The caller then has nothing to restore for this object itself.
    """
    kind = type(value)
    if kind in DICTS or kind in COLLECTIONS:
        return _SavedContainer(value)
    if kind is types.CellType and cell_content(value) is not _EMPTY:
        return _SavedCell(value)
    if is_own_class(value):
        return _SavedClass(value)
    is_own_instance = is_own_class(kind)
    if is_own_instance and _layout_of(value).has_slots_or_container():
        return _SavedInstance(value)
    if kind is bytearray or is_a(value, "array", "array"):
        return _SavedBuffer(value)
    if is_generator(value) and not is_global_generator(value):
        return _SavedGenerator(value)
    if is_a(value, "numpy", "ndarray") and value.flags.writeable:
        return _SavedArray(value)
    if is_a(value, "pandas", "DataFrame") or is_a(value, "pandas", "Series"):
        return _SavedFrame(value)
    return None


def is_own_class(value: object) -> bool:
    """Whether the value is a class of the researcher's, other than an enumeration."""
    # In a task, `CLASS_KEYS` lists the researcher's classes.
    return isinstance(value, type) and value in CLASS_KEYS and not issubclass(value, enum.Enum)


def _are_identical(present: Collection[object], saved: Collection[object]) -> bool:
    return len(present) == len(saved) and all(map(operator.is_, present, saved))


class _SavedContainer(Saved):
    """A dict, list, set or deque. Its elements are saved separately, so only their identity is compared."""

    __slots__ = ("_elements",)

    def __init__(self, container: object) -> None:
        self.value = container
        self._elements = _read_elements(container, type(container))
        self.size = len(self._elements)

    def has_changed(self) -> bool:
        return not _are_identical(_read_elements(self.value, type(self.value)), self._elements)

    def write_back(self) -> None:
        _write_elements(self.value, type(self.value), self._elements)


def _read_elements(container: object, kind: _ContainerType) -> tuple[object, ...]:
    """
    Returns a container's elements. A dict gives its keys and then its values: `("a", "b", 1, 2)`.

    :param kind: the container's type or base among `DICTS` and `COLLECTIONS`. Calling `kind.keys(container)`
        instead of `container.keys()` bypasses an override in the researcher's subclass
    """
    if kind in DICTS:
        return (*kind.keys(container), *kind.values(container))
    return tuple(kind.__iter__(container))


def _write_elements(container: UserValue, kind: _ContainerType, elements: Sequence[object]) -> None:
    """Replaces a container's content with a result of `_read_elements`."""
    kind.clear(container)
    if kind in DICTS:
        key_count = len(elements) // 2
        keys, values = elements[:key_count], elements[key_count:]
        for key, value in zip(keys, values):
            kind.__setitem__(container, key, value)
    elif kind is set:
        kind.update(container, elements)
    else:
        kind.extend(container, elements)


class _SavedCell(Saved):
    """A variable of a closure."""

    __slots__ = ("_content",)

    def __init__(self, cell: types.CellType) -> None:
        self.value = cell
        self._content = cell.cell_contents
        self.size = 1

    def has_changed(self) -> bool:
        return cell_content(self.value) is not self._content

    def write_back(self) -> None:
        self.value.cell_contents = self._content


def cell_content(cell: types.CellType) -> object:
    """Returns the cell's value, or `_EMPTY`."""
    try:
        return cell.cell_contents
    except ValueError:
        return _EMPTY


class _SavedClass(Saved):
    """The attributes of a class of the researcher's."""

    __slots__ = ("_attributes",)

    def __init__(self, kind: type) -> None:
        self.value = kind
        self._attributes = _class_attributes(kind)
        self.size = len(self._attributes)

    def has_changed(self) -> bool:
        return not _are_identical(_class_attributes(self.value).values(), self._attributes.values())

    def write_back(self) -> None:
        added = _class_attributes(self.value).keys() - self._attributes.keys()
        for name in added:
            delattr(self.value, name)
        for name, attribute in self._attributes.items():
            setattr(self.value, name, attribute)


def _class_attributes(kind: type) -> dict[str, object]:
    return {name: value for name, value in vars(kind).items() if not name.startswith("__")}


class _SavedInstance(Saved):
    """
    The slots of an instance of the researcher's class, and its elements if the class extends a container.

    Its `__dict__` is saved separately, like any other dict.
    """

    __slots__ = ("_elements",)

    def __init__(self, instance: object) -> None:
        self.value = instance
        self._elements = instance_elements(instance)
        self.size = len(self._elements)

    def has_changed(self) -> bool:
        return not _are_identical(instance_elements(self.value), self._elements)

    def write_back(self) -> None:
        slots, container_type = _layout_of(self.value)
        # `instance_elements` lists one value for each slot first, and then the container's elements.
        for slot, content in zip(slots, self._elements):
            _write_slot(self.value, slot, content)
        if container_type is not None:
            container_elements = self._elements[len(slots) :]
            _write_elements(self.value, container_type, container_elements)


class _Layout(NamedTuple):
    """Where the instances of a researcher's class hold values, apart from their `__dict__`."""

    slots: list[types.MemberDescriptorType]
    #: The base among `DICTS` and `COLLECTIONS`, such as `list` for `class Route(list)`, or None.
    container_type: type | None

    def has_slots_or_container(self) -> bool:
        return bool(self.slots) or self.container_type is not None


def _layout_of(instance: UserValue) -> _Layout:
    """Returns the layout of the instance's class, which is computed only once."""
    return _class_layout(instance.__class__)


@functools.cache
def _class_layout(kind: type) -> _Layout:
    slots = []
    for base in filter(is_own_class, kind.__mro__):
        slots += [member for member in vars(base).values() if isinstance(member, types.MemberDescriptorType)]
    container_types = (base for base in kind.__mro__ if base in DICTS or base in COLLECTIONS)
    return _Layout(slots, next(container_types, None))


def instance_elements(instance: UserValue) -> list[object]:
    """Returns the contents of an instance's slots, and then the elements of the container that it extends."""
    slots, container_type = _layout_of(instance)
    elements = [_read_slot(instance, slot) for slot in slots]
    if container_type is not None:
        elements += _read_elements(instance, container_type)
    return elements


def _read_slot(instance: object, slot: types.MemberDescriptorType) -> object:
    try:
        return slot.__get__(instance)
    except AttributeError:
        return _EMPTY


def _write_slot(instance: object, slot: types.MemberDescriptorType, content: object) -> None:
    """Restores a result of `_read_slot`. For `_EMPTY`, deletes any value that the slot has got since."""
    if content is _EMPTY:
        has_value_now = _read_slot(instance, slot) is not _EMPTY
        if has_value_now:
            slot.__delete__(instance)
    else:
        slot.__set__(instance, content)


class _SavedBuffer(Saved):
    """A `bytearray` or an `array.array`."""

    __slots__ = ("_copy",)

    def __init__(self, buffer: UserValue) -> None:
        self.value = buffer
        self._copy = buffer[:]
        self.size = len(buffer) // _ARRAY_ELEMENTS_PER_UNIT

    def has_changed(self) -> bool:
        return bytes(self.value) != bytes(self._copy)

    def write_back(self) -> None:
        self.value[:] = self._copy


class _SavedGenerator(Saved):
    """The state of a random generator."""

    __slots__ = ("_fingerprint", "_state")

    def __init__(self, generator: RandomGenerator) -> None:
        self.value = generator
        self._fingerprint = fingerprint(generator)
        self._state = get_state(generator)
        self.size = _GENERATOR_SIZE

    def has_changed(self) -> bool:
        return fingerprint(self.value) != self._fingerprint

    def write_back(self) -> None:
        set_state(self.value, self._state)


class _SavedArray(Saved):
    """The elements of a NumPy array."""

    __slots__ = ("_copy", "_view")

    def __init__(self, array: object) -> None:
        self.value = array
        # A plain view keeps its shape and stays writable, whatever a call does to the array's attributes.
        self._view = sys.modules["numpy"].asarray(array).view()
        self._copy = self._view.copy()
        self.size = self._view.size // _ARRAY_ELEMENTS_PER_UNIT

    def has_changed(self) -> bool:
        for start in range(0, self._view.size, _CHUNK_LENGTH):
            chunk = slice(start, start + _CHUNK_LENGTH)
            present, saved = self._view.flat[chunk], self._copy.flat[chunk]
            # The runtime refuses the bytes of `np.intp`. Those of floats also compare NaN.
            if (
                (present != saved).any()
                if present.dtype.char == "l"
                else present.tobytes() != saved.tobytes()
            ):
                return True
        return False

    def write_back(self) -> None:
        self._view[...] = self._copy


class _SavedFrame(Saved):
    """A DataFrame or Series of pandas."""

    __slots__ = ("_copy",)

    def __init__(self, frame: UserValue) -> None:
        self.value = frame
        self._copy = frame.copy()
        self.size = _FRAME_OVERHEAD + frame.size // _ARRAY_ELEMENTS_PER_UNIT

    def has_changed(self) -> bool:
        # `equals` is looked up on the class, because a call may have assigned to `frame.equals`.
        return not type(self.value).equals(self.value, self._copy)

    def write_back(self) -> None:
        # pandas has no public way to replace a frame's columns, index and data in place. Its own
        # `inplace=True` uses `_update_inplace`, after which the frame shares the argument's data.
        # Passing a further copy keeps later calls from changing `self._copy`.
        self.value._update_inplace(self._copy.copy())
