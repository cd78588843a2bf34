"""Adapts SciPy's and pandas' Python code when it is imported. startup.c embeds this file."""

import functools
import sys
from collections.abc import Callable
from typing import Any

Names = dict[str, Any]


def _widen(value: Any) -> Any:
    is_narrow = isinstance(value, sys.modules["numpy"].ndarray) and value.dtype.char == "l"
    return value.astype("int64") if is_narrow else value


def _widen_result(function: Callable[..., Any]) -> Callable[..., Any]:
    return functools.wraps(function)(lambda *args, **options: _widen(function(*args, **options)))


def _widen_first_argument(function: Callable[..., Any]) -> Callable[..., Any]:
    def wrapper(*args: Any, **options: Any) -> Any:
        return function(*map(_widen, args[:1]), *args[1:], **options)

    return functools.wraps(function)(wrapper)


def _patch_columns(names: Names) -> None:
    """Widens the narrow arrays that become a Series, a column or an Index. pandas takes them for int32."""
    names["sanitize_array"] = _widen_result(names["sanitize_array"])
    names["array"] = _widen_first_argument(names["array"])


def _patch_blocks(names: Names) -> None:
    """Does the same for what pandas computes itself, such as the sums of booleans."""
    names["maybe_coerce_values"] = _widen_result(names["maybe_coerce_values"])


def _patch_sparse_types(names: Names) -> None:
    """The type of a sparse product would be int32 if its other factor is narrow."""
    upcast, numpy = names["upcast"], sys.modules["numpy"]
    names["upcast"] = lambda *types: upcast(*("q" if numpy.dtype(one).char == "l" else one for one in types))


def _patch_promotion(names: Names) -> None:
    """The narrow type equals int32, so this cache would return one for the other."""
    promote = names["_maybe_promote_cached"]
    names["_maybe_promote_cached"] = lambda dtype, value, key: promote(dtype, value, (key, dtype.type))


def _patch_precisions(names: Names) -> None:
    """SciPy knows int64 only as "l", and would decompose a matrix of "q" in single precision."""
    names.get("_double_precision", []).append("q")
    for table in (names.get("_array_kind"), names.get("_array_precision")):
        if table is not None:
            table["q"] = table["l"]


_PATCHES = {
    "pandas.core.construction": _patch_columns,
    "pandas.core.dtypes.cast": _patch_promotion,
    "pandas.core.internals.blocks": _patch_blocks,
    "scipy.linalg._decomp_qz": _patch_precisions,
    "scipy.linalg._decomp_schur": _patch_precisions,
    "scipy.sparse._sputils": _patch_sparse_types,
}


class _PatchingImporter:
    """Loads each module above from the runtime's archive, and patches it before another module uses it."""

    def find_spec(self, name: str, path: Any, target: object = None) -> Any:
        if name not in _PATCHES:
            return None
        spec = sys.modules["_frozen_importlib_external"].PathFinder.find_spec(name, path)
        spec.loader_state, spec.loader = spec.loader, self
        return spec

    def create_module(self, spec: object) -> None:
        return None

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = module.__spec__.loader_state
        module.__loader__.exec_module(module)
        _PATCHES[module.__name__](vars(module))


sys.meta_path.insert(0, _PatchingImporter())
