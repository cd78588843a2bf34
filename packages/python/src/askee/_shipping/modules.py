"""
Decides how each module that a function needs reaches its tasks.

`Modules.require` makes that decision for one import. The module is either

- in the runtime, or *provided*, which means that the researcher has listed its file in `files=`;
- the researcher's *own*, which is neither installed nor standard. The source files of it that the code
  can import are sent, and what they import is required in turn;
- installed, in which case `Packages` chooses what to send;
- or missing, which is an error unless the import is *optional*, that is, may never run.

The code that is read on the way is also checked for pitfalls, which become warnings.

A *top* is a top-level module, and its *roots* are its file or the folders of its package.
"""

import ast
import contextlib
import functools
import sys
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple, Protocol

from .._errors import AskeeError
from .._guest.codec import classes_of
from .._limits import Limits, warn_without_raising
from .clock import reads_clock
from .code_advice import advise_on_methods, advise_on_pitfalls
from .fallbacks import find_fallbacks
from .load_record import may_be_edited, refuse_edited_functions, refuse_rewritten_packages
from .local_packages import (
    COMPILED_SUFFIXES,
    has_extensions,
    is_local,
    module_name_of,
    needs_extensions,
    roots_of,
    sendable_files,
)
from .packages.imports import imports_of
from .packages.installed import is_installed, is_module, top_of, top_of_path
from .packages.selection import Packages, Unavailable
from .session import MAIN_MODULES
from .syntax import list_imports, list_literal_arguments

#: Every task has these modules.
_BUILT_IN = ("askee", "__main__")
#: Stands in messages for the code that needs a module, if the researcher has named the module.
_MODULES_OPTION = "modules="


class Withholding(NamedTuple):
    #: The paths of the packages' files that are not sent, because they may hold a secret.
    paths: frozenset[str]
    #: The researcher's notice about the private files.
    sentences: list[str]


class RuntimeContents(Protocol):
    """What the volunteers' Python provides."""

    @property
    def packages(self) -> Mapping[str, str]:
        """Versions, by distribution name."""

    @property
    def limits(self) -> Mapping[str, Any] | None:
        """What it cannot do, and advice about that: the table that `Limits` applies."""

    @property
    def bytecode(self) -> str | None:
        """The four bytes that identify the version of its bytecode, in hexadecimal. None if not known."""

    def has(self, module: str) -> bool:
        """Whether it has this top-level module."""

    def withhold(
        self, files: Mapping[str, Path], named: Collection[str], guessed: Collection[str]
    ) -> Withholding:
        """Decides which files of the chosen packages stay on this computer."""


class LoadedModule(NamedTuple):
    module: ModuleType
    source: bytes
    #: Whether `source` may define something else than what is loaded.
    may_be_edited: bool


class Modules:
    """
    The Python modules that one campaign's function calls need.

    Where a method takes a `user`, that names the code which needs the module in messages, such as "the
    function" or "study/model.py".
    """

    def __init__(self, runtime: RuntimeContents, provided: list[str]) -> None:
        """Starts with no modules but those in `provided`, which are already among the tasks' files."""
        #: The files to send, by their path below a folder of `sys.path`. The researcher's own source files
        #: and the installed ones whose imports `Packages` has rewritten are bytes. All others are paths.
        self.files: dict[str, bytes | Path] = {}
        #: The top-level names of the researcher's own modules.
        self.own: list[str] = []
        #: The researcher's own modules and submodules that the session has loaded, by name.
        self.loaded: dict[str, LoadedModule] = {}
        #: The module and the name of each bare `object()` in those modules and their classes, by its `id`.
        self.sentinels: dict[int, tuple[str, str]] = {}
        #: The full names that the code imports. `from a import b` adds `a.b`, even if `b` is no module.
        self.imports: set[str] = set()
        #: Whether the code seems to read the date or time. The pickler sets this too.
        self.reads_clock = False
        #: The attributes that the code reads by a literal name, as in `getattr(config, "N")`.
        self.looked_up: set[str] = set()
        self.limits = Limits(runtime.limits)
        self.bytecode = runtime.bytecode
        self._runtime = runtime
        #: The provided modules that no code has imported yet.
        self._unread_provided = set(provided)
        #: The top-level modules that need no further work.
        self._settled_tops = {*_BUILT_IN, *provided}
        #: The full names of the required imports that `_packages` has added.
        self._settled_imports: set[str] = set()
        #: The researcher's own packages that are sent. A *part* is a top-level module, or a subpackage that
        #: an editable installation or a namespace keeps outside of its parent's folder.
        self._local_parts: set[str] = set()
        #: The installed top-level modules that `modules=` has named.
        self._named_tops: set[str] = set()
        self._checked_trees: set[ast.AST] = set()
        self._packages = Packages(
            lambda top: top in _BUILT_IN or top in provided or runtime.has(top),
            runtime.limits,
            versions=runtime.packages,
        )
        self.withheld = Withholding(frozenset(), [])
        self._own_modules = self._packages.own
        #: The source files of `_local_parts` that are not sent, by path.
        self._unsent: dict[str, Path] = {}
        #: What `_packages` had when its files were last copied: the numbers of all and of named files, and
        #: the guessed ones.
        self._copied: tuple[int, int, frozenset[str]] = (0, 0, frozenset())

    def is_available(self, name: str) -> bool:
        """Whether tasks have a module's top, given what was required so far."""
        top = top_of(name)
        return top in self._settled_tops or top in self._packages.tops or self._runtime.has(top)

    def is_library(self, name: str) -> bool:
        """Whether a module is installed or standard, as opposed to the script or a module beside it."""
        top = top_of(name)
        if top in MAIN_MODULES or top in self.own or top not in sys.modules:
            return False
        return self.is_available(top) or top in sys.stdlib_module_names or not is_local(self._all_roots(name))

    def version_of(self, distribution: str) -> str | None:
        return self._runtime.packages.get(distribution)

    def own_files(self) -> dict[str, bytes | Path]:
        """Returns those of `files` that belong to the researcher's own modules."""
        own = set(self.own)
        return {path: file for path, file in self.files.items() if top_of_path(path) in own}

    def require(self, name: str, user: str, is_optional: bool = False) -> None:
        """
        Makes a module available to tasks. The module is sent to volunteers if the runtime lacks it.

        :raises AskeeError: `askee/missing-module`
        """
        self._own_modules.need([name])
        self._require(name, user, is_optional)
        self._add_own_modules()

    def _require(self, name: str, user: str, is_optional: bool) -> None:
        self.imports.add(name)
        top = top_of(name)
        if top in self._unread_provided:
            self._unread_provided.remove(top)
            self._read_provided(top)
        if top in self._local_parts:
            self._add_separate_parts(name)
        if top in self._settled_tops or name in self._settled_imports:
            return
        self._add_new(name, user, is_optional)

    def require_attribute(self, submodule: str) -> None:
        """
        Requires a submodule whose name the function mentions.

        The mention may be a coincidence: `result.plot` need not mean the submodule `package.plot`. So the
        submodule is optional if the researcher has named its package in `modules=`.
        """
        self.require(submodule, "the function", is_optional=top_of(submodule) in self._named_tops)

    def require_imports(self, tree: ast.AST, user: str, package: str = "") -> None:
        """Requires the modules that a function of this package imports, and warns about its pitfalls."""
        self._own_modules.follow(tree, package)
        self._require_imports(tree, user, is_optional=False)
        self._add_own_modules()

    def allow_any_import(self) -> None:
        """Records that code which cannot be read may compute the name of an own package's module."""
        self._own_modules.guess(["*"])
        self._add_own_modules()

    def _require_imports(self, tree: ast.AST, user: str, is_optional: bool) -> None:
        if is_optional:
            # Optional code gets no warnings, but a call may still run it and so read the clock.
            self.reads_clock |= reads_clock(tree)
        self._require_statements(tree, user, is_optional)
        self._require_imported_by_name(tree, user)
        self.looked_up.update(list_literal_arguments(tree, ("getattr", "hasattr"), position=1))
        if not is_optional:
            self._check_code(tree, user)

    def exclude_package(self, name: str) -> None:
        """Withholds a module that `exclude_modules=` names. Call this before any module is required."""
        self._packages.exclude(name)

    def add_package(self, name: str) -> None:
        """Sends a module that `modules=` names, with its data files and its pure-Python requirements."""
        top = top_of(name)
        if self._is_own(top, self._all_roots(name)):
            self._add_local(name, is_named=True)
            for part, roots in self._parts_of(name).items():
                self._add_data_files(part, roots)
            self._own_modules.need(module_name_of(path) for path in self._unsent if top_of_path(path) == top)
            self._add_own_modules()
            return
        self._add_named_installed(name)
        if top in self._packages.tops:
            problem = self._add_loaded_submodules(top)
            if problem:
                warn_without_raising(problem)
        self._copy_from_packages()

    def announce(self) -> None:
        """Prints which installed packages are sent, and warns or raises if they may give other results."""
        refuse_rewritten_packages(self._packages.files)
        if summary := ". ".join(filter(None, [self._packages.summary(), *self.withheld.sentences])):
            _print_once(summary)
        for warning in self._packages.warnings():
            warn_without_raising(warning)

    def check_files(self, paths: Iterable[str]) -> None:
        """
        Warns about files that the imported modules cannot decode in a task.

        It is no error, because the code may read only their headers, or copy them.
        """
        if problem := self.limits.unreadable(paths, self.imports):
            warn_without_raising(problem)

    def _parts_of(self, name: str) -> dict[str, list[Path]]:
        """Returns the roots of a module's top, and of the parts of its name that lie elsewhere."""
        top = top_of(name)
        return {top: roots_of(top), **self._packages.separate_parts(name)}

    def _all_roots(self, name: str) -> list[Path]:
        """Returns the roots of a module's top. A namespace without a folder has those of its parts."""
        if top_roots := roots_of(top_of(name)):
            return top_roots
        return [root for roots in self._parts_of(name).values() for root in roots]

    def _is_own(self, top: str, roots: list[Path]) -> bool:
        return is_local(roots) and not self._packages.is_excluded(top)

    def _require_statements(self, tree: ast.AST, user: str, is_optional: bool) -> None:
        # Code that may never run gets no warning about a package that it needs.
        for top in () if is_optional else find_fallbacks(tree):
            if not self._is_own(top, roots_of(top)):
                self._packages.note_fallback(top)
        for imported in list_imports(tree):
            self._require(imported.name, user, is_optional or imported.is_conditional)

    def _require_imported_by_name(self, tree: ast.AST, user: str) -> None:
        """Requires, as optional, the installed packages in calls such as `import_module("a")`."""
        for name in list_literal_arguments(tree, ("import_module", "__import__"), position=0):
            top = top_of(name)
            if not self._runtime.has(top) and any(map(is_installed, roots_of(top))):
                self._require(name, user, is_optional=True)

    def _check_code(self, tree: ast.AST, user: str) -> None:
        """Warns once about the pitfalls of some code, and records whether it reads the clock."""
        if tree in self._checked_trees:
            return
        self._checked_trees.add(tree)
        self.reads_clock |= reads_clock(tree)
        for advice in advise_on_pitfalls(tree, user, self.limits):
            warn_without_raising(advice)
        for advice in advise_on_methods(tree, user, self.limits, self.is_available):
            warn_without_raising(advice)

    def _add_new(self, name: str, user: str, is_optional: bool) -> None:
        """Takes a module from the researcher's own, from the runtime, or from the installed packages."""
        top = top_of(name)
        roots = self._all_roots(name)
        is_in_runtime = self._runtime.has(top)
        if self._is_own(top, roots) and (not is_in_runtime or _can_replace_runtime_module(roots)):
            self._add_local(name)
        elif is_in_runtime and top not in self._packages.tops:
            self._settled_tops.add(top)
        else:
            self._add_installed(name, user, is_optional)

    def _add_installed(self, name: str, user: str, is_optional: bool) -> None:
        try:
            self._packages.add(name, is_optional)
        except Unavailable as error:
            if not is_optional:
                raise _missing(name, user, error) from None
        if is_optional:
            self.limits.optional.add(top_of(name))
        else:
            self._settled_imports.add(name)
        self._copy_from_packages()

    def _add_named_installed(self, name: str) -> None:
        top = top_of(name)
        try:
            self._packages.add_named(name)
        except Unavailable as error:
            raise _missing(top, _MODULES_OPTION, error) from None
        self._settled_tops.discard(top)
        self._named_tops.add(top)

    def _add_loaded_submodules(self, top: str) -> str | None:
        """
        Adds the submodules that this session has loaded. They are optional, since a task may not import them.

        Stops at the first that imports something unavailable, and returns a warning about it.
        """
        submodules = [name for name in list(sys.modules) if name.startswith(f"{top}.")]
        for name in submodules:
            obstacle = self._packages.obstacle(name)
            # `chain` has the import statements that lead to the unavailable module. An empty chain means
            # that the submodule itself is unavailable, for example compiled, which causes no warning.
            if obstacle and obstacle.chain:
                return f"a task fails if it imports {name}{obstacle}"
            self._add_installed(name, _MODULES_OPTION, is_optional=True)
        return None

    def _copy_from_packages(self) -> None:
        """Updates `imports` and `files` with what `_packages` has chosen."""
        # `imports` decides what a snapshot of the interpreter has loaded, which saves each task that work.
        self.imports |= self._packages.imports
        files, named = self._packages.files, self._packages.named_paths
        guessed = frozenset(self._own_modules.guessed)
        if self._copied != (len(files), len(named), guessed):
            own = {path: self._own_modules.offered[path] for path in sorted(guessed)}
            self.withheld = self._runtime.withhold(files | own, named, guessed)
            self._copied = len(files), len(named), guessed
            for path, file in files.items():
                if path not in self.withheld.paths:
                    self.files.setdefault(path, file)
        self.files.update(self._packages.rewritten)

    def _add_local(self, name: str, is_named: bool = False) -> None:
        """Sends the researcher's own top-level module that has the module `name`."""
        top = top_of(name)
        self._add_part(top, roots_of(top), is_named)
        self._add_separate_parts(name, is_named)

    def _add_separate_parts(self, name: str, is_named: bool = False) -> None:
        for part, roots in self._packages.separate_parts(name).items():
            if part not in self._local_parts:
                self._add_part(part, roots, is_named)

    def _add_part(self, part: str, roots: list[Path], is_named: bool) -> None:
        """Makes the source files of one of the researcher's own packages known to `_add_own_modules`."""
        top = top_of(part)
        if needs_extensions(roots):
            advice = self.limits.compiled.get(top, "`askee runtime` lists the volunteers' packages")
            reason = Unavailable(f", which cannot run on volunteers: it has compiled code. {advice}")
            raise _missing(top, _MODULES_OPTION if is_named else "your code", reason)
        self._packages.add_own(part, is_named)
        self._copy_from_packages()
        self._settled_tops.add(top)
        self._local_parts.add(part)
        if part == top:
            self.own.append(top)
        files = sendable_files(part, roots, ".py")
        self._unsent.update(files)
        self._own_modules.offered.update(files)
        # A call's value may be a sentinel of a module that no code imports.
        for path, file in files.items():
            if module := sys.modules.get(module_name_of(path)):
                self._add_sentinels(module, file.read_bytes())

    def _add_own_modules(self) -> None:
        """Sends the modules of the researcher's own packages that the code so far can import."""
        while self._unsent:
            chosen = self._own_modules.choose()
            self._copy_from_packages()
            paths = (self._unsent.keys() & chosen.keys()) - self.withheld.paths
            if not paths:
                return
            for path in sorted(paths):
                self._add_source_file(top_of_path(path), path, self._unsent.pop(path))

    def _add_source_file(self, top: str, path: str, file: Path) -> None:
        """Sends one file of the researcher's own package `top`, and requires what it imports."""
        name = module_name_of(path)
        source = self._read_source(name, file)
        self.files[path] = source
        # A package may have modules, such as plots or tests, that this program never loads.
        is_optional = name != top and name not in sys.modules
        with contextlib.suppress(SyntaxError):
            self._require_imports(ast.parse(source), path, is_optional)
        # Unlike `_require_imports`, this follows relative imports, which may lead to a separate part too.
        for imported in imports_of(file, name):
            if top_of(imported) == top:
                self._add_separate_parts(imported)

    def _add_data_files(self, part: str, roots: list[Path]) -> None:
        code_suffixes = (".py", *COMPILED_SUFFIXES)
        files = sendable_files(part, roots).items()
        self._packages.add_named_files(
            {path: file for path, file in files if file.suffix not in code_suffixes}
        )
        self._copy_from_packages()

    def _read_provided(self, top: str) -> None:
        """Checks a module that is among the tasks' files, and follows its imports of other such modules."""
        self.own.append(top)
        for file in filter(Path.is_file, roots_of(top)):
            with contextlib.suppress(SyntaxError):
                tree = ast.parse(self._read_source(top, file))
                self._check_code(tree, file.name)
                self._own_modules.follow(tree)
                for imported in list_imports(tree):
                    self.imports.add(imported.name)
                    if top_of(imported.name) in self._unread_provided:
                        self._require(imported.name, top, is_optional=False)

    def _read_source(self, name: str, file: Path) -> bytes:
        """
        Returns a module's source text, and adds the module to `loaded` if the session has imported it.

        :raises AskeeError: `askee/no-source` if the session has loaded other code than the file has now
        """
        source = file.read_bytes()
        if module := sys.modules.get(name):
            refuse_edited_functions(module, file, source)
            self.loaded[name] = LoadedModule(module, source, may_be_edited(module))
            self._add_sentinels(module, source)
        return source

    def _add_sentinels(self, module: ModuleType, source: bytes) -> None:
        if b"object()" in source:
            self.sentinels = _find_sentinels(module) | self.sentinels


def _find_sentinels(module: ModuleType) -> dict[int, tuple[str, str]]:
    """Finds values such as `MISSING = object()`. Code compares them by identity, so a copy would not do."""
    owners = {f"{kind.__qualname__}.": kind for kind in classes_of(module).values()}
    return {
        id(value): (module.__name__, prefix + name)
        for prefix, owner in {**owners, "": module}.items()
        for name, value in reversed(vars(owner).items())
        if type(value) is object
    }


def _can_replace_runtime_module(roots: list[Path]) -> bool:
    """Whether a local module is sent although the runtime has one of that name. A mere folder is not."""
    return not has_extensions(roots) and any(map(is_module, roots))


def _missing(name: str, user: str, reason: Unavailable) -> AskeeError:
    """For example: `the function needs a, which you have named in exclude_modules. Nothing was sent`."""
    return AskeeError("askee/missing-module", f"{user} needs {top_of(name)}{reason}. Nothing was sent")


@functools.cache
def _print_once(text: str) -> None:
    print(text, file=sys.stderr)
