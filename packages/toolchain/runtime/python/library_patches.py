"""Adapts the libraries when their Python code is imported. startup.c embeds this file."""

import functools
import gc
import sys
from collections.abc import Callable
from typing import Any

Names = dict[str, Any]

_MAX_NARROW = 2**31 - 1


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


def _members(kind: type) -> Names:
    """Returns the writable dict of a class, even of a compiled one. Use it before the class is used."""
    members: Names = gc.get_referents(vars(kind))[0]
    return members


def _patch_choice(names: Names) -> None:
    """`Generator.choice` counts in the narrow type when it draws without replacement."""
    members, numpy = _members(names["Generator"]), sys.modules["numpy"]
    original = members["choice"]

    @functools.wraps(original)
    def choice(
        self: Any,
        a: Any,
        size: Any = None,
        replace: Any = True,
        p: Any = None,
        axis: Any = 0,
        shuffle: Any = True,
    ) -> Any:
        if replace or p is not None or not isinstance(a, (int, numpy.integer)) or a <= _MAX_NARROW:
            return original(self, a, size, replace, p, axis, shuffle)
        count = 1 if size is None else int(numpy.prod(size))
        # R. W. Floyd's sampling, and then a Fisher-Yates shuffle, with the same draws as natively.
        chosen: dict[int, None] = {}
        for limit in range(int(a) - count, int(a)):
            draw = int(self.integers(limit + 1))
            chosen[limit if draw in chosen else draw] = None
        sample = list(chosen)
        for last in range(count - 1, 0, -1) if shuffle else ():
            other = self.integers(last + 1)
            sample[last], sample[other] = sample[other], sample[last]
        return sample[0] if size is None else numpy.array(sample, "int64").reshape(size)

    members["choice"] = choice


def _patch_neighbor_counts(names: Names) -> None:
    """SciPy counts pairs in the narrow type, but sums their weights as floats."""
    members, numpy = _members(names["cKDTree"]), sys.modules["numpy"]
    original = members["count_neighbors"]

    @functools.wraps(original)
    def count_neighbors(
        self: Any, other: Any, r: Any, p: Any = 2.0, weights: Any = None, cumulative: Any = True
    ) -> Any:
        is_unweighted = weights is None or (
            isinstance(weights, tuple) and all(one is None for one in weights)
        )
        if not is_unweighted or self.n * other.n <= _MAX_NARROW:
            return original(self, other, r, p, weights, cumulative)
        counts = original(self, other, r, p, (numpy.ones(self.n), numpy.ones(other.n)), cumulative)
        return counts.astype("int64") if numpy.ndim(counts) else int(counts)

    members["count_neighbors"] = count_neighbors


def _patch_correlations(names: Names) -> None:
    """scikit-learn counts pairs in the narrow type, so it gets only a part of the points at a time."""

    def two_point_correlation(self: Any, X: Any, r: Any, dualtree: Any = False) -> Any:
        count = super(kind_of(self), self).two_point_correlation
        step = _MAX_NARROW // len(self.data)
        return sum(
            _widen(count(X[start : start + step], r, dualtree)) for start in range(0, len(X) or 1, step)
        )

    def kind_of(tree: object) -> Any:
        return names["KDTree"] if isinstance(tree, names["KDTree"]) else names["BallTree"]

    names["KDTree"].two_point_correlation = names["BallTree"].two_point_correlation = two_point_correlation


def _patch_tree_nodes(names: Names) -> None:
    """Cython describes the intp fields of a tree's nodes as int32."""
    members, narrow = _members(names["Tree"]), sys.modules["numpy._core.numerictypes"].long

    def view_as_narrow(field: Any) -> property:
        return property(lambda tree: field.__get__(tree).view(narrow))

    for name in ("children_left", "children_right", "feature", "n_node_samples"):
        members[name] = view_as_narrow(members[name])


_PATCHES = {
    "numpy.random._pickle": _patch_choice,
    "pandas.core.construction": _patch_columns,
    "pandas.core.dtypes.cast": _patch_promotion,
    "pandas.core.internals.blocks": _patch_blocks,
    "scipy.linalg._decomp_qz": _patch_precisions,
    "scipy.linalg._decomp_schur": _patch_precisions,
    "scipy.sparse._sputils": _patch_sparse_types,
    "scipy.spatial._kdtree": _patch_neighbor_counts,
    "sklearn.neighbors._base": _patch_correlations,
    "sklearn.tree._classes": _patch_tree_nodes,
}


_PATH_FINDER = sys.modules["_frozen_importlib_external"].PathFinder


class _PatchingImporter:
    """Loads each module above from the runtime's archive, and patches it before another module uses it."""

    def find_spec(self, name: str, path: Any, target: object = None) -> Any:
        if name not in _PATCHES:
            return None
        spec = _PATH_FINDER.find_spec(name, path)
        spec.loader_state, spec.loader = spec.loader, self
        return spec

    def create_module(self, spec: object) -> None:
        return None

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = module.__spec__.loader_state
        module.__loader__.exec_module(module)
        _PATCHES[module.__name__](vars(module))


# Other hooks must still see these imports.
sys.meta_path.insert(sys.meta_path.index(_PATH_FINDER), _PatchingImporter())
