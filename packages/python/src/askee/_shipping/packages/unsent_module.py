"""Is sent to tasks, where it stands in for the imports that `unused_imports` has replaced."""

import os

_STANDARD_ERROR = 2
_OPERATORS = "add sub mul matmul truediv floordiv mod pow lshift rshift and xor or"
_OTHER_METHODS = """
    getattr setattr delattr dir call repr str format bytes hash bool eq ne lt le gt ge len iter next contains
    getitem setitem delitem enter neg pos abs invert int float complex index round fspath reduce_ex
    instancecheck subclasscheck
"""


def stand_in(message: str) -> object:
    """Returns an object whose every use ends the task with this message."""

    def end_task(*_args: object, **_kwargs: object) -> None:
        # The package could catch an exception, and return another value than on the researcher's computer.
        os.write(_STANDARD_ERROR, f"{message}\n".encode())
        os._exit(1)

    operators = _OPERATORS.split()
    methods = [*_OTHER_METHODS.split(), *operators, *(f"r{name}" for name in operators)]
    return type("Unsent", (), {f"__{name}__": end_task for name in methods})()
