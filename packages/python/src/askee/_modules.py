"""Sorts imported modules into three groups: provided by the runtime, sent to volunteers, or missing."""

from __future__ import annotations

import ast
import contextlib
import functools
import importlib.metadata
import importlib.util
import itertools
import re
import sys
import sysconfig
import time
import warnings
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from ._clock import reads_clock
from ._errors import AskeeError
from ._files import stays_inside
from ._limits import Limits, warn_without_raising
from ._runtime import Runtime
from ._session import functions_in
from ._source import is_outdated

_COMPILED = (".so", ".pyd", ".dylib", ".dll")
#: Installed packages that are sent without being named, because their schedulers hand over their own objects.
_AUTOMATIC = ("dask", "emcee")
#: The syntax nodes whose parts may never run.
_CONDITIONAL = ("Try", "If", "IfExp", "BoolOp", "Match", "Lambda", "FunctionDef", "AsyncFunctionDef")
#: Functions that use the local time zone, unless they get more than this number of arguments.
_LOCAL_TIME = {"now": 0, "today": 0, "astimezone": 0, "fromtimestamp": 1, "localtime": 1, "mktime": 1, "ctime": 1}
#: Functions and keywords that take a seed.
_SEEDING = ("seed", "default_rng", "Random", "RandomState", "SeedSequence", "random_state")


class Modules:
    """The Python modules that one campaign's function calls need."""

    def __init__(self, runtime: Runtime, provided: list[str]) -> None:
        """:param provided: modules that are already among the tasks' files"""
        #: The files to send, by their path below a folder of `sys.path`.
        self.files: dict[str, bytes | Path] = {}
        #: The top-level names of the researcher's own modules.
        self.own: list[str] = []
        #: Those of them and their submodules that the session has loaded, each with its source text.
        self.loaded: list[tuple[Any, bytes]] = []
        #: The full names that the code imports. Those from `from a import b` may be no modules.
        self.imports: set[str] = set()
        self.reads_clock = False
        self.limits = Limits(runtime.limits)
        self._checked: set[ast.AST] = set()
        self._provided = set(provided)
        self._runtime = runtime
        self._known = {"askee", "__main__", *provided}

    def is_available(self, name: str) -> bool:
        top = name.partition(".")[0]
        return top in self._known or self._runtime.has(top)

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
        if top in self._known:
            return
        roots = _roots_of(top)
        is_local = bool(roots) and not any(map(_is_installed, roots))
        is_in_runtime = self._runtime.has(top)
        if is_local and not (is_in_runtime and (_is_compiled(roots) or not any(map(_is_module, roots)))):
            self._add_local(top, roots)
        elif is_in_runtime:
            self._known.add(top)
        elif top in _AUTOMATIC:
            self.add_package(top)
        elif not is_optional:
            raise self._missing(top, user, roots)

    def require_imports(self, tree: ast.AST, user: str, is_optional: bool = False) -> None:
        if (time.timezone or time.daylight) and not is_optional and (call := _local_time_call(tree)):
            warnings.warn(f"{user} calls {call}(), but the volunteers' time zone is UTC. Name yours, as in datetime.now(ZoneInfo(...))", stacklevel=2)
        if not is_optional and _seeds_from_seconds(tree):
            warnings.warn(f"{user} takes a seed from the clock, which shows the same second for many items. Derive it from the item", stacklevel=2)
        # A module that this session has not loaded may still be imported by a call.
        self.reads_clock |= is_optional and reads_clock(tree)
        for name, may_be_missing in _imports(tree, is_optional):
            self.require(name, user, may_be_missing)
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
            for top in sorted({top for method, top in self.limits.methods.items() if method in called and not self.is_available(top)}):
                warn_without_raising(f"{user} needs {top}, which the volunteers' Python does not have. {self.limits.compiled.get(top, '')}")

    def check_types(self, values: Iterable[Any]) -> None:
        """Warns if a variable or argument may be the dtype `int`, which the source text does not show."""
        parts = (part for one in values for part in (itertools.islice(one.values(), 1000) if isinstance(one, dict) else [one]))
        if any(name.startswith(("numpy", "pandas")) for name in self.imports) and any(part is int for part in parts):
            for _, advice in self.limits.pitfalls("dtype=int"):
                warn_without_raising(f"the function gets `int`, perhaps as a dtype. {advice}")

    def check_integers(self, names: Iterable[str]) -> None:
        """:param names: the names that the pickled code uses"""
        sources = {path: source.decode(errors="replace") for path, source in self.files.items() if isinstance(source, bytes)}
        own = {"askee", "__main__", *(_module_name(path).partition(".")[0] for path in sources)}
        self.limits.check_integers([*names, *sources.values()], {name.partition(".")[0] for name in self.imports} - own)

    def check_files(self, paths: Iterable[str]) -> None:
        """Warns about files that the imported modules cannot decode. The code may read only their headers, or copy them."""
        if problem := self.limits.unreadable(paths, self.imports):
            warn_without_raising(problem)

    def add_package(self, name: str) -> None:
        """Sends a module or package with its data files, and the pure-Python distributions that it requires."""
        top = name.partition(".")[0]
        roots = _roots_of(top)
        if not roots or _is_compiled(roots, needs_all=True):
            raise self._missing(top, "modules=", roots)
        self._known.add(top)
        files = {path: file for path, file in _sendable(roots).items() if file.suffix not in _COMPILED}
        self.files.update(files)
        # Each task would otherwise import the package's libraries, which a snapshot can hold.
        loaded = [file for path, file in files.items() if _module_name(path) in sys.modules]
        self.imports.update(one for file in loaded for one in _imported_names(file) if one in sys.modules)
        if not any(map(_is_installed, roots)):
            self._add_local(top, roots)
        for distribution in _distributions(top):
            for compiled in self._add_distribution(distribution):
                users = [_module_name(path) for path, file in files.items() if file in loaded and _always_imports(file, compiled)]
                if top in users:
                    raise self._missing(compiled, top, _roots_of(compiled))
                # A task need not import every module that this session has loaded.
                if users:
                    warn_without_raising(f"a task fails if it imports {users[0]}, because that needs {compiled}, which has compiled code")

    def _add_distribution(self, distribution: importlib.metadata.Distribution) -> list[str]:
        """
        Sends a distribution's pure-Python dependencies, and its METADATA file, from which packages read their version.

        Returns the dependencies that cannot be sent.
        """
        compiled = []
        for file in distribution.files or ():
            if file.name == "METADATA" and len(file.parts) == 2:
                self.files[file.as_posix()] = Path(file.locate())
        for requirement in distribution.requires or ():
            name = re.split(r"[^\w.-]", requirement)[0]
            try:
                files = [] if "extra" in requirement.partition(";")[2] else importlib.metadata.distribution(name).files
            except importlib.metadata.PackageNotFoundError:
                continue
            tops = {file.parts[0].removesuffix(".py") for file in files or () if file.suffix == ".py"}
            for top in sorted(tops):
                if not top.isidentifier() or self.is_available(top):
                    continue
                if _is_compiled(_roots_of(top), needs_all=True):
                    compiled.append(top)
                else:
                    self.add_package(top)
        return compiled

    def _add_local(self, top: str, roots: list[Path]) -> None:
        if _is_compiled(roots, needs_all=True):
            raise self._missing(top, "your code", roots)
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

    def _missing(self, top: str, user: str, roots: list[Path]) -> AskeeError:
        if top in self.limits.compiled or _is_compiled(roots, needs_all=True):
            reason = "and it cannot be sent along, because it has compiled code"
        elif roots:
            reason = f"but it is pure Python: send it along with modules=[{top!r}]"
        else:
            reason = "and it is not installed here either"
        advice = self.limits.compiled.get(top, "`askee runtime` lists their packages")
        return AskeeError("askee/missing-module", f"{user} needs {top}. The volunteers' Python does not have it, {reason}. {advice}. Nothing was sent")


def _imports(node: Any, is_optional: bool, is_root: bool = True) -> Iterator[tuple[str, bool]]:
    """Yields each imported module name, and whether the code may run without that module."""
    if isinstance(node, ast.Import):
        yield from ((alias.name, is_optional) for alias in node.names)
    elif isinstance(node, ast.ImportFrom) and node.level == 0:
        yield from ((f"{node.module}.{alias.name}", is_optional) for alias in node.names)
    is_conditional = not is_root and type(node).__name__ in _CONDITIONAL
    for child in ast.iter_child_nodes(node):
        yield from _imports(child, is_optional or is_conditional, is_root=False)


def _always_imports(file: Path, top: str) -> bool:
    return re.search(rf"^(?:from|import) {top}\b", file.read_text("utf-8", "replace"), re.MULTILINE) is not None


@functools.lru_cache(maxsize=4096)
def _imported_names(file: Path) -> list[str]:
    """Returns the modules that a file imports at its top level or in a `try`. Parsing a large package would take seconds."""
    return re.findall(r"^(?:try:\s+)?(?:from|import) (\w[\w.]*)", file.read_text("utf-8", "replace"), re.MULTILINE)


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
    is_seeding = any(_called(call) in _SEEDING or any(one.arg in _SEEDING for one in call.keywords) for call in calls)
    return is_seeding and any(isinstance(one, ast.Call) and _called(one) in ("time", "timestamp") for one in rounded)


def _called(call: ast.Call) -> str:
    return str(getattr(call.func, "attr", getattr(call.func, "id", "")))


def _roots_of(top: str) -> list[Path]:
    """Returns the file of a module, or the folders of a package, without importing it."""
    try:
        spec = importlib.util.find_spec(top)
    except (ImportError, ValueError):
        return []
    if spec is None:
        return []
    locations = spec.submodule_search_locations or ([spec.origin] if spec.has_location and spec.origin else [])
    return [Path(location) for location in locations]


def _is_module(root: Path) -> bool:
    """Whether the path is a module or a regular package, rather than just a folder with that name."""
    return root.is_file() or (root / "__init__.py").is_file()


def _is_installed(root: Path) -> bool:
    libraries = (Path(sysconfig.get_path("stdlib")), Path(sys.base_prefix, "DLLs"))
    return not {"site-packages", "dist-packages"}.isdisjoint(root.parts) or any(map(root.is_relative_to, libraries))


def _files(roots: list[Path]) -> dict[str, Path]:
    found = {file.relative_to(root.parent): file for root in roots for file in (sorted(root.rglob("*")) if root.is_dir() else [root])}
    return {
        path.as_posix(): file
        for path, file in found.items()
        if file.is_file() and not any(part in ("__pycache__", "tests") or part.startswith(".") for part in path.parts[1:])
    }


def _sendable(roots: list[Path], suffix: str = "") -> dict[str, Path]:
    """Returns a package's files, without links that lead out of it. Installers create such links, and an import names one."""
    files = {path: file for path, file in _files(roots).items() if path.endswith(suffix)}
    if any(map(_is_installed, roots)):
        return files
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
            imports = {one for one in nodes if isinstance(one, (ast.Import, ast.ImportFrom)) and name in re.split(r"\W", ast.unparse(one))}
            if imports - {one for node in nodes if isinstance(node, ast.Try) and _tolerates_errors(node) for one in node.body}:
                return False
            is_imported |= bool(imports)
    return is_imported


def _tolerates_errors(block: ast.Try) -> bool:
    return bool(block.handlers) and not any(isinstance(node, ast.Raise) for handler in block.handlers for node in ast.walk(handler))


def _distributions(top: str) -> list[importlib.metadata.Distribution]:
    try:
        return [importlib.metadata.distribution(top)]
    except importlib.metadata.PackageNotFoundError:
        owners: Any = getattr(importlib.metadata, "packages_distributions", dict)()
        return [importlib.metadata.distribution(name) for name in owners.get(top, ())]
