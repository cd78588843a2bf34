"""Tests that askee.map names a package that was edited after its import in its comparison (WSM-12)."""

import unittest

from support.scripts import run_with_prelude

SCRIPT = """
    import kit
    pathlib.Path(kit.__file__).write_text("def scale(x): return x * 3")
    results = askee.map(lambda x: kit.scale(x), [{item}], local=True)
    results.values()
    print(warned[-1], results.comparison["summary"], sep="\\n")
"""


def run(item):
    modules = {"site-packages/kit/__init__": "def scale(x): return x * 2"}
    return run_with_prelude(SCRIPT.format(item=item), **modules)


class RewrittenPackages(unittest.TestCase):
    def test_the_package_is_the_cause_of_a_difference(self):
        warning, _ = run(item=1)
        self.assertIn("Likely cause: the files of kit have changed", warning)

    def test_equal_samples_are_no_agreement(self):
        _, summary = run(item=0)
        self.assertRegex(summary, "^The results may be wrong: the files of kit have changed")


if __name__ == "__main__":
    unittest.main()
