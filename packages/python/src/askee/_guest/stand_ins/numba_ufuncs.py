"""
Runs the functions of `numba.vectorize` and `numba.guvectorize` in a Python loop.

The researcher's function is the *kernel*. `vectorize` calls it for each element. `guvectorize` calls it for
each block, and has a *layout* such as `(m,n),(n)->(m)`. That names the *core dimensions* of each input and
output: the last ones of its array, which make up a block. The other dimensions are broadcast and looped over.
"""

from __future__ import annotations

import functools
import re
from types import FunctionType

import numpy as np

from .numba_jit import Dispatcher
from .numba_types import Array, DType, Operand, Scalar, parse_signatures, select_signature
from .shared import Shared

#: The names of one array's core dimensions. A scalar has none.
_Dimensions = list[str]
_Shape = tuple[int, ...]


class _Layout:
    """The core dimensions of each input and of each output, parsed from text such as `(m,n),(n)->(m)`."""

    def __init__(self, text: str) -> None:
        inputs, _, outputs = text.partition("->")
        self.inputs = _parse_dimensions(inputs)
        self.outputs = _parse_dimensions(outputs)


class Ufunc(Shared):
    """What `numba.vectorize` returns, or with a layout `numba.guvectorize`."""

    def __init__(self, function: FunctionType, signatures: object = None, layout: str | None = None) -> None:
        functools.update_wrapper(self, function)
        self._kernel = Dispatcher(function)
        self._signatures = parse_signatures(signatures)
        self._layout = layout
        self._constructor_args = (function, signatures, layout)

    def __reduce__(self) -> tuple[object, ...]:
        return Ufunc, self._constructor_args

    def __call__(self, *args: Operand, out: Array | None = None) -> Operand:
        for argument in args:
            if type(argument).__module__.startswith("pandas"):
                # The result gets the class and the labels of the first pandas argument: `f(series, 2)` gives
                # a series with the same index. `_constructor` is pandas' name for the class of such a result.
                values = self(*map(np.asarray, args), out=out)
                return argument._constructor(values, *argument.axes)
        arrays = [np.asarray(argument) for argument in args]
        if out is not None:
            # As with NumPy's ufuncs, `out=` is the same as a further argument after the inputs.
            arrays.append(np.asarray(out))
        if self._layout is None:
            return self._map_elements(arrays)
        return self._map_blocks(arrays, _Layout(self._layout))

    def _map_elements(self, arrays: list[Array]) -> Operand:
        """Calls the kernel for each element of the inputs. `arrays` has the inputs, then any `out`."""
        input_count = self._kernel.py_func.__code__.co_argcount
        *input_dtypes, result_dtype = self._declared_dtypes(arrays[:input_count], input_count)
        inputs = [np.asarray(array, dtype) for array, dtype in zip(arrays, input_dtypes)]
        elements = np.broadcast(*inputs)
        values = [self._kernel(*args) for args in elements]
        result = _collect(values, result_dtype).reshape(elements.shape)
        if len(arrays) > input_count:
            out = arrays[input_count]
            out[...] = result
            return out
        return _unwrap_scalar(result)

    def _map_blocks(self, arrays: list[Array], layout: _Layout) -> Operand:
        """Calls the kernel for each block of the inputs. `arrays` has the inputs, then any outputs."""
        loop_shape, inputs, outputs = self._prepare_blocks(arrays, layout)
        operands = self._input_views(inputs, layout.inputs) + _output_views(outputs, layout.outputs)
        for index in np.ndindex(*loop_shape):
            # The kernel writes its results into the outputs' blocks.
            self._kernel(*(operand[index] for operand in operands))

        results = tuple(map(_unwrap_scalar, outputs))
        if not results:
            return None
        return results[0] if len(results) == 1 else results

    def _prepare_blocks(
        self, arrays: list[Array], layout: _Layout
    ) -> tuple[_Shape, list[Array], list[Array]]:
        """Returns the shape to loop over, the converted and broadcast inputs, and given or new outputs."""
        input_count = len(layout.inputs)
        given_inputs, outputs = arrays[:input_count], arrays[input_count:]
        dtypes = self._declared_dtypes(given_inputs, input_count + len(layout.outputs))
        converted = [np.asarray(array, dtype) for array, dtype in zip(given_inputs, dtypes)]
        loop_shape, input_shapes, output_shapes = _find_shapes(converted, layout)
        inputs = [_broadcast(array, shape) for array, shape in zip(converted, input_shapes)]
        if not outputs:
            outputs = [np.zeros(shape, dtype) for shape, dtype in zip(output_shapes, dtypes[input_count:])]
        return loop_shape, inputs, outputs

    def _declared_dtypes(self, inputs: list[Array], argument_count: int) -> list[DType | None]:
        """
        Returns the dtype of each of the kernel's arguments, and last that of its result.

        The dtypes come from the signature that fits the inputs best: `float64(int32, int32)` gives int32,
        int32 and float64. If no signature applies, each dtype is None, which leaves the choice to NumPy.
        """
        # The signature of a kernel for blocks also lists the outputs, which play no part in the choice.
        input_signatures = [
            signature._replace(args=signature.args[: len(inputs)]) for signature in self._signatures
        ]
        best = select_signature(input_signatures, inputs)
        if best is None:
            return [None] * (argument_count + 1)
        signature = self._signatures[input_signatures.index(best)]
        return [_element_dtype(declared) for declared in (*signature.args, signature.return_type)]

    def _input_views(self, inputs: list[Array], layout: list[_Dimensions]) -> list[Array]:
        """
        Returns the inputs in the shapes that the kernel's first signature expects.

        An input with the layout `()` has one number for each block. If the signature declares that input as
        `float64[:]` instead of `float64`, the kernel reads `x[0]`, so the input gets a last axis of length 1.
        """
        if not self._signatures:
            return inputs
        views = []
        for array, dimensions, declared in zip(inputs, layout, self._signatures[0].args):
            needs_axis = not dimensions and not isinstance(declared, Scalar)
            views.append(array[..., np.newaxis] if needs_axis else array)
        return views


def _output_views(outputs: list[Array], layout: list[_Dimensions]) -> list[Array]:
    """Gives each output with the layout `()` a last axis of length 1, so the kernel can set `out[0]`."""
    return [array if dimensions else array[..., np.newaxis] for array, dimensions in zip(outputs, layout)]


def _parse_dimensions(layout: str) -> list[_Dimensions]:
    """Parses one side of a layout: `(m,n),()` becomes `[["m", "n"], []]`."""
    groups = re.findall(r"\((.*?)\)", layout)
    return [re.findall(r"\w+", group) for group in groups]


def _find_shapes(inputs: list[Array], layout: _Layout) -> tuple[_Shape, list[_Shape], list[_Shape]]:
    """
    Returns the shape to loop over, and the full shapes of the inputs and of the outputs.

    With `(m,n),(n)->(m)`, inputs of (5, 2, 3) and (3,) give `(5,), [(5, 2, 3), (5, 3)], [(5, 2)]`.
    """
    loop_shapes = []
    core_sizes: dict[str, int] = {}
    for array, dimensions in zip(inputs, layout.inputs):
        first_core_axis = array.ndim - len(dimensions)
        loop_shapes.append(array.shape[:first_core_axis])
        core_sizes.update(zip(dimensions, array.shape[first_core_axis:]))
    loop_shape: _Shape = np.broadcast_shapes(*loop_shapes)

    def full_shape(dimensions: _Dimensions) -> _Shape:
        return loop_shape + tuple(core_sizes[name] for name in dimensions)

    return loop_shape, list(map(full_shape, layout.inputs)), list(map(full_shape, layout.outputs))


def _broadcast(array: Array, shape: _Shape) -> Array:
    # `broadcast_to` returns a read-only view, and a kernel may write to its input.
    return array if array.shape == shape else np.broadcast_to(array, shape)


def _collect(values: list[Operand], dtype: DType | None) -> Array:
    """Returns the kernel's results as an array."""
    if dtype is None:
        return np.array(values)
    return np.array(values, object).astype(dtype)


def _unwrap_scalar(array: Array) -> Operand:
    """Returns the element of an array without dimensions, and a view of any other array."""
    return array[()]


def _element_dtype(declared_type: object) -> DType | None:
    """Returns float64 for `float64` and for `float64[:]`, and None for a type without a dtype."""
    element = getattr(declared_type, "element", None)
    return getattr(element, "dtype", None)
