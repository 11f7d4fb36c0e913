"""Writes the benchmark's table, or predicts from it with pandas and ONNX Runtime."""

import sys

import numpy as np
import onnxruntime
import pandas as pd

COLUMNS = [f"x{index}" for index in range(20)]
CLASSES = ["low", "middle", "high"]


def write_table(path: str, rows: str) -> None:
    values = np.random.default_rng(1).normal(size=(int(rows), len(COLUMNS))).round(4)
    pd.DataFrame(values, columns=COLUMNS).to_csv(path, index_label="id")


def predict(model: str, path: str, out: str) -> None:
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(model, options)
    table = pd.read_csv(path, dtype=dict.fromkeys(COLUMNS, np.float32))
    logits = session.run(None, {"x": table[COLUMNS].to_numpy()})[0]
    powers = np.exp(logits - logits.max(axis=1, keepdims=True))
    result = pd.DataFrame(powers / powers.sum(axis=1, keepdims=True), columns=[f"probability_{c}" for c in CLASSES])
    result.insert(0, "prediction", np.array(CLASSES)[logits.argmax(axis=1)])
    result.insert(0, "id", table["id"])
    result.to_csv(out, index=False)


if __name__ == "__main__":
    if sys.argv[1] == "write":
        write_table(*sys.argv[2:])
    else:
        predict(*sys.argv[2:])
