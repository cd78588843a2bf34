"""
Fails the researcher's code where it asks for something that the sandbox would accept, but not do.

Libraries make the same calls as a precaution, or catch their errors, so theirs go through.
"""

from __future__ import annotations

import functools
import sys

from . import hooks

# Importing `typing` would slow down the start of a task.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any

_NUMPY_ERRORS = ("all", "divide", "over", "under", "invalid")
_UNDETECTED = (
    "a task cannot detect floating-point errors, so np.errstate and np.seterr would never raise one. "
    "Remove that setting, and test the results with np.isfinite"
)
_ONLY_C_LOCALE = (
    "a task has only the C locale, so locale.setlocale would change nothing. Remove that call, and format or "
    "sort the results afterwards"
)


def patch_numpy(numpy: Any) -> None:
    """Refuses an action other than a warning for floating-point errors."""
    errstate, seterr = numpy.errstate, numpy.seterr
    enter, decorate = errstate.__enter__, errstate.__call__

    def check(actions: Iterable[object], scope: hooks.Scope) -> None:
        if any(action in ("raise", "call", "log") for action in actions) and hooks.is_own(scope):
            hooks.refuse(_UNDETECTED)

    def actions_of(state: object) -> list[object]:
        return [getattr(state, f"_{error}", None) for error in _NUMPY_ERRORS]

    @functools.wraps(seterr)
    def checked_seterr(*args: object, **options: object) -> object:
        check([*args, *options.values()], sys._getframe(1).f_globals)
        return seterr(*args, **options)

    def checked_enter(state: object) -> object:
        check(actions_of(state), sys._getframe(1).f_globals)
        return enter(state)

    def checked_decorate(state: object, function: Callable[..., object]) -> object:
        decorated, scope = decorate(state, function), sys._getframe(1).f_globals
        if "raise" not in actions_of(state):
            return decorated

        @functools.wraps(function)
        def call(*args: object, **options: object) -> object:
            check(actions_of(state), scope)
            return decorated(*args, **options)

        return call

    numpy.seterr = seterr.__globals__["seterr"] = checked_seterr
    errstate.__enter__, errstate.__call__ = checked_enter, checked_decorate


def patch_locale(locale: Any) -> None:
    """Refuses any locale but C. The empty name stands for that of the researcher's computer."""
    setlocale = locale.setlocale

    @functools.wraps(setlocale)
    def checked(category: int, locale: object = None) -> object:
        is_chosen = locale is not None and not str(locale).startswith(("C", "POSIX"))
        if is_chosen and hooks.is_own(sys._getframe(1).f_globals):
            hooks.refuse(_ONLY_C_LOCALE)
        return setlocale(category, locale)

    locale.setlocale = checked
