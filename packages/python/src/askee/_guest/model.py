"""Defines `askee.Model` for the client and for tasks. It travels as a pickle that only the sandbox loads."""

from __future__ import annotations

import io
import pickle
import sys
from typing import Any

#: The first byte of data that zlib, gzip, bzip2, xz, LZMA or LZ4 has compressed. Mistaking a plain pickle for
#: compressed data does no harm, because joblib reads plain pickles too.
_COMPRESSED = (b"x", b"\x1f", b"B", b"\xfd", b"]", b"\x04")


class Model:
    """
    A fitted model that a function can return: `return askee.Model(forest.fit(X, y))`.

    A volunteer's pickle could run any code, so it is loaded only in the sandbox. `predict` and `call` start
    a sandbox on this machine, and a function that gets the model can use it on volunteers' computers.
    """

    __slots__ = ("_pickled",)

    def __init__(self, fitted: object) -> None:
        self._pickled = pickle.dumps(fitted, protocol=4)

    @staticmethod
    def from_bytes(content: bytes) -> Model:
        """
        Wraps a pickle without loading it.

        :param content: the result of `bytes(model)`, or what a task wrote with `pickle.dump` or `joblib.dump`
        """
        model = object.__new__(Model)
        model._pickled = content
        return model

    def __bytes__(self) -> bytes:
        return self._pickled

    def __repr__(self) -> str:
        return f"<askee.Model of {len(self._pickled)} bytes>"

    def load(self) -> Any:
        """Returns the fitted object in a task. Raises `PermissionError` anywhere else."""
        if sys.platform != "wasi":
            raise PermissionError(
                "an askee.Model is loaded only in the sandbox. "
                "Use its predict() or call(), or pass it to askee.map"
            )
        # joblib may compress its pickle, and stores arrays between the pickle's instructions.
        if self._pickled.startswith(_COMPRESSED) or b"joblib.numpy_pickle" in self._pickled:
            import joblib

            return joblib.load(io.BytesIO(self._pickled))
        return pickle.loads(self._pickled)

    def predict(self, samples: Any) -> Any:
        """Calls the fitted object's `predict` in the sandbox."""
        return self.call("predict", samples)

    def call(self, method: str, /, *args: Any, **kwargs: Any) -> Any:
        """Calls a method of the fitted object in the sandbox, as in `model.call("predict_proba", X)`."""
        starmap = getattr(sys.modules["askee"], "starmap", None)
        if starmap is None:
            # Only the client's `askee` has `starmap`, so this is already a task, or a task's native run.
            return _call(self, method, args, kwargs)
        # On the client, a local job of one call loads the model in the sandbox.
        results = starmap(_call, [(self, method, args, kwargs)], local=True, compare="off", progress=False)
        (value,) = results.values()
        return value


def _call(model: Model, method: str, args: tuple[object, ...], kwargs: dict[str, object]) -> object:
    return getattr(model.load(), method)(*args, **kwargs)
