"""Prints what deep recursion of each kind gives. Every line must be the same in native Python, except those of `endless`."""
# askee: no-advice

import ast
import bisect
import copy
import functools
import json
import pickle
import re
import sys

DEPTH = 900


class Node:
    def __init__(self, inner):
        self.inner = inner

    def __repr__(self):
        return f"({self.inner!r})"


class Proxy(Node):
    def __getattr__(self, name):
        return getattr(self.inner, name)


class Finalized(Node):
    count = 0

    def __del__(self):
        Finalized.count += 1


def nest(wrap, depth=DEPTH):
    return functools.reduce(lambda inner, _: wrap(inner), range(depth), 7)


@functools.cache
def fibonacci(n):
    return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)


def by_generator(n):
    return sum(by_generator(one) for one in [n - 1]) + 1 if n else 0


def by_key(n):
    return sorted([n - 1], key=by_key)[0] if n else 0


def by_match(n):
    return re.sub("a", lambda _: by_match(n - 1), "a") if n else "b"


def by_search(n):
    """The runtime has no resumable copy of `bisect`."""
    return bisect.bisect([n - 1], 0, key=by_search) if n else 0


def evaluate(source):
    scope = {"x": 2500}
    exec(source, scope)  # noqa: S102
    return scope["y"]


def endless(function):
    try:
        return function(-1)
    except RecursionError:
        return "RecursionError"


branches = "if x < 0: y = 0\n" + "".join(f"elif x < {n}: y = {n}\n" for n in range(3000))
terms = "y = " + " + ".join(f"{n} * x" for n in range(3000))
sys.setrecursionlimit(10**6)
print("cache", len(str(fibonacci(5000))))
print("getattr", nest(Proxy).real)
print("repr", len(repr(nest(Node))))
print("calls", by_generator(DEPTH), by_key(DEPTH), by_match(DEPTH), by_search(500))
print("json", json.loads(json.dumps(nest(lambda inner: {"a": inner}, 3000))) == nest(lambda inner: {"a": inner}, 3000))
print("copies", len(repr(pickle.loads(pickle.dumps(nest(Node))))), len(repr(copy.deepcopy(nest(Node)))))  # noqa: S301
nest(Finalized, 100_000)
print("finalizers", Finalized.count)
print("source", *(evaluate(one) for text in (branches, terms) for one in (text, compile(ast.parse(text), "", "exec"))))
print("parentheses", evaluate("y = " + "(1 + " * 190 + "x" + ")" * 190))
if sys.platform == "wasi":
    print("endless", *map(endless, (by_key, by_generator, by_search)))
