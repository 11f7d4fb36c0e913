"""Writes sklearn.json: the scores of dummy estimators that are fitted on training labels."""

import json
from pathlib import Path

from sklearn import metrics
from sklearn.dummy import DummyClassifier, DummyRegressor

SCORERS = {
    "Numbers": {"rootMeanSquaredError": metrics.root_mean_squared_error, "r2": metrics.r2_score},
    "Classes": {
        "accuracy": metrics.accuracy_score,
        "balancedAccuracy": metrics.balanced_accuracy_score,
        "macroF1": lambda y, p: metrics.f1_score(y, p, average="macro"),
    },
    "Labels": {"macroF1": lambda y, p: metrics.f1_score(y, p, average="macro")},
}
CASES = [
    ("a trend", "Numbers", 1, [1, 2, 3, 4, 5, 6], None, [7, 8, 9, 10, 12]),
    ("weights", "Numbers", 1, [1, 2, 3, 9], [1, 1, 1, 5], [2, 4, 6, 8, 9]),
    ("two outputs", "Numbers", 2, [[1, 9], [2, 7]], None, [[3, 1], [4, 2], [5, 9], [6, 0], [9, 3]]),
    ("another majority", "Classes", 2, [0, 0, 0, 1], None, [0, 1, 1, 1, 1]),
    ("a majority that is never scored", "Classes", 3, [2, 2, 0, 1], None, [0, 1, 1, 1, 0]),
    ("a tie", "Classes", 3, [2, 2, 1, 1, 0], None, [0, 1, 2, 2, 2]),
    ("several labels", "Labels", 2, [[1, 0], [1, 0], [0, 1]], None, [[0, 1], [0, 1], [1, 1], [0, 0], [0, 1]]),
]

cases = []
for name, kind, size, training, weights, scored in CASES:
    dummy = DummyRegressor() if kind == "Numbers" else DummyClassifier(strategy="most_frequent")
    predicted = dummy.fit(training, training, sample_weight=weights).predict(scored)
    scores = {metric: float(score(scored, predicted)) for metric, score in SCORERS[kind].items()}
    case = {"name": name, "kind": kind, "size": size, "training": training, "scored": scored, "scores": scores}
    cases.append(case | ({"weights": weights} if weights else {}))
Path(__file__).with_name("sklearn.json").write_text(json.dumps(cases) + "\n")
