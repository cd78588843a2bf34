"""The marker for objects that `copying` passes by reference."""


class Shared:
    """The base of objects that a pool's imitated worker process shares with its parent, such as queues."""
