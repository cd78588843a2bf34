"""
Chooses a job's seed, from which `_guest.random` derives the random numbers of each call.

The streams of `random.random()` and `np.random.rand()` follow from the state that those generators have in
the script. All other numbers follow from the operating system's, as they do natively.
"""

import hashlib
import itertools
import random
import secrets
import sys
from collections.abc import Sequence
from typing import NamedTuple

from .._guest.random import join_seeds

# The constants of the Mersenne Twister, MT19937.
_WORDS, _SHIFT, _MATRIX = 624, 397, 0x9908_B0DF
_TOP_BIT, _ALL_BITS = 2**31, 2**32 - 1
#: For how many blocks of 624 numbers after `random.seed` that call is recognized.
_MAX_TWISTS = 16


class Seeds(NamedTuple):
    job: int
    #: The digest of the generators that the script has seeded, or None if it has seeded none.
    script: str | None


class _State(NamedTuple):
    """Of one of the script's global generators."""

    digest: int
    is_seeded: bool


def draw_seeds(key: str | None) -> Seeds:
    """
    Returns the seeds of a new job.

    :param key: the job's idempotency key. It takes the place of all that the script has not seeded
    """
    states = [_take_python_state(is_counted=key is None), _take_numpy_state(is_counted=key is None)]
    seeded = [state.digest if state.is_seeded else None for state in states]
    if key is None:
        parts = [secrets.randbits(128), *(state.digest for state in states)]
    else:
        parts = [_digest(key, place, digest) for place, digest in enumerate([None, *seeded])]
    return Seeds(join_seeds(parts), f"{_digest(seeded):x}" if any(seeded) else None)


def _take_python_state(is_counted: bool) -> _State:
    version, (first, *others), gaussian = random.getstate()
    if is_counted:
        random.setstate((version, (_count_job(first), *others), gaussian))
    return _State(_digest(first, others), _has_short_seed([first, *others[:-1]]))


def _take_numpy_state(is_counted: bool) -> _State:
    module = sys.modules.get("numpy.random.mtrand")
    if module is None:
        return _State(secrets.randbits(128), is_seeded=False)
    state = module._rand.get_state(legacy=False)
    if state["bit_generator"] != "MT19937":
        # The script has installed a generator of its own, which has no unused bits.
        digest = _digest(state, module._rand._bit_generator.seed_seq.n_children_spawned)
        module._rand._bit_generator.seed_seq.spawn(int(is_counted))
        return _State(digest, is_seeded=True)
    words, position = state["state"]["key"], state["state"]["pos"]
    digest = _digest(words.tobytes(), position)
    if is_counted:
        words[0] = _count_job(int(words[0]))
        module._rand.set_state(state)
    # `np.random.seed` discards the sequence from which the generator was created.
    return _State(digest, is_seeded=module._rand._bit_generator.seed_seq is None)


def _count_job(first_word: int) -> int:
    """
    Counts a job in the low 31 bits of a generator's first word, which have no effect on its further numbers.

    So each round of a loop gets other streams, seeding again repeats them, and the script's own numbers stay.
    """
    return first_word & _TOP_BIT | (first_word + 1) % _TOP_BIT


def _has_short_seed(words: list[int]) -> bool:
    """
    Whether `random.seed(x)` has led to this state. The module records that nowhere.

    Seeding mixes a key into the 624 words, and repeats a short key. The operating system's key has 624 words.
    """
    for _ in range(_MAX_TWISTS + 1):
        first, *others = _recover_key(words)
        if first in others:
            return True
        _untwist(words)
    return False


def _recover_key(words: Sequence[int]) -> list[int]:
    """Reverses the two passes of `init_by_array`, except for the first words, which it changes twice."""

    def scramble(word: int, factor: int) -> int:
        return (word ^ word >> 30) * factor & _ALL_BITS

    initial = list(
        itertools.accumulate(
            range(1, _WORDS), lambda word, i: (scramble(word, 1812433253) + i) & _ALL_BITS, initial=19650218
        )
    )
    mixed = {i: (words[i] + i & _ALL_BITS) ^ scramble(words[i - 1], 1566083941) for i in range(3, _WORDS)}
    return [(mixed[i] - (initial[i] ^ scramble(mixed[i - 1], 1664525))) & _ALL_BITS for i in range(4, _WORDS)]


def _untwist(words: list[int]) -> None:
    """Restores the state from which the generator has computed this block of numbers."""

    def joined_bits(i: int) -> int:
        """Returns the top bit of the old word at `i`, and the other bits of the next one."""
        word = words[i] ^ words[(i + _SHIFT) % _WORDS]
        return (word ^ _MATRIX) << 1 | 1 if word & _TOP_BIT else word << 1

    for i in reversed(range(_WORDS)):
        words[i] = joined_bits(i) & _TOP_BIT | joined_bits(i - 1) % _TOP_BIT


def _digest(*values: object) -> int:
    return int.from_bytes(hashlib.sha256(repr(values).encode()).digest()[:16])
