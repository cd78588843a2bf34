"""
Tests that a script gives the same output with `askee.Pool` as with `multiprocessing.Pool`.

The tests use the fake sandbox of `support/plain.py`.
"""

import textwrap
import unittest

from support.scripts import run_with_prelude as run

SCRIPT = """
    def setup(value):
        global OFFSET
        OFFSET = value

    def invert(x, scale=1):
        return scale / x + OFFSET

    def attempt(action):
        try:
            print(action())
        except Exception as error:
            print(isinstance(error, ZeroDivisionError) or type(error).__name__)

    with Pool(2, setup, (10,)) as pool:
        print(pool.map(invert, iter([1, 2]), 5), pool.map(invert, []), pool.starmap(invert, [(2, 4)]))
        print(pool.apply(invert, (4,), {"scale": 2}), sorted(pool.imap_unordered(invert, [4, 1])))
        values = pool.imap(invert, [1, 0, 2])
        for _ in range(4):
            attempt(values.next)
        seen = []
        good = pool.map_async(invert, [1, 2], callback=seen.append)
        good.wait()
        bad = pool.apply_async(invert, (0,), {}, seen.append, lambda _: seen.append("error"))
        attempt(pool.join)
        pool.close()
        pool.join()
        print(seen, good.get(), good.successful(), bad.ready(), bad.successful())
        attempt(bad.get)
        attempt(lambda: pool.map(invert, [1]))
"""


class Methods(unittest.TestCase):
    def test_they_behave_as_those_of_multiprocessing(self):
        script = textwrap.dedent(SCRIPT)
        native = run("import multiprocessing\nPool = multiprocessing.get_context('fork').Pool\n" + script)
        self.assertEqual(native[0], "[11.0, 10.5] [] [12.0]")
        self.assertEqual(run("Pool = lambda *args: askee.Pool(*args, local=True)\n" + script), native)
