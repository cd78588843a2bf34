"""
The few lines that start a task, as text that the client sends. Tasks do not import this module.

They stand here so that they are pinned with the other code that runs in the sandbox.
"""

#: The script of a task.
MAIN = b"# askee: no-advice\nfrom askee._guest.main import main\n\nmain()\n"

#: A task's `askee/__init__.py`. Of the package's public names, a task has only `Model`.
PACKAGE_INIT = b"from ._guest.model import Model\n"

#: The template of the code that runs before a snapshot is made.
PRELOAD = """import os, sys
os.environ.update({env!r})
sys.dont_write_bytecode = True
sys.path.insert(0, "/{folder}")
from askee._guest.preload import preload
preload({modules!r})
sys.path.remove("/{folder}")
"""
