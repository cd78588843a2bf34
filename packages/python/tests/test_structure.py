"""
Tests that askee.map keeps its three programs apart, and its old module names (OPS-7).

README.md has the map of the package.
"""

import ast
import graphlib
import importlib
import importlib.util
import pathlib
import pickle
import unittest

import askee

PACKAGE = pathlib.Path(askee.__file__).parent
MODULES_OF_0_6_0 = """
    _agent _answers _batches _calls _campaign _clock _codec _command _comparison _continuation
    _continued_campaign _difference _errors _estimators _executor _files _fingerprint _fork _guest
    _guest_files _guest_main _guest_model _guest_numba _guest_preload _guest_random _guest_settings
    _guest_state _history _inputs _interrupts _job _ledger _library_variables _limits _map _members _modules
    _native_main _numba _packages _packages.command _packages.imports _packages.installed _packages.selection
    _positions _private_values _process _program _progress _queue _record _remake _remote _request _results
    _runtime _session _settings _shipping _snapshot _source _stand_ins _stand_ins.copying _stand_ins.executors
    _stand_ins.missing _stand_ins.network _stand_ins.parallel _stand_ins.plotting _stand_ins.pools
    _stand_ins.primitives _stand_ins.shared _stand_ins.worker _stored _tailoring _tasks _unsupported
"""
#: The other modules of that release, which import NumPy.
NUMPY_MODULES_OF_0_6_0 = "_codec_science _stand_ins.numba_api _stand_ins.numba_jit _stand_ins.numba_types"


def read_import_graph():
    """Returns the modules of the package that each of its modules imports, also inside a function."""
    files = {}
    for file in PACKAGE.rglob("*.py"):
        parts = file.relative_to(PACKAGE.parent).with_suffix("").parts
        files[".".join(parts).removesuffix(".__init__")] = file
    graph = {}
    for module, file in files.items():
        package = ".".join(file.relative_to(PACKAGE.parent).parts[:-1])
        graph[module] = set()
        for node in ast.walk(ast.parse(file.read_bytes())):
            if isinstance(node, ast.ImportFrom):
                origin = importlib.util.resolve_name("." * node.level + (node.module or ""), package)
                for alias in node.names:
                    submodule = f"{origin}.{alias.name}"
                    graph[module].add(submodule if submodule in files else origin)
        graph[module] &= files.keys()
    return graph


class Structure(unittest.TestCase):
    def test_there_is_no_import_cycle(self):
        order = list(graphlib.TopologicalSorter(read_import_graph()).static_order())
        self.assertLess(order.index("askee._guest.codec"), order.index("askee._guest.main"))

    def test_each_program_imports_only_what_it_has_where_it_runs(self):
        allowed = {
            "askee._guest.stand_ins": ("askee._guest.stand_ins",),
            "askee._guest": ("askee._guest", "askee._moved"),
            "askee._shipping": (
                *("askee._shipping", "askee._guest"),
                *("askee._agent", "askee._errors", "askee._inputs", "askee._limits"),
            ),
        }
        graph = read_import_graph()
        for program, prefixes in allowed.items():
            imports = [(user, used) for user in graph if user.startswith(program) for used in graph[user]]
            self.assertNotEqual(imports, [])
            self.assertEqual([(user, used) for user, used in imports if not used.startswith(prefixes)], [])

    def test_each_test_file_is_in_a_folder_that_runs(self):
        tests = pathlib.Path(__file__).parent
        folders = {file.parent.relative_to(tests).as_posix() for file in tests.rglob("test_*.py")}
        self.assertEqual(folders, {".", "science", "sandbox", "learning"})


class OldNames(unittest.TestCase):
    def test_each_module_of_0_6_0_can_be_imported_and_is_no_copy(self):
        for name in MODULES_OF_0_6_0.split():
            module = importlib.import_module(f"askee.{name}")
            self.assertIs(importlib.import_module(module.__name__), module)
        for name in NUMPY_MODULES_OF_0_6_0.split():
            self.assertIsNotNone(importlib.util.find_spec(f"askee.{name}"))

    def test_an_old_module_is_an_attribute_of_the_package(self):
        self.assertIs(askee._guest_model.Model, askee.Model)
        self.assertFalse(hasattr(askee, "_absent"))

    def test_pickles_of_0_6_0_find_the_public_classes(self):
        places = {
            "_executor": askee.Executor,
            "_files": askee.File,
            "_guest_model": askee.Model,
            "_results": askee.Results,
            "_stored": askee.StoredResults,
        }
        for module, kind in places.items():
            self.assertIs(pickle.loads(f"caskee.{module}\n{kind.__name__}\n.".encode()), kind)

    def test_pickled_calls_name_numba_s_helpers_as_in_0_6_0(self):
        module = importlib.import_module("askee._guest.numba")
        for name in ("parse_type", "make_dispatcher", "declare", "make_ufunc", "make_list", "make_dict"):
            expected = f"caskee._guest_numba\n{name}\n".encode()
            self.assertIn(expected, pickle.dumps(getattr(module, name), protocol=0))
