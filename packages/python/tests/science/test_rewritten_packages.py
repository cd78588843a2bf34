"""Tests that askee.map refuses a package that was edited after its import (WSM-12)."""

import unittest

from support.scripts import run

SCRIPT = """
    import kit, pathlib
    pathlib.Path(kit.__file__).write_text("def scale(x): return x * 3")
    try:
        askee.map(lambda x: kit.scale(x), [0], local=True, compare="off")
    except askee.AskeeError as error:
        print(error.code, error)
"""


class RewrittenPackages(unittest.TestCase):
    def test_the_refusal_names_the_package(self):
        (line,) = run(SCRIPT, **{"site-packages/kit/__init__": "def scale(x): return x * 2"})
        self.assertRegex(line, "^askee/no-source the files of kit have changed")
