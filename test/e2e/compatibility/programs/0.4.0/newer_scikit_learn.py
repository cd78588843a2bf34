"""Sends objects of a newer scikit-learn than the volunteers have."""

import numpy as np
import sklearn
from sklearn.model_selection import KFold
from sklearn.preprocessing import StandardScaler

import askee

# Not every supported Python can install a newer version.
sklearn.__version__ = "1.100.0"
X = np.arange(12.0).reshape(6, 2)


def use(item):
    return [test.tolist() for _, test in item.split(X)] if isinstance(item, KFold) else item.fit_transform(X)[0].tolist()


answers = askee.map(use, [KFold(3), StandardScaler()], local=True, snapshot=False, compare="off").values()
assert answers == [use(KFold(3)), use(StandardScaler())]
