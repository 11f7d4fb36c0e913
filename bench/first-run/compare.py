"""Scores a published model and scikit-learn's on the same test rows. Arguments: the data set's directory and entry."""

import json
import sys
import warnings
from pathlib import Path
from typing import Any

import numpy as np
import onnxruntime
import pandas as pd
import sklearn
import yaml
from numpy.lib.stride_tricks import sliding_window_view
from numpy.typing import NDArray
from sklearn.decomposition import PCA
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.metrics import accuracy_score, roc_auc_score, root_mean_squared_error
from sklearn.neural_network import MLPClassifier, MLPRegressor

Array = NDArray[Any]
TIME_COLUMN = "date"
FRIDAY = 4

folder, entry = Path(sys.argv[1]), json.loads(sys.argv[2])
label = entry["label"]
train, test = (pd.read_csv(folder / name, sep=None, engine="python") for name in ("train.csv", "test.csv"))
spec = yaml.safe_load((folder / "campaign/manifests/edge-model.yaml").read_text())["spec"]
if entry["task"] != "forecast":
    train, test = train.dropna(subset=label), test.dropna(subset=label)
else:
    # Nodes derive these inputs from the date, so the peers get them too.
    names = {column["name"] for column in spec["inputs"][0]["columns"]}
    for part in (train, test):
        weekday = pd.to_datetime(part[TIME_COLUMN].astype(str)).dt.weekday
        for name, cells in {"weekend": (weekday > FRIDAY).astype(int), "weekday": weekday.astype(str)}.items():
            if name in names:
                part[name] = cells


def encode_raw(table: pd.DataFrame) -> Array:
    """Returns the columns that the manifest lists. The published model scales, imputes and encodes them."""
    parts = []
    for column in spec["inputs"][0]["columns"]:
        cells = table[column["name"]]
        indices = {value: index for index, value in enumerate(column.get("categories", []))}
        parts.append(cells.astype(str).map(indices) if indices else cells)
    return np.column_stack(parts).astype(np.float32)


def encode_pooled(drop: list[str]) -> tuple[Array, Array]:
    """Returns the training and test rows with all other columns, scaled, imputed and one-hot encoded."""
    both = pd.concat([train, test]).drop(columns=drop)
    numbers = train[both.select_dtypes("number").columns]
    both[numbers.columns] = ((both[numbers.columns] - numbers.mean()) / numbers.std().replace(0, 1)).fillna(0)
    values = pd.get_dummies(both).to_numpy(float)
    return values[: len(train)], values[len(train) :]


def predict(samples: Array, output: str = "output") -> Array:
    session = onnxruntime.InferenceSession(next((folder / "out").glob("*.onnx")))
    return np.asarray(session.run([output], {"input": samples})[0])


def compare_classes() -> dict[str, float]:
    seen, unseen = encode_pooled([label])
    labels, truth = train[label].astype(str), test[label].astype(str)
    ours = np.array(spec["outputs"][0]["classes"])[predict(encode_raw(test)).argmax(axis=1)]
    peers = {"linear": LogisticRegression(max_iter=1000), "MLP": MLPClassifier(random_state=0)}
    scores = {name: peer.fit(seen, labels).score(unseen, truth) for name, peer in peers.items()}
    return {"ours": accuracy_score(truth, ours), **scores}


def fit_numbers(seen: Array, labels: Array, unseen: Array) -> dict[str, Array]:
    center, width = labels.mean(), labels.std()
    peers = {"linear": LinearRegression(), "MLP": MLPRegressor(random_state=0)}
    scaled = (labels - center) / width
    return {name: peer.fit(seen, scaled).predict(unseen) * width + center for name, peer in peers.items()}


def compare_numbers() -> dict[str, float]:
    seen, unseen = encode_pooled([label])
    predicted = {"ours": predict(encode_raw(test))[:, 0], **fit_numbers(seen, train[label].to_numpy(), unseen)}
    return {name: root_mean_squared_error(test[label], values) for name, values in predicted.items()}


def compare_forecasts() -> dict[str, float]:
    """All models get windows of the length that `init` chose, in which the label is never missing."""
    length = spec["inputs"][0]["window"]["rows"]

    def cut(values: Array, table: pd.DataFrame) -> Array:
        is_complete = sliding_window_view(table[label].notna(), length + 1).all(axis=1)
        return np.moveaxis(sliding_window_view(values, length + 1, axis=0), -1, 1)[is_complete]

    seen, unseen = encode_pooled([TIME_COLUMN])
    seen, unseen = cut(seen, train)[:, :-1], cut(unseen, test)[:, :-1]
    labels, truth = (cut(table[label].to_numpy(), table) for table in (train, test))
    predicted = {
        "ours": predict(cut(encode_raw(test), test)[:, :-1])[:, 0],
        **fit_numbers(seen.reshape(len(seen), -1), labels[:, -1], unseen.reshape(len(unseen), -1)),
        "noChange": truth[:, -2],
    }
    return {name: root_mean_squared_error(truth[:, -1], values) for name, values in predicted.items()}


def compare_anomalies() -> dict[str, float]:
    """Both peers are autoencoders whose code has a third of the columns."""
    seen, unseen = encode_pooled([label])
    size = seen.shape[1] // 3
    linear = PCA(size).fit(seen)
    network = MLPRegressor(hidden_layer_sizes=(100, size, 100), random_state=0).fit(seen, seen)
    scores = {
        "ours": predict(encode_raw(test), "anomaly_score").ravel(),
        "linear": ((linear.inverse_transform(linear.transform(unseen)) - unseen) ** 2).mean(axis=1),
        "MLP": ((network.predict(unseen) - unseen) ** 2).mean(axis=1),
    }
    return {name: roc_auc_score(test[label] != entry["normal"], values) for name, values in scores.items()}


warnings.simplefilter("ignore", sklearn.exceptions.ConvergenceWarning)
compare = {
    "classes": compare_classes,
    "regression": compare_numbers,
    "forecast": compare_forecasts,
    "anomalies": compare_anomalies,
}[entry["task"]]
print(json.dumps({**compare(), "version": sklearn.__version__}))
