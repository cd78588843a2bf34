"""
Prints what Numba's decorators do.

jitted.txt has what it prints with Numba 0.68.1, and the stand-in must print the same.
"""

import random

import numba
import numpy as np
from numba import float64, guvectorize, int32, njit, prange, types, vectorize
from numba.experimental import jitclass
from numba.typed import Dict, List

OFFSET = 1


@njit(parallel=True, fastmath=True)
def total(values):
    result = 0
    for i in prange(len(values)):
        result += values[i]
    return result + OFFSET


@njit
def draw(seed):
    np.random.seed(seed)
    random.seed(seed)
    return np.random.rand(), np.random.normal(), np.random.randint(0, 100), random.random()


@numba.jit("int64(int64)", nopython=True)
def factorial(n):
    return 1 if n < 2 else n * factorial(n - 1)


@njit(float64(float64[:], int32))
def pick(values, at):
    return int(values[at])


@njit
def squares(n):
    return (np.arange(n) ** 2).sum(), numba.uint8(n)


@vectorize([int32(int32, int32), float64(float64, float64)])
def larger(a, b):
    return max(b, a)


@guvectorize([(float64[:], float64, float64[:], float64[:])], "(n),()->(n),()")
def shift(values, by, shifted, size):
    shifted[:] = values + by
    size[0] = len(values)


@njit
def count(words):
    counts = Dict.empty(types.unicode_type, types.int64)
    for word in words:
        counts[word] = counts.get(word, 0) + 1
    return counts


@jitclass([("value", float64)])
class Sum:
    def __init__(self):
        self.value = 0.0

    def add(self, x):
        self.value += x
        return self.value


def show(seed):
    np.random.seed(1)
    image = np.full(10, 200, np.uint8)
    return [
        (total(image), draw(seed), np.random.rand()),
        (factorial(20), pick(np.array([1.5, 2.5]), 1), squares(100_000)),
        (
            larger(np.array([1, 5], np.int32), np.int32(3)).tolist(),
            larger(np.array([1, 5]), 3).tolist(),
            float(larger(1.0, 2.0)),
        ),
        [one.tolist() for one in shift(np.ones((2, 3)), [1, 2])],
        dict(count(List(["a", "b", "a"]))),
    ]


if __name__ == "__main__":
    print(*show(3), Sum().add(2), sep="\n")
    OFFSET = 2
    print(total(np.ones(2)), total(np.ones(2, np.uint8)))
