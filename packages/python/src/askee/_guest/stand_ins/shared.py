"""The marker for objects that `copying` passes by reference."""


class Shared:
    """The base of objects that all processes share."""
