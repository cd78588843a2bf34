"""The researcher's side of peers.ts: `peers-client.py askee|DASK_ADDRESS WORK [ARGUMENT...]`. Prints the work's result."""

import pathlib
import subprocess
import sys
import tempfile


def increment(x):
    return x + 1


def fit(seed):
    from sklearn.datasets import make_classification
    from sklearn.ensemble import RandomForestClassifier

    x, y = make_classification(400, random_state=seed)
    return float(RandomForestClassifier(20, random_state=seed).fit(x[:300], y[:300]).score(x[300:], y[300:]))


def sphere(x):
    return float((x[0] - 1) ** 2 + (x[1] + 2) ** 2)


def spin():
    while True:
        pass


def run_program(program, number, data=None):
    if data is None:
        return number, subprocess.run([program, str(number)], capture_output=True, check=True).stdout
    with tempfile.NamedTemporaryFile() as file:
        file.write(data)
        file.flush()
        return number, subprocess.run([program, "0", file.name], capture_output=True, check=True).stdout


def run_programs(client, program, first, count, inputs=""):
    from distributed import as_completed

    numbers = range(int(first), int(first) + int(count))
    if inputs:
        scattered = (client.scatter(pathlib.Path(inputs, str(number)).read_bytes(), hash=False) for number in numbers)
        futures = [client.submit(run_program, program, number, data, pure=False) for number, data in zip(numbers, scattered)]
    else:
        futures = client.map(lambda number: run_program(program, number), numbers, pure=False)
    for _, (number, output) in as_completed(futures, with_results=True):
        pathlib.Path("out", f"{number}.out").write_bytes(output)


def call_repeatedly(executor, function):
    """Makes as many calls as each line of the input says, one after another."""
    for line in sys.stdin:
        print(sum(executor.submit(function, x).result() for x in range(int(line))), flush=True)


def optimize(executor):
    from scipy.optimize import differential_evolution

    options = {"maxiter": 10, "tol": 0, "seed": 1, "polish": False, "updating": "deferred"}
    print(differential_evolution(sphere, [(-5, 5)] * 2, workers=executor.map, **options).fun)


def main(system, work, *args):
    if system == "askee":
        import askee

        # Each run must compute, although it repeats the calls of the one before.
        executor = askee.Executor(resume=False)
    else:
        from distributed import Client

        client = Client(system)
        executor = client.get_executor(pure=False)
    if work == "programs":
        run_programs(client, *args)
    elif work == "fit":
        print(executor.submit(fit, 0).result())
    elif work == "spin":
        executor.submit(spin).result()
    elif work == "optimize":
        optimize(executor)
    else:
        call_repeatedly(executor, increment)
    executor.shutdown()


main(*sys.argv[1:])
