"""Repeats one product for linear-algebra.ts. Prints the sum of the results, and the CPU time of the products."""

import sys
import time

import numpy as np

name, count = sys.argv[1], int(sys.argv[2])
rng = np.random.default_rng(1)
a = rng.random((700, 700)) + 1j * rng.random((700, 700))
a = a.real.astype("d" if name == "vector" else name) if name in ("d", "f", "vector") else a.astype(name)
x = a[0].copy()
started = time.process_time()
total = sum(abs((a @ x)[0] + (x @ a)[0] if name == "vector" else (a @ a).trace()) for _ in range(count))
print(float(total), time.process_time() - started)
