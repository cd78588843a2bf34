"""
Lists the files of the researcher's own modules and packages, which `Modules` sends.

It also tells whether such a package needs a compiled extension, which no task can load.

The *roots* of a top-level module are its file, or the folders of its package.
"""

import ast
import contextlib
import re
import sys
import warnings
from collections.abc import Collection, Iterator
from pathlib import Path

from .files import stays_inside
from .packages.installed import find_top, is_in_standard_library, is_installed, path_of

COMPILED_SUFFIXES = (".so", ".pyd", ".dylib", ".dll")


def roots_of(top: str) -> list[Path]:
    """Finds a top-level module without importing it. Returns no roots if there is none."""
    module = find_top(top)
    return module.roots if module else []


def is_local(roots: list[Path]) -> bool:
    """Whether a module exists, and is neither installed nor in the standard library."""
    return bool(roots) and not any(is_installed(root) or is_in_standard_library(root) for root in roots)


def module_name_of(path: str) -> str:
    """Returns `a.b` for `a/b.py` and for `a/b/__init__.py`."""
    return path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")


def sendable_files(name: str, roots: list[Path], suffix: str = "") -> dict[str, Path]:
    """
    Returns the files of the package `name` with this suffix, by their path below `sys.path` in a task.

    A link that leads out of the package is left out with a warning, unless the session has imported it.
    """
    allowed = {root.resolve() for root in roots}
    sendable = {}
    for file, root in _list_files(roots).items():
        path = (path_of(name, root) / file.relative_to(root)).as_posix()
        if not path.endswith(suffix):
            continue
        # If two folders of a namespace package have the same path, Python imports the first folder's file.
        if path in sendable:
            continue
        if stays_inside(file, allowed) or module_name_of(path) in sys.modules:
            sendable[path] = file
        else:
            warnings.warn(f"{path!r} is not sent: it links to a file outside of its package", stacklevel=2)
    return sendable


def has_extensions(roots: list[Path]) -> bool:
    return any(map(_is_extension, _list_files(roots)))


def needs_extensions(roots: list[Path]) -> bool:
    """Whether a package has a compiled extension that it cannot do without."""
    files = _list_files(roots)
    return any(_is_extension(file) and not _is_optional(file, files) for file in files)


def _list_files(roots: list[Path]) -> dict[Path, Path]:
    """Returns a package's files, each with its root, without its tests, bytecode and hidden files."""
    files = {}
    for root in roots:
        for entry in sorted(root.rglob("*")) if root.is_dir() else [root]:
            if entry.is_file() and _is_wanted(entry.relative_to(root)):
                files[entry] = root
    return files


def _is_wanted(below_root: Path) -> bool:
    return not any(part in ("__pycache__", "tests") or part.startswith(".") for part in below_root.parts)


def _is_extension(file: Path) -> bool:
    # mypyc's shared library is ignored: only its compiled modules need it, and their sources replace them.
    return file.suffix in COMPILED_SUFFIXES and "__mypyc" not in file.name


def _is_optional(extension: Path, files: Collection[Path]) -> bool:
    """
    Whether the package with these `files` works without an extension, such as `_fast.so`.

    It does if `_fast.py` lies beside the extension, or if every `import _fast` is in a `try` that tolerates
    a failure.
    """
    name = extension.name.partition(".")[0]
    if extension.with_name(f"{name}.py").exists():
        return True
    is_imported = False
    for tree in _parse_files_that_mention(name, files):
        imports = {node for node in ast.walk(tree) if _is_import_of(node, name)}
        unguarded_imports = imports - _guarded_statements(tree)
        if unguarded_imports:
            return False
        if imports:
            is_imported = True
    # An extension that no source file imports may be loaded in another way, so it counts as required.
    return is_imported


def _parse_files_that_mention(word: str, files: Collection[Path]) -> Iterator[ast.Module]:
    """Yields the trees of the valid `.py` files that have this word."""
    for file in files:
        if file.suffix != ".py":
            continue
        source = file.read_bytes()
        if word.encode() in source:
            with contextlib.suppress(SyntaxError):
                yield ast.parse(source)


def _is_import_of(node: ast.AST, name: str) -> bool:
    """Whether the node is an import statement with this word in it."""
    return isinstance(node, (ast.Import, ast.ImportFrom)) and name in re.split(r"\W", ast.unparse(node))


def _guarded_statements(tree: ast.AST) -> set[ast.AST]:
    """Returns the statements that are directly in a `try` whose handlers raise nothing."""
    guarded: set[ast.AST] = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Try) and node.handlers and not any(map(_raises, node.handlers)):
            guarded.update(node.body)
    return guarded


def _raises(handler: ast.ExceptHandler) -> bool:
    return any(isinstance(node, ast.Raise) for node in ast.walk(handler))
