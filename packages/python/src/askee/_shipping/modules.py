"""Sorts imported modules into three groups: provided by the runtime, sent to volunteers, or missing."""

from __future__ import annotations

import ast
import contextlib
import functools
import itertools
import re
import sys
import time
import warnings
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, Protocol

from .._errors import AskeeError
from .._limits import Limits, warn_without_raising
from .clock import reads_clock
from .files import stays_inside
from .packages.installed import find_top, is_in_standard_library, is_installed, is_module
from .packages.selection import Packages, Unavailable
from .session import functions_in
from .source import is_outdated

_COMPILED = (".so", ".pyd", ".dylib", ".dll")
#: The syntax nodes whose parts may never run.
_CONDITIONAL = ("Try", "If", "IfExp", "BoolOp", "Match", "Lambda", "FunctionDef", "AsyncFunctionDef")
#: Functions that use the local time zone, unless they get more than this number of arguments.
_LOCAL_TIME = {
    "now": 0,
    "today": 0,
    "astimezone": 0,
    "fromtimestamp": 1,
    "localtime": 1,
    "mktime": 1,
    "ctime": 1,
}
#: Functions and keywords that take a seed.
_SEEDING = ("seed", "default_rng", "Random", "RandomState", "SeedSequence", "random_state")


class RuntimeContents(Protocol):
    """What the volunteers' Python provides."""

    @property
    def packages(self) -> Mapping[str, str]:
        """Versions, by distribution name."""

    @property
    def limits(self) -> Mapping[str, Any] | None:
        """The table for `Limits`."""

    def has(self, module: str) -> bool:
        """Whether it has this top-level module."""


class Modules:
    """The Python modules that one campaign's function calls need."""

    def __init__(self, runtime: RuntimeContents, provided: list[str]) -> None:
        """:param provided: modules that are already among the tasks' files"""
        #: The files to send, by their path below a folder of `sys.path`. Those of installed packages are paths.
        self.files: dict[str, bytes | Path] = {}
        #: The top-level names of the researcher's own modules.
        self.own: list[str] = []
        #: Those of them and their submodules that the session has loaded, each with its source text.
        self.loaded: list[tuple[Any, bytes]] = []
        #: The full names that the code imports. Those from `from a import b` may be no modules.
        self.imports: set[str] = set()
        self.reads_clock = False
        #: Whether an estimator of another version of scikit-learn is sent by its parameters.
        self.remakes_estimators = False
        self.limits = Limits(runtime.limits)
        self._checked: set[ast.AST] = set()
        self._provided = set(provided)
        self._runtime = runtime
        #: The number of files of `_packages` that are among `files`.
        self._taken = 0
        self._satisfied: set[str] = set()
        self._named: set[str] = set()
        self._known = {"askee", "__main__", *provided}
        self._packages = Packages(
            lambda top: top in ("askee", "__main__", *provided) or runtime.has(top), runtime.limits
        )

    def is_available(self, name: str) -> bool:
        top = name.partition(".")[0]
        return top in self._known or top in self._packages.tops or self._runtime.has(top)

    def version_of(self, distribution: str) -> str | None:
        return self._runtime.packages.get(distribution)

    def require(self, name: str, user: str, is_optional: bool = False) -> None:
        """
        Makes a module available to tasks. The module is sent to volunteers if the runtime lacks it.

        :param user: the name of the code that imports the module, for the error message
        :raises AskeeError: `askee/missing-module`
        """
        self.imports.add(name)
        top = name.partition(".")[0]
        if top in self._provided:
            self._provided.remove(top)
            self._add_provided(top)
        if top in self._known or name in self._satisfied:
            return
        roots = _roots_of(top)
        is_local = bool(roots) and not any(map(_is_installed, roots))
        is_in_runtime = self._runtime.has(top)
        if is_local and not (is_in_runtime and (_is_compiled(roots) or not any(map(is_module, roots)))):
            self._add_local(top, roots)
        elif is_in_runtime and top not in self._packages.tops:
            self._known.add(top)
        else:
            self._add_installed(name, user, is_optional)

    def require_attribute(self, submodule: str) -> None:
        """Requires a submodule whose name the function mentions. That may be a coincidence, so naming its package makes it optional."""
        self.require(submodule, "the function", is_optional=submodule.partition(".")[0] in self._named)

    def _add_installed(self, name: str, user: str, is_optional: bool) -> None:
        try:
            self._packages.add(name, is_optional)
            self._satisfied.update([] if is_optional else [name])
        except Unavailable as error:
            if not is_optional:
                raise _missing(name, user, error) from None
        self._take_packages()

    def _take_packages(self) -> None:
        # Each task would otherwise import the packages' libraries, which a snapshot can hold.
        self.imports |= self._packages.imports
        if len(self._packages.files) > self._taken:
            self._taken = len(self._packages.files)
            self.files.update(
                {path: file for path, file in self._packages.files.items() if path not in self.files}
            )

    def announce(self) -> None:
        """Says which installed packages are sent."""
        if summary := self._packages.summary():
            _print_once(summary)

    def require_imports(self, tree: ast.AST, user: str, is_optional: bool = False) -> None:
        if (time.timezone or time.daylight) and not is_optional and (call := _local_time_call(tree)):
            warnings.warn(
                f"{user} calls {call}(), but the volunteers' time zone is UTC. Name yours, as in datetime.now(ZoneInfo(...))",
                stacklevel=2,
            )
        if not is_optional and _seeds_from_seconds(tree):
            warnings.warn(
                f"{user} takes a seed from the clock, which shows the same second for many items. Derive it from the item",
                stacklevel=2,
            )
        # A module that this session has not loaded may still be imported by a call.
        self.reads_clock |= is_optional and reads_clock(tree)
        for name, may_be_missing in _imports(tree, is_optional):
            self.require(name, user, may_be_missing)
        for name in _imported_by_name(tree):
            if not self._runtime.has(top := name.partition(".")[0]) and any(
                map(is_installed, _roots_of(top))
            ):
                self.require(name, user, True)
        if not is_optional:
            self._check_pitfalls(tree, user)

    def _check_pitfalls(self, tree: ast.AST, user: str) -> None:
        if tree not in self._checked:
            self._checked.add(tree)
            self.reads_clock |= reads_clock(tree)
            # Generated formulas can be nested too deeply to unparse.
            with contextlib.suppress(RecursionError):
                for line, advice in self.limits.pitfalls(ast.unparse(tree)):
                    warn_without_raising(f"{user} has `{line}`. {advice}")
            # Other classes than those of pandas may have methods with these names.
            called = {getattr(node.func, "attr", "") for node in ast.walk(tree) if isinstance(node, ast.Call)}
            for top in sorted(
                {
                    top
                    for method, top in self.limits.methods.items()
                    if method in called and not self.is_available(top)
                }
            ):
                warn_without_raising(
                    f"{user} needs {top}, which the volunteers' Python does not have. {self.limits.compiled.get(top, '')}"
                )

    def check_types(self, values: Iterable[Any]) -> None:
        """Warns if a variable or argument may be the dtype `int`, which the source text does not show."""
        parts = (
            part
            for one in values
            for part in (itertools.islice(one.values(), 1000) if isinstance(one, dict) else [one])
        )
        if any(name.startswith(("numpy", "pandas")) for name in self.imports) and any(
            part is int for part in parts
        ):
            for _, advice in self.limits.pitfalls("dtype=int"):
                warn_without_raising(f"the function gets `int`, perhaps as a dtype. {advice}")

    def check_integers(self, names: Iterable[str]) -> None:
        """:param names: the names that the pickled code uses"""
        sources = {
            path: source.decode(errors="replace")
            for path, source in self.files.items()
            if isinstance(source, bytes)
        }
        own = {
            "askee",
            "__main__",
            *self._packages.tops,
            *(_module_name(path).partition(".")[0] for path in sources),
        }
        libraries = {name.partition(".")[0] for name in self.imports} | self._packages.libraries
        self.limits.check_integers([*names, *sources.values()], libraries - own)

    def check_files(self, paths: Iterable[str]) -> None:
        """Warns about files that the imported modules cannot decode. The code may read only their headers, or copy them."""
        if problem := self.limits.unreadable(paths, self.imports):
            warn_without_raising(problem)

    def add_package(self, name: str) -> None:
        """Sends a module or package with its data files, and the pure-Python distributions that it requires."""
        top = name.partition(".")[0]
        roots = _roots_of(top)
        if roots and not any(map(_is_installed, roots)):
            self._add_local(top, roots, "modules=")
            self.files.update(
                {
                    path: file
                    for path, file in _sendable(roots).items()
                    if file.suffix not in (".py", *_COMPILED)
                }
            )
            return
        try:
            self._packages.add_named(name)
        except Unavailable as error:
            raise _missing(top, "modules=", error) from None
        self._known.discard(top)
        self._named.add(top)
        # A task need not import every module that this session has loaded.
        loaded = [
            one for one in list(sys.modules) if one.startswith(f"{top}.") and top in self._packages.tops
        ]
        for module in loaded:
            if (obstacle := self._packages.obstacle(module)) and " imports " in str(obstacle):
                warn_without_raising(f"a task fails if it imports {module}{obstacle}")
                break
            self._add_installed(module, "modules=", is_optional=True)
        self._take_packages()

    def _add_local(self, top: str, roots: list[Path], user: str = "your code") -> None:
        if _is_compiled(roots, needs_all=True):
            advice = self.limits.compiled.get(top, "`askee runtime` lists the volunteers' packages")
            raise _missing(
                top, user, Unavailable(f", which cannot run on volunteers: it has compiled code. {advice}")
            )
        self._packages.add_own(top, is_named=user == "modules=")
        self._take_packages()
        self._known.add(top)
        self.own.append(top)
        for path, file in _sendable(roots, ".py").items():
            name = _module_name(path)
            source = self.files[path] = self._read(name, file)
            # A package may have modules, such as plots or tests, that this program never loads.
            with contextlib.suppress(SyntaxError):
                self.require_imports(ast.parse(source), path, name != top and name not in sys.modules)

    def _add_provided(self, top: str) -> None:
        self.own.append(top)
        for file in filter(Path.is_file, _roots_of(top)):
            with contextlib.suppress(SyntaxError):
                tree = ast.parse(self._read(top, file))
                self._check_pitfalls(tree, file.name)
                for name, _ in _imports(tree, True):
                    self.imports.add(name)
                    if name.partition(".")[0] in self._provided:
                        self.require(name, top)

    def _read(self, name: str, file: Path) -> bytes:
        """Returns a module's source text. Raises `askee/no-source` if the session has loaded other code."""
        source = file.read_bytes()
        if module := sys.modules.get(name):
            functions = (one for value in list(vars(module).values()) for one in functions_in(value, {name}))
            if any(is_outdated(one.__code__, vars(module), source) for one in functions):
                text = f"{file} has changed since it was loaded, so volunteers would run other code. Load it again: importlib.reload({name})"
                raise AskeeError("askee/no-source", text)
            self.loaded.append((module, source))
        return source


def _missing(name: str, user: str, error: Unavailable) -> AskeeError:
    return AskeeError(
        "askee/missing-module", f"{user} needs {name.partition('.')[0]}{error}. Nothing was sent"
    )


@functools.cache
def _print_once(text: str) -> None:
    print(text, file=sys.stderr)


def _imports(tree: Any, is_optional: bool) -> Iterator[tuple[str, bool]]:
    """Yields each imported module name, and whether the code may run without that module."""
    # Generated code can be nested too deeply for recursion.
    pending = [(tree, is_optional)]
    while pending:
        node, may_be_missing = pending.pop()
        if isinstance(node, ast.Import):
            yield from ((alias.name, may_be_missing) for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.level == 0:
            yield from ((f"{node.module}.{alias.name}", may_be_missing) for alias in node.names)
        may_be_missing |= node is not tree and (
            type(node).__name__ in _CONDITIONAL or _suppresses_errors(node)
        )
        pending += reversed([(child, may_be_missing) for child in ast.iter_child_nodes(node)])


def _suppresses_errors(node: ast.AST) -> bool:
    managers = [item.context_expr for item in node.items] if isinstance(node, ast.With) else []
    return any(isinstance(one, ast.Call) and _called(one) == "suppress" for one in managers)


def _imported_by_name(tree: ast.AST) -> list[str]:
    calls = (
        node
        for node in ast.walk(tree)
        if isinstance(node, ast.Call) and _called(node) in ("import_module", "__import__")
    )
    return [
        one.value
        for call in calls
        for one in call.args[:1]
        if isinstance(one, ast.Constant) and isinstance(one.value, str)
    ]


def _module_name(path: str) -> str:
    return path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")


def _local_time_call(tree: ast.AST) -> str | None:
    """Returns the name of a function that the code calls without a time zone."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Call):
            name = getattr(node.func, "attr", "")
            if len(node.args) + len(node.keywords) <= _LOCAL_TIME.get(name, -1):
                return name
    return None


def _seeds_from_seconds(tree: ast.AST) -> bool:
    """Whether the code seeds a generator, and rounds the time to whole seconds."""
    calls = [node for node in ast.walk(tree) if isinstance(node, ast.Call)]
    rounded = [call.args[0] for call in calls if _called(call) in ("int", "round") and len(call.args) == 1]
    is_seeding = any(
        _called(call) in _SEEDING or any(one.arg in _SEEDING for one in call.keywords) for call in calls
    )
    return is_seeding and any(
        isinstance(one, ast.Call) and _called(one) in ("time", "timestamp") for one in rounded
    )


def _called(call: ast.Call) -> str:
    return str(getattr(call.func, "attr", getattr(call.func, "id", "")))


def _roots_of(top: str) -> list[Path]:
    """Returns the file of a module, or the folders of a package, without importing it."""
    module = find_top(top)
    return module.roots if module else []


def _is_installed(root: Path) -> bool:
    return is_installed(root) or is_in_standard_library(root)


def _files(roots: list[Path]) -> dict[str, Path]:
    found = {
        file.relative_to(root.parent): file
        for root in roots
        for file in (sorted(root.rglob("*")) if root.is_dir() else [root])
    }
    return {
        path.as_posix(): file
        for path, file in found.items()
        if file.is_file()
        and not any(part in ("__pycache__", "tests") or part.startswith(".") for part in path.parts[1:])
    }


def _sendable(roots: list[Path], suffix: str = "") -> dict[str, Path]:
    """Returns a package's files, without links that lead out of it. An import names one."""
    files = {path: file for path, file in _files(roots).items() if path.endswith(suffix)}
    allowed = {root.resolve() for root in roots}
    for path, file in list(files.items()):
        if not stays_inside(file, allowed) and _module_name(path) not in sys.modules:
            warnings.warn(f"{path!r} is not sent: it links to a file outside of its package", stacklevel=2)
            del files[path]
    return files


def _is_compiled(roots: list[Path], needs_all: bool = False) -> bool:
    """Whether a package has compiled extensions. With `needs_all`, optional ones do not count."""
    files = _files(roots).values()
    compiled = [file for file in files if file.suffix in _COMPILED and "__mypyc" not in file.name]
    return any(not needs_all or not _is_optional(file, files) for file in compiled)


def _is_optional(extension: Path, files: Iterable[Path]) -> bool:
    """Whether a `.py` file replaces an extension, or its package imports it only in `try` blocks that tolerate a failure."""
    name = extension.name.partition(".")[0]
    if extension.with_name(f"{name}.py").exists():
        return True
    is_imported = False
    for source in (file.read_bytes() for file in files if file.suffix == ".py"):
        with contextlib.suppress(SyntaxError):
            nodes = list(ast.walk(ast.parse(source))) if name.encode() in source else []
            imports = {
                one
                for one in nodes
                if isinstance(one, (ast.Import, ast.ImportFrom)) and name in re.split(r"\W", ast.unparse(one))
            }
            if imports - {
                one
                for node in nodes
                if isinstance(node, ast.Try) and _tolerates_errors(node)
                for one in node.body
            }:
                return False
            is_imported |= bool(imports)
    return is_imported


def _tolerates_errors(block: ast.Try) -> bool:
    return bool(block.handlers) and not any(
        isinstance(node, ast.Raise) for handler in block.handlers for node in ast.walk(handler)
    )
