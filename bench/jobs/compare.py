"""Scores Tributary's result and the pooled peer of each job. Arguments: folders named JOB.SEED."""

import json
import sys
from collections.abc import Callable
from importlib.metadata import version
from pathlib import Path
from typing import Any

import features
import numpy as np
import onnxruntime
import pandas as pd
import pooled
import torch
from scipy import stats
from sklearn import metrics

Score = Callable[[np.ndarray, np.ndarray], float]
# A metric's name and unit, Tributary's value, and the peer's. With "difference", the first value is the deviation.
Comparison = tuple[str, str, float, float]


def score_classes(metric: Callable[..., float]) -> Score:
    return lambda y, z: metric(y[y != -100], z.argmax(1)[y != -100], average="macro")


def score_rmse(y: np.ndarray, z: np.ndarray) -> float:
    return metrics.root_mean_squared_error(y.ravel().astype(np.float64), z.ravel())


SCORES: dict[str, tuple[str, Score]] = {
    "mean IoU": ("share", score_classes(metrics.jaccard_score)),
    "macro F1": ("share", score_classes(metrics.f1_score)),
    "accuracy": ("share", lambda y, z: metrics.accuracy_score(y, z.ravel() > 0)),
    "AUC": ("share", lambda y, z: metrics.roc_auc_score(y, z if z.ndim == 1 else z[:, 1] - z[:, 0])),
    "RMSE": ("error", score_rmse),
    "inertia": ("error", lambda _, z: z.min(1).mean()),
}
BIOPSIES = features.read_columns(["radius", "texture", "area"], "diagnosis", "malignant")
PUMPS = features.read_columns(["flow", "pressure", "current", "temperature"], "anomaly")
PAYMENTS = features.read_columns(["amount", "distance", "channel"], "fraud", "yes")
TRAINED: dict[str, tuple[features.Reader, pooled.Trainer, str]] = {
    "segmentation": (features.read_masks, pooled.train_classifier, "mean IoU"),
    "row-anomalies": (PUMPS, pooled.train_autoencoder, "AUC"),
    "window-anomalies": (features.read_oscillation, pooled.train_autoencoder, "AUC"),
    "forecast": (features.read_load(1), pooled.train_forecast, "RMSE"),
    "day-forecast": (features.read_load(24), pooled.train_forecast, "RMSE"),
    "activities": (features.read_activities, pooled.train_classifier, "macro F1"),
    "tokens": (features.read_sentences, pooled.train_classifier, "macro F1"),
    "logistic-regression": (BIOPSIES, pooled.train_logistic, "accuracy"),
    "regression": (features.read_columns(["area", "age"], "price"), pooled.train_linear, "RMSE"),
    "fraud": (PAYMENTS, pooled.train_fraud, "AUC"),
    "recommender": (features.read_columns(["user", "item"], "rating"), pooled.train_recommender, "RMSE"),
    "k-means": (features.read_columns(["a", "b", "c", "d"]), pooled.train_k_means, "inertia"),
    "vae": (features.read_spectra, pooled.train_vae, "RMSE"),
}


def run_model(path: Path, x: np.ndarray) -> np.ndarray:
    session = onnxruntime.InferenceSession(path)
    (model_input,) = session.get_inputs()
    names = [output.name for output in session.get_outputs()]
    output = "anomaly_score" if "anomaly_score" in names else names[0]
    values = x.astype(np.int64 if "int64" in model_input.type else np.float32)
    return session.run([output], {model_input.name: values})[0]


def read_status(folder: Path) -> dict[str, Any]:
    return json.loads((folder / "out" / "job.status.json").read_text())


def compare_training(name: str, folder: Path, seed: int) -> Comparison:
    read, train, metric = TRAINED[name]
    unit, score = SCORES[metric]
    x, y = read(next(folder.glob("unseen.*")))
    peer = train(name, *features.read_pooled(folder, read), seed)
    return metric, unit, float(score(y, run_model(folder / "out" / "job.onnx", x))), float(score(y, peer(x)))


def compare_evaluation(folder: Path) -> Comparison:
    x, y = features.read_pooled(folder, BIOPSIES)
    probability = run_model(folder / "model.onnx", x).ravel()
    expected = {
        "macroF1": metrics.f1_score(y, probability > 0.5, average="macro"),
        "auc": metrics.roc_auc_score(y, probability),
        "averagePrecision": metrics.average_precision_score(y, probability),
    }
    reported = read_status(folder)["evaluation"]["metrics"]
    difference = max(abs(reported[name] - value) for name, value in expected.items())
    return "macro F1, AUC and average precision", "difference", 100 * difference, 0


def compare_statistics(folder: Path) -> Comparison:
    table = pd.concat(map(pd.read_csv, features.list_node_files(folder)))
    ratios = []
    for column in read_status(folder)["statistics"]["columns"]:
        values = table[column["name"]]
        pairs = [(column["count"], values.count())]
        if "mean" in column:
            pairs += [(column["mean"], values.mean()), (column["deviation"], values.std())]
        pairs += [(each["value"], values.quantile(each["quantile"])) for each in column.get("quantiles", [])]
        ratios += [ours / expected for ours, expected in pairs]
    return "count, mean, deviation and quartiles", "relative", 100 * max(abs(ratio - 1) for ratio in ratios), 0


def compare_survival(folder: Path) -> Comparison:
    result = read_status(folder)["statistics"]
    died, censored = (np.array(group["columns"][0]["histogram"]) for group in result["groups"][:2])
    at_risk = (died + censored)[::-1].cumsum()[::-1] + result["columns"][0]["above"]
    curve = np.cumprod(1 - died / (at_risk - censored / 2))
    table = pd.concat(map(pd.read_csv, features.list_node_files(folder)))
    exact = stats.ecdf(stats.CensoredData.right_censored(table["months"], table["outcome"] == "censored")).sf
    difference = np.abs(curve - exact.evaluate(result["columns"][0]["binEdges"][1:])).max()
    return "Kaplan-Meier curve", "difference", 100 * float(difference), 0


def compare(folder: Path) -> dict[str, Any]:
    name, seed = folder.name.split(".")
    tasks = {"evaluation": compare_evaluation, "statistics": compare_statistics, "survival": compare_survival}
    metric, kind, ours, peer = tasks[name](folder) if name in tasks else compare_training(name, folder, int(seed))
    return {"job": name, "metric": metric, "kind": kind, "ours": ours, "peer": peer}


if __name__ == "__main__":
    torch.set_num_threads(1)
    results = [compare(Path(argument)) for argument in sys.argv[1:]]
    # The page has one list of versions, and other benchmarks use other releases of these packages.
    versions = {f"{name} (jobs)": version(name) for name in ("torch", "scikit-learn", "pandas", "scipy")}
    print(json.dumps({"results": results, "versions": versions}))
