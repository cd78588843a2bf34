"""
Finds the modules that an import loads in a task, or explains why the import would fail there.

`Tracer.trace` starts at one of the job's imports, and follows the imports that always run from file to file.
It returns the files for `selection` to send, or raises `Unavailable`. `trace_with_stand_ins` then tries again
with the failing import statement replaced by a *stand-in*, an object that ends the task only if it is used.

A *top* is a top-level module. The *owners* of a file are the distributions that have it.
"""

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
    """One step of a trace: the import of the module `name`."""

    name: str
    #: The module with the import statement. None for the job's own import and its parent packages.
    importer: str | None
    #: The import that loads the importer.
    cause: _Import | None = None

    @property
    def chain(self) -> list[_Import]:
        """This import statement, then the statement that loads its importer, and so on outwards."""
        chain = []
        step: _Import | None = self
        while step is not None and step.importer is not None:
            chain.append(step)
            step = step.cause
        return chain

    @property
    def subject(self) -> str:
        """The beginning of a clause about the imported module: `a imports b, which`, `a.b` or `it`."""
        if self.importer:
            return f"{self.importer} imports {self.name}, which"
        return self.name if "." in self.name else "it"


class _Loaded(NamedTuple):
    """A module that a trace has reached, and whose file must be sent."""

    step: _Import
    file: Path
    #: A reason for `_refusal` if the module loads a compiled library, as with ctypes. Otherwise None.
    library_problem: str | None


class Unavailable(Exception):
    """
    A task cannot import a module. The message continues a sentence that ends with the module's name.

    For example, the caller puts "the function needs a" before ", which cannot run on volunteers: a imports
    b, which needs compiled code. `askee runtime` lists the volunteers' packages".
    """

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
        Starts with no module named, excluded or sent. The caller fills these three attributes.

        :param has: whether tasks have a top-level module already
        :param compiled: advice for each well-known package that needs compiled code
        :param alternatives: advice for other packages that tasks lack
        :param naming: how the researcher asks for a package to be sent, such as `pass modules=[{!r}]`
        """
        #: The top-level modules that the researcher has named. They are sent even if the runtime has them.
        self.named: set[str] = set()
        #: The top-level modules that the researcher has excluded.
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
        """
        Like `trace`, but replaces a failing import if the importer can load without it.

        After each failure it replaces one statement, as near to the failure as possible, and starts again.
        """
        stand_ins = StandIns()
        while True:
            try:
                return self.trace(wanted, stand_ins.imports), stand_ins
            except Unavailable as error:
                if not may_replace:
                    raise
                if not self._replace_nearest_import(error, stand_ins):
                    raise

    def _replace_nearest_import(self, error: Unavailable, stand_ins: StandIns) -> bool:
        """Adds a stand-in for the first replaceable import in `error.chain`. Returns False if none is."""
        for step in error.chain:
            if self._try_to_replace(step, error, stand_ins):
                return True
        return False

    def _try_to_replace(self, step: _Import, error: Unavailable, stand_ins: StandIns) -> bool:
        """
        Adds a stand-in for one import statement to `stand_ins`, and returns whether that was possible.

        The importer must be a package without compiled code. It must import a different package, and use
        that package only inside functions.
        """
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
        loaded = self._follow_imports(wanted, skipped)
        # Libraries are refused only now, because a failing import statement is the better explanation.
        for module in loaded:
            if module.library_problem:
                raise self._refusal(wanted, module.step, module.library_problem)
        # With `import space.typo`, where `space` is a namespace package, no step has a file or fails.
        if not loaded and not self._exists(wanted):
            raise _absence(f"The missing part is {wanted}")
        return {module.step.name: module.file for module in loaded}

    def _follow_imports(self, wanted: str, skipped: Container[tuple[str, str]]) -> list[_Loaded]:
        """Visits the imports breadth first. The first one that `_load` refuses ends the search."""
        loaded = []
        seen = set(prefixes(wanted))
        # The loop appends to this queue.
        queue = [_Import(name, importer=None) for name in prefixes(wanted)]
        for step in queue:
            if step.name in self.sent or self.is_provided(top_of(step.name)):
                continue
            module = self._load(wanted, step)
            if module is None:
                continue
            loaded.append(module)
            for name in _always_imported(step.name, module.file):
                if name not in seen and (step.name, top_of(name)) not in skipped:
                    seen.add(name)
                    queue.append(_Import(name, importer=step.name, cause=step))
        return loaded

    def _load(self, wanted: str, step: _Import) -> _Loaded | None:
        """
        Finds the file that one import loads, without running it. Returns None if there is none to send.

        :raises Unavailable: if the module is excluded or cannot run in a task, or if it is the one that the
            job imports and is not installed
        """
        if top_of(step.name) in self.excluded:
            raise _exclusion(step)
        module = self._environment.find(step.name)
        file = module.file if module else None
        owners = self._environment.owners(step.name, file) if file else []
        if reason := self._why_not_loadable(step.name, file, owners):
            raise self._refusal(wanted, step, reason)
        if module is None and step.name == top_of(wanted):
            raise _absence(self._advice.get(step.name, "Askee then sends it, if it is pure Python"))
        if file is None:
            # Such as a namespace package, or the `a.b` of `from a import b` where `b` is a function.
            return None
        may_be_sent = bool(owners) or is_installed(file) or top_of(step.name) in self.named
        if may_be_sent:
            return _Loaded(step, file, _describe_loaded_library(step.name, owners))
        if step.importer is None:
            raise _not_installed(self._naming.format(top_of(step.name)))
        # A package imports a loose file on `sys.path`, which is neither sent nor followed.
        return None

    def _why_not_loadable(self, name: str, file: Path | None, owners: list[Distribution]) -> str | None:
        """Returns a `reason` for `_refusal`, or None if nothing speaks against the module."""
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

    def _exists(self, name: str) -> bool:
        """Whether tasks have the name's top, the module is found here, or it or a parent is already sent."""
        return (
            self.is_provided(top_of(name))
            or self._environment.find(name) is not None
            or any(prefix in self.sent for prefix in prefixes(name))
        )

    def _refusal(self, wanted: str, step: _Import, reason: str) -> Unavailable:
        """Builds a message like the example in `Unavailable`, whose `reason` is `needs compiled code`."""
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


def _not_installed(remedy: str) -> Unavailable:
    return Unavailable(f", which is no installed package. To send it, {remedy}")


def _absence(advice: str) -> Unavailable:
    remedy = "Install the project that provides it, or activate the environment that has it"
    return Unavailable(f", which neither the volunteers' Python nor {sys.executable} has. {remedy}. {advice}")
