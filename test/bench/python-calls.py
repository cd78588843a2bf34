"""The researcher's side of python.ts. Each input line names a backend, a function and a seed; the output is its value."""

import concurrent.futures
import sys

import joblib

import askee


def trivial(seed):
    return seed


def start(seed):
    import numpy

    return float(numpy.float64(seed))


def learn(seed):
    from sklearn.linear_model import Ridge

    return float(Ridge().fit([[0], [1]], [0, seed]).coef_[0])


def job(seed):
    import numpy as np
    from scipy import integrate, linalg, optimize, signal

    rng = np.random.default_rng(seed)
    sample = rng.lognormal(size=20_000)
    total = sum(np.median(rng.choice(sample, sample.size)) for _ in range(1500))
    total += sum(linalg.eigvalsh(np.cov(rng.normal(size=(200, 600))))[-1] for _ in range(30))
    total += sum(signal.fftconvolve(sample, rng.normal(size=20_000)).std() for _ in range(200))
    total += integrate.solve_ivp(lambda t, y: [y[1], (1 - y[0] ** 2) * y[1] - y[0]], (0, 500), [2, 0], rtol=1e-8).t[-1]
    return float(total + optimize.minimize(optimize.rosen, np.zeros(30)).fun)


def loop(seed):
    counts = {}
    for number in range(5_000_000):
        seed = (seed * 31 + number) % 10_007
        counts[seed] = counts.get(seed, 0) + 1
    return max(counts.values())


def in_new_worker(function, seed):
    (value,) = joblib.Parallel(n_jobs=2)([joblib.delayed(function)(seed)])
    joblib.externals.loky.get_reusable_executor().shutdown()
    return value


if __name__ == "__main__":
    with askee.Executor(f=0) as executor, concurrent.futures.ProcessPoolExecutor(1) as pool:
        backends = {
            "askee": lambda function, seed: askee.map(function, [seed], f=0, compare="off").values()[0],
            "joblib": in_new_worker,
            "executor": lambda function, seed: executor.submit(function, seed).result(),
            "pool": lambda function, seed: pool.submit(function, seed).result(),
        }
        for backend, name, seed in map(str.split, sys.stdin):
            print(backends[backend](globals()[name], int(seed)), flush=True)
