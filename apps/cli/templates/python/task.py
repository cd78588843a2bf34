"""Reads numbers from standard input, and prints their count, mean and standard deviation."""

import sys

import numpy as np

numbers = np.array(sys.stdin.read().split(), dtype=float)
if numbers.size == 0:
    sys.exit("expected numbers on standard input")
print(f"{numbers.size} numbers, mean {numbers.mean():.6f}, deviation {numbers.std():.6f}")
