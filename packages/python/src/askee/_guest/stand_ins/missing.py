"""
Provides stand-ins for the modules that the runtime lacks, such as `ssl` and `fcntl`.

Many packages import these without needing them for a computation. With a stand-in, code can import the module
and mention its names, but calling one raises an error.

Code that is prepared for a failed import gets no stand-in, since its own fallback works better:

    try:
        import fcntl
    except ImportError:
        fcntl = None

`find_spec` recognizes this case from the bytecode on the stack. In other cases, `_Loader` makes the module.
"""

from __future__ import annotations

import dis
import sys
from collections.abc import Sequence
from importlib.machinery import BuiltinImporter, ModuleSpec, PathFinder
from types import FrameType, ModuleType
from typing import NoReturn

from .network import refuse as refuse_network

_RUNTIME_LIBRARY = "/usr/local/lib/python"
#: The prefixes of the modules that carry out an import for other code.
_IMPORT_MACHINERY = ("importlib", "_frozen_importlib", __package__)
#: The size of an instruction in bytecode. Its first byte is the opcode.
_INSTRUCTION_BYTES = 2
#: A stand-in's constants are 0, except for these, which packages use as a string or a tuple.
_SPECIAL_VALUES = {"OPENSSL_VERSION": "", "OPENSSL_VERSION_INFO": (0, 0, 0, 0, 0)}


def find_spec(name: str, path: Sequence[str] | None, is_incomplete: bool) -> ModuleSpec | None:
    """
    Returns the spec of a stand-in, or None to leave the import to the other finders.

    The package's import finder calls this directly, and only for the modules that the runtime lacks.

    :param is_incomplete: whether the runtime has the module's source, but not the compiled part that it
        needs, as with `ssl` and `_ssl`
    """
    if _has_real_module(name, path, is_incomplete):
        return None
    # Frame 0 is this function's, and frame 1 is the finder's.
    finders_caller = sys._getframe(2)
    if _has_fallback(finders_caller):
        return None
    return ModuleSpec(name, _Loader())  # type: ignore[arg-type]


def _has_real_module(name: str, path: Sequence[str] | None, is_incomplete: bool) -> bool:
    """Whether the task has a working module of this name, such as one that the researcher has sent."""
    spec = BuiltinImporter.find_spec(name) or PathFinder.find_spec(name, path)
    if spec is None:
        return False
    if is_incomplete:
        # The runtime's own `ssl.py` fails without `_ssl`, so only a module from elsewhere counts.
        return not str(spec.origin).startswith(_RUNTIME_LIBRARY)
    return True


def _has_fallback(frame: FrameType | None) -> bool:
    """
    Whether the code that asks for the module is prepared for its absence, in one of three ways.

    1. It only probes, with `importlib.util.find_spec("fcntl")`.
    2. Its own import is in a `try`, as in `try: import fcntl`.
    3. An outer import is in a `try`, as when `try: import a` runs `a.py`, which has `import fcntl`.
    """
    # Walks outward through the frames of the import machinery, to the code that has asked for the module.
    while frame is not None and _is_import_machinery(frame):
        is_probe = frame.f_globals.get("__name__") == "importlib.util"
        if is_probe:
            return True
        frame = frame.f_back
    if frame is None:
        return False
    return _is_in_try(frame) or _has_outer_import_in_try(frame.f_back)


def _has_outer_import_in_try(frame: FrameType | None) -> bool:
    """Whether this frame, or any of its callers, is executing an `import` statement within a `try`."""
    while frame is not None:
        if not _is_import_machinery(frame):
            is_importing = _opname(frame, frame.f_lasti) == "IMPORT_NAME"
            if is_importing and _is_in_try(frame):
                return True
        frame = frame.f_back
    return False


def _is_import_machinery(frame: FrameType) -> bool:
    module: str = frame.f_globals.get("__name__", "")
    return module.startswith(_IMPORT_MACHINERY)


def _is_in_try(frame: FrameType) -> bool:
    """
    Whether the frame's current instruction is within a `try` statement.

    Python has no documented way to ask this. Since 3.11, `dis` lists a code's exception handlers as
    `exception_entries`: each covers the instructions from `start` to `end`, and begins at `target`. Without
    that list, the answer is always no.
    """
    handlers = getattr(dis.Bytecode(frame.f_code), "exception_entries", ())
    for handler in handlers:
        # The ranges do not overlap, so at most one handler covers the current instruction, `f_lasti`.
        if handler.start <= frame.f_lasti < handler.end:
            return _is_handler_of_try(frame, handler.target)
    return False


def _is_handler_of_try(frame: FrameType, handler_offset: int) -> bool:
    """
    Tells the three kinds of exception handlers apart by their first two instructions.

    - The handler of a `try` starts with `PUSH_EXC_INFO`.
    - The handler of a `with` starts with `PUSH_EXC_INFO` too, but continues with `WITH_EXCEPT_START`.
    - The handler around a generator's body starts with another instruction.
    """
    first = _opname(frame, handler_offset)
    second = _opname(frame, handler_offset + _INSTRUCTION_BYTES)
    return first == "PUSH_EXC_INFO" and second != "WITH_EXCEPT_START"


def _opname(frame: FrameType, offset: int) -> str:
    return dis.opname[frame.f_code.co_code[offset]]


class _Loader:
    """Makes a stand-in module."""

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        def add_member(name: str) -> object:
            return vars(module).setdefault(name, _make_member(module.__name__, name))

        # The module starts empty, and creates each member when it is first used.
        vars(module)["__getattr__"] = add_member


def _make_member(module: str, name: str) -> object:
    """
    Returns the kind of object that the name's spelling suggests.

    `SSLError` becomes an exception, and `LOCK_EX` a constant. `TLSVersion` becomes a class and `flock` a
    function, which both raise when they are called. Names such as `__path__` raise `AttributeError`.
    """

    def fail(*args: object, **kwargs: object) -> NoReturn:
        if module == "ssl":
            refuse_network()
        raise OSError(f"{module}.{name} is not available in a task")

    if name.startswith("__"):
        raise AttributeError(name)
    if module == "ssl" and name.lower().endswith("context"):
        return _Context
    if name.lower().endswith("error"):
        # The equivalent of `class SSLError(OSError): pass`.
        return type(name, (OSError,), {"__module__": module})
    # Only the first word counts, because of constants such as `PROTOCOL_TLSv1`.
    first_word = name.partition("_")[0]
    if first_word.isupper():
        return _SPECIAL_VALUES.get(name, 0)
    if name[0].isupper():
        # The equivalent of `class TLSVersion(metaclass=_Constants): __init__ = fail`.
        return _Constants(name, (), {"__module__": module, "__init__": fail})
    return fail


class _Context:
    """An `ssl.SSLContext`. Packages configure one when they are imported, long before they connect."""

    options = verify_flags = 0
    wrap_socket = wrap_bio = refuse_network

    def __init__(self, *args: object, **kwargs: object) -> None:
        pass

    def __getattr__(self, name: str) -> object:
        """Methods such as `load_default_certs` do nothing, and settings such as `verify_mode` are None."""
        if name.startswith("_"):
            raise AttributeError(name)
        if name.startswith(("load_", "set_")):
            return lambda *args, **kwargs: None
        return None


class _Constants(type):
    """The metaclass of classes such as `ssl.TLSVersion`, so that `TLSVersion.TLSv1_2` and the like are 0."""

    def __getattr__(cls, name: str) -> int:
        if name[0].isupper():
            return 0
        raise AttributeError(name)
