"""
Gives `Executor.map` to a library that takes a `map`.

Volunteers evaluate each generation of SciPy's differential evolution.
"""

import numpy as np
from scipy.optimize import differential_evolution

import askee


def loss(point):
    return (point[0] - 2) ** 2 + (point[1] + 1) ** 2


def minimize(workers):
    return differential_evolution(
        loss, [(-5, 5)] * 2, workers=workers, updating="deferred", maxiter=1, polish=False, seed=0
    ).x


with askee.Executor(batch_size=30) as executor:
    best = minimize(executor.map)
np.testing.assert_allclose(best, minimize(map))
print("best:", best)
