"""
Tests that askee.map keeps its three programs apart, and the module names of its pickles (OPS-7).

README.md has the map of the package.
"""

import ast
import graphlib
import importlib.util
import pathlib
import subprocess
import sys
import unittest

import askee

PACKAGE = pathlib.Path(askee.__file__).parent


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
            "askee._guest": ("askee._guest",),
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


class PickledNames(unittest.TestCase):
    def test_a_new_process_finds_the_modules_that_pickles_name(self):
        for name in ("_codec.Record", "_guest_model.Model"):
            stream = "caskee.{}\n{}\n.".format(*name.split(".")).encode()
            subprocess.run([sys.executable, "-c", f"import pickle; pickle.loads({stream!r})"], check=True)
