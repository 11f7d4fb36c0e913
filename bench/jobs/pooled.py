"""Trains each job on the pooled data. A trainer returns a function from raw inputs to what the served model returns."""

import sys
from collections.abc import Callable
from pathlib import Path

import numpy as np
import torch
from sklearn.cluster import KMeans
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from torch import Tensor, nn
from torch.nn import functional

sys.path.insert(0, str(Path(__file__).parents[2] / "e2e" / "jobs"))
from models import create_model  # noqa: E402

Predictor = Callable[[np.ndarray], np.ndarray]
Trainer = Callable[[str, np.ndarray, np.ndarray, int], Predictor]
Loss = Callable[[Tensor, Tensor], Tensor]

STEPS, BATCH = 3000, 32


def fit(name: str, x: np.ndarray, y: np.ndarray, seed: int, loss: Loss, sgd: bool = False) -> Predictor:
    """Trains the recipe's model from the same initial weights, with a cosine schedule."""
    model: nn.Module = create_model(name)
    torch.manual_seed(seed)
    optimizer = torch.optim.SGD(model.parameters(), 0.3) if sgd else torch.optim.Adam(model.parameters(), 0.01)
    schedule = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, STEPS)
    inputs, labels = torch.tensor(x), torch.tensor(y)
    for rows in torch.randint(len(inputs), (STEPS, BATCH)):
        optimizer.zero_grad()
        loss(model(inputs[rows]), labels[rows]).backward()
        optimizer.step()
        schedule.step()

    def predict(batch: np.ndarray) -> np.ndarray:
        output = model(torch.tensor(batch))
        return (output[0] if isinstance(output, tuple) else output).detach().numpy()

    return predict


def train_classifier(name: str, x: np.ndarray, y: np.ndarray, seed: int) -> Predictor:
    return fit(name, x, y.astype(np.int64), seed, functional.cross_entropy)


def train_autoencoder(name: str, x: np.ndarray, _: np.ndarray, seed: int) -> Predictor:
    axes = tuple(range(x.ndim - 1))
    center, width = x.mean(axes), x.std(axes)
    predict = fit(name, (x - center) / width, (x - center) / width, seed, functional.mse_loss)

    def score(batch: np.ndarray) -> np.ndarray:
        scaled = (batch - center) / width
        return ((predict(scaled) - scaled) ** 2).reshape(len(batch), -1).mean(1)

    return score


def train_forecast(name: str, x: np.ndarray, y: np.ndarray, seed: int) -> Predictor:
    center, width = x.mean(), x.std()
    predict = fit(name, (x - center) / width, (y - center) / width, seed, functional.mse_loss)
    return lambda batch: predict((batch - center) / width) * width + center


def train_fraud(name: str, x: np.ndarray, y: np.ndarray, seed: int) -> Predictor:
    center, width = np.nanmean(x[:, :2], 0), np.nanstd(x[:, :2], 0)

    def encode(batch: np.ndarray) -> np.ndarray:
        channels = np.eye(3, dtype=np.float32)[batch[:, 2].astype(int)]
        return np.hstack([np.nan_to_num((batch[:, :2] - center) / width), channels])

    labels = y.astype(np.int64)
    weights = torch.tensor(len(y) / (2 * np.bincount(labels)), dtype=torch.float32)
    predict = fit(name, encode(x), labels, seed, lambda z, label: functional.cross_entropy(z, label, weights))
    return lambda batch: predict(encode(batch))


def train_recommender(name: str, x: np.ndarray, y: np.ndarray, seed: int) -> Predictor:
    # Adam ends in a poor local minimum here.
    predict = fit(name, x.astype(np.int64), y[:, None], seed, functional.mse_loss, sgd=True)
    return lambda batch: predict(batch.astype(np.int64))


def train_vae(name: str, x: np.ndarray, y: np.ndarray, seed: int) -> Predictor:
    return fit(name, x, y, seed, lambda outputs, _: outputs[1].mean())


def train_logistic(_: str, x: np.ndarray, y: np.ndarray, seed: int) -> Predictor:
    return make_pipeline(StandardScaler(), LogisticRegression(random_state=seed)).fit(x, y).decision_function


def train_linear(_: str, x: np.ndarray, y: np.ndarray, _seed: int) -> Predictor:
    return LinearRegression().fit(x, y).predict


def train_k_means(_: str, x: np.ndarray, _y: np.ndarray, seed: int) -> Predictor:
    clusters = KMeans(3, n_init=10, random_state=seed).fit(x)
    return lambda batch: clusters.transform(batch) ** 2
