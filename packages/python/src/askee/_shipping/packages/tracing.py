"""Follows the imports that always run from one module to the next, and explains why a task would fail."""

from __future__ import annotations

import sys
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from .distribution import Distribution
from .environment import Environment
from .imports import When, imports_of
from .installed import LIBRARY, is_in_standard_library, is_installed, is_relocated, path_of, prefixes, top_of
from .unused_imports import replace_imports

_DEFAULT_ADVICE = "`askee runtime` lists the volunteers' packages"

#: The source file of each module, by its name.
Sources = dict[str, Path]


class _Import(NamedTuple):
    name: str
    #: The module with the import statement. None for the job's own import and its parent packages.
    importer: str | None
    #: The import that loads the importer.
    cause: _Import | None = None

    @property
    def chain(self) -> list[_Import]:
        """This import statement and those that lead to it."""
        chain = []
        step: _Import | None = self
        while step is not None and step.importer is not None:
            chain.append(step)
            step = step.cause
        return chain

    @property
    def subject(self) -> str:
        """The beginning of a sentence about the imported module."""
        if self.importer:
            return f"{self.importer} imports {self.name}, which"
        return self.name if "." in self.name else "it"


class Unavailable(Exception):
    """A task cannot import a module. The message continues a sentence that ends with the module's name."""

    def __init__(self, message: str, chain: Sequence[_Import] = ()) -> None:
        super().__init__(message)
        #: The import statement that fails, and those that lead to it. Empty if the module itself fails.
        self.chain = chain


class StandIns:
    """The import statements that are replaced, because they would fail and only functions need them."""

    def __init__(self) -> None:
        #: Each importing module, with the top-level module that it imports.
        self.imports: set[tuple[str, str]] = set()
        #: The changed source of these modules, by path.
        self.sources: dict[str, bytes] = {}


class Tracer:
    """Finds the modules that an import loads in a task, apart from those that the task has already."""

    def __init__(
        self,
        environment: Environment,
        has: Callable[[str], bool],
        compiled: Mapping[str, str],
        alternatives: Mapping[str, str],
        naming: str,
    ) -> None:
        """
        Takes `has` and `naming` as `Packages` does.

        :param compiled: advice for each well-known package that needs compiled code
        :param alternatives: advice for other packages that tasks lack
        """
        #: The top-level modules that the researcher has named. They are sent even if the runtime has them.
        self.named: set[str] = set()
        #: The top-level modules that the researcher keeps at home.
        self.excluded: set[str] = set()
        #: The modules that are already sent with all that they load. A trace ends at them.
        self.sent: Sources = {}
        self._environment = environment
        self._has = has
        self._compiled = compiled
        self._advice = {**compiled, **alternatives}
        self._naming = naming

    def is_provided(self, top: str) -> bool:
        """Whether a top-level module need not be sent. Private modules of the standard library never are."""
        if top in self.named:
            return False
        return self._has(top) or (top.startswith("_") and self.is_standard(top))

    def is_standard(self, top: str) -> bool:
        module = self._environment.find(top)
        if module and module.roots:
            return any(map(is_in_standard_library, module.roots))
        return top in getattr(sys, "stdlib_module_names", sys.builtin_module_names)

    def trace_with_stand_ins(self, wanted: str, may_replace: bool = True) -> tuple[Sources, StandIns]:
        """Like `trace`, but replaces the failing imports that pure packages do not need in order to load."""
        stand_ins = StandIns()
        while True:
            try:
                return self.trace(wanted, stand_ins.imports), stand_ins
            except Unavailable as error:
                candidates = error.chain if may_replace else ()
                if not any(self._try_to_replace(step, error, stand_ins) for step in candidates):
                    raise

    def _try_to_replace(self, step: _Import, error: Unavailable, stand_ins: StandIns) -> bool:
        """Adds a stand-in if this is a pure package's import of another, which only its functions use."""
        importer, top = step.importer, top_of(step.name)
        if importer is None or top_of(importer) == top:
            return False
        module = self._environment.find(importer)
        if module is None or module.file is None:
            return False
        if any(owner.compiled for owner in self._environment.owners(importer, module.file)):
            return False
        path = path_of(importer, module.file)
        source = stand_ins.sources.get(path) or module.file.read_bytes()
        replaced = replace_imports(source, top, f"ImportError: this call of {importer} needs {top}{error}")
        if replaced is None:
            return False
        stand_ins.imports.add((importer, top))
        stand_ins.sources[path] = replaced
        return True

    def trace(self, wanted: str, skipped: Container[tuple[str, str]] = ()) -> Sources:
        """
        Returns the modules that the import of `wanted` always loads, and that are not yet sent.

        :param skipped: the imports not to follow, each as its module and the imported top-level module
        :raises Unavailable: if a task cannot load one of them
        """
        sources: Sources = {}
        # This is raised only at the end, because an import statement would be the better explanation.
        library_refusal = None
        seen = set(prefixes(wanted))
        # The loop appends to this queue.
        queue = [_Import(name, importer=None) for name in prefixes(wanted)]
        for step in queue:
            if step.name in self.sent or self.is_provided(top_of(step.name)):
                continue
            if top_of(step.name) in self.excluded:
                raise _exclusion(step)
            module = self._environment.find(step.name)
            file = module.file if module else None
            owners = self._environment.owners(step.name, file) if file else []
            if reason := self._why_not_loadable(step.name, file, owners):
                raise self._refusal(wanted, step, reason)
            if reason := _describe_loaded_library(step.name, owners):
                library_refusal = library_refusal or self._refusal(wanted, step, reason)
            if module is None and step.name == top_of(wanted):
                raise _absence(self._advice.get(step.name, "Askee then sends it, if it is pure Python"))
            if file is None or not self._is_sendable(step, file, owners):
                continue
            sources[step.name] = file
            for name in _always_imported(step.name, file):
                if name not in seen and (step.name, top_of(name)) not in skipped:
                    seen.add(name)
                    queue.append(_Import(name, importer=step.name, cause=step))
        if library_refusal is not None:
            raise library_refusal
        if not sources and not self._exists(wanted):
            raise _absence(f"The missing part is {wanted}")
        return sources

    def _why_not_loadable(self, name: str, file: Path | None, owners: list[Distribution]) -> str | None:
        top = top_of(name)
        if top not in self.named:
            if top in self._compiled:
                return "needs compiled code"
            if self.is_standard(top):
                return "is a standard module that their Python lacks"
        if file is None:
            return None
        if LIBRARY.search(file.name):
            return f"is {_describe_compiled_code(owners)}"
        if not file.is_file():
            return "is in an archive, such as an egg. Install it with pip instead"
        if is_installed(file) and is_relocated(name, file) and not owners:
            return f"is only another name that an import hook gives to {file}"
        return None

    def _is_sendable(self, step: _Import, file: Path, owners: list[Distribution]) -> bool:
        """Whether a module is installed or named. Raises `Unavailable` if the job imports any other."""
        top = top_of(step.name)
        if owners or is_installed(file) or top in self.named:
            return True
        if step.importer is None:
            raise Unavailable(f", which is no installed package. To send it, {self._naming.format(top)}")
        return False

    def _exists(self, name: str) -> bool:
        """Returns False for a missing part of a namespace package."""
        return (
            self.is_provided(top_of(name))
            or self._environment.find(name) is not None
            or any(prefix in self.sent for prefix in prefixes(name))
        )

    def _refusal(self, wanted: str, step: _Import, reason: str) -> Unavailable:
        advice = self._advice.get(top_of(step.name)) or self._advice.get(top_of(wanted)) or _DEFAULT_ADVICE
        return Unavailable(f", which cannot run on volunteers: {step.subject} {reason}. {advice}", step.chain)


def _always_imported(name: str, file: Path) -> Iterator[str]:
    """Yields the names that a module always imports, each after its parent packages."""
    for imported, when in imports_of(file, name).items():
        if when is When.ALWAYS:
            yield from prefixes(imported)


def _describe_loaded_library(package: str, owners: list[Distribution]) -> str | None:
    """Returns None unless the package has a library that it must load without an import statement."""
    for owner in owners:
        if library := owner.loaded_libraries.get(package):
            return f"comes with {library}, {_describe_compiled_code(owners)}"
    return None


def _describe_compiled_code(owners: list[Distribution]) -> str:
    return f"compiled code of {owners[0].label}" if owners else "compiled code"


def _exclusion(step: _Import) -> Unavailable:
    if step.importer is None:
        return Unavailable(", which you have named in exclude_modules")
    return Unavailable(f", but {step.subject} you have named in exclude_modules", step.chain)


def _absence(advice: str) -> Unavailable:
    remedy = "Install the project that provides it, or activate the environment that has it"
    return Unavailable(f", which neither the volunteers' Python nor {sys.executable} has. {remedy}. {advice}")
