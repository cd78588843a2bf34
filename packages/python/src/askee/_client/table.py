"""Implements `askee.read_table`, which reads a `results.csv` without its protective apostrophes."""

# `inspect.signature` must work although pandas is not imported.
from __future__ import annotations

import os
import re
from typing import TYPE_CHECKING, Any

from .._errors import AskeeError

if TYPE_CHECKING:
    import pandas

#: The signs that start a formula, and their full-width forms.
_SIGN = "[-+=@\uff0d\uff0b\uff1d\uff20]"
#: The apostrophes that `protectCsvCell` in packages/core/src/csv.ts adds.
_ADDED = re.compile(rf"""^'(?=[ ']*(?:{_SIGN}|[\t\r]))|(?<=[;\t\r\n])'(?=[ '"]*{_SIGN})""")
#: Digits after a leading zero are an identifier, such as `007`.
_DIGITS = "(?:0|[1-9][0-9]*)"
_INTEGER = re.compile(f"-?{_DIGITS}")
_FLOAT = re.compile(rf"[-+]?(?:(?:{_DIGITS}(?:\.[0-9]*)?|\.[0-9]+)(?:[eE][-+]?[0-9]+)?|inf|nan|Infinity|NaN)")


def read_table(path: str | os.PathLike[str]) -> pandas.DataFrame:
    """
    Reads a table that Askee wrote, such as `results.csv`, with the values that were meant. It needs pandas.

    In the file, text that a spreadsheet would run as a formula has an apostrophe, as in `'-O2`. This
    removes it from cells and column names. A column of numbers becomes numeric, and its empty cells are
    missing values. Any other column keeps its exact text, including `NA` and `007`.

    :raises AskeeError: if the file is not a comma-separated table in UTF-8, with the column `status`
    """
    import pandas as pd

    refusal = f"{os.fspath(path)} is not a table that Askee wrote"
    with open(path, encoding="utf-8-sig", newline="") as file:
        try:
            cells = pd.read_csv(file, header=None, dtype=str, na_filter=False)
        except ValueError as error:
            raise AskeeError("table/invalid", f"{refusal}: {error}") from None
    columns = [[_ADDED.sub("", cell) for cell in cells[at]] for at in cells.columns]
    if not any(column[0] == "status" for column in columns):
        raise AskeeError("table/invalid", f"{refusal}: it has no column named status between commas")
    table = pd.concat([_to_series(column[1:]) for column in columns], axis=1)
    table.columns = [column[0] for column in columns]
    return table


def _to_series(cells: list[str]) -> Any:
    """Returns numbers if that loses nothing, and otherwise the text."""
    import pandas as pd

    filled = [cell for cell in cells if cell]
    if not filled or not all(_FLOAT.fullmatch(cell) for cell in filled):
        return pd.Series(cells, dtype=str)
    integers = [cell for cell in filled if _INTEGER.fullmatch(cell)]
    bits = 63 if len(integers) == len(filled) else 53
    if any(len(cell) > 20 or abs(int(cell)) >= 2**bits for cell in integers):
        return pd.Series(cells, dtype=str)
    if len(integers) < len(filled):
        return pd.Series([float(cell or "nan") for cell in cells], dtype="float64")
    kind = "int64" if len(filled) == len(cells) else "Int64"
    return pd.Series([int(cell) if cell else None for cell in cells], dtype=kind)
