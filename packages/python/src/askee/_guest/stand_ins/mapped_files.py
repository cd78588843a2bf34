"""
Replaces the runtime's `mmap.mmap`, which always fails, by a copy of the file's bytes in memory.

That serves every map whose changes need not reach the file, such as `np.load(path, mmap_mode="r")`.
"""

from __future__ import annotations

import errno
import os
import sys
from collections.abc import Iterator
from types import ModuleType
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from typing_extensions import Self

# The values of these constants in Python's real `mmap`.
_ACCESS_DEFAULT = 0
_ACCESS_READ = 1
_ACCESS_COPY = 3
_PROT_READ = 1

_CANNOT_WRITE = (
    'a task cannot write through a memory map. Use mmap_mode="r" or "c" (for np.memmap, mode=; '
    "for mmap, access=ACCESS_READ or ACCESS_COPY), and save changes to a new file"
)


def patch_mmap(module: ModuleType) -> None:
    # The default runtime's class has no methods. Another runtime's may work, and is then left alone.
    is_placeholder = hasattr(module, "mmap") and not hasattr(module.mmap, "read")
    if is_placeholder:
        vars(module).update(mmap=CopiedMap, ACCESS_DEFAULT=_ACCESS_DEFAULT, PROT_READ=_PROT_READ)


class CopiedMap:
    """The reading methods of `mmap.mmap`. Later changes of the file do not show."""

    def __init__(
        self,
        fileno: int,
        length: int,
        *,
        prot: int | None = None,
        access: int = _ACCESS_DEFAULT,
        offset: int = 0,
    ) -> None:
        """
        Copies a part of an open file. The parameters are those of `mmap.mmap`.

        :raises OSError: if changes would have to reach the file, memory is short, or the caller is Pillow
        """
        calling_module = sys._getframe(1).f_globals.get("__name__")
        if calling_module == "PIL.ImageFile":
            # Pillow would copy the whole file for each frame of an image. If mapping fails, it reads just
            # the frame.
            raise OSError(errno.ENOTSUP, "a task does not map images")
        is_read_only = access == _ACCESS_READ or prot == _PROT_READ
        # Changes to an `ACCESS_COPY` map stay in memory. Any other writable map must change the file.
        writes_to_file = not is_read_only and access != _ACCESS_COPY
        if writes_to_file:
            raise OSError(errno.ENOTSUP, _CANNOT_WRITE)

        self._file_size = os.fstat(fileno).st_size
        available = self._file_size - offset
        if available <= 0 or length > available:
            raise ValueError("the file is empty, or shorter than the map")
        # The length 0 asks for the rest of the file.
        self._bytes = _read_range(fileno, offset, length or available)
        self._is_read_only = is_read_only
        self._position = 0
        self.closed = False

    def __buffer__(self, flags: int) -> memoryview:
        """Lets `memoryview` and NumPy use the bytes. Python calls this from version 3.12 on."""
        return self._view()

    def _view(self) -> memoryview:
        view = memoryview(self._bytes)
        return view.toreadonly() if self._is_read_only else view

    def __len__(self) -> int:
        return len(self._bytes)

    def __getitem__(self, key: int | slice) -> int | bytes:
        return self._view()[key].tobytes() if isinstance(key, slice) else self._bytes[key]

    def __setitem__(self, key: int | slice, value: int | bytes) -> None:
        self._view()[key] = value  # type: ignore[index, assignment]

    def __iter__(self) -> Iterator[bytes]:
        return (bytes([byte]) for byte in self._bytes)

    def find(self, sub: bytes, start: int | None = None, end: int | None = None) -> int:
        return self._bytes.find(sub, self._position if start is None else start, end)

    def rfind(self, sub: bytes, start: int | None = None, end: int | None = None) -> int:
        return self._bytes.rfind(sub, self._position if start is None else start, end)

    def read(self, count: int | None = None) -> bytes:
        if count is None or count < 0:
            end = len(self)
        else:
            end = self._position + count
        content = self._view()[self._position : end].tobytes()
        self._position += len(content)
        return content

    def readline(self) -> bytes:
        newline = self.find(b"\n")
        if newline < 0:
            # The last line has no newline, so it is all that remains.
            return self.read(None)
        end_of_line = newline + 1
        return self.read(end_of_line - self._position)

    def seek(self, distance: int, whence: int = os.SEEK_SET) -> int:
        origin = {os.SEEK_SET: 0, os.SEEK_CUR: self._position, os.SEEK_END: len(self)}[whence]
        if not 0 <= origin + distance <= len(self):
            raise ValueError("seek out of range")
        self._position = origin + distance
        return self._position

    def seekable(self) -> bool:
        return True

    def tell(self) -> int:
        return self._position

    def size(self) -> int:
        return self._file_size

    def flush(self, offset: int = 0, size: int = 0) -> None:
        pass

    def close(self) -> None:
        # Closing must not free `_bytes`: a NumPy array may still point to that memory, without a view of it.
        self.closed = True

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


def _read_range(fileno: int, offset: int, length: int) -> bytearray:
    """Reads a part of an open file, and leaves its position unchanged."""
    try:
        content = bytearray(length)
    except (MemoryError, OverflowError):
        # Code that can do without a map expects an `OSError`.
        raise OSError(
            errno.ENOMEM,
            f"a task copies a mapped file, and has no memory for {length:,} bytes. Allow more, or read "
            "a part, as with np.fromfile(path, dtype, count, offset=offset)",
        ) from None
    position = os.lseek(fileno, 0, os.SEEK_CUR)
    with open(fileno, "rb", closefd=False) as file:
        file.seek(offset)
        file.readinto(content)
    os.lseek(fileno, position, os.SEEK_SET)
    return content
