"""Writes sklearn.json: small sets of labels and predictions, with scikit-learn's metrics for them.

    pip install scikit-learn && python make_sklearn.py

All values are exact in float32. An ignored label is null. Under `weighted`, each case has its results with `weights`.
"""

import json
import pathlib
import warnings
from collections.abc import Callable
from typing import Any, TypeAlias

import numpy as np
import sklearn
from numpy.typing import NDArray
from scipy.special import softmax
from sklearn import metrics as m
from sklearn.dummy import DummyClassifier, DummyRegressor

Array: TypeAlias = NDArray[Any]
Json = dict[str, Any]

ROWS = 40
rng = np.random.default_rng(1)
WEIGHTS = np.random.default_rng(2).lognormal(sigma=1.5, size=ROWS).astype(np.float32).astype(float)


def coarse(values: Array) -> Array:
    """Rounds to multiples of 1/16, which keeps the file small and produces ties."""
    return np.round(values * 16) / 16


def score_classes(y: Array, predicted: Array, scores: Array, w: Array | None) -> Json:
    """`scores` has one column per class."""
    size = scores.shape[1]
    ranked = [1] if size == 2 else sorted(set(y))
    return {
        "accuracy": m.accuracy_score(y, predicted, sample_weight=w),
        "balancedAccuracy": m.balanced_accuracy_score(y, predicted, sample_weight=w),
        "macroF1": m.f1_score(y, predicted, average="macro", sample_weight=w),
        "meanIoU": m.jaccard_score(y, predicted, average="macro", sample_weight=w),
        "dice": m.f1_score(y, predicted, average="binary" if size == 2 else "macro", sample_weight=w),
        "auc": np.mean([m.roc_auc_score(y == c, scores[:, c], sample_weight=w) for c in ranked]),
        "averagePrecision": np.mean(
            [m.average_precision_score(y == c, scores[:, c], sample_weight=w) for c in ranked]
        ),
    }


def score_labels(y: Array, predicted: Array, scores: Array, w: Array | None) -> Json:
    varying = y.min(0) < y.max(0)
    return {
        "accuracy": 1 - m.hamming_loss(y, predicted, sample_weight=w),
        "balancedAccuracy": np.mean(
            [m.balanced_accuracy_score(a, b, sample_weight=w) for a, b in zip(y.T, predicted.T, strict=True)]
        ),
        "macroF1": m.f1_score(y, predicted, average="macro", sample_weight=w),
        "meanIoU": m.jaccard_score(y, predicted, average="macro", sample_weight=w),
        "dice": m.f1_score(y, predicted, average="macro", sample_weight=w),
        "auc": m.roc_auc_score(y[:, varying], scores[:, varying], sample_weight=w),
        "averagePrecision": m.average_precision_score(y, scores, sample_weight=w),
    }


def score_numbers(y: Array, predicted: Array, w: Array | None) -> Json:
    return {
        "meanAbsoluteError": m.mean_absolute_error(y, predicted, sample_weight=w),
        "meanSquaredError": m.mean_squared_error(y, predicted, sample_weight=w),
        "rootMeanSquaredError": m.root_mean_squared_error(y, predicted, sample_weight=w),
        "r2": m.r2_score(y, predicted, sample_weight=w),
    }


def with_and_without_weights(score: Callable[[Array | None], Json]) -> Json:
    return {**score(None), "weighted": score(WEIGHTS)}


def record(kind: str, size: int, y: Array, predictions: Array, last: Array | None) -> Json:
    return {
        "target": {"kind": kind, "size": size, "isMask": False, "ignores": bool(np.isnan(y).any())},
        "rows": len(y),
        "labels": [None if np.isnan(value) else value for value in y.ravel().tolist()],
        "predictions": predictions.ravel().tolist(),
        **({} if last is None else {"lastKnown": last.tolist()}),
    }


def classes(y: Array, logits: Array, last: Array | None = None) -> Json:
    """`y` is [rows, positions]. `logits` adds a class axis, of size 1 for a sigmoid."""
    size = max(2, logits.shape[-1])
    counts = ~np.isnan(y.ravel())
    labels, z = y.ravel()[counts].astype(int), logits.reshape(y.size, -1)[counts]
    z = np.hstack([np.zeros_like(z), z]) if z.shape[1] == 1 else z
    predicted = z.argmax(1)
    scores = z - z[:, :1] if size == 2 else softmax(z, axis=1)

    def score(weights: Array | None) -> Json:
        w = None if weights is None else np.repeat(weights, y.shape[1])[counts]
        if last is None:
            trivial = DummyClassifier(strategy="most_frequent").fit(z, labels, w).predict(z)
        else:
            trivial = np.repeat(last, y.shape[1])[counts]
        return {
            "metrics": score_classes(labels, predicted, scores, w),
            "baseline": score_classes(labels, trivial, np.eye(size)[trivial], w),
        }

    present = sorted({*labels, *predicted})
    precision, recall, _, support = m.precision_recall_fscore_support(labels, predicted, zero_division=np.nan)
    return {
        **record("Classes", size, y, logits, last),
        **with_and_without_weights(score),
        "confusion": m.confusion_matrix(labels, predicted, labels=range(size)).ravel().tolist(),
        "classes": [
            {
                k: float(v)
                for k, v in zip(["index", "precision", "recall", "support"], row, strict=True)
                if not np.isnan(v)
            }
            for row in zip(present, precision, recall, support, strict=True)
        ],
    }


def draw_classes(shares: list[float], positions: int = 1, bias: Array | float = 0) -> tuple[Array, Array]:
    y = rng.choice(len(shares), (ROWS, positions), p=shares)
    noise = rng.normal(size=(*y.shape, len(shares)))
    return y.astype(float), (1.5 * np.eye(len(shares))[y] + noise + bias).astype(np.float32).astype(float)


def draw_binary(share: float, positions: int = 1) -> tuple[Array, Array]:
    y = (rng.random((ROWS, positions)) < share).astype(float)
    return y, coarse(2 * y - 1 + rng.normal(size=y.shape))[..., None]


def ignore(y: Array, logits: Array) -> tuple[Array, Array]:
    """Ignores more of the later rows, so that nodes differ in their share. Every row keeps its first label."""
    hidden = rng.random(y.shape) < np.linspace(0, 0.9, len(y))[:, None]
    hidden[:, 0] = False
    return np.where(hidden, np.nan, y), logits


def labels() -> Json:
    y = (rng.random((ROWS, 4)) < [0.7, 0.3, 0.1, 0]).astype(int)
    z = coarse(2 * y - 1 + rng.normal(size=y.shape))

    def score(w: Array | None) -> Json:
        trivial = DummyClassifier(strategy="most_frequent").fit(z, y, w).predict(z)
        return {"metrics": score_labels(y, z > 0, z, w), "baseline": score_labels(y, trivial, trivial, w)}

    return {**record("Labels", 4, y, z, None), **with_and_without_weights(score)}


def numbers(outputs: int, offset: float = 0, is_forecast: bool = False, constant: bool = False) -> Json:
    y = offset + coarse(rng.normal(size=(ROWS, outputs)) * np.arange(1, outputs + 1))
    if constant:
        y[:, 0] = 3
    predicted = y + coarse(rng.normal(size=y.shape) / 2)
    last = y[:, 0] + coarse(rng.normal(size=ROWS)) if is_forecast else None

    def score(w: Array | None) -> Json:
        trivial = DummyRegressor().fit(y, y, w).predict(y) if last is None else np.repeat(last[:, None], outputs, 1)
        baseline = score_numbers(y, trivial, w)
        if last is None:
            del baseline["meanAbsoluteError"]
        return {"metrics": score_numbers(y, predicted, w), "baseline": baseline}

    return {**record("Numbers", outputs, y, predicted, last), **with_and_without_weights(score)}


def main() -> None:
    warnings.simplefilter("ignore")
    y, z = draw_binary(0.4)
    rare = np.zeros_like(y)
    rare[[3, 31]] = 1
    cases = {
        "two softmax classes": classes(*draw_classes([0.7, 0.3])),
        "four classes": classes(*draw_classes([0.5, 0.25, 0.15, 0.1])),
        "absent classes": classes(*draw_classes([0.5, 0.3, 0.2, 0, 0], bias=np.array([0, 0, -9, 1, -9]))),
        "a class per position": classes(*draw_classes([0.6, 0.3, 0.1], 3)),
        "ignored positions": classes(*ignore(*draw_classes([0.6, 0.3, 0.1], 3))),
        "a forecast of classes": classes(*draw_classes([0.4, 0.3, 0.3], 2), rng.integers(3, size=ROWS)),
        "one sigmoid": classes(y, z),
        "rare positives": classes(rare, z),
        "saturated logits": classes(y, z * 4096),
        "scores in a narrow range": classes(y, 1 + z / 2**19),
        "equal scores": classes(y, z * 0),
        "a binary mask with ignored pixels": classes(*ignore(*draw_binary(0.2, 6))),
        "several yes/no labels": labels(),
        "one number": numbers(1),
        "three numbers": numbers(3),
        "a constant output": numbers(2, constant=True),
        "labels with a large offset": numbers(1, offset=1e6),
        "a forecast of numbers": numbers(3, is_forecast=True),
    }
    lines = ",\n".join(f"{json.dumps(name)}:{json.dumps(case, separators=(',', ':'))}" for name, case in cases.items())
    text = f'{{"scikitLearn":"{sklearn.__version__}","weights":{WEIGHTS.tolist()},"cases":{{\n{lines}\n}}}}\n'
    pathlib.Path(__file__).with_name("sklearn.json").write_text(text)


main()
