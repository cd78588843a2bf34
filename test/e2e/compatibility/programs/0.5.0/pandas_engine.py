"""Runs a function in a script that has chosen an engine of pandas which volunteers lack."""

import pandas as pd

import askee

pd.set_option("mode.string_storage", "pyarrow")


def longest(words):
    return int(pd.Series(words).str.len().max())


assert askee.map(longest, [["a", "bcd"]], local=True, snapshot=False, compare="off").values() == [3]
