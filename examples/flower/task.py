"""The model and its data: softmax regression on handwritten digits. Replace this with your own."""

from __future__ import annotations

from functools import cache

import numpy as np
from numpy.typing import NDArray

Weights = dict[str, NDArray[np.float32]]
Samples = tuple[NDArray[np.float32], NDArray[np.int64]]

PIXELS, CLASSES, BATCH_SIZE = 784, 10, 32


def create_weights() -> Weights:
    return {"weight": np.zeros((PIXELS, CLASSES), np.float32), "bias": np.zeros(CLASSES, np.float32)}


def read_samples(path: str) -> Samples:
    rows = np.loadtxt(path, delimiter=",", skiprows=1, dtype=np.float32, ndmin=2)
    return rows[:, :-1], rows[:, -1].astype(np.int64)


@cache
def load_data(path: str) -> tuple[Samples, Samples]:
    """Returns the training samples, and the last fifth for evaluation."""
    pixels, labels = read_samples(path)
    split = len(labels) * 4 // 5
    return (pixels[:split], labels[:split]), (pixels[split:], labels[split:])


def predict(weights: Weights, pixels: NDArray[np.float32]) -> NDArray[np.float32]:
    logits = pixels @ weights["weight"] + weights["bias"]
    scores = np.exp(logits - logits.max(axis=1, keepdims=True))
    return np.asarray(scores / scores.sum(axis=1, keepdims=True), np.float32)


def train(weights: Weights, samples: Samples, epochs: int, learning_rate: float) -> Weights:
    pixels, labels = samples
    trained = {name: array.copy() for name, array in weights.items()}
    for _ in range(epochs):
        for start in range(0, len(labels), BATCH_SIZE):
            x, y = pixels[start : start + BATCH_SIZE], labels[start : start + BATCH_SIZE]
            error = predict(trained, x)
            error[np.arange(len(y)), y] -= 1
            trained["weight"] -= learning_rate * x.T @ error / len(y)
            trained["bias"] -= learning_rate * error.mean(axis=0)
    return trained


def score(weights: Weights, samples: Samples) -> tuple[float, float]:
    """Returns the cross-entropy and the accuracy."""
    pixels, labels = samples
    probabilities = predict(weights, pixels)
    loss = -np.log(probabilities[np.arange(len(labels)), labels] + 1e-12).mean()
    return float(loss), float((probabilities.argmax(axis=1) == labels).mean())
