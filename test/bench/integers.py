"""Repeats one kind of work for integers.ts, and prints a checksum: integers.py NAME COUNT"""

import sys

import numpy as np

name, count = sys.argv[1], int(sys.argv[2])
generator = np.random.default_rng(0)
floats, few_floats, matrix = generator.random(200_000), generator.random(10), generator.random((120, 120))
integers, few_integers = np.arange(200_000) % 1000, np.arange(5)
order = generator.permutation(200_000).astype(int)
rows = order // 4
spins = np.where(floats[:4096] > 0.5, 1, -1).reshape(64, 64)
WORK = {
    "floats": lambda: (np.sqrt(floats) * floats + 1).sum(),
    "few-floats": lambda: np.sum(few_floats * 2 + 1),
    "product": lambda: (matrix @ matrix)[0, 0],
    "integers": lambda: (integers * 3 + integers).sum(),
    "lattice": lambda: (spins * (np.roll(spins, 1, 0) + np.roll(spins, 1, 1))).sum(),
    "indices": lambda: floats[order][0],
    "rows": lambda: floats.reshape(-1, 4)[rows][0, 0],
    "few-indices": lambda: few_floats[few_integers][0],
}
value = WORK[name]()
for _ in range(count):
    WORK[name]()
print(value)
