"""Changes the names of NumPy's integer types. startup.c embeds this file, and runs it in NumPy's import."""

import sys
from types import FrameType
from typing import Any

from numpy._core import multiarray, numerictypes  # type: ignore[attr-defined, import-not-found, unused-ignore]

#: In the order of the variables in startup.c.
OBJECTS_FOR_C = (
    *(OverflowError, None, (), "__file__", vars(multiarray) | vars(multiarray.ndarray)),
    *(multiarray.ndarray, int, bool, str, tuple, list, numerictypes.long, numerictypes.float64),
)
#: Each of these names means its first type to a library, and its second to the researcher's code.
_BY_AUTHOR = {
    "intp": (numerictypes.intp, numerictypes.int64),
    "long": (numerictypes.long, numerictypes.int64),
    "uintp": (numerictypes.uintp, numerictypes.uint64),
    "ulong": (numerictypes.ulong, numerictypes.uint64),
}
_ALIASES = {
    "int32": numerictypes.intc,
    "uint32": numerictypes.uintc,
    "int_": numerictypes.int64,
    "uint": numerictypes.uint64,
}

for _names in (vars(numerictypes), numerictypes.allTypes, numerictypes.sctypeDict):
    _names.update(_ALIASES)
numerictypes.sctypeDict["int"] = numerictypes.int64
_dtypes = vars(sys.modules["numpy.dtypes"])
_dtypes.update(Int32DType=_dtypes["IntDType"], UInt32DType=_dtypes["UIntDType"])


def _is_named_by_researcher(frame: FrameType, name: str) -> bool:
    """Cython has no frames, so the frame's own instruction must be the one that reads the name."""
    if str(frame.f_globals.get("__file__")).startswith("/usr/local/lib/python"):
        return False
    from _opcode_metadata import opmap  # type: ignore[import-not-found]

    code, at = frame.f_code.co_code, frame.f_lasti
    instruction, argument = code[at], code[at + 1]
    if code[at - 2] == opmap["EXTENDED_ARG"]:
        argument += 256 * code[at - 1]
    if instruction == opmap["LOAD_ATTR"]:
        return frame.f_code.co_names[argument >> 1] == name
    # The second is `from numpy import *`.
    return instruction in (opmap["IMPORT_FROM"], opmap["CALL_INTRINSIC_1"])


def finish_import() -> None:
    numpy = vars(sys.modules["numpy"])
    if "intp" not in numpy:
        # The module is being reloaded.
        return
    get_other, list_others = numpy["__getattr__"], numpy["__dir__"]

    def get_attribute(name: str) -> Any:
        if name not in _BY_AUTHOR:
            return get_other(name)
        return _BY_AUTHOR[name][_is_named_by_researcher(sys._getframe(1), name)]

    numpy.update(__getattr__=get_attribute, __dir__=lambda: [*list_others(), *_BY_AUTHOR])
    for name in _BY_AUTHOR:
        del numpy[name]

    files = vars(sys.modules["numpy.lib.format"])
    write_unchanged = files["write_array"]

    def write_array(fp: Any, array: Any, *args: Any, **options: Any) -> Any:
        """A file would turn a narrow array into one of int32."""
        wide = array.astype(numerictypes.int64) if array.dtype.char == "l" else array
        return write_unchanged(fp, wide, *args, **options)

    files["write_array"] = write_array
