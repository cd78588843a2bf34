"""
Tests that askee.map sends objects of another version of scikit-learn (OPS-7).

A small package stands in for it, and has other parameters in a task.
"""

import unittest

from support.scripts import run

SKLEARN = {
    "site-packages/sklearn/__init__": "from . import _config",
    "site-packages/sklearn/_config": """
import os
_global_config = {"display": "diagram"} if "SANDBOX" in os.environ else {"display": "diagram", "added": False}
""",
    "site-packages/sklearn/utils/parallel": """
import os
class _FuncWrapper: pass
if "SANDBOX" in os.environ:
    def fit(size=1): return size
else:
    def fit(size=1, added=None): return size
""",
    "site-packages/sklearn/utils/__init__": "",
    "site-packages/sklearn/utils/_param_validation": """
def validate_parameter_constraints(constraints, params, caller_name):
    if any(value not in constraints.get(name, [value]) for name, value in params.items()): raise ValueError()
""",
    "site-packages/sklearn/base": """
import os
class BaseEstimator:
    def get_params(self, deep): return {name: value for name, value in vars(self).items() if name != "note"}
class Model(BaseEstimator):
    _parameter_constraints = {"solver": ["new"]}
    if "SANDBOX" in os.environ:
        def __init__(self, starts=1, solver="new", penalty="deprecated", dual="auto", added=7):
            vars(self).update(starts=starts, solver=solver, penalty=penalty, dual=dual, added=added)
    else:
        def __init__(self, starts=4, solver="old", penalty="l2", dual="warn", removed=0):
            vars(self).update(starts=starts, solver=solver, penalty=penalty, dual=dual, removed=removed)
""",
}


def send(version, item):
    script = f"""
        import sklearn, warnings
        from sklearn.base import Model
        sklearn.__version__ = {version!r}
        askee._client.runtime._runtimes[None].packages["scikit_learn"] = "1.9.1"
        model = {item}
        model.note = "mine"
        with warnings.catch_warnings(record=True) as seen:
            (result,) = askee.map(
                lambda model: vars(model), [model], modules=["sklearn"], local=True, compare="off"
            )
        print("pip install scikit-learn==1.9.1" in str(seen[0].message))
        print(result.error or result.value, *(one.message for one in seen[1:]), sep="\\n")
    """
    return run(script, **SKLEARN)


class Estimators(unittest.TestCase):
    def test_every_parameter_that_the_runtime_accepts_reaches_the_task(self):
        expected = {
            "starts": 4,
            "solver": "new",
            "penalty": "deprecated",
            "dual": "auto",
            "added": 7,
            "note": "mine",
        }
        for version in ("1.6.1", "1.10.0"):
            self.assertEqual(send(version, "Model(starts=4)"), ["True", str(expected)])

    def test_a_default_that_the_script_states_reaches_the_task_or_is_named(self):
        _, received, *warned = send("1.6.1", 'Model(solver="old", penalty="l2", removed=0)')
        self.assertIn("'solver': 'new', 'penalty': 'l2'", received)
        self.assertRegex(
            "\n".join(warned),
            r"^Model\(solver='old'\) does not reach .* uses 'new'\nModel\(removed=0\) .* no such parameter$",
        )

    def test_a_setting_or_option_that_the_runtime_lacks_is_left_out_unless_it_was_changed(self):
        script = """
            import sklearn
            from sklearn.utils.parallel import _FuncWrapper, fit
            sklearn.__version__ = "1.10.0"
            call = _FuncWrapper()
            call.config, call.function = {"display": "text", "added": False}, fit
            def work(added): return call.config, call.function(size=2, added=added)
            for result in askee.map(work, [None, {"begin": {}}, 3], local=True, compare="off"):
                print("unexpected keyword argument 'added'" in result.error if result.error else result.value)
        """
        self.assertEqual(run(script, **SKLEARN), [*["({'display': 'text'}, 2)"] * 2, "True"])

    def test_a_changed_parameter_that_the_runtime_lacks_fails_the_call_with_the_advice(self):
        self.assertRegex(
            "".join(send("1.10.0", "Model(removed=1)")), "^True.*'removed'.*pip install scikit-learn==1.9.1"
        )


if __name__ == "__main__":
    unittest.main()
