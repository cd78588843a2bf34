"""
Finds code that may behave differently in a task than on the researcher's computer.

Each `advise_on_` function yields sentences, which `Modules` issues as warnings. They share these parameters:

- `tree` is the code's syntax tree.
- `user` is how a sentence names the code, such as "the function".
- `limits` is the table of what the volunteers' Python does differently or lacks.
"""

import ast
import contextlib
from collections.abc import Callable, Iterator

from .._limits import Limits
from .syntax import list_calls


def advise_on_pitfalls(tree: ast.AST, user: str, limits: Limits) -> Iterator[str]:
    """Yields advice for each text pattern of `limits` that the code matches, such as `pickle.dump`."""
    # Generated formulas can be nested too deeply to unparse.
    with contextlib.suppress(RecursionError):
        for line, advice in limits.pitfalls(ast.unparse(tree)):
            yield f"{user} has `{line}`. {advice}"


def advise_on_methods(
    tree: ast.AST, user: str, limits: Limits, is_available: Callable[[str], bool]
) -> Iterator[str]:
    """
    Yields advice for methods of pandas that import a package which tasks lack.

    It is no error, because other classes may have methods with these names.

    :param is_available: tells whether tasks have a package
    """
    called = set(map(_method_name, list_calls(tree)))
    # `limits.methods` has the package that each method imports.
    needed = {package for method, package in limits.methods.items() if method in called}
    for package in sorted(needed):
        if not is_available(package):
            # `limits.compiled` has advice on what to use instead of a package.
            alternative = limits.compiled.get(package, "")
            yield f"{user} needs {package}, which the volunteers' Python does not have. {alternative}"


def _method_name(call: ast.Call) -> str:
    """Returns `f` for `a.f()`, and an empty string for any other call."""
    return call.func.attr if isinstance(call.func, ast.Attribute) else ""
