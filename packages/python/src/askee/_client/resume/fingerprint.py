"""
Computes digests of calls, files and runtimes, by which a later run of a script recognizes the same work.

A digest stays the same from one run to the next, unless the work changes. Earlier runs have stored these
digests on disk, so any change to the bytes that they cover discards users' finished results.
"""

import functools
import hashlib
import io
import types
from collections.abc import Sized
from pathlib import Path
from typing import NamedTuple, cast

from ..._guest.stand_ins.functions import CACHED_FUNCTION
from ..._shipping.bytecode import behavior
from ..._shipping.files import Files, digest_content
from ..._shipping.pickler import CallPickler
from ..._shipping.shipment import Call, Shipment
from ..._shipping.source import Source
from ..runtime import Runtime
from .generation import GENERATION

#: The types whose values contain no other objects.
_ATOMS = (int, float, bool, str, bytes, type(None))
_CODE = (types.FunctionType, type, CACHED_FUNCTION)
#: From these lengths on, a value is digested only once, however many calls refer to it.
_LARGE_CONTAINER_LENGTH = 64
_LARGE_TEXT_LENGTH = 1024
#: Longer integers are pickled instead of printed, because Python refuses to print a very long one.
_MAX_PRINTED_BITS = 999


def digest_of(*parts: object) -> str:
    """Returns the digest of the parts' `ascii()`, in which a named tuple differs from a plain one."""
    return hashlib.sha256(ascii(parts).encode()).hexdigest()[:32]


def digest_files(files: Files) -> str:
    """Returns the digest of the files' paths and contents."""
    return digest_of(sorted((path, digest_content(source)) for path, source in files.items()))


def digest_runtime(runtime: Runtime, with_paths: bool = True) -> str:
    """
    Returns the generation of Askee's code in the sandbox, and the digest of the interpreter and its library.

    The generation is a number that is raised whenever a change to that code can alter results.

    :param with_paths: whether the location of a custom runtime counts. Without it, the digest is the same on
        other computers
    """
    if runtime.options:
        # The options of a custom runtime end with its path.
        content = _digest_custom_runtime(Path(runtime.options[-1]), with_paths)
    else:
        # The default runtime is pinned, and the name of its snapshots' folder has its version.
        content = Path(runtime.snapshots or "").name
    return f"{GENERATION}_{digest_of(content, runtime.args, runtime.env, runtime.packages)}"


@functools.cache
def _digest_custom_runtime(path: Path, with_paths: bool) -> str:
    """
    Returns the digest of all files that may belong to the runtime at `path`, which is a file or a folder.

    They are in the places that `findRuntime` in packages/jobs/src/python/runtime.ts searches.
    """
    folder = path if path.is_dir() else path.parent
    home = folder.parent if folder.name == "bin" else folder
    candidates = [
        path,
        *folder.glob("python*.wasm"),
        *folder.glob("python*.zip"),
        *folder.glob("bin/python*"),
        *home.glob("lib/**/*"),
        *home.glob("usr/local/lib/**/*"),
    ]
    files = [file for file in candidates if file.is_file()]
    if with_paths:
        return digest_files({str(file): file for file in files})
    return digest_files({file.relative_to(home).as_posix(): file for file in files})


class _Uses(NamedTuple):
    """What decides which variables and members of the researcher's modules are sent with a value."""

    names: frozenset[str]
    classes: tuple[type, ...]


class _SharedDigest(NamedTuple):
    #: Holding the value prevents the reuse of its `id`.
    value: object
    digest: bytes
    #: None for mere data.
    uses: _Uses | None


class CallDigests:
    """
    Digests the calls that `shipment` has packed.

    The pickles that are sent would not do, because they change with comments, line numbers and the order of
    sets. So each call is pickled again in a canonical form, which is only hashed and never loaded.
    """

    def __init__(self, shipment: Shipment, calls: list[Call]) -> None:
        self._shipment = shipment
        #: All calls of the group. The pickler searches them for formulas, which may name global variables.
        self._calls = calls
        #: The cache of `of_shared`, by the value's `id`.
        self._shared: dict[int, _SharedDigest] = {}
        #: The cache of `_digest_joint_state`.
        self._joint: dict[tuple[_Uses, ...], bytes] = {}

    def of_call(self, call: Call) -> str:
        function, args, kwargs = call
        parts: list[object] = [function, self._shipment.initializer]
        arguments: object = args
        # The most common arguments need no pickler.
        if kwargs or not all(map(_is_short_int_or_text, args)):
            file = io.BytesIO()
            pickler = _ArgumentPickler(file, self._shipment, self._calls, self)
            pickler.dump((args, kwargs))
            parts += pickler.shared
            arguments = hashlib.sha256(file.getbuffer()).digest()
        return digest_of(self.of_shared(function), arguments, *self._digest_joint_state(parts))

    def of_shared(self, value: object) -> bytes:
        """
        Returns the digest of a value that many calls may share, such as their function.

        It also covers the variables of the researcher's modules that the value's code uses.
        """
        return self._describe(value).digest

    def _describe(self, value: object) -> _SharedDigest:
        if id(value) not in self._shared:
            self._shared[id(value)] = self._pickle(value)
        return self._shared[id(value)]

    def _digest_joint_state(self, parts: list[object]) -> list[bytes]:
        """
        Covers what one part of a call reads in another, as the function reads a class member of its item.

        The list is empty if the parts' own digests cover everything.
        """
        if not self._shipment.modules.loaded:
            return []
        uses = tuple(dict.fromkeys(filter(None, (self._describe(part).uses for part in parts))))
        if len(uses) < 2:
            return []
        if uses not in self._joint:
            self._joint[uses] = self._pickle(None, uses).digest
        return [self._joint[uses]]

    def _pickle(self, value: object, known: tuple[_Uses, ...] = ()) -> _SharedDigest:
        file = io.BytesIO()
        pickler = _CanonicalPickler(file, self._shipment, self._calls)
        for names, classes in known:
            pickler.mentioned |= names
            pickler.imported_classes.update(dict.fromkeys(classes))
        self._shipment.dump(pickler, value)
        uses = _Uses(frozenset(pickler.mentioned), tuple(pickler.imported_classes))
        return _SharedDigest(value, hashlib.sha256(file.getbuffer()).digest(), uses if any(uses) else None)


class _CanonicalPickler(CallPickler):
    """
    Writes the same bytes for the same work, in every process.

    `pickle` calls `persistent_id` for each object. Its hook for external references serves here to replace
    the objects whose pickles vary.
    """

    def persistent_id(self, value: object) -> bytes | None:
        """Returns the bytes that replace a value in the pickle, or None to pickle it as usual."""
        if type(value) is str:
            # A pickle would show whether two equal strings are one object, and that depends on whether
            # their module was compiled anew or loaded from cached bytecode.
            return b"text:%b" % value.encode(errors="surrogatepass")
        if (type(value) is set or type(value) is frozenset) and all(map(_is_plain, value)):
            # The order of a set changes from one process to the next.
            return f"{type(value).__name__}:{sorted(map(ascii, value))}".encode()
        return None

    def _describe_code(self, code: types.CodeType, source: Source | None) -> tuple[tuple[()], bytes]:
        """Replaces a function's text and position by its instructions, so that comments do not count."""
        return (), behavior(code).encode()


class _ArgumentPickler(_CanonicalPickler):
    """Pickles the arguments of one call, with cached digests in place of code and large values."""

    def __init__(self, file: io.BytesIO, shipment: Shipment, calls: list[Call], digests: CallDigests) -> None:
        super().__init__(file, shipment, calls)
        self._digests = digests
        #: The values that it has replaced by their digests.
        self.shared: list[object] = []
        #: The numbers that `_number_object` has given out, by the object's `id`.
        self._object_numbers: dict[int, int] = {}

    def persistent_id(self, value: object) -> bytes | None:
        kind = type(value)
        # This method runs for every object, so the most common ones return at once.
        if kind is int or kind is float:
            return None
        if isinstance(value, _CODE) or _is_large(value):
            self.shared.append(value)
            return b"%d:%b" % (self._number_object(value), self._digests.of_shared(value))
        return super().persistent_id(value)

    def _number_object(self, value: object) -> int:
        """
        Gives a new object the next serial number, and a known object the same number as before.

        A function can distinguish `f(a, a)` from `f(a, copy(a))`, although all four arguments have the same
        digest. The numbers keep the calls apart: 0 and 0 in the first, 0 and 1 in the second.
        """
        if type(value) in _ATOMS:
            # A long `str` or `bytes` is immutable, so it does not matter whether it is a copy.
            return 0
        return self._object_numbers.setdefault(id(value), len(self._object_numbers))


def _is_large(value: object) -> bool:
    """Whether the value is a long text or container, or else an array, table or matrix of any size."""
    kind = type(value)
    if kind in (str, bytes, bytearray):
        return len(cast(Sized, value)) >= _LARGE_TEXT_LENGTH
    if kind in (list, tuple, dict, set, frozenset):
        return len(cast(Sized, value)) >= _LARGE_CONTAINER_LENGTH
    package = kind.__module__.partition(".")[0]
    if package not in ("numpy", "pandas", "scipy"):
        return False
    # A scalar, such as `numpy.float64(1)`, has the empty shape.
    return bool(getattr(value, "shape", ()))


def _is_short_int_or_text(value: object) -> bool:
    if type(value) is int:
        return _is_plain(value)
    return type(value) is str and not _is_large(value)


def _is_plain(value: object) -> bool:
    """Whether `ascii` describes the value completely."""
    if type(value) is int:
        return value.bit_length() <= _MAX_PRINTED_BITS
    if type(value) is tuple:
        return all(map(_is_plain, value))
    return type(value) in _ATOMS
