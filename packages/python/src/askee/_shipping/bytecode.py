"""
Reads and compares compiled code.

It tells which globals a function reads, so that they can be sent with it, and whether a source text that was
compiled again yields the loaded function.
"""

import bisect
import dis
import functools
import inspect
from collections.abc import Iterator
from types import CodeType

#: Instructions that depend on the code around a function, and not on what it does.
_PADDING_INSTRUCTIONS = ("NOP", "PUSH_NULL", "EXTENDED_ARG")
_GLOBAL_READS = ("LOAD_GLOBAL", "LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS")
_SIGNATURE_FLAGS = inspect.CO_VARARGS | inspect.CO_VARKEYWORDS | inspect.CO_COROUTINE


def codes_in(code: CodeType) -> Iterator[CodeType]:
    """Yields a code object and all code objects nested in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from codes_in(constant)


@functools.lru_cache(maxsize=1024)
def global_names(code: CodeType) -> list[str]:
    """Returns the global variables that the code itself reads, in order."""
    reads = [instruction for instruction in dis.get_instructions(code) if instruction.opname in _GLOBAL_READS]
    return list(dict.fromkeys(read.argval for read in reads))


def behaves_alike(first: CodeType, second: CodeType) -> bool:
    """Whether two functions have the same parameters and instructions, wherever each was defined."""
    return first == second or _behavior(first) == _behavior(second)


@functools.lru_cache(maxsize=1024)
def _behavior(code: CodeType) -> object:
    """
    Returns a value for comparing what functions do.

    It has no line numbers, and none of the optimizations that depend on the code around a function.
    """
    instructions = [
        instruction
        for instruction in dis.get_instructions(code)
        if instruction.opname not in _PADDING_INSTRUCTIONS
    ]
    offsets = [instruction.offset for instruction in instructions]
    steps = []
    for instruction in instructions:
        operand: object
        if instruction.opcode in dis.hasjrel or instruction.opcode in dis.hasjabs:
            # The padding shifts a jump's target, so the operand is that target's position in the list.
            operand = bisect.bisect_left(offsets, instruction.argval)
        elif instruction.opcode in dis.hasconst:
            operand = _comparable(instruction.argval)
        else:
            operand = instruction.argval
        # `np.sum(x)` may use `LOAD_METHOD` or `LOAD_ATTR`, depending on whether the same text imports `np`.
        operation = instruction.opname.replace("LOAD_METHOD", "LOAD_ATTR")
        steps.append((operation, operand))
    parameter_counts = code.co_posonlyargcount, code.co_argcount, code.co_kwonlyargcount
    return code.co_varnames, parameter_counts, code.co_flags & _SIGNATURE_FLAGS, steps


def _comparable(constant: object) -> object:
    """Returns a value that tells apart equal constants, such as 1 and 1.0."""
    if isinstance(constant, CodeType):
        return _behavior(constant)
    if isinstance(constant, tuple):
        return tuple(map(_comparable, constant))
    if isinstance(constant, str):
        # A nested definition's qualified name depends on the place: `outer.<locals>.f` counts as `f`.
        return constant.rpartition(".<locals>.")[2]
    if isinstance(constant, (float, complex)):
        # Unlike the number, its `repr` tells 0.0 from -0.0, and makes NaN equal to NaN.
        return type(constant), repr(constant)
    return type(constant), constant
