"""
Compares a task's value with the native one, part by part.

`judge` walks through up to three values in step: the remote one of the task, the native one of the
researcher's own Python, and the repeated one of a second native run with other seeds. It collects the parts
in which the first two are not identical, such as a number, a text or an array. The `askee` command has the
rules for those parts, such as the tolerances, and returns the verdict.
"""

import collections
import contextlib
import enum
import numbers
import struct
import sys
from dataclasses import dataclass
from typing import Any, NamedTuple, cast

from ..._guest.codec import field_names, is_a
from ..._guest.model import Model
from ..runtime import compare_values
from .verdict import Outcome, UnequalPart, Verdict

#: A result of the user's function or a part of one, which may be an object of NumPy, pandas or SciPy.
_Value = Any
#: The contents of a container, by the step that leads to each, such as `[3]` or `.index`.
_Children = dict[str, _Value]

#: The keys of the durations that scikit-learn returns with its scores. They are not compared.
_TIMINGS = ("fit_time", "score_time")
_DOUBLE_BYTES = 8
#: NumPy's `dtype.kind` of real and complex floats.
_FLOAT_KINDS = "fc"


@dataclass(frozen=True)
class Difference:
    """The place that a verdict concerns, and the two values there."""

    #: The place in the value, such as `['mean'][3]`.
    path: str
    remote: object
    native: object


class _Place(NamedTuple):
    """One place in a result, with the value that each run has there."""

    path: str
    remote: _Value
    native: _Value
    #: The value in the repetition of the native run. Without a repetition, it is the native value.
    repeated: _Value

    @property
    def values(self) -> tuple[_Value, _Value, _Value]:
        return self.remote, self.native, self.repeated

    def difference(self) -> Difference:
        return Difference(self.path, self.remote, self.native)

    def element(self, flat_index: int) -> _Place:
        """Returns the place of one element, where the values are NumPy arrays."""
        coordinates = sys.modules["numpy"].unravel_index(flat_index, self.remote.shape)
        subscript = str(list(map(int, coordinates))) if coordinates else ""
        return _Place(self.path + subscript, *(array.item(flat_index) for array in self.values))


def judge(task: Outcome, native: Outcome, repetition: Outcome | None = None) -> tuple[Verdict, Difference]:
    """
    Returns the verdict on a task's outcome, and the place that the verdict concerns.

    :param repetition: a native run with other seeds. The parts in which it differs too are ignored
    """
    outcomes = [task, native] if repetition is None else [task, native, repetition]
    endings = tuple(ending for ending, _ in outcomes)
    values = [value for _, value in outcomes]
    # Without a repetition, the last value is the native one.
    whole = _Place("", remote=values[0], native=values[1], repeated=values[-1])
    unequal = _UnequalParts()
    unequal.search(whole)
    if not unequal.parts and endings == ("value", "value"):
        return Verdict(type="same"), whole.difference()
    request = {"endings": endings, "parts": unequal.parts}
    verdict = cast(Verdict, compare_values(request, unequal.doubles))
    # The verdict may narrow the place down to one part, and further to one element of an array.
    place = unequal.places[verdict["part"]] if "part" in verdict else whole
    if "element" in verdict:
        return verdict, place.element(verdict["element"]).difference()
    return verdict, place.difference()


class _UnequalParts:
    """Collects the parts of a result that are not identical, in the form that the command reads."""

    def __init__(self) -> None:
        self.parts: list[UnequalPart] = []
        #: The place of each part.
        self.places: list[_Place] = []
        #: The floats of all parts.
        self.doubles = bytearray()

    def search(self, place: _Place) -> None:
        """Adds the unequal parts at this place or below it."""
        if all(map(_is_numeric_array, place.values)):
            self._search_arrays(place)
            return
        # Each of these is a dictionary of children, or None if that run's value is no container.
        remote, native, repeated = map(_children, place.values)
        if native is None:
            is_equal_scalar = remote is None and _equals(place.remote, place.native)
            if not is_equal_scalar:
                self._add_scalar(place, is_repeated_scalar=repeated is None)
            return
        is_remote_alike = _can_pair(remote, native, allows_other_keys=_may_gain_fields(place.native))
        is_repeated_alike = _can_pair(repeated, native, allows_other_keys=False)
        if not (is_remote_alike and is_repeated_alike):
            # As with lists of different lengths: the whole container is one part.
            self._add_equality(place, is_remote_alike, is_repeated_alike)
            return
        remote, repeated = cast(_Children, remote), cast(_Children, repeated)
        for step in native:
            if step in remote:
                self.search(_Place(place.path + step, remote[step], native[step], repeated[step]))

    def _search_arrays(self, place: _Place) -> None:
        remote, native, repeated = place.values
        if not remote.shape == native.shape == repeated.shape:
            shapes = _Place(f"{place.path}.shape", remote.shape, native.shape, repeated.shape)
            self._add_equality(shapes, remote.shape == native.shape, repeated.shape == native.shape)
        elif native.dtype.kind not in _FLOAT_KINDS:
            # Integers have no tolerance, so two of the unequal elements suffice for a verdict: the first in
            # which both native runs agree, and the first in which they do not.
            unequal = remote != native
            for mask in (unequal & (repeated == native), unequal & (repeated != native)):
                if mask.any():
                    first_index = mask.argmax()
                    self.search(place.element(first_index))
        elif (remote != native).any():
            self._add_float_arrays(place)

    def _add_scalar(self, place: _Place, is_repeated_scalar: bool) -> None:
        """Adds a place whose native value is no container, and which the remote value does not equal."""
        native = place.native
        is_inexact = isinstance(native, numbers.Complex) and not isinstance(native, numbers.Rational)
        if is_inexact:
            self._add_floats(place)
        elif isinstance(native, str):
            # The command gets the texts, because it compares the numbers in them with a tolerance. False
            # marks a value of another type as unequal.
            self._add(place, {"values": [text if isinstance(text, str) else False for text in place.values]})
        else:
            is_reproducible = is_repeated_scalar and _equals(place.repeated, native)
            self._add_equality(place, is_remote_equal=False, is_repeated_equal=is_reproducible)

    def _add_equality(self, place: _Place, is_remote_equal: bool, is_repeated_equal: bool) -> None:
        """Adds a part that states only whether each of the three values equals the native one."""
        is_native_equal = True
        self._add(place, {"values": [is_remote_equal, is_native_equal, is_repeated_equal]})

    def _add_floats(self, place: _Place) -> None:
        """Adds single numbers, all as complex ones. A value that is no number is marked as unequal."""
        part: UnequalPart = {"values": [], "width": _float_width(place.native), "isComplex": True}
        for value in place.values:
            if isinstance(value, numbers.Complex):
                part["values"].append(self._store(struct.pack("dd", value.real, value.imag)))
            else:
                part["values"].append(False)
        self._add(place, part)

    def _add_float_arrays(self, place: _Place) -> None:
        is_complex = any(array.dtype.kind == "c" for array in place.values)
        # An array is stored only once, by `id`, because the repeated one is usually the native one.
        starts: dict[int, int] = {}
        for array in place.values:
            if id(array) not in starts:
                starts[id(array)] = self._store(array.astype(complex if is_complex else float).tobytes())
        part: UnequalPart = {
            "values": [starts[id(array)] for array in place.values],
            "width": _float_width(place.native),
            "isComplex": is_complex,
            "length": place.native.size,
        }
        self._add(place, part)

    def _add(self, place: _Place, part: UnequalPart) -> None:
        self.places.append(place)
        self.parts.append(part)

    def _store(self, doubles: bytes) -> int:
        """Appends floats, and returns the index of the first."""
        start = len(self.doubles) // _DOUBLE_BYTES
        self.doubles += doubles
        return start


def _can_pair(children: _Children | None, native: _Children, allows_other_keys: bool) -> bool:
    """Whether another run's value is a container whose children can be compared with the native ones."""
    if children is None:
        return False
    return allows_other_keys or children.keys() == native.keys()


def _may_gain_fields(value: _Value) -> bool:
    """
    Whether the value is a library's result, such as SciPy's `OptimizeResult`: a dict with attribute access.

    Its fields depend on the library's version, so only those that both sides have are compared.
    """
    return isinstance(value, dict) and hasattr(value, "__getattr__")


def _is_numeric_array(value: _Value) -> bool:
    """Whether the value is an unmasked NumPy array of booleans, integers, floats or complex numbers."""
    return is_a(value, "numpy", "ndarray") and value.dtype.kind in "biufc" and not hasattr(value, "mask")


def _float_width(value: _Value) -> int:
    """Returns the bytes of one float in a number or an array, on which the tolerance depends."""
    return min(getattr(value.real, "itemsize", _DOUBLE_BYTES), _DOUBLE_BYTES)


def _children(value: _Value) -> _Children | None:
    """
    Returns the contents of a container by the step that leads to each, such as `[3]`, or None for a scalar.

    An empty step stands for the same value in a simpler form, and adds nothing to the path.
    """
    if isinstance(value, Model):
        # A model's content is not compared, because it is a pickle, and those differ between platforms.
        return {}
    if isinstance(value, dict):
        entries = ((_portable(key), child) for key, child in value.items())
        return {f"[{key!r}]": child for key, child in entries if str(key) not in _TIMINGS}
    if isinstance(value, (list, tuple, collections.deque)) or is_a(value, "array", "array"):
        return {f"[{index}]": child for index, child in enumerate(value)}
    if is_a(value, "numpy", "ndarray") or is_a(value, "numpy", "void"):
        return {"": value.tolist()}
    if is_a(value, "pandas", "DataFrame"):
        columns = {f"[{_portable(name)!r}]": column.to_numpy() for name, column in value.items()}
        return {".index": value.index, **columns}
    if is_a(value, "pandas", "Series"):
        return {".index": value.index, ".values": value.to_numpy()}
    if is_a(value, "pandas", "Index") or is_a(value, "pandas.api.extensions", "ExtensionArray"):
        return {"": value.to_numpy()}
    package = type(value).__module__.partition(".")[0]
    if package == "scipy":
        # Of SciPy's objects, only sparse arrays and matrices get this far. Their formats are made the same.
        sparse = value.tocsr().sorted_indices()
        return {f".{name}": getattr(sparse, name) for name in ("shape", "indptr", "indices", "data")}
    # Timestamps, paths and the like have attributes, but are compared as a whole.
    if package in ("pandas", "pathlib") or isinstance(value, enum.Enum):
        return None
    if not hasattr(value, "__dict__") and not field_names(type(value)):
        return None
    attributes = getattr(value, "__dict__", None) or field_names(type(value))
    return {f".{name}": getattr(value, name) for name in attributes}


def _portable(key: _Value) -> object:
    """Removes the width of an integer and the last digits of a float, which depend on the platform."""
    if isinstance(key, tuple):
        return tuple(map(_portable, key))
    if isinstance(key, float):
        return float(f"{key:.10g}")
    if is_a(key, "numpy", "generic"):
        return key.item()
    return key


def _equals(value: object, native: object) -> bool:
    """Like `==`, but two NaNs are equal, and a comparison that raises `TypeError` counts as unequal."""
    with contextlib.suppress(TypeError):
        if value is native or value == native:
            return True
        # Only a NaN, or a missing time such as `pd.NaT`, differs from itself.
        return bool(value != value and native != native)  # noqa: PLR0124
    return False
