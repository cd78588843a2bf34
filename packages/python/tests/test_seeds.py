"""Tests that random numbers differ and repeat as they do natively (WSM-12)."""

import random
import unittest

from support.scripts import run_with_prelude as run

from askee._shipping.seeds import draw_seeds


class Seeds(unittest.TestCase):
    def test_unseeded_numbers_differ_between_items_rounds_and_processes(self):
        script = """
            for _ in range(2):
                for row in unchecked(lambda _: (random.random(), os.urandom(8).hex()), [0, 0]).values():
                    print(*row, sep="\\n")
        """
        self.assertEqual(len({*run(script), *run(script)}), 16)

    def test_the_seed_of_the_script_decides_the_numbers_of_each_round(self):
        script = """
            for seed in (1, 2, 1):
                random.seed(seed)
                print(*(unchecked(lambda _: random.random(), [0]).values()[0] for _ in range(2)), *warned)
        """
        first, other, again = (line.split() for line in run(script))
        self.assertEqual((again, len({*first, *other})), (first, 4))

    def test_a_job_leaves_the_numbers_of_the_script_as_they_are(self):
        random.seed(1)
        expected = random.Random(1)
        for _ in range(3):
            draw_seeds(None)
            self.assertEqual(random.randbytes(1500), expected.randbytes(1500))

    def test_a_seed_is_recognized_after_draws(self):
        for seed, is_seeded in ((0, True), (2**200, True), ("text", True), (None, False)):
            for draws in (0, 1, 2000):
                random.seed(seed)
                random.randbytes(4 * draws)
                self.assertEqual(draw_seeds(None).script is not None, is_seeded, (seed, draws))

    def test_an_idempotency_key_decides_the_unseeded_numbers(self):
        seeds = []
        for key in "aab":
            random.seed()
            seeds.append(draw_seeds(key).job)
        self.assertEqual([seeds.count(seed) for seed in seeds], [2, 2, 1])


if __name__ == "__main__":
    unittest.main()
