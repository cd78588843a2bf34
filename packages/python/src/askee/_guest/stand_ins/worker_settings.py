"""
Gives an imitated worker process its own *settings*: the state that libraries keep for each process.

Examples are the working folder and the global random generators. `_SETTINGS` lists them, each with the
functions that read and write it. A `Worker` starts with `initial_settings`, and exchanges its settings with
its parent's through `swap_settings`, before and after each call. Libraries that are not loaded are skipped.

Some entries use a library's private names, which are explained there. `tests/pools.py` checks that a worker
has its own environment, `random` generator, `decimal` precision and current process.
"""

from __future__ import annotations

import collections
import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any, NamedTuple

#: The value of a setting, whose type only its library knows.
_State = Any


class _Setting(NamedTuple):
    """A part of a library's state. Each function gets the module."""

    module: str
    read: Callable[[ModuleType], _State]
    write: Callable[[ModuleType, _State], object]
    #: Sets the state of a new process. Without it, a worker starts with its parent's state.
    reset: Callable[[ModuleType], object] | None = None


#: The settings of one process.
Settings = dict[_Setting, _State]


def _write_environment(os: ModuleType, variables: dict[str, str]) -> None:
    if os.environ != variables:
        os.environ.clear()
        os.environ.update(variables)


def _write_decimal_context(decimal: ModuleType, saved: object) -> None:
    context = decimal.getcontext()
    for name in ("prec", "rounding", "Emin", "Emax", "traps"):
        setattr(context, name, getattr(saved, name))


def _write_plot_style(matplotlib: ModuleType, values: dict[str, object]) -> None:
    # The methods of `rcParams` itself would validate each value again.
    dict.clear(matplotlib.rcParams)
    dict.update(matplotlib.rcParams, values)


#: What `multiprocessing.current_process()` returns. There is no public way to set it.
_CURRENT_PROCESS = _Setting(
    "multiprocessing.process",
    read=lambda module: module._current_process,
    write=lambda module, process: setattr(module, "_current_process", process),
)
_SETTINGS = (
    _Setting("os", read=lambda os: os.getcwd(), write=lambda os, folder: os.chdir(folder)),
    _Setting("os", read=lambda os: dict(os.environ), write=_write_environment),
    _Setting(
        "sys",
        read=lambda module: {"stdout": module.stdout, "stderr": module.stderr},
        write=lambda module, streams: vars(module).update(streams),
    ),
    # `_inst` here, and `_rand` in NumPy, is the global generator behind the module's functions.
    _Setting(
        "random",
        read=lambda random: random._inst.getstate(),
        write=lambda random, state: random._inst.setstate(state),
        reset=lambda random: random._inst.seed(),
    ),
    _Setting(
        "numpy.random.mtrand",
        read=lambda mtrand: mtrand._rand.get_state(),
        write=lambda mtrand, state: mtrand._rand.set_state(state),
        reset=lambda mtrand: mtrand._rand.seed(),
    ),
    _Setting("decimal", read=lambda decimal: decimal.getcontext().copy(), write=_write_decimal_context),
    _Setting(
        "mpmath",
        read=lambda mpmath: mpmath.mp.prec,
        write=lambda mpmath, bits: setattr(mpmath.mp, "prec", bits),
    ),
    _Setting("matplotlib", read=lambda matplotlib: dict.copy(matplotlib.rcParams), write=_write_plot_style),
    # `Gcf.figs` holds pyplot's open figures. A worker starts without any, and must not draw on its parent's.
    _Setting(
        "matplotlib._pylab_helpers",
        read=lambda helpers: helpers.Gcf.figs,
        write=lambda helpers, figures: setattr(helpers.Gcf, "figs", figures),
        reset=lambda helpers: setattr(helpers.Gcf, "figs", collections.OrderedDict()),
    ),
    _CURRENT_PROCESS,
)


def initial_settings() -> Settings:
    """
    Returns the settings that a new worker inherits from its parent.

    Those with a `reset` are left out, so that the first `swap_settings` resets them.
    """
    settings = {setting: state for setting, state in _read_settings().items() if setting.reset is None}
    if _CURRENT_PROCESS in settings:
        settings[_CURRENT_PROCESS] = _worker_process()
    return settings


def _worker_process() -> object:
    """Returns a process object that is never started, but describes the first worker of a pool."""
    process = sys.modules[_CURRENT_PROCESS.module].BaseProcess(name="PoolWorker-1")
    # `_identity` holds a worker's number. The constructor would take the next one from a counter.
    process._identity = (1,)
    return process


def swap_settings(saved: Settings) -> Settings:
    """
    Applies the saved settings, and returns the previous ones.

    `saved` lacks the settings that `initial_settings` has left out, and those of libraries that were imported
    after it was read. Such a setting is reset if it has a `reset`, and otherwise keeps its present state.
    """
    previous = _read_settings()
    for setting in previous:
        if setting in saved:
            setting.write(sys.modules[setting.module], saved[setting])
        elif setting.reset is not None:
            setting.reset(sys.modules[setting.module])
    return previous


def _read_settings() -> Settings:
    loaded = [setting for setting in _SETTINGS if _is_loaded(setting.module)]
    return {setting: setting.read(sys.modules[setting.module]) for setting in loaded}


def _is_loaded(module: str) -> bool:
    if module not in sys.modules:
        return False
    # A pool may be created in the middle of the module's import, when the module still lacks its names. Only
    # the private `_initializing` shows that state.
    is_being_imported = getattr(sys.modules[module].__spec__, "_initializing", False)
    return not is_being_imported
