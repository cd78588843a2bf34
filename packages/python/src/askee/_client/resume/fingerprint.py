"""Digests of calls and files that stay the same from one run of a script to the next, unless the work changes."""

from __future__ import annotations

import ast
import contextlib
import functools
import hashlib
import io
import types
from pathlib import Path
from typing import Any

from ..._guest.state import CACHED_FUNCTION
from ..._shipping.files import Files, state_of
from ..._shipping.shipment import Call, CallPickler, Shipment
from ..._shipping.source import Source
from ..runtime import Runtime
from .generation import identify_guest, identify_remade_estimators

_ATOMS = (int, float, bool, str, bytes, type(None))
#: A container from this length on is digested once, however many calls refer to it. Text may be 16 times as long.
_LARGE_LENGTH = 64


def digest_of(*parts: Any) -> str:
    """Returns the digest of plain values."""
    return hashlib.sha256(ascii(parts).encode()).hexdigest()[:32]


def digest_files(files: Files, remakes_estimators: bool = False) -> str:
    """Returns the digest of the files' paths and contents."""
    digests = {
        path: _digest_file(one, state_of(one)) if isinstance(one, Path) else state_of(one)
        for path, one in files.items()
    }
    if remakes_estimators:
        digests.update(identify_remade_estimators())
    return digest_of(sorted(digests.items()))


@functools.lru_cache(maxsize=2**16)
def _digest_file(path: Path, _state: Any) -> str:
    digest = hashlib.sha256()
    with path.open("rb") as file:
        while piece := file.read(2**20):
            digest.update(piece)
    return digest.hexdigest()


def digest_runtime(runtime: Runtime, with_paths: bool = True) -> str:
    """
    Returns the digest of the interpreter, its library and the generation of Askee's code in the sandbox.

    :param with_paths: whether the place of a custom runtime counts. Without it, the digest is the same on other computers
    """
    if runtime.options:
        content = _digest_custom_runtime(Path(runtime.options[-1]), with_paths)
    else:
        # The default runtime is pinned, and the folder of its snapshots has its version.
        content = Path(runtime.snapshots or "").name
    return digest_of(content, runtime.args, runtime.env, runtime.packages, identify_guest())


@functools.cache
def _digest_custom_runtime(path: Path, with_paths: bool) -> str:
    """Covers the places of `findRuntime` in packages/jobs/src/python/runtime.ts."""
    folder = path if path.is_dir() else path.parent
    home = folder.parent if folder.name == "bin" else folder
    places = [
        (folder, "python*.wasm"),
        (folder, "python*.zip"),
        (folder, "bin/python*"),
        (home, "lib/**/*"),
        (home, "usr/local/lib/**/*"),
    ]
    files = filter(Path.is_file, [path, *(file for root, pattern in places for file in root.glob(pattern))])
    return digest_files(
        {str(file) if with_paths else file.relative_to(home).as_posix(): file for file in files}
    )


class CallDigests:
    """Digests calls that `shipment` has packed. Unlike their pickles, the digests ignore comments, line numbers and the order of sets."""

    def __init__(self, shipment: Shipment, calls: list[Call]) -> None:
        self._shipment, self._calls = shipment, calls
        #: Each shared value and its digest, by `id`. Holding the value prevents the reuse of its id.
        self._shared: dict[int, tuple[Any, bytes]] = {}

    def of_call(self, call: Call) -> str:
        function, args, kwargs = call
        if not kwargs and all(
            (type(one) is int and one.bit_length() < 1000) or (type(one) is str and not _is_large(one))
            for one in args
        ):
            return digest_of(self.of_shared(function), args)
        file = io.BytesIO()
        _Canonical(file, self._shipment, self._calls, self).dump((args, kwargs))
        return digest_of(self.of_shared(function), hashlib.sha256(file.getbuffer()).digest())

    def of_shared(self, value: Any) -> bytes:
        """Returns the digest of a value, with the variables of the researcher's modules that its code uses."""
        if id(value) not in self._shared:
            file = io.BytesIO()
            pickler = _Canonical(file, self._shipment, self._calls, None)
            self._shipment.dump(pickler, value)
            self._shared[id(value)] = value, hashlib.sha256(file.getbuffer()).digest()
        return self._shared[id(value)][1]


class _Canonical(CallPickler):
    def __init__(
        self, file: io.BytesIO, shipment: Shipment, calls: list[Call], digests: CallDigests | None
    ) -> None:
        """:param digests: supplies the digests that stand for code and large values. None pickles those in full"""
        super().__init__(file, shipment, calls)
        self._digests = digests
        #: Numbers the values that digests stand for, because a call can distinguish one object from two equal ones.
        self._seen: dict[int, int] = {}

    def persistent_id(self, value: Any) -> bytes | None:
        kind = type(value)
        if kind is int or kind is float:
            return None
        if self._digests is not None and (
            isinstance(value, (types.FunctionType, type, CACHED_FUNCTION)) or _is_large(value)
        ):
            number = 0 if kind in _ATOMS else self._seen.setdefault(id(value), len(self._seen))
            return b"%d:%b" % (number, self._digests.of_shared(value))
        if kind is str:
            # A pickle shows whether equal strings are one object, which depends on cached bytecode.
            return b"text:%b" % value.encode(errors="surrogatepass")
        if kind in (set, frozenset) and all(map(_is_plain, value)):
            return f"{kind.__name__}:{sorted(map(ascii, value))}".encode()
        return None

    def _locate(self, source: Source) -> tuple[Any, ...]:
        # Generated formulas can be nested too deeply to dump.
        with contextlib.suppress(RecursionError, ValueError):
            return (_dump(source.node),)
        return super()._locate(source)


_dump = functools.lru_cache(maxsize=256)(ast.dump)


def _is_large(value: Any) -> bool:
    if type(value) in (str, bytes, bytearray):
        return len(value) >= 16 * _LARGE_LENGTH
    if type(value) in (list, tuple, dict, set, frozenset):
        return len(value) >= _LARGE_LENGTH
    return type(value).__module__.partition(".")[0] in ("numpy", "pandas", "scipy") and bool(
        getattr(value, "shape", ())
    )


def _is_plain(value: Any) -> bool:
    if type(value) is int:
        # Python refuses to print a very long integer.
        return value.bit_length() < 1000
    return type(value) in _ATOMS or (type(value) is tuple and all(map(_is_plain, value)))
