"""
Tunes two parameters with Optuna.

The study stays on this computer, and volunteers evaluate each round of trials.
"""

import optuna

import askee


def loss(x, y):
    return (x - 2) ** 2 + (y + 1) ** 2


study = optuna.create_study(sampler=optuna.samplers.TPESampler(seed=0, constant_liar=True))
for _ in range(2):
    trials = [study.ask() for _ in range(20)]
    points = [(trial.suggest_float("x", -5, 5), trial.suggest_float("y", -5, 5)) for trial in trials]
    for trial, value in zip(trials, askee.starmap(loss, points, batch_size=20).values()):
        study.tell(trial, value)
assert abs(study.best_value - loss(**study.best_params)) < 1e-9
print("best:", study.best_params)
