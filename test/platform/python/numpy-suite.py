"""Runs NumPy's own tests in a task, for numpy.test.ts. suite.zip has pytest, and the tests that the runtime leaves out."""

import importlib
import os
import sys
import zipfile
from unittest import mock

zipfile.ZipFile("suite.zip").extractall("/tmp/suite")
os.chdir("/tmp/suite")
sys.path.append("/tmp/suite")
# The files import these for other tests than those selected.
for name in ("mmap", "ctypes", "numpy._core._multiarray_tests", "numpy._core._rational_tests", "numpy._core.tests", "numpy._core.tests._locales"):
    try:
        importlib.import_module(name)
    except ImportError:
        sys.modules[name] = mock.MagicMock()
options = ["-q", "--tb=short", "--capture=sys", "--assert=plain", "--disable-warnings", "-m", "not slow"]
options += ["-p", "no:cacheprovider", "-p", "no:faulthandler", "-p", "no:logging"]
selection = "test_linalg or dot or matmul or inner"
sys.exit(importlib.import_module("pytest").main([*options, "-k", selection, "test_multiarray.py", "test_linalg.py"]))
