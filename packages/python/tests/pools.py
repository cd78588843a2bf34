"""
Prints what pools do.

`test_stand_ins` expects the same lines from the real pools and from their stand-ins.
"""

import decimal
import functools
import multiprocessing
import multiprocessing.dummy
import os
import random
import sys
from concurrent import futures

SEEN, SCALE, LIMIT = [], 1, 3


class Counter:
    total = 0

    def add(self, value):
        Counter.total += value
        self.last = value
        return self


def configure(scale, shared=None):
    global SCALE, SHARED
    SCALE, SHARED = scale, shared


@functools.cache
def scaled(x):
    return x * SCALE


def change(items, default=[]):  # noqa: B006
    SEEN.append(1)
    default.append(1)
    items.append(1)
    random.seed(5)
    decimal.getcontext().prec = 5
    os.environ["CHANGED"] = "yes"
    return items, len(SEEN), len(default), LIMIT


def record(table, x):
    table[x] = [x]
    table[x].append("lost")
    with SHARED.get_lock():
        SHARED.value += x


def identify(_):
    return multiprocessing.current_process().name == "MainProcess"


def attempt(function, *args):
    try:
        return function(*args)
    except Exception as error:
        return type(error).__name__


def show_pools():
    global LIMIT
    context = multiprocessing.get_context("fork")
    random.seed(1)
    items = []
    with context.Pool(1) as pool:
        LIMIT = 4
        print(
            pool.map(change, [items] * 2, 1),
            pool.apply(change, (items,)),
            pool.map(identify, [0]),
            identify(0),
        )
        counter = Counter()
        print(pool.apply(counter.add, (2,)).last, vars(counter), Counter.total)
    print(
        items, SEEN, change.__defaults__, random.random(), decimal.getcontext().prec, "CHANGED" in os.environ
    )
    with context.Pool(1, maxtasksperchild=1) as pool:
        print(pool.map(change, [[], []], 1))
    for scale in (2, 3):
        with multiprocessing.Pool(2, configure, (scale,)) as pool:
            print(
                pool.map(scaled, range(3)),
                list(pool.imap(scaled, range(3), 2)),
                sorted(pool.imap_unordered(scaled, range(3))),
            )
    print(scaled(2), attempt(pool.map, abs, [1]))

    pool, called = multiprocessing.Pool(2), []
    print(
        pool.starmap(pow, [(2, 3), (3, 2)]),
        pool.map(abs, []),
        attempt(pool.map, int, ["1", "x"]),
        attempt(pool.join),
    )
    results = pool.imap(int, ["1", "x", "3"])
    print([attempt(next, results) for _ in range(4)])
    waiting = [
        pool.apply_async(int, (text,), callback=called.append, error_callback=lambda _: called.append(0))
        for text in "7x"
    ]
    pool.map_async(abs, [-1, -2], callback=called.extend)
    late = pool.imap(abs, [-5])
    pool.close()
    pool.join()
    print(sorted(called), [one.successful() for one in waiting], attempt(waiting[1].get, 1), list(late))

    total = multiprocessing.Value("l", 2**40)
    with multiprocessing.Manager() as manager, multiprocessing.Pool(2, configure, (1, total)) as pool:
        table = manager.dict()
        pool.map(functools.partial(record, table), range(3))
        print(sorted(table.items()), len(table), total.value)


def show_executors():
    items = []
    with futures.ProcessPoolExecutor(1, initializer=configure, initargs=(5,)) as executor:
        print(
            executor.submit(change, items).result(),
            items,
            list(executor.map(scaled, range(3, 6), chunksize=2)),
            SCALE,
        )
        waiting = [executor.submit(int, text) for text in "12x"]
        print(
            len(futures.wait(waiting).done),
            sorted(str(attempt(one.result)) for one in futures.as_completed(waiting)),
        )
    print(attempt(executor.submit, abs, 1))
    with futures.ThreadPoolExecutor(1) as executor:
        print(
            executor.submit(change, items).result(),
            items,
            list(executor.map(pow, [2, 3], [3, 2])),
            decimal.getcontext().prec,
        )
    with multiprocessing.dummy.Pool(2) as pool:
        print(pool.map(lambda x: SEEN.append(x), [9]), SEEN)


def show_joblib():
    from joblib import Parallel, delayed

    items = []
    print(Parallel(n_jobs=2)(delayed(lambda x: items.append(x) or x * LIMIT)(x) for x in range(3)), items)
    for options in (
        {"n_jobs": 1},
        {"n_jobs": 2, "prefer": "threads"},
        {"n_jobs": 2, "require": "sharedmem"},
        {"n_jobs": 2, "backend": "loky"},
    ):
        print(Parallel(**options)(delayed(items.append)(1) for _ in range(2)), items)


if __name__ == "__main__":
    multiprocessing.freeze_support()
    multiprocessing.set_start_method("fork")
    for name in sys.argv[1:]:
        globals()[f"show_{name}"]()
