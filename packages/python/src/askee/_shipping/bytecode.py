"""Reads, compares and packs compiled code."""

import bisect
import dis
import functools
import inspect
import marshal
from collections.abc import Iterator
from types import CodeType

#: Instructions that depend on the layout of the text or on the code around a function.
_PADDING = ("NOP", "PUSH_NULL", "EXTENDED_ARG", "NOT_TAKEN")
#: Flags that depend on the code around a function.
_NESTING_FLAGS = inspect.CO_NESTED | inspect.CO_METHOD
#: The members in which the body of a class stores its own place.
_PLACE_MEMBERS = ("__firstlineno__", "__qualname__")
#: The arguments of `CodeType`, in order.
_CODE_FIELDS = (
    *("argcount", "posonlyargcount", "kwonlyargcount", "nlocals", "stacksize", "flags", "code", "consts"),
    *("names", "varnames", "filename", "name", "qualname", "firstlineno", "linetable", "exceptiontable"),
    *("freevars", "cellvars"),
)


def codes_in(code: CodeType) -> Iterator[CodeType]:
    """Yields a code object and all code objects nested in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from codes_in(constant)


@functools.lru_cache(maxsize=1024)
def global_names(code: CodeType) -> list[str]:
    """Returns the global variables that the code itself reads, in order."""
    reads = ("LOAD_GLOBAL", "LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS")
    return list(dict.fromkeys(step.argval for step in dis.get_instructions(code) if step.opname in reads))


def imported_names(code: CodeType) -> Iterator[str]:
    """Yields what the code itself imports. `from a import b` yields `a` and `a.b`."""
    module = ""
    for step in dis.get_instructions(code):
        if step.opname == "IMPORT_NAME" and (module := step.argval):
            yield module
        elif step.opname == "IMPORT_FROM" and module:
            yield f"{module}.{step.argval}"


@functools.lru_cache(maxsize=1024)
def behavior(code: CodeType) -> str:
    """Describes what code does, without its file, its line numbers or the names of the code around it."""
    listing = dis.Bytecode(code)
    steps = [step for step in listing if step.opname not in _PADDING]
    # The padding shifts the offsets, so a target is described by its position among `steps`.
    position = functools.partial(bisect.bisect_left, [step.offset for step in steps])
    instructions = []
    for step, following in zip(steps, [*steps[1:], steps[0]]):
        if not (following.opname == "STORE_NAME" and following.argval in _PLACE_MEMBERS):
            operand = step.argval if step.jump_target is None else position(step.jump_target)
            instructions.append((step.opname, _describe_operand(operand)))
    entries = listing.exception_entries  # type: ignore[attr-defined]
    handlers = [(position(entry.start), position(entry.end), position(entry.target)) for entry in entries]
    counts = code.co_posonlyargcount, code.co_argcount, code.co_kwonlyargcount
    docstring = code.co_consts[0] if code.co_flags & inspect.CO_HAS_DOCSTRING else None
    flags = code.co_flags & ~_NESTING_FLAGS
    return ascii((code.co_varnames, code.co_freevars, counts, flags, docstring, instructions, handlers))


def _describe_operand(operand: object) -> object:
    """Returns a value whose `ascii()` is the same in every process."""
    match operand:
        case CodeType():
            return "code", behavior(operand)
        case tuple():
            return [_describe_operand(part) for part in operand]
        case frozenset():
            return "set", sorted(ascii(_describe_operand(part)) for part in operand)
        case int():
            # Python refuses to print a very long integer in decimal.
            return type(operand), hex(operand)
    return operand


def pack_code(code: CodeType, filename: str) -> bytes:
    """Returns the input of `rebuild.unpack_code`. Unlike `marshal.dumps(code)`, it is equal in every run."""
    return _dump(_to_lists(code, filename))


def _to_lists(constant: object, filename: str) -> object:
    """Replaces code, sets and slices by lists that start with a tag. No constant is a list itself."""
    match constant:
        case CodeType():
            renamed = constant.replace(co_filename=filename)
            return ["code", *(_to_lists(getattr(renamed, f"co_{name}"), filename) for name in _CODE_FIELDS)]
        case frozenset():
            return ["set", *sorted((_to_lists(part, filename) for part in constant), key=_dump)]
        case slice():
            return ["slice", constant.start, constant.stop, constant.step]
        case tuple():
            return tuple(_to_lists(part, filename) for part in constant)
    return constant


def _dump(value: object) -> bytes:
    # Version 2 of the format does not record which objects are shared or interned.
    return marshal.dumps(value, 2)  # type: ignore[arg-type]
