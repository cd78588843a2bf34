"""Runs NumPy's own tests in a task, for numpy.test.ts. suite.zip has pytest, and the tests that the runtime leaves out."""

import ast
import importlib
import os
import re
import sys
import zipfile
from pathlib import Path

zipfile.ZipFile("suite.zip").extractall("/tmp/suite")
os.chdir("/tmp/suite")
sys.path.append("/tmp/suite")

# The file's other tests need modules that the runtime lacks.
parts = []
for node in ast.parse(Path("test_multiarray.py").read_text()).body:
    if isinstance(node, (ast.Import, ast.ImportFrom)):
        parts.append(f"try: {ast.unparse(node)}\nexcept ImportError: pass")
    elif re.search("dot|matmul|inner|aligned_zeros", getattr(node, "name", ""), re.IGNORECASE):
        parts.append(ast.unparse(node))
Path("test_products.py").write_text("\n".join(parts))

options = ["-q", "--tb=short", "--capture=sys", "--assert=plain", "--disable-warnings", "-m", "not slow"]
options += ["-p", "no:cacheprovider", "-p", "no:faulthandler", "-p", "no:logging", "--continue-on-collection-errors"]
importlib.import_module("pytest").main([*options, "test_products.py", "test_linalg.py"])
