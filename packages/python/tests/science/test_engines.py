"""
Tests that askee.map applies a setting only if a task has the engine that it names (WSM-9).

The settings are applied outside the sandbox here.
"""

import sys
import types
import unittest
from importlib.machinery import ModuleSpec
from unittest import mock

import pandas as pd
import sklearn

from askee._guest import settings

#: The group, key and value of a setting, and the module that it needs.
SETTINGS = (
    ("pandas", "mode.string_storage", "pyarrow", "pyarrow"),
    ("pandas", "io.excel.xlsx.reader", "calamine", "python_calamine"),
    ("pandas", "io.excel.xlsx.writer", "xlsxwriter", "xlsxwriter"),
    ("pandas", "io.parquet.engine", "fastparquet", "fastparquet"),
    ("pandas", "io.sql.engine", "sqlalchemy", "sqlalchemy"),
    ("scikit-learn", "transform_output", "polars", "polars"),
)


def apply(group, key, value, modules):
    """Returns whether the setting is in effect afterwards, and the task's warnings."""
    restoring = pd.option_context(key, pd.get_option(key)) if group == "pandas" else sklearn.config_context()
    with restoring, mock.patch.dict(sys.modules, modules), mock.patch.object(settings, "problems", []):
        settings.apply_state({group: {key: value}}, [])
        return settings.read_changes([group]).get(group, {}).get(key) == value, settings.problems


class Engines(unittest.TestCase):
    def test_a_missing_engine_leaves_the_default_and_causes_a_warning(self):
        for group, key, value, module in SETTINGS:
            is_applied, [warning] = apply(group, key, value, {module: None})
            self.assertFalse(is_applied, key)
            self.assertRegex(warning, f"{key}.* does not apply in a task.* no module {module}")

    def test_an_engine_that_the_task_has_is_used(self):
        for group, key, value, module in SETTINGS:
            engine = types.SimpleNamespace(__spec__=ModuleSpec(module, None))
            self.assertEqual(apply(group, key, value, {module: engine}), (True, []))

    def test_other_settings_may_have_the_name_of_an_engine_as_their_value(self):
        self.assertEqual(apply("pandas", "styler.format.na_rep", "odf", {"odf": None}), (True, []))
