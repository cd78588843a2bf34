"""
Rebuilds the exceptions and warnings that an answer describes.

The description comes from an untrusted volunteer. It can therefore choose only among harmless classes that
are already loaded, and none of their constructors runs. `codec.expect(value, kind)` guards each of its
fields: it returns the value, or raises `TypeError` if that has another type.

A description names the original class and its bases by keys, such as `numpy.linalg:LinAlgError`. The first
allowed class is used. A key is looked up in `classes`, which has the researcher's own classes that the job
has sent, and then in `_LIBRARIES`.
"""

import contextlib
import functools
import sys
from collections.abc import Callable, Iterator, Mapping
from typing import cast

from .._errors import RemoteError, escape_controls
from .._guest import codec
from .._guest.wire import ExceptionDescription, WarningDescription

#: The only built-in classes that an answer can choose. Others affect control flow, exit or read files.
_BUILTIN_EXCEPTIONS = {
    ArithmeticError,
    AssertionError,
    AttributeError,
    EOFError,
    FileExistsError,
    FileNotFoundError,
    FloatingPointError,
    ImportError,
    IndexError,
    KeyError,
    LookupError,
    MemoryError,
    ModuleNotFoundError,
    NameError,
    NotImplementedError,
    OSError,
    OverflowError,
    PermissionError,
    RecursionError,
    RuntimeError,
    TimeoutError,
    TypeError,
    UnboundLocalError,
    UnicodeError,
    ValueError,
    ZeroDivisionError,
}
#: The packages whose exception and warning classes an answer can choose, if this process has loaded them.
_LIBRARIES = (
    "builtins",
    "decimal",
    "json",
    "networkx",
    "numpy",
    "pandas",
    "patsy",
    "scipy",
    "sklearn",
    "statistics",
    "statsmodels",
    "sympy",
)
#: The attributes that built-in exceptions store outside of their `__dict__`.
_BUILTIN_ATTRIBUTES = ("args", "errno", "strerror", "filename")


def rebuild_exception(
    index: int, description: ExceptionDescription, classes: Mapping[str, type]
) -> RemoteError:
    """
    Returns an error that is also an instance of the original class, or of its closest allowed base.

    :param index: the position of the item, for the message
    :param classes: the researcher's classes, by their keys
    """
    summary = printable(description["summary"])
    traceback = printable(description["traceback"])
    message = f"{summary}\n\nFor item {index}, at the volunteer:\n{traceback.rstrip()}"
    base: type | None = next(_allowed_classes(description["bases"], classes), None)
    if base is None:
        error = RemoteError("task/exception", message)
    else:
        error = _remote_subclass(base)(message)
        _restore_attributes(error, base, description["attributes"], classes)
    # Set last, in case the original exception has its own attribute named `traceback`.
    vars(error)["traceback"] = traceback
    return error


def _restore_attributes(
    error: RemoteError, base: type, attributes: object, classes: Mapping[str, type]
) -> None:
    """Decodes the attributes of the original exception, and sets those that can be set."""
    for name, encoded in codec.expect(attributes, dict).items():
        # The attribute may be read-only, or its value may need a package that is not installed.
        with contextlib.suppress(AttributeError, ImportError):
            _set_attribute(error, base, name, codec.loads(codec.expect(encoded, bytes), classes))


def _set_attribute(error: RemoteError, base: type, name: str, value: object) -> None:
    """Sets an attribute without running a setter. Ignores one that an answer may not set."""
    if _is_stored_by_builtin(base, name):
        if name == "args":
            codec.expect(value, tuple)
        object.__setattr__(error, name, value)
    elif codec.may_set(type(error), name):
        vars(error)[name] = value


def _is_stored_by_builtin(base: type, name: str) -> bool:
    """Whether an attribute, such as `errno`, is a built-in one that the class `base` has left as it is."""
    if name not in _BUILTIN_ATTRIBUTES:
        return False
    # If the class defines `errno` as a property, assigning to it would run the class's own setter.
    return not isinstance(getattr(base, name, None), property)


def rebuild_warning(description: WarningDescription, classes: Mapping[str, type]) -> tuple[Warning, str, int]:
    """Returns a warning, a file name such as `<model.py>`, and a line number."""
    allowed = _allowed_classes(description.bases, classes)
    category = next((kind for kind in allowed if issubclass(kind, Warning)), UserWarning)
    warning = _create_warning(category, printable(description.message))
    base_name = printable(description.filename).rpartition("/")[2]
    # The line must fit into a C integer.
    line = codec.expect(description.line, int) % 2**31
    # Python prints a line of the file that a warning names, unless the name is in angle brackets.
    return warning, f"<{base_name}>", line


def _create_warning(category: type[Warning], message: str) -> Warning:
    """Returns an instance of the category that shows the message, without running its constructor."""
    has_default_str = category.__str__ is Warning.__str__
    if has_default_str:
        return Warning.__new__(category, message)
    # The category's own `__str__` may need attributes that only its constructor sets. The remote subclass
    # replaces that method by one that returns the message.
    base: type = category
    return cast(Warning, _remote_subclass(base)(message))


def _allowed_classes(keys: tuple[str, ...], classes: Mapping[str, type]) -> Iterator[type[Exception]]:
    """Yields the exception classes among `keys` that an answer may choose."""
    for key in codec.expect(keys, tuple):
        kind = classes.get(codec.expect(key, str)) or _find_in_library(key)
        if isinstance(kind, type) and issubclass(kind, Exception) and _is_harmless(kind):
            yield kind


def _find_in_library(key: str) -> object:
    """Looks up a key such as `numpy.linalg:LinAlgError`, without importing anything."""
    module, _, name = key.partition(":")
    if module.partition(".")[0] in _LIBRARIES and module in sys.modules:
        return vars(sys.modules[module]).get(name)
    return None


def _is_harmless(kind: type[Exception]) -> bool:
    """Whether a class can be combined with `RemoteError`, and all of its built-in bases are allowed."""
    if kind is Exception:
        # It would add nothing, because `RemoteError` is an `Exception` already.
        return False
    if hasattr(kind, "__del__"):
        # The finalizer would run with attributes that a volunteer has chosen.
        return False
    # `Exception.__mro__` has the bases that all exceptions share: `Exception`, `BaseException` and `object`.
    builtin_bases = [
        base for base in kind.__mro__ if base.__module__ == "builtins" and base not in Exception.__mro__
    ]
    return all(base in _BUILTIN_EXCEPTIONS or issubclass(base, Warning) for base in builtin_bases)


@functools.cache
def _remote_subclass(base: type) -> Callable[[str], RemoteError]:
    """Returns a subclass of `RemoteError` and `base` that takes only a message, and shows it unchanged."""

    def initialize(error: RemoteError, message: str) -> None:
        # An answer cannot overwrite `_text_`, because `codec.may_set` refuses names of this form.
        vars(error).update(code="task/exception", _text_=message)

    members = {"__module__": "askee.remote", "__init__": initialize, "__str__": lambda error: error._text_}
    return type(base.__name__, (RemoteError, base), members)


def printable(text: object) -> str:
    """Returns a volunteer's text with its control characters escaped. Raises `TypeError` for other values."""
    return escape_controls(codec.expect(text, str))
