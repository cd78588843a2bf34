"""
Encodes and decodes NumPy, pandas and SciPy values for `codec`, in a format that all their versions share.

This module handles SciPy's sparse matrices, and delegates the rest to `codec_numpy` and `codec_pandas`.
Importing it imports NumPy, but neither SciPy nor pandas.
"""

from __future__ import annotations

import sys
from types import ModuleType

import numpy as np

from . import codec_numpy, codec_pandas
from .codec_base import Builder, Node, NodeEncoder, UserValue, expect
from .codec_numpy import expect_array

#: A CSC matrix (compressed columns) travels as it is, and any other as CSR (compressed rows). Decoding
#: converts CSR back to these formats only. Others, such as `dia`, could need far more memory than was sent.
_RESTORED_FORMATS = ("coo", "lil", "dok")


def encode_science(encoder: NodeEncoder, value: object) -> Node | None:
    """Encodes a NumPy, pandas or SciPy value. Returns None if its type is not supported."""
    node = codec_numpy.encode_numpy(encoder, value)
    if node is not None:
        return node
    sparse = sys.modules.get("scipy.sparse")
    if sparse is not None and sparse.issparse(value):
        return _encode_sparse(encoder, sparse, value)
    if "pandas" in sys.modules:
        return codec_pandas.encode_pandas(encoder, value)
    return None


def _encode_sparse(encoder: NodeEncoder, sparse: ModuleType, matrix: UserValue) -> Node:
    """Encodes a sparse matrix or array as compressed rows or columns, with the name of its own format."""
    compressed = matrix if matrix.format == "csc" else matrix.tocsr()
    interface = "matrix" if isinstance(matrix, sparse.spmatrix) else "array"
    class_name = f"{compressed.format}_{interface}"
    shape = tuple(map(int, compressed.shape))
    return encoder.node(
        "sparse", class_name, shape, compressed.data, compressed.indices, compressed.indptr, matrix.format
    )


def _build_sparse(
    class_name: object,
    shape: object,
    data: object,
    indices: object,
    index_pointers: object,
    original_format: object = "csr",
) -> object:
    """Creates a matrix from the untrusted fields that `_encode_sparse` lists. Raises if they are invalid."""
    from scipy import sparse

    # SciPy's compiled code would read out of bounds if the pointers decreased. `check_format` below misses
    # a decrease if the last pointer is zero, as in `[0, 5, 0]`.
    pointers = expect_array(index_pointers)
    if np.any(pointers[1:] < pointers[:-1]):
        raise ValueError("the index pointers decrease")

    allowed = (sparse.csr_array, sparse.csc_array, sparse.csr_matrix, sparse.csc_matrix)
    classes = {kind.__name__: kind for kind in allowed}
    kind = classes[class_name]
    matrix = kind((expect_array(data), expect_array(indices), pointers), shape=expect(shape, tuple))
    matrix.check_format(full_check=True)
    if matrix.format == "csr" and expect(original_format, str) in _RESTORED_FORMATS:
        return matrix.asformat(original_format)
    return matrix


#: The function that decodes each type tag.
BUILDERS: dict[str, Builder] = {**codec_numpy.BUILDERS, **codec_pandas.BUILDERS, "sparse": _build_sparse}
