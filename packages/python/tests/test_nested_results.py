"""Tests that askee.map returns objects of nested classes with their classes (WSM-12)."""

import unittest

from support.scripts import run_with_prelude

CLASSES = """
import collections, dataclasses, enum
class Model:
    @dataclasses.dataclass
    class Fit:
        error: int
        class Kind(enum.Enum):
            GOOD = 1
    class Plain:
        pass
"""
CHECK = """
def create(_):
    return Model.Fit(1), Model.Fit.Kind.GOOD, Model.Plain()
(value,) = unchecked(create, [0]).values()
print([type(part) for part in value] == [Model.Fit, Model.Fit.Kind, Model.Plain])
"""


class NestedResults(unittest.TestCase):
    def test_a_script_defines_the_classes(self):
        self.assertEqual(run_with_prelude(CLASSES + CHECK), ["True"])

    def test_a_module_defines_the_classes(self):
        self.assertEqual(run_with_prelude(f"from model import Model{CHECK}", model=CLASSES), ["True"])


if __name__ == "__main__":
    unittest.main()
