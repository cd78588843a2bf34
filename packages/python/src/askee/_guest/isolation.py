"""
Keeps the calls of a batch from affecting each other, so that a result does not depend on the batch's size.

`Batch` uses `Isolation` in these steps:

1. `save_state` saves the researcher's objects once, after the initializer.
2. `start_call` and `finish_call` enclose each call, and find the random generators that it drew from.
3. `set_files_aside` moves the call's new files away.
4. The two `restore_` methods undo its changes to objects.

A call may also import one of the researcher's modules. Python runs that only once, so a hook adds the
import's effects to the saved state. The same hook seeds NumPy's global generator when it is imported.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from types import ModuleType

from . import rebuild, stand_ins
from .call_generators import CallGenerators, Draws
from .files import CHANGES, FileTracker
from .own_modules import OwnModules
from .random import Entropy
from .settings import PRECISION, Changes, read_changes, reset_precision
from .state import Snapshot, is_iterator, reachable

_NUMPY_RANDOM = "numpy.random"


class SharedState(Exception):
    """A call has changed something that cannot be reset, so each call needs a task of its own."""


class Isolation:
    """The state from which each call of a batch starts, and the means to return to it."""

    def __init__(
        self, modules: OwnModules, entropy: Entropy, generators: CallGenerators, call_count: int
    ) -> None:
        """Installs the hooks that observe imports and changes to files."""
        self._modules = modules
        self._entropy = entropy
        self._has_several_calls = call_count > 1
        #: The index of the running call. None during the setup, and between calls.
        self._index: int | None = None
        self._snapshot = Snapshot()
        self._generators = generators
        self._files = FileTracker()
        #: The precision of `decimal` and `mpmath` with which each call starts.
        self._precision: Changes = {}
        if self._has_several_calls:
            sys.addaudithook(self._audit)
        sys.meta_path.insert(
            0, stand_ins.ImportHook(self._is_observed, self._before_import, self._after_import)
        )

    def save_state(self) -> None:
        """Saves the present state as the one from which later calls start."""
        scopes = self._modules.scopes()
        self._precision = read_changes(PRECISION)
        # The definitions are the functions and classes that unpickling has rebuilt.
        objects = list(reachable(scopes, rebuild.definitions))
        self._generators.find(scopes, objects)
        if self._has_several_calls:
            self._snapshot.update(objects)
        else:
            # A single call needs nothing restored, but gets a warning if it uses a global iterator.
            self._snapshot.update(filter(is_iterator, objects))

    def restore_watched_objects(self) -> None:
        """
        Undoes the changes to small objects, and to large ones that have changed before.

        :raises SharedState: if a call has advanced an iterator, which Python cannot rewind
        """
        if self.used_iterators():
            raise SharedState("a global iterator")
        self._snapshot.restore_watched()

    def restore_other_objects(self) -> bool:
        """Undoes the changes to the remaining, large objects. Returns whether there were any."""
        return self._snapshot.restore_others()

    def used_iterators(self) -> list[object]:
        """Returns the iterators among the researcher's objects that a call may have advanced."""
        return self._snapshot.used_iterators()

    def start_call(self, index: int, passed_generators: Iterable[object]) -> None:
        """Begins the call at `index`, whose arguments hold the random generators `passed_generators`."""
        self._index = index
        self._generators.start(index, passed_generators)

    def finish_call(self, folder: str) -> Draws:
        """Returns to the working folder `folder`, resets the precision, and reports the call's draws."""
        self._index = None
        os.chdir(folder)
        reset_precision(self._precision)
        return self._generators.finish()

    def set_files_aside(self, index: int) -> None:
        """
        Moves the files that the call at `index` created out of the next call's sight.

        :raises SharedState: if the call has changed a file that cannot be reset
        """
        has_created_files = self._files.set_aside(index)
        if has_created_files:
            # A cached function may have created the moved files, and must run again for the next call.
            self._snapshot.clear_caches()
        if self._files.unrestorable_file is not None:
            raise SharedState(f"the file {self._files.unrestorable_file}")

    def _audit(self, event: str, args: tuple[object, ...]) -> None:
        if event in CHANGES:
            self._files.record(event, args, is_in_call=self._index is not None)

    def _is_observed(self, name: str) -> bool:
        """Whether `_before_import` and `_after_import` run around the import of this module."""
        return name == _NUMPY_RANDOM or self._modules.is_own(name)

    def _before_import(self, module: ModuleType) -> None:
        """
        Prepares for the import of one of the researcher's modules in the middle of a call.

        Suppose that a call runs `seen.append(1)` and then `import plugin`. Python runs `plugin` only once, so
        the import's effects must last for later calls, while the `append` must still be undone. Any modules
        that `plugin` imports count as part of the same import.
        """
        is_in_call = self._index is not None
        if not is_in_call or module.__name__ == _NUMPY_RANDOM:
            return
        if self._modules.is_outermost_import(module):
            self._snapshot.exclude_changes_so_far()

    def _after_import(self, module: ModuleType) -> None:
        """Sets up a new module. During a call, it also adds the import's effects to the saved state."""
        if module.__name__ == _NUMPY_RANDOM:
            self._entropy.seed_numpy()
            return
        self._modules.adopt(module)
        if self._index is not None:
            self._keep_effects_of_import(module, self._index)

    def _keep_effects_of_import(self, module: ModuleType, running_index: int) -> None:
        # For `import tools.io`, Python sets the attribute `tools.io` only after this hook. The saved state
        # must already have the attribute, or restoring `tools` would remove it.
        package, _, name = module.__name__.rpartition(".")
        if package:
            setattr(sys.modules[package], name, module)
        if self._modules.is_outermost_import(module):
            self.save_state()
            # The running call may go on to draw from generators that the import has created.
            self._generators.start(running_index)
