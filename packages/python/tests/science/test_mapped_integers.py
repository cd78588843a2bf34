"""Tests that askee.map gives jitted functions the integers of a mapped array in 64 bits (WSM-11)."""

import unittest

import numpy as np

from askee._guest.stand_ins.numba_integers import widen


class MappedIntegers(unittest.TestCase):
    def test_an_element_does_not_overflow(self):
        mapped = np.array([100_000], np.int32).view(np.memmap)
        self.assertEqual(widen(mapped)[0] ** 2, 10**10)
