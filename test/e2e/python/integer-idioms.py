"""Runs integer-idioms.txt natively and in tasks, and prints their number and those that differ."""

import json
import pathlib
import platform
import warnings

IMPORTS = """
import collections, copy, csv, gzip, hashlib, io, itertools, lzma, math, pickle, random, sys
import numpy as np, pandas as pd
from scipy import ndimage, signal, sparse, spatial, special, stats
from scipy.sparse import csgraph
from sklearn import ensemble, feature_extraction, metrics, model_selection, neighbors, preprocessing
x = np.random.default_rng(1).random(100_000)
points = x[:600].reshape(300, 2)
"""


def read_idioms():
    """Returns the section of each idiom."""
    sections = {}
    for line in pathlib.Path(__file__).with_suffix(".txt").read_text().splitlines():
        if line.startswith("[equal"):
            section = line.strip("[]")
        elif line and line[0] != "#" and (section != "equal on x86_64" or platform.machine() == "x86_64"):
            sections[line] = section
    return sections


def plain(value):
    """Returns Python's own values. Floats keep nine digits, because their last ones may differ."""
    if isinstance(value, (tuple, list)):
        return [plain(item) for item in value]
    if hasattr(value, "tolist"):
        return plain(value.tolist())
    return float(f"{value:.9g}") if isinstance(value, float) else value


def evaluate(idiom):
    names = {}
    *statements, last = idiom.split("; ")
    with warnings.catch_warnings(action="ignore"):
        try:
            exec("\n".join([IMPORTS, *statements]), names)  # noqa: S102
            value = eval(last, names)
            return ["value", value if last == "raw" else plain(value)]
        except Exception as error:
            return [type(error).__name__, str(error)]


def compute_on(idiom, outcome):
    return (
        ["value", plain(outcome[1] * 10**6)] if idiom.endswith("; raw") and outcome[0] == "value" else outcome
    )


def is_acceptable(section, native, task):
    if section == "equal or an error":
        return task == native or task[0] in ("OverflowError", "ValueError")
    return native[0] == "value" and task == native


if __name__ == "__main__":
    import askee

    idioms = read_idioms()
    outcomes = askee.map(evaluate, idioms, local=True, compare="off", batch_size=len(idioms)).values()
    differences = []
    for (idiom, section), outcome in zip(idioms.items(), outcomes, strict=True):
        native, task = compute_on(idiom, evaluate(idiom)), compute_on(idiom, outcome)
        if not is_acceptable(section, native, task):
            differences.append({"idiom": idiom, "native": str(native), "task": str(task)})
    print(json.dumps({"count": len(idioms), "differences": differences}))
