"""Names the tuples of pickle's `__reduce__` protocol, which say how to rebuild an object."""

from collections.abc import Callable, Iterator

#: A function that creates the object, its arguments, and up to four optional parts: see `reduce_to`.
Reduction = tuple[object, ...]


def reduce_to(
    create: Callable[..., object],
    arguments: tuple[object, ...],
    *,
    state: object = None,
    list_items: Iterator[object] | None = None,
    dict_items: Iterator[tuple[object, object]] | None = None,
    set_state: Callable[..., None] | None = None,
) -> Reduction:
    """
    Makes unpickling call `create(*arguments)`, add the items, and then call `set_state(created, state)`.

    Unlike the arguments, the state may refer to the object itself. Without `set_state`, it holds attributes.
    """
    return create, arguments, state, list_items, dict_items, set_state


class Computed:
    """A placeholder that is unpickled as the value of `function(*arguments)`."""

    def __init__(self, function: Callable[..., object], *arguments: object) -> None:
        self._reduction = function, arguments

    def __reduce__(self) -> tuple[Callable[..., object], tuple[object, ...]]:
        return self._reduction
