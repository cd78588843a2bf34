"""
One small, typical function for each of 26 packages that scientists use. The choice is model-labelled.

Prints what happens to each with default options: `works` if it returns what it returns here, or the
refusal. test/platform/python installs the packages and checks the outcomes.
"""

import json
import sys

import askee


def with_sympy(n):
    import sympy

    x = sympy.Symbol("x")
    return str(sympy.integrate(x**n, x))


def with_networkx(n):
    import networkx

    return networkx.diameter(networkx.path_graph(n))


def with_matplotlib(n):
    import io

    import matplotlib.pyplot as plt

    plt.plot(range(n))
    plt.savefig(image := io.BytesIO(), format="png")
    return image.getvalue()[:24]


def with_statsmodels(n):
    import statsmodels.api as sm

    return round(float(sm.OLS([1, 3, 4, n], sm.add_constant([0, 1, 2, 3])).fit().params[1]), 6)


def with_pillow(n):
    from PIL import Image

    return Image.new("L", (n, 2), 7).rotate(90, expand=True).size


def with_pyyaml(n):
    import yaml

    return yaml.safe_load(f"a: [{n}]")


def with_tqdm(n):
    from tqdm import tqdm

    return sum(tqdm(range(n)))


def with_emcee(n):
    import emcee
    import numpy as np

    sampler = emcee.EnsembleSampler(4, 1, lambda x: -(x[0] ** 2))
    sampler.run_mcmc(np.arange(4.0)[:, None], n)
    return sampler.get_chain().shape


def with_xarray(n):
    import xarray

    return float(xarray.DataArray([1.0, 2.0, n], coords={"t": [0, 1, 2]}).rolling(t=2).mean().sel(t=2))


def with_mesa(n):
    import mesa

    model = mesa.Model(seed=1)
    mesa.Agent.create_agents(model, n)
    return [agent.unique_id for agent in model.agents.shuffle()]


def with_simpy(n):
    import simpy

    environment = simpy.Environment()
    environment.process(environment.timeout(2) for _ in range(n))
    environment.run()
    return environment.now


def with_lifelines(n):
    from lifelines import KaplanMeierFitter
    from lifelines.datasets import load_waltons

    table = load_waltons()
    return round(float(KaplanMeierFitter().fit(table["T"], table["E"]).predict(10 * n)), 6)


def with_uncertainties(n):
    from uncertainties import ufloat

    return str(ufloat(n, 0.1) ** 2)


def with_scikit_image(n):
    import numpy as np
    from skimage import measure

    return int(measure.label(np.eye(n)).max())


def with_opencv(n):
    import cv2
    import numpy as np

    return cv2.blur(np.eye(n), (3, 3)).shape


def with_h5py(n):
    import io

    import h5py

    return h5py.File(io.BytesIO(), "w").create_dataset("a", (n,)).shape


def with_numba(n):
    import numba

    @numba.njit
    def total(count):
        result = 0
        for at in range(count):
            result += at * at
        return result

    return total(n)


def with_polars(n):
    import polars

    return polars.Series(range(n)).sum()


def with_biopython(n):
    from Bio.Seq import Seq

    return str(Seq("ATGGCC" * n).reverse_complement().translate())


def with_astropy(n):
    from astropy import units

    return float((n * units.km).to(units.m).value)


def with_rdkit(n):
    from rdkit import Chem

    return Chem.MolFromSmiles("C" * n).GetNumAtoms()


def with_shapely(n):
    from shapely import box

    return box(0, 0, n, n).area


def with_pulp(n):
    import pulp

    problem, x = pulp.LpProblem(), pulp.LpVariable("x", n)
    problem += x
    return problem.solve()


def with_pydantic(n):
    import pydantic

    return pydantic.TypeAdapter(int).validate_python(str(n))


def with_deap(n):
    from deap import tools

    return tools.initRepeat(list, int, n)


def with_nltk(n):
    import nltk

    return nltk.edit_distance("kitten"[:n], "sitting"), nltk.PorterStemmer().stem("running")


def outcome(function):
    try:
        (result,) = askee.map(function, [5], local=True)
    except askee.AskeeError as error:
        return str(error)
    return result.error or ("works" if result.value == function(5) else f"returns {result.value!r}")


if __name__ == "__main__":
    for name in sys.argv[1:] or [name[5:] for name in globals() if name.startswith("with_")]:
        print(json.dumps([name, outcome(globals()[f"with_{name}"])]), flush=True)
