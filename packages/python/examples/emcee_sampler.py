"""Gives an `Executor` to emcee as its pool. Volunteers evaluate the walkers of each step."""

import emcee
import numpy as np

import askee


def log_probability(point):
    return -0.5 * float(np.sum(point**2))


def sample(pool):
    np.random.seed(0)
    sampler = emcee.EnsembleSampler(16, 2, log_probability, pool=pool)
    sampler.run_mcmc(np.random.randn(16, 2), 3)
    return sampler.get_chain(flat=True)[sampler.get_log_prob(flat=True).argmax()]


with askee.Executor() as executor:
    best = sample(executor)
np.testing.assert_allclose(best, sample(None))
print("best:", best)
