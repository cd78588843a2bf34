"""
Compares a `class` statement with a loaded class, without running the statement, which may have side effects.

Python keeps no code of a class's body, so this compares what the body has left: bases, fields and members.
`class_source` uses the differences to choose the statement to send, and `edited_modules` to notice an edit.

Throughout, *written* is what the statement's text says, and *loaded* what the class, `kind`, has now.
"""

from .comparison import compare_class, nested_classes
from .fields import is_named_tuple
from .rebinding import with_loaded_values
from .statement import Difference, Severity, Statement
from .values import written_tuple_fields

__all__ = [
    "Difference",
    "Severity",
    "Statement",
    "compare_class",
    "is_named_tuple",
    "nested_classes",
    "with_loaded_values",
    "written_tuple_fields",
]
