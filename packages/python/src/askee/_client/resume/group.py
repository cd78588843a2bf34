"""The items that a run submits together, as the search for earlier results sees them."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from ..._shipping.files import FileState, state_of
from .earlier import Reused


@dataclass
class Group:
    """Items that are submitted together: all of a `map`, or those that an executor has gathered."""

    #: The digest of each item, by position.
    digests: Mapping[int, str]
    #: The digest of everything else that determines their results, except for the runtime.
    context: str
    #: The digest of the first item's function, which narrows the search for the job.
    function: str = ""
    #: The digest of the runtime and of the code that Askee adds to each task.
    runtime: str = ""
    #: The files that the digests cover, which are read again whenever tasks are sent.
    sources: Iterable[Path] = ()
    #: What the items' unseeded random numbers derive from.
    seed: int = 0
    #: Whether the source text seems to read the clock. A task's own report takes precedence.
    reads_clock: bool = False

    # `Continuation.join` sets the remaining fields.

    #: The key of each item, by position. Unlike its digest, it distinguishes the item from equal ones.
    keys: dict[int, str] = field(default_factory=dict)
    #: The earlier campaigns that have some of the items, the ended ones first.
    reused: list[Reused] = field(default_factory=list)
    #: What `state_of` returned for each of the sources.
    states: dict[Path, FileState] = field(default_factory=dict)

    def unsent(self) -> list[int]:
        """Returns the positions of the items that no earlier campaign has."""
        sent: set[int | None] = set()
        for reused in self.reused:
            for positions in reused.wanted.values():
                sent.update(positions)
        return [position for position in self.digests if position not in sent]

    def has_unchanged_sources(self) -> bool:
        return all(path.exists() and state_of(path) == state for path, state in self.states.items())
